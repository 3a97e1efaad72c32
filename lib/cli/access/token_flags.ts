/**
 * The command `token`: its help, its flag and the rules of its command line.
 * @module
 */
import { ROLES } from "../../access/caller.ts";
import { UsageError } from "../../base/errors.ts";
import type { CommandDefinition } from "../../config/help.ts";
import { oneOf } from "../../config/value_kinds.ts";

/** Its entry in the table of commands. */
export const TOKEN_COMMAND: CommandDefinition = {
  summary: "create, list and revoke the tokens of colleagues and programs",
  details: "create prints a token for -token-file, once: the nodes do not store it. Every daemon " +
    "of the cluster accepts it. revoke ends it, and its open connections; repeat it to see which " +
    "members know of that. Exit status: 0 all members have the change, 1 a member refuses it, 2 " +
    "bad usage (nothing was changed), 3 a member is unreached or too old, 4 no daemon, or the " +
    "role is not admin.",
  argument: "create|list|revoke [NAME]",
  takesSecondArgument: true,
};

/** Its part of the table of flags. */
export const TOKEN_FLAGS = {
  role: {
    field: "role",
    value: oneOf(ROLES, { placeholder: "ROLE" }),
    unset: "none",
    meaning: "For token create: view reads; check also sends checks without actions or commands, " +
      "which can read every file of the nodes; admin does all.",
    commands: ["token"],
  },
} as const;

const UNUSED_FLAGS: Readonly<Record<string, readonly string[]>> = {
  create: [],
  list: ["role", "out", "sign"],
  revoke: ["role", "out"],
};

/** Raises `UsageError` if the arguments and flags of `token` do not go together. */
export function checkTokenLine(
  [step = "", name]: readonly string[],
  given: ReadonlySet<string>,
): void {
  if (!Object.hasOwn(UNUSED_FLAGS, step)) {
    const what = step ? `unknown step ${JSON.stringify(step)}` : "command token needs a step";
    throw new UsageError(`${what}: expected create, list, revoke`);
  }
  if (step === "list" && name !== undefined) {
    throw new UsageError(`unexpected argument ${JSON.stringify(name)} after token list`);
  }
  if (step !== "list" && !name) throw new UsageError(`token ${step} needs the NAME of the token`);
  const unused = UNUSED_FLAGS[step]?.find((flag) => given.has(flag));
  if (unused) throw new UsageError(`flag -${unused} does not apply to token ${step}: leave it out`);
  if (step === "create" && !given.has("role")) {
    throw new UsageError(`token create needs -role: expected ${ROLES.join(", ")}`);
  }
}
