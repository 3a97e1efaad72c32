/** Every flag with a range, at its bounds and one past them, as the documents give them. */
import { assertEquals, assertObjectMatch, assertThrows } from "@std/assert";
import { UsageError } from "../base/errors.ts";
import { parseClientArguments } from "./client_settings.ts";
import { parseDaemonArguments } from "../../tests/support/daemon_arguments.ts";

/** A flag of the daemon, the setting, its lowest and highest value, and what is just outside. */
const DAEMON: readonly (readonly [string, string, [string, number], [string, number], string[]])[] =
  [
    ["gossip-group", "gossipGroup", ["1", 1], ["1000", 1_000], ["0", "1001", "-1", "1.5", ""]],
    ["max-parallel", "maxParallel", ["1", 1], ["10000", 10_000], ["0", "10001"]],
    [
      "advertise-interval",
      "advertiseIntervalMs",
      ["10ms", 10],
      ["24h", 86_400_000],
      ["9ms", "24h1ms", "20", "0"],
    ],
  ];

Deno.test("each range of a flag of gossipcheckd ends where the documents say", () => {
  for (const [flag, setting, lowest, highest, outside] of DAEMON) {
    for (const [text, value] of [lowest, highest]) {
      assertObjectMatch(parseDaemonArguments([`-${flag}=${text}`]), { [setting]: value });
    }
    for (const text of outside) {
      const error = assertThrows(() => parseDaemonArguments([`-${flag}=${text}`]), UsageError);
      assertEquals(error.message.startsWith(`flag -${flag}: `), true, error.message);
    }
  }
});

/** The same of `gcheck`. */
const CLIENT: typeof DAEMON = [
  ["timeout", "timeoutMs", ["1ms", 1], ["168h", 604_800_000], ["0", "0.4ms", "168h1ms", "never"]],
  ["expires", "expiresInMs", ["1s", 1_000], ["8760h", 31_536_000_000], ["999ms", "8760h1ms", "0"]],
  ["expires", "expiresInMs", ["never", 0], ["1h", 3_600_000], ["Never", "1"]],
];

Deno.test("each range of a flag of gcheck ends where the documents say", () => {
  const parse = (argument: string) => parseClientArguments(["-file=f", argument, "check"]);
  for (const [flag, setting, lowest, highest, outside] of CLIENT) {
    for (const [text, value] of [lowest, highest]) {
      assertObjectMatch(parse(`-${flag}=${text}`), { [setting]: value });
    }
    for (const text of outside) {
      const error = assertThrows(() => parse(`-${flag}=${text}`), UsageError);
      assertEquals(error.message.startsWith(`flag -${flag}: `), true, error.message);
    }
  }
});

Deno.test("a name and a label have 255 bytes at most", () => {
  for (const flag of ["name", "label"]) {
    for (const text of ["n", "n".repeat(255), "ü".repeat(127) + "n"]) {
      assertObjectMatch(parseDaemonArguments([`-${flag}=${text}`]), { [flag]: text });
    }
    for (const text of ["n".repeat(256), "ü".repeat(128)]) {
      assertThrows(() => parseDaemonArguments([`-${flag}=${text}`]), UsageError, "255");
    }
  }
});

Deno.test("-max-failures is from 0 to a million", () => {
  const parse = (text: string) =>
    parseClientArguments(["-file=f", "-batch-size=1", `-max-failures=${text}`, "check"]);
  for (const [text, maxFailures] of [["0", 0], ["1000000", 1_000_000]] as const) {
    assertObjectMatch(parse(text), { rollout: { maxFailures } });
  }
  for (const text of ["1000001", "-1", "101%", "%"]) assertThrows(() => parse(text), UsageError);
});
