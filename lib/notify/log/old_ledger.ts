/**
 * The ledger: the older format in which senders without `notify_log` record what they have sent.
 *
 * A newer sender imports the ledger into its notification log, and derives a ledger from that log. Old and
 * new senders can therefore share a receiver, and an upgrade loses no open alert. No other file knows this
 * format. When support for those senders ends, remove this file and the ledger in `turns.ts`.
 * @module
 */
import { supports } from "../../base/features.ts";
import { CHECK_NAME_MAX_BYTES } from "../../base/limits.ts";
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
} from "../../base/msgpack_codec.ts";
import { weightOf } from "../../base/rendezvous.ts";
import type { ReplicatedMap } from "../../cluster/replication/replicated_map.ts";
import type { Severity } from "../../model/check.ts";
import { alertKey, type AlertSubject, type Incident } from "../alert.ts";
import { ALERT_KINDS, isEvent, isLateKind } from "../kinds.ts";
import { isOwed } from "./deliveries.ts";
import { PARTS_MAX } from "./log_codec.ts";
import { isQuiet, lastSerial, type LoggedAlert, readLog } from "./logged_alerts.ts";
import type { IncidentRecord, LogEdit, NotificationLog } from "./notification_log.ts";
import type { Observation } from "../observe/observation.ts";

/** Maximum records of a ledger, and of its first list. */
const [RECORDS_MAX, FIRST_RECORDS_MAX] = [2_000, 500];

/** What a receiver knows of one alert. */
export interface LedgerAlert extends Omit<AlertSubject, "node"> {
  readonly state: "firing" | "flapping" | "resolved";
  readonly severity: Severity;
  /** The serial of the last notification about it. */
  readonly serial: number;
  readonly starts: number;
  /** As `lastEnd` of a `MessageRecord`. */
  readonly recovery: number;
  /** The number of its incidents. */
  readonly count: number;
  /** The hashes of its incidents; of a large alert only some. */
  readonly marks: readonly number[];
  /** Only older senders use this field and the next. */
  readonly firing?: number | undefined;
  readonly isDisputed?: boolean | undefined;
  readonly startedAtMs?: number | undefined;
}

/** What a receiver knows. */
export interface OldLedger {
  /** The number of notifications. */
  readonly serial: number;
  readonly told: readonly LedgerAlert[];
  /** Set if it was derived from a log. An older sender drops this field when it writes. */
  readonly isDerived?: boolean | undefined;
}

