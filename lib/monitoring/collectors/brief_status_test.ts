import { assertEquals, assertLess } from "@std/assert";
import { largeFleet } from "../../../tests/support/samples/large_fleet.ts";
import type { FleetStatus, MemberStatus } from "../../model/views/fleet_model.ts";
import { fleetReport } from "../../model/views/fleet/fleet_report.ts";
import { TEXT_FORMAT } from "../../model/views/formats/text.ts";
import { statusOnScreen } from "../../model/views/text/status_screen.ts";
import { briefStatus } from "./brief_status.ts";
import { statusOfName } from "./selection.ts";

function texts(whole: FleetStatus, name: string | undefined): string[] {
  const status = name === undefined ? whole : statusOfName(whole, name);
  return [
    TEXT_FORMAT.write(fleetReport(status), { color: false }),
    statusOnScreen(status, { color: false, terminal: true, columns: 100, nowMs: 0 }),
  ];
}

Deno.test("a brief status has the text of the whole one, whatever a member has to say", () => {
  const fleet = largeFleet(300);
  const passing = { ...fleet.members[0]!, repairing: [], receivers: [] };
  const [run, [state]] = [passing.runs[0]!, fleet.members[99]!.runs[0]!.checks];
  const withOutcome = (outcome, count, more = {}) => ({
    runs: [{
      ...run,
      counts: { ...run.counts, pass: 19, [count]: count === "pass" ? 20 : 1 },
      checks: [{ ...state, flapping: false, result: { check: "motd", outcome }, ...more }],
    }],
  });
  const skipped = { status: "skipped", reason: "only_if", planned: true };
  const kinds: Partial<MemberStatus>[] = [
    {},
    fleet.members[99]!,
    { state: "failed", standing: "failed", why: "it does not answer", stale: true },
    { schedules: [], runs: [] },
    { drain: { isChanging: true } },
    { receivers: [{ name: "ops", kind: "webhook", queued: 0, sent: 0, failed: 1, error: "down" }] },
    withOutcome(skipped, "skipped"),
    withOutcome({ ...skipped, accepted: true }, "skipped"),
    withOutcome({ status: "repaired", reason: "it was gone" }, "repaired"),
    withOutcome({ status: "pass" }, "pass", { flapping: true }),
  ];
  for (const kind of kinds) {
    const members = fleet.members.map(({ name }, index) => (
      { ...passing, ...index % 50 === 7 ? kind : {}, name }
    ));
    for (const name of [undefined, "base", "base/motd", "base/check_3"]) {
      const brief = briefStatus({ ...fleet, members }, name);
      assertEquals(texts(brief, name), texts({ ...fleet, members }, name));
      assertLess(brief.members.length, 8);
      assertEquals(briefStatus(brief, name), brief);
    }
  }
});
