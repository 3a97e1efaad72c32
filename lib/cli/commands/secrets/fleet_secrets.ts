/**
 * The secrets of a fleet file, for `apply`: they are set before its schedules, and removed after them.
 * `deploy` stages a changed value instead, and promotes or drops it after the schedules.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { withSource } from "../../../base/flag_errors.ts";
import { SECRET_MAX_BYTES } from "../../../base/secret_text.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { mayUseSecret, namesSecret } from "../../../checks/secrets/named.ts";
import type { Check } from "../../../model/check.ts";
import { SECRETS } from "../../../operations/secrets/entry.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import type { SecretChangeRecord } from "../../../model/views/records/secret_records.ts";
import type { SecretInfo } from "../../../model/views/secret_model.ts";
import type { ListedSecret } from "../../fleet_file.ts";
import type { Signer } from "../../signed_submission.ts";
import { reviewTarget } from "../../../model/views/target_review.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import type { Plan } from "../schedules/schedule_plan.ts";
import type { FileOrigin } from "../schedules/origins.ts";
import { isSameFleetFile, refusePruning } from "../schedules/pruning.ts";
import { askForKeys } from "../schedules/schedules_to_sign.ts";
import { isEntryWithin } from "../../../daemon/api/limited_entries.ts";
import type { Entry } from "../../../gossip/replication/entry.ts";
import { type KeySurvey, listLimits } from "../../../operations/security/key_survey.ts";
import { needsSignature } from "../entries.ts";
import { sendAhead } from "../send_ahead.ts";
import {
  describeUsers,
  secretChangeRecord,
  secretChangeStatus,
  secretChangeText,
  type ShownChange,
  unchangedSecretsText,
} from "./secret_output.ts";
import {
  hasTarget,
  planSecret,
  planSecretRemoval,
  readValue,
  type SecretChange,
  type SecretPlan,
  selectMembers,
} from "./secret_plan.ts";
import { askSecrets, readSecretEntry } from "./secret_requests.ts";
import { withPlannedSecrets } from "./secret_versions.ts";
import type { Companions, WantedSecret } from "./value_sender.ts";
import type { NamedVersion } from "../../../model/secret_versions.ts";

/** Secrets that are compared at once. A member answers only 32 concurrent calls of one daemon. */
const PARALLEL_COMPARISONS = 8;

/** A secret of a fleet file, with its value. */
export type FleetSecret = WantedSecret & Pick<ListedSecret, "place"> & {
  /** Why the value is missing, if that is an error only once the command is known to need it. */
  readonly failure?: UsageError | undefined;
};

/** How the secrets are printed that are unchanged, and on all their members. */
type RoutineLines = "each" | "shared" | "none";

/** The planned changes of the secrets of one cluster. */
export class FleetSecrets {
  readonly #context: ContextWith<"dryRun">;
  readonly #writes: readonly SecretPlan[];
  readonly #removals: readonly SecretPlan[];
  readonly #routine: RoutineLines;
  /** The last step of each change. */
  readonly #done = new Map<SecretPlan, ShownChange>();

  constructor(
    context: ContextWith<"dryRun">,
    writes: SecretPlan[],
    removals: SecretPlan[],
    { routine = "each" }: { readonly routine?: RoutineLines } = {},
  ) {
    this.#routine = routine;
    this.#context = context;
    this.#writes = writes;
    this.#removals = removals;
  }

