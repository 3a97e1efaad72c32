/**
 * The commands that keep checks running, and show and route what they find.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { checkScheduleFlags } from "../watch_flags.ts";
import { ASKING, type Commands, defineCommand, READING } from "./command.ts";

const OF_SCHEDULE = { needs: "the NAME of a schedule", completes: "schedules" } as const;
const CHANGES_SCHEDULE = { ...OF_SCHEDULE, flags: ["comment", "sign"] } as const;
const SILENCING = ["for", "nodes", "target", "comment", "sign"] as const;
const TIMING = ["from", "cron", "time-zone"] as const;
const silences = () => import("../commands/watch/silence.ts");

/** The group in the order of help. */
export const WATCH_COMMANDS: Commands = {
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
      "ends the schedule. After pause or remove, /healthz/NAME answers with 503 on every node; " +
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
      "schedule remove web",
      "schedule rollback web -dry-run",
      "schedule export backup",
    ],
    argument: "[NAME]",
    steps: {
      add: {
        ...OF_SCHEDULE,
        flags: [
          ...READING,
          "every",
          "cron",
          "time-zone",
          "target",
          "nodes",
          "max-repairing",
          "max-repairs",
          "repair-window",
          "max-failures",
          "arbiters",
          "alert-after",
          "alert-when",
          "batch-size",
          "stage-delay",
          "dry-run",
          "comment",
          "sign",
        ],
      },
      list: { instead: "schedule show NAME" },
      show: OF_SCHEDULE,
      pause: CHANGES_SCHEDULE,
      resume: CHANGES_SCHEDULE,
      run: CHANGES_SCHEDULE,
      remove: CHANGES_SCHEDULE,
      rollback: { ...OF_SCHEDULE, flags: ["dry-run", ...CHANGES_SCHEDULE.flags] },
      export: { needs: "a DIRECTORY for fleet.yaml and the check files" },
    },
    permissions: { files: true },
    flags: ["v", ...ASKING],
    validate({ args: [step], given }) {
      if (step === "add") checkScheduleFlags(given);
    },
    run: async (context) => (await import("../commands/watch/schedule.ts")).schedule(context),
  }),
  apply: defineCommand({
    brief: "set schedules by a file",
    summary: "make the schedules those of a file: show the difference, and change only that",
    details: "FILE has the schedules by name under the key schedules. Their keys are the flags " +
      "of schedule add, and paths start at the file. Nothing is sent unless all of it is valid. " +
      "With -batch-size each changed schedule is tried on a few members first; if one fails, it " +
      "is taken back and the later ones stay as they are. Repeat an interrupted command to go " +
      "on. Exit status: as for schedule; with -dry-run -strict, 1 if anything would change.",
    examples: ["apply fleet.yaml -dry-run", "apply fleet.yaml -prune -batch-size 1,50%"],
    argument: "FILE",
    completes: "files",
    flags: [
      "prune",
      "batch-size",
      "stage-delay",
      "dry-run",
      "strict",
      "comment",
      "sign",
      "v",
      ...ASKING,
    ],
    validate({ settings: { strict, dryRun } }) {
      if (!strict || dryRun) return;
      throw new UsageError("flag -strict needs -dry-run: give both, or leave it out");
    },
    run: async (context) => (await import("../commands/watch/apply.ts")).apply(context),
  }),
  status: defineCommand({
    brief: "show what fails now",
    summary: "show what the schedules find failing: where, since when and why",
    details: "Any daemon answers for the whole cluster. With a SCHEDULE, only that one is shown " +
      "and counts. A member that is failed, has left, is overdue or is too old for schedules is " +
      "named, with its last known state. -v shows passing checks too. Exit status: 0 all checks " +
      "pass on all members, 1 a check does not, 2 bad usage or no such SCHEDULE, 3 results of a " +
      "member are missing or old, one stays drained, or there is no schedule, 4 no daemon.",
    examples: ["status", "status web -watch"],
    argument: "[SCHEDULE]",
    completes: "schedules",
    flags: ["target", "nodes", "watch", "quiet", "v", ...ASKING],
    validate({ given }) {
      if (given.has("watch") && given.has("quiet")) {
        throw new UsageError("flag -watch shows every change: leave out -quiet");
      }
    },
    run: async (context) => (await import("../commands/watch/status.ts")).status(context),
  }),
  history: defineCommand({
    brief: "show what has happened",
    summary:
      "show what has happened: failures, repairs, roll-outs, changes of schedules and silences",
    details: "NAME is a check, a schedule, or SCHEDULE/CHECK. Each member keeps its own events " +
      "for 30 days. -v shows the output of repairs. Exit status: 0 the events are shown, 2 bad " +
      "usage, 3 those of a member are missing because it does not answer, 4 no daemon.",
    examples: ["history -since 7d web"],
    argument: "[NAME]",
    completes: "schedules and checks",
    flags: ["since", "until", "timeline", "nodes", "v", ...ASKING],
    run: async (context) => (await import("../commands/watch/status.ts")).history(context),
  }),
  silence: defineCommand({
    brief: "hold alerts and repairs",
    summary: "hold alerts and repairs for a time, once or at the times of a cron expression",
    details: "add needs -for, and at least one of -nodes, -target, -schedule and -check; it " +
      "covers what matches all of them. The checks go on. With -cron it recurs until it is " +
      "removed. list shows all that have not ended, also those of maintenance, ack and accept; " +
      "remove ends one by its id, or the first characters of that. Exit status: as for schedule.",
    examples: [
      "silence add -nodes db-1 -for 2h -comment 'new disk'",
      "silence add -target role=db -cron '0 3 * * 0' -for 2h",
      "silence list",
      "silence remove 5f0c",
    ],
    argument: "[ID]",
    steps: {
      add: { flags: [...SILENCING, ...TIMING, "schedule", "check", "hold"] },
      list: {},
      remove: {
        needs: 'an ID: "gcheck silence list" shows all',
        completes: "silences",
        flags: ["comment", "sign"],
      },
    },
    flags: ["v", ...ASKING],
    validate({ args: [step], given }) {
      if (step !== "add") return;
      if (!(["nodes", "target", "schedule", "check"] as const).some((flag) => given.has(flag))) {
        throw new UsageError(
          "silence add needs -nodes, -target, -schedule or -check: -nodes '*' silences all",
        );
      }
      if (!given.has("for")) throw new UsageError("silence add needs -for, such as -for 2h");
    },
    run: async (context) => (await silences()).silence(context),
  }),
  maintenance: defineCommand({
    brief: "take members out of use",
    summary: "take members out of their load balancers, and hold their alerts and repairs",
    details: "From start until end, or until -for is over, /healthz/SCHEDULE and /readyz of the " +
      "members answer with 503. The checks go on. Without -nodes and -target, it is the member " +
      "that gcheck asks: this host. Exit status: as for schedule.",
    examples: ["maintenance start -nodes web-2 -for 30m -comment deploy", "maintenance end"],
    steps: {
      start: { instead: "-nodes NAME", flags: [...SILENCING, ...TIMING] },
      end: { instead: "-nodes NAME", flags: ["nodes", "target", "comment", "sign"] },
    },
    flags: ["v", ...ASKING],
    run: async (context) => (await silences()).maintenance(context),
  }),
  ack: defineCommand({
    brief: "stop reminders",
    summary: "acknowledge a problem: no reminders until it is resolved",
    details: "NAME is SCHEDULE/CHECK, a schedule or a check. Without it, all problems of -nodes " +
      "are acknowledged, also that a member is down. It covers only the problems and " +
      "members of now: a further one alerts. Repairs go on. Exit status: as for schedule; 2 also " +
      "if there is no such problem.",
    examples: ["ack web/nginx", "ack -nodes db-2 -comment 'disk ordered'"],
    argument: "[NAME]",
    completes: "schedules and checks",
    flags: [...SILENCING, "v", ...ASKING],
    validate({ args, given }) {
      if (args.length > 0 || given.has("nodes") || given.has("target")) return;
      throw new UsageError("ack needs a NAME such as web/nginx, or -nodes");
    },
    run: async (context) => (await silences()).mark(context, "ack"),
  }),
  accept: defineCommand({
    brief: "accept a known finding",
    summary: "accept a known finding for up to a year, with a reason",
    details: "CHECK is a check or SCHEDULE/CHECK; * and ? are wildcards. It needs -for and " +
      "-comment. The check still runs, but its failure does not alert, is not repaired and " +
      "leaves the status green, which lists it as accepted with the comment. " +
      '"gcheck silence remove" takes that back. Exit status: as for schedule.',
    examples: ["accept cis/rule_12 -for 180d -comment 'ticket 12'"],
    argument: "CHECK",
    completes: "schedules and checks",
    flags: [...SILENCING, "v", ...ASKING],
    run: async (context) => (await silences()).mark(context, "accept"),
  }),
  notify: defineCommand({
    brief: "test alert receivers",
    summary: "send a test to the receivers of the daemon",
    details: "The daemon sends one test to each receiver in its configuration and calls its " +
      "heartbeat, or only the one with the NAME. Exit status: 0 all have accepted it, 1 one has " +
      "not, 2 bad usage or no such receiver, 4 no daemon.",
    examples: ["notify test"],
    argument: "[NAME]",
    steps: { test: { mayHaveArgument: true } },
    flags: ASKING,
    run: async (context) => (await import("../commands/watch/notify.ts")).notify(context),
  }),
  ui: defineCommand({
    brief: "log in to the live page",
    summary: "print a link that logs in to the daemon's live page",
    details: "The daemon needs -http. The link works once, within 5 minutes, and its session " +
      "has the role of your token. Exit status: 0 the link is printed, 2 bad usage or no -http, " +
      "4 no daemon.",
    examples: ["ui"],
    flags: ASKING,
    run: async (context) => (await import("../commands/watch/ui.ts")).ui(context),
  }),
};
