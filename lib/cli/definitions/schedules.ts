/**
 * The commands that set schedules.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";
import { EVERY_MAX_MS, EVERY_MIN_MS, SCHEDULE_COUNT_MAX } from "../../base/limits.ts";
import { durationBetween, integerBetween, wordList } from "../../config/value_kinds.ts";
import { AMOUNT_FLAG } from "../flag_values.ts";
import { DEFAULT_TIME_ZONE } from "../time_zones.ts";
import { defineCommand, requireTextForDiff } from "./command.ts";
import { ASKING, READING, shared, SHARED_FLAGS } from "./shared_flags.ts";

/** The values of the flags that are not given. */
export const SCHEDULE_DEFAULTS = {
  timeZone: DEFAULT_TIME_ZONE,
  maxRepairs: 3,
  repairWindowMs: 3_600_000,
} as const;

const COUNT = integerBetween({ least: 1, most: SCHEDULE_COUNT_MAX });
const PERIOD = durationBetween({
  least: EVERY_MIN_MS,
  most: EVERY_MAX_MS,
});
const NAMES = wordList({ placeholder: "NAME,…" });

const STAGES = {
  "batch-size": {
    ...SHARED_FLAGS["batch-size"],
    meaning: "Roll out a new version in stages of N members, or N percent of them. If it fails " +
      "on a member, roll it back on all. In a list such as 1,10%,50%, the last size repeats.",
    tradeOff: undefined,
    unset: "all members at once",
  },
  ...shared("stage-delay"),
} as const;

/** The flags that describe a schedule besides its checks. They are also keys of `fleet.yaml`. */
export const SCHEDULE_FLAGS = {
  every: {
    field: "everyMs",
    value: PERIOD,
    unset: "none",
    meaning: "How often the schedule runs. The members spread their runs over this interval.",
  },
  ...shared("cron", "time-zone", "target", "nodes"),
  job: {
    field: "isJob",
    on: true,
    meaning: "Treat the repairs as planned work, such as patching. A check that is waiting for " +
      "its repair is shown as due, and does not alert. A failed repair, an error or a missed run " +
      "does alert.",
  },
  "max-repairing": {
    field: "maxRepairing",
    value: AMOUNT_FLAG,
    unset: "no limit",
    meaning: "Concurrency limit: at most N members, or N percent of the targeted ones, repair " +
      "for this schedule at once. A member that cannot reach a quorum of the voters (-arbiters) " +
      "does not repair.",
  },
  "max-repairs": {
    field: "maxRepairs",
    value: COUNT,
    unset: String(SCHEDULE_DEFAULTS.maxRepairs),
    meaning: "Repair limit: how often a member may repair the same check within -repair-window.",
  },
  "repair-window": {
    field: "repairWindowMs",
    value: PERIOD,
    unset: formatDuration(SCHEDULE_DEFAULTS.repairWindowMs),
    meaning: "The time window for -max-repairs.",
  },
  "max-failures": {
    ...SHARED_FLAGS["max-failures"],
    meaning: "Halt all repairs as soon as repairs have failed on this many members, so 1 halts " +
      "at the first failure (the roll-out of a batch tolerates that many).",
    unset: "never",
  },
  arbiters: {
    field: "arbiters",
    value: NAMES,
    unset: "the schedule's current voters, or else auto",
    meaning: "The voters: the members that enforce -max-repairing and -max-failures by quorum. " +
      "Three or five are best. With auto, up to five members are chosen, and are replaced if " +
      "they are forgotten or stay down.",
  },
  drain: {
    ...SHARED_FLAGS.drain,
    meaning: "Take a member out of the load balancer this long before its repairs. Its health " +
      "endpoints return 503 until it is healthy again. The next member starts when it has been " +
      "back for the same time. A member that fails stays drained, and raises an alert. With this " +
      "flag, -max-repairing defaults to 1.",
  },
  healthy: {
    ...SHARED_FLAGS.healthy,
    unset: "the schedule itself",
    meaning: "With -drain: the schedules that a member must pass after its repairs, as a health " +
      "check. If the target has several members, the last healthy one is not drained.",
  },
  "healthy-timeout": {
    ...SHARED_FLAGS["healthy-timeout"],
    meaning: "With -drain: how long a member has to become healthy after its repairs. After " +
      "that, it counts as failed.",
  },
  "alert-after": {
    field: "alertAfter",
    value: COUNT,
    unset: "2, or 1 for log checks and if runs can be more than 10 minutes apart",
    meaning: "Alert when a check has failed in this many consecutive runs.",
  },
  "alert-when": {
    field: "alertWhen",
    value: AMOUNT_FLAG,
    unset: "1",
    meaning: "Alert only if a check fails on at least N members, or N percent of the targeted " +
      "ones.",
  },
  "fail-when": {
    field: "failWhen",
    value: AMOUNT_FLAG,
    unset: "1",
    meaning: "Like -alert-when, but it also applies to the status and the web UI. With 100%, a " +
      "check passes as long as it passes on one member, and its failures on the others are " +
      "listed as tolerated.",
  },
  ...STAGES,
} as const;

