/**
 * Migrates the ledger, in which releases up to 0.3.0 stored what they had sent. A sender imports it into its
 * notification log, so that an upgrade loses no open alert. No other file knows this format.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../../base/limits.ts";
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
} from "../../../base/msgpack_codec.ts";
import { weightOf } from "../../../base/rendezvous.ts";
import type { ReplicatedMap } from "../../../gossip/replication/replicated_map.ts";
import type { Severity } from "../../../model/check.ts";
import { alertKey, type AlertSubject, type Incident } from "../alert.ts";
import { ALERT_KINDS, isEvent } from "../kinds.ts";
import { PARTS_MAX } from "./log_codec.ts";
import { type LoggedAlert, readLog } from "./logged_alerts.ts";
import type { IncidentRecord, LogEdit, NotificationLog } from "./notification_log.ts";
import type { Observation } from "../observe/observation.ts";

/** Maximum records of a ledger. */
const RECORDS_MAX = 2_000;
/** Maximum records of a ledger's first list. */
const FIRST_RECORDS_MAX = 500;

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
  /** Set if a log has all its alerts. */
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

/** The records are divided between `told` and `further`. */
const LEDGER = row<OldLedger & { readonly further?: readonly LedgerAlert[] }>({
  serial: count(2 ** 48),
  told: list(LEDGER_ALERT, FIRST_RECORDS_MAX),
  further: optional(list(LEDGER_ALERT, RECORDS_MAX)),
  isDerived: optional(boolean),
});

/** Encodes a ledger. */
export function encodeLedger(ledger: OldLedger): Uint8Array {
  return encodeMessage(LEDGER, ledger);
}

/** Decodes a ledger. Raises `WireError`. */
export function decodeLedger(value: Uint8Array): OldLedger {
  const what = "the ledger of a receiver";
  const { told, further = [], ...head } = decodeMessage(value, { codec: LEDGER, what });
  return { ...head, told: [...told, ...further] };
}

/** The ledger of one receiver, for a sender that has a log. */
export class LedgerImport {
  readonly #receiver: string;
  readonly #ledgers: Pick<ReplicatedMap, "get" | "write">;
  #readHash: string | undefined;
  #ledger: OldLedger = { serial: 0, told: [] };

  constructor(receiver: string, ledgers: Pick<ReplicatedMap, "get" | "write">) {
    this.#receiver = receiver;
    this.#ledgers = ledgers;
  }

  /** The number of notifications that the ledger counts. An id must not use one of them again. */
  get serial(): number {
    return this.#ledger.serial;
  }

  /** The edits that add to a log the alerts of a ledger that was not read before. */
  read(log: NotificationLog, observation: Observation): LogEdit[] {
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
   * Empties the ledger that `read` has imported, so that a restart does not bring back alerts that have ended
   * since. Call it once the log is published. Rejects with `StoreError` and `UsageError`.
   */
  async finish(): Promise<void> {
    const entry = this.#ledgers.get(this.#receiver);
    const isRead = entry !== undefined && entry.hash === this.#readHash;
    if (!isRead || this.#ledger.isDerived) return;
    const ledger = { serial: this.serial, told: [], isDerived: true };
    this.#readHash = (await this.#ledgers.write(this.#receiver, encodeLedger(ledger))).hash;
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

function hashMark({ node, atMs }: Pick<Incident, "node" | "atMs">): number {
  return weightOf(String(atMs ?? ""), node) * 2 ** 32;
}
