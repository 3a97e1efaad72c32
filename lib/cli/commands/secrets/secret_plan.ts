/**
 * Plans and sends the change of one secret, for `secret set`, `secret remove`, `apply` and `deploy`.
 *
 * Invariants:
 * - A value is sent to the daemon only over SSH, TLS or loopback.
 * - The replicated entry contains only a salted commitment to the value. Comparisons use commitments too.
 * - A value is never taken from an argument, and never appears in output or in an error.
 * - If the target has members but none of them can receive a new value, nothing is sent.
 * @module
 */
import type { ReplyOf } from "../../../daemon/api/protocol.ts";
import { isLoopback } from "../../../base/address.ts";
import { HostError, UsageError } from "../../../base/errors.ts";
import { isTooOld, supports } from "../../../base/features.ts";
import { decodeSecret, encodeExactSecret, SECRET_MAX_BYTES } from "../../../base/secret_text.ts";
import { utf8Length } from "../../../base/utf8.ts";
import type { NamedVersion } from "../../../model/secret_versions.ts";
import type { Target } from "../../../model/target.ts";
import { DEFINITIONS } from "../../../operations/schedules/definition.ts";
import {
  commitTo,
  encodeComparison,
  encodeSecretDefinition,
  findCollection,
  readSecretDefinition,
  SALT_BYTES,
  SECRETS,
} from "../../../operations/secrets/entry.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import { sortNames } from "../../../model/views/name_list.ts";
import { isUp, type MemberInfo } from "../../../model/views/read_model.ts";
import type { SecretChangeRecord } from "../../../model/views/records/secret_records.ts";
import { formatTargetFlags, type SecretInfo } from "../../../model/views/secret_model.ts";
import type { Signer } from "../../signed_submission.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import { apiOf, describeServer, Forbidden } from "../daemon_replies.ts";
import { needsSignature, writerOf } from "../entries.ts";
import { askSecrets } from "./secret_requests.ts";
import {
  type Companions,
  endStagedSecret,
  refuseChangedSecret,
  ValueSender,
  type WantedSecret,
} from "./value_sender.ts";

/** What the cluster has now. */
export interface SecretFacts {
  readonly members: readonly MemberInfo[];
  /** The reply to `entry`. */
  readonly current: ReplyOf<"entry">;
  /** Absent if the secret does not exist. */
  readonly present: SecretInfo | undefined;
  /**
   * The versions of the entries that were read so far, by collection and key. The secrets of one file share
   * them, since each can name all the others as its companions.
   */
  readonly counters?: Map<string, Promise<number>>;
}

/** A change, before or after it was sent. */
export interface SecretChange
  extends Pick<SecretChangeRecord, "change" | "uncompared" | "targeted" | "losing"> {
  /** The secret as it is now. Before a change is sent, only its name and version count. */
  readonly secret: SecretInfo;
  /** The version of its value after the change. */
  readonly version: number;
  /** Whether the value equals the one that the members have; undefined if it was not compared. */
  readonly isSame?: boolean | undefined;
}

/** A change that is not sent yet. */
export interface SecretPlan extends SecretChange {
  send(companions?: Companions): Promise<SecretChange>;
  /** Present if `send` only stages the value. Either `promote` or `drop` must then be called. */
  promote?(companions: Companions): Promise<SecretChange>;
  drop?(): Promise<SecretChange>;
}

/** The value in the bytes of `source`. Raises `UsageError`, which does not quote them. */
export function readValue(bytes: Uint8Array, source: string, { isExact = false } = {}): string {
  try {
    const value = isExact ? encodeExactSecret(bytes, source) : decodeTextValue(bytes, source);
    if (value.trim() === "") throw new HostError(`${source} is empty: expected the secret`);
    if (utf8Length(value) <= SECRET_MAX_BYTES) return value;
    throw new HostError(`${source} is over ${SECRET_MAX_BYTES} bytes long in UTF-8, the maximum`);
  } catch (cause) {
    throw cause instanceof HostError ? new UsageError(cause.message, { cause }) : cause;
  }
}

/** Like `decodeSecret`, but suggests `-binary`. Within the size limit, only binary data can be refused. */
function decodeTextValue(bytes: Uint8Array, source: string): string {
  try {
    return decodeSecret(bytes, source);
  } catch (cause) {
    if (!(cause instanceof HostError) || bytes.length > SECRET_MAX_BYTES) throw cause;
    const hint = "to keep its exact bytes, give -binary, or binary: true in a fleet file";
    throw new HostError(`${cause.message}; ${hint}`, { cause });
  }
}

/** The members of a target that have not left. */
export function selectMembers(members: readonly MemberInfo[], target: Target): MemberInfo[] {
  return members.filter((member) =>
    member.runsGossipcheck && member.state !== "left" && isTargeted(member, target)
  );
}

