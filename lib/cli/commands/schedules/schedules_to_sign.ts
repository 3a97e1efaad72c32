/**
 * Decides which unchanged schedules `deploy` and `apply` sign again. Several operators may apply one file, each with
 * another key, so a schedule keeps its signature unless a member refuses it. A limited key leaves those alone that
 * are outside its limit.
 * @module
 */
import { isWithinLimit } from "../../../model/target_limit.ts";
import { listDefinitions } from "../../../operations/schedules/versions.ts";
import { hasKey } from "../../../operations/security/allowed_signers.ts";
import { verifySigner } from "../../../operations/security/countersignatures.ts";
import { isEntryWithin } from "../../../daemon/api/limited_entries.ts";
import {
  findRefusing,
  type KeySurvey,
  listLimits,
} from "../../../operations/security/key_survey.ts";
import { isCountersigned } from "../../access/stored_entries.ts";
import type { Signer } from "../../signed_submission.ts";
import type { ContextWith } from "../context.ts";
import { apiOf, Forbidden } from "../daemon_replies.ts";
import { needsSignature } from "../entries.ts";
import type { ClusterFacts, Plan } from "./schedule_plan.ts";

/** The unchanged schedules that another key has signed, by what to do with them. */
export interface ForeignSchedules {
  /** Those that the daemon does not trust. If all members trust the new key, also those that any other refuses. */
  readonly toSign: ReadonlySet<Plan>;
  /** The names of those outside the limit of the key, about which it may sign nothing. */
  readonly outside: readonly string[];
}

/** Finds them among the plans. */
export async function sortForeignSchedules(
  context: ContextWith<"dryRun">,
  plans: readonly Plan[],
  { cluster, signer }: { readonly cluster: ClusterFacts; readonly signer: Signer | undefined },
): Promise<ForeignSchedules> {
  const foreign = plans.filter(({ change, current: { entry } }) =>
    change.change === "unchanged" && needsSignature(entry!, signer)
  );
  const survey = foreign.length > 0 ? await askForKeys(context) : undefined;
  const limits = survey ? listLimits(survey, signer!.key.publicKey) : [];
  const { within = [], beyond = [] } = Object.groupBy(
    foreign,
    ({ current }) => limits.every((it) => isEntryWithin(current.entry!, it)) ? "within" : "beyond",
  );
  const isTrusted = (plan: Plan) =>
    cluster.schedules.some(({ name, signer }) => name === plan.name && signer);
  const trusted = within.filter(isTrusted);
  const toSign = new Set(within.filter((plan) => !isTrusted(plan)));
  const found = { toSign, outside: beyond.map(({ name }) => name) };
  if (!survey || findRefusing(survey, [signer!.key.publicKey]).length > 0) return found;
  for (const plan of trusted) {
    const entry = plan.current.entry!;
    const signedBy = verifySigner(entry);
    if (signedBy === undefined) continue;
    for (const { keys } of survey.groups) {
      if (!hasKey(keys, signedBy) && !await isCountersigned(context, entry, keys)) toSign.add(plan);
    }
  }
  return found;
}

/** Describes the first schedule whose stored or new target goes beyond the limit of a key. */
export function findExcess(
  survey: KeySurvey,
  { key }: Signer,
  plans: readonly Plan[],
): { problem: string; remedy: string } | undefined {
  for (const limit of listLimits(survey, key.publicKey)) {
    for (const { name, versions, next } of plans) {
      const [isStoredWithin, isNewWithin] = [versions, next].map((each) =>
        listDefinitions(each).every(({ target }) => isWithinLimit(target, limit))
      );
      if (isStoredWithin && isNewWithin) continue;
      return {
        problem: `the key is limited to ${
          JSON.stringify(limit)
        }, and schedule ${name} may target other members`,
        remedy: isStoredWithin ? "add those conditions to its target" : "sign with another key",
      };
    }
  }
  return undefined;
}

/** Undefined in a dry run whose token may not ask for the members' keys. */
export async function askForKeys(context: ContextWith<"dryRun">): Promise<KeySurvey | undefined> {
  try {
    return await apiOf(context).ask({ type: "trusted_keys" });
  } catch (error) {
    if (error instanceof Forbidden && context.settings.dryRun) return undefined;
    throw error;
  }
}
