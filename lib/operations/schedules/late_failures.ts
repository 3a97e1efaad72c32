/**
 * Watches the services of a verified change for five minutes. If a service crashes twice or stays down, the
 * change has a _late failure_. That failure lasts until all services have been stable for five minutes.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { UnitState } from "../../checks/repairs/units.ts";
import { STABLE_MS } from "../../checks/runner/change/services.ts";
import type { Runner } from "../../checks/runner/runner.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";

const POLL_MS = 5_000;
/** A crashed service counts as staying down if it is not running again within this time. */
const DOWN_MS = 20_000;
const CRASHES_MAX = 2;

/** What is known of one unit since its change. */
export interface Stability {
  readonly crashes: number;
  /** Its state at the last poll. */
  readonly last?: UnitState | undefined;
  /** When it was last seen not running, or restarted by systemd. */
  readonly troubleAtMs: number;
  /** Since when every poll has found it crashed. */
  readonly downSinceMs?: number | undefined;
}

/**
 * Updates the stability after a poll. A manual start resets systemd's counter, and does not count as a crash.
 */
export function nextStability(before: Stability, now: UnitState, nowMs: number): Stability {
  const { last } = before;
  const counted = last?.restarts ?? 0;
  const restarts = now.restarts >= counted ? now.restarts - counted : now.restarts;
  const hasFailed = (it?: UnitState) => it?.state === "crashed" && !it.isAwaitingRestart;
  const isNewFailure = hasFailed(now) && !(hasFailed(last) && last!.invocation === now.invocation);
  return {
    crashes: before.crashes + restarts + Number(isNewFailure),
    last: now,
    troubleAtMs: restarts > 0 || now.state !== "running" ? nowMs : before.troubleAtMs,
    downSinceMs: now.state === "crashed" ? before.downSinceMs ?? nowMs : undefined,
  };
}

/** Describes the failure of a unit, if any. The caller appends the name of the change. */
export function describeLateFailure(
  unit: string,
  { crashes, downSinceMs }: Stability,
  nowMs: number,
): string | undefined {
  if (crashes >= CRASHES_MAX) return `${unit} crashed twice within 5m after`;
  return nowMs - (downSinceMs ?? nowMs) >= DOWN_MS
    ? `${unit} crashed and stayed down after`
    : undefined;
}

/** The units of one change. */
export interface WatchedUnits {
  readonly units: readonly string[];
  /** The Unix time of the change. */
  readonly atMs: number;
  /** Whether an earlier session has seen the failure. */
  readonly hasFailed: boolean;
}

/**
 * Polls the units. Calls `failing` at each poll from the failure on, and `stable` once at the end. Returns a
 * function that ends the watch.
 */
export function watchUnits(
  { units, atMs, hasFailed }: WatchedUnits,
  host: {
    readonly runner: Pick<Runner, "services">;
    readonly clock: Clock;
    readonly timers: Timers;
  },
  listener: { failing(what: string): void; stable(): void },
): () => void {
  const { runner, clock, timers } = host;
  const startMs = clock.nowMs();
  const untilMs = startMs + Math.min(STABLE_MS, atMs + STABLE_MS - clock.wallMs());
  const all = new Map<string, Stability>(
    units.map((unit) => [unit, { crashes: 0, troubleAtMs: startMs }]),
  );
  let failure = hasFailed ? "" : undefined;
  let isEnded = false;
  const poll = async () => {
    for (const [unit, before] of all) {
      const now = await runner.services.readUnit(unit).catch((error) => {
        if (!(error instanceof HostError)) throw error;
      });
      const nowMs = clock.nowMs();
      const next = now ? nextStability(before, now, nowMs) : { ...before, downSinceMs: undefined };
      all.set(unit, next);
      if (startMs < untilMs) failure ??= describeLateFailure(unit, next, nowMs);
    }
    if (isEnded) return;
    const isOver = failure === undefined
      ? clock.nowMs() >= untilMs && !all.values().some((it) => it.downSinceMs! < untilMs)
      : all.values().every(({ troubleAtMs }) => clock.nowMs() - troubleAtMs >= STABLE_MS);
    if (isOver) return listener.stable();
    if (failure !== undefined) listener.failing(failure);
    cancel = timers.after(POLL_MS, poll);
  };
  let cancel = timers.after(POLL_MS, poll);
  return () => {
    isEnded = true;
    cancel();
  };
}