const DRY_RUN = {
  "dry-run": { ...SHARED_FLAGS["dry-run"], meaning: "Only show how the schedule would change." },
} as const;
const WAITING = {
  wait: {
    field: "awaitsResults",
    on: true,
    meaning: "Wait until each targeted member has run the checks and their repairs. Exit with " +
      "code 1 if a check still fails, and with 3 if a member has no result. The command does not " +
      "wait for a -cron run that is due after -timeout.",
  },
} as const;
const CHANGING = shared("comment", "sign");
const RUNNING = {
  retry: {
    field: "endsBackOff",
    on: true,
    meaning: "Reset the back-off after failed repairs, so that this run retries them.",
  },
  "no-repairs": {
    field: "skipsRepairs",
    on: true,
    meaning: "Run the checks without their repairs, for example to resolve an alert after a " +
      "manual fix.",
  },
  ...shared("target", "nodes"),
} as const;
const OF_SCHEDULE = { needs: "the NAME of a schedule", completes: "schedules" } as const;
const CHANGES_SCHEDULE = { ...OF_SCHEDULE, flags: CHANGING } as const;

/** The commands in the order of help. */
export const SCHEDULE_COMMANDS = {
  schedule: defineCommand({
    brief: "run checks periodically",
    summary: "run checks and their repairs periodically on the members, to monitor them and " +
      "correct drift",
    details: "add NAME creates a schedule from -file, with -every or -cron. Every targeted " +
      "member runs it, including members that join later. If the name exists, add replaces the " +
      "schedule and shows the diff; an identical schedule changes nothing. With -batch-size, a " +
      "new version runs on a few members first, and is rolled back if it fails there.\n\n" +
      "list and show display schedules. run runs one now. pause stops its runs. resume restarts " +
      "them, and resets all repair limits. rollback restores the previous version, or ends an " +
      "interrupted roll-out. remove deletes the schedule. export DIRECTORY writes all schedules " +
      "as a fleet file with its check files.\n\n" +
      "After pause or remove, /healthz/NAME returns 503 on every member. To stop only the " +
      "repairs, use silence add -hold repairs.\n\n" +
      "Exit codes: 0 all members have the change, 1 a member refuses it, a stage has failed, an " +
      "export is not exact, or you declined a pause, 2 invalid usage or file (nothing was sent), " +
      "3 a member is unreachable or its version is too old, 4 the daemon is unreachable.",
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
        flags: { ...READING, ...SCHEDULE_FLAGS, ...DRY_RUN, ...WAITING, ...CHANGING },
      },
      list: { instead: "schedule show NAME", onClusters: "question" },
      show: OF_SCHEDULE,
      pause: CHANGES_SCHEDULE,
      resume: CHANGES_SCHEDULE,
      run: { ...OF_SCHEDULE, flags: { ...RUNNING, ...CHANGING } },
      remove: CHANGES_SCHEDULE,
      rollback: { ...OF_SCHEDULE, flags: { ...STAGES, ...DRY_RUN, ...CHANGING } },
      export: { needs: "a DIRECTORY for fleet.yaml and the check files" },
    },
    permissions: { files: true },
    describesSchedule: true,
    flags: { ...shared("v"), ...ASKING },
    validate({ args: [step], given }) {
      if (step === "add") checkScheduleFlags(given);
      checkWait(given);
      if (given.has("retry") && given.has("no-repairs")) {
        throw new UsageError("flags -retry and -no-repairs exclude each other: leave one out");
      }
    },
  }),
  apply: defineCommand({
    brief: "sync schedules to a file",
    summary: "update the cluster's schedules to match a fleet file, without the plan and canary " +
      "of deploy",
    details: "FILE lists the schedules by name under the key schedules. Their keys are the flags " +
      "of schedule add, and paths are relative to the file. Under the key secrets, each secret " +
      "has a target, and a file or env that provides its value.\n\n" +
      "apply shows how the definitions differ, and sends only those that have changed. Nothing " +
      "is sent unless the whole file is valid. With -batch-size, each changed schedule is tried " +
      "on a few members first. If one fails, it is rolled back, and the remaining schedules are " +
      "not changed. If the command is interrupted, run it again to continue.\n\n" +
      "Exit codes: as for schedule. With -dry-run -strict, the code is 1 if anything would " +
      "change.",
    examples: ["apply fleet.yaml -dry-run", "apply fleet.yaml -prune -batch-size 1,50%"],
    argument: "FILE",
    completes: "files",
    onClusters: "change",
    flags: {
      prune: {
        field: "prunes",
        on: true,
        meaning: "Also remove the schedules that are not in the file. If the file has the key " +
          "secrets, also remove the secrets that apply has set and that are no longer in it.",
      },
      ...STAGES,
      ...DRY_RUN,
      ...WAITING,
      diff: {
        field: "showsFiles",
        on: true,
        meaning: "Also show the diffs of the files of file_equals checks, except for secret " +
          "files, and list the changed files of folders. Requires an admin token and text output.",
      },
      strict: {
        ...SHARED_FLAGS.strict,
        meaning: "With -dry-run: exit with code 1 if a schedule would change.",
      },
      ...CHANGING,
      ...shared("v"),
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
export function checkScheduleFlags(given: Pick<ReadonlySet<string>, "has">): void {
  if (!given.has("file")) {
    throw new UsageError("schedule add needs checks: give -file FILE, or -file - for stdin");
  }
  if (given.has("every") === given.has("cron")) {
    throw new UsageError("schedule add needs either -every DURATION or -cron EXPRESSION");
  }
  if (given.has("time-zone") && !given.has("cron")) {
    throw new UsageError("flag -time-zone needs -cron: an interval has no time zone");
  }
  if (given.has("job") && given.has("alert-after")) {
    throw new UsageError(
      "flag -alert-after cannot be used with -job, whose failures alert at once",
    );
  }
  const needsDrain = ["healthy", "healthy-timeout"].find((flag) => given.has(flag));
  if (needsDrain !== undefined && !given.has("drain")) {
    throw new UsageError(`flag -${needsDrain} needs -drain: give both, or leave it out`);
  }
  const hasBrake = ["max-repairing", "max-failures", "drain"].some((flag) => given.has(flag));
  if (given.has("arbiters") && !hasBrake) {
    throw new UsageError("flag -arbiters needs -max-repairing or -max-failures");
  }
}

function checkWait(given: Pick<ReadonlySet<string>, "has">): void {
  if (!given.has("wait") || !given.has("dry-run")) return;
  throw new UsageError("flags -wait and -dry-run exclude each other: leave one out");
}