/** Whether a secret has this target. */
export function hasTarget(secret: SecretInfo, target: Target): boolean {
  return formatTargetFlags(secret.target ?? {}) === formatTargetFlags(target);
}

/** Compares a secret with the cluster. Raises `UsageError`, and as `repliesTo` does. */
export async function planSecret(
  context: ContextWith<"dryRun">,
  wanted: WantedSecret,
  facts: SecretFacts,
  signer: Signer | undefined,
): Promise<SecretPlan> {
  const { members, current, present } = facts;
  if (!context.settings.dryRun && !isPrivate(context)) {
    throw new UsageError(
      `the connection to ${
        describeServer(context)
      } is not encrypted, so no secret is sent over it: ` +
        "use -server ssh://HOST or tls://HOST, a tunnel to a port on loopback, or gcheck on a member",
    );
  }
  const targeted = selectMembers(members, wanted.target);
  const holders =
    present?.members.filter(({ state, version }) =>
      state !== "outside" && (version !== undefined || state === "unreached" || state === "left")
    ).map(({ node }) => node) ?? [];
  const losing = members.filter((it) =>
    holders.includes(it.name) && !isTargeted(it, wanted.target)
  );
  const version = current.entry?.counter ?? 0;
  const { name, isReceiver } = wanted;
  const blank = { name, isReceiver, version, origin: current.node, isSigned: false, members: [] };
  const chosen = await chooseChange(context, wanted, facts, signer);
  const { isSame } = chosen;
  const planned = {
    ...chosen,
    version: chosen.change === "unchanged" ? present!.version : version + 1,
    secret: present ?? blank,
    targeted: sortNames(targeted.map(({ name }) => name)),
    losing: sortNames(losing.map(({ name }) => name)),
  };
  if (planned.change === "unchanged") return unsent(planned);
  const takesIt = (member: MemberInfo) =>
    isUp(member) && !isTooOld(member) && (!isReceiver || supports(member, "sharedReceivers"));
  if (targeted.length > 0 && !targeted.some(takesIt)) {
    // No member would have the new version, so those that return could get none.
    const members = targeted.map((member) =>
      ({ node: member.name, state: isUp(member) ? "too_old" : "unreached" }) as const
    );
    const { secret } = planned;
    return unsent({ change: "skipped", secret: { ...secret, members }, version: secret.version });
  }
  const stages = wanted.stages && isSame === false;
  const { stagedVersion, members: holding = [] } = present ?? {};
  const mayStay = stages && stagedVersion !== undefined && hasTarget(present!, wanted.target) &&
    !holding.some(({ state }) => state === "lacking" || state === "refused");
  if (mayStay && await compareValue(context, wanted, signer, { isOfStaged: true })) {
    return planStagedValue(context, { ...planned, version: stagedVersion }, signer);
  }
  const sender = new ValueSender(context, wanted, { current, signer, isSame });
  const sent = async (change: SecretChange["change"], secret: Promise<SecretInfo>) => (
    { ...planned, change, secret: await secret }
  );
  if (!stages) {
    return {
      ...planned,
      send: (companions) => sent(planned.change, sender.set(companions)),
    };
  }
  return {
    ...planned,
    send: () => sent("staged", sender.stage()),
    promote: (companions) => sent("changed", sender.promote(companions)),
    drop: async () => ({ ...await sent("dropped", sender.drop()), version: present!.version }),
  };
}

/**
 * Plans a value that an unfinished deployment has staged already. Staging it again would give it a new version,
 * and so take it from the members whose schedules name this one.
 */
function planStagedValue(
  context: CommandContext,
  planned: SecretChange,
  signer: Signer | undefined,
): SecretPlan {
  const { secret: { name, version: current }, version } = planned;
  const read = async (change: SecretChange["change"]) => (
    { ...planned, change, secret: (await askSecrets(context, name))[0]! }
  );
  const end = (isPromoted: boolean) =>
    endStagedSecret(context, { name, version }, { isPromoted, signer });
  return {
    ...planned,
    send: () => read("staged"),
    async promote() {
      if (!await end(true)) throw refuseChangedSecret(name);
      return await read("changed");
    },
    async drop() {
      await end(false);
      return { ...await read("dropped"), version: current };
    },
  };
}

