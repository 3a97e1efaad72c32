/**
 * Finds the members that will refuse the signature of a deployment, before its first change. Every member stores
 * every schedule, so those outside the target count too.
 * @module
 */
import { supports } from "../../base/features.ts";
import { describeNames } from "../../model/views/name_list.ts";
import { BATCH_LABEL } from "../../model/views/node_results.ts";
import { isUp, type MemberInfo } from "../../model/views/read_model.ts";
import { fingerprint } from "../../operations/security/allowed_signers.ts";
import { findRefusing } from "../../operations/security/key_survey.ts";
import type { CommandContext } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { dryRunOn } from "./ask_members.ts";
import type { FileComparison } from "./file_comparison.ts";
import type { SchedulePreview } from "./preview.ts";

const TRUST_REMEDY =
  "add it to the trusted keys there and reload the daemon, or sign with another key";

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
  const refusing = await listRefusing(context, compared);
  const targeted = new Set(previews.flatMap((it) => [...it.targeted, ...it.targetedBefore]));
  const inside = refusing.filter((name) => targeted.has(name));
  // A member of the last release cannot be asked for its keys, but it refuses the dry run.
  const [refused] = previews.flatMap(({ steps }) => steps.filter((it) => it.check === BATCH_LABEL));
  if (inside.length === 0 && refused !== undefined) {
    const problem = `${refused.node} refuses the deployment (${refused.description})`;
    return { problem, remedy: "correct that, or take it out of the target", mayBeForced: false };
  }
  const hasVersion = previews.some(({ plan }) => plan.change.change !== "unchanged");
  if (inside.length === 0 && !hasVersion) return undefined;
  if (refusing.length === 0) return await tryOlderMembers(context, compared, targeted);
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
    remedy: TRUST_REMEDY,
    mayBeForced,
  };
}

/** Sends a signed dry run to the members outside the target that cannot be asked for their keys. */
async function tryOlderMembers(
  context: CommandContext,
  { signer, facts: { members } }: FileComparison,
  targeted: ReadonlySet<string>,
): Promise<SignatureRefusal | undefined> {
  if (signer === undefined) return undefined;
  const canAsk = hasSurvey(members);
  const nodes = members
    .filter((it) => it.state === "alive" && it.runsGossipcheck && !targeted.has(it.name))
    .filter((it) => !canAsk || !supports(it, "notices")).map(({ name }) => name);
  const check = {
    name: "signature",
    type: "file_exists",
    fields: { path: "/" },
    actionTimeoutMs: 1,
  };
  const answers = await dryRunOn(context, { checks: [check], nodes, signer });
  const node = nodes.find((name) => answers.get(name)?.has(BATCH_LABEL));
  if (node === undefined) return undefined;
  const { reason } = answers.get(node)!.get(BATCH_LABEL)!.outcome;
  const problem = `${node} is outside the target and must store the schedule, but ${reason}`;
  return { problem, remedy: TRUST_REMEDY, mayBeForced: true };
}

function hasSurvey(members: readonly MemberInfo[]): boolean {
  return members.some((member) => member.self && supports(member, "notices"));
}

async function listRefusing(
  context: CommandContext,
  { signer, facts: { members } }: FileComparison,
): Promise<string[]> {
  const up = members.filter((member) => isUp(member) && member.runsGossipcheck);
  if (signer === undefined) return up.filter((it) => it.requiresSignatures).map(({ name }) => name);
  if (!hasSurvey(members) || up.every(({ requiresSignatures }) => requiresSignatures === false)) {
    return [];
  }
  return findRefusing(await apiOf(context).ask({ type: "trusted_keys" }), [signer.key.publicKey]);
}
