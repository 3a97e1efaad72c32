/**
 * A small systemd: simple and oneshot services with `ExecStartPre=`, `ExecReload=`, `Restart=`, `RestartSec=`,
 * `Requires=` and `PartOf=`, the timeout of a reload, the start limit, restart counters, invocation ids and a
 * journal. Sockets and timers have their states, but start no service. Every unit is enabled.
 * `tests/oracles/simulated_systemd_long_test.ts` compares it with the real one.
 * @module
 */
import { MESSAGE_IDS } from "../../../../lib/checks/probes/unit_history.ts";
import type { MemoryFolders } from "../../../support/fakes/memory_folders.ts";
import type { Schedule } from "../time.ts";
import type { ProgramCall } from "./shell.ts";

/** Where the files of the units are. */
export const UNIT_FOLDER = "/etc/systemd/system";
/** The defaults of `StartLimitBurst=`, `StartLimitIntervalSec=` and `RestartSec=`. */
const START_BURST = 5;
const START_INTERVAL_MS = 10_000;
const RESTART_MS = 100;

/** A service as systemd has loaded it. */
export class SimulatedUnit {
  /** The lines of its file by key; undefined if it has no file. */
  settings: Readonly<Record<string, string>> | undefined;
  /** The time of its file when that was read. */
  modifiedMs = 0;
  /** Its `ActiveState` and its `SubState`. */
  state: readonly [string, string] = ["inactive", "dead"];
  /** Rises with each change of `state`. */
  stateChanges = 0;
  result = "success";
  reloadResult = "success";
  /** How often a stop has cancelled its jobs. */
  stops = 0;
  /** Ends a reload that is running. A restart gives its own job as the reason. */
  reloading = new AbortController();
  /** For a timer: whether it is going to fire. */
  isArmed = false;
  invocation = "";
  restarts = 0;
  /** When it has last become active, by the time of the world. */
  activeSinceMs: number | undefined;
  /** The times of its starts, for the start limit. */
  startsMs: number[] = [];
  /** Kills its processes, or cancels its automatic restart. */
  processes = new AbortController();
  /** Resolves when its jobs have ended. */
  jobs: Promise<unknown> = Promise.resolve();

  constructor(readonly id: string) {}

  /** The units of its `Requires=`. */
  get requires(): string[] {
    return this.settings?.Requires?.split(" ") ?? [];
  }

  /** Whether systemd refuses its file. */
  get hasBadSetting(): boolean {
    return this.id.endsWith(".timer") && !!this.settings && this.settings.OnCalendar !== "daily";
  }

  /** Whether it runs, or is about to. */
  get isUp(): boolean {
    return ["active", "activating", "reloading"].includes(this.state[0]);
  }
}

/** A line of the journal. */
export interface JournalLine {
  readonly unit: string;
  readonly wallMs: number;
  readonly text: string;
  /** Set if systemd itself has written it. */
  readonly messageId?: string;
  readonly fields?: Readonly<Record<string, string>>;
}

/** What a `Systemd` needs of its host. */
export interface SystemdHost {
  readonly time: Schedule;
  readonly folders: MemoryFolders;
  wallMs(): number;
  /** Resolves the links of a path. */
  follow(path: string): string;
  run(script: string, call: Partial<ProgramCall>): Promise<number>;
  /** Is called when the state of a unit has changed. */
  onChange(): void;
}

/** The service manager of one host. A job resolves with whether it has succeeded. */
export class Systemd {
  readonly journal: JournalLine[] = [];
  /** When the host has booted, by the time of the world. */
  bootedMs = 0;
  /** The index of the first line of this boot in the journal. */
  bootLine = 0;
  /** False from a power cut until the next boot. */
  isBooted = true;
  readonly #host: SystemdHost;
  #units = new Map<string, SimulatedUnit>();
  #invocations = 0;

  constructor(host: SystemdHost) {
    this.#host = host;
  }

