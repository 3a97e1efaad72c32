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
import { warn } from "../../safety_checks.ts";
import type { CommandContext, ContextOf } from "../context.ts";
import type { PlannedChange } from "../planned_change.ts";
import { apiOf } from "../daemon_replies.ts";
import { reviewRun } from "./run_mistakes.ts";
import { planChecks } from "./send_batch.ts";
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
  await reviewRun(context);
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
