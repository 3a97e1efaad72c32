/**
 * The change of one secret, for `secret set`, `secret remove` and `apply`: its plan, and how it is sent.
 * @module
 */
import { nextEntry } from "../../../api/entry_changes.ts";
import type { ReplyOf } from "../../../api/protocol.ts";
import { isLoopback } from "../../../base/address.ts";
import { HostError, UsageError } from "../../../base/errors.ts";
import { supports } from "../../../base/features.ts";
import { decodeSecret, SECRET_MAX_BYTES } from "../../../base/secret_text.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { entryOf } from "../../../cluster/replication/entry.ts";
import type { Target } from "../../../model/target.ts";
import {
  commitTo,
  encodeComparison,
  encodeSecretDefinition,
  SALT_BYTES,
  SECRETS,
} from "../../../secrets/entry.ts";
import { isTargeted } from "../../../status/member_selection.ts";
import { sortNames } from "../../../status/name_list.ts";
import { isUp, type MemberInfo } from "../../../status/read_model.ts";
import type { SecretChangeRecord } from "../../../status/records/secret_records.ts";
import { formatTargetFlags, type SecretInfo } from "../../../status/secret_model.ts";
import type { Signer } from "../../signed_submission.ts";
import type { CommandContext } from "../context.ts";
import { apiOf, describeServer, Forbidden } from "../daemon_replies.ts";
import { authorOf, needsSignature, writerOf } from "../entries.ts";

/** A secret as it should be. */
export interface WantedSecret {
  readonly name: string;
  readonly target: Target;
  /** Absent in a dry run that cannot read it. */
  readonly value: string | undefined;
  readonly fleetFile?: string;
}

/** What the cluster has now. */
export interface SecretFacts {
  readonly members: readonly MemberInfo[];
  /** The reply to `entry`. */
  readonly current: ReplyOf<"entry">;
  /** Absent if the secret does not exist. */
  readonly present: SecretInfo | undefined;
}

/** A change, before or after it was sent. */
export interface SecretChange
  extends Pick<SecretChangeRecord, "change" | "uncompared" | "targeted" | "losing"> {
  /** The secret as it is now. Before a change is sent, only its name and version count. */
  readonly secret: SecretInfo;
}

/** A change that is not sent yet. */
export interface SecretPlan extends SecretChange {
  send(): Promise<SecretChange>;
}

