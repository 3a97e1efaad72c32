/**
 * Validates the fields of checks, from a check file or from another node.
 *
 * Invariants:
 * - Each field has one `Kind`, whose `read` both validates and parses it. There is no second validator.
 * - The depth and the size of a value are checked before it is parsed, because it may come from another node.
 * - The message of a problem continues the name of its field, as in `port must be a number`.
 * - Valid fields are cached by object identity, so they must not be modified afterwards.
 * @module
 */
import type { Condition, FieldValue } from "../../model/check.ts";
import { mustCompile } from "../../model/target.ts";
import { withPlainSizes } from "../../model/target_expression.ts";
import { formatDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";
import {
  ACTION_TIMEOUT_DEFAULT_MS,
  CHECK_TIMEOUT_MS,
  FIELD_VALUE_MAX_DEPTH,
  FIELD_VALUE_MAX_VALUES,
  RECHECK_DEFAULT_MS,
} from "../../base/limits.ts";
import {
  type CheckType,
  type FieldValues,
  optional,
  required,
  withDefault,
} from "../check_type.ts";
import { describe } from "../../base/data_formats/json_values.ts";
import type { FieldProblem } from "../probe_context.ts";
import {
  BOOLEAN,
  choice,
  COMMAND,
  DESCRIPTION_TEXT,
  duration,
  ITEMS,
  type Kind,
  listOf,
  NAME,
  RETRY,
  TEXT,
  TITLE,
} from "./kinds.ts";

const ONE_CONDITION = [
  { type: "string", minLength: 1 },
  { type: "boolean" },
  { $ref: "#/$defs/condition" },
];

/**
 * The value of `only_if`: a target, or an inline check whose fields are validated by its type. The parser
 * handles lists and booleans before this; see `conditions.ts`.
 */
const CONDITION: Kind<Condition> = {
  name: "condition, or a list",
  schema: { anyOf: [...ONE_CONDITION, { type: "array", items: { anyOf: ONE_CONDITION } }] },
  read(value) {
    if (typeof value === "string") {
      const target = { where: withPlainSizes(TEXT.read(value)) };
      mustCompile(target);
      return { type: "target", target };
    }
    if (value === null || typeof value !== "object" || Array.isArray(value)) {
      throw new UsageError(`must be a target, a check, true or false, not ${describe(value)}`);
    }
    const { type, ...fields } = value as FieldValues;
    if (typeof type === "string") return { type: "check", check: { type, fields } };
    throw new UsageError(
      'has no type; expected a check such as {"type": "file_exists", "path": "/x"}',
    );
  },
};

/** Fields of every check, `type` first. */
export const COMMON_FIELDS = {
  type: required(TEXT, "The check type's name."),
  action: optional(COMMAND, "Shell command that is run once with /bin/sh if the check fails."),
  action_user: optional(
    NAME,
    "User that the action runs as; the daemon must run as root. Default: the daemon's " +
      "user. A built-in `repair` always runs as the daemon's user.",
  ),
  action_timeout: withDefault(duration({ leastMs: 1 }), {
    summary: "Time after which the action and all its processes are killed; at most 24h.",
    default: formatDuration(ACTION_TIMEOUT_DEFAULT_MS),
  }),
  recheck: withDefault(duration({ leastMs: 0 }), {
    summary: "After an action has exited with code 0, the check is retried until it passes or " +
      "this time is over. At most 24h. 0 disables the recheck.",
    default: formatDuration(RECHECK_DEFAULT_MS),
  }),
  serial: optional(
    NAME,
    "A name for a queue. On each member, actions with the same `serial` run one at a " +
      "time, in the order in which the member received them. This also applies across " +
      "batches.",
  ),
  detach: withDefault(BOOLEAN, {
    summary: "If true, the action keeps running when the daemon stops. Use it for an action that " +
      "restarts or upgrades the daemon.",
    default: false,
  }),
  timeout: withDefault(duration({ leastMs: 1 }), {
    summary: "Time limit for one attempt of the check, after which the outcome is error; at most " +
      "24h.",
    default: formatDuration(CHECK_TIMEOUT_MS),
  }),
  retry: optional(
    RETRY,
    "Runs the check up to `attempts` times, with `delay` (default 1s) in between. The " +
      "check fails, and its action runs, only if no attempt passes.",
  ),
  severity: withDefault(choice("critical", "warning"), {
    summary: "critical or warning. With `warning`, a failure is reported as a warning. The " +
      "action still runs, but the failure does not stop a roll-out.",
    default: "critical",
  }),
  only_if: optional(
    CONDITION,
    "A condition, or a list of conditions that must all be met. A condition is a target " +
      "such as role=web, another check written inline with its type and fields, or true " +
      "or false. If a condition is not met, the check is skipped, which counts as a " +
      "success.",
  ),
  depends_on: optional(
    listOf(NAME),
    "Names of checks that must pass or be repaired before this check runs. If one of " +
      "them does not, this check is skipped. A name may contain the wildcards * and ?. If " +
      "a check has exactly the name that you wrote, only that check is meant.",
  ),
  after: optional(
    listOf(NAME),
    "Like depends_on, but this check runs regardless of the outcomes of those checks.",
  ),
  for: optional(
    ITEMS,
    "Repeats the check for each item of a list. Use {{item}} in the check's name and " +
      "fields to refer to the item. If you give a string, it is split at commas. If you " +
      "give an object, use {{item.key}} and {{item.value}}.",
  ),
  skip: withDefault(BOOLEAN, {
    summary: "If true, the check is skipped, which counts as a success.",
    default: false,
  }),
  title: optional(TITLE, "A one-line title that is shown with the check's results."),
  description: optional(
    DESCRIPTION_TEXT,
    "A longer description, such as what to do if the check fails; shown with -v and in " + "JSON.",
  ),
} as const;

export type { FieldProblem };

/** Describes why `value` is not a valid value of a kind; `undefined` if it is valid. */
export function valueProblem(kind: Kind<unknown>, value: FieldValue): string | undefined {
  const depth = depthOf(value);
  if (depth > FIELD_VALUE_MAX_DEPTH) {
    return `is nested ${depth} levels deep; maximum ${FIELD_VALUE_MAX_DEPTH}`;
  }
  const count = countOf(value);
  if (count > FIELD_VALUE_MAX_VALUES) {
    return `has ${count} values in lists and objects; maximum ${FIELD_VALUE_MAX_VALUES}`;
  }
  try {
    kind.read(value);
    return undefined;
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
}

function depthOf(value: FieldValue): number {
  if (value === null || typeof value !== "object") return 0;
  return 1 + Object.values(value).reduce((most: number, each) => Math.max(most, depthOf(each)), 0);
}

function countOf(value: FieldValue): number {
  if (value === null || typeof value !== "object") return 1;
  return Object.values(value).reduce((sum: number, each) => sum + countOf(each), 1);
}

/** Caches the type for which each object of fields was valid, since a check is validated several times. */
const VALID = new WeakMap<FieldValues, CheckType>();

/** Validates the fields of a check, except the `COMMON_FIELDS`, and returns all errors. */
export function fieldProblems(type: CheckType, fields: FieldValues): readonly FieldProblem[] {
  if (VALID.get(fields) === type) return [];
  const problems = problemsIn(type, fields);
  if (problems.length === 0) VALID.set(fields, type);
  return problems;
}

function problemsIn(type: CheckType, fields: FieldValues): FieldProblem[] {
  const problems: FieldProblem[] = [];
  for (const name in type.fields) {
    const field = type.fields[name]!;
    const value = Object.hasOwn(fields, name) ? fields[name] : undefined;
    if (value === undefined) {
      if (field.required) {
        problems.push({ field: name, message: `is missing; ${type.name} requires it` });
      }
      continue;
    }
    const message = valueProblem(field.kind, value);
    if (message !== undefined) problems.push({ field: name, message });
  }
  for (const name of Object.keys(fields)) {
    if (Object.hasOwn(type.fields, name)) continue;
    problems.push({ field: name, message: `is unknown for type ${type.name}` });
  }
  const conflict = type.conflictIn?.(fields);
  if (conflict && !problems.some(({ field }) => field === conflict.field)) problems.push(conflict);
  const group = type.atLeastOneOf;
  if (group !== undefined && !group.some((name) => Object.hasOwn(fields, name))) {
    problems.push({ message: `${type.name} requires at least one of ${group.join(", ")}` });
  }
  return problems;
}
