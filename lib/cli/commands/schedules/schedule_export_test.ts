import { assertEquals, assertStringIncludes } from "@std/assert";
import { loadChecks } from "../../../checks/language/files/load.ts";
import { NO_COMMAND } from "../../../checks/repairs/repair.ts";
import { encodeContent, entryOf } from "../../../gossip/replication/entry.ts";
import { DEFINITIONS, encodeDefinition } from "../../../operations/schedules/definition.ts";
import { parseClientArguments } from "../../client_settings.ts";
import { exportSchedules } from "./schedule_export.ts";

const SETTINGS = {
  timing: { type: "every", everyMs: 3_600_000 },
  target: {},
  brakes: { maxRepairs: 3, repairWindowMs: 3_600_000, arbiters: [] },
  alertAfter: 1,
};

/** `old` has a check that no check file may have any more: no line has a line feed. */
const STORED = {
  first: { type: "file_exists", fields: { path: "/" } },
  old: { type: "file_contains", fields: { path: "/etc/hosts", regex: "a\\nb" } },
  // As release 0.10.0 stored a long integer: without its type.
  web: {
    type: "json",
    fields: { path: "/a.json", values: { id: "1234567890123456789" }, repair: true },
    action: NO_COMMAND,
    recheckMs: 10_000,
  },
};

function repliesTo({ type, key }) {
  if (type === "members") return [{ type, members: [] }, { type: "settled" }];
  if (type === "schedules") {
    const schedules = Object.keys(STORED).map((name) => ({ ...SETTINGS, name }));
    return [...schedules.map((schedule) => ({ type: "schedule", schedule })), { type: "settled" }];
  }
  const checks = [{ name: "a", actionTimeoutMs: 600_000, ...STORED[key] }];
  const value = encodeDefinition({ ...SETTINGS, checks });
  const content = { collection: DEFINITIONS, key, removals: 0, counter: 1, writer: "n", value };
  return [{ type, node: "n", entry: entryOf(encodeContent(content)) }];
}

Deno.test("a schedule that apply would refuse is named, and the others are exported", async () => {
  const files = new Map<string, string>();
  const printed = { stdout: "", stderr: "" };
  const read = (path: string) =>
    Promise.resolve(files.has(path) ? new TextEncoder().encode(files.get(path)) : undefined);
  const status = await exportSchedules({
    settings: parseClientArguments(["schedule", "export", "/out", "-output=json"]),
    client: { request: (request) => ReadableStream.from(repliesTo(request)) },
    timers: { after: () => () => {} },
    clock: { nowMs: () => 0, wallMs: () => 0 },
    interrupted: new AbortController().signal,
    checkFile: { read },
    loadChecks: (options) => loadChecks(options, { read, list: () => Promise.resolve(undefined) }),
    createFolder() {},
    createSecret: (path, text) => files.set(path, text),
    print: (text) => {
      printed.stdout += text;
    },
    printError: (text) => {
      printed.stderr += text;
    },
  }, "/out");
  const { schedules, inexact } = JSON.parse(printed.stdout);
  assertEquals([status, schedules, inexact], [1, ["first", "web"], ["old"]], printed.stderr);
  assertEquals(files.get("/out/fleet.yaml").match(/\w+(?=\.yaml)/g), ["first", "web"]);
  assertStringIncludes(files.get("/out/checks/old.yaml"), "regex");
  assertStringIncludes(printed.stderr, "schedule old is left out of /out/fleet.yaml");
  assertStringIncludes(printed.stderr, "never matches");
});
