/**
 * The repair of `kernel_param`: the running kernel, and a file in /etc/sysctl.d for each parameter.
 * @module
 */
import { encodeUtf8 } from "../../../base/utf8.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import {
  type BootLine,
  bootOrder,
  bootSetting,
  canBeReset,
  describeSetting,
  parameterPath,
  swapSeparators,
  withSpaces,
} from "./boot_parameters.ts";
import { type Operation, RepairRefusal, type RepairType } from "../../repairs/repair.ts";
import { wording } from "../../repairs/steps.ts";
import { valueProblems } from "../../repairs/wanted.ts";

const VALUE = {
  expected: "one whole number, or one line of text",
  accepts: (value: unknown) =>
    Number.isSafeInteger(value) ||
    (typeof value === "string" && /^(?!\s)[\P{Cc}\t]*$/u.test(value)),
};

/**
 * Arguments: the file below /proc/sys, and the value. The kernel may accept only part of the value, or round
 * it. In that case the script restores the old value and fails.
 */
const SET = {
  name: "set-parameter",
  text: `${TOOL_ENVIRONMENT}
file=$1
old=$(cat "$file") || exit
is_old() { [ "$(cat "$file")" = "$old" ]; }
refuse() {
  is_old || printf '%s\\n' "$old" 2>/dev/null >"$file"
  is_old || set -- "$1; the old value \\"$old\\" could not be put back"
  printf '%s\\n' "$1" >&2
  exit 3
}
problem=$(printf '%s\\n' "$2" | tee "$1" 2>&1 >/dev/null) || refuse "$1 was not set: \${problem##*: }"
now=$(tr -s '\\t ' ' ' <"$1") || exit
[ "\${now% }" = "$2" ] || refuse "the kernel shows the value as \\"$now\\"; write it in that form"`,
};

/** A parameter with the lines that set it at the next boot. */
export interface SeenParameter {
  /** Absent if the kernel has no such parameter. */
  readonly now: string | undefined;
  readonly lines: readonly BootLine[];
}

/** The repair of `kernel_param`. A value that the kernel rejects is not saved for the next boot. */
export const KERNEL_PARAM_REPAIR: RepairType<SeenParameter> = {
  problems: (fields, given) =>
    given.has("value")
      ? valueProblems(fields, { value: VALUE })
      : [{ field: "repair", message: "needs a value" }],
  subject: ({ name }) => `kernel parameter ${parameterPath(String(name)).replaceAll("/", ".")}`,
  manages: () => undefined,
  probe: (_fields, { seen }) => Promise.resolve(seen as SeenParameter),
  plan(fields, { now, lines }) {
    const path = parameterPath(String(fields.name));
    const value = withSpaces(String(fields.value));
    const name = swapSeparators(path);
    const operations: Operation[] = [];
    if (now === undefined || withSpaces(now) !== value) {
      const refusal = "the kernel has no such parameter; its module may not be loaded";
      operations.push({
        kind: "run",
        ...wording("set", `${name} to ${value}`),
        script: SET,
        command: [`/proc/sys/${path}`, value],
        ...now === undefined && { lacks: [{ kind: "path", name: `/proc/sys/${path}`, refusal }] },
      });
    }
    if (bootSetting(path, lines)?.value === value) return { operations };
    return { operations: [...operations, ...planBoot({ path, value }, lines)] };
  },
};

/**
 * Plans the file in /etc/sysctl.d. Its name sorts after the numbered files of distributions and
 * administrators. If other parameters can reset this one, the name also sorts after our files for them.
 */
function planBoot(
  { path, value }: Omit<BootLine, "file">,
  lines: readonly BootLine[],
): Operation[] {
  const name = swapSeparators(path);
  const [early, late] = ["-", "_"].map((mark) =>
    `/etc/sysctl.d/zz-gossipcheck${mark}${name.replaceAll("/", "+")}.conf`
  );
  const file = canBeReset(path) ? late! : early!;
  const others = lines.filter((line) => line.file !== early && line.file !== late);
  const isBefore = (line: BootLine) => bootOrder(line.file) < bootOrder(file);
  const after = bootSetting(path, [
    ...others.filter(isBefore),
    { file, path, value },
    ...others.filter((line) => !isBefore(line)),
  ])!;
  if (after.value !== value) {
    const first = after.resetBy && others.find((line) => line.path === path && isBefore(line));
    const remedy = first ? `remove the earlier line for it from ${first.file}` : "remove that line";
    throw new RepairRefusal(`${describeSetting(after)} at the next boot; ${remedy}`);
  }
  const text = `# Written by a repair of gossipcheck.\n${name} = ${value}\n`;
  const write: Operation = {
    kind: "write",
    ...wording("keep", `${name} = ${value} for the next boot`),
    path: file,
    createsParents: true,
    content: { base64: encodeUtf8(text).toBase64() },
  };
  const hasEarly = file !== early && lines.some((line) => line.file === early);
  return hasEarly
    ? [write, { kind: "remove", ...wording("remove", early!), path: early! }]
    : [write];
}
