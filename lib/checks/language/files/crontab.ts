/**
 * Finds the jobs of a crontab that cron will not run as they are written. A job in `/etc/crontab` or
 * `/etc/cron.d` may also lack its user, as when it was copied from a user's crontab. The client does not know the
 * accounts of the members, so it guesses that from the words.
 * @module
 */
import type { Warning } from "../../../base/errors.ts";

/** A job: its dates, the word in the place of the user, and the next word. */
const JOB = /^[ \t]*-?(?:@[a-z]+|[\d*][^\s{=]*(?:[ \t]+[^\s{]+){4})[ \t]+(\S+)(?:[ \t]+(\S+))?/;

/** The name of an account, also of a directory service. */
const USER = /^[\p{L}\p{N}_][\p{L}\p{N}_.@\\+:-]*\$?$/u;

/** Programs that often begin a job, and that no package uses as the name of an account. */
const PROGRAM = new RegExp(
  "^(?:cd|test|if|for|command|exec|env|echo|sleep|(?:ba)?sh|sudo|nice|ionice|flock|timeout|find|rm|tar|" +
    "curl|wget|systemctl|service|apt(?:-get)?|run-parts|mysqldump|pg_dump(?:all)?|perl|" +
    "(?:php|python)[\\d.]*|.+\\.(?:sh|py|pl|php))$",
);

/** The five fields of a job's dates. */
const DATE_FIELDS = [
  { what: "minute", min: 0, max: 59, names: "" },
  { what: "hour", min: 0, max: 23, names: "" },
  { what: "day of the month", min: 1, max: 31, names: "" },
  { what: "month", min: 1, max: 12, names: "jan feb mar apr may jun jul aug sep oct nov dec" },
  { what: "day of the week", min: 0, max: 7, names: "sun mon tue wed thu fri sat" },
] as const;

const NICKNAMES = "@reboot @hourly @daily @midnight @weekly @monthly @yearly @annually".split(" ");

/** An unescaped `%` in the arguments of date(1). Elsewhere it may be meant to begin the input of the job. */
const DATE_FORMAT = /^[ \t]*-?[\d*@](?:(?!\s#).)*(?<![\w.-])date[ \t][^#)`|;&]*(?<!\\)%/;

/** The lines of a text, without what is inside the actions of a template. */
function splitLines(text: string): string[] {
  return text.replace(/\{\{[^]{0,2000}?\}\}/g, (action) => action.replace(/[^\n]+/g, "{{}}")).split(
    "\n",
  );
}

/** Whether a text has a line that begins like a job. A script, a file of settings and a note have none. */
export function hasJob(text: string): boolean {
  return splitLines(text).some((line) =>
    /^[ \t]*-?(?:@[a-z]+|(?:[\d*]|\{\{)\S*[ \t]+[\d*{]\S*)[ \t]|^[ \t]*\{\{\}\}[ \t]+\w/i.test(line)
  );
}

/** Describes the first fault that any crontab can have; undefined if there is none. */
export function judgeCrontab(text: string): Warning | undefined {
  const message = findFault(text);
  return message === undefined ? undefined : { message, isCertain: true };
}

function findFault(text: string): string | undefined {
  for (const [index, line] of splitLines(text).entries()) {
    const where = `in line ${index + 1}`;
    if (line.endsWith("\r") && !line.trimStart().startsWith("#")) {
      return `has the line end of Windows (CR LF) ${where}, which cron misreads; convert it to LF`;
    }
    const expected = judgeDates(line.trim().replace(/^-/, "").split(/[ \t]+/));
    if (expected !== undefined) {
      return `has a wrong time ${where}, so cron ignores the job, and on Debian the whole file; ` +
        `expected ${expected}`;
    }
    if (DATE_FORMAT.test(line)) {
      return `has "%" in the format of date ${where}, where cron ends the command; write "\\%"`;
    }
  }
  return undefined;
}

/** What is expected in place of the first wrong field. Words from a reference on are unknown. */
function judgeDates(words: readonly string[]): string | undefined {
  const [first = ""] = words;
  if (/^@\w+$/.test(first)) {
    return NICKNAMES.includes(first) ? undefined : `one of ${NICKNAMES.join(", ")}`;
  }
  if (!/^[\d*][^=]*$/.test(first)) return undefined;
  for (const [index, { what, min, max, names }] of DATE_FIELDS.entries()) {
    const word = words[index] ?? "";
    if (word.includes("{{")) return undefined;
    const isRight = (value: string) =>
      /^\d+$/.test(value)
        ? Number(value) >= min && Number(value) <= max
        : names.split(" ").includes(value.slice(0, 3).toLowerCase());
    // Only the values are judged, since the programs differ in their operators, such as `~` of cronie.
    const values = word.replace(/[/#]\d+/g, "").split(/[-,~*]/).filter((value) => value !== "");
    if (word === "" || !values.every(isRight)) {
      return `the ${what} (${min} to ${max}) in field ${index + 1}`;
    }
  }
  return undefined;
}

/** Like `judgeCrontab`, and also describes the first job that has no user. */
export function judgeSystemCrontab(text: string): Warning | undefined {
  const fault = judgeCrontab(text);
  if (fault !== undefined) return fault;
  const lines = splitLines(text);
  const withPath = lines.findIndex((line) => JOB.exec(line)?.[1]?.startsWith("/"));
  const index = withPath === -1 ? lines.findIndex(lacksUser) : withPath;
  if (index === -1) return undefined;
  const message = `has no user in line ${index + 1}, so cron ignores the job; ` +
    'write one, such as "root", before the command';
  return { message, isCertain: withPath !== -1 };
}

function lacksUser(line: string): boolean {
  const [, user, command] = JOB.exec(line) ?? [];
  if (user === undefined) return false;
  if (user.includes("{{")) return user.startsWith("/");
  // No command begins with an option, except with `-n` of cronie.
  return !USER.test(user) || PROGRAM.test(user) || command === undefined ||
    (command.startsWith("-") && command !== "-n");
}
