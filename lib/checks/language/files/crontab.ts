/**
 * Guesses whether a job in `/etc/crontab` or `/etc/cron.d` lacks its user, as when it was copied from a user's
 * crontab. The client does not know the accounts of the members, so it judges the words.
 * @module
 */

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

/** Describes the first job that has no user; undefined if there is none. */
export function judgeSystemCrontab(text: string): string | undefined {
  const index = text.split("\n").findIndex(lacksUser);
  if (index === -1) return undefined;
  return `has no user in line ${index + 1}, so cron ignores the job; ` +
    'write one, such as "root", before the command';
}

function lacksUser(line: string): boolean {
  const [, user, command] = JOB.exec(line) ?? [];
  if (user === undefined) return false;
  if (user.includes("{{")) return user.startsWith("/");
  // No command begins with an option, except with `-n` of cronie.
  return !USER.test(user) || PROGRAM.test(user) || command === undefined ||
    (command.startsWith("-") && command !== "-n");
}
