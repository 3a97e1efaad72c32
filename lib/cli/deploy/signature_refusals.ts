/**
 * Finds the members that will refuse the signature of a deployment, before its first change. Every member stores
 * every schedule, so those outside the target count too.
 * @module
 */
import { describeNames } from "../../model/views/name_list.ts";
import { BATCH_LABEL } from "../../model/views/node_results.ts";
import { isUp } from "../../model/views/read_model.ts";
import { fingerprint } from "../../operations/security/allowed_signers.ts";
import { findRefusing, type KeySurvey } from "../../operations/security/key_survey.ts";
import type { CommandContext } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { findExcess } from "../commands/schedules/schedules_to_sign.ts";
import type { FileComparison } from "./file_comparison.ts";
import type { SchedulePreview } from "./preview.ts";

/** Why members will refuse a deployment. */
export interface SignatureRefusal {
  readonly problem: string;
  readonly remedy: string;
  /** Whether `-force` goes on, because none of these members is in a target. */
  readonly mayBeForced: boolean;
}

/** Undefined if no member that is up is known to refuse the deployment. */
export async function findSignatureRefusal(
  context: CommandContext,
  compared: FileComparison,
  previews: readonly SchedulePreview[],
): Promise<SignatureRefusal | undefined> {
  const { signer } = compared;
  const { refusing, survey } = await listRefusing(context, compared);
  const plans = previews.map(({ plan }) => plan);
  const excess = signer && survey && findExcess(survey, signer, plans);
  if (excess !== undefined) return { ...excess, mayBeForced: false };
  const targeted = new Set(previews.flatMap((it) => [...it.targeted, ...it.targetedBefore]));
  const inside = refusing.filter((name) => targeted.has(name));
  // A member that is too old cannot be asked for its keys, but it refuses the dry run.
  const [refused] = previews.flatMap(({ steps }) => steps.filter((it) => it.check === BATCH_LABEL));
  if (inside.length === 0 && refused !== undefined) {
    const problem = `${refused.node} refuses the deployment (${refused.description})`;
    return { problem, remedy: "correct that, or take it out of the target", mayBeForced: false };
  }
  const hasVersion = previews.some(({ plan }) => plan.change.change !== "unchanged");
  if (refusing.length === 0 || (inside.length === 0 && !hasVersion)) return undefined;
  const names = describeNames(refusing, { maxColumns: 60 });
  const mayBeForced = inside.length === 0;
  const where = mayBeForced
    ? `${names} (outside the target, but it must store the schedule)`
    : names;
  if (signer === undefined) {
    return { problem: `a signature is required on ${where}`, remedy: "give -sign", mayBeForced };
  }
  return {
    problem: `the key ${fingerprint(signer.key.publicKey)} is not trusted on ${where}`,
    remedy: 'add it to the trusted keys there with "gcheck keys trust", or sign with another key',
    mayBeForced,
  };
}

async function listRefusing(
  context: CommandContext,
  { signer, facts: { members } }: FileComparison,
): Promise<{ refusing: string[]; survey?: KeySurvey }> {
  const up = members.filter((member) => isUp(member) && member.runsGossipcheck);
  if (signer === undefined) {
    return { refusing: up.filter((it) => it.requiresSignatures).map(({ name }) => name) };
  }
  if (up.every(({ requiresSignatures }) => requiresSignatures === false)) return { refusing: [] };
  const survey = await apiOf(context).ask({ type: "trusted_keys" });
  return { refusing: findRefusing(survey, [signer.key.publicKey]), survey };
}
