/**
 * Finds the members for which a deployment would wait in vain: they lack a secret that their checks need, and
 * members that require signatures pass on no values. Also finds the new secrets that hide other failures.
 * @module
 */
import { mayUseSecret } from "../../checks/secrets/named.ts";
import { describeGaps } from "../../model/views/secret_model.ts";
import type { CommandContext } from "../commands/context.ts";
import { askSecrets } from "../commands/secrets/secret_requests.ts";
import type { FileComparison } from "./file_comparison.ts";
import type { SchedulePreview } from "./preview.ts";
import { describeLaterStep } from "./later_step.ts";

/** Describes each gap with its remedy. The deployment itself sends the secrets that its file lists. */
export async function listSecretGaps(
  context: CommandContext,
  { signer, facts }: FileComparison,
  previews: readonly SchedulePreview[],
): Promise<string[]> {
  const busy = previews.filter(({ draft, steps }) =>
    draft && steps.length > 0 && mayUseSecret(draft)
  );
  if (signer === undefined || busy.length === 0) return [];
  const isNeeded = (secret: string, node: string) =>
    busy.some(({ draft, steps }) => {
      const due = new Set(steps.filter((step) => step.node === node).map(({ check }) => check));
      const checks = draft!.checks.filter(({ name }) => due.has(name));
      return checks.length > 0 && mayUseSecret({ ...draft!, checks }, secret);
    });
  return (await askSecrets(context)).flatMap((secret) => {
    const { name } = secret;
    const isListed = facts.secrets.some((each) => each.secret.name === name);
    if (secret.signer === undefined || isListed) return [];
    return describeGaps(
      { ...secret, lostOrigin: undefined },
      ({ state, node }) => state === "lacking" && isNeeded(name, node),
    );
  });
}

/** Names the new secrets whose lock-out would hide what an irreversible change between their users has broken. */
export function adviseOwnDeploy(
  { secrets }: FileComparison,
  previews: readonly SchedulePreview[],
): string[] {
  return (secrets?.toStage ?? []).flatMap(({ name }) => {
    const uses = previews.map(({ draft }) => !!draft && mayUseSecret(draft, name));
    const [first, last] = [uses.indexOf(true), uses.lastIndexOf(true)];
    const between = previews.find((it, at) =>
      first < at && at < last && describeLaterStep(at, it).isIrreversible
    );
    if (between === undefined) return [];
    return `schedule ${between.plan.name} makes a change that a rollback leaves, while only some ` +
      `schedules have the new secret ${name}: a failure then rolls back all members, ` +
      "so change the secret in a deploy of its own";
  });
}
