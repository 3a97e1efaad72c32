/**
 * A large fleet without its daemons: in the status that a sender reads, one member stands for many.
 * The steps from the status to the messages then run at that size, and must say the same.
 * @module
 */
import type { Fleet } from "../../../../lib/monitoring/collectors/fleet.ts";
import type { MemberStatus } from "../../../../lib/model/views/fleet_model.ts";
import { CROWD } from "./story.ts";

/** Makes the status show `CROWD` so many times: as itself, and as `n1-1`, `n1-2`, …. */
export function multiplyMember(fleet: Fleet, crowd: number): void {
  const status = fleet.status.bind(fleet);
  const names = Array.from({ length: crowd - 1 }, (_, index) => `${CROWD}-${index + 1}`).sort();
  let last: readonly MemberStatus[] = [];
  let original: string | undefined;
  const copies = (member: MemberStatus) => {
    const text = JSON.stringify(member);
    if (text !== original) last = names.map((name) => ({ ...member, name }));
    original = text;
    return last;
  };
  const downForMs = fleet.downForMs.bind(fleet);
  fleet.downForMs = (name) => downForMs(name.split("-")[0]!);
  fleet.status = async (target) => {
    const real = await status(target);
    const members = real.members.flatMap((it) => it.name === CROWD ? [it, ...copies(it)] : it);
    return { ...real, members };
  };
}

/** The members that some names stand for. A part of the crowd is no member, and so is always wrong. */
export function foldCrowd(names: readonly string[], crowd: number): string[] {
  const { copies = [], others = [] } = Object.groupBy(
    new Set(names),
    (name) => name === CROWD || name.startsWith(`${CROWD}-`) ? "copies" : "others",
  );
  if (copies.length === 0) return others;
  return [...others, copies.length === crowd ? CROWD : `${copies.length} of ${crowd}`];
}
