/**
 * Reads the services of this host outside a run, for the watches that follow a change or a deployment.
 * @module
 */
import { ignoreHostError } from "../../base/errors.ts";
import { pause } from "../../base/platform/on_abort.ts";
import { withChangeOrder } from "../../model/change_groups.ts";
import { findPeriodMs, isCrashLoop, mayBeInCrashLoop } from "../probes/crash_loop.ts";
import { readUnitPorts, type UnitPorts } from "../probes/sockets.ts";
import { readContainerLines, readLinesBefore } from "../probes/docker/containers.ts";
import { DOCKER } from "../probes/workloads/docker.ts";
import { SYSTEMD, USER_SYSTEMD } from "../probes/workloads/systemd.ts";
import {
  countEnds,
  describeWorkload,
  type EndsByName,
  hasProcess,
  type Supervisor,
  type Workload,
  WORKLOAD_KINDS,
  type WorkloadEnd,
  type WorkloadKind,
  type WorkloadName,
  type WorkloadRun,
} from "../probes/workloads/workload.ts";
import type { UnitState } from "../repairs/units.ts";
import {
  type CrashLog,
  LINES_MAX,
  type LogTask,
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
  "user service": USER_SYSTEMD,
};

/** The supervisor of a kind of workloads, as messages name it. */
export function nameSupervisor(kind: WorkloadKind): string {
  return SUPERVISORS[kind].name;
}

/** The journal may lag behind the state of a unit. */
const HISTORY_DELAY_MS = 1_000;
/** Docker may store the last lines of a container after its end. */
const LOG_DELAY_MS = 50;
/** The lines in which a crash is searched. Docker may have started the container again since. */
const LOG_LINES = 500;

/** Reads the logs of the past crashes of one workload. */
export interface CrashReader {
  redact(text: string): string;
  /** The last lines before an end, as they may leave the member. Never rejects. */
  readLines(end: WorkloadEnd): Promise<string>;
}

/** Reads units and containers, their ports and their logs. It changes nothing. */
export class HostServiceReader {
  readonly #tasks: TaskFactory;
  readonly #pipeline: RunnerParts;
  /** The readings of histories that have not started yet. */
  readonly #asked = new Map<
    WorkloadKind,
    { names: Set<string>; ends: Promise<EndsByName | undefined> }
  >();

  constructor(tasks: TaskFactory) {
    this.#tasks = tasks;
    this.#pipeline = tasks.pipeline;
  }

  /** The ports on which a unit listens. */
  readPorts(unit: string): Promise<UnitPorts> {
    return this.#pipeline.units.ask((context) => readUnitPorts(unit, context));
  }

  /** Reads all workloads of some `kinds`, or `only` these ones. `unread` are the kinds whose supervisor has not answered. */
  async readWorkloads(
    { kinds = WORKLOAD_KINDS, only }: {
      readonly kinds?: readonly WorkloadKind[];
      readonly only?: readonly WorkloadName[];
    } = {},
  ): Promise<{ workloads: Workload[]; unread: WorkloadKind[] }> {
    const lists = await Promise.all(kinds.map((kind) => {
      const supervisor = SUPERVISORS[kind];
      const names = only &&
        [...new Set(only.filter((it) => it.kind === kind).map((it) => it.name))];
      if (names?.length === 0) return [];
      return ignoreHostError(
        this.#pipeline.units.ask((it) => supervisor.list(names, it), supervisor),
      );
    }));
    return {
      workloads: lists.flatMap((list) => list ?? []),
      unread: kinds.filter((_, index) => lists[index] === undefined),
    };
  }

  /**
   * As in `EndsByName`; also `undefined` if the supervisor does not answer. The workloads that are asked for at
   * the same moment share one call.
   */
  async listEnds({ kind, name }: WorkloadName): Promise<WorkloadEnd[] | undefined> {
    const names = new Set<string>();
    const asked = this.#asked.get(kind) ?? { names, ends: this.#readEnds(kind, names) };
    this.#asked.set(kind, asked);
    asked.names.add(name);
    return (await asked.ends)?.get(name);
  }

  /** Waits until the histories of the supervisors have caught up with their states. */
  async awaitHistory(): Promise<void> {
    await pause(HISTORY_DELAY_MS, this.#pipeline.timers, this.#pipeline.closing);
  }

  async #readEnds(kind: WorkloadKind, names: ReadonlySet<string>): Promise<EndsByName | undefined> {
    await Promise.resolve();
    this.#asked.delete(kind);
    const supervisor = SUPERVISORS[kind];
    const ends = this.#pipeline.units.ask((it) => supervisor.listEnds([...names], it), supervisor);
    return await ignoreHostError(ends);
  }

