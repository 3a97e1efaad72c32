/**
 * The monitoring commands: status, history, silences, notifications, the web UI and schedules.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { SINCE } from "../flag_values.ts";
import { defineCommand, requireTextForDiff } from "./command.ts";
import { INVALID_USAGE, NO_DAEMON } from "./exit_codes.ts";
import { SCHEDULE_COMMANDS } from "./schedules.ts";
import { SECRET_CHANGE } from "./secrets.ts";
import { ASKING, shared, SHARED_FLAGS } from "./shared_flags.ts";
import { SILENCE_COMMANDS } from "./silences.ts";

const KEPT_TARGET = "the receiver's present target, or all members for a new receiver";

const RECEIVER_CHANGE = {
  ...SECRET_CHANGE,
  "dry-run": {
    ...SHARED_FLAGS["dry-run"],
    meaning: "Send nothing. Show which receivers would change, and for which members.",
  },
} as const;

/** The commands of this group, in the order in which help lists them. */
export const WATCH_COMMANDS = {
  status: defineCommand({
    brief: "show failing checks",
    summary: "show the scheduled checks that are failing: where, since when and why",
    details: "Any daemon can report the status of the whole cluster. If you name a SCHEDULE or a " +
      "SCHEDULE/CHECK, the output and the exit code cover only that schedule or check. " +
      "The name of a MEMBER is short for -nodes MEMBER, unless a schedule has that name or you " +
      "select several clusters. -v also shows the checks that pass.\n\n" +
      "On a terminal, the output starts with a summary line, and shows how long each check has " +
      "been failing. A schedule with many failures, such as a security audit, is shortened to " +
      "one line on a terminal. To see all its failures, give the name of that schedule.\n\n" +
      "If a member has no current results, the status shows its last known results. This happens " +
      "if the member is down or shut down, if its results are overdue, or if its gossipcheck " +
      "version is too old to run schedules.",
    exitCodes: {
      0: "All checks pass on all members.",
      1: "A check does not pass.",
      2: "The command line is invalid, or there is no schedule, check or member with that name.",
      3: "A member's results are missing or out of date, a member is still out of " +
        "the load balancer after a failed change, or no schedule applies to the selected " +
        "members.",
      4: NO_DAEMON,
    },
    examples: ["status", "status web/nginx", "status web -watch"],
    argument: "[SCHEDULE[/CHECK]|MEMBER]",
    completes: "schedules and checks",
    onClusters: "question",
    flags: {
      ...shared("target", "nodes"),
      watch: {
        field: "watch",
        brief: "show each change, until Control-C",
        on: true,
        meaning: "Keep running, and show the status again whenever it changes, until you press " +
          "Control-C. On a terminal, the screen is redrawn.",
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
    brief: "show past events",
    summary: "show past events: failures, repairs, crashes, roll-outs, and changes to " +
      "schedules and silences",
    details: "NAME limits the history to one schedule or check, and may have the form " +
      "SCHEDULE/CHECK. Each member keeps its own events for 30 days. -v also shows the output of " +
      "repairs, and the last lines of crashes.",
    exitCodes: {
      0: "The events were shown.",
      2: INVALID_USAGE,
      3: "A member is down, so its events are missing.",
      4: NO_DAEMON,
    },
    examples: ["history -since 7d web", "history -diff -nodes web-2"],
    argument: "[NAME]",
    completes: "schedules and checks",
    onClusters: "question",
    flags: {
      since: { ...SHARED_FLAGS.since, unset: "24 hours before the time in -until" },
      until: {
        field: "until",
        brief: "only before this time",
        value: SINCE,
        unset: "now",
        meaning: "Show only the events before this time. Give an age or a time, as for -since.",
      },
      timeline: {
        field: "timeline",
        brief: "include batches and edits in JSON output",
        on: true,
        meaning: "Add batches, and changes to schedules and silences, to the JSON output. These " +
          "entries do not name a check, whereas the other events do. The text output includes " +
          "them even without this flag.",
      },
      diff: {
        field: "showsFiles",
        brief: "show the diffs of files",
        on: true,
        meaning: "Also show a diff of each file that a member has replaced, and say why the file " +
          "was replaced: because a new version was deployed, or to correct drift. This flag " +
          "requires an admin token and text output.",
      },
      ...shared("nodes", "v"),
      ...ASKING,
    },
    validate: requireTextForDiff,
  }),
  ...SILENCE_COMMANDS,
  notify: defineCommand({
    brief: "manage alert receivers",
    summary: "set, list, test and remove the receivers of alerts",
    details: "The subcommands are:\n" +
      "- `set FILE` gives the receivers and the heartbeat in FILE to the members, and sends a " +
      "test to each. FILE has the settings `notify` and `heartbeat` of a configuration file. " +
      "They are stored and signed as secrets are, so the cluster must have an encryption key. " +
      "Receivers that FILE lacks stay. A `command` receiver is refused. If a member's own " +
      "configuration has the same name, the member uses that.\n" +
      "- `list` shows which members have which receivers of `set`.\n" +
      "- `remove NAME` deletes such a receiver on all members. The heartbeat has the name " +
      "`heartbeat`.\n" +
      "- `test` sends a test notification to each receiver of `set` and of the daemon's own " +
      "configuration, and calls the heartbeat URL. To test only one, give its NAME.",
    exitCodes: {
      0: "All members have received the change, and all receivers accepted the test.",
      1: "A receiver did not accept the test, or a member refused the change.",
      2: "The command line or the file is invalid, or there is no such receiver.",
      3: "A member is down or too old, and has not received the change.",
      4: NO_DAEMON,
    },
    examples: [
      "notify set alerts.yaml",
      "notify set pager.yaml -target role=web",
      "notify list",
      "notify remove pager",
      "notify test",
      "notify test pager",
    ],
    argument: "[FILE|NAME]",
    steps: {
      set: {
        needs: "a FILE with receivers",
        flags: {
          target: { ...SHARED_FLAGS.target, unset: KEPT_TARGET },
          nodes: { ...SHARED_FLAGS.nodes, unset: KEPT_TARGET },
          ...RECEIVER_CHANGE,
        },
      },
      list: {},
      remove: { needs: "the NAME of a receiver", flags: RECEIVER_CHANGE },
      test: { mayHaveArgument: true },
    },
    flags: { ...shared("v"), ...ASKING },
  }),
  ui: defineCommand({
    brief: "log in to the web UI",
    summary: "print a login link for the web UI",
    details: "The daemon serves the web UI only if it was started with -http. The link works " +
      "once, and expires after 5 minutes. The browser session gets the same permissions as the " +
      "token that gcheck used.\n\n" +
      "With `-server ssh://HOST`, the command forwards the web UI to a port on loopback, and " +
      "runs until you interrupt it.",
    exitCodes: {
      0: "The link was printed.",
      2: "The command line is invalid, or the daemon was started without -http.",
      4: NO_DAEMON,
    },
    examples: ["ui", "ui -token-file view.token"],
    flags: ASKING,
  }),
  ...SCHEDULE_COMMANDS,
};
