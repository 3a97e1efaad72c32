import { assertEquals } from "@std/assert";
import { diffDefinitions } from "./difference.ts";

const CHECK = {
  name: "motd",
  type: "file_exists",
  fields: { path: "/etc/motd" },
  action: "fix",
  actionTimeoutMs: 30_000,
  recheckMs: 100,
  timeoutMs: 1_000,
};
const OTHER = { ...CHECK, name: "other" };
const BASE = {
  timing: { type: "every", everyMs: 60_000 },
  target: {},
  brakes: { maxRepairs: 3, repairWindowMs: 3_600_000, arbiters: [] },
  alertAfter: 2,
  checks: [CHECK, OTHER],
};
const changed = (check) =>
  diffDefinitions(BASE, { ...BASE, checks: [{ ...CHECK, ...check }, OTHER] });

Deno.test("a difference names the flag or the field, with both values", () => {
  assertEquals(changed({}), []);
  assertEquals(changed({ actionTimeoutMs: 1_000, serial: "apt" }), [
    { check: "motd", name: "action_timeout", before: "30s", after: "1s" },
    { check: "motd", name: "serial", after: "apt" },
  ]);
  assertEquals(
    diffDefinitions(BASE, { ...BASE, target: { where: "a=b" }, checks: [OTHER, CHECK] }),
    [
      { name: "target", after: "a=b" },
      { name: "order", before: '["motd","other"]', after: '["other","motd"]' },
    ],
  );
});

Deno.test("values that differ only in their type are a difference", () => {
  const withValue = (value) => ({ ...BASE, checks: [{ ...CHECK, fields: { value } }] });
  for (const [one, other] of [[1, "1"], [true, "true"], [["a"], '["a"]'], ["a", "a "]]) {
    assertEquals(diffDefinitions(withValue(one), withValue(other)).length, 1);
  }
});
