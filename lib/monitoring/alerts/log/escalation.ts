/**
 * Escalation: a receiver with `after` gets only the alerts that stay open and unacknowledged for that time.
 *
 * The incidents of such an alert are recorded at once, but as _pending_. The wait is therefore in the
 * notification log, and outlasts a restart or a change of the sender. When it has elapsed, an edit releases the
 * records, and the usual rules send them.
 *
 * Invariants:
 * - No message names a pending incident. Its record is deleted if the incident ends, so no recovery follows.
 * - All members of an alert share one wait, which runs while one of them is unacknowledged. For Alertmanager,
 *   each incident is an alert.
 * - Once the receiver has an alert, further members do not wait.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";
import type { Incident } from "../alert.ts";
import type { ComparedAlert, IncidentGroup } from "./comparison.ts";
import { isOwed } from "./deliveries.ts";
import { isQuiet } from "./logged_alerts.ts";
import type { IncidentRecord, LogEdit } from "./notification_log.ts";

/** The settings of a receiver that decide which incidents wait. */
export interface EscalationRules {
  /** The receiver's `after`; 0 if it has none. */
  readonly afterMs: number;
  /** Whether the receiver gets the start and end of each incident. */
  readonly sendsEachIncident: boolean;
}

/** Whether the incidents of a group wait for the receiver's `after`. */
export function isPending({ record }: IncidentGroup): boolean {
  return record.pendingSinceMs !== undefined;
}

/** The alerts without their pending incidents. */
export function withoutPending(compared: readonly ComparedAlert[]): ComparedAlert[] {
  return compared.map((each) =>
    each.groups.some(isPending)
      ? { ...each, groups: each.groups.filter((group) => !isPending(group)) }
      : each
  );
}

/**
 * Opens the incidents of an alert with `open`, and marks their records as pending if they must wait. A new
 * wait begins at `wallMs`.
 */
export function openPending(
  compared: ComparedAlert,
  rules: EscalationRules & { readonly wallMs: number },
  open: (compared: ComparedAlert) => readonly IncidentRecord[],
): readonly IncidentRecord[] {
  const { sendsEachIncident, wallMs } = rules;
  if (!mustWait(compared, rules)) return open(compared);
  const sharing = sendsEachIncident ? [] : compared.groups.filter(isPending);
  const fresh = compared.unrecorded.filter(({ isStale, isSilenced }) => !isStale && !isSilenced);
  const isRunning = !sendsEachIncident &&
    (fresh.some(isUnacknowledged) || sharing.some(needsAttention));
  const unrecorded = isRunning ? fresh : fresh.filter(isUnacknowledged);
  const pendingSinceMs = sharing[0]?.record.pendingSinceMs ?? wallMs;
  return open({ ...compared, unrecorded })
    .map((record) => record.delivery === "waiting" ? { ...record, pendingSinceMs } : record);
}

/** One sender's measurement of the waits of one receiver. */
export class EscalationWaits {
  readonly #clock: Clock;
  /**
   * When each wait began, by the monotonic clock, because the clocks of the senders may differ. The age of a
   * record is not enough, since each edit resets it.
   */
  #startsMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The edits that release the incidents whose wait has elapsed, and delete the acknowledged ones. */
  review(compared: readonly ComparedAlert[], rules: EscalationRules): LogEdit[] {
    const nowMs = this.#clock.nowMs();
    const before = this.#startsMs;
    this.#startsMs = new Map();
    const measure = (key: string, { record, readLastedMs }: IncidentGroup): number => {
      const name = `${record.pendingSinceMs} ${key}`;
      const knownMs = this.#startsMs.get(name) ?? before.get(name) ?? nowMs;
      const startMs = Math.min(knownMs, nowMs - readLastedMs());
      this.#startsMs.set(name, startMs);
      return nowMs - startMs;
    };
    return compared.filter(({ groups }) => groups.some(isPending)).flatMap((alert) => {
      const { key, subject } = alert;
      const pending = alert.groups.filter(isPending);
      const waits = rules.sendsEachIncident ? pending.map((group) => [group]) : [pending];
      return waits.flatMap((groups): LogEdit[] => {
        const waitedMs = Math.max(...groups.map((group) => measure(key, group)));
        const shown = groups.filter(({ state }) => state === "shown").map(({ record }) => record);
        if (shown.length === 0) return [];
        if (mustWait(alert, rules)) {
          if (!groups.some(needsAttention)) return [{ subject, drop: shown }];
          if (waitedMs < rules.afterMs) return [];
        }
        return [{ subject, put: shown.map((each) => ({ ...each, pendingSinceMs: undefined })) }];
      });
    });
  }
}

/** Whether the receiver has `after`, and neither has the alert nor is about to get it. */
function mustWait(
  { message, groups }: ComparedAlert,
  { afterMs, sendsEachIncident }: EscalationRules,
): boolean {
  if (!afterMs) return false;
  if (sendsEachIncident) return true;
  const isReleased = (group: IncidentGroup) =>
    !isPending(group) && (group.state !== "closed" || isOwed(group.record.delivery));
  return isQuiet(message) && !groups.some(isReleased);
}

function needsAttention({ state, incidents }: IncidentGroup): boolean {
  return state === "shown" && incidents.some(isUnacknowledged);
}

function isUnacknowledged({ isAcknowledged }: Incident): boolean {
  return !isAcknowledged;
}
