/**
 * The known mistakes and the guesses in a command line of `run`.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { parseNodePatterns } from "../../../model/node_patterns.ts";
import { mustCompile, type Target } from "../../../model/target.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import {
  askOrWarn,
  makeRefusal,
  misplacedFlags,
  selfMatchWarning,
  shutdownWarning,
  startsWithShutdown,
  warn,
} from "../../safety_checks.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { isForAll } from "./send_batch.ts";
import { findTerminalProgram } from "./terminal_programs.ts";

/** What may precede the program of a shell command without reading its input. */
const WRAPPERS = String.raw`\s*(?:(?:sudo|exec|(?:\S*/)?(?:ba|da|z)?sh\s+-c)\s+['"]?)*(?:\S*/)?`;
/** A command that prepares a file and leaves stdin as it is, with the separator that follows it. */
const PREPARATION = WRAPPERS + String.raw`(?:cd|mkdir|umask|set|export|touch|chmod|chown)` +
  String.raw`(?:[ \t][^;&|<(\x60\n]*)?(?:&&|[;\n])`;
/** The rest of a simple command, if it has no input of its own. */
const WITHOUT_INPUT = String.raw`(?![^;&|\n]*<)`;
/** `cat >FILE` or `tee FILE` as the first command, or after preparations. A device, such as /dev/null, loses nothing. */
const WRITES_STDIN = new RegExp(
  `^(?:${PREPARATION}){0,8}` + WRAPPERS + WITHOUT_INPUT +
    String.raw`(?:cat(?:\s+-)?\s*1?>[>|]?\s*|tee(?:\s+-\S+)*\s+)(?!['"]?/dev/)[^\s>&|;-]`,
);

/** Refuses the known mistakes of a command line, and warns of the probable ones. */
export async function reviewRun(context: ContextOf<"run">): Promise<void> {
  const { words = [], scriptFile, wordsAreVerbatim, rollout, detaches, dryRun } = context.settings;
  refuseUnsentInput(context);
  const misplaced = wordsAreVerbatim ? undefined : misplacedFlags(words);
  if (misplaced && (misplaced.isKnown || await namesMembers(context))) {
    throw makeRefusal(misplaced.message);
  }
  const line = scriptFile === undefined ? words : [];
  const shutdown = shutdownWarning(line);
  if (!wordsAreVerbatim && scriptFile === undefined) {
    await refuseMemberAsProgram(context);
    const isUnguarded = rollout === undefined ? isForAll(context.settings) : !detaches;
    if (startsWithShutdown(line) && isUnguarded && !dryRun) {
      throw makeRefusal(`${shutdown}; put -- before the command if that is meant`);
    }
  }
  for (const guess of [shutdown, selfMatchWarning(line)]) if (guess) warn(context, guess);
  await askOrWarn(context, [misplaced?.message ?? [], terminalWarning(context) ?? []].flat());
}

/** The warning about a console or an editor; undefined for any other command, and for one that gets an input. */
function terminalWarning({ settings }: ContextOf<"run">): string | undefined {
  const { words = [], scriptFile, sendsStdin } = settings;
  if (scriptFile !== undefined || sendsStdin) return undefined;
  const program = findTerminalProgram(words);
  return program &&
    `"${program}" seems to need a terminal, but run has none and sends it no input: ` +
      'for a console, use "ssh -t HOST COMMAND"';
}

/**
 * Raises `UsageError` if stdin was meant for the command, and nothing would send it. A pipe may belong to a loop or
 * to a CI runner, so it counts only if the command would write it to a file.
 */
function refuseUnsentInput({ settings, unreadInput }: ContextOf<"run">): void {
  const { words = [], sendsStdin, scriptFile, signKeyFile, tokenFile } = settings;
  if (!unreadInput || sendsStdin || [scriptFile, signKeyFile, tokenFile].includes("-")) return;
  if (scriptFile === undefined && WRITES_STDIN.test(words.join(" "))) {
    const input = unreadInput === "file" ? "a file" : "a pipe or a here-document";
    throw makeRefusal(
      `stdin is ${input}, but the command would not get it, and would write nothing to its file: ` +
        'put -stdin before "run" to send it',
    );
  }
  if (unreadInput !== "file") return;
  throw makeRefusal(
    "stdin is a file, but the command would not get it: give -stdin to send it, or </dev/null",
  );
}

/** Whether the command has `--nodes` or `--target` with a value that selects a member of the cluster. */
async function namesMembers(context: ContextOf<"run">): Promise<boolean> {
  const { words = [] } = context.settings;
  const targets = words.flatMap((word, at): Target[] => {
    const [, flag, value = words[at + 1]] = /^--(nodes|target)(?:=(.*))?$/s.exec(word) ?? [];
    if (flag === undefined || value === undefined) return [];
    try {
      const target = flag === "nodes" ? { nodes: parseNodePatterns(value) } : { where: value };
      mustCompile(target);
      return [target];
    } catch (error) {
      if (error instanceof UsageError) return [];
      throw error;
    }
  });
  if (targets.length === 0) return false;
  const members = await apiOf(context).members();
  return targets.some((target) => members.some((member) => isTargeted(member, target)));
}

/** Raises `UsageError` for `run web-2 uptime` or `run -nodes web-1 web-2 uptime`, which would run `web-2`. */
async function refuseMemberAsProgram(context: ContextOf<"run">): Promise<void> {
  const { words: [first = "", second] = [], target } = context.settings;
  if (second === undefined || target.where !== undefined || target.nodes?.includes(first)) return;
  // A member may be named after its program, as `mysql` is. Few programs end in a number.
  if (!/^[^./]*\d(?:\.|$)/.test(first)) return;
  if (!(await apiOf(context).members()).some(({ name }) => name === first)) return;
  const nodes = [...target.nodes ?? [], first].join();
  throw makeRefusal(
    `${first} is the name of a member: put "-nodes ${nodes}" before the command, or -- if it is ` +
      "the program",
  );
}
