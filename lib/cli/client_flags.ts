/**
 * The flags of `gcheck`. To add one, add an entry, and its name to the commands that use it: the
 * settings' type, parsing, help and the reference in docs/ come from it.
 * @module
 */
import { SECRETS_DIRECTORY } from "../base/secret_paths.ts";
import { formatDuration } from "../base/duration.ts";
import { limitedPatterns, parseNodePatterns } from "../model/node_patterns.ts";
import { parseExpression, withPlainSizes } from "../model/target_expression.ts";
import {
  ACTION_TIMEOUT_DEFAULT_MS,
  ACTION_TIMEOUT_MAX_MS,
  ACTIONS_EXPIRE_DEFAULT_MS,
  BATCH_EXPIRES_DEFAULT_MS,
  BATCH_EXPIRES_MAX_MS,
  BATCH_LINES_MAX,
  DEFAULT_CLIENT_PORT,
  DEFAULT_CLIENT_TLS_PORT,
  RESULTS_TIMEOUT_DEFAULT_MS,
  ROLLOUT_EXPIRES_DEFAULT_MS,
  STAGE_DELAY_MAX_MS,
} from "../base/limits.ts";
import { FORMAT_NAMES } from "../model/format_names.ts";
import { ROLES } from "../access/caller.ts";
import { UsageError } from "../base/errors.ts";
import { GUARD_MAX_MS, HEALTHY_TIMEOUT_MS } from "../model/guard.ts";
import type { RolloutOptions } from "../model/progress.ts";
import type { Target } from "../model/target.ts";
import {
  DIRECTORY,
  durationBetween,
  durationOrNever,
  FILE,
  INPUT_FILE,
  LABEL,
  NODE_NAME,
  oneOf,
  OUTPUT_FILE,
  REMOTE_ADDRESS,
  SIGNER_NAME,
  TAGS,
  VARIABLES,
} from "../config/value_kinds.ts";
import type { Flag, SettingsOf, ValueKind } from "../config/flag_table.ts";
import {
  AMOUNT,
  CLUSTER_NAME,
  FAILURE_LIMIT,
  SERVER_ADDRESS,
  STAGE_SIZES,
  TOKEN_PATHS,
} from "./flag_values.ts";
import { parseSince, type Since } from "../status/since.ts";
import { REPORT_FORMATS } from "../status/formats/registry.ts";
import { SCHEDULE_FLAGS, SILENCE_FLAGS } from "./watch_flags.ts";

/** The flags of `gcheck` by name, in the order of the reference. */
export type ClientFlagTable = Readonly<
  Record<
    string,
    Flag & {
      /** Whether commands that do not use the flag ignore it, so that a shell alias can include it. */
      readonly ignoredElsewhere?: true;
    }
  >
>;

