/**
 * The commands that set schedules.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";
import { EVERY_MAX_MS, EVERY_MIN_MS, SCHEDULE_COUNT_MAX } from "../../base/limits.ts";
import { durationBetween, integerBetween, wordList } from "../../base/flags/value_kinds.ts";
import type { ValueKind } from "../../base/flags/flag_table.ts";
import { SCHEDULE_DEFAULTS } from "../../model/schedule_defaults.ts";
import { AMOUNT_FLAG } from "../flag_values.ts";
import { checkNeededFlag, defineCommand, requireTextForDiff } from "./command.ts";
import { CHANGE_EXIT_CODES } from "./exit_codes.ts";
import { ASKING, FORCING, READING, shared, SHARED_FLAGS } from "./shared_flags.ts";

const COUNT = integerBetween({ least: 1, most: SCHEDULE_COUNT_MAX });
const PERIOD = durationBetween({
  least: EVERY_MIN_MS,
  most: EVERY_MAX_MS,
});
const NAMES = wordList({ placeholder: "NAME,…" });

const STAGES = {
  "batch-size": {
    ...SHARED_FLAGS["batch-size"],
    meaning: "Deploy in stages of N members, or of N percent of the members. The command is then " +
      "`deploy -yes`, with the output and the exit codes of `deploy`. " +
      "You can give a list of sizes, of which the last one repeats: `1,10%,50%` changes one " +
      "member, then 10%, and then 50% at a time.",
    tradeOff: undefined,
    unset: "all members at once",
  },
  "stage-delay": {
    ...SHARED_FLAGS["stage-delay"],
    brief: "how long to watch every stage",
    meaning: "With -batch-size: how long to watch each stage for failures.",
    unset: "as for `deploy`",
  },
} as const;

const IGNORED: ValueKind<readonly string[]> = {
  placeholder: "SCHEDULE[/CHECK]",
  parse: (text) => [text],
  join: (lists) => lists.flat(),
};

/** The flags that decide which failures roll a deployment back. */
export const JUDGING = {
  ignore: {
    field: "ignored",
    brief: "do not count a failure that is intended",
    value: IGNORED,
    unset: "none",
    meaning: "Do not count the failures of this schedule or check, because your change is " +
      "meant to cause them.",
  },
  "judge-all": {
    field: "judgesAll",
    brief: "count failures of other schedules too",
    on: true,
    off: false,
    isOnByDefault: true,
    meaning: "Also roll back if a check of a schedule that is not in FILE begins to fail, and " +
      "fails for 24 seconds. With `-judge-all=false`, gcheck asks on a terminal, and warns " +
      "otherwise. `rollback` counts such a failure only if you give the flag.",
  },
} as const;

