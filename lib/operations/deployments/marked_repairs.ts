/**
 * Marks the repairs of deployments that were rolled back afterwards, so that no client calls them deployed.
 * @module
 */
import type { FleetView, Repair } from "../../model/views/fleet_model.ts";
import { type Deployment, shortenId } from "./record.ts";

/** A view whose detailed status and history have the marks. `list` returns all deployments. */
export function withRollbackMarks(fleet: FleetView, list: () => readonly Deployment[]): FleetView {
  return {
    own: () => fleet.own(),
    status: (target) => fleet.status(target),
    member: (name) => fleet.member(name),
    availability: (query) => fleet.availability(query),
    async detailed(brief) {
      const status = await fleet.detailed(brief);
      const mark = makeMarker(list());
      const members = status.members.map((member) => {
        const repairs = member.repairs.map(mark);
        return repairs.some((each) => each.isRolledBack) ? { ...member, repairs } : member;
      });
      return { ...status, members };
    },
    async history(query, signal) {
      const history = await fleet.history(query, signal);
      const mark = makeMarker(list());
      const events = history.events.map((event) => event.type === "repair" ? mark(event) : event);
      return { ...history, events };
    },
  };
}

function makeMarker(all: readonly Deployment[]): <T extends Repair>(repair: T) => T {
  const aborted = new Map<string | undefined, Deployment>();
  for (const deployment of all.filter(({ state }) => state === "aborted")) {
    for (const id of [deployment.id, ...deployment.continues]) {
      aborted.set(shortenId(id), deployment);
    }
  }
  return (repair) => {
    const deployment = aborted.get(repair.deployment);
    return deployment && hasRolledBack(deployment, repair)
      ? { ...repair, isRolledBack: true }
      : repair;
  };
}

function hasRolledBack(
  { steps, rolledBack, rollbackEnd }: Deployment,
  { schedule, result }: Repair,
): boolean {
  const isChanged = steps.some((step) => step.schedule === schedule && step.isChanged);
  const stays = rollbackEnd?.lasting.some((it) =>
    it.schedule === schedule && it.check === result.check
  );
  return isChanged && rolledBack.includes(schedule) && !stays;
}
