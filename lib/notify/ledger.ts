/**
 * The ledger of a receiver: what it has been told. The node that sends a notification replicates the
 * ledger, so the others send only what it lacks. Nothing depends on a time in it: clocks may differ.
 * @module
 */
import type { Severity } from "../model/check.ts";
import { CHECK_NAME_MAX_BYTES, CHECKS_MAX } from "../base/limits.ts";
import {
  boolean,
  count,
  decodeMessage,
  encodeMessage,
  list,
  oneOf,
  optional,
  row,
  text,
} from "../base/msgpack_codec.ts";
import { weightOf } from "../base/rendezvous.ts";
import { ALERT_KINDS, type Case, keyOf, type Marked } from "./alert.ts";

/** Maximum alerts of checks in a ledger. */
export const CHECK_ALERTS_MAX = 500;
/** Maximum records of a ledger: those, and the alerts of members and of whole schedules. */
const RECORDS_MAX = 2_000;
/** Maximum cases that a ledger tells apart. It counts those of a larger alert, and marks a few. */
export const MARKS_MAX = 100;
/** The same for an alert of the kind `overflow`: each check has up to three alerts. */
export const PARTS_MAX: number = 3 * CHECKS_MAX;

/** What a receiver knows of one alert. */
export interface NotifiedAlert extends Marked {
  /** `resolved` is kept for a while, to notice flapping. */
  readonly state: "firing" | "flapping" | "resolved";
  readonly severity: Severity;
  /** The serial of the last notification about it. */
  readonly serial: number;
  /** How often it has begun, each time soon after the last recovery. */
  readonly starts: number;
  /** Identifies the last recovery that was sent, by its sender and serial; 0 if there was none. */
  readonly recovery: number;
  /** Likewise the last notification that said that it fires. Release 0.2.0 drops it. */
  readonly firing?: number | undefined;
  /** Whether the receiver has got its recovery from one side of a partition, and the alert from the other. */
  readonly isDisputed?: boolean | undefined;
  /** When it began, in Unix milliseconds, for people. Release 0.2.0 drops it. */
  readonly startedAtMs?: number | undefined;
}

/** What a receiver knows. */
export interface Ledger {
  /** The number of notifications. */
  readonly serial: number;
  readonly told: readonly NotifiedAlert[];
}

const TOLD = row<NotifiedAlert>({
  kind: oneOf(ALERT_KINDS),
  schedule: optional(text({ min: 1, max: 64 })),
  check: optional(text({ min: 1, max: CHECK_NAME_MAX_BYTES })),
  state: oneOf(["firing", "flapping", "resolved"]),
  severity: oneOf(["warning", "critical"]),
  serial: count(2 ** 48),
  starts: count(),
  recovery: count(2 ** 32),
  count: count(),
  marks: list(count(2 ** 32), PARTS_MAX),
  firing: optional(count(2 ** 32)),
  isDisputed: optional(boolean),
  startedAtMs: optional(count(8.64e15)),
});

/** Release 0.2.0 reads `told`, of up to 500 records of its kinds, and ignores `further`. */
const LEDGER = row<Ledger & { readonly further?: readonly NotifiedAlert[] }>({
  serial: count(2 ** 48),
  told: list(TOLD, CHECK_ALERTS_MAX),
  further: optional(list(TOLD, RECORDS_MAX)),
});

/** Whether an alert has more cases than marks. */
export function isSampled({ count, marks }: Marked): boolean {
  return marks.length < count;
}

/** A hash of 32 bits that identifies a case. */
export function markOf({ node, atMs }: Omit<Case, "reason">): number {
  return weightOf(String(atMs ?? ""), node) * 2 ** 32;
}

/**
 * The ledger that has won, with what only this node's own one knows; `won` itself if that is nothing.
 * After a partition, an alert of the other side still needs its recovery, and one that the other side
 * has resolved must be sent again if it fires. If the two are `concurrent`, an alert of both has the
 * members of both.
 */
export function reconciled(won: Ledger, own: Ledger, { concurrent = false } = {}): Ledger {
  const records = new Map(won.told.map((told) => [keyOf(told), told]));
  for (const told of own.told) {
    const other = records.get(keyOf(told));
    if (other !== undefined) {
      const isShared = concurrent && other.state !== "resolved" && told.state !== "resolved";
      records.set(keyOf(told), isShared ? united(other, told) : joined(other, told));
    } else if (told.state !== "resolved" && told.kind !== "repair") records.set(keyOf(told), told);
  }
  const told = [...records.values()].slice(0, RECORDS_MAX);
  return told.every((each, index) => each === won.told[index]) ? won : { ...won, told };
}

/** The receiver was told of the members of both, so the recovery must wait for all of them. */
function united(won: NotifiedAlert, own: NotifiedAlert): NotifiedAlert {
  const marks = [...new Set([...won.marks, ...own.marks])];
  const isExact = !isSampled(won) && !isSampled(own) && marks.length <= MARKS_MAX;
  const grows = won.kind !== "repair" && isExact && marks.length > won.marks.length;
  return grows ? { ...won, count: marks.length, marks } : won;
}

/** If an alert and its recovery do not follow from each other, nobody knows which arrived last. */
function joined(won: NotifiedAlert, own: NotifiedAlert): NotifiedAlert {
  if ((won.state === "resolved") === (own.state === "resolved")) return won;
  const [resolved, open] = won.state === "resolved" ? [won, own] : [own, won];
  const isEnded = !resolved.firing || !open.firing || resolved.firing === open.firing;
  const hasBegunAgain = open.recovery === resolved.recovery;
  if (hasBegunAgain) return open;
  if (isEnded) return resolved;
  return open.isDisputed ? open : { ...open, isDisputed: true };
}

/** Encodes a ledger. */
export function encodeLedger({ serial, told: all }: Ledger): Uint8Array {
  const isNew = ({ kind, schedule }: NotifiedAlert) =>
    kind === "member_left" || kind === "no_majority" || kind === "member_drained" ||
    kind === "overflow" && schedule;
  const told = all.filter((each) => !isNew(each));
  const further = [...told.splice(CHECK_ALERTS_MAX), ...all.filter(isNew)].slice(0, RECORDS_MAX);
  return encodeMessage(LEDGER, { serial, told, ...(further.length > 0 && { further }) });
}

/** Decodes a ledger. Raises `WireError`. */
export function decodeLedger(value: Uint8Array): Ledger {
  const what = "the ledger of a receiver";
  const { serial, told, further = [] } = decodeMessage(value, { codec: LEDGER, what });
  return { serial, told: [...told, ...further] };
}
