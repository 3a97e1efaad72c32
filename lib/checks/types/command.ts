/**
 * Check type `command`: runs a command, or a plugin of Nagios.
 * @module
 */
import { quote } from "../../base/quote.ts";
import { isPerformanceData, truncatePerformance } from "../../model/performance.ts";
import { HostError, type Warning } from "../../base/errors.ts";
import { COMMAND_OUTPUT_MAX_BYTES, PERFORMANCE_MAX_BYTES } from "../../base/limits.ts";
import type { OutputStream } from "../../base/platform/host.ts";
import {
  type CheckType,
  defineCheckType,
  type FieldValues,
  optional,
  type ProbeOutcome,
  required,
  withDefault,
} from "../check_type.ts";
import {
  COMMAND_LINE,
  type CommandEnd,
  digestSetup,
  explainExit,
  runCommand,
  statusText,
  VARIABLES,
} from "../probes/command_line.ts";
import { isObject } from "../../base/data_formats/json_values.ts";
import { BOOLEAN, LINES_MATCHER, MATCHER, NAME, PATH, quantity } from "../fields/kinds.ts";
import { type Attribute, judge, measured } from "../matching/observed.ts";
import { INPUT, SCRIPT, sha256Of } from "../probes/command_input.ts";
import type { Quantity } from "../fields/quantity.ts";
import { makeDetachedStart } from "../probes/detached_start.ts";
import { OutputCapture, withoutLineEnds } from "../probes/output_capture.ts";
import { hiddenValue, sameField, shownValue, withCompared } from "../fields/same.ts";
import { isCopy } from "../repairs/copy.ts";
import { findCopyDigest } from "../repairs/copy_script.ts";

