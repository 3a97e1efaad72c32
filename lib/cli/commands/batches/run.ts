/**
 * The command `run`: sends one check of type `command` that keeps its output.
 * @module
 */
import { createHash } from "node:crypto";
import type { Check, FieldValue, Probed } from "../../../model/check.ts";
import { UsageError } from "../../../base/errors.ts";
import {
  ACTION_TIMEOUT_DEFAULT_MS,
  ACTION_TIMEOUT_MAX_MS,
  INPUT_IN_BATCH_MAX_BYTES,
  INPUT_MAX_BYTES,
  INPUT_PART_BYTES,
  SCRIPT_MAX_BYTES,
} from "../../../base/limits.ts";
import { passwordWarnings } from "../../../model/passwords.ts";
import { decodeUtf8 } from "../../../base/utf8.ts";
import type { SettingsWith } from "../../client_flags.ts";
import {
  askOrWarn,
  makeRefusal,
  misplacedFlags,
  selfMatchWarning,
  shutdownWarning,
  startsWithShutdown,
  warn,
} from "../../safety_checks.ts";
import type { CommandContext, ContextOf } from "../context.ts";
import type { PlannedChange } from "../planned_change.ts";
import { apiOf } from "../daemon_replies.ts";
import { isForAll, planChecks } from "./send_batch.ts";
import { sendAhead } from "../send_ahead.ts";
import {
  hasPrivateKey,
  PRIVATE_KEY_WARNING,
  privateKeyWarnings,
} from "../../../model/private_keys.ts";
import { shownPath } from "../../../base/paths.ts";

/** With `-timeout`, the command is killed this long before it, so that its nodes can report. */
const REPORT_MS = 2_000;

/** Plans to run a command or a script, and to show its output. */
export async function planRun(context: ContextOf<"run">): Promise<PlannedChange> {
  const { settings } = context;
  const { words = [], scriptFile, sendsStdin, isPlugin, follows, dryRun } = settings;
  if (scriptFile === undefined && words.join("").trim() === "") {
    throw new UsageError("the command of run is blank");
  }
  refuseUnsentInput(context);
  await reviewWords(context);
  const program: Probed["fields"] = scriptFile === undefined
    ? { command: words.length === 1 ? words[0]! : words }
    : { command: [nameOf(scriptFile), ...words], script: await readScript(context, scriptFile) };
  const fields = {
    ...program,
    ...(isPlugin && { plugin: true }),
    ...(follows && { follow: true }),
  };
  const [password] = passwordWarnings([{ name: "", type: "command", fields, actionTimeoutMs: 0 }]);
  if (password !== undefined) {
    warn(
      context,
      `the ${password.field} has a password, which every member gets and stores; read it from a file in the members' secrets-dir instead`,
    );
  }
  const remedy = "copy it to the members as a file, and let the command read that";
  const input = sendsStdin
    ? (await context.readInput("-", INPUT_MAX_BYTES, remedy)).bytes
    : undefined;
  const check = { fields, ...(dryRun && { skip: true }) };
  if (!settings.detaches) return await planCommand(context, check, input);
  const { overRestart } = await import("./reboot.ts");
  return await planCommand(await overRestart(context), { ...check, detach: true }, input);
}

/** Raises `UsageError` if stdin is a file that nothing has read, and that nothing would send. */
function refuseUnsentInput({ settings, hasUnreadFile }: ContextOf<"run">): void {
  const { sendsStdin, scriptFile, signKeyFile, tokenFile } = settings;
  if (!hasUnreadFile || sendsStdin || [scriptFile, signKeyFile, tokenFile].includes("-")) return;
  throw makeRefusal(
    "stdin is a file, but the command would not get it: give -stdin to send it, or </dev/null",
  );
}

/** Refuses the known mistakes in the words of the command, and warns of the probable ones. */
async function reviewWords(context: ContextOf<"run">): Promise<void> {
  const { words = [], scriptFile, wordsAreVerbatim, rollout, detaches, dryRun } = context.settings;
  const misplaced = wordsAreVerbatim ? undefined : misplacedFlags(words);
  if (misplaced?.isKnown) throw makeRefusal(misplaced.message);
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
  if (misplaced) await askOrWarn(context, [misplaced.message]);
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

async function readScript(context: CommandContext, path: string): Promise<string> {
  const { valueProblem } = await import("../../../checks/fields/fields.ts");
  const { SCRIPT } = await import("../../../checks/probes/command_input.ts");
  const script = decodeUtf8((await context.readInput(path, SCRIPT_MAX_BYTES)).bytes);
  const problem = script === undefined ? "is not text in UTF-8" : valueProblem(SCRIPT, script);
  if (script !== undefined && problem === undefined) return script;
  throw new UsageError(`flag -script: ${JSON.stringify(path)} ${problem}`);
}

/**
 * Plans to send the check, with `input` as the stdin of its command. A private key, and an input with
 * `isPrivate`, stay at the origin, from which only the targets fetch them.
 */
export async function planCommand(
  context: CommandContext,
  check: Pick<Check, "fields" | "skip" | "templates" | "detach">,
  input: Uint8Array | undefined,
  isPrivate = false,
): Promise<PlannedChange> {
  const fields: Record<string, FieldValue> = { ...check.fields, output: true };
  if (privateKeyWarnings([{ name: "", type: "command", fields, actionTimeoutMs: 0 }]).length > 0) {
    const { command, argument } = context.settings;
    const what = command === "copy" ? shownPath(argument!) : "the command";
    warn(context, `${what} ${PRIVATE_KEY_WARNING}`);
  }
  const isStored = input !== undefined && input.length > 0 &&
    (isPrivate || input.length > INPUT_IN_BATCH_MAX_BYTES || hasPrivateKey(input));
  const sha256 = isStored ? createHash("sha256").update(input).digest("hex") : "";
  if (input !== undefined) {
    const stdin: FieldValue = isStored
      ? { sha256, size: input.length }
      : { base64: input.toBase64() };
    // A `stdin` beside an input is the template that stands in for it.
    fields.stdin = fields.stdin === undefined
      ? stdin
      : { ...fields.stdin as object, stored: stdin };
  }
  const timeoutMs = killAfterMs(context.settings);
  const plan = await planChecks(context, [
    { ...check, name: "command", type: "command", fields, actionTimeoutMs: timeoutMs, timeoutMs },
  ]);
  if (!isStored || plan.isUnchanged) return plan;
  return { ...plan, send: () => storeInput(context, input, sha256).then(() => plan.send()) };
}

/** Stores an input at the daemon. */
async function storeInput(
  context: CommandContext,
  input: Uint8Array,
  sha256: string,
): Promise<void> {
  const requests = Array.from(
    { length: Math.ceil(input.length / INPUT_PART_BYTES) },
    (_, index) => {
      const part = input.subarray(index * INPUT_PART_BYTES, (index + 1) * INPUT_PART_BYTES);
      return { type: "put_input", sha256, index, part } as const;
    },
  );
  const ahead = sendAhead(context, (api) => requests.map((request) => api.ask(request)));
  for (const request of requests) await apiOf(ahead).ask(request);
}

function killAfterMs(
  { killAfterMs, waitsForMissing: hasTimeout, timeoutMs }: SettingsWith<"killAfterMs">,
): number {
  if (killAfterMs !== undefined) return killAfterMs;
  if (!hasTimeout) return ACTION_TIMEOUT_DEFAULT_MS;
  return Math.min(Math.max(Math.ceil(timeoutMs / 2), timeoutMs - REPORT_MS), ACTION_TIMEOUT_MAX_MS);
}

/** The last part of a path; `-` for stdin. */
export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}