/** Plans to make the previous value of a secret the current one. Raises `UsageError`. */
export function planSecretRollback(
  context: CommandContext,
  { current, present: secret }: SecretFacts & { readonly present: SecretInfo },
  signer: Signer | undefined,
): SecretPlan {
  const { name: key } = secret;
  if (secret.stagedVersion !== undefined) {
    throw new UsageError(
      `secret ${key} still has its old value, and an unfinished deploy has staged a new one: repeat that ` +
        'deploy, or end it with "gcheck schedule rollback SCHEDULE"',
    );
  }
  const { target, commitment, fleetFile, previous } = readSecretDefinition(current.entry) ?? {};
  if (!target || !previous || !secret.hasPrevious) {
    throw new UsageError(
      `no member that is up has a previous value of secret ${key}: members keep one for a day; ` +
        'set the value with "gcheck secret set"',
    );
  }
  const planned = { change: "restored", secret, version: current.entry!.counter + 1 } as const;
  const value = encodeSecretDefinition({
    target,
    commitment: previous,
    fleetFile,
    previous: commitment,
  });
  return {
    ...planned,
    async send() {
      const change = { collection: SECRETS, key, value };
      await writerOf(context, signer).write(current, change, { confirm: false });
      return { ...planned, secret: (await askSecrets(context, key))[0]! };
    },
  };
}

/** Plans to remove a secret. If it is already removed, `send` only reports which members know that. */
export function planSecretRemoval(
  context: CommandContext,
  secret: SecretInfo,
  signer: Signer | undefined,
): SecretPlan {
  const { name: key } = secret;
  const collection = findCollection(secret);
  return {
    change: "removed",
    secret,
    version: secret.version + 1,
    async send() {
      const api = apiOf(context);
      const current = await api.entry(collection, key);
      if (current.entry?.value !== undefined || needsSignature(current.entry!, signer)) {
        const removal = { collection, key, value: undefined };
        await writerOf(context, signer).write(current, removal, { confirm: false });
      }
      const [removed] = await askSecrets(context, key, secret);
      return { change: "removed", secret: removed!, version: removed!.version };
    },
  };
}

function unsent(change: SecretChange): SecretPlan {
  return { ...change, send: () => Promise.resolve(change) };
}

/** Whether nobody on the network can read what goes to the daemon. */
function isPrivate({ settings: { server, servers = [server] } }: CommandContext): boolean {
  return servers.every(({ ssh, tls, hostname }) =>
    ssh || tls || isLoopback(hostname) || hostname === "localhost"
  );
}

async function chooseChange(
  context: ContextWith<"dryRun">,
  wanted: WantedSecret,
  facts: SecretFacts,
  signer: Signer | undefined,
): Promise<Pick<SecretChange, "change" | "uncompared" | "isSame">> {
  const { present, members } = facts;
  if (present === undefined) return { change: "added" };
  const isMoved = !hasTarget(present, wanted.target);
  if (!isMoved && selectMembers(members, wanted.target).length === 0) {
    return { change: "unchanged" };
  }
  const isSame = await compareValue(context, wanted, signer);
  if (isMoved || isSame === false) return { change: "changed", isSame };
  const uncompared = (isSame === undefined && context.settings.dryRun) || undefined;
  if (!isSame && !uncompared) return { change: "changed" };
  // Only the members that have this version know its salt, so a resend has to be a new version.
  const isMissed = present.members.some(({ state }) => state === "lacking" || state === "refused");
  const isUnsettled = isMissed || present.stagedVersion !== undefined ||
    present.lostOrigin !== undefined || await awaitsCompanions(context, facts);
  return { change: isUnsettled ? "resent" : "unchanged", uncompared, isSame };
}

/**
 * Whether the command that set this secret was interrupted before it sent the related secrets and
 * schedules.
 */
async function awaitsCompanions(
  context: CommandContext,
  { current, counters = new Map() }: SecretFacts,
): Promise<boolean> {
  const { withSecrets = [], withSchedules = [] } = readSecretDefinition(current.entry) ?? {};
  const isMissing = (collection: string) => async ({ name, version }: NamedVersion) => {
    const key = `${collection}/${name}`;
    const counter = counters.get(key) ??
      apiOf(context).entry(collection, name).then(({ entry }) => entry?.counter ?? 0);
    counters.set(key, counter);
    return await counter < version;
  };
  const missing = await Promise.all([
    ...withSecrets.map(isMissing(SECRETS)),
    ...withSchedules.map(isMissing(DEFINITIONS)),
  ]);
  return missing.includes(true);
}

/** Whether the members have this value; undefined if that cannot be known. It sends only a commitment. */
async function compareValue(
  context: ContextWith<"dryRun">,
  { name, value, isReceiver }: WantedSecret,
  signer: Signer | undefined,
  { isOfStaged }: { readonly isOfStaged?: true } = {},
): Promise<boolean | undefined> {
  if (value === undefined || !isPrivate(context)) return undefined;
  const salt = context.random.bytes(SALT_BYTES);
  const content = encodeComparison({
    name,
    salt,
    commitment: commitTo({ salt, value }),
    isOfStaged,
  });
  const comparison = { content, signature: await signer?.key.sign(content) ?? new Uint8Array() };
  try {
    return (await apiOf(context).ask({
      type: "compare_secret",
      comparison,
      ...isReceiver && { isReceiver },
    })).isSame;
  } catch (error) {
    if (error instanceof Forbidden && context.settings.dryRun) return undefined;
    throw error;
  }
}
