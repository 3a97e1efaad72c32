/**
 * Compares the alerts with a receiver's ledger: grouping, recoveries, flapping and reminders.
 * A pure function.
 * @module
 */
import {
  type Alert,
  type AlertNews,
  keyOf,
  type Observation,
  subjectOf,
  type Unknown,
} from "./alert.ts";
import { ALERTS_MAX, type Ledger, markOf, MARKS_MAX, type Told } from "./ledger.ts";
import { reasonsOf } from "./wording.ts";

/** An alert that begins for this time, each within `FLAP_WINDOW_MS` of its recovery, is flapping. */
const FLAP_STARTS = 3;
/** Also the time for which a flapping alert must be absent before it is resolved. */
export const FLAP_WINDOW_MS: number = 10 * 60_000;

/** A difference between an alert and the ledger. */
export interface Change {
  readonly key: string;
  /** The next record of the ledger; undefined deletes it. */
  readonly told: Told | undefined;
  /** What the receiver is told; absent if only the ledger changes. */
  readonly news?: () => AlertNews;
}

/** The times that decide what is due, by this node's monotonic clock. */
export interface Pace {
  /** The name of this node. */
  readonly self: string;
  /** Between reminders; 0 if there are none. */
  readonly repeatMs: number;
  /** Least time between a notification about an alert and one about further members. */
  readonly updateMs: number;
  /** Since the last notification about an alert. */
  ageMs(told: Told): number;
  /** Since the status last showed an alert. */
  absentMs(told: Told): number;
}

/** The changes that bring a ledger up to date. */
export function changesOf(observed: Observation, ledger: Ledger, pace: Pace): Change[] {
  const known = new Map(ledger.told.map((told) => [keyOf(told), told]));
  const alerts = new Map(withinLimit(observed.alerts, known).map((each) => [keyOf(each), each]));
  const unknown = Map.groupBy(observed.unknown, ({ schedule }) => schedule);
  const serial = ledger.serial + 1;
  return [...new Set([...alerts.keys(), ...known.keys()])].sort().flatMap((key) => {
    const [alert, told] = [alerts.get(key), known.get(key)];
    const change = alert
      ? whilePresent(alert, told, serial, pace)
      : whileAbsent(told!, unknown.get(told!.schedule ?? "") ?? [], serial, pace);
    return change ? [{ key, ...change }] : [];
  });
}

/** The ledger after changes. */
export function applied(ledger: Ledger, changes: readonly Change[]): Ledger {
  const changed = new Set(changes.map(({ key }) => key));
  return {
    serial: ledger.serial + Number(changes.some(({ news }) => news)),
    told: [
      ...ledger.told.filter((told) => !changed.has(keyOf(told))),
      ...changes.flatMap(({ told }) => told ?? []),
    ],
  };
}

/** The alerts that fit in the ledger, and one for all others. */
function withinLimit(alerts: readonly Alert[], known: ReadonlyMap<string, Told>): Alert[] {
  const kept = alerts.filter((alert) => known.has(keyOf(alert)));
  const fresh = alerts.filter((alert) => !known.has(keyOf(alert)) && alert.cases.length > 0);
  const places = ALERTS_MAX - known.size - Number(!known.has(keyOf({ kind: "overflow" })));
  const rest = fresh.splice(Math.max(0, places));
  if (rest.length === 0 || places < 0) return [...kept, ...fresh];
  const nodes = new Set(rest.flatMap(({ cases }) => cases.map(({ node }) => node)));
  const reason = `${rest.length} further alerts; "gcheck status" shows all`;
  const cases = Array.from(nodes, (node) => ({ node, reason }));
  return [...kept, ...fresh, { kind: "overflow", severity: "critical", cases }];
}

function whilePresent(
  alert: Alert,
  before: Told | undefined,
  serial: number,
  pace: Pace,
): Omit<Change, "key"> | undefined {
  const { kind, cases, title } = alert;
  if (cases.length === 0) return undefined;
  const marks = cases.length > MARKS_MAX ? [] : cases.map(markOf);
  const members = { count: cases.length, marks };
  const tell = (state: AlertNews["state"], told: Told, shown = cases) => ({
    told: { ...told, ...members, serial },
    news: () => ({
      ...subjectOf(alert),
      ...(title && { title }),
      state,
      severity: told.severity,
      count: new Set(shown.map(({ node }) => node)).size,
      reasons: reasonsOf(shown),
    }),
  });
  if (before === undefined || before.state === "resolved") {
    const starts = (before?.starts ?? 0) + 1;
    const state = alert.flapping || starts >= FLAP_STARTS ? "flapping" : "firing";
    const known = { severity: alert.severity, recovery: before?.recovery ?? 0, starts, serial };
    return tell(state, { ...subjectOf(alert), ...members, ...known, state });
  }
  if (alert.severity === "critical" && before.severity === "warning") {
    return tell("update", { ...before, severity: "critical" });
  }
  const ageMs = pace.ageMs(before);
  const isMarked = marks.length > 0 && before.marks.length > 0;
  const added = isMarked ? cases.filter((_, index) => !before.marks.includes(marks[index]!)) : [];
  const hasGrown = added.length > 0 || cases.length > before.count;
  const quietly = { told: { ...before, ...members } };
  if (hasGrown && ageMs < (alert.spreadMs ?? 0)) return quietly;
  if (hasGrown && ageMs >= pace.updateMs) {
    return tell("update", before, kind === "repair" && isMarked ? added : cases);
  }
  if (kind !== "repair" && pace.repeatMs > 0 && ageMs >= pace.repeatMs) {
    return tell("reminder", before);
  }
  // A member that has recovered is news if it fails again, unless the alert is flapping.
  const isSteady = before.state === "firing" && !alert.flapping && !(kind === "repair" && isMarked);
  if (isSteady && !hasGrown && cases.length < before.count) return quietly;
  return undefined;
}

function whileAbsent(
  told: Told,
  unknown: readonly Unknown[],
  serial: number,
  pace: Pace,
): Omit<Change, "key"> | undefined {
  const { kind, state, marks, severity, count } = told;
  if (state === "resolved" || kind === "repair") {
    return pace.absentMs(told) >= FLAP_WINDOW_MS ? { told: undefined } : undefined;
  }
  if (state === "flapping" && pace.absentMs(told) < FLAP_WINDOW_MS) return undefined;
  const mayHaveIt = ({ node, isUp }: Unknown) =>
    marks.length === 0 ? isUp : marks.includes(markOf({ node }));
  // The halt of a schedule is no state of a member.
  const isHalt = kind === "brake" && told.check === undefined;
  if (!isHalt && unknown.some(mayHaveIt)) return undefined;
  const recovery = markOf({ node: pace.self, atMs: serial });
  return {
    told: { ...told, state: "resolved", serial, recovery, marks: [] },
    news: () => ({ ...subjectOf(told), state: "resolved", severity, count, reasons: [] }),
  };
}
