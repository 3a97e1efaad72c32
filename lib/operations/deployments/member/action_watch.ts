/**
 * Watches the services that actions have restarted. Their text need not name them, so they are found by
 * comparing all services before and after. systemd restarts a crashed service too fast for a check to see that.
 * @module
 */
import { ignoreHostError } from "../../../base/errors.ts";
import { findRepair } from "../../../checks/repairs/traits.ts";
import type { Check, CheckResult } from "../../../model/check.ts";
import type { ServiceStarts } from "../../../checks/probes/service_starts.ts";
import type { HostServiceReader } from "../../../checks/runner/service_reader.ts";

/** The watch over the actions of one schedule. It reads the services at once, so create it before the first action. */
export class ActionWatch {
  readonly #services: Pick<HostServiceReader, "listServiceStarts">;
  #restarted: Promise<string[]> | undefined;
  /** The checks whose only repair is their action, and that have run it. */
  readonly #acted = new Set<string>();

  /** The check that has the first action. */
  readonly check: string;
  /** The services before that action. */
  readonly before: Promise<ServiceStarts>;

  constructor(services: Pick<HostServiceReader, "listServiceStarts">, check: string) {
    this.#services = services;
    this.check = check;
    this.before = this.#read();
  }

  /** Whether `noteEnd` was called. The services that later actions restart are not watched. */
  get hasEnded(): boolean {
    return this.#restarted !== undefined;
  }

  /** To be called before each action whose effect must last. */
  noteAction(check: Check): void {
    if (findRepair(check) === undefined) this.#acted.add(check.name);
  }

  /**
   * Whether a result shows that the effect of an action has not lasted, as when the program that it has started
   * is gone. The drift of a managed file shows nothing of that kind.
   */
  isRelapse({ check, outcome }: CheckResult): boolean {
    return this.#acted.has(check) && outcome.status !== "warning";
  }

  /** To be called when the actions have ended. */
  noteEnd(): void {
    this.#restarted ??= this.#listRestarted();
  }

  /** A service that systemd has had to restart since, or that ran before and has failed. The `spared` units may exit. */
  async findCrashed(spared: readonly string[]): Promise<string | undefined> {
    const units = (await this.#restarted ?? []).filter((unit) => !spared.includes(unit));
    if (units.length === 0) return undefined;
    const now = await this.#read(units);
    const before = await this.before;
    // A job that a timer has started meanwhile may fail for reasons of its own.
    const hasFailed = (unit: string) =>
      before.get(unit)!.state === "active" && now.get(unit)?.state === "failed";
    return units.find((unit) => now.get(unit)?.restarts || hasFailed(unit));
  }

  async #listRestarted(): Promise<string[]> {
    const before = await this.before;
    if (before.size === 0) return [];
    const after = await this.#read();
    // A worker that exits after each job is restarted all the time.
    const steady = [...before].filter(([, { restarts }]) => restarts === 0);
    return steady.flatMap(([unit, { invocation }]) =>
      (after.get(unit)?.invocation ?? invocation) === invocation ? [] : unit
    );
  }

  async #read(units?: readonly string[]): Promise<ServiceStarts> {
    return await ignoreHostError(this.#services.listServiceStarts(units)) ?? new Map();
  }
}
