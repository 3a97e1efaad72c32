import { assertEquals, assertMatch } from "@std/assert";
import { check, DaemonWorld } from "../../../../tests/sim/simulator/daemons.ts";
import { findUnmatched } from "./coverage.ts";
import { warnOfMatch } from "./match.ts";
import { parseReceivers } from "../receiver_settings.ts";
import { tryBody } from "../receivers/body.ts";

const INFO = { name: "web", checks: [{ name: "nginx" }, { name: "disk" }] };
const MEMBERS = ["a", "b"].map((name) => ({ name, tags: new Map([["zone", name]]) }));
const zone = (name) => ({ target: { where: `zone=${name}` } });
const receivers = (...all) =>
  parseReceivers(JSON.stringify(all.map((keys, index) => (
    { name: `r${index}`, webhook: "http://r.test/", ...keys }
  ))));

Deno.test("the checks and the members that no match selects are found", () => {
  const table = [
    [[], {}],
    [[{}, zone("a")], {}],
    [[zone("a"), zone("b")], {}],
    [[{ check: ["nginx"] }, { check: ["web/d*"] }], {}],
    [[{ schedule: ["db"] }], { unmatched: true }],
    [[zone("c")], { unmatched: true }],
    [[{ check: ["nginx"] }], { unmatchedChecks: ["disk"] }],
    [[zone("a")], { unmatchedNodes: ["b"] }],
    [[{ check: ["nginx"] }, zone("a")], { unmatchedNodes: ["b"] }],
    [[{ check: ["nginx"], ...zone("a") }], { unmatchedChecks: ["disk"], unmatchedNodes: ["b"] }],
  ];
  for (const [matches, expected] of table) {
    assertEquals(findUnmatched(INFO, matches, () => MEMBERS), expected, JSON.stringify(matches));
  }
});

Deno.test("status and notify test name idle matches, and what no receiver matches", async () => {
  const matches = [{ check: "nginx" }, { check: "dsik" }, { target: "env=prod*" }];
  const settings = { receivers: receivers(...matches.map((match) => ({ match }))) };
  using world = await DaemonWorld.of(1, { settings });
  const [n0] = world.daemons;
  await n0.addSchedule("web", "-every 10s", { ...check("nginx"), ...check("disk") });
  await world.pass(20_000);
  const [status, test] = [await n0.gcheck("status"), await n0.gcheck("notify test")];
  assertEquals([status.status, test.status], [0, 0]);
  for (const text of [status.stdout, test.stderr]) {
    assertMatch(text, /receiver r1 gets no alert, since its match selects no check/);
    assertMatch(
      text,
      /receiver r2 gets no alert, since its match selects no member: .* env=prod\*/,
    );
    assertMatch(text, /no receiver matches web\/disk,/);
  }
});

Deno.test("a wildcard in a match, and a template that a name can break, get a warning", () => {
  assertMatch(
    warnOfMatch("ops", zone("a* or zone=b")).join("|"),
    /^[^|]*zone=a\* has no[^|]*$/,
  );
  const [quoted, bare] = receivers(
    { body: '{"a": {{ (first .alerts).check | toJson }}}' },
    { body: '{"a": "{{ (first .alerts).check }}"}' },
  );
  assertEquals(tryBody(quoted), []);
  assertMatch(tryBody(bare).join(), /r1 would get no alert of a check with a quote .* toJson/);
});