/** The definition of `command`. */
export const COMMAND_TYPE: CheckType = defineCheckType({
  name: "command",
  seesOtherHosts: true,
  summary: "Passes if a command exits with code 0, or with the expected code and output. The " +
    "command may run several times, even in a dry run, so it should not change " +
    "anything. The check ends when the command's shell exits; any background processes " +
    "keep running.",
  comparedWith: { tools: ["dash 0.5.12", "bash 5.2"], notTried: ["BusyBox as /bin/sh"] },
  fields: {
    command: required(
      COMMAND_LINE,
      "A shell command, or a list of a program and its arguments. Nothing in a list is " +
        "expanded by a shell.",
    ),
    plugin: withDefault(BOOLEAN, {
      default: false,
      summary: "If true, the command is treated as a Nagios, Icinga or Sensu plugin: exit code 0 " +
        "passes, 1 is a warning, 2 fails, and any other code is an error.",
    }),
    status: optional(
      MATCHER,
      "Expected exit code. Default: 0. With `plugin`, this field has no default.",
    ),
    stdout: optional(
      LINES_MATCHER,
      "Expected standard output. The outcome is error if the output is larger than 1 MiB.",
    ),
    stderr: optional(
      LINES_MATCHER,
      "Expected standard error. The outcome is error if it is larger than 1 MiB.",
    ),
    same: sameField("stdout"),
    value: optional(
      quantity("number"),
      'Threshold for the number that the command prints, such as "<60". The outcome is ' +
        "error if the command prints anything other than one number.",
    ),
    trim: withDefault(BOOLEAN, {
      default: true,
      summary: "Whether trailing newlines are removed from stdout and stderr before they are " +
        "compared.",
    }),
    environment: optional(
      VARIABLES,
      "Environment variables for the command, in addition to the standard ones such as " +
        "GOSSIPCHECK_NODE. The shell does not expand their values. The `action` does not " +
        "get these variables.",
    ),
    output: withDefault(BOOLEAN, {
      default: false,
      summary: "Whether the result includes the command's output, even if the check passes.",
    }),
    follow: withDefault(BOOLEAN, {
      default: false,
      summary: "Whether the output is streamed to `gcheck -follow run`.",
    }),
    secret: withDefault(BOOLEAN, {
      default: false,
      summary:
        "If true, the command, its output and the expected output are left out of results, " +
        "and hidden from tokens without admin permissions.",
    }),
    script: optional(
      SCRIPT,
      "The text of a script to run. It runs with the interpreter in its #! line, or with " +
        "/bin/sh if it has no such line. The first word of `command` is then only a label " +
        "for the script, and the other words are the script's arguments. If the script " +
        "contains variables such as {{vars.x}}, their values are inserted without shell " +
        "quoting.",
    ),
    stdin: optional(INPUT, "Standard input of the command. Default: none."),
    directory: optional(
      PATH,
      "Working directory of the command. It does not apply to the `action`.",
    ),
    user: optional(
      NAME,
      "Name of the user that the command runs as. The daemon must run as root for this.",
    ),
  },
  readsFiles: () => false,
  conflictIn({ value, warn, plugin }) {
    const field = value === undefined ? "warn" : "value";
    const message = "excludes plugin, which has its own thresholds; give one of them";
    return plugin === true && (value ?? warn) !== undefined ? { field, message } : undefined;
  },
  findWarnings: warnOfEnvironment,
  runs: {
    program: "user",
    formatCommand,
    digestSetup,
    findUser: ({ user = "root" }) => user === "root" ? undefined : String(user),
    findScript: ({ script }) => script === undefined ? undefined : SCRIPT.read(script),
  },
  changesHost: ({ output }) => output === true,
  withOutput: (fields) => fields.output === true ? undefined : { ...fields, output: true },
  detached: { prepare: makeDetachedStart, describe: ({ command }) => COMMAND_LINE.read(command!) },
  warnOfAction,
  addition: { fieldsOf: (command) => ({ command }), observed: ["status"] },
  describeValue: () => "The number that the command prints",
  example: { command: "nginx -t" },
  async probe(fields, context) {
    const { command, plugin, secret } = fields;
    const { redactor } = context;
    const capture = fields.output && !secret ? new OutputCapture() : undefined;
    const follower = fields.follow && !secret ? context.origin?.follow?.() : undefined;
    const isHidden = (stream: OutputStream) =>
      context.hasSecret?.(stream) || (stream === "stdout" && context.hasSecret?.("value"));
    const passOn = (stream: OutputStream) => {
      const isDropped = context.isOutputUnasked && isHidden(stream);
      const write = (chunk: Uint8Array) => {
        if (isDropped) return;
        capture?.write(chunk, stream);
        follower?.write(chunk, stream);
      };
      return redactor?.stream(write) ?? { write, end() {} };
    };
    const streams = { stdout: passOn("stdout"), stderr: passOn("stderr") };
    const flush = () => Object.values(streams).forEach((stream) => stream.end());
    if (capture !== undefined) {
      context.keepOutput?.(() => {
        flush();
        return capture.output();
      });
    }
    const onOutput = (capture ?? follower) &&
      ((chunk: Uint8Array, stream: OutputStream) => streams[stream].write(chunk));
    const whole = await runCommand(fields, context, onOutput)
      .finally(() => {
        flush();
        return follower?.end();
      });
    const end = {
      ...whole,
      stdout: withoutLineEnds(whole.stdout),
      stderr: withoutLineEnds(whole.stderr),
    };
    const compared = fields.trim ? end : whole;
    const output = capture && { output: { ...capture.output(), status: end.status } };
    const read = (name: "stdout" | "stderr") => {
      if (end.droppedBytes[name] === 0) return compared[name];
      throw new HostError(
        `the command wrote more than ${COMMAND_OUTPUT_MAX_BYTES} bytes to ${name}, too much to ` +
          "compare; filter its output, as with grep",
      );
    };
    // Redacts the output before it is split into lines and fields, which could cut a secret in two.
    const shown = () => {
      const show = (stream: OutputStream) =>
        secret || isHidden(stream) ? "" : redactor?.output(end[stream]) ?? end[stream];
      return { ...end, stdout: show("stdout"), stderr: show("stderr") };
    };
    const verdict = plugin ? verdictOf(shown(), secret) : undefined;
    if (verdict !== undefined && verdict.status !== "pass") return { ...verdict, ...output };
    const { status = plugin ? undefined : SUCCESS } = fields;
    const judged = await judge({
      subject: secret ? "the command" : quote(command),
      exists: true,
      attributes: [
        {
          name: "status",
          expected: status,
          read: () => end.status,
          text: () => statusText(shown()),
          code: () => {
            const line = explainExit(shown());
            if (secret || line === "" || status?.expected !== SUCCESS.expected) return undefined;
            return { type: "command_failed", command: quote(command), status: end.status, line };
          },
        },
        { name: "stdout", expected: fields.stdout, read: () => read("stdout"), secret },
        { name: "stderr", expected: fields.stderr, read: () => read("stderr"), secret },
        valueOf(fields.value, { read: () => read("stdout"), shown: () => shown().stdout, secret }),
      ],
    });
    const outcome = { ...(judged.status === "pass" ? verdict ?? judged : judged), ...output };
    return await withCompared(outcome, fields.same, () => {
      const text = read("stdout");
      return secret || shown().stdout !== end.stdout ? hiddenValue(text) : shownValue(text);
    });
  },
});

/**
 * The command as the node's policy and audit log see it. The script and the input decide what the command
 * does, so their digests are included: `script:SHA256 stdin:SHA256 deploy.sh --now`.
 */
