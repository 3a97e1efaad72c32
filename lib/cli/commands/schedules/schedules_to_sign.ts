/**
 * Decides which unchanged schedules `deploy` and `apply` sign again. Several operators may apply one file, each with
 * another key, so a schedule keeps its signature unless a member refuses it.
 * @module
 */
import { hasKey } from "../../../operations/security/allowed_signers.ts";
import { verifySigner } from "../../../operations/security/countersignatures.ts";
import { findRefusing, type KeySurvey } from "../../../operations/security/key_survey.ts";
import { isCountersigned } from "../../access/stored_entries.ts";
import type { Signer } from "../../signed_submission.ts";
import type { ContextWith } from "../context.ts";
import { apiOf, Forbidden } from "../daemon_replies.ts";
import { needsSignature } from "../entries.ts";
import type { ClusterFacts, Plan } from "./schedule_plan.ts";

/**
 * The unchanged schedules that the daemon does not trust. If all members trust `signer`, also those that any other
 * member refuses.
 */
export async function findSchedulesToSign(
  context: ContextWith<"dryRun">,
  plans: readonly Plan[],
  { cluster, signer }: { readonly cluster: ClusterFacts; readonly signer: Signer | undefined },
): Promise<Set<Plan>> {
  const foreign = plans.filter(({ change, current: { entry } }) =>
    change.change === "unchanged" && needsSignature(entry!, signer)
  );
  const isTrusted = (plan: Plan) =>
    cluster.schedules.some(({ name, signer }) => name === plan.name && signer);
  const trusted = foreign.filter(isTrusted);
  const found = new Set(foreign.filter((plan) => !isTrusted(plan)));
  if (trusted.length === 0) return found;
  const survey = await askForKeys(context);
  if (!survey || findRefusing(survey, [signer!.key.publicKey]).length > 0) return found;
  for (const plan of trusted) {
    const entry = plan.current.entry!;
    const signedBy = verifySigner(entry);
    if (signedBy === undefined) continue;
    for (const { keys } of survey.groups) {
      if (!hasKey(keys, signedBy) && !await isCountersigned(context, entry, keys)) found.add(plan);
    }
  }
  return found;
}

/** Undefined in a dry run whose token may not ask for the members' keys. */
async function askForKeys(context: ContextWith<"dryRun">): Promise<KeySurvey | undefined> {
  try {
    return await apiOf(context).ask({ type: "trusted_keys" });
  } catch (error) {
    if (error instanceof Forbidden && context.settings.dryRun) return undefined;
    throw error;
  }
}