  /**
   * The ends of a workload whose state has changed since it was `last` read, at the Unix time `sinceMs`. If its history
   * lacks that change, the result is not complete, and has an error only if the state itself shows one. `mayEnd`
   * excuses one automatic restart then.
   */
  async explainEnds(
    last: WorkloadRun,
    now: Workload,
    { sinceMs, mayEnd }: { readonly sinceMs: number; readonly mayEnd: boolean },
  ): Promise<{ ends: readonly WorkloadEnd[]; isComplete: boolean }> {
    const { clock } = this.#pipeline;
    const count = countEnds(last, now);
    // The stop of a workload that was `stopping` has begun earlier.
    const hasChange = (ends: readonly WorkloadEnd[] | undefined) =>
      (!hasProcess(last) && count <= 0) ||
      ends?.some(({ atMs }) => atMs >= sinceMs || last.state === "stopping");
    let ends = await this.listEnds(now);
    if (!hasChange(ends) || (!hasProcess(now) && ends?.at(-1)?.how === "requested")) {
      await this.awaitHistory();
      ends = await this.listEnds(now);
    }
    if (hasChange(ends)) return { ends: ends ?? [], isComplete: true };
    const add = (how: WorkloadEnd["how"]) => [...ends ?? [], { atMs: clock.wallMs(), how }];
    // The systemd of a user logs no clean end. That of the system does, so a boot has not started the service yet.
    const mayEndUnseen = now.kind !== "service" && now.state === "ended";
    if (ends && mayEndUnseen) return { ends: add("clean"), isComplete: true };
    const hasFailed = now.state === "failed" || count > Number(mayEnd);
    return { ends: hasFailed ? add("error") : [], isComplete: false };
  }

  /** Whether a workload that is up keeps ending by itself, whoever starts it again. */
  async isInCrashLoop(workload: Workload): Promise<boolean> {
    const { state, restarts, trigger, uptimeMs = 0 } = workload;
    if (state === "restarting") return true;
    if (state !== "running" || trigger !== undefined || !mayBeInCrashLoop(uptimeMs)) return false;
    const ends = await this.listEnds(workload) ?? [];
    // A requested restart ends a loop.
    const periodMs = findPeriodMs(
      ends.slice(ends.findLastIndex((it) => it.how === "requested") + 1),
    );
    return periodMs === undefined ? restarts >= 2 : isCrashLoop(periodMs, uptimeMs);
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
    const { tasks, redactor } = await this.#makeTasks(run);
    const task = tasks.find((each) => each.check.name === check)!;
    const untilMs = this.#pipeline.clock.wallMs();
    const { output, exit } = workload.kind !== "container"
      ? await readServiceLog({ task, unit: workload.name }, { sinceMs, untilMs })
      : await this.#readContainerLog(task, workload, sinceMs);
    const sorted = redactor.serviceOutput(task, redactor.audience([task]), output);
    return { ...sorted, exit, workload: { ...workload, name: redactor.text(workload.name) } };
  }

  /**
   * Prepares to read the logs of a workload, which the checks `naming` of some runs name. They are redacted by the
   * secrets of all runs. Undefined if none of those checks exists.
   */
  async openCrashReader(
    runs: readonly { readonly run: Omit<Run, "mode">; readonly naming: readonly string[] }[],
    workload: WorkloadName,
  ): Promise<CrashReader | undefined> {
    const made = await Promise.all(runs.map(({ run }) => this.#makeTasks(run)));
    const named = made.flatMap(({ tasks }, index) =>
      tasks.filter(({ check }) => runs[index]!.naming.includes(check.name))
    );
    // The check with the narrowest audience decides.
    const task = named.find((it) => it.redactor.audience([it]) === "member") ?? named[0];
    if (task === undefined) return undefined;
    const redact = (text: string) => made.reduce((rest, it) => it.redactor.text(rest), text);
    const reading: LogTask = { ...task, redactor: { text: redact } };
    const readLines = async ({ atMs, instance = workload.name }: WorkloadEnd) => {
      const untilMs = atMs + LOG_DELAY_MS;
      const readContainer = async () => {
        const lines = await ignoreHostError(
          this.#pipeline.units.askDocker((context) =>
            readLinesBefore(instance, { untilMs, lines: LINES_MAX }, context)
          ),
        );
        return toServiceOutput(reading, describeWorkload(workload), lines?.slice(-LOG_LINES) ?? []);
      };
      const output = workload.kind === "container" ? await readContainer() : (await readServiceLog(
        { task: reading, unit: workload.name },
        { sinceMs: 1_000, untilMs },
      )).output;
      return task.redactor.serviceOutput(task, task.redactor.audience([task]), output).text;
    };
    return { redact, readLines };
  }

  /** The redactor learns the secrets and the confidential files from the tasks. */
  async #makeTasks(run: Omit<Run, "mode">): Promise<{ tasks: Task[]; redactor: RunRedactor }> {
    const checks = withChangeOrder(run.checks);
    const redactor = new RunRedactor(() => checks);
    const parts = { run, redactor, stopping: this.#pipeline.closing };
    const tasks = await Promise.all(checks.map((each) => this.#tasks.makeIdle(parts, each)));
    return { tasks, redactor };
  }

  async #readContainerLog(
    task: Task,
    workload: WorkloadName,
    sinceMs: number,
  ): Promise<ServiceLog> {
    const ends = await this.listEnds(workload);
    const end = ends?.findLast(({ atMs, how }) => atMs >= sinceMs && how !== "requested");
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
