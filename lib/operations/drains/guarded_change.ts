/**
 * The steps of a guarded change, which is a change with `-healthy`: drain, change, verify, and return to
 * service. Roll-outs (`lib/daemon/batches/guarded_runs.ts`) and schedules (`lib/operations/schedules/repair_drain.ts`)
 * decide only when each step is due. Each step is stored before it takes effect, so a later session can
 * continue.
 * @module
 */
import type { Guard } from "../../model/guard.ts";
import type { Phase } from "../../model/progress.ts";
import { LinkedAbort, pause } from "../../base/platform/on_abort.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import type { HealthSource, ServiceLock } from "./service_guard.ts";
import { type DrainEvent, type DrainOwner, nextDrain } from "./states.ts";
import { untilHealthy } from "./until_healthy.ts";

/** Extra time for a drain beyond the timeouts of its change, for example for a restart of the daemon. */
const DRAIN_MARGIN_MS = 5 * 60_000;
/** The interval at which a failed write of the end of a drain is retried. */
const STORE_RETRY_MS = 30_000;
/** The pause between two probes of a service that seems to be down. */
const CONFIRM_MS = 3_000;

/** What a guarded change needs of its node. */
export interface ChangeHost extends Runtime {
  readonly service: ServiceLock;
  /** Aborts when this node stops. */
  readonly stopping: AbortSignal;
}

/** One roll-out, or the repairs of one schedule. */
export interface ChangePlan {
  readonly guard: Guard;
  readonly owner: DrainOwner;
  /** The longest time of all changes, one after the other. */
  readonly changeMs: number;
  /** Names the roll-out or the schedule in the log. */
  readonly logFields: Readonly<Record<string, string>>;
  /** Aborts the waits. */
  readonly signal: AbortSignal;
  readonly enter?: (phase: Phase) => void;
}

/** What may spare a member the wait of its drain. */
export interface DrainOptions {
  /** Whether an earlier failure has kept it out of service. */
  readonly isOut?: boolean;
  /** Probes whether its service is down. */
  readonly isDown?: (() => Promise<boolean>) | undefined;
}

/** How a change has ended. */
export interface ChangeEnd {
  /** Present if the member stays drained. */
  readonly failure: string | undefined;
  /** Set if the end could not be stored. It is in effect anyway, and the write is retried. */
  readonly storeError: string | undefined;
}

/** The steps of one change. The caller must hold the `ServiceLock`. */
export class GuardedChange {
  readonly #host: ChangeHost;
  readonly #plan: ChangePlan;

  constructor(host: ChangeHost, plan: ChangePlan) {
    this.#host = host;
    this.#plan = plan;
  }

  /**
   * Drains this member, and waits for the `-drain` period, unless it has no requests to finish. Resolves with the
   * reason if the drain fails.
   */
  async drain({ isOut, isDown }: DrainOptions = {}): Promise<string | undefined> {
    const { guard: { drainMs = 0 }, owner, logFields, enter } = this.#plan;
    const error = await this.#record({ type: "drain", limitMs: DRAIN_MARGIN_MS + drainMs });
    if (error !== undefined) return error;
    const message = `drained this node for a ${owner.schedule ? "repair" : "roll-out"}`;
    this.#host.log.write("info", "drain_started", message, logFields);
    enter?.("draining");
    if (!isOut) await this.#waitForRequests(isDown);
    return undefined;
  }

  /** Records that the change starts. Resolves with the reason if it must not start. */
  start(): Promise<string | undefined> {
    const { guard, changeMs } = this.#plan;
    return this.#record({ type: "start", limitMs: DRAIN_MARGIN_MS + changeMs + guard.timeoutMs });
  }

  /**
   * Runs the health check until it passes or `-healthy-timeout` is over. Resolves with the last problem, if
   * any.
   */
  verify({ check }: HealthSource): Promise<string | undefined> {
    const { guard: { timeoutMs }, signal, enter } = this.#plan;
    enter?.("verifying");
    return untilHealthy(check, { timeoutMs, signal }, this.#host);
  }

  /** Ends the drain, or records its failure. */
  async end(ending: Omit<DrainEvent & { type: "end" }, "type">): Promise<ChangeEnd> {
    const { log, service } = this.#host;
    const { owner, logFields } = this.#plan;
    const next = nextDrain(service.drain, { type: "end", ...ending }, owner);
    const failure = next?.failure;
    const storeError = await service.setDrain(next);
    if (failure) log.write("warn", "drain_kept", `this node stays drained: ${failure}`);
    else log.write("info", "drain_ended", "this node is no longer drained", logFields);
    if (storeError !== undefined) {
      const message = `could not record the end of the drain, and will retry: ${storeError}`;
      log.write("error", "store_failed", message, logFields);
      void this.#storeAgain(failure);
    }
    return { failure, storeError };
  }

  /** Waits until the load balancer uses this member again. */
  async awaitReturn(): Promise<void> {
    const { guard, signal, enter } = this.#plan;
    if (guard.drainMs && !signal.aborted) enter?.("returning");
    await this.#waitForBalancer();
  }

  /** Waits for the `-drain` period, or until two probes have found the service down. A slow probe adds no time. */
  async #waitForRequests(isDown: DrainOptions["isDown"]): Promise<void> {
    const { guard: { drainMs = 0 }, signal } = this.#plan;
    const { timers } = this.#host;
    if (isDown === undefined || drainMs <= CONFIRM_MS) return await this.#waitForBalancer();
    const ended = new AbortController();
    using waiting = new LinkedAbort([signal, ended.signal]);
    const probeTwice = async () => {
      if (!await isDown() || waiting.signal.aborted) return;
      await pause(CONFIRM_MS, timers, waiting.signal);
      if (!waiting.signal.aborted && await isDown()) ended.abort();
    };
    if (signal.aborted) return;
    void probeTwice();
    await pause(drainMs, timers, waiting.signal);
    ended.abort();
  }

  async #waitForBalancer(): Promise<void> {
    const { guard: { drainMs = 0 }, signal } = this.#plan;
    if (!signal.aborted) await pause(drainMs, this.#host.timers, signal);
  }

  async #record(event: DrainEvent): Promise<string | undefined> {
    const { service } = this.#host;
    const error = await service.setDrain(nextDrain(service.drain, event, this.#plan.owner));
    return error && `this node could not record its drain: ${error}`;
  }

  /**
   * Retries storing the end of the drain. Otherwise a restart would bring back a change that has ended. Stops
   * if another change has begun.
   */
  async #storeAgain(failure: string | undefined): Promise<void> {
    const { service, stopping, timers } = this.#host;
    while (!stopping.aborted) {
      await pause(STORE_RETRY_MS, timers, stopping);
      const { drain, holder } = service;
      if (stopping.aborted || holder !== undefined || drain?.failure !== failure) return;
      if (await service.setDrain(drain) === undefined) return;
    }
  }
}