  /** A unit by its name, with or without `.service`. */
  unit(name: string): SimulatedUnit {
    const id = name.includes(".") ? name : `${name}.service`;
    if (!this.#units.has(id)) this.#units.set(id, new SimulatedUnit(id));
    const unit = this.#units.get(id)!;
    if (unit.settings === undefined) this.#load(unit);
    return unit;
  }

  /** The services that are in memory, which a pattern can match. */
  listServices(): SimulatedUnit[] {
    return [...this.#units.values()].filter(({ id, settings }) =>
      settings && id.endsWith(".service")
    );
  }

  /** The units that require one. */
  listDependents({ id }: SimulatedUnit): SimulatedUnit[] {
    return [...this.#units.values()].filter(({ requires }) => requires.includes(id));
  }

  /** The units that are `PartOf=` one. */
  listParts({ id }: SimulatedUnit): SimulatedUnit[] {
    return [...this.#units.values()].filter(({ settings }) => settings?.PartOf === id);
  }

  /** The socket of a service. */
  findSocket({ id }: SimulatedUnit): SimulatedUnit | undefined {
    const socket = this.#units.get(`${id.replace(/\.service$/, "")}.socket`);
    return socket?.settings && socket;
  }

  /** As in systemd, only a later time of the file counts. */
  needsReload(unit: SimulatedUnit): boolean {
    const file = this.#host.folders.status(this.#host.follow(`${UNIT_FOLDER}/${unit.id}`));
    return unit.settings !== undefined && (file?.modifiedMs ?? Infinity) > unit.modifiedMs;
  }

  reloadUnits(): void {
    for (const unit of this.#units.values()) this.#load(unit);
  }

  /** Starts all units. */
  async boot(): Promise<void> {
    this.bootedMs = this.#host.time.nowMs;
    this.isBooted = true;
    this.reloadUnits();
    const names = this.#host.folders.names(UNIT_FOLDER)
      .sort((a, b) => Number(a.endsWith(".service")) - Number(b.endsWith(".service")));
    for (const name of names) await this.start(this.unit(name));
  }

  /** Ends all units and their jobs at once. */
  cutPower(): void {
    const units = [...this.#units.values()];
    this.#units = new Map();
    this.isBooted = false;
    this.bootLine = this.journal.length;
    for (const unit of units) unit.processes.abort();
    this.#host.onChange();
  }

  start(unit: SimulatedUnit): Promise<boolean> {
    return this.#enqueue(unit, () => unit.state[0] === "active" || this.#start(unit, 0));
  }

  /** Also stops its parts, and the units that require it. Cancels a running start or reload. */
  stop(unit: SimulatedUnit): Promise<boolean> {
    unit.stops++;
    unit.processes.abort();
    return this.#enqueue(unit, () => this.#stop(unit));
  }

  /** Also restarts its parts, and the units that require it. The latter stay down if its start fails. */
  async restart(unit: SimulatedUnit, restarts = 0): Promise<boolean> {
    const dependents = this.listDependents(unit).filter(({ isUp }) => isUp);
    const parts = this.listParts(unit).filter(({ isUp }) => isUp);
    const job = () => !unit.hasBadSetting && this.#stop(unit) && this.#start(unit, restarts);
    const restarting = this.#enqueue(unit, job);
    unit.reloading.abort(restarting);
    const hasStarted = await restarting;
    for (const each of [...parts, ...hasStarted ? dependents : []]) await this.start(each);
    return hasStarted;
  }

  /** A restart during the reload is merged with it, so both have the result of the restart. */
  async reload(unit: SimulatedUnit): Promise<boolean> {
    const reloading = new AbortController();
    const hasReloaded = await this.#enqueue(unit, async () => {
      if (unit.state[0] !== "active" || !unit.settings?.ExecReload) return false;
      unit.reloading = reloading;
      const signal = AbortSignal.any([reloading.signal, unit.processes.signal]);
      const timeoutMs = 1_000 * Number(unit.settings.TimeoutStartSec ?? 90);
      const cancel = this.#host.time.after(timeoutMs, () => reloading.abort());
      this.#enter(unit, "reloading", "reload");
      const status = await this.#execute(unit, "ExecReload", signal);
      cancel();
      unit.reloadResult = signal.aborted ? "timeout" : status === 0 ? "success" : "exit-code";
      if (unit.state[0] === "reloading") this.#enter(unit, "active", "running");
      return unit.reloadResult === "success";
    });
    const { reason } = reloading.signal;
    return reason instanceof Promise ? await reason : hasReloaded;
  }

  resetFailed(unit: SimulatedUnit): void {
    Object.assign(unit, { restarts: 0, startsMs: [], result: "success" });
    if (unit.state[0] === "failed") this.#enter(unit, "inactive", "dead");
  }

  #load(unit: SimulatedUnit): void {
    const { folders } = this.#host;
    const path = this.#host.follow(`${UNIT_FOLDER}/${unit.id}`);
    const lines = folders.text(path)?.matchAll(/^(\w+)=(.*)/gm);
    unit.settings = lines && Object.fromEntries(lines.map(([, key, value]) => [key, value]));
    unit.modifiedMs = folders.status(path)?.modifiedMs ?? 0;
    if (!unit.hasBadSetting || !unit.isArmed) return;
    unit.isArmed = false;
    this.#enter(unit, "active", "elapsed");
  }

  #enqueue(unit: SimulatedUnit, job: () => boolean | Promise<boolean>): Promise<boolean> {
    unit.jobs = unit.jobs.then(() => this.#units.get(unit.id) === unit && job());
    return unit.jobs;
  }

  async #start(unit: SimulatedUnit, restarts: number): Promise<boolean> {
    const { time } = this.#host;
    if (unit.settings === undefined || unit.hasBadSetting) return false;
    const [name, kind] = unit.id.split(".");
    if (kind === "socket" && this.unit(name!).isUp) return false;
    for (const name of unit.requires) if (!await this.start(this.unit(name))) return false;
    unit.processes.abort();
    unit.processes = new AbortController();
    const { signal } = unit.processes;
    unit.restarts = restarts;
    unit.startsMs = unit.startsMs.filter((ms) => time.nowMs - ms < START_INTERVAL_MS);
    if (unit.startsMs.push(time.nowMs) > START_BURST) {
      if (unit.result === "success") unit.result = "start-limit-hit";
      const socket = this.findSocket(unit);
      if (socket?.isUp) this.#enter(socket, "failed", "failed");
      this.#log(unit, "failure", { UNIT_RESULT: unit.result });
      this.#enter(unit, "failed", "failed");
      return false;
    }
    unit.reloadResult = "success";
    unit.result = unit.reloadResult;
    unit.invocation = (++this.#invocations).toString(16).padStart(32, "0");
    if (kind === "socket" || kind === "timer") {
      unit.isArmed = true;
      unit.activeSinceMs = time.nowMs;
      this.#enter(unit, "active", kind === "timer" ? "waiting" : "listening");
      return true;
    }
    this.#enter(unit, "activating", "start-pre");
    this.#log(unit, "starting");
    const status = await this.#execute(unit, "ExecStartPre");
    if (signal.aborted) return false;
    if (status !== 0) {
      this.#exited(unit, status);
      return false;
    }
    if (unit.settings?.Type === "oneshot") {
      const code = await this.#execute(unit, "ExecStart");
      if (!signal.aborted) this.#exited(unit, code);
      return code === 0;
    }
    unit.activeSinceMs = time.nowMs;
    this.#enter(unit, "active", "running");
    this.#log(unit, "started");
    this.#execute(unit, "ExecStart").then((status) => signal.aborted || this.#exited(unit, status));
    return true;
  }

  #stop(unit: SimulatedUnit): true {
    for (const each of [...this.listDependents(unit), ...this.listParts(unit)]) this.#stop(each);
    unit.isArmed = false;
    unit.processes.abort();
    if (unit.state[0] === "active") this.#log(unit, "stopping");
    if (unit.isUp) this.#log(unit, "stopped");
    if (unit.isUp) this.#enter(unit, "inactive", "dead");
    return true;
  }

  #exited(unit: SimulatedUnit, status: number): void {
    const { Restart, RestartSec } = unit.settings ?? {};
    const { signal } = unit.processes;
    unit.result = status === 0 ? "success" : "exit-code";
    if (status !== 0) this.#log(unit, "processExit", { EXIT_STATUS: String(status) });
    this.#log(unit, status === 0 ? "success" : "failure", { UNIT_RESULT: unit.result });
    if (Restart !== "always" && (Restart !== "on-failure" || status === 0)) {
      if (status === 0) return this.#enter(unit, "inactive", "dead");
      return this.#enter(unit, "failed", "failed");
    }
    this.#enter(unit, "activating", "auto-restart");
    this.#host.time.after(RestartSec ? 1_000 * Number(RestartSec) : RESTART_MS, () => {
      if (signal.aborted) return;
      const text = `${unit.id}: Scheduled restart job, restart counter is at ${++unit.restarts}.`;
      const wallMs = this.#host.wallMs();
      this.journal.push({ unit: unit.id, wallMs, text, messageId: MESSAGE_IDS.restartScheduled });
      void this.restart(unit, unit.restarts);
    });
  }

  #execute(unit: SimulatedUnit, key: string, signal = unit.processes.signal): Promise<number> {
    const print = (output: string) => {
      for (const text of output.split("\n").filter(Boolean)) {
        this.journal.push({ unit: unit.id, wallMs: this.#host.wallMs(), text });
      }
    };
    return this.#host.run(unit.settings?.[key] ?? "", { print, printError: print, signal });
  }

  /** Such a message has no text, so only a search for its id shows it. */
  #log(unit: SimulatedUnit, event: keyof typeof MESSAGE_IDS, more = {}): void {
    const [messageId, fields] = [MESSAGE_IDS[event], { INVOCATION_ID: unit.invocation, ...more }];
    this.journal.push({ unit: unit.id, wallMs: this.#host.wallMs(), text: "", messageId, fields });
  }

  #enter(unit: SimulatedUnit, active: string, sub: string): void {
    unit.state = [active, sub];
    unit.stateChanges++;
    this.#host.onChange();
  }
}
