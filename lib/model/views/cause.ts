/**
 * Shortens the reason of an outcome for the terminal and the web UI, using its codes. Piped output, JSON and
 * `-v` keep the exact reason.
 * @module
 */
import { carriedCodes, type Coded, findCode, type OutcomeCode } from "../outcome_code.ts";
import { plural } from "./text/counts.ts";
import { findFileReport, FOLDER_STEPS } from "./display_patterns.ts";

/**
 * The prefix that dash, bash and BusyBox put before their own error messages when they run a check's command.
 */
const SHELL_PREFIX = /^gossipcheck-action: (?:(?:line )?\d+: |eval: ){0,3}/gm;

const FAILED_COMMAND =
  /(?<=^(?:last known: |flapping: )*)("(?:[^"\\]|\\.)*"): status is (\d+) \((.+)\), expected 0$/s;

/** Service states that add nothing to "running" or "not running", and are therefore omitted. */
const PLAIN_STATES = ["active", "inactive", "running", "started", "stopped"];

/** The noun for each `kind` of the code `updates`. */
const UPDATE_NOUNS: Readonly<Record<string, string>> = {
  security: "security update",
  unneeded: "package",
};

/** An outcome, or its JSON record. */
export interface Worded extends Coded {
  readonly status?: string;
}

/** The cause of an outcome, and optionally the command that reported it. */
export interface Cause {
  readonly cause: string;
  readonly source?: string;
}

/** Replaces the internal name of the shell in its error messages by `sh:`. */
export function withPlainShellName(output: string): string {
  return output.replace(SHELL_PREFIX, "sh: ");
}

/**
 * Shortens a reason, for example to `nginx has failed` or `1 update pending: shoplib`. The result is in the
 * past tense if the outcome is `repaired`. For a failed command, the cause is its error message, and the
 * source is `exit 1 of "lag.sh"`. Parts of the reason that have no code are unchanged.
 */
export function shortReason(outcome: Worded): Cause {
  return reword(outcome, carriedCodes(outcome) ?? findFailedCommand(outcome.reason));
}

/** `shortReason` in one line: `340 s behind (exit 1 of "lag.sh")`. */
export function shortReasonText(outcome: Worded): string {
  return joinCause(shortReason(outcome));
}

/** Rewords the reason of an alert so that the error message of a failed command comes first. */
export function withCauseFirst(reason: string): string {
  return joinCause(reword({ reason }, findFailedCommand(reason)));
}

/** The code of a failed command, for a reason without codes: that of an alert, or one that is partly hidden. */
function findFailedCommand(reason = ""): OutcomeCode[] {
  const [text, command = "", status, line = ""] = FAILED_COMMAND.exec(reason) ?? [];
  return text ? [{ type: "command_failed", text, command, status: Number(status), line }] : [];
}

/**
 * Describes the repair of a folder by its number of files: `copied 41 files to /srv/big`, or
 * `would copy 41 files to /srv/big, then reload nginx`. `words` is the plan from a dry run, or the last line
 * of the repair's output. Returns undefined for other repairs.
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
  const file = findFileReport(line);
  if (file) return `${file.verb} the file (${file.changes}), and was rolled back`;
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
      // A space or a bracket means that a group has several members, or includes its value.
      if (/[ []/.test(names.join(""))) {
        return `the ${noun} differs among the members${scope}: ${groups}`;
      }
      return `${names.slice(0, -1).join(", ")} and ${names.at(-1)} differ`;
    }
    default:
      return code.text;
  }
}