/** The flags that describe a schedule besides its checks. They are also keys of `fleet.yaml`. */
export const SCHEDULE_FLAGS = {
  every: {
    field: "everyMs",
    brief: "interval between runs",
    value: PERIOD,
    unset: "none",
    meaning: "How often the schedule runs. The members do not all run at the same moment, but " +
      "spread their runs over this interval.",
  },
  ...shared("cron", "time-zone", "target", "nodes"),
  job: {
    field: "isJob",
    brief: "the repairs are planned work, such as patching",
    on: true,
    off: false,
    isKept: true,
    meaning: "Treat the repairs as planned work, such as patching, rather than as faults. A " +
      "check that is waiting for its repair is then shown as `due`, and raises no alert. A " +
      "failed repair, an error or a missed run still raises an alert. A stored job stays one unless " +
      "you give `-job=false`.",
  },
  "max-repairing": {
    field: "maxRepairing",
    brief: "maximum members that repair at once",
    value: AMOUNT_FLAG,
    unset: "no limit",
    meaning: "Limit how many members may repair for this schedule at the same time, as a number " +
      "or as a percentage of the targeted members. A few members, the voters, enforce this limit " +
      "(see -arbiters). A member that cannot reach a majority of the voters does not repair.",
  },
  "max-repairs": {
    field: "maxRepairs",
    brief: "maximum repairs of a check per window",
    value: COUNT,
    unset: String(SCHEDULE_DEFAULTS.maxRepairs),
    meaning: "Limit how many times a member may repair the same check within -repair-window. " +
      "It neither blocks nor counts a run of a job that you start with `gcheck schedule run`.",
  },
  "repair-window": {
    field: "repairWindowMs",
    brief: "time window for -max-repairs",
    value: PERIOD,
    unset: formatDuration(SCHEDULE_DEFAULTS.repairWindowMs),
    meaning: "The time window for -max-repairs.",
  },
  "max-failures": {
    ...SHARED_FLAGS["max-failures"],
    brief: "halt all repairs when this many members fail",
    value: { ...SHARED_FLAGS["max-failures"].value, placeholder: "N" },
    meaning: "Halt the schedule's repairs on all members as soon as repairs have failed on this " +
      "many members. With 1, the first failure halts them. The flag counts differently for a " +
      "batch: a batch with `-max-failures 1` tolerates one failure, and stops at the second.",
    unset: "no limit",
  },
  arbiters: {
    field: "arbiters",
    brief: "voters that enforce the limits on repairs",
    value: NAMES,
    unset: "the current voters of an existing schedule, or else `auto`",
    meaning: "The members that act as voters. The voters enforce -max-repairing and " +
      "-max-failures by majority (quorum), so three or five voters are best. With `auto`, " +
      "gossipcheck chooses up to five voters, and replaces a voter that stays down or is removed " +
      "with `gcheck forget`.",
  },
  drain: {
    ...SHARED_FLAGS.drain,
    meaning: "Take a member out of the load balancer, and wait this long before it starts its " +
      "repairs. The member's health endpoints return 503 until it is healthy again. After the " +
      "member has returned to service, there is a second wait of the same length before the " +
      "next member begins. If the repairs fail, the member stays out of the load balancer " +
      "and raises an alert. With this flag, -max-repairing defaults to 1.",
  },
  healthy: {
    ...SHARED_FLAGS.healthy,
    unset: "the schedule itself",
    meaning: "With -drain: the schedules that serve as the health check. A member must pass them " +
      "after its repairs. If the schedule targets several members, the last healthy member is " +
      "never taken out of the load balancer.",
  },
  "healthy-timeout": {
    ...SHARED_FLAGS["healthy-timeout"],
    meaning: "With -drain: how long a member may take to become healthy after its repairs. A " +
      "member that takes longer counts as failed.",
  },
  "alert-after": {
    field: "alertAfter",
    brief: "alert after N failed runs in a row",
    value: COUNT,
    unset: "2. The default is 1 for checks that search logs, and for schedules whose runs can be " +
      "more than 10 minutes apart",
    meaning: "Alert when a check has failed in this many consecutive runs.",
  },
  "alert-when": {
    field: "alertWhen",
    brief: "alert only if this many members fail",
    value: AMOUNT_FLAG,
    unset: "1",
    meaning: "Alert only if a check fails on at least N members, or on at least N percent of the " +
      "targeted members. A member that has been down for over a day does not count.",
  },
  "fail-when": {
    field: "failWhen",
    brief: "show a failure only if this many members fail",
    value: AMOUNT_FLAG,
    unset: "1",
    meaning: "Count a check as failing only if it fails on at least N members, or on at least N " +
      "percent of the targeted members. Unlike -alert-when, this flag affects not only alerts, " +
      "but also the status and the web UI. For example, with `100%`, a check passes as long as " +
      "it passes on one member. The members on which the check fails are then listed as " +
      "`tolerated`.",
  },
  ...STAGES,
} as const;

const DRY_RUN = {
  "dry-run": {
    ...SHARED_FLAGS["dry-run"],
    meaning: "Change nothing, and only show how the schedule would change.",
  },
} as const;
const WAITING = {
  wait: {
    field: "awaitsResults",
    brief: "wait for the results of the members",
    on: true,
    meaning: "Wait until each targeted member has run the checks and their repairs. The exit " +
      "code is then 1 if a check still fails, and 3 if a member has not reported a result. The " +
      "next run of a schedule with -cron may be hours away. If that run is not due within " +
      "-timeout, gcheck does not wait.",
  },
} as const;
const RESET = {
  reset: {
    field: "resetsOmitted",
    brief: "do not keep an omitted target, drain or limit",
    on: true,
    meaning:
      "Reset an omitted target, drain, repair limit, -job or -time-zone to its default, instead " +
      "of keeping it.",
  },
} as const;
const CHANGING = shared("comment", "sign");
/** For a change that takes over parts of the stored schedule. */
const REPLACING = shared("comment", "sign", "trusted-keys");
const RUNNING = {
  retry: {
    field: "endsBackOff",
    brief: "retry failed repairs now",
    on: true,
    meaning: "Retry failed repairs in this run. Normally, a member waits longer and longer " +
      "before it retries a repair that has failed (the back-off).",
  },
  "no-repairs": {
    field: "skipsRepairs",
    brief: "run the checks without repairs",
    on: true,
    meaning: "Run the checks without their repairs, for example to resolve an alert after a " +
      "manual fix.",
  },
  ...shared("target", "nodes"),
} as const;
const OF_SCHEDULE = { needs: "the NAME of a schedule", completes: "schedules" } as const;
const CHANGES_SCHEDULE = { ...OF_SCHEDULE, flags: CHANGING } as const;

