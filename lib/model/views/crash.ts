/**
 * A crash of a service or a container, as the history records it and as receivers hear of it.
 * @module
 */
import { CHECK_NAME_MAX_BYTES, REASON_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  count,
  type Decoded,
  optional,
  row,
  text,
  trailing,
} from "../../base/msgpack_codec.ts";
import { SCHEDULE_NAME } from "../schedule_codec.ts";
import { TIME } from "../value_codecs.ts";
import { admin, open } from "../visibility.ts";
import { formatDuration } from "../../base/duration.ts";

/** Maximum size of the last lines of a crash. */
export const CRASH_LOG_MAX_BYTES: number = 8 * 1024 + 512;

/** The fields of a `CrashNote`. Those about the end describe the last crash. */
export const CRASH_NOTE_FIELDS = {
  /** The first crash. Later crashes of the same loop keep this time. */
  atMs: open(TIME),
  /** A check that names the service or the container. */
  schedule: open(SCHEDULE_NAME),
  check: open(text({ max: CHECK_NAME_MAX_BYTES })),
  /** What has crashed: `shop.service`, or `container shop-web-1`. */
  workload: open(text({ max: REASON_MAX_BYTES })),
  /** The number of crashes. It is above 1 for a crash loop. */
  count: open(count()),
  lastAtMs: open(TIME),
  /** Both are absent if the supervisor no longer knows how it has ended. A signal is named like `SIGSEGV`. */
  exitCode: open(optional(count())),
  signal: open(optional(text({ max: 32 }))),
  /** Whether the kernel or systemd-oomd has killed it for lack of memory. */
  isOutOfMemory: open(optional(boolean)),
  /** When the member has found the first crash. Receivers hear of it within `REPAIR_NEWS_MS` of this time. */
  notedAtMs: open(trailing(TIME)),
};

/** A crash or a crash loop, without its last lines. Every role may read it. */
export type CrashNote = Decoded<typeof CRASH_NOTE>;
/** One crash in a summary. */
export const CRASH_NOTE = row(CRASH_NOTE_FIELDS);

/** The redacted last lines before the last crash. */
export const CRASH_LINES = admin(optional(text({ max: CRASH_LOG_MAX_BYTES })), "notice");

/** A `CrashNote` with its last lines. */
export type Crash = CrashNote & { readonly log?: string | undefined };

/** A `Crash` in the history. Each further crash of a loop replaces the event that has the same `crashKey`. */
export type CrashEvent = Crash & { readonly type: "crash"; readonly node: string };

/** Identifies a crash or a crash loop on its member. The keys sort by time. */
export function crashKey({ atMs, workload }: Pick<CrashNote, "atMs" | "workload">): string {
  return `${String(atMs).padStart(16, "0")} ${workload}`;
}

/** Such as `shop.service ended with exit 1`, or `shop.service crashed 7 times in 2m, last with signal SIGSEGV`. */
export function describeCrash(crash: CrashNote): string {
  const { workload, count, exitCode, signal } = crash;
  const end = signal ? `signal ${signal}` : exitCode === undefined ? "" : `exit ${exitCode}`;
  const memory = crash.isOutOfMemory ? " (out of memory)" : "";
  if (count === 1) return `${workload} ${end ? `ended with ${end}` : "has crashed"}${memory}`;
  const span = formatDuration(
    Math.max(1, Math.round((crash.lastAtMs - crash.atMs) / 1_000)) * 1_000,
  );
  return `${workload} crashed ${count} times in ${span}${end && `, last with ${end}`}${memory}`;
}
