/**
 * The settings of `gossipcheckd`. To add one, add an entry: its type in `DaemonSettings`, its flag,
 * its variable, its key in files, its help and its reference in docs/ come from the entry.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";
import {
  ADVERTISE_INTERVAL_DEFAULT_MS,
  DEFAULT_CLIENT_PORT,
  DEFAULT_NODE_PORT,
  GOSSIP_GROUP_DEFAULT,
  GOSSIP_GROUP_MAX,
  META_MAX_BYTES,
  PARALLEL_PER_CORE,
  SPARE_BATCH_SLOTS,
  STORE_DEFAULT_BYTES,
} from "../../base/limits.ts";
import { SECRETS_DIRECTORY } from "../../base/secret_paths.ts";
import type { LogLevel } from "../../base/platform/runtime.ts";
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
} from "../../base/flags/value_kinds.ts";
import { ACCESS_SETTINGS } from "./access_settings.ts";
import type { FlagTable, ValueKind } from "../../base/flags/flag_table.ts";
import { HTTP_SETTINGS } from "./http_settings.ts";
import { NOTIFY_SETTINGS } from "./notify_settings.ts";
import { bytesText } from "../../base/byte_size.ts";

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
    meaning: "The configuration file, in YAML, TOML or JSON. Its keys are the names of these " +
      "flags. If you give a directory, the daemon reads `config.yaml` and the files in " +
      "`config.d` there. If you give `none`, it reads no file. A flag overrides its environment " +
      "variable, such as GOSSIPCHECK_LOG_LEVEL, and an environment variable overrides a file.",
  },
  "check-config": {
    field: "checkConfig",
    on: true,
    only: "flag",
    meaning: "Validate the settings and the files that they refer to, and exit. The daemon " +
      "prints each setting with its value and where that value came from, but hides secrets.",
  },
  bind: {
    field: "bind",
    knownAs: ["listen", "port"],
    value: LISTEN_ADDRESS,
    default: `:${DEFAULT_NODE_PORT}`,
    meaning: "The address on which to listen for other members. UDP and TCP use the same port. " +
      "An empty host means all IPv4 and IPv6 interfaces. Write an IPv6 address in brackets, as " +
      "in `[::1]:2000`.",
  },
  advertise: {
    field: "advertise",
    value: REMOTE_ADDRESS,
    unset: "the address in -bind",
    meaning: "The address that other members use to reach this member. If you do not give this " +
      "flag and -bind means all interfaces, the daemon picks the first of the following " +
      "addresses that exists. It also detects when the host's address changes, and tells the " +
      "other members.\n" +
      "- The address of the interface that has the default route.\n" +
      "- The first private address of this host.\n" +
      "- The first address of this host that is not a loopback address.",
  },
  "cli-bind": {
    field: "clientBind",
    knownAs: ["rpc-addr", "client"],
    value: LISTEN_ADDRESS,
    default: `127.0.0.1:${DEFAULT_CLIENT_PORT}`,
    meaning: "The TCP address on which to listen for gcheck.",
  },
  "no-cli": {
    field: "clientBind",
    on: undefined,
    meaning: "Do not listen for gcheck.",
  },
  "gossip-group": {
    field: "gossipGroup",
    knownAs: ["fanout"],
    value: integerBetween({ least: 1, most: GOSSIP_GROUP_MAX }),
    default: String(GOSSIP_GROUP_DEFAULT),
    meaning: "Fan-out: the number of peers to which a member forwards a batch.",
    tradeOff: "With a higher value, a batch reaches all members in fewer hops, but each " +
      "forwarding member sends more data. With any value, each member receives the batch only " +
      "once.",
  },
  peers: {
    field: "peers",
    knownAs: ["join", "retry-join", "seed", "seeds"],
    value: PEER_LIST,
    default: "",
    meaning: "Existing members to contact in order to join the cluster, separated by commas. The " +
      "default port is the port of -bind. An entry has one of these forms:\n" +
      "- A host name or an address. The daemon tries every address of a name, and retries until " +
      "it reaches one. It resolves the name again for each retry, and also if it later loses " +
      "contact with all other members.\n" +
      "- `srv:NAME` uses the SRV records of that name, and follows changes to them.\n" +
      "- `file:/PATH` uses the lines of that file, and follows changes to them.",
  },
  name: {
    field: "name",
    knownAs: ["node", "node-name"],
    value: NODE_NAME_SETTING,
    unset: `the host name, followed by :PORT if the port is not ${DEFAULT_NODE_PORT}`,
    meaning: "Name of this member, unique in the cluster.",
  },
  tags: {
    field: "tags",
    value: TAGS,
    default: "",
    meaning: "The tags (labels) of this member, which all members can see. They must fit in the " +
      `${META_MAX_BYTES} bytes of metadata that a member publishes. \`gcheck tags\` can override ` +
      "individual tags.",
  },
  "forget-after": {
    field: "forgetAfterMs",
    value: FORGET_AFTER,
    unset: "never",
    meaning: "How long to keep listing another member after it has failed or left. After this " +
      "time, that member is forgotten: it no longer counts in batches or in the status, and its " +
      "alerts are resolved. Use the same value on all members.",
    tradeOff:
      "A dead server then ends its own alert. For short-lived machines, prefer `-ephemeral`.",
  },
  ephemeral: {
    field: "ephemeral",
    on: true,
    meaning: "Mark this member as autoscaled. " +
      "When the member stops, the cluster forgets it without an " +
      "alert. An ephemeral member is chosen as a voter (arbiter) for a schedule only if no other " +
      "members are available.",
  },
  "advertise-interval": {
    field: "advertiseIntervalMs",
    value: durationBetween({ least: 10, most: 24 * 3_600_000 }),
    default: formatDuration(ADVERTISE_INTERVAL_DEFAULT_MS),
    meaning: "How often a member compares its list of batches with the list of another member, " +
      "so that each can fetch the batches that it is missing (anti-entropy).",
    tradeOff: "Normally, a member receives a new batch at once, or learns of it from the " +
      "announcements that follow for ten seconds. The comparison matters only if a member has " +
      "missed all of these messages. With a shorter interval, a member gets a missed batch " +
      "sooner. A longer interval saves a little traffic.",
  },
  encrypt: {
    field: "encryptionKey",
    value: secretText({ placeholder: "BASE64" }),
    unset: "none",
    meaning: "The cluster key, as 16, 24 or 32 bytes in base64. It encrypts all traffic between " +
      "members, and traffic from members without the key is dropped. Every user of this host can " +
      "see a flag in the process list, so prefer -keyring-file.",
  },
  "keyring-file": {
    field: "keyringFile",
    knownAs: ["key", "key-file", "keyfile"],
    value: FILE,
    unset: "none",
    meaning: "The file with the cluster keys. It contains either the output of `gcheck keygen`, " +
      "or a JSON array of base64 strings, like a keyring file of Serf. The daemon encrypts with " +
      "the first key, and can decrypt with any of the keys. The file must be readable only by " +
      "its owner, or else be on a read-only mount.",
  },
  plaintext: {
    field: "plaintext",
    value: oneOf(["refuse", "accept", "send"], { placeholder: "MODE" }),
    default: "refuse",
    meaning: "How a member that has a cluster key handles unencrypted traffic. Use this flag to " +
      "turn on encryption in a running cluster. In the modes `accept` and `send`, the member " +
      "treats the network as untrusted, as if it had no key.\n" +
      "- `refuse` drops unencrypted traffic.\n" +
      "- `accept` accepts unencrypted traffic, but encrypts what this member sends.\n" +
      "- `send` accepts unencrypted traffic, and also sends without encryption.",
  },
  label: {
    field: "label",
    value: LABEL,
    default: "",
    meaning: "A label that keeps this cluster apart from others on the same network. Traffic " +
      "with a different label is dropped. The label is not a secret.",
  },
  "cluster-id": {
    field: "clusterId",
    value: CLUSTER_ID,
    unset: "learned from the other members",
    meaning: "The id of the cluster, which `gcheck init` generates as 16 hexadecimal digits. The " +
      "member shares its state only with members of that cluster. If the member's state " +
      "directory contains state from a different cluster, the member archives the old state (see " +
      "-restore-cluster). Without this setting, a member that has state refuses to start with " +
      "another label, or with a keyring that shares no key with the previous one.",
  },
  "cluster-name": {
    field: "clusterName",
    value: NODE_NAME_SETTING,
    unset: "the first 8 digits of the cluster's id",
    meaning: "Name of the cluster in notifications, such as production. Use the same name on all " +
      "members.",
  },
  "state-dir": {
    field: "stateDirectory",
    knownAs: ["data-dir"],
    value: DIRECTORY_OR_NONE,
    unset: "`/var/lib/gossipcheck` for root. For other users, `$XDG_STATE_HOME/gossipcheck`, or " +
      "`~/.local/state/gossipcheck` if that variable is not set",
    meaning: "The directory in which the member stores its state, in a subdirectory with the " +
      "member's name. The state includes the batches that the member has run, the results that " +
      "it has not delivered yet, and the members that it knows. With this state, a restart loses " +
      "no result and runs nothing twice. If you give `none`, the state is kept in memory only.",
  },
  "restore-cluster": {
    field: "restoreCluster",
    value: CLUSTER_ID,
    only: "flag or variable",
    unset: "none",
    meaning: "Restore the archived state of the cluster with this id. A member archives its " +
      "state when it starts in a different cluster, and logs `state_set_aside`. " +
      "You need this flag for one start only.",
  },
  "state-moved": {
    field: "stateMoved",
    only: "flag or variable",
    on: true,
    meaning: "Use the state in -state-dir even if another machine wrote it or it is a copy, for " +
      "example after you have moved a disk to new hardware. You need this flag for one start " +
      "only. Make sure that the original machine no longer uses the state: if two members with " +
      "the same state cannot reach each other, both may run the same batch.",
  },
  "max-parallel": {
    field: "maxParallel",
    value: integerBetween({ least: 1, most: 10_000 }),
    unset: `${PARALLEL_PER_CORE} per CPU`,
    meaning: "The maximum number of checks that run at once. Further checks wait in a queue. " +
      "Actions have a separate limit of the same size, so a hanging action does not delay " +
      "checks. Even if hanging checks have used up the limit, each schedule may still run one " +
      "check, so that no schedule starves. Batches share the limit equally, and up to " +
      `${SPARE_BATCH_SLOTS} batches that have no check running may each run one beyond it.`,
    tradeOff: "A higher value finishes large batches sooner, but puts more load on this host.",
  },
  "max-store-size": {
    field: "maxStoreBytes",
    value: SIZE,
    unset: bytesText(STORE_DEFAULT_BYTES),
    meaning: "The maximum size of the artifact cache in the state directory. This cache stores " +
      "the large files and folders of `gcheck copy`, `file_equals` and `directory_equals`.",
    tradeOff: "A higher value allows larger artifacts, and caches more of them for reuse.",
  },
  "token-file": {
    field: "tokenFile",
    value: FILE,
    unset: "the file `token` in the member's state directory, which is created at the first start",
    meaning: "The file with the daemon's own access token for gcheck, as 64 hexadecimal digits. " +
      "The file must be readable only by its owner, or else be on a read-only mount.",
  },
  ...ACCESS_SETTINGS,
  insecure: {
    field: "insecure",
    on: true,
    meaning: "Trust other hosts and accounts: their members even without a cluster key, and " +
      "their gcheck even without a token. Anyone who can " +
      "reach its ports can then run any command on this host.",
  },
  "trusted-keys": {
    field: "trustedKeysFile",
    restricts: true,
    value: FILE,
    unset: "none, so batches need no signature",
    meaning: "A file with public keys. The member then runs and forwards a batch only if it is " +
      "signed with one of these keys. Each line has one key, either in the form `NAME " +
      "ssh-ed25519 BASE64` of an SSH allowed signers file, or as copied from a `.pub` file. " +
      "SIGHUP applies this setting, and reloads the file.",
  },
  "allow-member-lists": {
    field: "allowsMemberLists",
    on: true,
    meaning: "With -trusted-keys: allow templates to loop over the members of the cluster. By " +
      "default this is refused, because the names, addresses and tags of members are not signed.",
  },
  "no-actions": {
    field: "noActions",
    restricts: true,
    on: true,
    meaning: "Run checks, but no actions. The results show each action as refused.",
  },
  "allow-actions": {
    field: "allowActionsFile",
    restricts: true,
    value: FILE,
    unset: "none, so every command is allowed",
    meaning: "File with the commands that actions may run, one per line. A command must match a " +
      "whole line exactly.",
  },
  "allow-commands": {
    field: "allowCommandsFile",
    restricts: true,
    value: FILE,
    unset: "none, so these checks may run the same commands as actions",
    meaning: "File with the commands that checks of type `command` may run, in the same format " +
      "as for -allow-actions. These commands run even with -no-actions.",
  },
  "exact-commands": {
    field: "exactCommands",
    on: true,
    off: false,
    isOnByDefault: true,
    meaning: "With -allow-commands or -allow-actions: also restrict the `environment`, " +
      "`directory` and `user` with which an allowed command runs. A check that sets any of these " +
      "fields then needs a line `with:DIGEST COMMAND` in the file, where DIGEST is a checksum of " +
      "their values. When the member refuses a check, the result shows the digest to use. " +
      "With `-exact-commands=false`, anyone who can send checks can run other programs through an allowed " +
      "command, for example by changing its PATH.",
  },
  "action-env": {
    field: "actionVariables",
    value: VARIABLE_NAMES,
    default: "",
    meaning: "Names of the daemon's environment variables to pass to actions. By default, an " +
      "action gets only PATH, HOME, LANG and the variables that begin with GOSSIPCHECK_.",
  },
  "check-env": {
    field: "checkVariables",
    value: VARIABLE_NAMES,
    default: "",
    meaning: "Names of the daemon's environment variables that check files may use as " +
      "`{{env.NAME}}`. Anyone who can send checks can read these variables. The exception is a " +
      "token with only check permissions, which cannot read them.",
  },
  "secrets-dir": {
    field: "secretsDirectory",
    value: DIRECTORY,
    default: SECRETS_DIRECTORY,
    meaning: "The directory of local secrets, with one file for each. Check files can use the " +
      "content of the file NAME as `{{secrets.NAME}}`. Results and logs show `{{secrets.NAME}}` " +
      "instead of the value. If there is no file NAME, the daemon looks for a credential with " +
      "that name in its systemd unit (`LoadCredential=`).",
  },
  checks: {
    field: "checkTypes",
    restricts: true,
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
    meaning: "The format of the log: `text`, or `json` for one JSON object per line.",
  },
} as const satisfies FlagTable;
