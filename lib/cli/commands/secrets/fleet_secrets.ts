/**
 * The secrets of a fleet file, for `apply`: they are set before its schedules, and removed after them.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { withSource } from "../../../base/flag_errors.ts";
import { SECRET_MAX_BYTES } from "../../../base/secret_text.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { namesSecret } from "../../../checks/secrets/named.ts";
import type { Check } from "../../../model/check.ts";
import { SECRETS } from "../../../secrets/entry.ts";
import type { MemberInfo } from "../../../status/read_model.ts";
import type { SecretChangeRecord } from "../../../status/records/secret_records.ts";
import type { SecretInfo } from "../../../status/secret_model.ts";
import type { ListedSecret } from "../../fleet_file.ts";
import type { Signer } from "../../signed_submission.ts";
import { mistypedCondition, warn } from "../../slips.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { sendAhead } from "../send_ahead.ts";
import {
  describeUsers,
  secretChangeRecord,
  secretChangeStatus,
  secretChangeText,
  type ShownChange,
} from "./secret_output.ts";
import {
  hasTarget,
  planSecret,
  planSecretRemoval,
  readValue,
  type SecretPlan,
  selectMembers,
  type WantedSecret,
} from "./secret_plan.ts";

/** A secret of a fleet file, with its value. */
export type FleetSecret = WantedSecret & Pick<ListedSecret, "place">;

/** The planned changes of the secrets of one cluster. */
export class FleetSecrets {
  readonly #context: CommandContext;
  readonly #writes: readonly SecretPlan[];
  readonly #removals: readonly SecretPlan[];
  readonly #done: ShownChange[] = [];

  constructor(context: CommandContext, writes: SecretPlan[], removals: SecretPlan[]) {
    this.#context = context;
    this.#writes = writes;
    this.#removals = removals;
  }

  /** Whether the cluster has the secrets as the file wants them. */
  get isUnchanged(): boolean {
    return [...this.#writes, ...this.#removals].every(({ change }) => change === "unchanged");
  }

  /** What `set` and `prune` have done. */
  get records(): SecretChangeRecord[] {
    return this.#done.map(secretChangeRecord);
  }

  /** The exit status of each of those changes. */
  get statuses(): number[] {
    return this.#done.map(secretChangeStatus);
  }

  /** Sends the secrets that differ, and prints a line for each secret of the file. */
  set(): Promise<void> {
    return this.#send(this.#writes);
  }

  /** Removes the secrets that `-prune` removes. */
  prune(): Promise<void> {
    return this.#send(this.#removals);
  }

  async #send(plans: readonly SecretPlan[]): Promise<void> {
    const context = this.#context;
    const { dryRun, output } = context.settings;
    for (const plan of plans) {
      const shown = dryRun ? { ...plan, dryRun } : await plan.send();
      this.#done.push(shown);
      if (output === "text") context.print(secretChangeText(shown, context));
    }
  }
}

/** Reads the values. A dry run goes on without one that is missing. Raises `UsageError`. */
export async function readFleetSecrets(
  context: CommandContext,
  listed: readonly ListedSecret[],
): Promise<FleetSecret[]> {
  const { argument: fleetFile, dryRun } = context.settings;
  const secrets: FleetSecret[] = [];
  for (const { name, place, target, ...source } of listed) {
    const value = await withSource(place, () => readSource(context, source)).catch((error) => {
      if (!dryRun || !(error instanceof UsageError)) throw error;
      warn(context, error.message);
      return undefined;
    });
    secrets.push({ name, place, target, value, fleetFile });
  }
  return secrets;
}

/** Compares the secrets with the cluster. Raises `UsageError`, and as `repliesTo` does. */
export async function planFleetSecrets(
  given: CommandContext,
  wanted: readonly FleetSecret[],
  { members, signer, remaining }: {
    members: readonly MemberInfo[];
    signer: Signer | undefined;
    /** The schedules that the cluster has afterwards. */
    remaining: readonly { readonly name: string; readonly checks: readonly Check[] }[];
  },
): Promise<FleetSecrets> {
  const context = sendAhead(given, (api) => wanted.map(({ name }) => api.entry(SECRETS, name)));
  const existing = (await apiOf(context).secrets()).filter(({ target }) => target !== undefined);
  const writes: SecretPlan[] = [];
  for (const each of wanted) {
    const present = existing.find(({ name }) => name === each.name);
    const facts = { members, present, current: await apiOf(context).entry(SECRETS, each.name) };
    writes.push(
      await withSource(each.place, () => {
        checkTarget(context, each, facts);
        return planSecret(context, each, facts, signer);
      }),
    );
  }
  // A value cannot be brought back, so one that was set by hand stays.
  const pruned = existing.filter(({ name, fleetFile }) =>
    given.settings.prunes && fleetFile !== undefined && !wanted.some((each) => each.name === name)
  );
  for (const { name } of pruned) {
    const users = remaining.filter(({ checks }) => namesSecret(checks, name));
    if (users.length === 0) continue;
    throw new UsageError(
      `-prune would remove the secret ${name}, but ${describeUsers(users)}: list it under ` +
        `"secrets", or take it out of the checks; nothing was sent`,
    );
  }
  return new FleetSecrets(given, writes, pruned.map((it) => planSecretRemoval(given, it, signer)));
}

async function readSource(
  { readInput, variable }: CommandContext,
  { file, env }: Pick<ListedSecret, "file" | "env">,
): Promise<string> {
  if (file !== undefined) return readValue((await readInput(file, SECRET_MAX_BYTES)).bytes, file);
  const text = variable?.(env!);
  if (text === undefined) throw new UsageError(`the environment variable ${env} is not set`);
  return readValue(encodeUtf8(text), `the environment variable ${env}`);
}

/**
 * A file may be applied before its members exist, or to a cluster without them, so a target may select
 * nobody. But a secret must not be taken from all its members by a slip.
 */
function checkTarget(
  context: CommandContext,
  { name, target }: WantedSecret,
  { members, present }: { members: readonly MemberInfo[]; present: SecretInfo | undefined },
): void {
  const mistyped = target.where && mistypedCondition(target.where, members);
  if (selectMembers(members, target).length > 0) {
    if (mistyped) throw new UsageError(`${mistyped}; nothing was sent`);
    return;
  }
  const why = mistyped || "the target selects none of the present members";
  if (present?.members.length && !hasTarget(present, target)) {
    throw new UsageError(`${why}, so all would lose the secret; nothing was sent`);
  }
  warn(
    context,
    `secret ${name}: ${why}; nobody keeps its value, so apply again when one has joined`,
  );
}
