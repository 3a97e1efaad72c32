/**
 * Whether an account may log in: its password and its expiry in shadow(5).
 * @module
 */
import { HostError, UsageError } from "../../../base/errors.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import type { ProbeContext } from "../../check_type.ts";
import type { Kind } from "../../fields/kinds.ts";
import { smallFile } from "../../probes/small_file.ts";

/**
 * The hash for "no password". useradd's default, `!`, means a locked account, whose keys sshd rejects if it
 * runs without PAM.
 */
export const NO_PASSWORD = "*";

const ACCOUNTS_MAX_MIB = 64;
/** What distributions write as the maximum age of a password that never expires. */
const NO_MAXIMUM_DAYS = 99_999;
const DAY_MS = 86_400_000;
const HASH = /^(?:\*|\$\w+\$[\w$./=,+-]{20,500})$/;

/**
 * Succeeds if sshd is configured without PAM. `-G` needs a recent sshd, and `-T` needs its directory in /run.
 */
const WITHOUT_PAM = `${TOOL_ENVIRONMENT}
  { sshd -G || sshd -T; } 2>/dev/null | grep -qix 'usepam no'`;

/** A hash as crypt(5) writes it. No message shows the value, which may be a password. */
export const PASSWORD_HASH: Kind<string> = {
  name: "string",
  schema: { type: "string" },
  read(value) {
    if (typeof value === "string" && HASH.test(value)) return value;
    throw new UsageError(
      'is not a password hash; expected one as `openssl passwd -6` prints, or "*"',
    );
  },
  refusal: (value) =>
    value === NO_PASSWORD
      ? undefined
      : "has a hash, which every member would get and store; put it " +
        "into a file in the secrets-dir of the nodes, and write {{secrets.NAME}}",
};

/** What a check of a user says of its login. */
export interface WantedLogin {
  readonly name: string;
  readonly locked?: boolean | undefined;
  readonly password_hash?: string | undefined;
  readonly ssh_keys?: unknown;
  readonly repair?: boolean | undefined;
}

/** The login of an account. */
export interface Login {
  /** The password hash without the leading `!` of a lock. Empty if the account has never had a password. */
  readonly hash: string;
  readonly isPasswordLocked: boolean;
  readonly hasExpired: boolean;
  /**
   * The account's expiry date. Absent if it has none, or if it has day 1, which only marks a locked account.
   */
  readonly expiryDate?: string | undefined;
  /**
   * Set if the account is disabled because its password expired too long ago. The value is today's day
   * number.
   */
  readonly inactiveOnDay?: number | undefined;
  /** Whether sshd rejects all keys because the account is expired, locked or inactive. */
  readonly refusesKeys: boolean;
  /** Whether its password has a maximum age, which applies to logins by key too. */
  readonly ages?: boolean;
  /**
   * Set if the account has keys and no password, but PAM demands a password change. The value is today's day
   * number.
   */
  readonly blockedOnDay?: number | undefined;
  /** Whether it has keys and a password that is too old, so that PAM demands a new one. */
  readonly mustRenew?: boolean;
}

/** The text of /etc/passwd or a file like it. Rejects with `HostError`. */
export async function readAccountFile(path: string, context: ProbeContext): Promise<string> {
  return new TextDecoder().decode(await smallFile(path, context, ACCOUNTS_MAX_MIB));
}

/**
 * Reads a user's entry in /etc/shadow; undefined if the check does not need it. A check with `ssh_keys` and
 * `repair` uses the entry only if the file is readable. Rejects with `HostError`.
 */
