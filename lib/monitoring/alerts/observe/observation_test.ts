import { assertEquals } from "@std/assert";
import { MEMBER_SAMPLE } from "../../../../tests/support/samples/fleet_samples.ts";
import { judgeFleet } from "../../../model/views/fleet/fleet_verdict.ts";
import { findAlerts } from "./observation.ts";

Deno.test("the alert of a failed repair has its error line, and no difference of a file", () => {
  const timing = { type: "every", everyMs: 1_000 };
  const schedules = [{ name: "base", timing, checks: [], brakes: { arbiters: [] } }];
  const reasonFor = (code: number, output: string, excerpts?, more = {}) => {
    const [repair] = MEMBER_SAMPLE.repairs;
    const result = {
      ...repair.result,
      action: { end: { type: "exited", code }, output, excerpts },
      ...more,
    };
    const members = [{ ...MEMBER_SAMPLE, runs: [], repairs: [{ ...repair, result }] }];
    const context = { silences: [], repairing: [], late: {} };
    return findAlerts(judgeFleet({ members, schedules }, []), context)[0].incidents[0].reason;
  };
  assertEquals(
    reasonFor(1, "go\nport 80: denied\nbye\n"),
    "not repaired (exit 1: port 80: denied)",
  );
  assertEquals(reasonFor(0, "restarted\n"), "not repaired (exit 0)");
  const excerpts = [{ kind: "service_log", text: "error: secret\n" }];
  assertEquals(reasonFor(1, "", excerpts), "not repaired (exit 1)");
  const privateSpan = { after: "undone: ", length: 6 };
  const outcome = { status: "fail", reason: "undone: secret; web crashed", privateSpan };
  assertEquals(
    reasonFor(1, "changed: content\n", excerpts, { outcome, isUndone: true }),
    "not repaired (undone: (hidden); web crashed)",
  );
});
