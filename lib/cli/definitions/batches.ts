/**
 * The commands that send a batch, or show and control one.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { ACTION_TIMEOUT_MAX_MS } from "../../base/limits.ts";
import { formatDuration } from "../../base/duration.ts";
import { PACKAGE_PATTERN_SYNTAX, suggestWildcards } from "../../checks/packages/pattern.ts";
import { durationBetween, INPUT_FILE, SIZE, wordList } from "../../config/value_kinds.ts";
import { AMOUNT_FLAG, anyText, matching } from "../flag_values.ts";
import { defineCommand, refuseReportFlags, requireChecks } from "./command.ts";
import { splitPatterns } from "../../base/path_patterns.ts";
import { ASKING, READING, shared, SHARED_FLAGS } from "./shared_flags.ts";

const EXCLUDE = {
  field: "excluded",
  value: wordList({ placeholder: "PATTERN,…", split: splitPatterns }),
  unset: "none",
  meaning: "For a folder: skip the paths that match. A pattern with a slash, such as /uploads, " +
    "is relative to the top of the folder. A pattern without one, such as *.log, matches at any " +
    "depth.",
} as const;

const ACCOUNT = /^[^\s:{}-][^\s:{}]*$/;

/** The flags of every command that sends a batch. */
const SENDING = {
  ...shared("target", "nodes"),
  "failed-of": {
    field: "failedOf",
    value: anyText("ID"),
    unset: "all members",
    meaning: "Only the members that failed in an earlier batch: a check failed or gave a warning " +
      "or an error, or the member refused the batch or was unreachable. Members that have not " +
      "reported yet are skipped and listed. The member that sent that batch must be alive. If " +
      "-target or -nodes is also given, all must match.",
  },
  ...shared("alive-only"),
  limit: {
    field: "limit",
    value: AMOUNT_FLAG,
    unset: "no limit",
    meaning: "Only a random sample of the selected members: N members, or N percent.",
  },
  ...shared("dry-run", "batch-size", "max-failures", "stage-delay"),
  ...shared("healthy", "healthy-timeout", "drain"),
  ...shared("expires", "no-wait", "quiet", "sign", "v"),
  ...ASKING,
  timeout: {
    ...SHARED_FLAGS.timeout,
    meaning: "How long to wait for results. The batch continues after that. Without this flag, " +
      "gcheck keeps waiting while members are running the batch, up to the batch's own time " +
      "limits.",
  },
} as const;

/** The flags of the commands that reboot. */
const REBOOTING = {
  "boot-timeout": {
    field: "bootTimeoutMs",
    value: durationBetween({ least: 1_000, most: ACTION_TIMEOUT_MAX_MS }),
    default: "10m",
    meaning: "How long a member may take to reboot and start its daemon. After that, it counts " +
      "as failed.",
  },
  command: {
    field: "rebootCommand",
    value: matching("COMMAND", /\S/, "a shell command"),
    default: "reboot",
    meaning: "The shell command that reboots a member, such as 'systemctl kexec'.",
  },
} as const;

