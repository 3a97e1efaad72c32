/** All JSON has one style, and is what the shipped schema says. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Ajv2020 } from "../../../lib/base/npm/ajv.ts";
import OUTPUT_SCHEMA from "../../../docs/output.schema.json" with { type: "json" };
import { DaemonWorld, notifying, repaired } from "../simulator/daemons.ts";

const SNAKE_CASE = /^[a-z][a-z0-9]*(_[a-z0-9]+)*$/;
const SCHEMAS = OUTPUT_SCHEMA.$defs;

/** Parses JSON in which each name is in `snake_case`. */
function parsed(text: string) {
  return JSON.parse(text, function (name, value) {
    if (name !== "" && !Array.isArray(this)) assertMatch(name, SNAKE_CASE);
    return value;
  });
}

Deno.test("each field of a record is in snake_case", () => {
  for (const { properties } of Object.values(SCHEMAS)) {
    for (const name of Object.keys(properties)) assertMatch(name, SNAKE_CASE);
  }
});

Deno.test("the schema defines each record that the manual names for a command", () => {
  const page = Deno.readTextFileSync(new URL("../../../docs/reference/output.md", import.meta.url));
  const tables = page.split("### What each command prints")[1].split("\n#")[0];
  const named = Array.from(tables.matchAll(/`([A-Z]\w+)`/g), ([, title]) => title);
  assert(named.includes("Report"));
  assertEquals(named.filter((title) => !(title in SCHEMAS)), []);
});

Deno.test("gcheck prints the records of the schema, and notifications have their style", async () => {
  const close = (_, value) => value?.properties ? { ...value, additionalProperties: false } : value;
  const closed = JSON.parse(JSON.stringify(OUTPUT_SCHEMA), close);
  const ajv = new Ajv2020({ strict: false, validateFormats: false }).addSchema(closed, "all");
  using world = await DaemonWorld.of(3, { settings: notifying() });
  const [n0, n1] = world.daemons;
  const print = async (line: string, title?: string) => {
    const { stdout, stderr } = await n0.gcheck(`-output json ${line}`, { file: repaired("motd") });
    assert(stdout !== "", `${line}: ${stderr}`);
    const document = parsed(stdout);
    const isValid = !title || ajv.validate(`all#/$defs/${title}`, document);
    assert(isValid, `${line}: ${JSON.stringify(ajv.errors)}`);
    return document;
  };

  const add = "schedule add base -file checks.json -every 10s -max-repairing 1 -max-failures 2";
  assertEquals((await print(`${add} -dry-run`, "ScheduleChange")).dry_run, true);
  await print(`${add} -alert-when 1 -arbiters n0,n1,n2`, "ScheduleChange");
  n1.break("motd");
  await world.pass(30_000);
  const schedule = await print("schedule show base", "Schedule");
  assertEquals(schedule.every_ms, 10_000);
  assertEquals(schedule.arbiters_named, true);
  await print("schedule list", "Schedules");
  await print("silence add -nodes n0 -for 1h", "SilenceChange");
  await print("silence list", "Silences");
  await print("token create ci -role view", "TokenChange");
  await print("token list");
  await print("token revoke ci", "TokenChange");
  const { batch } = await print("-file checks.json check", "Report");
  await print("results", "Batches");
  await print(`cancel ${batch}`, "Cancellation");
  await print("list-members", "Members");
  await print("notify test");

  world.daemons[2].kill();
  await world.passUntil(() => world.web.notifications.some(({ test }) => !test), 600_000, 5_000);
  await print("status", "Status");
  await print("history", "History");
  for (const { body } of world.web.requests) if (body !== "") parsed(body);
});
