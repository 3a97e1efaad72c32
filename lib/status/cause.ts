/**
 * An outcome in a few words for people, by its codes. A pipe, JSON and `-v` have the exact reason.
 * @module
 */
import type { Coded, OutcomeCode } from "../model/outcome_code.ts";
import { findCode, findCodes, FOLDER_STEPS } from "../model/reason_patterns.ts";
import { plural } from "./text/counts.ts";

/** How dash, bash and BusyBox begin their own errors in the shell that runs a command. */
const SHELL_PREFIX = /^gossipcheck-action: (?:(?:line )?\d+: |eval: ){0,3}/gm;

/** The states of a service that say no more than whether it runs. */
const PLAIN_STATES = ["active", "inactive", "running", "started", "stopped"];

/** What the kinds of the code `updates` count. */
const UPDATE_NOUNS: Readonly<Record<string, string>> = {
  security: "security update",
  unneeded: "package",
};

/** An outcome, or its JSON record. */
export interface Worded extends Coded {
  readonly status?: string;
}

/** The cause of an outcome, and what only says where it comes from. */
export interface Cause {
  readonly cause: string;
  readonly source?: string;
}

/** An output in which the errors of the shell begin with `sh:`, and do not show how it was started. */
export function withPlainShellName(output: string): string {
  return output.replace(SHELL_PREFIX, "sh: ");
}

/**
 * A reason in short: `nginx has failed`, `1 update pending: shoplib`; in the past tense if it is
 * `repaired`. A command's own words are the cause, and `exit 1 of "lag.sh"` is their source. A clause
 * without a code stays as it is.
 */
export function shortReason(outcome: Worded): Cause {
  return reword(outcome, findCodes(outcome));
}

/** `shortReason` in one line: `340 s behind (exit 1 of "lag.sh")`. */
export function shortReasonText(outcome: Worded): string {
  return joinCause(shortReason(outcome));
}

/** The reason of an alert, in which only the words of a command are put first. */
export function withCauseFirst(reason: string): string {
  const codes = findCodes({ reason }).filter(({ type }) => type === "command_failed");
  return joinCause(reword({ reason }, codes));
}

/**
 * What the repair of a folder has done or would do, in files: `copied 41 files to /srv/big`, `would copy
 * 41 files to /srv/big, then reload nginx`. `words` are those of its dry run, or the last line of its
 * output. Undefined for other repairs.
 */
export function describeCopy(outcome: Worded, words: string): string | undefined {
  const { path, files = 0, removed = 0 } = findCode(outcome, "folder") ?? {};
  const [steps] = FOLDER_STEPS.exec(words) ?? [];
  if (steps === undefined || files + removed === 0) return undefined;
  const isPlanned = steps !== words;
  if (!isPlanned && outcome.status !== "repaired") return undefined;
  const [copy, remove] = isPlanned ? ["copy", "remove"] : ["copied", "removed"];
  const removal = `${remove} ${plural(removed, "path")}`;
  const head = files === 0
    ? `${removal} from`
    : `${removed > 0 ? `${removal} and ` : ""}${copy} ${plural(files, "file")} to`;
  return isPlanned ? `would ${head} ${words.slice(steps.length)}` : `${head} ${path}`;
}

/**
 * Describes an action whose change was rolled back, given the line that represents its output. The exit
 * code is left out, because it is not the exit code of a command.
 */
export function describeRollback(line: string): string {
  const [, verb, changes] = /^(changed|created): (.*)/.exec(line) ?? [];
  if (verb !== undefined) return `${verb} the file (${changes}), and was rolled back`;
  return line ? `rolled back: ${line}` : "rolled back";
}

function joinCause({ cause, source }: Cause): string {
  return source === undefined ? cause : `${cause} (${source})`;
}

function reword({ status, reason = "" }: Worded, codes: readonly OutcomeCode[]): Cause {
  const cause = codes.reduce(
    (text, code) => text.replace(code.text, () => describeCode(code, status === "repaired")),
    reason,
  );
  const failed = codes.find((code) => code.type === "command_failed");
  return failed ? { cause, source: `exit ${failed.status} of ${failed.command}` } : { cause };
}

function describeCode(code: OutcomeCode, isPast: boolean): string {
  const [is, are, has] = isPast ? ["was", "were", "had"] : ["is", "are", "has"];
  switch (code.type) {
    case "command_failed":
      return withPlainShellName(code.line);
    case "flag": {
      const { subject, attribute, value, note } = code;
      if (attribute === "failed") return `${subject} ${has} ${value ? "" : "not "}failed`;
      if (note === "failed" && !value) return `${subject} ${has} failed`;
      const state = note === undefined || PLAIN_STATES.includes(note) ? "" : ` (${note})`;
      return value
        ? `${subject} ${is} ${attribute}${state}${isPast ? "" : ", but should not be"}`
        : `${subject} ${is} not ${attribute}${state}`;
    }
    case "updates": {
      const { kind, count, names, expected } = code;
      const verb = isPast ? ` ${count === 1 ? is : are}` : "";
      const limit = expected === "0" ? "" : `, expected ${expected}`;
      const state = kind === "unneeded" ? kind : "pending";
      return `${plural(count, UPDATE_NOUNS[kind] ?? "update")}${verb} ${state}${limit}: ${names}`;
    }
    case "not_installed":
      return code.count === 1
        ? `package ${code.names} ${is} not installed`
        : `packages ${code.names} ${are} not installed`;
    case "installed":
      return `package ${code.name} ${is} installed${code.versions ? `: ${code.versions}` : ""}`;
    case "no_majority": {
      const { noun, scope, groups } = code;
      const names = groups.split(" | ");
      // A group with a blank or a range has several members, or names its value.
      if (/[ []/.test(names.join(""))) {
        return `the ${noun} differs among the members${scope}: ${groups}`;
      }
      return `${names.slice(0, -1).join(", ")} and ${names.at(-1)} differ`;
    }
    default:
      return code.text;
  }
}
