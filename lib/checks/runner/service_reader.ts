/**
 * Reads the services of this host outside a run, for the watches that follow a change or a deployment.
 * @module
 */
import { ignoreHostError } from "../../base/errors.ts";
import { withChangeOrder } from "../../model/change_groups.ts";
import { readUnitPorts, type UnitPorts } from "../probes/sockets.ts";
import { readContainerLines } from "../probes/docker/containers.ts";
import { DOCKER } from "../probes/workloads/docker.ts";
import { SYSTEMD } from "../probes/workloads/systemd.ts";
import {
  describeWorkload,
  type Supervisor,
  type Workload,
  type WorkloadEnd,
  type WorkloadKind,
  type WorkloadName,
} from "../probes/workloads/workload.ts";
import type { UnitState } from "../repairs/units.ts";
import {
  type CrashLog,
  readServiceLog,
  type ServiceLog,
  toServiceOutput,
} from "./change/service_log.ts";
import { listUnits } from "./change/states.ts";
import { RunRedactor } from "./redaction.ts";
import type { RunnerParts, Task } from "./task.ts";
import type { TaskFactory } from "./task_factory.ts";
import type { Run } from "./types.ts";

const SUPERVISORS: Readonly<Record<WorkloadKind, Supervisor>> = {
  service: SYSTEMD,
  container: DOCKER,
};

/** Docker may store the last lines of a container after its end. */
const LOG_DELAY_MS = 50;
/** The lines in which a crash is searched. Docker may have started the container again since. */
const LOG_LINES = 500;

/** Reads units and containers, their ports and their logs. It changes nothing. */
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

  /** As `Supervisor.list`. */
  listWorkloads(kind: WorkloadKind, names?: readonly string[]): Promise<Workload[]> {
    const supervisor = SUPERVISORS[kind];
    return this.#pipeline.units.ask((context) => supervisor.list(names, context), supervisor);
  }

  /** As `Supervisor.listEnds`; empty if they cannot be read. */
  async listEnds({ kind, name }: WorkloadName): Promise<WorkloadEnd[]> {
    const supervisor = SUPERVISORS[kind];
    const ends = this.#pipeline.units.ask((it) => supervisor.listEnds(name, it), supervisor);
    return await ignoreHostError(ends) ?? [];
  }

  /** The state of a unit; `undefined` during its change or rollback. Rejects with `HostError`. */
  async readUnit(unit: string): Promise<UnitState | undefined> {
    const { changes, units } = this.#pipeline;
    const isChanging = () =>
      changes.listUnended().some((it) => listUnits(it.record).includes(unit));
    const state = isChanging() ? undefined : await units.read(unit);
    return isChanging() ? undefined : state;
  }

  /**
   * The log of a workload up to its last crash since a Unix time. It is redacted like the output of the `check` that
   * has started it.
   */
  async readCrashLog(
    run: Omit<Run, "mode">,
    { check, workload, sinceMs }: { check: string; workload: WorkloadName; sinceMs: number },
  ): Promise<CrashLog> {
    const checks = withChangeOrder(run.checks);
    const redactor = new RunRedactor(() => checks);
    const parts = { run, redactor, stopping: this.#pipeline.closing };
    // The redactor learns the secrets and the confidential files from the tasks.
    const tasks = await Promise.all(checks.map((each) => this.#tasks.makeIdle(parts, each)));
    const task = tasks.find((each) => each.check.name === check)!;
    const untilMs = this.#pipeline.clock.wallMs();
    const { output, exit } = workload.kind === "service"
      ? await readServiceLog({ task, unit: workload.name }, { sinceMs, untilMs })
      : await this.#readContainerLog(task, workload, sinceMs);
    const sorted = redactor.serviceOutput(task, redactor.audience([task]), output);
    return { ...sorted, exit, workload: { ...workload, name: redactor.text(workload.name) } };
  }

  async #readContainerLog(
    task: Task,
    workload: WorkloadName,
    sinceMs: number,
  ): Promise<ServiceLog> {
    const ends = await this.listEnds(workload);
    const end = ends.findLast(({ atMs, how }) => atMs >= sinceMs && how !== "requested");
    const untilMs = (end?.atMs ?? Infinity) + LOG_DELAY_MS;
    const lines = await ignoreHostError(
      this.#pipeline.units.askDocker((context) =>
        readContainerLines(workload.name, { untilMs, lines: LOG_LINES }, context)
      ),
    );
    const source = describeWorkload(workload);
    return {
      output: toServiceOutput(task, source, lines ?? []),
      exit: end && `${task.redactor.text(source)} ended with exit ${end.exitCode}`,
    };
  }
}
