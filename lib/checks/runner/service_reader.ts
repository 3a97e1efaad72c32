/**
 * Reads the services of this host outside a run, for the watches that follow a change or a deployment.
 * @module
 */
import { withChangeOrder } from "../../model/change_groups.ts";
import { listServiceStarts, type ServiceStarts } from "../probes/service_starts.ts";
import { readUnitPorts, type UnitPorts } from "../probes/sockets.ts";
import type { UnitState } from "../repairs/units.ts";
import { type CrashLog, readServiceLog } from "./change/service_log.ts";
import { listUnits } from "./change/states.ts";
import { RunRedactor } from "./redaction.ts";
import type { RunnerParts } from "./task.ts";
import type { TaskFactory } from "./task_factory.ts";
import type { Run } from "./types.ts";

/** Reads units, their ports and their journals. It changes nothing. */
export class HostServiceReader {
  readonly #tasks: TaskFactory;
  readonly #pipeline: RunnerParts;

  constructor(tasks: TaskFactory) {
    this.#tasks = tasks;
    this.#pipeline = tasks.pipeline;
  }

  /** The ports on which a unit listens. */
  readPorts(unit: string): Promise<UnitPorts> {
    return this.#pipeline.units.ask((context) => readUnitPorts(unit, context));
  }

  /** The last start and the number of restarts of some units; by default of all services. */
  listServiceStarts(units: readonly string[] = ["*.service"]): Promise<ServiceStarts> {
    return this.#pipeline.units.ask((context) => listServiceStarts(units, context));
  }

  /** The state of a unit; `undefined` during its change or rollback. Rejects with `HostError`. */
  async readUnit(unit: string): Promise<UnitState | undefined> {
    const { changes, units } = this.#pipeline;
    const isChanging = () =>
      changes.listUnended().some((it) => listUnits(it.record).includes(unit));
    const state = isChanging() ? undefined : await units.read(unit);
    return isChanging() ? undefined : state;
  }

  /** The journal of the service of one of a run's checks since a Unix time, redacted as in its change. */
  async readCrashLog(
    run: Omit<Run, "mode">,
    { check, unit, sinceMs }: { check: string; unit: string; sinceMs: number },
  ): Promise<CrashLog> {
    const checks = withChangeOrder(run.checks);
    const redactor = new RunRedactor(() => checks);
    const parts = { run, redactor, stopping: this.#pipeline.closing };
    // The redactor learns the secrets and the confidential files from the tasks.
    const tasks = await Promise.all(checks.map((each) => this.#tasks.makeIdle(parts, each)));
    const task = tasks.find((each) => each.check.name === check)!;
    const untilMs = this.#pipeline.clock.wallMs();
    const { output, exit } = await readServiceLog({ task, unit }, { sinceMs, untilMs });
    return { ...redactor.serviceOutput(task, redactor.audience([task]), output), unit, exit };
  }
}
