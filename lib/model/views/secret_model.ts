/**
 * A secret of `gcheck secret set` as clients see it: its target, and which members have which version.
 * @module
 */
import { firstReleaseWith, TOO_OLD } from "../../base/features.ts";
import { quoteWord } from "../../base/quote.ts";
import { AUTHOR } from "../sender.ts";
import { TARGET, type Target } from "../target.ts";
import { describeNames } from "./name_list.ts";
import { timeText } from "./text/times.ts";
import { DOWN } from "./view/labels.ts";
import type { NoticeRecord } from "./view/notices.ts";
import {
  boolean,
  count,
  type Decoded,
  list,
  oneOf,
  optional,
  record,
  text,
} from "../../base/msgpack_codec.ts";
import { open } from "../visibility.ts";
import { NAME_MAX_BYTES, REASON_MAX_BYTES } from "../../base/limits.ts";
import { FREE_TEXT, NODE_NAME } from "../value_codecs.ts";

/** The states of a secret on a member; `SecretMemberRecord` explains them. */
export const SECRET_STATES = [
  "held",
  "own_file",
  "lacking",
  "refused",
  "outside",
  "removed",
  "replaced",
  "unreached",
  "left",
  "too_old",
] as const;

/** A member that is in the target of a secret, or still has its value. */
export type SecretMember = Decoded<typeof SECRET_MEMBER>;
const SECRET_MEMBER = record({
  node: open(NODE_NAME),
  state: open(oneOf(SECRET_STATES)),
  /** The version of the value that it has. */
  version: open(optional(count())),
  reason: open(optional(text({ max: REASON_MAX_BYTES }))),
  /** For `outside`: when it will delete the value, in Unix milliseconds. */
  untilMs: open(optional(count(8.64e15))),
  /**
   * When the member last received or lost a version, by its own clock. Absent if that was before its daemon
   * started.
   */
  changedAtMs: open(optional(count(8.64e15))),
  /** As in `MemberInfo`. */
  isLongDown: open(optional(boolean)),
});

/** A secret, without its value. */
export type SecretInfo = Decoded<typeof SECRET_INFO>;
/** A secret, and its state on each member. */
export const SECRET_INFO = record({
  name: open(text({ min: 1, max: NAME_MAX_BYTES })),
  /** True for a receiver of `gcheck notify set`. */
  isReceiver: open(optional(boolean)),
  /** The version of the current value. */
  version: open(count()),
  /** The version of a value that `deploy` is rolling out. */
  stagedVersion: open(optional(count())),
  /** Whether a member has the value that a rollback would restore. */
  hasPrevious: open(optional(boolean)),
  /** The node through which a concurrent value was set. The current value has replaced that value. */
  lostOrigin: open(optional(NODE_NAME)),
  /** Absent if the secret is removed. */
  target: optional(TARGET),
  /** The argument of the `gcheck apply` that has set it. */
  fleetFile: open(optional(FREE_TEXT)),
  /** The node through which it was set. */
  origin: open(NODE_NAME),
  isSigned: open(boolean),
  /** The name of the trusted key that signed it. */
  signer: open(optional(FREE_TEXT)),
  author: optional(AUTHOR),
  /** In the order of their names. */
  members: list(SECRET_MEMBER),
});

/** How long a member keeps a value after it has dropped out of the target. */
export const OUTSIDE_MS: number = 24 * 3_600_000;

/** How long a member keeps the value that a new one has replaced. */
export const PREVIOUS_MS: number = 24 * 3_600_000;

/** The width at which a line of the status cuts its names. */
const NAMES_MAX_COLUMNS = 1_000;

/** A target as the flags of a command. */
export function formatTargetFlags({ where, nodes }: Target): string {
  return [where && `-target ${quoteWord(where)}`, nodes && `-nodes ${quoteWord(nodes.join(","))}`]
    .filter(Boolean).join(" ");
}

/** Such as `secret db` or `receiver ops`. */
export function nameSecret({ name, isReceiver }: Pick<SecretInfo, "name" | "isReceiver">): string {
  return `${isReceiver ? "receiver" : "secret"} ${name}`;
}

/** The command by which members pass a value on. It shows the member's tags, so the advice has no `-nodes`. */
const PASSING_ON = 'run "gcheck secret send -sign KEYFILE"';

/** Names the command that sends the value of a secret again, and no schedule. */
function adviseSending(secret: SecretInfo): string {
  const { name, target = {}, fleetFile, isSigned } = secret;
  if (secret.isReceiver) {
    return `repeat "gcheck notify set FILE${isSigned ? " -sign KEYFILE" : ""}"`;
  }
  // A fleet file with a `name` is recorded by that name.
  const path = fleetFile && /\.(?:ya?ml|json|toml)$/i.test(fleetFile)
    ? quoteWord(fleetFile)
    : "FLEETFILE";
  const step = fleetFile === undefined
    ? `secret set ${name} ${formatTargetFlags(target)}`
    : `secret send ${path}`;
  const verb = fleetFile === undefined ? "repeat" : "run";
  return `${verb} "gcheck ${step}${isSigned ? " -sign KEYFILE" : ""}"`;
}

/** Which members of a secret to describe, and how. */
export interface SecretMemberOptions {
  readonly terminal?: boolean | undefined;
  /** Default: all members. */
  readonly isShown?: (member: SecretMember) => boolean;
  /** Set if no value was just sent. A member that is down then probably has it, and gets no advice. */
  readonly isListing?: boolean;
  /** The result of `isHeld`. Required if the secret lists only some of its members. */
  readonly hasHolder?: boolean | undefined;
}

