import { assertEquals } from "@std/assert";
import { comparedKey } from "../../model/views/fleet/compared_key.ts";
import { narrowAck, scopeOfAck, withSeverities } from "./acks.ts";
import { problemsIn } from "./scope.ts";

const version = { counter: 1, hash: "1" };
const checks = [{ name: "disk", severity: "critical" }, { name: "motd", severity: "warning" }];
const BASE = { name: "base", version, checks, alertAfter: 1 };
const DISK = { schedule: "base", check: "disk" };

/** A fleet from `{ member: "CHECK=OUTCOME …" }`. The words `down` and `improved` describe the member and its disk. */
function statusOf(members: Record<string, string>) {
  return {
    schedules: [BASE],
    members: Object.entries(members).map(([name, text]) => {
      const stale = text.includes("down");
      const checks = Array.from(text.matchAll(/(\w+)=(\w+)/g), ([, check, status]) => (
        { result: { check, outcome: { status } }, runs: 1, flapping: false }
      ));
      const improved = text.includes("improved") ? [comparedKey("disk")] : undefined;
      const runs = [{ schedule: "base", version, checks, improved }];
      const state = stale ? "failed" : "alive";
      return { name, state, stale, runs, overdue: [], waiting: [], schedules: ["base"] };
    }),
  };
}

function ack(scope: object, members: Record<string, string>) {
  return scopeOfAck(scope, problemsIn(scope, statusOf(members)).problems);
}

/** The problems of a fleet that an acknowledgement covers, as `member/check`. */
function covered(scope: object, members: Record<string, string>): string {
  return problemsIn(scope, statusOf(members)).problems
    .map(({ node, check = "" }) => `${node}/${check}`).join(" ");
}

Deno.test("an acknowledgement keeps a problem until it is resolved or more severe", () => {
  const allFail = { a: "disk=fail motd=fail", b: "disk=fail motd=fail" };
  const allWarn = { a: "disk=warning motd=warning", b: "disk=warning motd=warning" };
  // The scope; the fleet when it is given, at a review and afterwards; what is then acknowledged.
  const rows = [
    [DISK, { a: "disk=fail", b: "" }, { a: "disk=fail", b: "" }, allFail, "a/disk"],
    [DISK, allFail, { a: "", b: "disk=fail" }, allFail, "b/disk"],
    [DISK, allFail, { a: "", b: "" }, allFail, ""],
    [DISK, allFail, { a: "down", b: "" }, allFail, "a/disk"],
    [DISK, allFail, allWarn, allFail, "a/disk b/disk"],
    [DISK, allFail, { a: "disk=warning improved", b: "disk=warning" }, allFail, "b/disk"],
    [DISK, allFail, { a: "disk=warning improved", b: "disk=fail" }, allWarn, "a/disk b/disk"],
    [DISK, allFail, { a: "disk=fail improved", b: "" }, allFail, "a/disk"],
    [{ nodes: ["a"] }, allFail, { a: "disk=warning improved motd=fail" }, allFail, "a/motd"],
    [DISK, allWarn, allWarn, allWarn, "a/disk b/disk"],
    [DISK, allWarn, allWarn, allFail, ""],
    [DISK, allWarn, { a: "disk=error", b: "disk=warning" }, allWarn, "b/disk"],
    [DISK, allWarn, { a: "disk=skipped", b: "" }, allWarn, "a/disk"],
    [DISK, { a: "disk=fail", b: "disk=warning" }, allFail, allWarn, "a/disk"],
    [{ nodes: ["a"] }, allWarn, allFail, allWarn, "a/motd"],
    [{ nodes: ["a"] }, { a: "down" }, { a: "down" }, { a: "down disk=fail" }, "a/"],
    [{ nodes: ["a"] }, { a: "down" }, { a: "" }, { a: "down" }, ""],
  ];
  for (const row of rows) {
    const [scope, given, reviewed, later, expected] = row;
    const first = ack(scope, given);
    const narrowed = { ...first, ...narrowAck(first, statusOf(reviewed)) };
    assertEquals(covered(narrowed, later), expected, JSON.stringify(row));
  }
});

Deno.test("an acknowledgement covers the failures of a flapping check only if it flaps as critical", () => {
  // The outcome of its last run, whether it flaps as critical, and what is covered when it fails.
  const rows = [
    ["warning", true, "a/disk"],
    ["warning", false, ""],
    ["pass", true, "a/disk"],
    ["pass", false, ""],
  ];
  for (const [last, flapping, expected] of rows) {
    const status = statusOf({ a: `disk=${last}` });
    const [state] = status.members[0].runs[0].checks;
    Object.assign(state, { flapping: true, critical: { runs: 0, flapping } });
    const given = scopeOfAck(DISK, problemsIn(DISK, status).problems);
    assertEquals(covered(given, { a: "disk=fail" }), expected);
  }
});

Deno.test("an acknowledgement of too many members to list still ends with its severity", () => {
  const fleet = (text: string) =>
    Object.fromEntries(Array.from({ length: 2_000 }, (_, index) => [`web-${index}`, text]));
  const large = ack(DISK, fleet("disk=warning"));
  assertEquals(large, { ...DISK, problems: [{ ...DISK, severity: "warning" }] });
  assertEquals(narrowAck(large, statusOf(fleet("disk=fail"))), { problems: [] });
});

Deno.test("severities outlast a node that narrows an acknowledgement without them", () => {
  const given = ack(DISK, { a: "disk=fail", b: "disk=warning", c: "disk=warning" });
  const open = { problems: [{ ...DISK, nodes: ["a"] }, { ...DISK, nodes: ["c"] }] };
  const kept = { ...given, ...withSeverities(open, given) };
  assertEquals(covered(kept, { a: "disk=fail", b: "disk=warning", c: "disk=fail" }), "a/disk");
});
