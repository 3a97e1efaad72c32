/**
 * The flags of `run` and `copy`; part of the table in `client_flags.ts`.
 * @module
 */
import type { ValueKind } from "../config/flag_table.ts";
import { durationBetween, INPUT_FILE } from "../config/value_kinds.ts";
import { formatDuration } from "../base/duration.ts";
import { UsageError } from "../base/errors.ts";
import { ACTION_TIMEOUT_DEFAULT_MS, ACTION_TIMEOUT_MAX_MS } from "../base/limits.ts";

function matching(placeholder: string, pattern: RegExp, expected: string): ValueKind<string> {
  return {
    placeholder,
    parse(text) {
      if (pattern.test(text)) return text;
      throw new UsageError(`bad value ${JSON.stringify(text)}: expected ${expected}`);
    },
  };
}

const ACCOUNT = /^[^\s:{}-][^\s:{}]*$/;

/** The flags by name. */
export const COMMAND_FLAGS = {
  "kill-after": {
    field: "killAfterMs",
    value: durationBetween({ least: 1, most: ACTION_TIMEOUT_MAX_MS }),
    unset: `${
      formatDuration(ACTION_TIMEOUT_DEFAULT_MS)
    }, or shortly before a -timeout that is given`,
    meaning: "End the command after this time, with all that it started. Its output is kept.",
    commands: ["run", "copy"],
  },
  follow: {
    field: "follows",
    on: true,
    meaning: "Show the lines of the command as they come, each with its node.",
    commands: ["run"],
  },
  script: {
    field: "scriptFile",
    value: INPUT_FILE,
    unset: "none",
    meaning: "Local script to run, with the interpreter of its #! line or else /bin/sh; - is " +
      "stdin. The words after run are its arguments.",
    commands: ["run"],
  },
  stdin: {
    field: "sendsStdin",
    on: true,
    meaning: "Read stdin to its end, at most 4 MiB, and give it to the command on every member.",
    commands: ["run"],
  },
  mode: {
    field: "mode",
    value: matching("MODE", /^0?[0-7]{3,4}$/, "an octal mode such as 644"),
    unset: "that of the file that is replaced, or else that of the source without write " +
      "permission for group and others",
    meaning: "Permissions of the copy, in octal.",
    commands: ["copy"],
  },
  owner: {
    field: "owner",
    value: matching("USER", ACCOUNT, "the name or id of a user; -group sets the group"),
    unset: "that of the file that is replaced, or else the daemon's user",
    meaning: "Owner of the copy: a name or an id on the member.",
    commands: ["copy"],
  },
  group: {
    field: "group",
    value: matching("GROUP", ACCOUNT, "the name or id of a group"),
    unset: "that of the file that is replaced, or else that of any new file there",
    meaning: "Group of the copy: a name or an id on the member.",
    commands: ["copy"],
  },
} as const;