/** The notice about a receiver that no member uses; undefined for any other receiver, and for a secret. */
export function findUnusedReceiver(secret: SecretInfo): NoticeRecord | undefined {
  const { name, isReceiver, target, members, isSigned } = secret;
  const isUsed = members.some(({ state }) => state === "held" || state === "own_file");
  if (!isReceiver || !target || isUsed) return undefined;
  const sign = isSigned ? " -sign KEYFILE" : "";
  return {
    type: "receiver_unused",
    members: [],
    name,
    problem: `receiver ${name} gets nothing, since no member that is up uses it`,
    remedy: `give it to members with "gcheck notify set FILE -nodes NAMES${sign}", ` +
      `or run "gcheck notify remove ${name}${sign}"`,
  };
}

/** Whether a member that is up has the current value, and so can pass it on. */
export function isHeld({ members, version: current }: SecretInfo): boolean {
  return members.some(({ state, version }) =>
    state === "held" || ((state === "own_file" || state === "outside") && version === current)
  );
}

/** Describes a member's problem with a secret, to follow its name. Undefined if there is no problem. */
function describeSecretMember(
  { state, version, reason, untilMs }: SecretMember,
  secret: SecretInfo,
  { terminal, isListing, hasHolder = false }: SecretMemberOptions,
): string | undefined {
  const unreached = terminal ? DOWN : "unreached";
  const left = terminal ? "left" : "stopped";
  const isUnused = version === undefined || (secret.isReceiver && state === "lacking");
  const uses = isUnused ? "" : `; still has version ${version}`;
  switch (state) {
    case "held":
    case "removed":
      return undefined;
    case "own_file":
      if (secret.isReceiver) return "uses the one in its own configuration instead";
      return `uses its own file ${secret.name} in secrets-dir instead`;
    case "lacking":
      return `lacks version ${secret.stagedVersion ?? secret.version}${
        reason ? `: ${reason}` : ""
      }${uses}; ` +
        `to send it, ${secret.signer && hasHolder && !reason ? PASSING_ON : adviseSending(secret)}`;
    case "refused":
      return `refused${secret.target ? "" : " the removal"}: ${reason}${uses}`;
    case "outside":
      return `outside the target; keeps version ${version}` +
        (untilMs ? ` until ${timeText(untilMs)}` : "");
    case "replaced":
      return "a newer change replaces it";
    case "unreached":
    case "left": {
      const label = state === "left" ? left : unreached;
      if (isListing && secret.target) return label;
      return `${label}; when it returns, ${describeReturn(secret, hasHolder)}`;
    }
    case "too_old":
      if (!secret.isReceiver) return TOO_OLD;
      return `needs an upgrade to ${firstReleaseWith("sharedReceivers")}; then ${
        describeReturn(secret, hasHolder)
      }`;
  }
}

/** How a member that is down catches up. Members that require signatures pass on no values unasked. */
function describeReturn(secret: SecretInfo, hasHolder: boolean): string {
  if (!secret.target) return "it deletes its value";
  if (!hasHolder) return `${adviseSending(secret)} if it lacks the value`;
  if (secret.signer === undefined) return "it gets the value from the other members";
  return `${PASSING_ON} if it lacks the value`;
}

/** The names of the members that have a problem with a secret, by its description. */
export function groupSecretMembers(
  secret: SecretInfo,
  options: SecretMemberOptions,
): Map<string, string[]> {
  const known = { ...options, hasHolder: options.hasHolder ?? isHeld(secret) };
  const groups = Map.groupBy(
    secret.members.filter(options.isShown ?? (() => true)),
    (member) => describeSecretMember(member, secret, known),
  );
  return new Map(
    groups.entries().flatMap(([text, members]) =>
      text === undefined ? [] : [[text, members.map(({ node }) => node)]]
    ),
  );
}

/** Lines such as `web-3: lacks version 2`. Members with the same problem share a line. */
export function describeSecretMembers(
  secret: SecretInfo,
  formatNames: (names: readonly string[]) => string,
  options: SecretMemberOptions = {},
): string[] {
  const groups = groupSecretMembers(secret, options);
  return Array.from(groups, ([text, names]) => `${formatNames(names)}: ${text}`);
}

/** The line about a value that was lost after a partition; none if there is no such value. */
export function describeLoss(secret: SecretInfo): string[] {
  const { lostOrigin, origin } = secret;
  if (lostOrigin === undefined) return [];
  return [
    `${
      nameSecret(secret)
    }: the value that was set through ${lostOrigin} is lost, since another one was ` +
    `set through ${origin} during a network partition; to choose one, ${adviseSending(secret)}`,
  ];
}

/** The lines in the status about a lost value, and about live members that lack the newest value. */
export function describeGaps(
  secret: SecretInfo,
  isShown = ({ state }: SecretMember): boolean => ["lacking", "refused", "too_old"].includes(state),
): string[] {
  const gaps = describeSecretMembers(
    secret,
    (names) =>
      `secret ${secret.name} on ${describeNames(names, { maxColumns: NAMES_MAX_COLUMNS })}`,
    { isShown },
  );
  return [...describeLoss(secret), ...gaps];
}
