/**
 * The commands that make silences of each kind.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { ACCEPT_MAX_MS, NAME_MAX_BYTES } from "../../base/limits.ts";
import type { ValueKind } from "../../base/flags/flag_table.ts";
import { durationBetween } from "../../base/flags/value_kinds.ts";
import { type Hold, HOLDS } from "../../model/views/silence_model.ts";
import { type From, parseFrom } from "../../model/views/since.ts";
import { textUpTo } from "../flag_values.ts";
import { defineCommand } from "./command.ts";
import { CHANGE_EXIT_CODES } from "./exit_codes.ts";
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
    brief: "how long it lasts",
    value: DURATION,
    unset: "none",
    meaning: "How long the silence lasts. With -cron, this is the length of each recurring " +
      "window. The maximum is 30d.",
  },
  ...shared("nodes", "target", "comment", "sign"),
} as const;

const TIMING = {
  from: {
    field: "from",
    brief: "when it starts: a delay or a time",
    value: FROM,
    unset: "now",
    meaning: "When the silence starts. Give a delay such as `2h`, a time of day such as `22:00`, " +
      "or a date and time such as `2025-01-31T14:00`. A time of day means its next occurrence. A " +
      "time without a UTC offset is in the time zone of the machine on which you run gcheck.",
  },
  cron: {
    ...SHARED_FLAGS.cron,
    meaning: "Repeat the silence at the times given by this cron expression, such as `'0 3 * * " +
      "0'` or `@daily`. Use -for to set how long it lasts each time.",
  },
  ...shared("time-zone"),
} as const;

const COMPARISON = "Four commands suppress alerts in different ways: `silence`, `maintenance`, " +
  "`ack` and `accept`. To compare them, run `gcheck help silences`.";

const OWN_NODE = {
  nodes: { ...SHARED_FLAGS.nodes, unset: "the member that gcheck is connected to" },
  target: { ...SHARED_FLAGS.target, unset: "the member that gcheck is connected to" },
} as const;

/** The commands, in the order in which help lists them. */
export const SILENCE_COMMANDS = {
  silence: defineCommand({
    brief: "suppress alerts, repairs",
    summary: "suppress alerts and block repairs for a time, once or in recurring windows",
    details: "During a silence, the checks keep running, but they raise no alerts and are not " +
      "repaired. The subcommands are:\n" +
      "- `add` creates a silence, and requires -for. Say what to silence with at least one of " +
      "NAME, -nodes, -target, -schedule and -check. NAME is the name of a schedule or of a " +
      "check, or has the form SCHEDULE/CHECK. You can combine them: `-nodes db-1 -check disk` " +
      "silences only the check disk on db-1. With -cron, the silence recurs until you remove " +
      "it.\n" +
      "- `list` shows all silences that have not ended. This includes the silences that were " +
      "created with `maintenance`, `ack` and `accept`.\n" +
      "- `remove ID` ends a silence. A unique prefix of the id is enough.\n\n" +
      `${COMPARISON}`,
    exitCodes: CHANGE_EXIT_CODES,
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
            brief: "only the schedules with this name",
            value: NAME,
            unset: "all schedules",
            meaning: "Silence only the schedules with this name. `*` and `?` are wildcards.",
          },
          check: {
            field: "silencedCheck",
            brief: "only the checks with this name",
            value: NAME,
            unset: "all checks",
            meaning: "Silence only the checks with this name. To name the check of one schedule, " +
              "write SCHEDULE/CHECK. `*` and `?` are wildcards.",
          },
          hold: {
            field: "hold",
            brief: "only suppress alerts, or only block repairs",
            value: HOLD,
            unset: "the silence does both",
            meaning: "Limit what the silence does. With `alerts`, it only suppresses alerts. " +
              "With `repairs`, it only blocks repairs.",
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
    brief: "drain members for work",
    summary: "take members out of their load balancers, suppress their alerts and block their " +
      "repairs",
    details: "`start` begins the maintenance, which is a kind of silence. The maintenance lasts " +
      "until you run `end`, or until the time in -for has passed. During that time, the members' " +
      "health endpoints (`/healthz/SCHEDULE` and `/readyz`) return 503, so that load balancers " +
      "stop sending them traffic. The checks keep running.\n\n" +
      "If you give neither -nodes nor -target, the command applies to the member that gcheck is " +
      "connected to, which is usually this host.\n\n" +
      `${COMPARISON}`,
    exitCodes: {
      ...CHANGE_EXIT_CODES,
      0: `${CHANGE_EXIT_CODES[0]} If \`end\` finds nothing to end, even for an unknown name, it ` +
        "only warns.",
    },
    examples: ["maintenance start -nodes web-2 -for 30m -comment deploy", "maintenance end"],
    steps: {
      start: {
        instead: "-nodes NAME",
        flags: {
          ...SILENCING,
          for: { ...SILENCING.for, unset: "1h" },
          ...OWN_NODE,
          ...TIMING,
          force: {
            field: "forces",
            brief: "also for a name that no member has",
            on: true,
            meaning: "Allow names and targets of members that have not joined yet.",
          },
        },
      },
      end: { instead: "-nodes NAME", flags: { ...OWN_NODE, ...shared("comment", "sign") } },
    },
    defaultsToOwnNode: true,
    flags: { ...shared("v"), ...ASKING },
  }),
  ack: defineCommand({
    brief: "acknowledge a problem",
    summary: "acknowledge a problem, which stops its reminders until it is resolved",
    details: "NAME is the name of a schedule or of a check, or has the form SCHEDULE/CHECK. If " +
      "you leave out NAME, the command acknowledges all problems of the members that you select " +
      "with -nodes or -target. If a selected member is down, that problem is acknowledged " +
      "too.\n\n" +
      "An acknowledgement covers only the problems that exist now. You still get an alert if a " +
      "new problem appears, or if the same problem appears on another member. Repairs " +
      "continue.\n\n" +
      `${COMPARISON}`,
    exitCodes: {
      ...CHANGE_EXIT_CODES,
      2: "The command line is invalid, or there is no such problem.",
    },
    examples: ["ack web/nginx", "ack -nodes db-2 -comment 'disk ordered'"],
    argument: "[NAME]",
    completes: "schedules and checks",
    flags: {
      ...SILENCING,
      for: {
        ...SILENCING.for,
        meaning: "How long the acknowledgement lasts if the problem is not resolved. The maximum " +
          "is 30d.",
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
    brief: "accept a known failure",
    summary: "accept a known failure for up to a year, with a reason",
    details: "CHECK is the name of a check, or has the form SCHEDULE/CHECK. `*` and `?` are " +
      "wildcards. You must give -for and -comment.\n\n" +
      "The check still runs. However, its failure raises no alert, is not repaired, and does not " +
      "make `gcheck status` fail. The status lists the failure as accepted, together with your " +
      "comment. To end the acceptance early, use `gcheck silence remove`.\n\n" +
      "For a check of several disks or units, only those that fail now are accepted.\n\n" +
      `${COMPARISON}`,
    exitCodes: CHANGE_EXIT_CODES,
    examples: [
      "accept cis/rule_12 -for 180d -comment 'ticket 12'",
      "accept base/swap -nodes db-1 -for 30d -comment 'no swap by design'",
    ],
    argument: "CHECK",
    completes: "schedules and checks",
    flags: {
      ...SILENCING,
      for: { ...SILENCING.for, meaning: "How long the failure is accepted. The maximum is 366d." },
      force: {
        field: "forces",
        brief: "accept all disks or units while none fails",
        on: true,
        meaning: "If no disk or unit of the check fails now, accept all of them.",
      },
      ...shared("v"),
      ...ASKING,
    },
  }),
};
