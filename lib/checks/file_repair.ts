/**
 * The repair of `file_equals`: the script of `gcheck copy`.
 * @module
 */
import { encodeUtf8 } from "../base/utf8.ts";
import { type CheckResult, isFailure, type Probed } from "../model/check.ts";
import type { FieldValues } from "./check_type.ts";
import { quoteWord } from "../base/quote.ts";
import { COPY_SCRIPT, LARGE_COPY_SCRIPT, VALIDATING_COPY_SCRIPT } from "./copy_script.ts";
import { PATH } from "./kinds.ts";
import { withShortReason } from "./outcomes.ts";
import { INPUT, sha256Of } from "./probes/command_input.ts";
import { findPlace } from "./repairs/places.ts";
import type { RepairType } from "./repairs/repair.ts";
import { readRefusal } from "./validation.ts";
import { readContentName } from "../model/content.ts";
import { requireContents } from "./content_access.ts";

const COPY = "/bin/sh /proc/self/fd/7";

/** Whether a check writes its file if it fails. */
export function writesFile({ type, fields }: Probed): boolean {
  return type === "file_equals" && fields.repair === true;
}

/** The repair of `file_equals`. A policy names it as a `gcheck copy` from stdin. */
export const FILE_REPAIR: RepairType = {
  type: "file_equals",
  countsAsCommand: true,
  detach: "allowed",
  problems: (_, given) =>
    given.has("mode") ? [] : [{ field: "repair", message: 'needs a mode, such as mode: "0644"' }],
  lines(fields) {
    const content = fields.content === undefined ? undefined : INPUT.read(fields.content);
    if (content === undefined || "sha256" in content) return undefined;
    const words = copyArguments(fields).map(quoteWord).join(" ");
    return [`script:${sha256Of(copyScript(fields))} stdin:${sha256Of(content)} copy ${words}`];
  },
  subject: ({ path }) => String(path),
  writes: ({ path }) => ({ path: PATH.read(path!), isFolder: false }),
  owes: ({ content = "" }) => ({ wanted: JSON.stringify(content), done: "was written" }),
  async plan(fields, context) {
    const path = PATH.read(fields.path!);
    await findPlace(path, context);
    const script = { name: "copy", text: `exec ${COPY} "$@" <&6` };
    const large = readContentName(fields.content);
    const input = large
      ? await requireContents(context).listPieces(large, context.signal)
      : INPUT.read(fields.content!) as Uint8Array;
    return {
      steps: [{ words: `write ${path}`, command: copyArguments(fields), script }],
      inputs: { 6: input, 7: encodeUtf8(copyScript(fields)) },
      undo: undoWrite(quoteWord(path)),
      ...(large && { prepare: (signal) => context.contents!.pullFile(large, [path], signal) }),
    };
  },
  explain: withRefusal,
};

function copyScript(fields: FieldValues): string {
  if (readContentName(fields.content)) return LARGE_COPY_SCRIPT;
  return "validate" in fields ? VALIDATING_COPY_SCRIPT : COPY_SCRIPT;
}

function copyArguments(fields: FieldValues): string[] {
  const flags = ["mode", "owner", "group", "validate"].filter((name) => name in fields)
    .map((name) => `-${name}=${fields[name]}`);
  const secret = "validate" in fields && fields.secret ? ["-secret"] : [];
  return [...flags, ...secret, "-", PATH.read(fields.path!)];
}

/**
 * A file that the service refuses would keep it from starting after the next reboot. The scripts for
 * small files ignore `-whole`.
 */
function undoWrite(path: string): { readonly save: string; readonly restore: string } {
  return {
    save: `old=
if [ -f ${path} ] && [ ! -L ${path} ]; then
  exec 8<${path}
  old=$(stat -L -c '-mode=%a -owner=%u -group=%g' /proc/self/fd/8) || exit
fi`,
    restore:
      `if [ "$old" ]; then ${COPY} -whole $old - ${path} <&8 >/dev/null; else rm -f ${path}; fi &&
  echo "the action has failed, so the write was undone"`,
  };
}

/** The reason says that `validate` has refused the file, and its words leave the output. */
function withRefusal(result: CheckResult, written: string): CheckResult {
  const { outcome, action } = result;
  const refusal = action && isFailure(outcome) && readRefusal(written);
  if (!refusal) return result;
  return {
    ...result,
    outcome: withShortReason({ ...outcome, reason: `${outcome.reason}; ${refusal.reason}` }),
    action: { ...action, output: `${refusal.reason}\n` },
    validateOutput: refusal.validateOutput,
  };
}
