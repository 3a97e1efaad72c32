/**
 * The flags that several commands share. A definition includes them with `shared`, and overrides any
 * description that does not fit its command.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quoteWord } from "../../base/quote.ts";
import { formatDuration } from "../../base/duration.ts";
import {
  ACTION_TIMEOUT_DEFAULT_MS,
  ACTION_TIMEOUT_MAX_MS,
  ACTIONS_EXPIRE_DEFAULT_MS,
  BATCH_EXPIRES_MAX_MS,
  BATCH_LINES_MAX,
  COMMENT_MAX_BYTES,
  DEFAULT_CLIENT_PORT,
  DEFAULT_CLIENT_TLS_PORT,
  RESULTS_TIMEOUT_DEFAULT_MS,
  ROLLOUT_EXPIRES_DEFAULT_MS,
  STAGE_DELAY_MAX_MS,
} from "../../base/limits.ts";
import type { ValueKind } from "../../base/flags/flag_table.ts";
import {
  durationBetween,
  durationOrNever,
  FILE,
  INPUT_FILE,
  oneOf,
  OUTPUT_FILE,
  VARIABLE_VALUES,
} from "../../base/flags/value_kinds.ts";
import { GUARD_MAX_MS, HEALTHY_TIMEOUT_MS } from "../../model/guard.ts";
import { SCHEDULE_DEFAULTS } from "../../model/schedule_defaults.ts";
import { FORMAT_NAMES } from "../../base/data_formats/format_names.ts";
import { limitedPatterns, parseNodePatterns } from "../../model/node_patterns.ts";
import { parseExpression, withPlainSizes } from "../../model/target_expression.ts";
import { REPORT_FORMATS } from "../../model/views/formats/registry.ts";
import {
  anyText,
  CLUSTER_NAME,
  FAILURE_LIMIT,
  SERVER_ADDRESS,
  SINCE,
  STAGE_SIZES,
  textUpTo,
} from "../flag_values.ts";
import { parseTimeZone } from "../time_zones.ts";
import type { ClientFlagTable } from "./command.ts";

const TARGET: ValueKind<string> = {
  placeholder: "CONDITIONS",
  parse: validTarget,
  join: (texts) => validTarget(texts.join(", ")),
  repeated: "If you repeat this flag, all conditions must match.",
};
const NODES: ValueKind<readonly string[]> = {
  placeholder: "NAME,…",
  parse: parseNodePatterns,
  join: (lists) => limitedPatterns(lists.flat()),
};
const INPUT_FILES: ValueKind<readonly string[]> = {
  placeholder: "FILE",
  parse: (text, earlier) => [INPUT_FILE.parse(text, earlier)],
  join: (lists) => lists.flat(),
};
const OBJECTS: ValueKind<readonly string[]> = {
  placeholder: "OBJECT",
  parse: (text) => [text],
  join: (lists) => lists.flat(),
};
const FORMAT: ValueKind<string> = oneOf(REPORT_FORMATS.map(({ name }) => name), {
  placeholder: "FORMAT",
});
const CRON: ValueKind<string> = { placeholder: "EXPRESSION", parse: (text) => text.trim() };
const ZONE: ValueKind<string> = { placeholder: "ZONE", parse: parseTimeZone };
const COMMENT: ValueKind<string> = textUpTo(COMMENT_MAX_BYTES, "TEXT");

/** Validates the conditions of `-target`. Regular expressions are compiled later, when the command runs. */
function validTarget(text: string): string {
  if (/^[\w.*?[\]-]+(,[\w.*?[\]-]+)*$/.test(text)) {
    throw new UsageError(
      `expected a condition such as role=web, not ${
        JSON.stringify(text)
      }: for names of members, use -nodes ${quoteWord(text)}`,
    );
  }
  const where = withPlainSizes(text);
  parseExpression(where);
  return where.trim();
}

