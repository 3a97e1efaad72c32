/**
 * The one run of each schedule that decides its holds after an upgrade (`upgrade_holds.ts`). It repairs nothing, and
 * comes before all other runs of the schedule. It does not count as a run, but the status shows what it has held.
 * @module
 */
import type { RunContext } from "../../checks/runner/types.ts";
import type { ScheduleProbed } from "../../model/views/schedule_model.ts";
import type { Schedule } from "./catalog.ts";
import { probeChecks } from "./probe_run.ts";
import type { RunsHost } from "./runs.ts";
import { withOutput } from "./scheduled_run.ts";

/** What these runs need beside the host of all runs. */
export interface UpgradeRunsOptions {
  readonly createContext: (schedule: string) => RunContext;
  /** Shows results in the status. */
  readonly show: (probed: ScheduleProbed) => void;
}

/** The upgrade runs of one node. */
export class UpgradeRuns {
  readonly #host: RunsHost;
  readonly #options: UpgradeRunsOptions;
  /** By schedule: the run that this session has started. */
  readonly #started = new Map<string, Promise<void>>();

  constructor(host: RunsHost, options: UpgradeRunsOptions) {
    this.#host = host;
    this.#options = options;
  }

  /** Starts the run of a schedule, if that is due. The result is present while other runs must wait. Never rejects. */
  ensure(name: string): Promise<void> | undefined {
    if (this.#host.upgrades.listUndecided(name).length === 0) return undefined;
    if (!this.#started.has(name)) this.#started.set(name, this.#decide(name));
    return this.#started.get(name);
  }

  async #decide(name: string): Promise<void> {
    const { boot, deployments, startPhase, upgrades } = this.#host;
    // A new failure after a reboot is drift.
    if (boot.awaitsRun(name)) return upgrades.settle(name);
    await deployments()?.findGate(name);
    const catchUp = startPhase.pending;
    await this.#probe(name);
    // A check that needs the cluster has no verdict before the node has caught up. No other check waits for that.
    if (catchUp) void catchUp.then(() => this.#probe(name)).then(() => this.#settle(name));
    else this.#settle(name);
  }

  async #probe(name: string): Promise<void> {
    const { active, upgrades } = this.#host;
    const schedule = active(name);
    if (schedule === undefined) return;
    const undecided = upgrades.listUndecided(name);
    const defined = new Map(undecided.map((check) => [check.name, check]));
    // A check must have the same fingerprint as in a scheduled run.
    const checks = schedule.definition.checks.map(withOutput);
    const same: Schedule = { ...schedule, definition: { ...schedule.definition, checks } };
    const { atMs, results } = await probeChecks(this.#host, same, undecided, {
      ...this.#options.createContext(name),
      onExamined(check, found) {
        if (defined.has(check)) upgrades.noteOutcome(schedule, defined.get(check)!, found);
      },
      onResult({ check, outcome }) {
        if (defined.has(check)) upgrades.noteOutcome(schedule, defined.get(check)!, { outcome });
      },
    });
    if (active(name) === undefined) return;
    const held = results.filter(({ check }) => upgrades.isHeld(name, check))
      .map((result) => upgrades.explain(schedule, result));
    const { version } = schedule;
    this.#options.show({ schedule: name, version, atMs, results: held, disturbedRuns: new Map() });
  }

  /** A stop of the daemon leaves the undecided checks to its next session. */
  #settle(name: string): void {
    if (this.#host.active(name) !== undefined) this.#host.upgrades.settle(name);
  }
}
