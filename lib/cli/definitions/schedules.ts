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
    meaning: "Try a new version in stages of N members, or N percent of all, and take it back " +
      "from all if it fails on a member. Of a list such as 1,10%,50% the last size repeats.",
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
    meaning: "Interval of the schedule. The members spread their runs over it.",
  },
  ...shared("cron", "time-zone", "target", "nodes"),
  job: {
    field: "isJob",
    on: true,
    meaning: "The repairs are planned work, such as patching. A check that waits for its repair " +
      "is due, and does not alert; a failed repair, an error and a missed run do.",
  },
  "max-repairing": {
    field: "maxRepairing",
    value: AMOUNT_FLAG,
    unset: "no limit",
    meaning: "At most N members, or N percent of the targeted ones, repair for the schedule at " +
      "once. A member that reaches no majority of the arbiters does not repair.",
  },
  "max-repairs": {
    field: "maxRepairs",
    value: COUNT,
    unset: String(SCHEDULE_DEFAULTS.maxRepairs),
    meaning: "A member repairs one check at most this often within -repair-window.",
  },
  "repair-window": {
    field: "repairWindowMs",
    value: PERIOD,
    unset: formatDuration(SCHEDULE_DEFAULTS.repairWindowMs),
    meaning: "The time within which -max-repairs counts.",
  },
  "max-failures": {
    ...SHARED_FLAGS["max-failures"],
    meaning: "Halt all repairs when repairs have failed on this many members.",
    unset: "never",
  },
  arbiters: {
    field: "arbiters",
    value: NAMES,
    unset: "those that the schedule has, or else auto",
    meaning: "The members that enforce -max-repairing and -max-failures; best three or five. " +
      "With auto, up to five members are chosen, and replaced when they are forgotten or stay down.",
  },
  drain: {
    ...SHARED_FLAGS.drain,
    meaning: "From this long before its repairs until it has passed, a member's health routes " +
      "answer 503. The next member begins when it has been back for as long. One that fails " +
      "stays drained, and alerts. -max-repairing is then 1 by default.",
  },
  healthy: {
    ...SHARED_FLAGS.healthy,
    unset: "the schedule itself",
    meaning: "With -drain: the schedules that a member must pass after its repairs. The last " +
      "member of a target of several that passes one is not drained.",
  },
  "healthy-timeout": {
    ...SHARED_FLAGS["healthy-timeout"],
    meaning: "With -drain: a member has failed if it has not passed this long after its repairs.",
  },
  "alert-after": {
    field: "alertAfter",
    value: COUNT,
    unset: "2, or 1 for the lines of a log and if runs can be over 10 minutes apart",
    meaning: "A check alerts when it has failed in this many runs in a row.",
  },
  "alert-when": {
    field: "alertWhen",
    value: AMOUNT_FLAG,
    unset: "1",
    meaning: "A check alerts only if it fails on N members, or N percent of the targeted ones.",
  },
  "fail-when": {
    field: "failWhen",
    value: AMOUNT_FLAG,
    unset: "1",
    meaning: "The same for the status and the page too. With 100%, a check passes while it " +
      "passes on one member; its other failures are listed as tolerated.",
  },
  ...STAGES,
} as const;

const DRY_RUN = {
  "dry-run": { ...SHARED_FLAGS["dry-run"], meaning: "Only show the difference." },
} as const;
const WAITING = {
  wait: {
    field: "awaitsResults",
    on: true,
    meaning: "Wait until each targeted member has run the checks and their repairs. Exit with " +
      "status 1 if a check then fails, and with 3 if a member has no result. A -cron time after " +
      "-timeout is not awaited.",
  },
} as const;
const CHANGING = shared("comment", "sign");
const RUNNING = {
  retry: {
    field: "endsBackOff",
    on: true,
    meaning: "End the back-off after failed repairs, so that this run tries them again.",
  },
  "no-repairs": {
    field: "skipsRepairs",
    on: true,
    meaning: "Only check, which ends an alert after a repair by hand.",
  },
  ...shared("target", "nodes"),
} as const;
const OF_SCHEDULE = { needs: "the NAME of a schedule", completes: "schedules" } as const;
const CHANGES_SCHEDULE = { ...OF_SCHEDULE, flags: CHANGING } as const;

/** The commands in the order of help. */
export const SCHEDULE_COMMANDS = {
  schedule: defineCommand({
    brief: "run checks regularly",
    summary: "run checks and their repairs on the members at an interval, with no server",
    details: "add NAME with -file, and -every or -cron, makes every targeted member run the " +
      "checks, also one that joins later. Under an existing name it replaces the schedule and " +
      "shows the difference; the same schedule changes nothing. With -batch-size a new version " +
      "runs on a few members first, and is taken back if it fails there. rollback restores the " +
      "version before, or ends a roll-out that was interrupted. export DIRECTORY writes the files " +
      "for apply. list and show read; pause stops " +
      "the runs; resume starts them again and releases all brakes; run runs once now; remove " +
      "ends the schedule. After pause or remove, /healthz/NAME answers with 503 on every member; " +
      "silence add -hold repairs stops only the repairs. Exit status: 0 all members have the change, 1 a member " +
      "refuses it, a stage has failed or an export is not exact, 2 bad usage or file (nothing " +
      "was sent), 3 a member is unreached or too old, " +
      "4 no daemon.",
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
    brief: "set schedules by a file",
    summary: "make the schedules those of a file: show the difference, and change only that",
    details: "FILE has the schedules by name under the key schedules. Their keys are the flags " +
      "of schedule add, and paths start at the file. Under the key secrets, each secret has a " +
      "target, and a file or an env with its value. Nothing is sent unless all of it is valid. " +
      "With -batch-size each changed schedule is tried on a few members first; if one fails, it " +
      "is taken back and the later ones stay as they are. Repeat an interrupted command to go " +
      "on. Exit status: as for schedule; with -dry-run -strict, 1 if anything would change.",
    examples: ["apply fleet.yaml -dry-run", "apply fleet.yaml -prune -batch-size 1,50%"],
    argument: "FILE",
    completes: "files",
    onClusters: "change",
    flags: {
      prune: {
        field: "prunes",
        on: true,
        meaning: "For apply: also remove the schedules that the file lacks. If it has the key " +
          "secrets, likewise the secrets that apply has set.",
      },
      ...STAGES,
      ...DRY_RUN,
      ...WAITING,
      diff: {
        field: "showsFiles",
        on: true,
        meaning:
          "Also show the changed lines of the files of file_equals, unless they are secret, and " +
          "name the changed files of folders. It needs admin rights, and the format text.",
      },
      strict: {
        ...SHARED_FLAGS.strict,
        meaning: "With -dry-run: exit with status 1 if a schedule would change.",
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
    throw new UsageError("flag -alert-after does not go with -job, whose failures alert at once");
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