/** The flags by name, in the order of the reference. */
export const SHARED_FLAGS = {
  file: {
    field: "files",
    brief: "check file or folder; - is stdin",
    value: INPUT_FILES,
    unset: "none",
    meaning: "A check file in JSON, YAML or TOML, or a directory of check files. The file may be " +
      "a named pipe (FIFO). To read stdin, give `-`.",
  },
  format: {
    field: "format",
    brief: "file format: json, jsonc, yaml, toml or goss",
    value: oneOf(FORMAT_NAMES, { placeholder: "FORMAT" }),
    unset: "detected from the name of each file, or else from its content",
    meaning: `Format of the check files: ${FORMAT_NAMES.join(", ")}.`,
  },
  var: {
    field: "variables",
    brief: "set a variable",
    value: VARIABLE_VALUES,
    unset: "none",
    meaning: "Set a variable, which files can use as `{{vars.NAME}}`. This flag overrides a " +
      "variable of the same name from -vars.",
  },
  "unset-var": {
    field: "unsetVariables",
    brief: "end the value of an earlier -var",
    value: {
      placeholder: "NAME",
      parse: (text: string): readonly string[] => [text],
      join: (lists: readonly (readonly string[])[]): readonly string[] => lists.flat(),
    },
    unset: "none",
    meaning: "Remove the value that a schedule keeps from an earlier -var, so that the file's " +
      "own value applies again. Without this flag, it stays until another -var replaces it, or " +
      "the file's own value changes.",
  },
  vars: {
    field: "variableFiles",
    brief: "read variables from a file",
    value: INPUT_FILES,
    unset: "none",
    meaning: "A file of variables in JSON, YAML or TOML. To read stdin, give `-`. If several " +
      "files set the same variable, the last file wins.",
  },
  "vars-inline": {
    field: "inlineVariables",
    brief: "set variables in JSON or YAML",
    value: OBJECTS,
    unset: "none",
    meaning: 'Set variables from an object in JSON or YAML, such as `\'{"tls": false, "port": ' +
      "80}'`. Unlike -var, this flag can set numbers and booleans. It overrides -vars, and is " +
      "overridden by -var.",
  },
  "kill-after": {
    field: "killAfterMs",
    brief: "kill it after this time",
    value: durationBetween({ least: 1, most: ACTION_TIMEOUT_MAX_MS }),
    unset: formatDuration(ACTION_TIMEOUT_DEFAULT_MS),
    meaning: "Kill the command and all its child processes if it is still running after this " +
      "time. The output up to that point is kept. If you give -timeout but not -kill-after, the " +
      "command is killed shortly before the timeout expires.",
  },
  server: {
    field: "server",
    brief: "the daemon: HOST, ssh://HOST or tls://HOST",
    value: SERVER_ADDRESS,
    default: `127.0.0.1:${DEFAULT_CLIENT_PORT}`,
    meaning: "Address of the daemon to connect to: `HOST[:PORT]`, `tls://HOST[:PORT]`, or " +
      "`ssh://[USER@]HOST[:PORT]` to log in to a member with ssh. The default port is " +
      `${DEFAULT_CLIENT_PORT} (the daemon's -cli-bind), or ${DEFAULT_CLIENT_TLS_PORT} with ` +
      "`tls://` (its -cli-tls-bind). If the environment variable " +
      "GOSSIPCHECK_SERVER is set, it replaces the default address.",
    ignoredElsewhere: true,
  },
  cluster: {
    field: "cluster",
    brief: "use these named clusters",
    value: CLUSTER_NAME,
    unset: "the value of the environment variable GOSSIPCHECK_CLUSTER, which is ignored if you " +
      "give -server; else the cluster of `gcheck connect`",
    meaning: "Connect to a named cluster, like a context in kubectl. gcheck then reads -server, " +
      "-ca-file, -token-file, -sign and -trusted-keys from " +
      "`~/.config/gossipcheck/clusters/NAME.yaml`. Flags on " +
      "the command line override that file. Some commands can work on several clusters at once, " +
      "which you select with a list, a pattern such as `'eu-*'`, or the word `all`. These " +
      "commands are status, history, list-members, facts, schedule list, run, check, copy, " +
      "fetch, reboot, patch, silence, plan, deploy and apply.",
    ignoredElsewhere: true,
  },
  "ca-file": {
    field: "caFile",
    brief: "certificate of the CA, for tls://",
    value: FILE,
    unset: "the CAs that this host trusts",
    meaning: "With `-server tls://HOST`: a PEM file with the certificate to trust. This is the " +
      "certificate of the daemon's CA, or of the daemon itself.",
    ignoredElsewhere: true,
  },
  "token-file": {
    field: "tokenFile",
    brief: "file with an access token",
    value: FILE,
    unset: "the file whose path is in the environment variable GOSSIPCHECK_TOKEN. If that " +
      "variable is not set, gcheck asks the daemon where its token file is",
    meaning: "File with the access token to use. This is either a token from `gcheck token " +
      "create` or the daemon's own token.",
    ignoredElsewhere: true,
  },
  timeout: {
    field: "timeoutMs",
    brief: "how long to wait",
    value: durationBetween({ least: 1, most: 7 * 24 * 3_600_000 }),
    default: formatDuration(RESULTS_TIMEOUT_DEFAULT_MS),
    meaning: "How long to wait for the daemon's response.",
    ignoredElsewhere: true,
  },
  "dry-run": {
    field: "dryRun",
    brief: "change nothing: show what would happen",
    on: true,
    off: false,
    meaning: "Change nothing. Show which members are selected, what would run on them, and what " +
      "a member would refuse because of its own restrictions, such as -no-actions. Checks still " +
      "run, on all members at once and without their repairs.",
  },
  "no-wait": {
    field: "wait",
    brief: "print the id of the batch, and return",
    on: false,
    off: true,
    meaning: "Print the id of the batch and return, without waiting for results. The exit code " +
      "is 3 if a selected member appears to be down.",
  },
  target: {
    field: "where",
    brief: "only members that match, such as role=web",
    value: TARGET,
    unset: "all members",
    meaning: "Select only the members whose tags and facts match these conditions, such as " +
      "`role=web`, `zone!=b` or `'os=debian, memory>=4G, not (zone=a or zone=b)'`. `gcheck " +
      "facts` shows the facts. If you also give -nodes, a member must match both flags.",
  },
  nodes: {
    field: "targetNodes",
    brief: "only these members, such as 'web-*,db-1'",
    value: NODES,
    unset: "all members",
    meaning: "Select only the members with these names. In a name, `*` matches any characters, " +
      "and `?` matches one character. You can also write ranges, as gcheck does in its output: " +
      "`web-[08-10,12]` means web-08, web-09, web-10 and web-12.",
  },
  since: {
    field: "since",
    brief: "only after this time, such as 90m or 2025-01-31",
    value: SINCE,
    unset: `the newest ${BATCH_LINES_MAX} batches`,
    meaning: "Show only what happened after this time. Give an age such as `90m` or `7d`, the " +
      "word `today` or `yesterday`, or a time such as `2025-01-31` or `2025-01-31T14:00`. Times " +
      "are in the local time zone. For another zone, append `Z` or a UTC offset.",
  },
  "alive-only": {
    field: "aliveOnly",
    brief: "skip failed and suspect members",
    on: true,
    off: false,
    meaning: "Do not wait for the members that appear to be down, that is, whose state is " +
      "`failed` or `suspect`. The report lists them, but they do not make it incomplete. " +
      "A member that is down still runs the batch if it comes back before the batch expires.",
  },
  "batch-size": {
    field: "batchSize",
    brief: "roll out in stages of this many members",
    value: STAGE_SIZES,
    unset: "all members at once, or 1 if you give -healthy",
    meaning: "Roll the change out in stages of N members, or of N percent of the members. The " +
      "members are taken in random order. You can give a list of sizes, of which the last one " +
      "repeats: `1,10%,50%` changes one member, then 10%, and then 50% at a time. A stage starts " +
      "when every member of the previous stage has reported its result, refused the batch or " +
      "gone down.",
    tradeOff: "Larger stages finish sooner, but a bad change then breaks more members before the " +
      "roll-out stops.",
  },
  "max-failures": {
    field: "maxFailures",
    brief: "failed members to tolerate in a roll-out",
    value: FAILURE_LIMIT,
    default: "0",
    meaning: "With -batch-size: how many members may fail without stopping the roll-out, as a " +
      "number or a percentage. With 0, the first failure stops the roll-out, and with 1, the " +
      "second failure stops it. A member counts as failed if it is down, if it refuses " +
      "the batch, or if one of its checks fails or has an error. Warnings do not count. The flag " +
      "counts differently for a schedule: a schedule with `-max-failures 1` halts its repairs at " +
      "the first failure.",
  },
  "stage-delay": {
    field: "stageDelayMs",
    brief: "pause between two stages",
    value: durationBetween({ least: 0, most: STAGE_DELAY_MAX_MS }),
    unset: "none",
    meaning: "With -batch-size: how long to wait after a stage has ended, before the next stage " +
      "starts.",
  },
  strict: {
    field: "strict",
    brief: "exit with 1 even if a check was repaired",
    on: true,
    off: false,
    meaning: "Exit with code 1 if a check needed a repair, even if the repair succeeded. This " +
      "flag changes only the exit code: a roll-out continues after a successful repair.",
  },
  expires: {
    field: "expiresInMs",
    brief: "how long a late member may still start",
    value: durationOrNever({ least: 1_000, most: BATCH_EXPIRES_MAX_MS }),
    unset: `${formatDuration(ROLLOUT_EXPIRES_DEFAULT_MS)} for a roll-out, and otherwise ` +
      `${formatDuration(ACTIONS_EXPIRE_DEFAULT_MS)}`,
    meaning: "How long the batch stays valid after you send it. A member that is down " +
      "still runs the batch if it comes back within this time. No member starts a " +
      "roll-out or a batch with -limit after its end. After " +
      "this time, no member starts the batch, even if it has been waiting there for another " +
      "batch. Without this flag, a batch that waits only for its order still runs.",
  },
  sign: {
    field: "signKeyFile",
    brief: "sign with this key",
    value: { ...INPUT_FILE, placeholder: "KEYFILE" },
    unset: "none",
    meaning: "Sign the request with this Ed25519 key. You need this flag if the members run with " +
      "-trusted-keys, because they then accept only requests that are signed with a key that " +
      "they trust. Create a key with `gcheck keygen -sign` or `ssh-keygen`. If KEYFILE is a " +
      "`.pub` file, or is protected by a passphrase, gcheck asks ssh-agent to sign. A private " +
      "key file must be readable only by its owner, or else be on a read-only mount.",
    ignoredElsewhere: true,
  },
  "trusted-keys": {
    field: "trustedKeysFile",
    brief: "public keys of the other operators",
    value: FILE,
    unset: "only the key of -sign",
    meaning: "File with the public keys of the other operators, as for gossipcheckd. With this " +
      "flag or `-server ssh://`, gcheck signs parts of a stored schedule or secret only if one " +
      "of these keys, or the key of -sign, has signed it. Otherwise it shows the content and " +
      "asks, or fails if there is no terminal.",
    ignoredElsewhere: true,
  },
  out: {
    field: "outFile",
    brief: "write the secret to this new file",
    value: OUTPUT_FILE,
    unset: "stdout",
    meaning: "Write the new key or token to this file, and make the file readable only by its " +
      "owner. An existing file is not overwritten.",
  },
  v: {
    field: "verbose",
    brief: "verbose: do not truncate the output",
    on: true,
    off: false,
    meaning: "Verbose text output: do not truncate names or reasons, and print the full output " +
      "of actions.",
    ignoredElsewhere: true,
  },
  quiet: {
    field: "quiet",
    brief: "print nothing on success",
    on: true,
    meaning: "Print no report if the exit code is 0. This is useful in cron jobs.",
  },
  output: {
    field: "output",
    brief: "text, json, jsonl, junit, tap and more",
    value: FORMAT,
    default: "text",
    shorthand: { name: "json", text: "json" },
    meaning: "The format of the output. Commands that report on checks support all of these " +
      "formats. Most other commands support only text, json and jsonl.\n" +
      REPORT_FORMATS.map(({ name, summary }) => `- \`${name}\`: ${summary}`).join("\n"),
    ignoredElsewhere: true,
  },
  o: {
    field: "output",
    brief: "short for -output",
    value: FORMAT,
    unset: "text",
    meaning: "Short for -output.",
    ignoredElsewhere: true,
  },
  cron: {
    field: "cron",
    brief: "cron expression, such as '30 4 * * 1-5'",
    value: CRON,
    unset: "none",
    meaning: "Run the schedule at the times given by this cron expression, such as `'30 4 * * " +
      "1-5'` or `@daily`. Each member starts its run within 30 seconds after the given time.",
  },
  "time-zone": {
    field: "timeZone",
    brief: "time zone of -cron, instead of UTC",
    value: ZONE,
    unset: SCHEDULE_DEFAULTS.timeZone,
    meaning: "The time zone of the -cron expression, such as `Europe/Berlin`.",
  },
  comment: {
    field: "comment",
    brief: "the reason, shown to other users",
    value: COMMENT,
    unset: "none",
    meaning: "A note on why you are doing this. Other users see it together with your name.",
  },
  healthy: {
    field: "healthy",
    brief: "health check: schedules that must pass",
    value: anyText("SCHEDULE,…"),
    unset: "none",
    meaning: "Use this schedule as the health check of the roll-out. Without " +
      "-batch-size, the members are then changed one at a time.\n" +
      "- Members that are already unhealthy are changed first.\n" +
      "- After its change, a member must pass a new run of the schedule before the next " +
      "stage starts.\n" +
      "- A changed member that becomes unhealthy counts as failed, which by default stops " +
      "the roll-out.\n" +
      "- The roll-out also stops before a stage that would take the last healthy member " +
      "out of service. This rule does not apply if you have selected only one member.\n" +
      "- If you name several schedules, each member must pass the schedules that run on it.",
  },
  "healthy-timeout": {
    field: "healthyTimeoutMs",
    brief: "how long a member has to become healthy",
    value: durationBetween({ least: 1_000, most: GUARD_MAX_MS }),
    unset: formatDuration(HEALTHY_TIMEOUT_MS),
    meaning: "With -healthy: how long a member may take to become healthy after its change. A " +
      "member that takes longer counts as failed.",
  },
  drain: {
    field: "drainMs",
    brief: "drain a member this long before its change",
    value: durationBetween({ least: 0, most: GUARD_MAX_MS }),
    unset: "none",
    meaning: "With -healthy: take each member out of the load balancer, and wait this long " +
      "before changing it. Until the member is healthy again, its health endpoints return 503, " +
      "and its schedules neither alert nor repair. When the member is back in service, the " +
      "roll-out waits for the drain time once more before it starts the next stage. If the " +
      "change fails, the member stays out of the load balancer and raises an alert.",
  },
} as const satisfies ClientFlagTable;

type SharedFlags = typeof SHARED_FLAGS;

/** A table of the shared flags with these names, in this order. */
export function shared<Name extends keyof SharedFlags>(...names: Name[]): Pick<SharedFlags, Name> {
  return Object.fromEntries(names.map((name) => [name, SHARED_FLAGS[name]])) as Pick<
    SharedFlags,
    Name
  >;
}

/** The flags that select the format of the output. */
export const OUTPUT = shared("output", "o");

/** The flags of every command that asks a daemon. */
export const ASKING = {
  ...shared("server", "cluster", "ca-file", "token-file", "timeout"),
  ...OUTPUT,
};

/** The flag of every command that refuses a known mistake in a file. */
export const FORCING = {
  force: {
    field: "forces",
    brief: "accept a known mistake",
    on: true,
    meaning: "Accept the known mistakes, such as a file that cron ignores, and print each one. " +
      "`apply` and `schedule add` then also change a schedule that a deploy is testing.",
  },
} as const;

/** The flags of every command that reads check files. */
export const READING = shared("file", "format", "var", "vars", "vars-inline");
