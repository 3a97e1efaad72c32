/**
 * The operations of the repair of `user` that lock an account, set its password, and remove it.
 * @module
 */
import { listSome } from "../../../base/lists.ts";
import type { User } from "../../../base/platform/accounts.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import { type Login, NO_PASSWORD, type WantedLogin } from "./logins.ts";
import { type OwnIds, removal, requireOther } from "../../repairs/accounts.ts";
import { type Operation, RepairRefusal } from "../../repairs/repair.ts";
import { wording } from "../../repairs/steps.ts";
import { NAMED_MAX } from "../../../base/limits.ts";

/**
 * Kills the processes of a user. Arguments: the user's name and id. Processes in containers are spared, since
 * they may have the same id. `loginctl` runs first, because systemd would restart the user's manager.
 */
const END_PROCESSES = {
  name: "end-processes",
  text: `${TOOL_ENVIRONMENT}
list() {
  for file in $(grep -ls "^Uid:[[:space:]]*$1[[:space:]]" /proc/[0-9]*/status); do
    each=\${file%/status}
    if [ -e "$each/root" ] && [ "$each/ns/pid" -ef /proc/self/ns/pid ]; then echo "\${each#/proc/}"; fi
  done
}
timeout 10 loginctl terminate-user -- "$1" 2>/dev/null
for signal in TERM 0 0 0 0 KILL KILL KILL; do
  left=$(list "$2")
  [ -n "$left" ] || exit 0
  kill -s $signal $left 2>/dev/null
  sleep 1
done`,
};

/** What the removal of a user depends on. */
export interface SeenRemoval extends OwnIds {
  /** Its processes, each as a name and a pid. */
  readonly processes?: readonly string[];
  /** Another user with the same id. */
  readonly namesake?: string | undefined;
}

/**
 * Plans to remove a user. The account is expired first, which disables logins and sudo even if `userdel` then
 * fails because the user has running processes.
 */
export function planRemoval(user: User, seen: SeenRemoval, endsProcesses: boolean): Operation[] {
  const { name, id } = user;
  const { processes = [], namesake } = seen;
  const remove = removal("user", user, seen);
  const shut = wording("shut", `the account ${name}`);
  const first = {
    kind: "run",
    words: shut.words,
    command: ["usermod", "-e", "1", "--", name],
  } as const;
  if (processes.length === 0) return [first, remove];
  const named = listSome(processes, NAMED_MAX);
  if (!endsProcesses || namesake !== undefined) {
    const hint = endsProcesses ? `they may belong to ${namesake}` : "end_processes would end them";
    const words = `${remove.words} (which fails while these run: ${named}; ${hint})`;
    return [{ ...first, ...shut }, { ...remove, words }];
  }
  const end = wording("end", `its processes (${named})`);
  const command = [name, String(id)];
  return [{ ...first, ...shut }, { kind: "run", ...end, script: END_PROCESSES, command }, remove];
}

/** Locks an account, unless it is locked. Raises `RepairRefusal` for root and the daemon's user. */
export function planLock({ name, id }: User, login: Login, seen: OwnIds): Operation[] {
  if (login.hasExpired && login.isPasswordLocked) return [];
  if (id === 0) {
    throw new RepairRefusal(
      'a repair never locks root; password_hash: "*" disables only its password',
    );
  }
  requireOther("user", { id, verb: "locks" }, seen);
  const command = ["usermod", "-L", "-e", "1", "--", name];
  const note = login.expiryDate ? ` (${describeErasure(login)})` : "";
  return [{ kind: "run", ...wording("lock", `the account ${name}${note}`), command }];
}

/**
 * Sets the wanted password. A locked password stays locked, except for the `!` of an account that has never
 * had a password.
 */
export function planPassword(wanted: WantedLogin, login: Login): Operation[] {
  const { name, password_hash: hash = login.hash, locked } = wanted;
  if (hash === login.hash) return [];
  const isLocked = locked === true || (login.isPasswordLocked && login.hash !== "");
  const words = hash === NO_PASSWORD
    ? wording("disable", `the login by password of ${name}`)
    : wording("set", `the password of ${name}`);
  return [{ ...setPassword(name, `${isLocked ? "!" : ""}${hash}`), ...words }];
}

/** Turns off password ageing for an account without a password, whose user could never change it. */
export function planAgeing({ name, password_hash: hash }: WantedLogin, login: Login): Operation[] {
  if ((hash ?? NO_PASSWORD) !== NO_PASSWORD) return [];
  const { blockedOnDay: today } = login;
  const losesPassword = hash === NO_PASSWORD && login.hash !== hash && login.ages;
  if (today === undefined && !losesPassword) return [];
  return [{
    kind: "run",
    ...wording("disable", `the password expiry of ${name}`),
    command: ["chage", "-M", "-1", ...today === undefined ? [] : ["-d", String(today)], "--", name],
  }];
}

/** Unlocks an account if it is locked. It never leaves an empty password, which would let anybody log in. */
export function planUnlock({ name, password_hash: hash }: WantedLogin, login: Login): Operation[] {
  const { inactiveOnDay: today } = login;
  const steps: Operation[] = [
    ...today === undefined
      ? []
      : [{ kind: "run", command: ["chage", "-d", String(today), "--", name] } as const],
    ...login.isPasswordLocked ? [setPassword(name, hash ?? (login.hash || NO_PASSWORD))] : [],
    ...login.hasExpired
      ? [{ kind: "run", command: ["usermod", "-e", "", "--", name] } as const]
      : [],
  ];
  const last = steps.pop();
  const notes = [
    ...login.hasExpired && login.expiryDate ? [describeErasure(login)] : [],
    ...today === undefined ? [] : ["its password counts as changed today"],
  ].join("; ");
  const words = wording("unlock", `the account ${name}${notes && ` (${notes})`}`);
  return last ? [...steps, { ...last, ...words }] : [];
}

function describeErasure({ expiryDate }: Login): string {
  return `which erases its expiry date ${expiryDate}`;
}

function setPassword(name: string, hash: string): Operation {
  return { kind: "run", command: ["chpasswd", "-e"], input: `${name}:${hash}` };
}