export async function findLogin(
  wanted: WantedLogin,
  context: ProbeContext,
): Promise<Login | undefined> {
  const isAsked = wanted.locked !== undefined || wanted.password_hash !== undefined;
  const hasKeys = wanted.ssh_keys !== undefined && wanted.repair === true && !context.isConfined;
  if (!isAsked && !hasKeys) return undefined;
  const text = await readAccountFile("/etc/shadow", context).catch((error) => {
    if (isAsked || !(error instanceof HostError)) throw error;
    return "";
  });
  const line = text.split("\n").find((each) => each.startsWith(`${wanted.name}:`));
  if (line === undefined) {
    if (isAsked) throw new HostError(`user ${wanted.name} is not in /etc/shadow`);
    return undefined;
  }
  const [, password = "", ...days] = line.split(":");
  const [changed = NaN, , maximum = NaN, , inactivity = NaN, expiry = NaN] = days
    .map((each) => /^\d+$/.test(each) ? Number(each) : NaN);
  const today = Math.floor(context.host.services.clock.wallMs() / DAY_MS);
  const hasExpired = expiry <= today;
  // A last change on day 0 only forces a password change at the next login.
  const isInactive = changed > 0 && changed + maximum + inactivity <= today;
  const isPasswordLocked = password.startsWith("!");
  const lacksPam = async () => (await context.host.inspect(WITHOUT_PAM, context)).code === 0;
  const passwordBlocksKeys = async () => {
    if (!isPasswordLocked && !isInactive) return false;
    return await lacksPam() ? isPasswordLocked : isInactive;
  };
  const refusesKeys = hasKeys && (hasExpired || await passwordBlocksKeys());
  const hash = password.replace(/^!+/, "");
  const isDue = changed === 0 || changed + maximum < today;
  const hasNone = hash === NO_PASSWORD || password === "!" || password === "!!";
  const isBlocked = hasKeys && isDue && hasNone && wanted.locked !== true && !await lacksPam();
  return {
    hash,
    ages: maximum < NO_MAXIMUM_DAYS,
    blockedOnDay: isBlocked ? today : undefined,
    mustRenew: hasKeys && isDue && changed > 0 && !hasNone && wanted.locked === false &&
      !await lacksPam(),
    isPasswordLocked,
    hasExpired,
    expiryDate: expiry > 1 ? new Date(expiry * DAY_MS).toJSON()?.split("T")[0] : undefined,
    inactiveOnDay: isInactive ? today : undefined,
    refusesKeys,
  };
}

/** How a login differs from the wanted one. */
export function describeLogin(wanted: WantedLogin, login: Login): string[] {
  const { locked, password_hash: hash = login.hash } = wanted;
  const { hasExpired, isPasswordLocked } = login;
  const isShut = hasExpired || isPasswordLocked || login.inactiveOnDay !== undefined;
  return [
    locked === true && !hasExpired && "is not locked",
    locked === true && hasExpired && !isPasswordLocked && "its password is not locked",
    locked === false && isShut && describeLock(login),
    hash !== login.hash && "has another password",
    findLockInTheWay(wanted, login),
  ].filter((each) => typeof each === "string");
}

/** Describes a lock that keeps the wanted keys or password from working, if the check has no `locked`. */
export function findLockInTheWay(wanted: WantedLogin, login: Login): string | undefined {
  if (wanted.locked !== undefined) return undefined;
  const hasPassword = (wanted.password_hash ?? NO_PASSWORD) !== NO_PASSWORD;
  // A first password takes the place of the `!` that `useradd` writes.
  const isLocked = login.isPasswordLocked &&
    (login.hash !== "" || wanted.password_hash === undefined);
  // Setting a new password reactivates an inactive account.
  const isInactive = login.inactiveOnDay !== undefined &&
    (wanted.password_hash ?? login.hash) === login.hash;
  const blocks = (login.hasExpired || isLocked || isInactive) && (hasPassword || login.refusesKeys);
  if (!blocks) return undefined;
  return `${
    describeLock(login)
  }, so it cannot log in; add "locked: false" to unlock it, or "locked: true"`;
}

function describeLock({ hasExpired, inactiveOnDay }: Login): string {
  if (hasExpired) return "the account has expired";
  return inactiveOnDay === undefined
    ? "its password is locked"
    : "the account is inactive, since its password expired too long ago";
}
