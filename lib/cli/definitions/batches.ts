/**
 * The commands that send a batch, or show and control one.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import {
  ACTION_TIMEOUT_DEFAULT_MS,
  ACTION_TIMEOUT_MAX_MS,
  ACTIONS_EXPIRE_DEFAULT_MS,
  BATCH_EXPIRES_DEFAULT_MS,
  ROLLOUT_EXPIRES_DEFAULT_MS,
} from "../../base/limits.ts";
import { formatDuration } from "../../base/duration.ts";
import { PACKAGE_PATTERN_SYNTAX, suggestWildcards } from "../../checks/packages/pattern.ts";
import { durationBetween, INPUT_FILE, SIZE, wordList } from "../../base/flags/value_kinds.ts";
import { AMOUNT_FLAG, anyText, matching } from "../flag_values.ts";
import {
  checkNeededFlag,
  defineCommand,
  refuseReportFlags,
  requireChecks,
  type TypedLine,
} from "./command.ts";
import { BATCH_EXIT_CODES, INVALID_USAGE, NO_DAEMON } from "./exit_codes.ts";
import { splitPatterns } from "../../base/path_patterns.ts";
import { ASKING, FORCING, READING, shared, SHARED_FLAGS } from "./shared_flags.ts";

/** The flag `-exclude` of the commands that take a folder. */
export const EXCLUDE = {
  field: "excluded",
  brief: "skip the paths that match",
  value: wordList({ placeholder: "PATTERN,…", split: splitPatterns }),
  unset: "none",
  meaning: "For a folder: skip the paths that match one of these patterns. A pattern that " +
    "contains a slash, such as `/uploads`, is relative to the top of the folder. A pattern " +
    "without a slash, such as `*.log`, matches at any depth.",
} as const;

const ACCOUNT = /^[^\s:{}-][^\s:{}]*$/;

/** The flags of every command that sends a batch. */
const SENDING = {
  ...shared("target", "nodes"),
  "failed-of": {
    field: "failedOf",
    brief: "only members that failed in that batch",
    value: anyText("ID"),
    unset: "all members",
    meaning: "Select only the members that failed in the earlier batch with this id. A member " +
      "counts as failed if it was down, if it refused the batch, or if one of its checks " +
      "had a failure, a warning or an error. Members that have not reported yet are listed, but " +
      "not selected. The daemon through which the earlier batch was sent must be running. You " +
      "can narrow the selection with -target and -nodes.",
  },
  ...shared("alive-only"),
  limit: {
    field: "limit",
    brief: "only a random sample of the members",
    value: AMOUNT_FLAG,
    unset: "no limit",
    meaning: "Use only a random sample of the selected members. The sample has N members, or N " +
      "percent of the members.",
  },
  ...shared("dry-run", "batch-size", "max-failures", "stage-delay"),
  ...shared("healthy", "healthy-timeout", "drain"),
  ...shared("expires", "no-wait", "quiet", "sign", "v"),
  ...ASKING,
  timeout: {
    ...SHARED_FLAGS.timeout,
    meaning: "How long to wait for results. The batch continues on the members after " +
      "gcheck stops waiting. If you do not give this flag, gcheck waits as long as members " +
      "are still running the batch, up to the time limits of the batch itself. When no " +
      "member is running the batch any more but results are still missing, gcheck waits " +
      "for the default time, counted from the last response. With -healthy or " +
      "-stage-delay, gcheck instead waits for up to 7 days for the roll-out to end.",
  },
} as const;

type SendingLine = TypedLine<typeof SENDING>;

/** The rules between the flags of every command that sends a batch. */
function checkSending(line: SendingLine): void {
  checkNeededFlag(line.given, "drain", "healthy");
  checkNeededFlag(line.given, "healthy-timeout", "healthy");
  checkNoWait(line);
}

