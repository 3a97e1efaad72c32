/**
 * The settings of `gossipcheckd`. To add one, add an entry: its type in `DaemonSettings`, its flag,
 * its variable, its key in files, its help and its reference in docs/ come from the entry.
 * @module
 */
import { formatDuration } from "../base/duration.ts";
import { UsageError } from "../base/errors.ts";
import {
  ADVERTISE_INTERVAL_DEFAULT_MS,
  DEFAULT_CLIENT_PORT,
  DEFAULT_NODE_PORT,
  GOSSIP_GROUP_DEFAULT,
  GOSSIP_GROUP_MAX,
  META_MAX_BYTES,
  PARALLEL_PER_CORE,
  STORE_DEFAULT_BYTES,
} from "../base/limits.ts";
import { SECRETS_DIRECTORY } from "../base/secret_paths.ts";
import type { LogLevel } from "../runtime/runtime.ts";
import {
  DIRECTORY,
  DIRECTORY_OR_NONE,
  durationBetween,
  durationOrNever,
  FILE,
  integerBetween,
  LABEL,
  LISTEN_ADDRESS,
  NODE_NAME_SETTING,
  oneOf,
  PEER_LIST,
  REMOTE_ADDRESS,
  secretText,
  SIZE,
  TAGS,
  VARIABLE_NAMES,
  wordList,
} from "./value_kinds.ts";
import { ACCESS_SETTINGS } from "./access_settings.ts";
import type { FlagTable, ValueKind } from "./flag_table.ts";
import { HTTP_SETTINGS } from "./http_settings.ts";
import { NOTIFY_SETTINGS } from "./notify_settings.ts";
import { bytesText } from "../base/byte_size.ts";

/** Where the configuration is, unless `-config` says otherwise. */
export const DEFAULT_CONFIG_FOLDER = "/etc/gossipcheck";
/** The configuration that `init` and `join` write. */
export const CLUSTER_FILE = `${DEFAULT_CONFIG_FOLDER}/config.d/cluster.yaml`;

const KEPT = durationOrNever({ least: 60_000, most: 365 * 24 * 3_600_000 });
const FORGET_AFTER: ValueKind<number> = {
  ...KEPT,
  parse: (text, earlier) => KEPT.parse(text, earlier) || Infinity,
};

/** The id of a cluster: 16 hexadecimal digits. */
export const CLUSTER_ID: ValueKind<string> = {
  placeholder: "ID",
  parse: (text) => {
    if (/^[0-9a-f]{16}$/.test(text)) return text;
    throw new UsageError(`bad id ${JSON.stringify(text)}: expected 16 hexadecimal digits`);
  },
};

const LOG_LEVELS: readonly LogLevel[] = ["debug", "info", "warn", "error"];

