/**
 * The repair of `kernel_param`: the running kernel, and a file in /etc/sysctl.d for each parameter.
 * @module
 */
import { quote } from "../../base/quote.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import {
  bootOrder,
  bootSetting,
  parameterPath,
  swapSeparators,
  withSpaces,
} from "../probes/boot_parameters.ts";
import { type Operation, RepairRefusal, type RepairType } from "./repair.ts";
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
  text: `${TOOL_ENVIRONMENT}
refuse() { printf '%s\\n' "$1" >&2; exit 3; }
problem=$(printf '%s\\n' "$2" | tee "$1" 2>&1 >/dev/null) || refuse "$1 was not set: \${problem##*: }"
now=$(tr -s '\\t ' ' ' <"$1") || exit
[ "\${now% }" = "$2" ] || refuse "the kernel shows the value as \\"$now\\"; write it in that form"`,
};

/** A parameter as its repair sees it. */
export interface SeenParameter {
  /** Absent if the kernel has no such parameter. */
  readonly now: string | undefined;
  readonly boot: Awaited<ReturnType<typeof bootSetting>>;
}

/** The repair of `kernel_param`. A value that the kernel refuses is not kept for the boot. */
export const KERNEL_PARAM_REPAIR: RepairType<SeenParameter> = {
  problems: (fields, given) =>
    given.has("value")
      ? valueProblems(fields, { value: VALUE })
      : [{ field: "repair", message: "needs a value" }],
  subject: ({ name }) => `kernel parameter ${parameterPath(String(name)).replaceAll("/", ".")}`,
  owes: OWES_AFTER_CHANGE,
  async look(fields, context) {
    const path = parameterPath(String(fields.name));
    const now = await context.host.kernelText(`/proc/sys/${path}`, context);
    return { now, boot: await bootSetting(path, context) };
  },
  plan(fields, { now, boot }) {
    const [path, value] = [parameterPath(String(fields.name)), withSpaces(String(fields.value))];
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
    if (boot?.value === value) return { operations };
    // The name sorts after the numbered files of distributions and administrators.
    const file = `/etc/sysctl.d/zz-gossipcheck-${name.replaceAll("/", "+")}.conf`;
    if (boot !== undefined && bootOrder(boot.file) > bootOrder(file)) {
      throw new RepairRefusal(
        `${boot.file} would set it to ${quote(boot.value)} at the next boot; remove that line`,
      );
    }
    const text = `# Written by a repair of gossipcheck.\n${name} = ${value}\n`;
    operations.push({
      kind: "write",
      ...wording("keep", `${name} = ${value} for the next boot`),
      path: file,
      createsParents: true,
      content: { base64: encodeUtf8(text).toBase64() },
    });
    return { operations };
  },
};