/** The rules of a command that has stages only with `-batch-size` or `-healthy`. */
function checkStages({ given }: SendingLine): void {
  if (given.has("healthy")) return;
  checkNeededFlag(given, "max-failures", "batch-size");
  checkNeededFlag(given, "stage-delay", "batch-size");
}

function checkNoWait(
  { settings }: { readonly settings: Pick<SendingLine["settings"], "wait" | "output" | "quiet"> },
): void {
  if (!settings.wait) refuseReportFlags(settings, "leave out -no-wait, or give it to results");
}

/** The flags whose defaults differ in a command that is always a roll-out. */
const ONE_BY_ONE = {
  "batch-size": { ...SHARED_FLAGS["batch-size"], unset: "1" },
  expires: {
    ...SHARED_FLAGS.expires,
    unset: `${formatDuration(ROLLOUT_EXPIRES_DEFAULT_MS)}, or ` +
      `${formatDuration(ACTIONS_EXPIRE_DEFAULT_MS)} for a dry run`,
  },
} as const;

/** How long `gcheck` waits for a member that reboots, or whose daemon restarts. */
export const BOOT_TIMEOUT_MS = 600_000;

/** The flags of the commands that reboot. */
const REBOOTING = {
  "boot-timeout": {
    field: "bootTimeoutMs",
    brief: "how long a reboot may take",
    value: durationBetween({ least: 1_000, most: ACTION_TIMEOUT_MAX_MS }),
    default: formatDuration(BOOT_TIMEOUT_MS),
    meaning: "How long a member may take to reboot and start its daemon. A member that takes " +
      "longer counts as failed.",
  },
  command: {
    field: "rebootCommand",
    brief: "command that reboots a member",
    value: matching("COMMAND", /\S/, "a shell command"),
    default: "reboot",
    meaning: "The shell command that reboots a member, such as `'systemctl kexec'`.",
  },
} as const;

/** For a command that needs no signature. Its help says so, since users expect a change to need one. */
const UNUSED_SIGN = {
  sign: {
    ...SHARED_FLAGS.sign,
    brief: "ignored",
    meaning: "Ignored, because this command needs no signature.",
  },
} as const;