/** The settings of `gossipcheckd` by the name of their flag, in the order of help. */
export const DAEMON_SETTINGS = {
  config: {
    field: "config",
    value: FILE,
    only: "flag or variable",
    unset: `${DEFAULT_CONFIG_FOLDER}, if it exists`,
    meaning: "Configuration file in YAML, TOML or JSON, whose keys are the names of these flags; " +
      "or a folder, of which config.yaml and the files in config.d are read; or none. A flag wins " +
      "over its variable, such as GOSSIPCHECK_LOG_LEVEL, and that over a file.",
  },
  "check-config": {
    field: "checkConfig",
    on: true,
    only: "flag",
    meaning: "Check the settings and the files that they name, print each setting with its value " +
      "and its source, without secrets, and exit.",
  },
  bind: {
    field: "bind",
    value: LISTEN_ADDRESS,
    default: `:${DEFAULT_NODE_PORT}`,
    meaning:
      "Address to listen on for other members, UDP and TCP on the same port. An empty host " +
      "means all interfaces, of IPv4 and IPv6; IPv6 is written in brackets, as in [::1]:2000.",
  },
  advertise: {
    field: "advertise",
    value: REMOTE_ADDRESS,
    unset:
      "the address of -bind; if that is all interfaces, the address of the interface that has " +
      "the default route, or else the first private address of this host, or its first one that is " +
      "not loopback",
    meaning:
      "Address that other members use to reach this member. Without the flag, a member that listens " +
      "on all interfaces notices if its host loses the address, and publishes the new one.",
  },
  "cli-bind": {
    field: "clientBind",
    value: LISTEN_ADDRESS,
    default: `127.0.0.1:${DEFAULT_CLIENT_PORT}`,
    meaning: "Address to listen on for gcheck, TCP.",
  },
  "no-cli": {
    field: "clientBind",
    on: undefined,
    meaning: "Do not listen for gcheck.",
  },
  "gossip-group": {
    field: "gossipGroup",
    value: integerBetween({ least: 1, most: GOSSIP_GROUP_MAX }),
    default: String(GOSSIP_GROUP_DEFAULT),
    meaning: "Fan-out: the number of peers that a member passes a batch on to.",
    tradeOff: "With a higher value a batch reaches all members in fewer steps, and a member that " +
      "passes on a large one sends more; every member gets it once either way.",
  },
  peers: {
    field: "peers",
    value: PEER_LIST,
    default: "",
    meaning: "Members to join through, separated by commas. One without a port uses the port of " +
      "-bind. Names are resolved, all their addresses are tried, and failures are retried. A name " +
      "is looked up again until it was reached, and again if all other members are lost. " +
      "srv:NAME stands for the SRV records of a name and file:/PATH for the lines of a file; both " +
      "are read again as they change.",
  },
  name: {
    field: "name",
    value: NODE_NAME_SETTING,
    unset: `the host name, followed by :PORT if the port is not ${DEFAULT_NODE_PORT}`,
    meaning: "Name of this member, unique in the cluster.",
  },
  tags: {
    field: "tags",
    value: TAGS,
    default: "",
    meaning: "Tags of this member, which all members see. They must fit in the " +
      `${META_MAX_BYTES} bytes of a member's metadata. gcheck tags overrides single ones.`,
  },
  "forget-after": {
    field: "forgetAfterMs",
    value: FORGET_AFTER,
    unset: "24h",
    meaning:
      "How long this member lists a member that is failed or has left. After that the member " +
      "no longer counts in batches or in the status, and its alerts end. Give all members the same.",
    tradeOff: "With never, a failure stays visible until gcheck forget; a shorter time suits " +
      "machines that come and go.",
  },
  ephemeral: {
    field: "ephemeral",
    on: true,
    meaning: "For autoscaling: the member runs no batch from before its first start, is " +
      "forgotten without an alert when it stops, and is no arbiter while other members can be.",
  },
  "advertise-interval": {
    field: "advertiseIntervalMs",
    value: durationBetween({ least: 10, most: 24 * 3_600_000 }),
    default: formatDuration(ADVERTISE_INTERVAL_DEFAULT_MS),
    meaning:
      "Period of anti-entropy, in which a member compares its batches with those of another " +
      "one, and both fetch what they lack.",
    tradeOff: "A shorter period brings a batch sooner to members that missed the burst and the " +
      "notices of the next ten seconds; a longer one saves a little traffic.",
  },
  encrypt: {
    field: "encryptionKey",
    value: secretText({ placeholder: "BASE64" }),
    unset: "none",
    meaning:
      "Cluster key, 16, 24 or 32 bytes in base64. It encrypts all traffic between members; " +
      "traffic from members without it is dropped. Every user of this host can see it in the process " +
      "list: prefer -keyring-file.",
  },
  "keyring-file": {
    field: "keyringFile",
    value: FILE,
    unset: "none",
    meaning: "File with the cluster keys: the output of gcheck keygen, or a JSON array of base64 " +
      "strings, as in Serf's keyring file. The first key encrypts, every key decrypts. The file " +
      "must be readable by its owner only, unless it is on a read-only mount.",
  },
  plaintext: {
    field: "plaintext",
    value: oneOf(["refuse", "accept", "send"], { placeholder: "MODE" }),
    default: "refuse",
    meaning:
      "With a cluster key: what to do with traffic that is not encrypted. refuse drops it; " +
      "accept accepts it and encrypts what this member sends; send also sends without encryption. " +
      "For turning encryption on in a running cluster; until it is refused, the member treats the " +
      "network as if it had no key.",
  },
  label: {
    field: "label",
    value: LABEL,
    default: "",
    meaning: "Label of the cluster: traffic with another label is dropped. Not a secret.",
  },
  "cluster-id": {
    field: "clusterId",
    value: CLUSTER_ID,
    unset: "the member learns it from the members",
    meaning:
      "Id of the cluster, 16 hexadecimal digits, as gcheck init makes it. The member shares " +
      "its state only with members of that cluster, and sets the state of another one aside.",
  },
  "cluster-name": {
    field: "clusterName",
    value: NODE_NAME_SETTING,
    unset: "the first 8 digits of the cluster's id",
    meaning: "Name of the cluster in notifications, such as production. Give all members the same.",
  },
  "state-dir": {
    field: "stateDirectory",
    value: DIRECTORY_OR_NONE,
    unset: "/var/lib/gossipcheck as root, else $XDG_STATE_HOME/gossipcheck, else " +
      "~/.local/state/gossipcheck",
    meaning:
      "Directory for the member's state, in a subdirectory named after the member: batches " +
      "that it ran, results not yet delivered, members that it knew. After a restart, no result " +
      "is lost and nothing runs twice. The word none keeps the state in memory only.",
  },
  "restore-cluster": {
    field: "restoreCluster",
    value: CLUSTER_ID,
    only: "flag or variable",
    unset: "none",
    meaning:
      "Bring back the state of the cluster with this id, which the member has set aside when " +
      "it found itself in another cluster (state_set_aside in the log). Give it once.",
  },
  "state-moved": {
    field: "stateMoved",
    only: "flag or variable",
    on: true,
    meaning: "Use the state in -state-dir although another machine wrote it, or although it is a " +
      "copy: for a disk that was moved to new hardware. Needed once. Give it only if the original is " +
      "not used any more: two members with the same state may both run a batch unless they can reach " +
      "each other.",
  },
  "max-parallel": {
    field: "maxParallel",
    value: integerBetween({ least: 1, most: 10_000 }),
    unset: `${PARALLEL_PER_CORE} per processor`,
    meaning: "Maximum number of checks that run at once, and of actions; the others wait in a " +
      "queue. An action that hangs holds up no checks. Each schedule, and all batches together, " +
      "may run one check beyond that number, so checks that hang starve no other schedule.",
    tradeOff: "A higher value finishes large batches sooner, for more load on this host.",
  },
  "max-store-size": {
    field: "maxStoreBytes",
    value: SIZE,
    unset: bytesText(STORE_DEFAULT_BYTES),
    meaning: "Most that the state directory holds of the large files and folders of copy, " +
      "file_equals and directory_equals.",
    tradeOff: "A higher value allows larger ones, and keeps more of what may be sent again.",
  },
  "token-file": {
    field: "tokenFile",
    value: FILE,
    unset: "the file token in the member's state directory, created at the first start",
    meaning:
      "File with the token that gcheck must know, 64 hex digits. The file must be readable " +
      "by its owner only, unless it is on a read-only mount.",
  },
  ...ACCESS_SETTINGS,
  insecure: {
    field: "insecure",
    on: true,
    meaning:
      "Allow actions of other members without a cluster key, and gcheck without a token, on " +
      "every address: anyone who can reach the port can run any command on this host.",
  },
  "trusted-keys": {
    field: "trustedKeysFile",
    value: FILE,
    unset: "none: batches need no signature",
    meaning: "File with public keys: only batches signed by one of them are run and forwarded. " +
      "One key per line, NAME ssh-ed25519 BASE64, as in ssh's allowed signers file, or the line " +
      "of a .pub file. SIGHUP reloads it.",
  },
  "allow-member-lists": {
    field: "allowsMemberLists",
    on: true,
    meaning: "With -trusted-keys: templates may list members, although no signature covers " +
      "their names, addresses and tags.",
  },
  "no-actions": {
    field: "noActions",
    on: true,
    meaning: "Run checks but no actions; results show each action as refused.",
  },
  "allow-actions": {
    field: "allowActionsFile",
    value: FILE,
    unset: "none: every command is allowed",
    meaning: "File with the commands that actions may run, one per line; a command must be equal " +
      "to a whole line.",
  },
  "allow-commands": {
    field: "allowCommandsFile",
    value: FILE,
    unset: "none: they may run what actions may",
    meaning: "File with the commands that checks of type command may run, as in -allow-actions; " +
      "they run also with -no-actions.",
  },
  "exact-commands": {
    field: "exactCommands",
    on: true,
    meaning: "With -allow-commands or -allow-actions: a check may set environment, directory or " +
      "user only as the line of its command says. Without it, a sender can run other programs " +
      "through an allowed command, as by its PATH.",
  },
  "action-env": {
    field: "actionVariables",
    value: VARIABLE_NAMES,
    default: "",
    meaning:
      "Variables of the daemon's environment that actions get as well, by name. By default " +
      "an action gets only PATH, HOME, LANG and those that begin with GOSSIPCHECK_.",
  },
  "check-env": {
    field: "checkVariables",
    value: VARIABLE_NAMES,
    default: "",
    meaning:
      "Variables of the daemon's environment that check files may use, as {{env.NAME}}. Anyone " +
      "who can send checks, other than with check rights, can read them.",
  },
  "secrets-dir": {
    field: "secretsDirectory",
    value: DIRECTORY,
    default: SECRETS_DIRECTORY,
    meaning:
      "Directory whose file NAME check files may use as {{secrets.NAME}}. Results and logs " +
      "show that name in place of the value. The credentials of the systemd unit count too.",
  },
  checks: {
    field: "checkTypes",
    value: wordList({ placeholder: "TYPE,…" }),
    unset: "all",
    meaning: "Check types that this member runs, separated by commas.",
  },
  ...NOTIFY_SETTINGS,
  ...HTTP_SETTINGS,
  "log-level": {
    field: "logLevel",
    value: oneOf(LOG_LEVELS, { placeholder: "LEVEL" }),
    default: "info",
    meaning: `Minimum level of the log on stderr: ${LOG_LEVELS.join(", ")}.`,
  },
  "log-format": {
    field: "logFormat",
    value: oneOf(["text", "json"], { placeholder: "FORMAT" }),
    default: "text",
    meaning: "Format of the log: text, or json for one JSON object per line.",
  },
} as const satisfies FlagTable;
