/**
 * What the repairs of `user` and `group` share. They change only the accounts of /etc/passwd and /etc/group.
 * @module
 */
import { parseGroups, parseUsers, type User } from "../../base/platform/accounts.ts";
import type { FieldProblem, FieldValues, ProbeContext } from "../check_type.ts";
import { readAccountFile } from "../types/user/logins.ts";
import {
  isProgram,
  type Operation,
  type Prerequisite,
  type RepairPlan,
  RepairRefusal,
} from "./repair.ts";
import { wording } from "./steps.ts";

const REFUSE = { name: "refuse", text: `printf '%s\\n' "$1" >&2; exit 3` };

/** The ids that the daemon runs with. */
export interface OwnIds {
  readonly ownIds: readonly number[];
}

/**
 * Builds a plan that revokes access first, whatever is wrong with the remaining steps. If those steps are
 * refused, the refusal becomes a final step that fails. Each failure also says what was revoked.
 */
export function revokeFirst(
  revoking: readonly Operation[],
  planRest: () => readonly Operation[],
): RepairPlan {
  if (revoking.length === 0) return { operations: planRest() };
  try {
    const doneBefore = describeDone(revoking);
    const rest = planRest().map((each) => isProgram(each) ? { ...each, doneBefore } : each);
    return { operations: [...revoking, ...rest], revoking };
  } catch (error) {
    if (!(error instanceof RepairRefusal)) throw error;
    return revokeAndFail(revoking, error.message);
  }
}

/** Builds a plan that revokes access, and then fails with the reason why the remaining steps were refused. */
export function revokeAndFail(revoking: readonly Operation[], refusal: string): RepairPlan {
  const command = [`${describeDone(revoking)}, but ${refusal}`];
  const words = `and then fail: ${refusal}`;
  return { operations: [...revoking, { kind: "run", words, script: REFUSE, command }] };
}

function describeDone(operations: readonly Operation[]): string {
  return operations.flatMap(({ done }) => done ?? []).join(", ");
}

/** Takes a user out of a group. */
export function leaving(user: string, group: string): Operation {
  const command = ["gpasswd", "-d", user, "--", group];
  return { kind: "run", ...wording("remove", `${user} from group ${group}`), command };
}

/** The prerequisites of an operation that needs these missing accounts. */
export function listAccountPrerequisites(
  kind: "user" | "group",
  names: readonly string[],
): Prerequisite[] {
  return names.map((name) => ({ kind, name, refusal: `no such ${kind}: ${name}` }));
}

/** Validates a check with `absent`: it must not name root, or have any of these attributes. */
export function removalProblems(
  fields: FieldValues,
  given: ReadonlySet<string>,
  attributes: string[],
): FieldProblem[] {
  if (fields.absent !== true) return [];
  if (fields.name === "root") {
    return [{ field: "name", message: "is root, which no repair removes" }];
  }
  const message = 'does not limit what "absent" removes; leave it out';
  return attributes.filter((name) => given.has(name)).map((field) => ({ field, message }));
}

/** Removes an account. Raises as `requireOther` does. */
export function removal(
  kind: "user" | "group",
  { name, id }: Pick<User, "name" | "id">,
  seen: OwnIds,
): Operation {
  requireOther(kind, { id, verb: "removes" }, seen);
  return {
    kind: "run",
    ...wording("remove", `${kind} ${name}`),
    command: [`${kind}del`, "--", name],
  };
}

/** Raises `RepairRefusal` for an id of root or of the daemon. */
export function requireOther(
  kind: "user" | "group",
  { id, verb }: { readonly id: number; readonly verb: string },
  { ownIds }: OwnIds,
): void {
  if (id === 0) throw new RepairRefusal(`a repair never ${verb} a ${kind} with the id of root`);
  if (ownIds.includes(id)) {
    throw new RepairRefusal(`a repair never ${verb} the daemon's own ${kind}`);
  }
}

/**
 * Why a repair must not change an account that comes from a directory service. Undefined for a local account.
 */
export async function refuseRemote(
  kind: "user" | "group",
  name: string,
  context: ProbeContext,
): Promise<string | undefined> {
  const [path, parse] = kind === "user" ? ["/etc/passwd", parseUsers] : ["/etc/group", parseGroups];
  const text = await readAccountFile(path, { ...context, host: context.wholeHost ?? context.host });
  if (parse(text).some((account) => account.name === name)) return undefined;
  return `${kind} ${name} is not in ${path}, and a repair leaves accounts of a directory service alone`;
}

/** Rejects with `RepairRefusal` for an account of a directory service. */
export async function requireLocal(...account: Parameters<typeof refuseRemote>): Promise<void> {
  const refusal = await refuseRemote(...account);
  if (refusal !== undefined) throw new RepairRefusal(refusal);
}