/** The group in the order of help. */
export const BATCH_COMMANDS = {
  check: defineCommand({
    brief: "apply a check file once",
    summary: "run checks and their repairs once on the members, and show the results that do not " +
      "pass",
    details: "Sends the check file as one batch to all members, or to those that -target, -nodes " +
      "and -limit select. The command returns when all of them have reported, or after -timeout. " +
      "The batch continues after a timeout or Control-C. To keep enforcing the checks, use " +
      "deploy.\n\n" +
      "Exit codes: 0 all checks passed on all members, 1 a check failed or had an error, or the " +
      "batch was stopped or cancelled before all members had run it, 2 invalid usage or file " +
      "(nothing was sent), 3 a member is failed or suspect, or did not report, 4 the daemon is " +
      "unreachable.",
    examples: ["check web.yaml", "check -file web.yaml -target role=web -batch-size 10%"],
    argument: "[FILE]",
    completes: "files",
    onClusters: "change",
    flags: {
      ...READING,
      ...shared("strict"),
      diff: {
        field: "showsFiles",
        on: true,
        meaning: "With -dry-run: also show the diffs of the files that would change, except for " +
          "secret files. Identical diffs are shown once. Requires an admin token.",
      },
      ...SENDING,
    },
    validate(line) {
      requireChecks(line);
      if (!line.settings.showsFiles || line.settings.dryRun) return;
      throw new UsageError(
        'flag -diff needs -dry-run: give both; "gcheck history -diff" shows what has changed',
      );
    },
  }),
  run: defineCommand({
    brief: "run a shell command",
    summary: "run an ad hoc command on the members, and show the output, with identical outputs " +
      "grouped",
    details: "A single argument is run by the shell. Several arguments are run as a program and " +
      "its arguments, without shell expansion. Put the flags of gcheck before the command. With " +
      "-script, all arguments are passed to the script.\n\n" +
      "If an output differs only slightly from that of most members, it is shown as a diff; -v " +
      "shows it in full. The command is killed after -kill-after. Members that restrict actions " +
      "(-no-actions) refuse it.\n\n" +
      "Exit codes: as for check. The code is also 1 if the command exits with a non-zero code on " +
      "any member.",
    examples: ["run uptime", "run -nodes 'web-*' -batch-size 1 systemctl restart nginx"],
    argument: "COMMAND [ARGUMENT…]",
    maxArguments: Infinity,
    takesCommandLine: true,
    onClusters: "change",
    flags: {
      script: {
        field: "scriptFile",
        value: INPUT_FILE,
        unset: "none",
        meaning: "Local script to run, with the interpreter in its #! line, or else with " +
          "/bin/sh; - is stdin. The arguments of run are passed to it.",
      },
      stdin: {
        field: "sendsStdin",
        on: true,
        meaning: "Read all of stdin, up to 4 MiB, and pass it to the command on every member.",
      },
      follow: {
        field: "follows",
        on: true,
        meaning: "Stream the output while the command runs. Each line is prefixed with its " +
          "member.",
      },
      detach: {
        field: "detaches",
        on: true,
        meaning: "Keep the command running if the daemon stops, so that it can restart the " +
          "daemon. The restarted daemon reports the result. Only the first 64 KiB of the output " +
          "are kept.",
      },
      same: {
        field: "comparesOutputs",
        on: true,
        meaning: "Fail on the members whose output differs from that of the majority, and show " +
          "only the diffs. If there is no majority, all members fail.",
      },
      ...shared("kill-after"),
      plugin: {
        field: "isPlugin",
        on: true,
        off: false,
        meaning: "Treat the command as a Nagios plugin: exit code 1 is a warning, and 2 is a " +
          "failure.",
      },
      ...SENDING,
    },
    validate({ settings: { detaches, follows, isPlugin } }) {
      if (!detaches || !(follows || isPlugin)) return;
      throw new UsageError(`flag -detach cannot be given with ${follows ? "-follow" : "-plugin"}`);
    },
  }),
  copy: defineCommand({
    brief: "copy files to members",
    summary: "copy a local file or folder to the members",
    details: "DESTINATION is an absolute path to a file or a directory, and may contain " +
      "variables such as {{node.name}}. To read from stdin, give - as the SOURCE.\n\n" +
      "A file is replaced atomically, and is left untouched if it is already up to date. For a " +
      "folder, its contents are copied into DESTINATION, including permissions, symbolic links " +
      "and empty directories. -dry-run shows the diffs. Members that restrict actions " +
      "(-no-actions) refuse the copy.\n\n" +
      "Exit codes: as for check.",
    examples: ["copy -mode 644 motd /etc/motd", "copy -delete -exclude /uploads site /srv/site"],
    argument: "SOURCE DESTINATION",
    maxArguments: 2,
    completes: "files",
    onClusters: "change",
    flags: {
      mode: {
        field: "mode",
        value: matching("MODE", /^0?[0-7]{3,4}$/, "an octal mode such as 644"),
        unset: "an existing file keeps its mode; a new file gets the mode of the source, minus " +
          "write permission for group and others",
        meaning: "Permissions of the copy, in octal.",
      },
      "file-mode": {
        field: "fileMode",
        value: matching("MODE", /^0?[0-7]{3}X?$/, "an octal mode such as 644, or 644X"),
        unset: "those of the source",
        meaning: "For a folder: permissions of all files, in octal. With an X after the digits, " +
          "files that are executable in the source become executable for everyone who may read " +
          "them.",
      },
      "directory-mode": {
        field: "directoryMode",
        value: matching(
          "MODE",
          /^0?[0-7]?[57][0-7]{2}$/,
          "an octal mode that lets the owner enter, such as 755",
        ),
        unset: "those of the source",
        meaning: "For a folder: permissions of all directories, in octal.",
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
        unset: "an existing file keeps its group; a new file gets the default group for its " +
          "directory",
        meaning: "Group of the copy: a name or an id on the member.",
      },
      validate: {
        field: "validateCommand",
        value: matching("COMMAND", /\S/, "a shell command"),
        unset: "none",
        meaning: "A shell command that validates the new file before it is installed. " +
          "$GOSSIPCHECK_FILE is the path of that file. If the command fails, nothing changes. " +
          "-dry-run does not run it.",
      },
      delete: {
        field: "deletes",
        on: true,
        meaning: "For a folder: delete the files that are not in the source, except for excluded " +
          "paths and mount points.",
      },
      exclude: EXCLUDE,
      "max-size": {
        field: "maxFileBytes",
        value: SIZE,
        default: "1G",
        meaning: "Maximum size of the file or folder.",
      },
      template: {
        field: "isTemplate",
        on: true,
        meaning: "Treat SOURCE as a template, which each member renders with its own values.",
      },
      ...shared("var", "vars", "vars-inline"),
      ...shared("kill-after"),
      ...SENDING,
    },
    validate({ args, settings, given }) {
      const misplaced = (["var", "vars", "vars-inline"] as const).find((flag) => given.has(flag));
      if (misplaced && !settings.isTemplate) {
        throw new UsageError(`flag -${misplaced} is for a template: give -template`);
      }
      if (args[0] === "-" && settings.signKeyFile === "-") {
        throw new UsageError("the source and -sign both read stdin: give one of them a file");
      }
    },
  }),
  fetch: defineCommand({
    brief: "fetch files from members",
    summary: "download a file or folder from each member to FOLDER/NODE/NAME",
    details: "PATH is the absolute path of a file or folder on the members, or a wildcard " +
      "pattern in quotes.\n\n" +
      "A downloaded file gets its final name only when it is complete and its checksum is " +
      "verified. Only you can read it. If a file grows during the transfer, you get the bytes " +
      "that it had at the start. Members that restrict commands (-no-actions) refuse the " +
      "request, and no member sends its daemon's keys, secrets or configuration.\n\n" +
      "Exit codes: 0 all files were downloaded, 1 a member does not have the file, refuses it or " +
      "cannot read it, 2 invalid usage, 3 a member is unreachable, 4 the daemon is unreachable.",
    examples: ["fetch /var/log/syslog logs", "fetch -nodes db-1 -max-size 8G /srv/db.dump ."],
    argument: "PATH FOLDER",
    maxArguments: 2,
    completes: "files",
    permissions: { files: true },
    onClusters: "change",
    flags: {
      ...shared("target", "nodes"),
      "alive-only": {
        ...SHARED_FLAGS["alive-only"],
        meaning: "Skip the members that are currently failed or suspect. They are listed, but do " +
          "not count as unreachable.",
      },
      "max-size": {
        field: "maxFileBytes",
        value: SIZE,
        default: "1G",
        meaning: "Maximum size to download from each member. A larger file or folder is not " +
          "sent, and is reported as an error.",
      },
      exclude: EXCLUDE,
      ...shared("sign"),
      expires: {
        ...SHARED_FLAGS.expires,
        unset: "1h",
        meaning: "With -sign: how long after signing a member may still start the transfer.",
      },
      ...shared("v"),
      ...ASKING,
      timeout: {
        ...SHARED_FLAGS.timeout,
        meaning: "How long to wait for a member that does not respond. A transfer has no time " +
          "limit while it makes progress.",
      },
    },
  }),
  reboot: defineCommand({
    brief: "do a rolling reboot",
    summary: "reboot members one at a time, and wait until each is back",
    details: "Select the members with -target or -nodes. On a terminal, rebooting all members " +
      "requires -nodes '*'. Use -batch-size to reboot several at once.\n\n" +
      "Before it reboots, a member waits for its running changes and for the package manager's " +
      "lock. The reboot is complete when the member has a new boot id and has finished booting. " +
      "The member is then shown as repaired. If a member is not back after -boot-timeout, the " +
      "roll-out stops. The member that coordinates the roll-out reboots last. Members that " +
      "restrict actions must allow the reboot command.\n\n" +
      "Exit codes: as for check.",
    examples: ["reboot -nodes web-2", "reboot -target role=web -if-required"],
    rollout: { reboots: true },
    onClusters: "change",
    flags: {
      "if-required": {
        field: "ifRequired",
        on: true,
        meaning: "Reboot only the members that need a reboot, according to the reboot_required " +
          "check.",
      },
      force: {
        field: "forces",
        on: true,
        meaning: "Do not wait for other changes or for the package manager's lock. Use it for a " +
          "member that is stuck.",
      },
      ...REBOOTING,
      ...SENDING,
      "batch-size": { ...SHARED_FLAGS["batch-size"], unset: "1" },
    },
  }),
  patch: defineCommand({
    brief: "install package updates",
    summary: "install pending package updates, on one member at a time",
    details: "Select the members with -target or -nodes. On a terminal, patching all members " +
      "requires -nodes '*'.\n\n" +
      "Each member refreshes its package index, completes any interrupted installation, and " +
      "installs the updates with apt, dnf or zypper. The upgrade is non-interactive, and keeps " +
      "configuration files that were edited. It continues if the daemon restarts.\n\n" +
      "Exit codes: as for check.",
    examples: [
      "patch -target role=web -dry-run",
      "patch -target role=web -drain 10s -healthy web -restart -reboot",
    ],
    // Also without a reboot, an upgrade may restart the origin.
    rollout: { reboots: true, patches: true },
    onClusters: "change",
    flags: {
      security: { field: "onlySecurity", on: true, meaning: "Install only security updates." },
      reboot: {
        field: "reboots",
        on: true,
        meaning: "Afterwards, reboot the member if that is required, while it is still drained. " +
          "The reboot waits for blocking systemd inhibitor locks.",
      },
      restart: {
        field: "restartsServices",
        on: true,
        meaning: "Afterwards, restart the services that still run outdated code, while the " +
          "member is still drained. With -reboot, reboot instead if one of them cannot be " +
          "restarted, such as dbus.",
      },
      autoremove: {
        field: "autoremoves",
        on: true,
        meaning: "Remove the packages that are no longer needed, such as old kernels. The " +
          "running kernel and the newest one are never removed.",
      },
      exclude: {
        ...EXCLUDE,
        value: wordList({ placeholder: "PATTERN,…" }),
        meaning: "Do not upgrade these packages, but list their updates; * and ? are wildcards.",
      },
      "skip-unavailable": {
        field: "skipsUnavailable",
        on: true,
        meaning: "Continue if a repository is unreachable. The outcome is then a warning.",
      },
      ...REBOOTING,
      "kill-after": {
        ...SHARED_FLAGS["kill-after"],
        unset: formatDuration(ACTION_TIMEOUT_MAX_MS),
        meaning: "Kill the upgrade after this time. The next patch completes it.",
      },
      ...SENDING,
      "dry-run": {
        ...SHARED_FLAGS["dry-run"],
        meaning: "Only refresh the package index and show the pending updates, on all members at " +
          "once.",
      },
      "batch-size": { ...SHARED_FLAGS["batch-size"], unset: "1" },
    },
    validate({ given, settings }) {
      const bad = settings.excluded?.find((pattern) => !PACKAGE_PATTERN_SYNTAX.test(pattern));
      if (bad !== undefined) {
        throw new UsageError(
          `flag -exclude: ${
            JSON.stringify(bad)
          } is not a valid pattern: expected the name of a package, with * or ?`,
        );
      }
      const expression = settings.excluded?.find(suggestWildcards);
      if (expression !== undefined) {
        throw new UsageError(
          `flag -exclude: "${expression}" looks like a regular expression: expected wildcards, ` +
            `such as "${suggestWildcards(expression)}"`,
        );
      }
      const unused = (["boot-timeout", "command"] as const).find((flag) => given.has(flag));
      if (unused === undefined || given.has("reboot")) return;
      throw new UsageError(`flag -${unused} needs -reboot: give both, or leave it out`);
    },
  }),
  results: defineCommand({
    brief: "show batches and results",
    summary: "list recent batches (runs of check, run, copy and similar commands), or show the " +
      "results of one",
    details: "Without an ID, lists the batches that the daemon knows, each with its command or " +
      "checks, its sender, and the numbers of reports, failures and repairs.\n\n" +
      "With an ID, or a unique prefix of one, shows the current results of that batch, and the " +
      "members that have yet to run it. With -timeout it waits that long for missing results. " +
      "You can ask any daemon: it gets the results from the member that sent the batch. If that " +
      "member is unreachable, the daemon shows only its own results.\n\n" +
      "Exit codes: as for check. The code is 3 while members have not reported yet, and if the " +
      "results are partial.",
    examples: ["results -since 2h", "results 01JG"],
    argument: "[ID]",
    completes: "batches",
    flags: {
      ...shared("since", "nodes", "strict", "quiet", "v"),
      ...ASKING,
      timeout: {
        ...SHARED_FLAGS.timeout,
        meaning: "How long to wait for the daemon's response. If it is given with an ID, also " +
          "how long to wait for missing results.",
      },
    },
    validate({ args: [id], given, settings }) {
      if (given.has("strict") && id === undefined) {
        throw new UsageError("flag -strict needs the results of one batch: give its id");
      }
      if (given.has("since") && id !== undefined) {
        throw new UsageError(
          "flag -since selects from the list of batches: leave it or the id out",
        );
      }
      if (id === undefined) refuseReportFlags(settings, "give the id of a batch");
    },
  }),
  cancel: defineCommand({
    brief: "stop a batch",
    summary: "stop a batch on every member: kill its running actions, and start no new ones",
    details: "ID is the id of a batch, or a unique prefix of it. Any daemon that knows the batch " +
      "can cancel it. The command returns as soon as that daemon has started to send the " +
      "cancellation. Members that are down get it if they return before the batch expires. If " +
      "all members have already reported, the command says that the batch has ended.\n\n" +
      "Exit codes: 0 the cancellation is being sent, 2 no such batch, 4 the daemon is " +
      "unreachable.",
    examples: ["cancel 01JG", "cancel 01JG -cluster production"],
    argument: "ID",
    completes: "batches",
    flags: ASKING,
  }),
  pause: defineCommand({
    brief: "pause a roll-out",
    summary: "pause the roll-out of a batch, so that no further stage starts",
    details: "Members that are already running the batch finish it. The others are skipped until " +
      "you run resume. To pause a schedule, use schedule pause.\n\n" +
      "Exit codes: 0 the roll-out is paused, 2 no such roll-out, or it has no further stage, 4 " +
      "the daemon, or the member that sent the batch, is unreachable.",
    examples: ["pause 01JG", "pause 01JG -cluster production"],
    argument: "ID",
    completes: "batches",
    flags: ASKING,
  }),
  resume: defineCommand({
    brief: "resume a roll-out",
    summary: "resume a stopped or paused roll-out on the members that it skipped",
    details: "Members that have already run the batch do not run it again. The failures that " +
      "stopped the roll-out no longer count against -max-failures. The command waits for the " +
      "roll-out to end, and shows the results of all its members.\n\n" +
      "Exit codes: as for check.",
    examples: ["resume 01JG", "resume 01JG -no-wait"],
    argument: "ID",
    completes: "batches",
    flags: { ...shared("no-wait", "quiet", "v"), ...ASKING },
  }),
};
