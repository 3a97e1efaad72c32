/**
 * The repair of `kernel_param`: the running kernel, and a file in /etc/sysctl.d for each parameter.
 * @module
 */
import { quote } from "../../base/quote.ts";
import {
  bootOrder,
  bootSetting,
  parameterPath,
  swapSeparators,
  withSpaces,
} from "../probes/boot_parameters.ts";
import { RepairRefusal, type RepairStep, type RepairType } from "./repair.ts";
import { SAFE_PATHS } from "./safe_paths.ts";
import { wording } from "./steps.ts";
import { OWES_AFTER_CHANGE, valueProblems } from "./wanted.ts";

const VALUE = {
  expected: "one whole number, or one line of text",
  accepts: (value: unknown) =>
    Number.isSafeInteger(value) || typeof value === "string" && /^(?!\s)[\P{Cc}\t]*$/u.test(value),
};

/** Arguments: the file below /proc/sys, and the value. The kernel may take a part of it, or round it. */
const SET = {
  name: "set-parameter",
  text: `${SAFE_PATHS}
problem=$(printf '%s\\n' "$2" | tee "$1" 2>&1 >/dev/null) || refuse "$1 was not set: \${problem##*: }"
now=$(tr -s '\\t ' ' ' <"$1") || exit
[ "\${now% }" = "$2" ] || refuse "the kernel shows the value as \\"$now\\"; write it in that form"`,
};

/** Arguments: the file, and its line. */
const KEEP = {
  name: "keep-parameter",
  text: `${SAFE_PATHS}
missing() { make_parent "$1"; }
reach "$1"
enter_private
printf '%s\\n' '# Written by a repair of gossipcheck.' "$2" >file && sync file &&
  mv -fT file "/proc/self/fd/5/$name"`,
};

/** The repair of `kernel_param`. A value that the kernel refuses is not kept for the boot. */
export const KERNEL_PARAM_REPAIR: RepairType = {
  type: "kernel_param",
  problems: (fields, given) =>
    given.has("value")
      ? valueProblems(fields, { value: VALUE })
      : [{ field: "repair", message: "needs a value" }],
  subject: ({ name }) => `kernel parameter ${parameterPath(String(name)).replaceAll("/", ".")}`,
  owes: OWES_AFTER_CHANGE,
  async plan(fields, context) {
    const [path, value] = [parameterPath(String(fields.name)), withSpaces(String(fields.value))];
    const name = swapSeparators(path);
    const now = await context.host.kernelText(`/proc/sys/${path}`, context);
    if (now === undefined) {
      throw new RepairRefusal("the kernel has no such parameter; its module may not be loaded");
    }
    const steps: RepairStep[] = [];
    if (withSpaces(now) !== value) {
      const words = wording("set", `${name} to ${value}`);
      steps.push({ ...words, script: SET, command: [`/proc/sys/${path}`, value] });
    }
    // The name sorts after the numbered files of distributions and administrators.
    const file = `/etc/sysctl.d/zz-gossipcheck-${name.replaceAll("/", "+")}.conf`;
    const boot = await bootSetting(path, context);
    if (boot?.value === value) return { steps };
    if (boot !== undefined && bootOrder(boot.file) > bootOrder(file)) {
      throw new RepairRefusal(
        `${boot.file} would set it to ${quote(boot.value)} at the next boot; remove that line`,
      );
    }
    const words = wording("keep", `${name} = ${value} for the next boot`);
    return { steps: [...steps, { ...words, script: KEEP, command: [file, `${name} = ${value}`] }] };
  },
};
