import { assertEquals } from "@std/assert";
import { findUnmatchedScope } from "../../silences/scope.ts";
import { matchesSchedule, selectIncidents } from "./match.ts";

const checks = (...names: string[]) => names.map((name) => ({ name }));
const WEB = { name: "web", target: {}, checks: checks("nginx", "file /etc/hosts") };

Deno.test("a match names a check alone or as SCHEDULE/CHECK", () => {
  const selected = (pattern: string) =>
    WEB.checks.filter(({ name }) => matchesSchedule({ check: [pattern] }, WEB, name)).length;
  const patterns = ["nginx", "web/nginx", "w*/*", "file /etc/*", "db/nginx", "web*"];
  assertEquals(patterns.map(selected), [1, 1, 2, 1, 0, 0]);
});

Deno.test("a match and a silence find a check that only a stage has", () => {
  const info = { ...WEB, stage: { nodes: ["a"], checks: checks("new") } };
  assertEquals(matchesSchedule({ check: ["new"] }, info), true);
  assertEquals(findUnmatchedScope({ schedule: "web", check: "new" }, [], [info]), []);
});

Deno.test("a receiver of critical alerts gets no warning, and keeps a critical incident that is held", () => {
  const [critical, warning] = ["critical", "warning"].map((severity) => ({ node: "a", severity }));
  const select = (incidents, held) => {
    const observed = { alerts: [{ incidents, held }], proofs: { within() {} } };
    return selectIncidents(observed, { severity: "critical" }, () => undefined).alerts;
  };
  assertEquals(select([warning], [warning]), []);
  assertEquals(select([warning], [critical]), [{ incidents: [], held: [critical] }]);
  assertEquals(select([critical, warning], [warning]), [{ incidents: [critical], held: [] }]);
});

Deno.test("a receiver with a target gets only the incidents of those members", () => {
  const members = ["a", "b"].map((name) => ({ name, tags: {}, schedules: ["web"] }));
  const incidents = members.map(({ name }) => ({ node: name, severity: "critical" }));
  const observed = {
    alerts: [{ kind: "check", schedule: "web", check: "nginx", incidents, held: [] }],
    proofs: { within() {} },
    status: { members, schedules: [WEB] },
  };
  const receiver = { severity: "warning", match: { target: { nodes: ["a"] } } };
  const [alert] = selectIncidents(observed, receiver, () => undefined).alerts;
  assertEquals(alert.incidents.map(({ node }) => node), ["a"]);
});
