import { assertEquals } from "@std/assert";
import { largeFleet } from "../../../tests/support/samples/large_fleet.ts";
import type { FleetView, MemberStatus } from "../../model/views/fleet_model.ts";
import { judgedView } from "./judged_view.ts";
import { OLDEST_PEER } from "../../base/features.ts";

const FLEET = largeFleet(100);
const FAILING = { ...FLEET.members[99]!, repairing: [] };

/** The view of some members with `-fail-when 100%`, and the targets whose status it has read. */
function viewOf(members: readonly MemberStatus[]) {
  const failWhen = { type: "percent", percent: 100 } as const;
  const schedules = FLEET.schedules.map((info) => ({ ...info, failWhen }));
  const reads: unknown[] = [];
  const status: FleetView["status"] = (target) => {
    reads.push(target);
    return Promise.resolve({ ...FLEET, schedules, members });
  };
  const view = judgedView({ status } as FleetView, { list: () => schedules }, { list: () => [] });
  return { view, reads };
}

Deno.test("the status of all members is read once", async () => {
  for (const target of [undefined, {}]) {
    const { view, reads } = viewOf([FAILING, FLEET.members[0]!]);
    assertEquals((await view.status(target)).members[0]!.standing, "ok");
    assertEquals(reads.length, 1);
  }
});

Deno.test("a member that cannot run the schedule hides no failure", async () => {
  const standingBeside = async (other: Partial<MemberStatus>) => {
    const idle = { ...FAILING, name: "idle", standing: "unknown", runs: [], ...other } as const;
    return (await viewOf([FAILING, idle]).view.status()).members[0]!.standing;
  };
  assertEquals(await standingBeside({ version: OLDEST_PEER }), "ok");
  assertEquals(await standingBeside({ version: undefined }), "ok");
  assertEquals(await standingBeside({ version: "0.7.0", runs: FLEET.members[0]!.runs }), "ok");
  assertEquals(await standingBeside({ version: "0.7.0" }), "failing");
  assertEquals(await standingBeside({ version: undefined, standing: "too_old" }), "failing");
});