/** The commands, in the order in which help lists them. */
export const SCHEDULE_COMMANDS = {
  schedule: defineCommand({
    brief: "run checks periodically",
    summary: "run checks and their repairs periodically on the members, to monitor them and " +
      "correct drift",
    details: "A schedule is a set of checks that each targeted member runs repeatedly. Members " +
      "that join later run it too. The subcommands are:\n" +
      "- `add NAME` creates a schedule from the checks in -file. Give either -every or -cron. If " +
      "the schedule already exists, `add` replaces it and shows the diff. It keeps an omitted " +
      "target, drain, repair limits, -job and -time-zone. With -batch-size, it is `deploy -yes`.\n" +
      "- `list` lists all schedules, and `show NAME` shows one schedule in full.\n" +
      "- `run NAME` runs the schedule now.\n" +
      "- `pause NAME` stops the schedule from running.\n" +
      "- `resume NAME` lets the schedule run again, and resets its repair limits, so that " +
      "earlier repairs and failures no longer count towards them.\n" +
      "- `rollback NAME` restores the previous version, and ends a halt by -max-failures. " +
      "If the roll-out of a new version was " +
      "interrupted halfway, `rollback` returns all members to the version from before that " +
      "roll-out.\n" +
      "- `remove NAME` deletes the schedule.\n" +
      "- `export DIRECTORY` writes all schedules to that directory, as a fleet file with its " +
      "check files.\n\n" +
      "After `pause`, the health endpoint `/healthz/NAME` keeps its last answer. After " +
      "`remove`, it returns 503 on every member, which empties a load balancer that uses it. To " +
      "stop only the repairs, use `gcheck silence add -hold repairs`.",
    exitCodes: {
      ...CHANGE_EXIT_CODES,
      1: "A member refused the change or already has a newer change, a stage " +
        "failed, an export does not match the schedules exactly, or you answered no when " +
        "`pause` asked for confirmation. With -wait, the code is also 1 if a check still " +
        "fails.",
      2: "The command line or a file is invalid, or there is no such schedule. " +
        "Nothing was sent.",
      3: "A member is down, or its gossipcheck version is too old for the " +
        "change. With -wait, the code is also 3 if a member has not reported a result.",
    },
    examples: [
      "schedule add web -file web.yaml -every 1m",
      "schedule add web -file web.yaml -cron @daily -target role=web",
      "schedule list",
      "schedule show web",
      "schedule pause web -comment 'new release'",
      "schedule resume web",
      "schedule run web",
      "schedule run web -retry -nodes web-2",
      "schedule remove web",
      "schedule rollback web -dry-run",
      "schedule rollback web -batch-size 1",
      "schedule export backup",
    ],
    argument: "[NAME]",
    steps: {
      add: {
        ...OF_SCHEDULE,
        flags: {
          ...READING,
          ...shared("unset-var"),
          ...SCHEDULE_FLAGS,
          ...JUDGING,
          ...RESET,
          ...FORCING,
          ...DRY_RUN,
          ...WAITING,
          ...REPLACING,
        },
      },
      list: { instead: "schedule show NAME", onClusters: "question" },
      show: OF_SCHEDULE,
      pause: CHANGES_SCHEDULE,
      resume: CHANGES_SCHEDULE,
      run: { ...OF_SCHEDULE, flags: { ...RUNNING, ...CHANGING } },
      remove: CHANGES_SCHEDULE,
      rollback: {
        ...OF_SCHEDULE,
        flags: { ...STAGES, ...JUDGING, ...FORCING, ...DRY_RUN, ...REPLACING },
      },
      export: { needs: "a DIRECTORY for fleet.yaml and the check files" },
    },
    permissions: { files: true },
    describesSchedule: true,
    watchesStages: true,
    flags: { ...shared("v"), ...ASKING },
    validate({ args: [step], given, settings }) {
      for (const flag of ["stage-delay", "ignore", "judge-all"] as const) {
        checkNeededFlag(given, flag, "batch-size");
      }
      if (step === "add") checkScheduleFlags(given, settings);
      checkWait(given);
      if (given.has("retry") && given.has("no-repairs")) {
        throw new UsageError("flags -retry and -no-repairs exclude each other: leave one out");
      }
    },
  }),
  apply: defineCommand({
    brief: "send schedules, no plan",
    advisesOnSigterm: true,
    summary: "update the cluster's schedules to match a fleet file, without the plan and the " +
      "canary that deploy adds",
    details: "FILE is a fleet file. Its `schedules` section lists the schedules by name. The " +
      "keys of each schedule are the flags of `gcheck schedule add`, and paths are relative to " +
      "the fleet file. In the `secrets` section, each secret has a target, and gets its value " +
      "from a file (the key `file`) or from an environment variable (the key `env`).\n\n" +
      "The command shows how each schedule in the file differs from the schedule in the cluster, " +
      "and sends only the schedules that have changed. If any part of the file is invalid, " +
      "nothing is sent.\n\n" +
      "With -batch-size, as a flag or as a key of any schedule, the command is `deploy -yes`, " +
      "with its output and exit codes. If the command is interrupted, run it again to continue.",
    exitCodes: {
      ...CHANGE_EXIT_CODES,
      1: "A member refused the change or already has a newer change, or a stage " +
        "failed. With -wait, the code is also 1 if a check still fails. With `-dry-run " +
        "-strict`, it is 1 if something would change.",
      2: "The command line or a file is invalid. Nothing was sent.",
      3: "A member is down, or its gossipcheck version is too old for the " +
        "change. With -wait, the code is also 3 if a member has not reported a result.",
    },
    examples: ["apply fleet.yaml -dry-run", "apply fleet.yaml -prune -batch-size 1,50%"],
    argument: "FILE",
    completes: "files",
    onClusters: "change",
    watchesStages: true,
    flags: {
      prune: {
        field: "prunes",
        brief: "remove schedules that are not in the file",
        on: true,
        meaning: "Also remove the schedules that this fleet file has deployed, and no longer " +
          "lists. If the file has a `secrets` section, the same applies to its secrets. Secrets " +
          "that you set with `gcheck secret set` stay. A file is refused if it " +
          "cannot tell its own schedules from those of another fleet file.",
      },
      ...STAGES,
      ...JUDGING,
      ...DRY_RUN,
      ...WAITING,
      diff: {
        field: "showsFiles",
        brief: "show the diffs of files",
        on: true,
        meaning: "Also show a diff of each file that a `file_equals` check manages, and list the " +
          "changed files in managed folders. Secret files are left out. This flag requires an " +
          "admin token and text output.",
      },
      strict: {
        ...SHARED_FLAGS.strict,
        brief: "with -dry-run: exit with 1 if anything differs",
        meaning: "With -dry-run: exit with code 1 if a schedule would change.",
      },
      ...FORCING,
      ...REPLACING,
      ...shared("var", "unset-var", "v"),
      ...ASKING,
    },
    validate(line) {
      const { strict, dryRun } = line.settings;
      requireTextForDiff(line);
      checkWait(line.given);
      if (!strict || dryRun) return;
      throw new UsageError("flag -strict needs -dry-run: give both, or leave it out");
    },
  }),
};

