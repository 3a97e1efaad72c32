/**
 * The commands that keep checks running, and show and route what they find.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { SINCE } from "../flag_values.ts";
import { defineCommand, requireTextForDiff } from "./command.ts";
import { SCHEDULE_COMMANDS } from "./schedules.ts";
import { ASKING, shared, SHARED_FLAGS } from "./shared_flags.ts";
import { SILENCE_COMMANDS } from "./silences.ts";

/** The group in the order of help. */
export const WATCH_COMMANDS = {
  ...SCHEDULE_COMMANDS,
  status: defineCommand({
    brief: "show what fails now",
    summary: "show what the schedules find failing: where, since when and why",
    details: "Any daemon answers for the whole cluster. With a SCHEDULE or " +
      "SCHEDULE/CHECK, only that is shown and counts. A terminal gets a headline, ages, and " +
      "one line for an audit that is not named. A member that is failed, has left, is overdue or " +
      "is too old for schedules is " +
      "named, with its last known state. -v shows passing checks too. Exit status: 0 all checks " +
      "pass on all members, 1 a check does not, 2 bad usage or no such name, 3 results of a " +
      "member are missing or old, one stays drained, or there is no schedule, 4 no daemon.",
    examples: ["status", "status web/nginx", "status web -watch"],
    argument: "[SCHEDULE[/CHECK]]",
    completes: "schedules and checks",
    onClusters: "question",
    flags: {
      ...shared("target", "nodes"),
      watch: {
        field: "watch",
        on: true,
        meaning:
          "Show the status again whenever it changes, until Control-C; a terminal is redrawn.",
      },
      ...shared("quiet", "v"),
      ...ASKING,
    },
    validate({ given }) {
      if (given.has("watch") && given.has("quiet")) {
        throw new UsageError("flag -watch shows every change: leave out -quiet");
      }
    },
  }),
  history: defineCommand({
    brief: "show what has happened",
    summary:
      "show what has happened: failures, repairs, roll-outs, changes of schedules and silences",
    details: "NAME is a check, a schedule, or SCHEDULE/CHECK. Each member keeps its own events " +
      "for 30 days. -v shows the output of repairs. Exit status: 0 the events are shown, 2 bad " +
      "usage, 3 those of a member are missing because it does not answer, 4 no daemon.",
    examples: ["history -since 7d web", "history -diff -nodes web-2"],
    argument: "[NAME]",
    completes: "schedules and checks",
    onClusters: "question",
    flags: {
      since: { ...SHARED_FLAGS.since, unset: "24h before -until" },
      until: {
        field: "until",
        value: SINCE,
        unset: "now",
        meaning: "List only the events before then: an age or a time, as in -since.",
      },
      timeline: {
        field: "timeline",
        on: true,
        meaning:
          "List batches and changes of schedules and silences in JSON too, as the text does. " +
          "These events have no check.",
      },
      diff: {
        field: "showsFiles",
        on: true,
        meaning: "Also show the changed lines of the files that members have replaced, and " +
          "whether a new version or drift was the cause. It needs admin rights, and the " +
          "format text.",
      },
      ...shared("nodes", "v"),
      ...ASKING,
    },
    validate: requireTextForDiff,
  }),
  ...SILENCE_COMMANDS,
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
  }),
  ui: defineCommand({
    brief: "log in to the live page",
    summary: "print a link that logs in to the daemon's live page",
    details: "The daemon needs -http. The link works once, within 5 minutes, and its session " +
      "has the role of your token. Exit status: 0 the link is printed, 2 bad usage or no -http, " +
      "4 no daemon.",
    examples: ["ui"],
    flags: ASKING,
  }),
};