/** The value in the bytes of `source`. Raises `UsageError`, which does not quote them. */
export function readValue(bytes: Uint8Array, source: string): string {
  try {
    const value = decodeSecret(bytes, source);
    if (value.trim() === "") throw new HostError(`${source} is empty: expected the secret`);
    if (utf8Length(value) <= SECRET_MAX_BYTES) return value;
    throw new HostError(`${source} is over ${SECRET_MAX_BYTES} bytes long in UTF-8, the maximum`);
  } catch (cause) {
    throw cause instanceof HostError ? new UsageError(cause.message, { cause }) : cause;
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
  context: CommandContext,
  wanted: WantedSecret,
  facts: SecretFacts,
  signer: Signer | undefined,
): Promise<SecretPlan> {
  const { members, current, present } = facts;
  if (!context.settings.dryRun && !isPrivate(context)) {
    throw new UsageError(
      `the connection to ${describeServer(context)} is not encrypted, and so carries no secret: ` +
        "use -server tls://HOST, a tunnel to a port on loopback, or gcheck on a member",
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
  const blank = { name: wanted.name, version, origin: current.node, isSigned: false, members: [] };
  const planned = {
    ...await chooseChange(context, wanted, facts, signer),
    secret: present ?? blank,
    targeted: sortNames(targeted.map(({ name }) => name)),
    losing: sortNames(losing.map(({ name }) => name)),
  };
  if (planned.change === "unchanged") return unsent(planned);
  const takesIt = (member: MemberInfo) => isUp(member) && supports(member, "secrets");
  if (targeted.length > 0 && !targeted.some(takesIt)) {
    // No member would have the new version, so those that return could get none.
    const members = targeted.map((member) =>
      ({ node: member.name, state: isUp(member) ? "too_old" : "unreached" }) as const
    );
    return unsent({ change: "skipped", secret: { ...planned.secret, members } });
  }
  return {
    ...planned,
    send: async () => ({ ...planned, secret: await put(context, wanted, current, signer) }),
  };
}

/** Plans to remove a secret that the cluster has had. To remove it again shows which members know of that. */
export function planSecretRemoval(
  context: CommandContext,
  secret: SecretInfo,
  signer: Signer | undefined,
): SecretPlan {
  const { name: key } = secret;
  return {
    change: "removed",
    secret,
    async send() {
      const api = apiOf(context);
      const current = await api.entry(SECRETS, key);
      if (current.entry?.value !== undefined || needsSignature(current.entry!, signer)) {
        const removal = { collection: SECRETS, key, value: undefined };
        await writerOf(context, signer).write(current, removal, { confirm: false });
      }
      return { change: "removed", secret: (await api.secrets(key))[0]! };
    },
  };
}

function unsent(change: SecretChange): SecretPlan {
  return { ...change, send: () => Promise.resolve(change) };
}

/** Whether nobody on the network can read what goes to the daemon. */
function isPrivate({ settings: { server, servers = [server] } }: CommandContext): boolean {
  return servers.every(({ tls, hostname }) =>
    tls || isLoopback(hostname) || hostname === "localhost"
  );
}

async function chooseChange(
  context: CommandContext,
  wanted: WantedSecret,
  { present, members }: SecretFacts,
  signer: Signer | undefined,
): Promise<Pick<SecretChange, "change" | "uncompared">> {
  if (present === undefined) return { change: "added" };
  if (!hasTarget(present, wanted.target)) return { change: "changed" };
  if (selectMembers(members, wanted.target).length === 0) return { change: "unchanged" };
  const isSame = await compareValue(context, wanted, signer);
  if (isSame === false) return { change: "changed" };
  const uncompared = isSame === undefined && context.settings.dryRun || undefined;
  // The salt of this version is on its holders alone, so only a new version can be sent.
  const isMissed = present.members.some(({ state }) => state === "lacking" || state === "refused");
  if (isMissed) return { change: isSame || uncompared ? "resent" : "changed", uncompared };
  return { change: isSame || uncompared ? "unchanged" : "changed", uncompared };
}

/** Whether the members have this value; undefined if that cannot be known. It sends only a commitment. */
async function compareValue(
  context: CommandContext,
  { name, value }: WantedSecret,
  signer: Signer | undefined,
): Promise<boolean | undefined> {
  if (value === undefined || !isPrivate(context)) return undefined;
  const salt = context.random.bytes(SALT_BYTES);
  const content = encodeComparison({ name, salt, commitment: commitTo({ salt, value }) });
  const comparison = { content, signature: await signer?.key.sign(content) ?? new Uint8Array() };
  try {
    return (await apiOf(context).ask({ type: "compare_secret", comparison })).isSame;
  } catch (error) {
    if (error instanceof Forbidden && context.settings.dryRun) return undefined;
    throw error;
  }
}

async function put(
  context: CommandContext,
  { name: key, target, value: text, fleetFile }: WantedSecret,
  current: ReplyOf<"entry">,
  signer: Signer | undefined,
): Promise<SecretInfo> {
  const value = { salt: context.random.bytes(SALT_BYTES), value: text! };
  const definition = encodeSecretDefinition({ target, commitment: commitTo(value), fleetFile });
  const change = { collection: SECRETS, key, value: definition, author: authorOf(context) };
  const { content } = nextEntry(current, change);
  const entry = entryOf(content, await signer?.key.sign(content));
  return (await apiOf(context).ask({ type: "put_secret", entry, value })).secret;
}