/** Raises `UsageError` unless these flags together make a schedule. */
export function checkScheduleFlags(
  given: Pick<ReadonlySet<string>, "has">,
  { isJob }: { readonly isJob?: boolean | undefined },
): void {
  if (!given.has("file")) {
    throw new UsageError("schedule add needs checks: give -file FILE, or -file - for stdin");
  }
  if (given.has("every") === given.has("cron")) {
    throw new UsageError("schedule add needs either -every DURATION or -cron EXPRESSION");
  }
  if (given.has("time-zone") && !given.has("cron")) {
    throw new UsageError("flag -time-zone needs -cron: an interval has no time zone");
  }
  if (isJob && given.has("alert-after")) {
    throw new UsageError(
      "flag -alert-after cannot be used with -job, whose failures alert at once",
    );
  }
  checkNeededFlag(given, "healthy", "drain");
  checkNeededFlag(given, "healthy-timeout", "drain");
  const hasRepairLimit = ["max-repairing", "max-failures", "drain"].some((flag) => given.has(flag));
  if (given.has("arbiters") && !hasRepairLimit) {
    throw new UsageError("flag -arbiters needs -max-repairing or -max-failures");
  }
}

function checkWait(given: Pick<ReadonlySet<string>, "has">): void {
  if (!given.has("wait") || !given.has("dry-run")) return;
  throw new UsageError("flags -wait and -dry-run exclude each other: leave one out");
}