const TARGET: ValueKind<string> = {
  placeholder: "CONDITIONS",
  parse: validTarget,
  join: (texts) => validTarget(texts.join(", ")),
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
const SINCE: ValueKind<Since> = { placeholder: "AGE|TIME", parse: parseSince };
const BATCH: ValueKind<string> = { placeholder: "ID", parse: (text) => text };
const OUTPUT: ValueKind<string> = oneOf(REPORT_FORMATS.map(({ name }) => name), {
  placeholder: "FORMAT",
});
const ACCOUNT = /^[^\s:{}-][^\s:{}]*$/;

function matching(placeholder: string, pattern: RegExp, expected: string): ValueKind<string> {
  return {
    placeholder,
    parse(text) {
      if (pattern.test(text)) return text;
      throw new UsageError(`bad value ${JSON.stringify(text)}: expected ${expected}`);
    },
  };
}

/** The conditions as they were typed. Regular expressions are compiled when the command runs. */
function validTarget(text: string): string {
  const where = withPlainSizes(text);
  parseExpression(where);
  return where.trim();
}

/** The flags of `gcheck`. */
export const CLIENT_FLAGS = {
  file: {
    field: "files",
    value: INPUT_FILES,
    unset: "none",
    meaning: "Check file in JSON, YAML or TOML, or a directory of them; - is stdin. It may be " +
      "a FIFO.",
    variants: {
      "add": { meaning: "The file to add to.", unset: "stdout" },
    },
  },
  format: {
    field: "format",
    value: oneOf(FORMAT_NAMES, { placeholder: "FORMAT" }),
    unset: "by the name of each file, or else by its content",
    meaning: `Format of the check files: ${FORMAT_NAMES.join(", ")}.`,
    variants: {
      "add": { unset: "that of -file, or else yaml" },
    },
  },
  var: {
    field: "variables",
    value: VARIABLES,
    unset: "none",
    meaning:
      "Variable of the check files, {{vars.NAME}} there. It replaces the one of a -vars file.",
  },
  vars: {
    field: "variableFiles",
    value: INPUT_FILES,
    unset: "none",
    meaning:
      "File with variables of the check files, in JSON, YAML or TOML; - is stdin. Those of a " +
      "later file replace those of an earlier one.",
  },
  "vars-inline": {
    field: "inlineVariables",
    value: OBJECTS,
    unset: "none",
    meaning: 'Variables with their types, in JSON or YAML: \'{"tls": false, "port": 80}\'. They ' +
      "replace those of -vars files, and -var replaces them.",
  },
  "retry-timeout": {
    field: "retryTimeoutMs",
    value: durationBetween({ least: 0, most: 24 * 3_600_000 }),
    default: "0",
    meaning: "Run all checks again until they succeed or this time is over; 0 runs them once. " +
      "Only the results of the last attempt are printed.",
  },
  sleep: {
    field: "sleepMs",
    value: durationBetween({ least: 0, most: 24 * 3_600_000 }),
    default: "1s",
    meaning: "With -retry-timeout: the pause between two attempts.",
  },
  "secrets-dir": {
    field: "secretsDirectory",
    value: DIRECTORY,
    default: SECRETS_DIRECTORY,
    meaning: "Directory whose file NAME is the value of {{secrets.NAME}}.",
  },
  plugin: {
    field: "isPlugin",
    on: true,
    off: false,
    meaning: "The command is a plugin of Nagios: exit status 1 is a warning, 2 a failure.",
  },
  "kill-after": {
    field: "killAfterMs",
    value: durationBetween({ least: 1, most: ACTION_TIMEOUT_MAX_MS }),
    unset: `${
      formatDuration(ACTION_TIMEOUT_DEFAULT_MS)
    }, or shortly before a -timeout that is given`,
    meaning: "End the command after this time, with all that it started. Its output is kept.",
  },
  follow: {
    field: "follows",
    on: true,
    meaning: "Show the lines of the command as they come, each with its node.",
  },
  script: {
    field: "scriptFile",
    value: INPUT_FILE,
    unset: "none",
    meaning: "Local script to run, with the interpreter of its #! line or else /bin/sh; - is " +
      "stdin. The words after run are its arguments.",
  },
  stdin: {
    field: "sendsStdin",
    on: true,
    meaning: "Read stdin to its end, at most 4 MiB, and give it to the command on every member.",
  },
  "if-required": {
    field: "ifRequired",
    on: true,
    meaning: "Reboot only the members on which the check reboot_required fails.",
  },
  "boot-timeout": {
    field: "bootTimeoutMs",
    value: durationBetween({ least: 1_000, most: ACTION_TIMEOUT_MAX_MS }),
    default: "10m",
    meaning: "How long a member may take to reboot, until its daemon is back; then it has failed.",
  },
  command: {
    field: "rebootCommand",
    value: matching("COMMAND", /\S/, "a shell command"),
    default: "reboot",
    meaning: "The shell command that reboots a member, such as 'systemctl kexec'.",
  },
  mode: {
    field: "mode",
    value: matching("MODE", /^0?[0-7]{3,4}$/, "an octal mode such as 644"),
    unset: "that of the file that is replaced, or else that of the source without write " +
      "permission for group and others",
    meaning: "Permissions of the copy, in octal.",
  },
  owner: {
    field: "owner",
    value: matching("USER", ACCOUNT, "the name or id of a user; -group sets the group"),
    unset: "that of the file that is replaced, or else the daemon's user",
    meaning: "Owner of the copy: a name or an id on the member.",
  },
  group: {
    field: "group",
    value: matching("GROUP", ACCOUNT, "the name or id of a group"),
    unset: "that of the file that is replaced, or else that of any new file there",
    meaning: "Group of the copy: a name or an id on the member.",
  },
  server: {
    field: "server",
    value: SERVER_ADDRESS,
    default: `127.0.0.1:${DEFAULT_CLIENT_PORT}`,
    meaning:
      `Address of the daemon: its -cli-bind (port ${DEFAULT_CLIENT_PORT}), or after tls:// its ` +
      `-cli-tls-bind (port ${DEFAULT_CLIENT_TLS_PORT}). The variable GOSSIPCHECK_SERVER replaces the default.`,
    ignoredElsewhere: true,
  },
  cluster: {
    field: "cluster",
    value: CLUSTER_NAME,
    unset: "the one in the variable GOSSIPCHECK_CLUSTER, unless -server is given",
    meaning: "Take -server, -ca-file, -token-file and -sign from the file " +
      "~/.config/gossipcheck/clusters/NAME.yaml. A flag wins over the file.",
    ignoredElsewhere: true,
  },
  "ca-file": {
    field: "caFile",
    value: FILE,
    unset: "the CAs of this host",
    meaning: "For -server tls://HOST: file with the certificate in PEM of the daemon's CA, or of " +
      "the daemon itself.",
    ignoredElsewhere: true,
  },
  "token-file": {
    field: "tokenFile",
    value: FILE,
    unset: "the file in the environment variable GOSSIPCHECK_TOKEN, or else the file that the " +
      "daemon names",
    meaning: "File with a token from token create, or with the daemon's own.",
    ignoredElsewhere: true,
  },
  timeout: {
    field: "timeoutMs",
    value: durationBetween({ least: 1, most: 7 * 24 * 3_600_000 }),
    default: formatDuration(RESULTS_TIMEOUT_DEFAULT_MS),
    meaning: "How long to wait for the daemon's answer.",
    ignoredElsewhere: true,
    variants: {
      "check, run, copy, reboot": {
        meaning: "How long to wait for results; the batch continues after that. Unless it is " +
          "given, gcheck waits on while members run the batch, as long as its own limits " +
          "allow.",
      },
      "keys, tags": { meaning: "How long to wait for results." },
      "results": {
        meaning: "How long to wait for the daemon's answer and, if it is given with an ID, for " +
          "missing results.",
      },
      "join": { meaning: "How long to wait until the node has joined." },
    },
  },
  "dry-run": {
    field: "dryRun",
    on: true,
    off: false,
    meaning: "Start no action, and for run not the command: show which members are meant, " +
      "which actions would run, and what the policy of each node would refuse. Checks " +
      "run, all at once.",
    variants: {
      "schedule, apply": { meaning: "Only show the difference." },
    },
  },
  "no-wait": {
    field: "wait",
    on: false,
    off: true,
    meaning: "Print the id of the batch and do not wait for results. The exit status is 3 if a " +
      "member is failed or suspect.",
  },
  target: {
    field: "where",
    value: TARGET,
    unset: "all members",
    meaning: "Only members whose tags and facts meet the conditions, such as role=web, zone!=b " +
      "or 'os=debian, memory>=4G, not (zone=a or zone=b)'. gcheck facts shows the " +
      "facts.",
    variants: {
      "maintenance": { unset: "the daemon's node" },
    },
  },
  nodes: {
    field: "targetNodes",
    value: NODES,
    unset: "all members",
    meaning: "Only members with these names, as in the lists that gcheck prints: * stands for " +
      "any characters, ? for any one, and web-[08-10,12] for web-08, web-09, web-10 and " +
      "web-12. With -target, both must match.",
    variants: {
      "maintenance, tags": { unset: "the daemon's node" },
    },
  },
  since: {
    field: "since",
    value: SINCE,
    unset: `the newest ${BATCH_LINES_MAX} batches`,
    meaning: "List only what has happened since then: an age such as 90m or 7d, or a time such " +
      "as 2025-01-31 or 2025-01-31T14:00, which is local unless it ends in Z or an " +
      "offset.",
    variants: {
      "history": { unset: "24h before -until" },
    },
  },
  until: {
    field: "until",
    value: SINCE,
    unset: "now",
    meaning: "List only the events before then: an age or a time, as in -since.",
  },
  timeline: {
    field: "timeline",
    on: true,
    meaning: "List batches and changes of schedules and silences in JSON too, as the text does. " +
      "These events have no check.",
  },
  watch: {
    field: "watch",
    on: true,
    meaning: "Show the status again whenever it changes, until Control-C; a terminal is redrawn.",
  },
  "failed-of": {
    field: "failedOf",
    value: BATCH,
    unset: "all members",
    meaning: "Only members that failed in an earlier batch, whose origin is alive: a " +
      "check failed, was a warning or could not be decided, or they refused the batch or were " +
      "unreached. Those that have not reported yet are left out and listed. With -target and " +
      "-nodes, all must match.",
  },
  "alive-only": {
    field: "aliveOnly",
    on: true,
    off: false,
    meaning: "Leave out the members that are failed or suspect now: they are listed, and do not " +
      "count as unreached. Those that return before the batch expires run it all the same.",
  },
  limit: {
    field: "limit",
    value: AMOUNT,
    unset: "no limit",
    meaning: "Only a random sample of the selected members: N members, or N percent.",
  },
  "batch-size": {
    field: "batchSize",
    value: STAGE_SIZES,
    unset: "all members at once; 1 with -healthy",
    meaning: "Roll out in stages of N members, or N percent of all, in random order. Of a list " +
      "such as 1,10%,50% the last size repeats. A stage starts when all members of the " +
      "one before have reported, refused or failed.",
    tradeOff: "Larger stages finish sooner; smaller ones break fewer members before the roll-out " +
      "stops.",
    variants: {
      "reboot": { unset: "1" },
      "schedule, apply": {
        meaning:
          "Try a new version in stages of N members, or N percent of all, and take it back " +
          "from all if it fails on a member. Of a list such as 1,10%,50% the last size " +
          "repeats.",
        unset: "all members at once",
      },
    },
  },
  "max-failures": {
    field: "maxFailures",
    value: FAILURE_LIMIT,
    default: "0",
    meaning: "With -batch-size: start no further stage if more members than this, or than this " +
      "share of all, were unreached, refused the batch, or have a check that failed or " +
      "was not decided; a warning does not count.",
    variants: {
      "schedule": {
        meaning: "Halt all repairs when repairs have failed on this many members.",
        unset: "never",
      },
    },
  },
  "stage-delay": {
    field: "stageDelayMs",
    value: durationBetween({ least: 0, most: STAGE_DELAY_MAX_MS }),
    unset: "none",
    meaning: "With -batch-size: the time between the end of a stage and the start of the next.",
  },
  healthy: {
    field: "healthy",
    value: { placeholder: "SCHEDULE", parse: (text: string) => text },
    unset: "none",
    meaning: "Roll out, by default one member at a time, and end a stage when its members have " +
      "passed a new run of this schedule. No stage starts that would take down the last healthy " +
      "member of a target of several.",
  },
  "healthy-timeout": {
    field: "healthyTimeoutMs",
    value: durationBetween({ least: 1_000, most: GUARD_MAX_MS }),
    unset: formatDuration(HEALTHY_TIMEOUT_MS),
    meaning: "With -healthy: a member has failed if it has not passed this long after its change.",
  },
  drain: {
    field: "drainMs",
    value: durationBetween({ least: 0, most: GUARD_MAX_MS }),
    unset: "none",
    meaning: "With -healthy: from this long before its change until it has passed, a member's " +
      "health routes answer 503, and its schedules neither alert nor repair. A member that fails " +
      "stays drained, and alerts.",
  },
  strict: {
    field: "strict",
    on: true,
    off: false,
    meaning: "Exit with status 1 also if a check was repaired. Stages continue after a repair.",
    variants: {
      "apply": { meaning: "With -dry-run: exit with status 1 if a schedule would change." },
    },
  },
  expires: {
    field: "expiresInMs",
    value: durationOrNever({ least: 1_000, most: BATCH_EXPIRES_MAX_MS }),
    unset: `${formatDuration(ROLLOUT_EXPIRES_DEFAULT_MS)} with -batch-size, ` +
      `${formatDuration(ACTIONS_EXPIRE_DEFAULT_MS)} for run, copy, tags and if a check has an ` +
      `action, else ${formatDuration(BATCH_EXPIRES_DEFAULT_MS)}`,
    meaning: "How long after it was sent a member may still start the batch.",
    tradeOff: "A longer time reaches members that return late; a shorter one keeps a new member " +
      "from running old batches.",
    variants: {
      "token": { meaning: "How long the token is valid.", unset: "never" },
    },
  },
  ...SCHEDULE_FLAGS,
  prune: {
    field: "prunes",
    on: true,
    meaning: "For apply: also remove the schedules that the file lacks.",
  },
  ...SILENCE_FLAGS,
  "node-name": {
    field: "nodeName",
    value: NODE_NAME,
    unset: "the host name",
    meaning: "For init and join: the name of this node, unique in the cluster.",
  },
  tags: {
    field: "nodeTags",
    value: TAGS,
    unset: "none",
    meaning: "For init and join: the tags of this node.",
  },
  advertise: {
    field: "advertise",
    value: REMOTE_ADDRESS,
    unset: "as for gossipcheckd",
    meaning: "For init and join: the address that other nodes use to reach this node.",
  },
  ephemeral: {
    field: "ephemeral",
    on: true,
    meaning: "For init and join: the host is autoscaled; see -ephemeral of gossipcheckd.",
  },
  label: {
    field: "label",
    value: LABEL,
    unset: "none",
    meaning: "For init: the label of the cluster.",
  },
  role: {
    field: "role",
    value: oneOf(ROLES, { placeholder: "ROLE" }),
    unset: "none",
    meaning: "For token create: metrics reads only /metrics and /sd; view reads; operator also " +
      "silences alerts, and pauses and runs schedules; check reads, and sends checks without " +
      "actions or commands; admin does all.",
  },
  paths: {
    field: "paths",
    value: TOKEN_PATHS,
    unset: "all but the daemons' own files",
    meaning: "For token create -role check: its checks may name only these files, and those in " +
      "these directories.",
  },
  "key-file": {
    field: "keyFile",
    value: INPUT_FILE,
    unset: "none",
    meaning: "File with a cluster key in base64; - is stdin. The file must be readable by its " +
      "owner only, unless it is on a read-only mount.",
  },
  sign: {
    field: "signKeyFile",
    value: { ...INPUT_FILE, placeholder: "KEYFILE" },
    unset: "none",
    meaning: "File with an Ed25519 key from keygen -sign or ssh-keygen, which signs the batch " +
      "or change: nodes with -trusted-keys accept only what one of these keys has " +
      "signed. For a .pub file, or a key with a passphrase, ssh-agent signs. The file " +
      "of a private key must be readable by its owner only, unless it is on a read-only " +
      "mount.",
  },
  out: {
    field: "outFile",
    value: OUTPUT_FILE,
    unset: "stdout",
    meaning: "File to create for the key of keygen, or for a new token, readable by its owner " +
      "only. An existing file is not overwritten.",
  },
  name: {
    field: "signerName",
    value: SIGNER_NAME,
    default: "operator",
    meaning: "For keygen -sign: the name of the key in results and audit logs.",
  },
  v: {
    field: "verbose",
    on: true,
    off: false,
    meaning: "For the format text: cut no names or reasons, and print the output of actions in " +
      "full.",
    ignoredElsewhere: true,
  },
  quiet: {
    field: "quiet",
    on: true,
    meaning: "Print no report if the exit status is 0, as for cron.",
  },
  output: {
    field: "output",
    value: OUTPUT,
    default: "text",
    meaning: `Format: ${
      REPORT_FORMATS.map(({ name, summary }) => `${name} (${summary})`).join(", ")
    }.`,
    ignoredElsewhere: true,
  },
  o: {
    field: "output",
    value: OUTPUT,
    unset: "text",
    meaning: "Short for -output.",
    ignoredElsewhere: true,
  },
} as const satisfies ClientFlagTable;

/** The flags as `keygen` parses them: `-sign` is a switch there. */
export const KEYGEN_FLAGS = {
  ...CLIENT_FLAGS,
  sign: {
    field: "signKeyFile",
    on: "",
    meaning: "Generate a key that signs batches, and print its line for -trusted-keys.",
  },
} as const satisfies ClientFlagTable;

/** The name of a flag, without its dash. */
export type FlagName = keyof typeof CLIENT_FLAGS;

/** The fields that the flags of `gcheck` fill: each comes from an entry of `CLIENT_FLAGS`. */
export type ClientFlagSettings = SettingsOf<typeof CLIENT_FLAGS>;

/** The fields that are combined into `target` and `rollout`. */
export type CombinedField = "where" | "targetNodes" | "batchSize" | "maxFailures" | "stageDelayMs";

/** The settings of `gcheck`: its command, its arguments and the values of its flags. */
export interface ClientSettings extends Omit<ClientFlagSettings, CombinedField> {
  /** Its name in the table of commands, also if an alias was typed. */
  readonly command: string;
  /** The id of a batch, a name, or the step of a command that has steps. */
  readonly argument?: string;
  /** The argument of a step, or the destination of `copy`. */
  readonly secondArgument?: string;
  /** For `run`: a shell command, or a program and its arguments. For `add`: a type and names. */
  readonly words?: readonly string[];
  /** True if `--` precedes the words: flags among them are then meant for their command. */
  readonly wordsAreVerbatim?: true;
  /** True if `-server` was given: it then wins over a variable and a cluster. */
  readonly namesServer?: true;
  /** Whether -timeout was given: `results ID` then waits for what is missing. */
  readonly waitsForMissing: boolean;
  /** For `schedule`: `-max-failures`, if it was given. */
  readonly haltAfter?: number;
  /** The members that run the batch. */
  readonly target: Target;
  /** Stages, and the failures that end the roll-out; absent if all members start at once. */
  readonly rollout?: RolloutOptions;
}
