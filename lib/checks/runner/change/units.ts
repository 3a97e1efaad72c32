/**
 * Reads and restarts the units of systemd and the projects of Compose, for changes and for their rollbacks.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { CHECK_TIMEOUT_MS } from "../../../base/limits.ts";
import type { ProbeContext } from "../../check_type.ts";
import type { ProjectSpec } from "../../probes/compose/spec.ts";
import { listDown } from "../../probes/unit_relations.ts";
import { readUnit, type UnitCommand, type UnitState } from "../../repairs/units.ts";
import type { Host } from "../../../base/platform/host.ts";
import { within } from "../../../base/platform/on_abort.ts";
import type { Timers } from "../../../base/platform/runtime.ts";
import type { CheckMemories } from "../check_memories.ts";
import { Projects } from "./projects.ts";
import type { RecordedService } from "./states.ts";

/**
 * How long to wait before a service is judged. `systemctl` returns as soon as a simple service is forked, and
 * before a reload has taken effect.
 */
export const SETTLE_MS = 3_000;

/** Runs `systemctl COMMAND UNIT`. Rejects if it fails. */
export type RunUnitCommand = (command: UnitCommand, unit: string) => Promise<void>;

/** What `Units` needs of its node. `memories` is absent without a daemon. */
export interface UnitsOptions {
  readonly host: Host;
  readonly timers: Timers;
  readonly memories?: CheckMemories;
  readonly docker?: ProbeContext["docker"];
}

/** The units of one host. Its methods reject with `HostError`. */
export class Units {
  readonly #host: Host;
  readonly #timers: Timers;
  readonly #memories: CheckMemories | undefined;
  readonly #docker: ProbeContext["docker"];
  readonly projects: Projects = new Projects((question) => this.askDocker(question));

  constructor({ host, timers, memories, docker }: UnitsOptions) {
    this.#docker = docker;
    this.#memories = memories;
    this.#host = host;
    this.#timers = timers;
  }

  /** Asks systemd, or the tool of that name, a question. It has the default timeout of a check. */
  async ask<T>(
    question: (context: ProbeContext) => Promise<T>,
    { name }: { readonly name: string } = { name: "systemd" },
  ): Promise<T> {
    const ended = new AbortController();
    const answer = question({ host: this.#host, signal: ended.signal, docker: this.#docker });
    if (await within(answer, CHECK_TIMEOUT_MS, this.#timers)) return await answer;
    const error = new HostError(`${name} did not answer within ${CHECK_TIMEOUT_MS / 1_000} s`);
    ended.abort(error);
    throw error;
  }

  /** Like `ask`, with what the checks remember of their projects. */
  askDocker<T>(question: (context: ProbeContext) => Promise<T>): Promise<T> {
    const memory = this.#memories?.forCheck(undefined, "");
    return this.ask((context) => question({ ...context, memory }), { name: "Docker" });
  }

  /** Reads a unit or a project. */
  readService(
    { unit, project }: { readonly unit: string; readonly project?: ProjectSpec | undefined },
  ): Promise<UnitState> {
    return project ? this.projects.read(unit, project) : this.read(unit);
  }

  read(unit: string): Promise<UnitState> {
    return this.ask((context) => readUnit(unit, context));
  }

  /** Reloads or restarts a unit. The service of a socket stops with it. */
  async restart(
    { unit, verb }: RecordedService,
    run: RunUnitCommand,
  ): Promise<void> {
    await run(verb, unit);
  }

  /** Like `restart`, but restarts a service whose reload hangs, since it will not read its files otherwise. */
  async recover(service: RecordedService, run: RunUnitCommand): Promise<void> {
    try {
      await this.restart(service, run);
    } catch (error) {
      if (service.verb !== "reload" || !(await this.read(service.unit)).hasOpenReload) throw error;
      await run("restart", service.unit);
    }
  }

  /** Restarts the sockets of these services that have failed, as they do if their service keeps crashing. */
  async recoverSockets(services: readonly RecordedService[], run: RunUnitCommand): Promise<void> {
    for (const { unit, sockets = [] } of services) {
      for (const socket of sockets) {
        if ((await this.read(socket)).state !== "crashed") continue;
        // This also resets the start limit of the service, which would make the socket fail again.
        await run("stop", unit);
        await run("start", socket);
      }
    }
  }

  /** Starts the dependent units that systemd stopped together with these services. */
  async startDependents(services: readonly RecordedService[], run: RunUnitCommand): Promise<void> {
    const all = [...new Set(services.flatMap(({ dependents = [] }) => dependents))];
    for (const unit of await this.ask((context) => listDown(all, context))) {
      await run("start", unit);
    }
  }
}

/** Sorts services in the order of their restarts: a socket comes before the service that it starts. */
export function sortForRestart<T extends { readonly unit: string }>(services: readonly T[]): T[] {
  return services.toSorted((a, b) => Number(isSocket(b.unit)) - Number(isSocket(a.unit)));
}

function isSocket(unit: string): boolean {
  return unit.endsWith(".socket");
}
