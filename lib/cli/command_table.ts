/**
 * The commands of `gcheck`, for parsing and help. The flags of each are in `client_flags.ts`.
 * @module
 */
import type { CommandDefinition } from "../config/help.ts";
import { TOKEN_COMMAND } from "./access/token_flags.ts";
import { MEMBER_COMMANDS } from "./member_commands.ts";
import { SETUP_COMMANDS, type SetupCommand } from "./setup_flags.ts";

/** The name of a command. */
export type CommandName =
  | "check"
  | "run"
  | "copy"
  | "local-check"
  | "list-members"
  | "facts"
  | "forget"
  | "tags"
  | "results"
  | "cancel"
  | "pause"
  | "resume"
  | "schedule"
  | "status"
  | "history"
  | "ui"
  | "silence"
  | "notify"
  | "token"
  | "keys"
  | "keygen"
  | "validate"
  | "convert"
  | "add"
  | SetupCommand
  | "completion"
  | "help"
  | "version";

/** The commands other than `help` and `version`. */
export type WorkingCommand = Exclude<CommandName, "help" | "version">;

/** All commands by name, in the order of help. */
export const COMMANDS: Readonly<Record<CommandName, CommandDefinition>> = {
  check: {
    summary: "run checks on all members, wait, and show the results that are not pass",
    details: "Sends the file as one batch to the daemon, which spreads it to all members, or to " +
      "those that -target, -nodes and -limit select. Returns when all of them have reported, or " +
      "after -timeout; the batch continues then, and also after Control-C. Exit status: 0 all " +
      "checks passed on all members, 1 a check failed or could not be decided, or the batch was " +
      "stopped or cancelled before all had run it, 2 bad usage or file (nothing was sent), 3 a " +
      "member is failed or suspect or did not report, 4 no daemon.",
  },
  run: {
    summary: "run a command on all members, and show what it writes, equal outputs once",
    details: "One argument is a shell command; of several, nothing is expanded. Flags of gcheck " +
      "come before it. Without -v, an output is shown by its differences from that of most " +
      "members, if they are few. Nodes that restrict actions (-no-actions) refuse it. It is ended " +
      "after -kill-after. With -script, all arguments are those of the script. Exit status as for check; 1 also if it ended with another status " +
      "than 0 on a member.",
    argument: "COMMAND [ARGUMENT…]",
    takesWords: true,
  },
  copy: {
    summary: "put a local file of up to 4 MiB on all members",
    details: "DESTINATION is an absolute path or a directory, and may contain names such as " +
      "{{node.name}}; the SOURCE - is stdin. The file is replaced atomically, and not touched if it " +
      "is as it should be. -dry-run shows the differences. Nodes that restrict actions " +
      "(-no-actions) refuse it. Exit status as for check.",
    argument: "SOURCE DESTINATION",
    takesSecondArgument: true,
  },
  "local-check": {
    summary: "run checks on this host only, without actions or a daemon",
    details: "Shows the outcome of every check of the file. Exit status: 0 all checks passed, 1 " +
      "a check failed or could not be decided, 2 bad usage or file.",
  },
  "list-members": {
    summary: "show the members of the cluster as the daemon sees them",
    details: "For each member that -target and -nodes select: its name, address, state (alive, " +
      "suspect, left, failed), whether it runs gossipcheck and which version, and its tags. Exit " +
      "status: 0 they are shown, 2 bad usage or no member with a name of -nodes, 4 no daemon.",
  },
  facts: {
    summary: "show what the members say of their machines, each value once",
    details: "For the members that -target and -nodes select: operating system, architecture, " +
      "kernel, processors, memory and more, under the names that -target takes. Of members that are " +
      "not alive, the last known facts are shown. Exit status: as for list-members.",
  },
  ...MEMBER_COMMANDS,
  results: {
    summary: "list recent batches, or show the results of one",
    details: "Without an ID, lists the batches that the daemon knows: the command or the checks, " +
      "the sender, and the numbers of answers, failures and repairs. With an ID, or the first " +
      "characters of one that no other batch begins with, shows that batch as it stands, and the " +
      "members that are still to run it. With -timeout it waits that long for missing results. " +
      "Any daemon gets the results from the one that the batch was sent to; if that does not " +
      "answer, it shows its own part. Exit status as for check; 3 while members have not " +
      "reported yet, and for a part.",
    argument: "[ID]",
  },
  cancel: {
    summary: "stop a batch on every node: running actions are ended, no more are started",
    details: "ID is the id of a batch, or its first characters that no other batch begins with. " +
      "Any daemon that knows the batch can cancel it. Returns when that daemon has begun to send " +
      "the cancellation; members that return before the batch expires get it then. If all members " +
      "have reported, it says that the batch had ended. Exit status: " +
      "0 the cancellation is on its way, 2 no such batch, 4 no daemon.",
    argument: "ID",
  },
  schedule: {
    summary: "run checks and their repairs on the members at an interval, with no server",
    details: "add NAME with -file, and -every or -cron, makes every targeted member run the " +
      "checks, also one that joins later. Under an existing name it replaces the schedule and " +
      "shows the difference; the same schedule changes nothing. list and show read; pause stops " +
      "the runs; resume starts them again and releases all brakes; run runs once now; remove ends " +
      "the schedule. After pause or remove, /healthz/NAME answers with 503 on every node; " +
      "a silence holds only the repairs. Exit status: 0 all members have the change, 1 a member refuses it, 2 bad " +
      "usage or file (nothing was sent), 3 a member is unreached or too old, 4 no daemon.",
    argument: "add|list|show|pause|resume|run|remove [NAME]",
    takesSecondArgument: true,
  },
  pause: {
    summary: "start no further stage of a roll-out",
    details: "Members that are running finish; the others are skipped until resume. Exit " +
      "status: 0 it is paused, 2 no such roll-out or no further stage, 4 no daemon, or the one " +
      "that the batch was sent to does not answer.",
    argument: "ID",
  },
  resume: {
    summary: "continue a stopped or paused roll-out on the members that it skipped",
    details: "Members that have run the batch do not run it again, and the failures that stopped " +
      "the roll-out no longer count against -max-failures. Waits for the end of the roll-out and " +
      "shows the results of all its members. Exit status as for check.",
    argument: "ID",
  },
  status: {
    summary: "show what the schedules find failing: where, since when and why",
    details: "Any daemon answers for the whole cluster. A member that is failed, has left, is " +
      "overdue or is too old for schedules is named, with its last known state. -v shows passing " +
      "checks too. Exit status: 0 all checks pass on all members, 1 a check does not, 2 bad usage, " +
      "3 results of a member are missing or old, or there is no schedule, 4 no daemon.",
  },
  history: {
    summary: "show what has happened: changes of checks, repairs, members that failed or returned",
    details:
      "NAME is a check, a schedule, or SCHEDULE/CHECK. Each member keeps its own events for " +
      "30 days. -v shows the output of repairs. Exit status: 0 the events are shown, 2 bad usage, " +
      "3 those of a member are missing because it does not answer, 4 no daemon.",
    argument: "[NAME]",
  },
  ui: {
    summary: "print a link that logs in to the daemon's live page",
    details: "The daemon needs -http. The link works once, within 5 minutes, and its session has " +
      "the role of your token. Exit status: 0 the link is printed, 2 bad usage or no -http, 4 no " +
      "daemon.",
  },
  silence: {
    summary: "hold alerts and repairs for a time, as for maintenance",
    details: "add needs -for, and at least one of -nodes, -schedule and -check; it covers what " +
      "matches all of them. The checks go on. list shows the silences in effect; remove ends one " +
      "by its id, or the first characters of that. Exit status: as for schedule.",
    argument: "add|list|remove [ID]",
    takesSecondArgument: true,
  },
  notify: {
    summary: "send a test to the receivers of the daemon",
    details: "The daemon sends one test to each receiver in its configuration and calls its " +
      "heartbeat, or only the one with the NAME. Exit status: 0 all have accepted it, 1 one has " +
      "not, 2 bad usage or no such receiver, 4 no daemon.",
    argument: "test [NAME]",
    takesSecondArgument: true,
  },
  token: TOKEN_COMMAND,
  keys: {
    summary: "list the cluster keys, or change them on every node without losing a packet",
    details: "Changes the key that encrypts the traffic between nodes, in three steps: install a " +
      "new key, use it, remove the old one. Each step is sent to every node; use and remove are " +
      "sent only if every node can carry them out. A key is named by its fingerprint, which list " +
      "shows, or by -key-file. Each node needs a -keyring-file to store the keys. Exit status: 0 " +
      "every node did it, 1 a node could not, 2 bad usage or no encryption (nothing was sent), 3 " +
      "a member is failed or suspect or did not report, 4 no daemon.",
    argument: "install|use|remove|list [FINGERPRINT]",
    takesSecondArgument: true,
  },
  keygen: {
    summary: "generate a cluster key for -keyring-file, or with -sign a key that signs batches",
    details: "Without -sign: 32 random bytes in base64, the content of a file for -keyring-file " +
      "and for keys install -key-file. With -sign: an Ed25519 private key in PEM for check -sign; " +
      "the line with its public key for the file of -trusted-keys is printed to stdout, or to " +
      "stderr without -out. Needs no daemon. Exit status: 0 the key was generated, 2 bad usage or " +
      "the file could not be created.",
  },
  validate: {
    summary: "show every error in a check file, with its position",
    details: "Needs no daemon and sends nothing. Exit status: 0 the file is valid, 2 it is not.",
  },
  convert: {
    summary: "write check files, also those of Goss, as one check file in YAML",
    details:
      "Prints the checks with all that the files include. Names such as {{vars.x}} stay; the " +
      "templates of a Goss file are filled in. Needs no daemon. Exit status: 0 the checks were " +
      "printed, 2 bad usage or file.",
  },
  add: {
    summary: "write checks that expect what is so on this host now",
    details: "TYPE is file, process, service, package, user, group, port, listening, mount, " +
      "interface, kernel_param, http, dns, cert_file or command; each NAME gets a check that passes " +
      "now. What does not exist gets one that expects that, and a line says so. Without -file the " +
      "checks are printed; with it they are added to the end of the file, which is created if there " +
      "is none, and all else in it stays as it is. Needs no daemon. Exit status: 0 they were " +
      "written, 1 the state could not be read, 2 bad usage, or a check of that name exists.",
    argument: "TYPE NAME…",
    takesWords: true,
  },
  ...SETUP_COMMANDS,
  completion: {
    summary: "print the script with which a shell completes gcheck and gossipcheckd",
    details: "Tab then completes commands, flags and their values; names of members, tags, batch " +
      "ids and schedules come from the daemon. Load it with source <(gcheck completion bash), " +
      "likewise in zsh, or gcheck completion fish | source. Exit status: 0 it was printed, 2 bad " +
      "usage.",
    argument: "bash|zsh|fish",
  },
  help: {
    summary: "show this help, or that of a command",
    details: "The same as -help.",
    argument: "[COMMAND]",
  },
  version: {
    summary: "show the version, and the commit of the build",
    details: "The same as -version.",
  },
};
