/**
 * Check type `kernel_param`: a kernel parameter, as sysctl(8) shows it.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  required,
  withDefault,
} from "../../check_type.ts";
import {
  bootSetting,
  describeSetting,
  parameterPath,
  readBootLines,
  withSpaces,
} from "./boot_parameters.ts";
import { kernelText } from "../../probes/kernel_text.ts";
import { BOOLEAN, type Kind, MATCHER, NAME } from "../../fields/kinds.ts";
import type { Matcher } from "../../matching/matcher.ts";
import { judge } from "../../matching/observed.ts";
import { sameField, shownValue, withCompared } from "../../fields/same.ts";
import { KERNEL_PARAM_REPAIR, type SeenParameter } from "./plan.ts";

/** Parts with dots or slashes in between. */
const NAME_PATTERN = /^[\w-]+([./][\w:@-]+)+$/;

/** The name of a parameter, as a path below /proc/sys. */
const PARAMETER: Kind<string> = {
  name: "name",
  schema: { type: "string", pattern: NAME_PATTERN.source },
  read(value) {
    const name = NAME.read(value);
    if (NAME_PATTERN.test(name)) return parameterPath(name);
    throw new UsageError(`is ${quote(name)}; expected a name such as "net.ipv4.ip_forward"`);
  },
};

/** A matcher. A plain string may contain the tabs that `sysctl` prints. */
const VALUE: Kind<Matcher> = {
  ...MATCHER,
  read: (value) => MATCHER.read(typeof value === "string" ? withSpaces(value) : value),
};

/** The definition of `kernel_param`. */
export const KERNEL_PARAM: CheckType = defineCheckType({
  name: "kernel_param",
  summary: "Passes if the current value of a kernel parameter, as `sysctl NAME` shows it, is " +
    "the expected one.",
  fields: {
    name: required(
      PARAMETER,
      "Name of the parameter. If one of its parts contains a dot, separate the parts with " +
        "slashes, as in net/ipv4/conf/eth0.100/forwarding.",
    ),
    value: optional(VALUE, "Expected value. Separate several numbers with one space."),
    same: sameField("value"),
    repair: withDefault(BOOLEAN, {
      default: false,
      summary: "If true, the check also requires that the value is configured for the next boot. " +
        "The repair sets the value in the running kernel, and writes it to a file in " +
        "/etc/sysctl.d. The `action`, if any, runs afterwards.",
    }),
  },
  atLeastOneOf: ["value", "same"],
  runs: { program: "own" },
  isLookup: () => true,
  readsFiles: ({ repair }) => repair === true,
  addition: { fieldsOf: (name) => ({ name }), observed: ["value"] },
  comparedWith: { tools: ["sysctl of procps 4.0"] },
  repair: KERNEL_PARAM_REPAIR,
  example: { name: "net.ipv4.ip_forward", value: 1 },
  async probe({ name, value, same, repair }, context) {
    const text = await context.host.kernelText(`/proc/sys/${name}`, context);
    // Without /proc/sys, every parameter would seem to be missing.
    if (text === undefined) await kernelText("/proc/sys/kernel/ostype", context);
    const lines = repair ? await readBootLines(context) : [];
    context.keepSeen?.({ now: text, lines } satisfies SeenParameter);
    const found = withSpaces(text ?? "");
    const subject = `kernel parameter ${name.replaceAll("/", ".")}`;
    const outcome = await judge({
      subject,
      exists: text !== undefined,
      attributes: [{ name: "value", expected: value, read: () => found }],
    });
    if (repair && outcome.status === "pass") {
      const boot = bootSetting(name, lines);
      const why = boot ? describeSetting(boot) : "no file sets it";
      if (boot?.value !== found) {
        return { status: "fail", reason: `${subject}: ${why} at the next boot` };
      }
    }
    return await withCompared(outcome, same, () => shownValue(found));
  },
});