const LEDGER_ALERT = row<LedgerAlert>({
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
const LEDGER = row<OldLedger & { readonly further?: readonly LedgerAlert[] }>({
  serial: count(2 ** 48),
  told: list(LEDGER_ALERT, FIRST_RECORDS_MAX),
  further: optional(list(LEDGER_ALERT, RECORDS_MAX)),
  isDerived: optional(boolean),
});

/** Encodes a ledger. */
export function encodeLedger({ told: given, ...head }: OldLedger): Uint8Array {
  const all = given.filter(({ kind }) => !isLateKind(kind));
  const isNew = ({ kind, schedule }: LedgerAlert) =>
    kind === "member_left" || kind === "no_majority" ||
    kind === "member_drained" ||
    kind === "overflow" && schedule;
  const told = all.filter((each) => !isNew(each));
  const further = [...told.splice(FIRST_RECORDS_MAX), ...all.filter(isNew)].slice(0, RECORDS_MAX);
  return encodeMessage(LEDGER, { ...head, told, ...(further.length > 0 && { further }) });
}

/** Decodes a ledger. Raises `WireError`. */
export function decodeLedger(value: Uint8Array): OldLedger {
  const what = "the ledger of a receiver";
  const { told, further = [], ...head } = decodeMessage(value, { codec: LEDGER, what });
  return { ...head, told: [...told, ...further] };
}

/** The ledger of one receiver, for a sender that has a log. */
export class LedgerBridge {
  readonly #receiver: string;
  readonly #ledgers: Pick<ReplicatedMap, "get" | "write">;
  #readHash: string | undefined;
  #hasOlderMember = false;
  #ledger: OldLedger = { serial: 0, told: [] };

  constructor(receiver: string, ledgers: Pick<ReplicatedMap, "get" | "write">) {
    this.#receiver = receiver;
    this.#ledgers = ledgers;
  }

  /** The number of notifications that the ledger counts. An id must not use one of them again. */
  get serial(): number {
    return this.#ledger.serial;
  }

  /** The edits that add to a log what older senders have sent since the last call. */
  read(log: NotificationLog, observation: Observation): LogEdit[] {
    this.#hasOlderMember = observation.status.members.some((each) => !supports(each, "notify_log"));
    const entry = this.#ledgers.get(this.#receiver);
    if (entry?.value === undefined || entry.hash === this.#readHash) return [];
    this.#readHash = entry.hash;
    this.#ledger = decodeLedger(entry.value);
    if (this.#ledger.isDerived) return [];
    const logged = readLog(log);
    const members = observation.status.members.map(({ name }) => ({ node: name }));
    const byHash = new Map(members.map((each) => [hashMark(each), each]));
    const alerts = new Map(observation.alerts.map((alert) => [alertKey(alert), alert]));
    return this.#ledger.told
      .filter((told) => told.serial > (logged.get(alertKey(told))?.message?.serial ?? 0))
      .map((told) => {
        const { incidents = [], held = [] } = alerts.get(alertKey(told)) ?? {};
        const shown = new Map([...incidents, ...held].map((each) => [hashMark(each), each]));
        const named = told.marks.flatMap((hash) => shown.get(hash) ?? byHash.get(hash) ?? []);
        return importAlert(told, named, logged.get(alertKey(told)));
      });
  }

  /**
   * Writes a ledger derived from the log, if an older member may need it. It does not overwrite a ledger that
   * `read` has not seen yet. Rejects with `StoreError` and `UsageError`.
   */
  async write(log: NotificationLog): Promise<void> {
    const entry = this.#ledgers.get(this.#receiver);
    const isUnread = entry?.value !== undefined && entry.hash !== this.#readHash;
    // An existing ledger is updated even if no member needs it, so that it never contains outdated alerts.
    if (isUnread || !this.#hasOlderMember && entry?.value === undefined) return;
    const listed = new Set(this.#ledger.told.map(alertKey));
    const told = [...readLog(log)]
      .filter(([key, { message }]) => !isQuiet(message) || listed.has(key))
      .flatMap(([, logged]) => exportAlert(logged) ?? []);
    const ledger = { serial: Math.max(this.serial, lastSerial(log)), told, isDerived: true };
    const value = encodeLedger(ledger);
    if (ledger.serial === 0 || value.toBase64() === entry?.value?.toBase64()) return;
    this.#readHash = (await this.#ledgers.write(this.#receiver, value)).hash;
    this.#ledger = ledger;
  }
}

function importAlert(
  told: LedgerAlert,
  named: readonly Pick<Incident, "node" | "atMs">[],
  logged: LoggedAlert | undefined,
): LogEdit {
  const { kind, state, severity, serial, starts, recovery: lastEnd, count, marks, startedAtMs } =
    told;
  const value = { state, isAccepted: true, severity, serial, starts, lastEnd, count, startedAtMs };
  const message = { value, replaces: logged?.messageVersions ?? [] };
  if (state === "resolved") return { subject: told, message };
  const accepted = {
    delivery: "accepted",
    severity,
    reason: "it failed before",
    sinceMs: startedAtMs,
  } as const;
  const put = named.map(({ node, atMs }): IncidentRecord => {
    const known = logged?.incidents.find(({ value }) => value.node === node && value.atMs === atMs);
    return { ...accepted, node, atMs, ...known?.value, delivery: "accepted" };
  });
  if (count > named.length && (!isEvent(told) || count > marks.length)) {
    const parts = kind === "overflow" ? marks : undefined;
    put.push({ ...accepted, node: "", count: count - named.length, parts });
  }
  return { subject: told, message, put };
}

/** An older sender must repeat what may not have arrived, so the ledger has only accepted messages. */
function exportAlert({ subject, message, incidents }: LoggedAlert): LedgerAlert | undefined {
  if (message === undefined || subject.node !== undefined) return undefined;
  const { isAccepted, state, lastEnd: recovery, ...rest } = message;
  if (!isAccepted && state !== "resolved") return undefined;
  const sent = incidents.map(({ value }) => value).filter(({ delivery }) => !isOwed(delivery));
  const marks = sent.flatMap((each) => each.node === "" ? each.parts ?? [] : hashMark(each));
  const count = sent.reduce((sum, each) => sum + (each.parts?.length ?? each.count ?? 1), 0);
  return { ...subject, ...rest, state: isAccepted ? state : "firing", recovery, count, marks };
}

function hashMark({ node, atMs }: Pick<Incident, "node" | "atMs">): number {
  return weightOf(String(atMs ?? ""), node) * 2 ** 32;
}
