/**
 * The commands that make silences of each kind.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { ACCEPT_MAX_MS, NAME_MAX_BYTES } from "../../base/limits.ts";
import type { ValueKind } from "../../config/flag_table.ts";
import { durationBetween } from "../../config/value_kinds.ts";
import { type Hold, HOLDS } from "../../status/silence_model.ts";
import { type From, parseFrom } from "../../status/since.ts";
import { textUpTo } from "../flag_values.ts";
import { defineCommand } from "./command.ts";
import { ASKING, shared, SHARED_FLAGS } from "./shared_flags.ts";

const NAME: ValueKind<string> = textUpTo(NAME_MAX_BYTES, "NAME");
/** Help shows no range, because the maximum depends on the command. */
const DURATION: ValueKind<number> = {
  ...durationBetween({ least: 1_000, most: ACCEPT_MAX_MS }),
  range: undefined,
};
const FROM: ValueKind<From> = { placeholder: "TIME", parse: parseFrom };
const HOLD: ValueKind<Hold> = {
  placeholder: HOLDS.join("|"),
  parse(text) {
    const hold = HOLDS.find((each) => each === text);
    if (hold !== undefined) return hold;
    throw new UsageError(`bad value ${JSON.stringify(text)}: expected ${HOLDS.join(" or ")}`);
  },
};

const SILENCING = {
  for: {
    field: "silenceMs",
    value: DURATION,
    unset: "none",
    meaning: "How long the silence lasts, or with -cron each of its windows: at most 30d.",
  },
  ...shared("nodes", "target", "comment", "sign"),
} as const;

const TIMING = {
  from: {
    field: "from",
    value: FROM,
    unset: "now",
    meaning: "When the silence begins: after a delay such as 2h, at the next 22:00, or at a time " +
      "such as 2025-01-31T14:00. Without an offset, a time is in the zone of this machine.",
  },
  cron: {
    ...SHARED_FLAGS.cron,
    meaning: "The times at which a window of -for begins, as in a crontab: '0 3 * * 0' or @daily.",
  },
  ...shared("time-zone"),
} as const;

const OWN_NODE = {
  nodes: { ...SHARED_FLAGS.nodes, unset: "the daemon's member" },
  target: { ...SHARED_FLAGS.target, unset: "the daemon's member" },
} as const;

/** The commands in the order of help. */
export const SILENCE_COMMANDS = {
  silence: defineCommand({
    brief: "hold alerts and repairs",
    summary: "hold alerts and repairs for a time, once or at the times of a cron expression",
    details: "add needs -for, and at least one of NAME, -nodes, -target, -schedule and -check. " +
      "NAME is a schedule, a check or SCHEDULE/CHECK. It " +
      "covers what matches all of them. The checks go on. With -cron it recurs until it is " +
      "removed. list shows all that have not ended, also those of maintenance, ack and accept; " +
      "remove ends one by its id, or the first characters of that. Exit status: as for schedule.",
    examples: [
      "silence add -nodes db-1 -for 2h -comment 'new disk'",
      "silence add web/nginx -for 30m",
      "silence add -target role=db -cron '0 3 * * 0' -for 2h",
      "silence list",
      "silence remove 5f0c",
    ],
    argument: "[NAME|ID]",
    steps: {
      add: {
        mayHaveArgument: true,
        completes: "schedules and checks",
        flags: {
          ...SILENCING,
          ...TIMING,
          schedule: {
            field: "silencedSchedule",
            value: NAME,
            unset: "all schedules",
            meaning: "Silence only this schedule; * and ? are wildcards.",
          },
          check: {
            field: "silencedCheck",
            value: NAME,
            unset: "all checks",
            meaning:
              "Silence only the checks with this name, or SCHEDULE/CHECK; * and ? are wildcards.",
          },
          hold: {
            field: "hold",
            value: HOLD,
            unset: "both",
            meaning: "Hold only alerts, or only repairs.",
          },
        },
      },
      list: { onClusters: "question" },
      remove: {
        needs: 'an ID: "gcheck silence list" shows all',
        completes: "silences",
        flags: shared("comment", "sign"),
      },
    },
    onClusters: "change",
    flags: { ...shared("v"), ...ASKING },
    validate({ args: [step, name], given }) {
      if (step !== "add") return;
      if (name && (given.has("schedule") || given.has("check"))) {
        throw new UsageError("silence add takes a NAME, or -schedule and -check: leave one out");
      }
      if (
        !name &&
        !(["nodes", "target", "schedule", "check"] as const).some((flag) => given.has(flag))
      ) {
        throw new UsageError(
          "silence add needs -nodes, -target, -schedule or -check: -nodes '*' silences all",
        );
      }
      if (!given.has("for")) throw new UsageError("silence add needs -for, such as -for 2h");
    },
  }),
  maintenance: defineCommand({
    brief: "take members out of use",
    summary: "take members out of their load balancers, and hold their alerts and repairs",
    details: "From start until end, or until -for is over, /healthz/SCHEDULE and /readyz of the " +
      "members answer with 503. The checks go on. Without -nodes and -target, it is the member " +
      "that gcheck asks: this host. Exit status: as for schedule.",
    examples: ["maintenance start -nodes web-2 -for 30m -comment deploy", "maintenance end"],
    steps: {
      start: {
        instead: "-nodes NAME",
        flags: { ...SILENCING, for: { ...SILENCING.for, unset: "1h" }, ...OWN_NODE, ...TIMING },
      },
      end: { instead: "-nodes NAME", flags: { ...OWN_NODE, ...shared("comment", "sign") } },
    },
    defaultsToOwnNode: true,
    flags: { ...shared("v"), ...ASKING },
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
    flags: {
      ...SILENCING,
      for: {
        ...SILENCING.for,
        meaning: "How long the acknowledgement lasts if the problem is not resolved: at most 30d.",
        unset: "30d",
      },
      ...shared("v"),
      ...ASKING,
    },
    validate({ args, given }) {
      if (args.length > 0 || given.has("nodes") || given.has("target")) return;
      throw new UsageError("ack needs a NAME such as web/nginx, or -nodes");
    },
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
    flags: {
      ...SILENCING,
      for: { ...SILENCING.for, meaning: "How long the finding is accepted: at most 366d." },
      ...shared("v"),
      ...ASKING,
    },
  }),
};