  /** Whether the cluster has the secrets as the file wants them. */
  get isUnchanged(): boolean {
    return [...this.#writes, ...this.#removals].every(({ change }) => change === "unchanged");
  }

  /** The changes before they are sent: those of the file, and then the removals. */
  get planned(): readonly SecretChange[] {
    return [...this.#writes, ...this.#removals];
  }

  /** The versions that `set` is going to stage. */
  get toStage(): NamedVersion[] {
    return this.#writes.filter(({ promote }) => promote).map(({ secret: { name }, version }) => ({
      name,
      version,
    }));
  }

  /** What has been done to each secret. */
  get records(): SecretChangeRecord[] {
    return Array.from(this.#done.values(), secretChangeRecord);
  }

  /** The exit code of each of those changes. */
  get statuses(): number[] {
    return Array.from(this.#done.values(), secretChangeStatus);
  }

  /** As `statuses`, but a member that was left out, and lacks a value, counts like one that is down. */
  listStatuses(leftOut: readonly string[]): number[] {
    return Array.from(this.#done.values(), (done) => {
      const members = done.secret.members.map((member) =>
        member.state === "lacking" && leftOut.includes(member.node)
          ? { ...member, state: "unreached" as const }
          : member
      );
      return secretChangeStatus({ ...done, secret: { ...done.secret, members } });
    });
  }

  /** Asks again about the members that were unreachable. Those that have returned may have the values by now. */
  async refresh(): Promise<void> {
    for (const [plan, done] of this.#done) {
      const { name, members: before } = done.secret;
      if (!before.some(({ state }) => state === "unreached")) continue;
      const [now] = await askSecrets(this.#context, name);
      const holders = now?.members.filter(({ state }) => state === "held") ?? [];
      const members = before.map((old) => holders.find(({ node }) => node === old.node) ?? old);
      this.#done.set(plan, { ...done, secret: { ...done.secret, members } });
    }
  }

  /** The plan of a schedule, with the versions that its secrets are going to have. */
  bind(plan: Plan): Plan {
    const planned = this.#writes.filter(({ version }) => version > 0).map((
      { secret, version, promote },
    ) => ({ name: secret.name, version, replaces: promote && secret.version }));
    return withPlannedSecrets(plan, planned);
  }

  /**
   * Sends or stages the secrets that differ, and prints a line for each secret of the file. Members use a
   * new value only together with the other new ones, and with the `schedules` that are sent next.
   */
  set(schedules: readonly Plan[] = []): Promise<void> {
    const together = this.#writes.filter((plan) => isSent(plan) && !plan.promote);
    return this.#send(this.#writes, (plan) => plan.send(listCompanions(plan, together, schedules)));
  }

  /** Makes these staged values the current ones. */
  promote(names: readonly string[]): Promise<void> {
    const staged = this.#listStaged(names);
    return this.#send(staged, (plan) => plan.promote!(listCompanions(plan, staged, [])));
  }

  /** Drops these staged values. A schedule that still refers to one then blocks its repairs. */
  drop(names: readonly string[]): Promise<void> {
    return this.#send(this.#listStaged(names), (plan) => plan.drop!());
  }

  /** Removes the secrets that `-prune` removes. */
  prune(): Promise<void> {
    return this.#send(this.#removals, (plan) => plan.send());
  }

  #listStaged(names: readonly string[]): SecretPlan[] {
    return this.#writes.filter((plan) =>
      names.includes(plan.secret.name) && this.#done.get(plan)?.change === "staged"
    );
  }

  async #send(
    plans: readonly SecretPlan[],
    send: (plan: SecretPlan) => Promise<SecretChange>,
  ): Promise<void> {
    const context = this.#context;
    const { dryRun, output } = context.settings;
    const routine: ShownChange[] = [];
    for (const plan of plans) {
      const shown = dryRun ? { ...plan, dryRun } : await send(plan);
      this.#done.set(plan, shown);
      const isRoutine = shown.change === "unchanged" &&
        secretChangeStatus(shown) === EXIT_CODE.ok;
      if (isRoutine && this.#routine !== "each") routine.push(shown);
      else if (output === "text") context.print(secretChangeText(shown, context));
    }
    if (output !== "text" || this.#routine !== "shared" || routine.length === 0) return;
    context.print(unchangedSecretsText(routine, context));
  }
}

function isSent({ change }: SecretPlan): boolean {
  return change !== "unchanged" && change !== "skipped";
}

/** The other secrets of a command, and those of its changed schedules that use a secret. */
function listCompanions(
  own: SecretPlan,
  secrets: readonly SecretPlan[],
  schedules: readonly Plan[],
): Companions {
  const withSecrets = secrets.filter((each) => each !== own)
    .map(({ secret: { name }, version }) => ({ name, version }));
  const withSchedules = schedules.filter(({ change, versions: { present } }) =>
    change.change === "replaced" && present && mayUseSecret(present, own.secret.name)
  ).map(({ name, change: { version } }) => ({ name, version }));
  return {
    ...withSecrets.length > 0 && { withSecrets },
    ...withSchedules.length > 0 && { withSchedules },
  };
}

/**
 * Reads the values. A dry run goes on without one that is missing. So does a command that signs a `fleetFile`, since
 * its key may be limited to other members. Raises `UsageError`.
 */
export async function readFleetSecrets(
  context: ContextWith<"dryRun">,
  listed: readonly ListedSecret[],
  fleetFile?: string,
): Promise<FleetSecret[]> {
  const { dryRun, signKeyFile } = context.settings;
  const mayBeLimited = fleetFile !== undefined && signKeyFile !== undefined;
  const secrets: FleetSecret[] = [];
  for (const { name, place, target, ...source } of listed) {
    let failure: UsageError | undefined;
    const value = await withSource(place, () => readSource(context, source)).catch((error) => {
      if (!(dryRun || mayBeLimited) || !(error instanceof UsageError)) throw error;
      if (dryRun) warn(context, error.message);
      else failure = error;
      return undefined;
    });
    secrets.push({ name, place, target, value, fleetFile, failure });
  }
  return secrets;
}

/** Compares the secrets with the cluster. Raises `UsageError`, and as `repliesTo` does. */
export async function planFleetSecrets(
  given: ContextWith<"prunes">,
  wanted: readonly FleetSecret[],
  { members, signer, origin, remaining, stages }: {
    members: readonly MemberInfo[];
    signer: Signer | undefined;
    /** Whether a changed value is only staged at first. */
    stages?: boolean;
    /** `-prune` removes only the secrets that came from this file. */
    origin: FileOrigin;
    /** The schedules that the cluster has afterwards. */
    remaining: readonly { readonly name: string; readonly checks: readonly Check[] }[];
  },
): Promise<FleetSecrets> {
  const context = sendAhead(given, (api) => wanted.map(({ name }) => api.entry(SECRETS, name)));
  const existing = (await askSecrets(context)).filter(({ target }) => target !== undefined);
  const writes: SecretPlan[] = [];
  const counters = new Map<string, Promise<number>>();
  let survey: Promise<KeySurvey | undefined> | undefined;
  const isOutsideLimit = async (entry: Entry) => {
    if (!needsSignature(entry, signer)) return false;
    survey ??= askForKeys(context);
    const keys = await survey;
    return !!keys &&
      listLimits(keys, signer!.key.publicKey).some((it) => !isEntryWithin(entry, it));
  };
  const plan = async ({ failure, ...each }: FleetSecret) => {
    const present = existing.find(({ name }) => name === each.name);
    const current = await readSecretEntry(context, each.name);
    if (
      present && hasTarget(present, each.target) && current.entry &&
      await isOutsideLimit(current.entry)
    ) {
      // The members let such a key neither compare nor set it.
      if (each.value === undefined) return [];
      warn(context, `secret ${each.name} is outside the limit of the key, so it keeps its value`);
      return [];
    }
    if (failure !== undefined) throw failure;
    const facts = { members, present, current, counters };
    return await withSource(each.place, () => {
      checkTarget(context, each, facts);
      return planSecret(given, { ...each, stages }, facts, signer);
    });
  };
  for (let start = 0; start < wanted.length; start += PARALLEL_COMPARISONS) {
    const some = await Promise.all(wanted.slice(start, start + PARALLEL_COMPARISONS).map(plan));
    writes.push(...some.flat());
  }
  // A removed value cannot be recovered, so prune only the secrets that a fleet file has set.
  const pruned = existing.filter(({ name, fleetFile }) =>
    given.settings.prunes && fleetFile !== undefined && fleetFile === (origin.fleet ?? fleetFile) &&
    !wanted.some((each) => each.name === name)
  );
  for (const { name, fleetFile } of pruned) {
    if (origin.fleet === undefined && !isSameFleetFile(fleetFile!, origin)) {
      throw refusePruning("secret", name, `another file, ${fleetFile}`, origin);
    }
    const users = remaining.filter(({ checks }) => namesSecret(checks, name));
    if (users.length === 0) continue;
    throw new UsageError(
      `-prune would remove the secret ${name}, but ${describeUsers(users)}: list it under ` +
        `"secrets", or take it out of the checks; nothing was sent`,
    );
  }
  const removals = pruned.map((it) => planSecretRemoval(given, it, signer));
  // A deploy has shown its plan before.
  const brief = given.terminal ? "none" : "shared";
  const routine = stages && !given.verbose ? brief : "each";
  return new FleetSecrets(given, writes, removals, { routine });
}

async function readSource(
  { readInput, variable }: CommandContext,
  { file, env, isExact }: Pick<ListedSecret, "file" | "env" | "isExact">,
): Promise<string> {
  if (file !== undefined) {
    return readValue((await readInput(file, SECRET_MAX_BYTES)).bytes, file, { isExact });
  }
  const text = variable?.(env!);
  if (text === undefined) throw new UsageError(`the environment variable ${env} is not set`);
  return readValue(encodeUtf8(text), `the environment variable ${env}`, { isExact });
}

/**
 * Checks the target of a secret. It may select no member, because a fleet file may be applied before its
 * members exist. However, a changed target must not take the secret away from all its members by mistake.
 */
function checkTarget(
  context: CommandContext,
  { name, target }: WantedSecret,
  { members, present }: { members: readonly MemberInfo[]; present: SecretInfo | undefined },
): void {
  const { mistake, typo, warnings } = reviewTarget(target, members);
  if (selectMembers(members, target).length > 0) {
    if (mistake) throw new UsageError(`${mistake}; nothing was sent`);
    for (const warning of warnings) warn(context, `secret ${name}: ${warning}`);
    return;
  }
  const mistyped = mistake ?? typo;
  const why = mistyped || "the target selects none of the present members";
  if (present?.members.length && !hasTarget(present, target)) {
    throw new UsageError(`${why}, so all would lose the secret; nothing was sent`);
  }
  const remedy = mistyped ? "" : ', so run "gcheck secret send FILE" when one has joined';
  warn(context, `secret ${name}: ${why}; no member stores its value${remedy}`);
}
