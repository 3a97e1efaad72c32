/**
 * Tones: the states that the web UI shows, each with a colour and a shape of its own.
 * @module
 */
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { OutcomeRecord } from "../../../../model/views/records/json_types.ts";
import { labelMemberState, succeeded } from "../../../../model/views/view/labels.ts";
import { isWatched } from "../../../../model/views/fleet/watched.ts";

/** The tones with their labels, the worst first. */
export const TONES = {
  fail: "failing",
  error: "error",
  down: "down or left",
  warning: "warning",
  unknown: "unknown",
  busy: "repairing",
  paused: "paused",
  skipped: "skipped",
  accepted: "accepted",
  tolerated: "tolerated",
  due: "waiting",
  planned: "would change",
  edit: "changed",
  repaired: "repaired",
  pass: "passing",
} as const;

/** A key of `TONES`. */
export type Tone = keyof typeof TONES;

const ORDER = Object.keys(TONES) as Tone[];

/** For sorting: below 0 if `a` is worse. */
export function compareTones(a: Tone, b: Tone): number {
  return ORDER.indexOf(a) - ORDER.indexOf(b);
}

/** How often each tone occurs, the worst first. */
export function countTones(tones: readonly Tone[]): [Tone, number][] {
  const counts = new Map<Tone, number>();
  for (const tone of tones) counts.set(tone, (counts.get(tone) ?? 0) + 1);
  return [...counts].sort(([a], [b]) => compareTones(a, b));
}

/** What decides the tone of a result. */
export type ToneInput = Partial<
  Pick<OutcomeRecord, "status" | "planned" | "accepted" | "tolerated" | "due">
>;

/** The tone of an outcome. One that this release does not know is `unknown`. */
export function outcomeTone({ status, accepted, tolerated, due }: ToneInput): Tone {
  if (due) return "due";
  if (accepted) return tolerated ? "tolerated" : "accepted";
  return (["pass", "repaired", "warning", "fail", "error", "skipped"] as const)
    .find((known) => known === status) ?? "unknown";
}

export { succeeded };

/** The tone of a member. It is `pass` only if the member's status is `ok` and a schedule targets it. */
export function memberTone(member: MemberStatusRecord): Tone {
  const { standing, results, repairing } = member;
  if (standing === "failed" || standing === "left") return "down";
  if (standing === "ok") return isWatched(member) ? "pass" : "skipped";
  if (standing !== "failing") return "unknown";
  const tones = results.filter((result) => !succeeded(result) && !isRepairing(member, result))
    .map((result) => result.status === "skipped" ? "unknown" : outcomeTone(result));
  return tones.sort(compareTones)[0] ?? (repairing.length > 0 ? "busy" : "fail");
}

/** The label of a member's tone. For a member without current results, its status. */
export function memberLabel(member: MemberStatusRecord): string {
  const tone = memberTone(member);
  if (tone === "skipped") return "no schedule";
  return member.standing === "ok" || member.standing === "failing"
    ? TONES[tone]
    : labelMemberState(member.standing);
}

/** Whether a repair of a check runs on a member. */
export function isRepairing(
  { repairing, stale }: MemberStatusRecord,
  { schedule, check }: { readonly schedule: string; readonly check?: string },
): boolean {
  return !stale && repairing.some((each) => each.schedule === schedule && each.check === check);
}
