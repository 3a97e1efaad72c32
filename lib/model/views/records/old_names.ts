/**
 * The `camelCase` field names that release 0.2.0 printed in JSON. Each is still printed next to its
 * `snake_case` name. The record types omit them, so that no code can depend on them.
 * @module
 */

/** The old names, by the title of their record. No name is ever added. */
export const OLD_NAMES = {
  Schedule: [
    "everyMs",
    "timeZone",
    "maxRepairing",
    "maxRepairs",
    "repairWindowMs",
    "maxFailures",
    "haltedBy",
    "alertAfter",
    "alertWhen",
    "nextRunAt",
  ],
  ScheduledCheck: ["hasAction"],
  ScheduleChange: ["dryRun"],
  Silence: ["createdAt", "endsAt"],
  Token: ["createdAt"],
} as const;

/** The name that replaces an old one: `every_ms` for `everyMs`. */
export function newNameOf(old: string): string {
  return old.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** A record, followed by its old names. */
export function withOldNames<T extends object>(title: keyof typeof OLD_NAMES, record: T): T {
  const old = OLD_NAMES[title].map((name) => [name, record[newNameOf(name) as keyof T]]);
  return { ...record, ...Object.fromEntries(old) };
}