function formatCommand(fields: FieldValues): string {
  const { command = null, script, stdin } = fields;
  const ofCopy = isCopy({ fields }) ? findCopyDigest(script) : undefined;
  return [
    ...(script === undefined ? [] : [`script:${ofCopy ?? sha256Of(SCRIPT.read(script))}`]),
    ...(stdin === undefined ? [] : [`stdin:${sha256Of(INPUT.read(stdin))}`]),
    COMMAND_LINE.read(command),
  ].join(" ");
}

/**
 * Warns of environment variables that `user` overrides, or whose values look as if they should be expanded.
 * The warnings never quote a value.
 */
function warnOfEnvironment({ environment = null, user }: FieldValues): Warning[] {
  return Object.entries(isObject(environment) ? environment : {}).flatMap(([name, value]) => {
    const cause = user !== undefined && ["HOME", "USER", "LOGNAME", "SHELL"].includes(name)
      ? 'which "user" replaces'
      : new RegExp(`^~/|\\$\\{?(?:${name}|HOME|PATH|PWD|USER)\\b`).test(`${value}`) &&
        "in which nothing is expanded";
    const message = `has ${name}, ${cause}; set it in the command, as in "export ${name}=…; …"`;
    const isCertain = name === "PATH" && /\$\{?PATH\b/.test(`${value}`);
    return cause ? { field: "environment", message, isCertain } : [];
  });
}

/**
 * Warns that `directory` and `environment` do not apply to the action. There is no warning if the action
 * changes its directory or sets the variable itself.
 */
function warnOfAction({ directory, environment }: FieldValues, action: string): string | undefined {
  if (directory !== undefined && !/\bcd\s/.test(action)) {
    return 'runs in the directory of the daemon, since "directory" applies only to the command; ' +
      `begin it with ${quote(`cd ${directory} &&`)}`;
  }
  const names = environment && isObject(environment) ? Object.keys(environment) : [];
  // Ignore a password that the action does not mention: usually the command tests a login with it, and the
  // action creates that login.
  const lacking = names.find((name) =>
    !action.includes(`${name}=`) && (!/PASS|PWD/.test(name) || action.includes(name))
  );
  return lacking &&
    `does not get ${lacking}, since "environment" applies only to the command; set it in the action too`;
}

/** A decimal number, as programs print it in the C locale. */
const NUMBER = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?$/;

/**
 * The attribute `value`: the number that the command prints. `shown` returns the output with secrets
 * redacted.
 */
function valueOf(
  expected: Quantity | undefined,
  { read, shown, secret }: { read(): string; shown(): string; readonly secret: boolean },
): Attribute {
  const attribute = measured("value", {
    expected,
    read() {
      const text = read().trim();
      if (NUMBER.test(text) && Number.isFinite(Number(text))) return { number: Number(text) };
      const written = text === "" ? "nothing" : quote(shown().trim());
      throw new HostError(`the command wrote ${written} to stdout; expected one number`);
    },
    text: ({ number }) => String(number),
  });
  const { reported: _reported, ...unreported } = attribute;
  return secret ? { ...unreported, secret } : attribute;
}

const SUCCESS = MATCHER.read(0);

/** The outcome of a Nagios plugin, indexed by its exit code. */
const PLUGIN_STATUSES = ["pass", "warning", "fail"] as const;

/**
 * Parses the output of a plugin (Monitoring Plugins Development Guidelines, section 2). The first line up to
 * a `|` is the message, and the text after a `|` is performance data. A message may quote a log line
 * with bars, so it reaches up to the last part of the first line that has other words.
 */
function verdictOf({ status: code, stdout, stderr }: CommandEnd, isSecret: boolean): ProbeOutcome {
  const [first = "", ...further] = stdout.split("\n");
  const [start = "", ...data] = first.split("|");
  const isText = (part: string) =>
    part.trim() !== "" && !isPerformanceData(truncatePerformance(part, PERFORMANCE_MAX_BYTES));
  const line = [start, ...data.slice(0, data.findLastIndex(isText) + 1)].join("|");
  const [, ...more] = further.join("\n").split("|");
  const performance = truncatePerformance(
    [...data, ...more].filter((part) => part.includes("=")).join(" ").replace(/\s+/g, " ").trim(),
    PERFORMANCE_MAX_BYTES,
  );
  const reason = line.trim() || stderr.split("\n")[0]?.trim() ||
    `exit ${code}${isSecret ? "" : " without output"}`;
  const status = PLUGIN_STATUSES[code] ?? "error";
  return { status, reason, ...(performance && { performance }) };
}
