/**
 * The repair of `file_equals`: the script of `gcheck copy`, and then the check's action.
 * @module
 */
import { encodeUtf8 } from "../base/utf8.ts";
import { type Check, type CheckResult, isFailure, type Probed } from "../model/check.ts";
import { type BuiltInRepair, NO_COMMAND } from "./built_in_repair.ts";
import { quoteWord } from "./command_line.ts";
import { COPY_SCRIPT, NOT_VALID, VALIDATING_COPY_SCRIPT } from "./copy_script.ts";
import { fieldProblems } from "./fields.ts";
import { PATH } from "./kinds.ts";
import { withShortReason } from "./outcomes.ts";
import { INPUT, sha256Of } from "./probes/command_input.ts";
import { checkType } from "./registry.ts";

/** Whether a check writes its file if it fails. */
export function writesFile({ type, fields }: Probed): boolean {
  return type === "file_equals" && fields.repair === true;
}

/**
 * The repair of a check, named as a `gcheck copy` from stdin; undefined if it writes no file, or is not
 * valid.
 */
export function fileRepairOf(check: Check): BuiltInRepair | undefined {
  const { fields, action } = check;
  if (!writesFile(check) || action === undefined || fields.content === undefined) return undefined;
  if (fieldProblems(checkType(check.type)!, fields).length > 0) return undefined;
  const content = INPUT.read(fields.content);
  if (!(content instanceof Uint8Array)) return undefined;
  const path = quoteWord(PATH.read(fields.path!));
  const flags = ["mode", "owner", "group", "validate"].filter((name) => name in fields)
    .map((name) => quoteWord(`-${name}=${fields[name]}`));
  const validates = "validate" in fields;
  const words = [...flags, ...(validates && fields.secret ? ["-secret"] : []), "-", path].join(" ");
  const script = validates ? VALIDATING_COPY_SCRIPT : COPY_SCRIPT;
  const after = action === NO_COMMAND ? undefined : action;
  const copy = "/bin/sh /proc/self/fd/7";
  // A file that the service refuses would keep it from starting after the next reboot.
  const shell = after === undefined ? `${copy} ${words} <&6` : `old=
if [ -f ${path} ] && [ ! -L ${path} ]; then
  exec 8<${path}
  old=$(stat -L -c '-mode=%a -owner=%u -group=%g' /proc/self/fd/8) || exit
fi
${copy} ${words} <&6 || exit
/bin/sh -c ${quoteWord(after)} 6<&- 7<&- 8<&- && exit
status=$?
if [ "$old" ]; then ${copy} $old - ${path} <&8 >/dev/null; else rm -f ${path}; fi &&
  echo "the action has failed, so the write was undone"
exit $status`;
  return {
    name: `script:${sha256Of(script)} stdin:${sha256Of(content)} copy ${words}`,
    after,
    shell,
    inputs: { 6: content, 7: encodeUtf8(script) },
    explain: withRefusal,
  };
}

/** The reason says why `validate` has refused the file. */
function withRefusal(result: CheckResult): CheckResult {
  const { outcome, action } = result;
  const [line = ""] = action?.output.split("\n", 1) ?? [];
  if (!isFailure(outcome) || !line.startsWith(NOT_VALID)) return result;
  const reason = `${outcome.reason}; ${line}`;
  return { ...result, outcome: withShortReason({ ...outcome, reason }) };
}