/** The commands of this group, in the order in which help lists them. */
export const BATCH_COMMANDS = {
  check: defineCommand({
    brief: "run a check file once",
    summary: "run checks and their repairs once on the members, and show the results that do not " +
      "pass",
    details: "The command sends the check file to the members as one batch. By default, it goes " +
      "to all members; use -target, -nodes or -limit to select some. gcheck returns when all " +
      "selected members have reported, or after -timeout. The batch continues on the members " +
      "after a timeout or Control-C.\n\n" +
      "The checks run only once. To keep enforcing them, use `gcheck deploy`.",
    exitCodes: {
      ...BATCH_EXIT_CODES,
      0: "All checks passed or were repaired on all members.",
      1: "A check had a failure, a warning or an error, a member refused the batch, " +
        "or the batch was stopped or cancelled before all members had run it. With -strict, " +
        "the code is also 1 if a check needed a repair.",
    },
    examples: ["check web.yaml", "check -file web.yaml -target role=web -batch-size 10%"],
    argument: "[FILE]",
    completes: "files",
    onClusters: "change",
    flags: {
      ...READING,
      ...FORCING,
      ...shared("strict"),
      diff: {
        field: "showsFiles",
        brief: "show the diffs of files",
        on: true,
        meaning: "With -dry-run: also show a diff of each file that would change. Secret files " +
          "are left out, and a diff that is the same on several members is shown once. This flag " +
          "requires an admin token.",
      },
      ...SENDING,
      expires: {
        ...SHARED_FLAGS.expires,
        unset: `${formatDuration(ROLLOUT_EXPIRES_DEFAULT_MS)} for a roll-out. Any other batch ` +
          `expires after ${formatDuration(ACTIONS_EXPIRE_DEFAULT_MS)} if it has a repair or an ` +
          `action, and after ${formatDuration(BATCH_EXPIRES_DEFAULT_MS)} if it only checks`,
      },
    },
    validate(line) {
      if (line.given.has("strict") && line.given.has("no-wait")) {
        throw new UsageError(
          "flag -strict needs results: leave out -no-wait, or give it to results",
        );
      }
      checkStages(line);
      checkSending(line);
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
    details: "If you give a single argument, the shell runs it. If you give several, they are " +
      "run as a program and its arguments, without shell expansion. Put the flags of gcheck " +
      "before COMMAND, because all words after COMMAND are passed to it as arguments. With " +
      "-script, all arguments are passed to the script.\n\n" +
      "The command is sent to the members as a batch. If the output of a member differs only " +
      "slightly from the most common output, gcheck shows it as a diff; -v shows it in full. The " +
      "command is killed if it runs longer than -kill-after. Members that restrict actions, for " +
      "example with -no-actions, refuse to run it.",
    exitCodes: {
      ...BATCH_EXIT_CODES,
      0: "The command exited with 0 on all members.",
      1: "The command failed on a member, a member refused to run it, or the batch " +
        "was stopped or cancelled before all members had run it.",
    },
    examples: ["run uptime", "run -nodes 'web-*' -batch-size 1 systemctl restart nginx"],
    argument: "COMMAND [ARGUMENT…]",
    maxArguments: Infinity,
    argumentFlag: "script",
    takesCommandLine: true,
    onClusters: "change",
    flags: {
      script: {
        field: "scriptFile",
        brief: "run this local script; - is stdin",
        value: INPUT_FILE,
        unset: "none",
        meaning: "Run this local script on the members. The script runs with the interpreter in " +
          "its `#!` line, or else with `/bin/sh`, and gets the arguments of `gcheck run`. To " +
          "read the script from stdin, give `-`.",
      },
      stdin: {
        field: "sendsStdin",
        brief: "pass stdin to the command on every member",
        on: true,
        meaning: "Read all of stdin, up to 4 MiB, and pass it to the command on every member.",
      },
      follow: {
        field: "follows",
        brief: "stream the output",
        on: true,
        meaning: "Stream the output while the command runs. Each line is prefixed with the name " +
          "of its member, and loses its color and cursor codes. On a terminal, Control-C asks " +
          "whether to cancel the command.",
      },
      detach: {
        field: "detaches",
        brief: "keep running if the daemon restarts",
        on: true,
        meaning: "Keep the command running even if the member's daemon stops. Use this flag for " +
          "a command that restarts the daemon. The restarted daemon then reports the result. " +
          "Only the first 64 KiB of the output are kept.",
      },
      same: {
        field: "comparesOutputs",
        brief: "fail where the output differs from the majority",
        on: true,
        meaning: "Compare the outputs of the members. A member fails if its output differs from " +
          "the output of the majority, and gcheck shows only the diffs. If no output has a " +
          "majority, all members fail.",
      },
      ...shared("kill-after"),
      plugin: {
        field: "isPlugin",
        brief: "treat the command as a Nagios plugin",
        on: true,
        off: false,
        meaning: "Treat the command as a Nagios plugin: exit code 1 is a warning, and 2 is a " +
          "failure.",
      },
      ...SENDING,
    },
    validate(line) {
      const { comparesOutputs, detaches, follows, isPlugin, quiet, wait } = line.settings;
      if (comparesOutputs && (!wait || follows)) {
        const other = wait ? "-follow" : "-no-wait";
        throw new UsageError(`flags -same and ${other} exclude each other: leave one out`);
      }
      if (follows && (!wait || quiet)) {
        const other = wait ? "-quiet" : "-no-wait";
        throw new UsageError(`flags -follow and ${other} exclude each other: leave one out`);
      }
      checkStages(line);
      checkSending(line);
      if (!detaches || !(follows || isPlugin)) return;
      throw new UsageError(`flag -detach cannot be given with ${follows ? "-follow" : "-plugin"}`);
    },
  }),
  copy: defineCommand({
    brief: "copy files to members",
    summary: "copy a local file or folder to the members",
    details: "SOURCE is a local file or folder. To read a file from stdin, give `-` as the " +
      "SOURCE. DESTINATION is the absolute path of a file or a directory on the members. It may " +
      "contain variables such as `{{node.name}}`.\n\n" +
      "The copy is sent to the members as a batch. A file is replaced atomically, and is left " +
      "untouched if it is already up to date. For a folder, its contents are copied into " +
      "DESTINATION, including permissions, symbolic links and empty directories. Use -dry-run to " +
      "see the diffs first. Members that restrict actions, for example with -no-actions, refuse " +
      "the copy.",
    exitCodes: BATCH_EXIT_CODES,
    examples: ["copy -mode 644 motd /etc/motd", "copy -delete -exclude /uploads site /srv/site"],
    argument: "SOURCE DESTINATION",
    maxArguments: 2,
    completes: "files",
    onClusters: "change",
    flags: {
      mode: {
        field: "mode",
        brief: "permissions of the copy, in octal",
        value: matching("MODE", /^0?[0-7]{3,4}$/, "an octal mode such as 644"),
        unset: "an existing file keeps its mode. A new file gets the mode of the source, without " +
          "write permission for group and others",
        meaning: "Permissions of the copy, in octal.",
      },
      "file-mode": {
        field: "fileMode",
        brief: "permissions of the files of a folder",
        value: matching("MODE", /^0?[0-7]{3}X?$/, "an octal mode such as 644, or 644X"),
        unset: "as in the source, but others may not write",
        meaning: "For a folder: the permissions of all files, in octal. Add an X, as in `644X`, " +
          "to keep programs executable. A file that is executable in the source then becomes " +
          "executable for everyone who may read it.",
      },
      "directory-mode": {
        field: "directoryMode",
        brief: "permissions of the directories of a folder",
        value: matching(
          "MODE",
          /^0?[0-7]?[57][0-7]{2}$/,
          "an octal mode that lets the owner enter, such as 755",
        ),
        unset: "as in the source, but others may not write",
        meaning: "For a folder: permissions of all directories, in octal.",
      },
      owner: {
        field: "owner",
        brief: "owner of the copy",
        value: matching("USER", ACCOUNT, "the name or id of a user; -group sets the group"),
        unset: "an existing file keeps its owner. A new file belongs to the user that the daemon " +
          "runs as",
        meaning: "The owner of the copy, as a user name or id on the member.",
      },
      group: {
        field: "group",
        brief: "group of the copy",
        value: matching("GROUP", ACCOUNT, "the name or id of a group"),
        unset: "an existing file keeps its group. A new file gets the same group as any other " +
          "file that is created in its directory",
        meaning: "The group of the copy, as a group name or id on the member.",
      },
      validate: {
        field: "validateCommand",
        brief: "validate the new file before it is installed",
        value: matching("COMMAND", /\S/, "a shell command"),
        unset: "none",
        meaning: "A shell command that validates the new file on each member before the file is " +
          "installed. The command finds the path of the new file in `$GOSSIPCHECK_FILE`. If the " +
          "command fails, the destination is left unchanged. With -dry-run, the command does not " +
          "run.",
      },
      delete: {
        field: "deletes",
        brief: "delete files that are not in the source",
        on: true,
        meaning: "For a folder: delete the files in DESTINATION that are not in SOURCE. Excluded " +
          "paths and mount points are not deleted.",
      },
      exclude: EXCLUDE,
      "max-size": {
        field: "maxFileBytes",
        brief: "maximum size of a file or folder",
        value: SIZE,
        default: "1G",
        meaning: "Maximum size of the file or folder, up to 64G.",
      },
      template: {
        field: "isTemplate",
        brief: "render SOURCE as a template on each member",
        on: true,
        meaning: "Treat SOURCE as a template, which each member renders with its own values. " +
          "With this flag, you can set variables for the template with -var, -vars and " +
          "-vars-inline.",
      },
      ...FORCING,
      ...shared("var", "vars", "vars-inline"),
      "kill-after": {
        ...SHARED_FLAGS["kill-after"],
        unset: `${formatDuration(ACTION_TIMEOUT_DEFAULT_MS)} for a file. For a folder, 10m plus ` +
          "2 seconds for every 5 MB of its size",
        meaning: "Stop the copy on a member if it takes longer than this. For a single file, you " +
          "can give -timeout instead of this flag: the copy is then stopped shortly before the " +
          "timeout expires.",
      },
      ...SENDING,
    },
    validate(line) {
      const { args, settings, given } = line;
      checkStages(line);
      checkSending(line);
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
    summary: "download a file or folder from each member",
    details: "PATH is the absolute path of a file or folder on the members, or a wildcard " +
      "pattern in quotes. FOLDER is a local folder, in which each member gets a subfolder with " +
      "its name. For example, `gcheck fetch /var/log/syslog logs` writes `logs/web-1/syslog`.\n\n" +
      "A downloaded file gets its final name only when it is complete and its checksum has been " +
      "verified. Only you can read it. If a file grows during the transfer, you get only the " +
      "bytes that it had when the transfer started.\n\n" +
      "Members that restrict commands, for example with -no-actions, refuse the request. A " +
      "member never sends the keys, secrets or configuration of its own daemon.",
    exitCodes: {
      0: "All files were downloaded.",
      1: "A member does not have the file, cannot read it, or refuses to send it.",
      2: INVALID_USAGE,
      3: "A member is down.",
      4: NO_DAEMON,
    },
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
        meaning: "Skip the members that appear to be down, that is, whose state is `failed` or " +
          "`suspect`. The report lists them, but they do not make it incomplete.",
      },
      "max-size": {
        field: "maxFileBytes",
        brief: "maximum size of a file or folder",
        value: SIZE,
        default: "1G",
        meaning: "The maximum size to download from each member. If the file or folder is " +
          "larger, the member does not send it, and reports an error.",
      },
      exclude: EXCLUDE,
      ...shared("sign"),
      expires: {
        ...SHARED_FLAGS.expires,
        brief: "how long the signature is valid",
        unset: "1h",
        meaning: "With -sign: how long the signed request stays valid. After this time, no " +
          "member starts a transfer for it.",
      },
      ...shared("v"),
      ...ASKING,
      timeout: {
        ...SHARED_FLAGS.timeout,
        meaning: "How long to wait for a member that does not respond. A transfer may take " +
          "longer than this, as long as it makes progress.",
      },
    },
  }),
  reboot: defineCommand({
    brief: "do a rolling reboot",
    summary: "reboot members one at a time, and wait until each is back",
    details: "You must select the members, with -target or -nodes. To reboot all members, " +
      "give `-nodes '*'`. The reboot is sent as a batch, and rolled out to one member at a time. " +
      "Use -batch-size to reboot several members at once.\n\n" +
      "Before a member reboots, it waits until any other changes that are running on it have " +
      "finished, and until the package manager has released its lock. The reboot is complete " +
      "when the member's kernel reports a new boot id and the system has finished booting. The " +
      "report then shows the member as `repaired`. If a member is not back within -boot-timeout, " +
      "the roll-out stops.\n\n" +
      "The member that gcheck is connected to coordinates the roll-out, and so it reboots last. " +
      "If a member has an allowlist of actions (-allow-actions), the list must contain the " +
      "reboot command.",
    exitCodes: BATCH_EXIT_CODES,
    examples: ["reboot -nodes web-2", "reboot -target role=web -if-required"],
    rollout: { reboots: true },
    onClusters: "change",
    flags: {
      "if-required": {
        field: "ifRequired",
        brief: "only members that need a reboot",
        on: true,
        meaning: "Reboot only the members that need a reboot, for example after a kernel update. " +
          "The check type `reboot_required` decides this.",
      },
      force: {
        field: "forces",
        brief: "do not wait for other changes or for locks",
        on: true,
        meaning: "Reboot without waiting for other changes or for the package manager's lock. " +
          "Use this flag for a member that is stuck.",
      },
      ...REBOOTING,
      ...SENDING,
      ...ONE_BY_ONE,
    },
    validate: checkSending,
  }),
  patch: defineCommand({
    brief: "install package updates",
    summary: "install pending package updates, on one member at a time",
    details: "You must select the members, with -target or -nodes. To patch all members, " +
      "give `-nodes '*'`. The upgrade is sent as a batch, and rolled out to one member at a " +
      "time.\n\n" +
      "Each member refreshes its package index, completes any interrupted installation, and " +
      "installs the updates with apt, dnf or zypper. The upgrade asks no questions, and keeps " +
      "configuration files that you have edited. It continues even if the daemon restarts.",
    exitCodes: BATCH_EXIT_CODES,
    examples: [
      "patch -target role=web -dry-run",
      "patch -target role=web -drain 10s -healthy web -restart -reboot",
    ],
    // Even without a reboot, the upgrade may restart the daemon that coordinates the roll-out.
    rollout: { reboots: true, patches: true },
    onClusters: "change",
    flags: {
      security: {
        field: "onlySecurity",
        brief: "install only security updates",
        on: true,
        meaning: "Install only security updates.",
      },
      reboot: {
        field: "reboots",
        brief: "then reboot, if that is required",
        on: true,
        meaning: "After the upgrade, reboot the member if it needs a reboot. With -drain, the " +
          "member stays out of the load balancer during the reboot. If a program has blocked " +
          "shutdowns with a systemd inhibitor lock, the reboot waits until that lock is released.",
      },
      restart: {
        field: "restartsServices",
        brief: "then restart services that run outdated code",
        on: true,
        meaning: "After the upgrade, restart the services that still run outdated code. With " +
          "-drain, the member stays out of the load balancer during the restarts. Some services, " +
          "such as dbus, cannot be restarted. If you also give -reboot, a member reboots when it " +
          "has an outdated service that cannot be restarted.",
      },
      autoremove: {
        field: "autoremoves",
        brief: "remove unneeded packages, such as old kernels",
        on: true,
        meaning: "Remove the packages that are no longer needed, such as old kernels. The " +
          "running kernel and the newest one are never removed.",
      },
      exclude: {
        ...EXCLUDE,
        brief: "do not upgrade these packages",
        value: wordList({ placeholder: "PATTERN,…" }),
        meaning: "Do not upgrade the packages that match these patterns. The report still lists " +
          "the pending updates of these packages. `*` and `?` are wildcards.",
      },
      "skip-unavailable": {
        field: "skipsUnavailable",
        brief: "continue if a repository is unreachable",
        on: true,
        meaning: "Continue even if a package repository is unreachable. The member then reports " +
          "a warning.",
      },
      ...REBOOTING,
      "kill-after": {
        ...SHARED_FLAGS["kill-after"],
        unset: formatDuration(ACTION_TIMEOUT_MAX_MS),
        meaning: "Kill the upgrade if it is still running after this time. The next `gcheck " +
          "patch` completes the interrupted upgrade.",
      },
      ...SENDING,
      "dry-run": {
        ...SHARED_FLAGS["dry-run"],
        meaning: "Only refresh the package index and show the pending updates, on all members at " +
          "once.",
      },
      ...ONE_BY_ONE,
    },
    validate(line) {
      const { given, settings } = line;
      checkSending(line);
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
      checkNeededFlag(given, "boot-timeout", "reboot");
      checkNeededFlag(given, "command", "reboot");
    },
  }),
  results: defineCommand({
    brief: "show batches and results",
    summary: "list recent batches, or show the results of one batch",
    details: "A batch is one invocation of `gcheck check`, `run`, `copy` or a similar " +
      "command.\n\n" +
      "Without an ID, the command lists the batches that the daemon knows. For each batch, it " +
      "shows the command or the checks, who sent it, and how many members have reported, have " +
      "failed or were repaired.\n\n" +
      "With an ID, the command shows the current results of that batch, and the members that " +
      "have yet to run it. A unique prefix of the id is enough. With -timeout it waits that long " +
      "for missing results.\n\n" +
      "You can ask any daemon. It gets the results from the daemon through which the batch was " +
      "sent. If that daemon is unreachable, you see only the results of the member that you " +
      "asked.",
    exitCodes: {
      ...BATCH_EXIT_CODES,
      0: "The batches were listed, or the batch with this ID succeeded on all members.",
      2: "The command line is invalid, or there is no such batch.",
      3: "A member has not reported yet, or only some of the results are available.",
    },
    examples: ["results -since 2h", "results 01JG"],
    argument: "[ID]",
    completes: "batches",
    flags: {
      ...shared("since", "nodes", "strict", "quiet", "v"),
      ...ASKING,
      timeout: {
        ...SHARED_FLAGS.timeout,
        meaning: "How long to wait for the daemon's response. If you give this flag together " +
          "with an ID, gcheck also waits this long for missing results.",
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
    details: "ID is the id of a batch, or a unique prefix of that id. `gcheck results` lists the " +
      "ids. You can cancel a batch through any daemon that knows it.\n\n" +
      "The command returns as soon as the daemon has started to send the cancellation. A member " +
      "that is down receives the cancellation when it returns, even after the expiry. If all " +
      "members have already reported their results, the command only says that the batch has " +
      "ended.",
    exitCodes: {
      0: "The cancellation is being sent.",
      2: "The command line is invalid, or there is no such batch.",
      4: NO_DAEMON,
    },
    examples: ["cancel 01JG", "cancel 01JG -cluster production"],
    argument: "ID",
    completes: "batches",
    flags: { ...UNUSED_SIGN, ...ASKING },
  }),
  pause: defineCommand({
    brief: "pause a roll-out",
    summary: "pause the roll-out of a batch, so that no further stage starts",
    details: "ID is the id of the batch, or a unique prefix of that id. Members that are already " +
      "running the batch finish it. The remaining members are skipped until you run `gcheck " +
      "resume`.\n\n" +
      "This command is for batches only. To pause a schedule, use `gcheck schedule pause`.",
    exitCodes: {
      0: "The roll-out is paused.",
      2: "The command line is invalid, there is no such roll-out, or the roll-out " +
        "has no stage left to start.",
      4: "The daemon is unreachable, or the daemon through which the batch was sent is " +
        "unreachable.",
    },
    examples: ["pause 01JG", "pause 01JG -cluster production"],
    argument: "ID",
    completes: "batches",
    flags: { ...UNUSED_SIGN, ...ASKING },
  }),
  resume: defineCommand({
    brief: "resume a roll-out",
    summary: "resume a stopped or paused roll-out on the members that it skipped",
    details: "ID is the id of the batch, or a unique prefix of that id. Members that have " +
      "already run the batch do not run it again. The failures that stopped the roll-out no " +
      "longer count towards its -max-failures. The command waits for the roll-out to end, and " +
      "then shows the results of all its members.",
    exitCodes: {
      ...BATCH_EXIT_CODES,
      0: "The batch succeeded on all members. With -no-wait, the roll-out was resumed.",
      2: "The command line is invalid, there is no such roll-out, or the roll-out " +
        "cannot be resumed, for example because it was cancelled.",
    },
    examples: ["resume 01JG", "resume 01JG -no-wait"],
    argument: "ID",
    completes: "batches",
    flags: { ...shared("no-wait", "quiet", "v"), ...UNUSED_SIGN, ...ASKING },
    validate: checkNoWait,
  }),
};
