/**
 * The flags of `schedule add` and `silence add`; part of the table in `client_flags.ts`.
 * @module
 */
import type { ValueKind } from "../config/flag_table.ts";
import { durationBetween, integerBetween, wordList } from "../config/value_kinds.ts";
import { formatDuration } from "../base/duration.ts";
import { UsageError } from "../base/errors.ts";
import {
  ACCEPT_MAX_MS,
  COMMENT_MAX_BYTES,
  EVERY_MAX_MS,
  EVERY_MIN_MS,
  NAME_MAX_BYTES,
  SCHEDULE_COUNT_MAX,
} from "../base/limits.ts";
import { utf8Length } from "../base/utf8.ts";
import { type Hold, HOLDS } from "../status/silence_model.ts";
import { type From, parseFrom } from "../status/since.ts";
import { AMOUNT } from "./flag_values.ts";
import { parseTimeZone } from "./time_zones.ts";

/** The values of the flags that are not given. */
export const SCHEDULE_DEFAULTS = {
  timeZone: "UTC",
  maxRepairs: 3,
  repairWindowMs: 3_600_000,
} as const;

const COUNT: ValueKind<number> = integerBetween({ least: 1, most: SCHEDULE_COUNT_MAX });
const PERIOD: ValueKind<number> = durationBetween({
  least: EVERY_MIN_MS,
  most: EVERY_MAX_MS,
});
const CRON: ValueKind<string> = { placeholder: "EXPRESSION", parse: (text) => text.trim() };
const ZONE: ValueKind<string> = { placeholder: "ZONE", parse: parseTimeZone };
const NAMES: ValueKind<readonly string[]> = wordList({ placeholder: "NAME,…" });

/** The flags that only `schedule add` has. */
export const SCHEDULE_FLAGS = {
  every: {
    field: "everyMs",
    value: PERIOD,
    unset: "none",
    meaning: "Interval of the schedule. The members spread their runs over it.",
  },
  cron: {
    field: "cron",
    value: CRON,
    unset: "none",
    meaning: "Times of the schedule, as in a crontab: '30 4 * * 1-5' or @daily. The members " +
      "start within 30 seconds of each time.",
    variants: {
      "silence, maintenance": {
        meaning: "The times at which a window of -for begins, as in a crontab: '0 3 * * 0' or " +
          "@daily.",
      },
    },
  },
  "time-zone": {
    field: "timeZone",
    value: ZONE,
    unset: SCHEDULE_DEFAULTS.timeZone,
    meaning: "With -cron: its time zone, such as Europe/Berlin.",
  },
  "max-repairing": {
    field: "maxRepairing",
    value: AMOUNT,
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
  arbiters: {
    field: "arbiters",
    value: NAMES,
    unset: "those that the schedule has, or else auto",
    meaning: "The members that enforce -max-repairing and -max-failures; best three or five. " +
      "With auto, up to five members are chosen, and replaced when they are forgotten or stay down.",
  },
  "alert-after": {
    field: "alertAfter",
    value: COUNT,
    unset: "2, or 1 if runs can be over 10 minutes apart",
    meaning: "A check alerts when it has failed in this many runs in a row.",
  },
  "alert-when": {
    field: "alertWhen",
    value: AMOUNT,
    unset: "1",
    meaning: "A check alerts only if it fails on N members, or N percent of the targeted ones.",
  },
} as const;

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
  if (given.has("arbiters") && !given.has("max-repairing") && !given.has("max-failures")) {
    throw new UsageError("flag -arbiters needs -max-repairing or -max-failures");
  }
}

function textUpTo(maxBytes: number, placeholder: string): ValueKind<string> {
  return {
    placeholder,
    parse: (text) => {
      const bytes = utf8Length(text);
      if (bytes > 0 && bytes <= maxBytes) return text;
      throw new UsageError(`it is ${bytes} bytes long; expected 1 to ${maxBytes}`);
    },
  };
}

const NAME: ValueKind<string> = textUpTo(NAME_MAX_BYTES, "NAME");
const COMMENT: ValueKind<string> = textUpTo(COMMENT_MAX_BYTES, "TEXT");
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

/** The flags that only silences have. */
export const SILENCE_FLAGS = {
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
    meaning: "Silence only the checks with this name, or SCHEDULE/CHECK; * and ? are wildcards.",
  },
  for: {
    field: "silenceMs",
    value: DURATION,
    unset: "none",
    meaning: "How long the silence lasts, or with -cron each of its windows: at most 30d.",
    variants: {
      "maintenance": { unset: "1h" },
      "ack": {
        meaning: "How long the acknowledgement lasts if the problem is not resolved: at most 30d.",
        unset: "30d",
      },
      "accept": { meaning: "How long the finding is accepted: at most 366d." },
    },
  },
  from: {
    field: "from",
    value: FROM,
    unset: "now",
    meaning: "When the silence begins: after a delay such as 2h, or at a time such as " +
      "2025-01-31T14:00, which is local without an offset.",
  },
  hold: {
    field: "hold",
    value: HOLD,
    unset: "both",
    meaning: "Hold only alerts, or only repairs.",
  },
  comment: {
    field: "comment",
    value: COMMENT,
    unset: "none",
    meaning: "Why a schedule is changed or a silence is made; others see it with your name.",
  },
} as const;
