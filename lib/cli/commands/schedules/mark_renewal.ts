/**
 * Renews the release mark of a schedule that is sent again without a change (`release_marks.ts`).
 * @module
 */
import { isOlder } from "../../../base/features.ts";
import { VERSION } from "../../../base/version.ts";
import { quote } from "../../../base/quote.ts";
import { findCode } from "../../../model/reason_patterns.ts";
import { foldNames } from "../../../model/views/name_list.ts";
import { warn } from "../../safety_checks.ts";
import type { Target } from "../../../model/target.ts";
import {
  digestChecks,
  encodeRenewal,
  findRenewedMark,
  findSentRelease,
  makeMark,
  type ReleaseMark,
  RENEWALS,
} from "../../../operations/schedules/release_marks.ts";
import type { Definition } from "../../../operations/schedules/definition.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import type { Signer } from "../../signed_submission.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { writerOf } from "../entries.ts";

/** The mark that an unchanged schedule should get. */
export interface WantedMark {
  readonly mark: ReleaseMark;
  /** The members of its target. */
  readonly members: readonly string[];
  readonly stored: Definition;
}

/** The mark for a schedule that is sent to a target now. */
export function markFor(target: Target, members: readonly MemberInfo[]): ReleaseMark {
  return makeMark(VERSION, listTargeted(target, members));
}

/** The new mark for a stored definition; undefined if its mark is current. */
export function findWantedMark(
  stored: Definition,
  members: readonly MemberInfo[],
): WantedMark | undefined {
  const wanted = {
    mark: markFor(stored.target, members),
    members: listTargeted(stored.target, members).map(({ name }) => name),
    stored,
  };
  return isNewer(wanted, [stored.mark]) ? wanted : undefined;
}

/** Writes the renewal, unless the cluster has one that is as new. */
export async function renewMark(
  context: CommandContext,
  name: string,
  wanted: WantedMark,
  signer: Signer | undefined,
): Promise<void> {
  const current = await apiOf(context).entry(RENEWALS, name);
  if (isRenewed(wanted, current.entry?.value)) return;
  const value = encodeRenewal({ checks: digestChecks(wanted.stored.checks), mark: wanted.mark });
  await writerOf(context, signer).write(current, { collection: RENEWALS, key: name, value });
  const older = wanted.mark.older.map(({ name }) => name);
  if (older.length === 0) return;
  const names = foldNames(older).join(", ");
  warn(
    context,
    `schedule ${name}: send it again after the upgrade of ${names}; until then, repairs that only the new release would make do not run there`,
  );
}

/** Names the repairs that start because an unchanged schedule is sent again. */
export async function warnOfWaitingRepairs(
  context: CommandContext,
  name: string,
  wanted: WantedMark,
): Promise<void> {
  if (isRenewed(wanted, (await apiOf(context).entry(RENEWALS, name)).entry?.value)) return;
  const { members } = await apiOf(context).status();
  const acting = new Set(
    wanted.stored.checks.filter(({ action }) => action !== undefined).map(({ name }) => name),
  );
  const waiting = members.filter((each) => wanted.members.includes(each.name)).flatMap((member) =>
    member.runs.filter(({ schedule }) => schedule === name).flatMap(({ checks }) => checks)
      .filter(({ result: { check, outcome } }) =>
        (outcome.status === "pass" || acting.has(check)) && findCode(outcome, "awaits_resend")
      )
      .map(({ result }) => ({ check: result.check, member: member.name }))
  );
  for (const [check, same] of Map.groupBy(waiting, ({ check }) => check)) {
    const names = foldNames(same.map(({ member }) => member)).join(", ");
    warn(
      context,
      `schedule ${name} is unchanged, but sending it allows the repair of ${quote(check)} on ` +
        `${names}, which has waited since the upgrade`,
    );
  }
}

/** Whether the value of a schedule's renewal has a mark that is as new as the wanted one. */
function isRenewed(wanted: WantedMark, renewal: Uint8Array | undefined): boolean {
  const { mark, checks } = wanted.stored;
  return !isNewer(wanted, [mark, findRenewedMark(renewal, checks)]);
}

/** Whether a mark gives a newer release than the stored marks do, for any current or future member. */
function isNewer(
  { mark, members }: WantedMark,
  stored: readonly (ReleaseMark | undefined)[],
): boolean {
  return [...members, undefined].some((member) =>
    isOlder(findSentRelease(stored, member), findSentRelease([mark], member))
  );
}

function listTargeted(target: Target, members: readonly MemberInfo[]): MemberInfo[] {
  return members.filter((each) => each.runsGossipcheck && isTargeted(each, target));
}
