/**
 * The services of one simulated host. The proxy needs the application of its host, which needs the database.
 * @module
 */
import type { DaemonWorld, WorldDaemon } from "../../simulator/daemons.ts";
import { SimulatedLinux } from "../../simulator/linux/linux.ts";
import type { ProgramCall } from "../../simulator/linux/shell.ts";
import { UNIT_FOLDER } from "../../simulator/linux/systemd.ts";
import { type Files, FIRST_SOURCE, hasEffect, listFiles, UNMANAGED } from "./fleet.ts";
import { serveFileActions } from "./file_actions.ts";
import { SeededRandom } from "../../simulator/time.ts";
import { involves, type Outage, type ScheduleName, type Story } from "./story.ts";
import type { ServiceState } from "./trace.ts";

const START_MS = 300;
const MIGRATION_MS = 2_000;
const CRASH_AFTER_MS = 20_000;
const SCAN_MS = 25_000;
const PATCH_MS = 20_000;
/** The flaky check passes for this long after each failure. */
const FLAKE_MS = 15_000;
/** A member verifies a change for at most this long after its last write or restart. */
const VERIFY_MS = 10_000;

/** Gives the files with which a service of a host runs. */
type View = (host: FleetHost, name: string) => Files | undefined;

/** What the hosts of a story share. */
export interface Estate {
  readonly story: Story;
  readonly world: DaemonWorld;
  /** The first one has the database, and the others are the web servers. */
  readonly hosts: readonly FleetHost[];
  /** By release: the member that has started it first. A `picky` one works only there, as does a migration with `once`. */
  readonly pioneers: Map<string, string>;
  record(fact: object): void;
  onRestart(host: FleetHost): void;
  /** A release kills the daemon of its host, and does so again for as long as it runs. */
  onFatal(host: FleetHost, isAgain: boolean): void;
  /** Whether the health checks fail, although the services work. */
  hasHiccup: boolean;
}

/** One host, which boots with `FIRST_SOURCE`. */
export class FleetHost {
  readonly linux: SimulatedLinux;
  readonly #estate: Estate;
  readonly #services: readonly ScheduleName[];
  readonly #loaded = new Map<string, Files>();
  /** The files of each service's last start. */
  readonly #started = new Map<string, Files>();
  /** Ends the running application. */
  #crash = new AbortController();
  /** How a release fails here. */
  #outage: (Outage & { readonly release: string }) | undefined;
  /** Separate from that of the world, so that the nth run of a check has the same luck in any product. */
  readonly #luck: SeededRandom;
  /** The release that an action has installed. */
  #installed: Files = { ...FIRST_SOURCE.app, ...UNMANAGED };
  #changedAtMs = -Infinity;
  #steadyRuns = 0;
  #flakedAtMs = -Infinity;
  /** The last migration that has renamed a column. The page fails with an older release. */
  #renamedBy = "";
  needsPatch = false;

  static readonly #NOW: View = (host, name) => host.#loaded.get(name);
  /** Leaves out the moments in which a service restarts. */
  static readonly #SETTLED: View = (host, name) => host.#started.get(name);

  constructor(readonly member: WorldDaemon, estate: Estate) {
    this.#estate = estate;
    this.#services = { n0: ["db"], lb: [] }[member.name] ?? ["app", "proxy"];
    this.#luck = new SeededRandom(`${member.name} ${estate.story.seed}`);
    const linux = SimulatedLinux.under(member, estate.world);
    this.linux = linux;
    const restart = estate.story.restartsItself ? "on-failure" : "no";
    for (const name of this.#services) {
      const files = { ...FIRST_SOURCE[name], ...name === "app" && UNMANAGED };
      this.#started.set(name, files);
      for (const [file, text] of Object.entries(files)) linux.write(`/srv/${name}/${file}`, text);
      linux.write(
        `${UNIT_FOLDER}/${name}.service`,
        `[Service]\nExecStartPre=prepare ${name}\nExecStart=serve ${name}\nRestart=${restart}\n`,
      );
    }
    linux.write(`/srv/data/${FIRST_SOURCE.schema.version}`, "");
    linux.programs.prepare = (call) => this.#prepare(call);
    linux.programs.serve = (call) => this.#serve(call);
    linux.programs.migrate = (call) => this.#migrate(call);
    linux.programs.ask = ({ args: [name] }) => this.#ask(name!);
    linux.programs.launch = () => this.#launch("proxy");
    linux.programs.ship = () => this.#install();
    linux.programs.load = () =>
      this.#recordStart("keys", this.#read("keys", { withHidden: false }));
    linux.programs.save = ({ args: [script] }) => this.#recordStart("backup", { script });
    linux.write("/srv/keys/list", FIRST_SOURCE.keys.list);
    linux.onOrder = (kinds) => {
      // Saved files are discarded after a change has ended.
      if (kinds.some((kind) => kind !== "discard")) this.#changedAtMs = estate.world.nowMs;
    };
    linux.programs.scan = ({ signal }) => linux.sleep(SCAN_MS, signal);
    linux.programs.patch = (call) => this.#patch(call);
    if (estate.story.sharesFile) {
      linux.write("/srv/shared", `by hand\n${FIRST_SOURCE.app.conf}\n${FIRST_SOURCE.proxy.conf}\n`);
    }
    linux.programs.flake = () => this.#flake();
    this.#equipMachine();
    void linux.systemd.boot();
  }

  /** The truth about its services. */
  get states(): ServiceState[] {
    const node = this.member.name;
    const services = this.#services.map((schedule) => ({
      node,
      schedule,
      files: this.#read(schedule),
      loaded: this.#loaded.get(schedule),
      answers: this.#answers(schedule),
      shared: this.linux.read("/srv/shared"),
      token: this.linux.read("/srv/token"),
    }));
    if (node === "n0" || !involves(this.#estate.story, "revocation", "new name")) return services;
    const files = this.#read("keys");
    return [...services, { node, schedule: "keys", files, loaded: files, answers: true }];
  }

  /** Whether a visitor whom the balancer sends here gets the page. */
  get serves(): boolean {
    return this.#serves(FleetHost.#NOW);
  }

  /** Whether its daemon may be in the middle of a repair that it has begun since `startMs`. */
  isChangingSince(startMs: number): boolean {
    return this.#isDrained ||
      this.#changedAtMs > Math.max(startMs, this.#estate.world.nowMs - VERIFY_MS);
  }

  /** Makes the present release fail here. */
  beginOutage(outage: Outage): void {
    this.#outage = { ...outage, release: this.#read("app").conf! };
    if (outage.kind === "crash") this.#crash.abort();
  }

  endOutage(): void {
    this.#outage = undefined;
  }

  get #isDrained(): boolean {
    const { member } = this;
    try {
      return member.daemon.drains.of(member.name) !== undefined;
    } catch {
      // Its daemon is down, or is still starting.
      return false;
    }
  }

  #equipMachine(): void {
    const { linux, member: { machine } } = this;
    machine.allowPurge();
    serveFileActions(this.member, linux, this.#estate.world);
    // Like the real host, it reads a small file at once. That saves the buffers of a stream.
    const openFile = machine.openFile.bind(machine);
    machine.openFile = async (path, call) => {
      const file = await openFile(path, call);
      return file && Object.assign(file, { content: linux.folders.entries.get(path)?.bytes });
    };
  }

  #read(name: string, { withHidden = true } = {}): Files {
    const { folders } = this.linux;
    const names = folders.names(`/srv/${name}`).filter((it) => withHidden || !it.startsWith("."));
    return Object.fromEntries(
      names.map((file) => [file, folders.text(`/srv/${name}/${file}`) ?? ""]),
    );
  }

  /** The files with which a service would start now. */
  #readForStart(name: string): Files {
    const isInstalled = name === "app" && this.#estate.story.installer !== undefined;
    return isInstalled ? this.#installed : this.#read(name, { withHidden: false });
  }

  /** A script compares the release that runs, as `docker compose ps` would. */
  get #hasWantedRelease(): boolean {
    const isScript = this.#estate.story.installer === "script";
    const found = isScript ? this.#loaded.get("app") : this.#installed;
    return listFiles(found) === listFiles(this.#read("app", { withHidden: false }));
  }

  async #install(): Promise<number> {
    this.#installed = this.#read("app", { withHidden: false });
    this.#changedAtMs = this.#estate.world.nowMs;
    return this.#estate.story.installer === "script" ? await this.#launch("app") : 0;
  }

  #ask(name: string): number {
    if (name === "installed") return Number(!this.#hasWantedRelease);
    if (this.#passes(name)) return 0;
    this.#estate.record({ type: "failure", node: this.member.name, check: name });
    return 1;
  }

  #passes(name: string): boolean {
    const app = this.#loaded.get("app");
    if (name === "patch") return !this.needsPatch;
    if (name === "quiet") return !hasEffect(app, "warns");
    if (name === "steady") return !hasEffect(app, "wobbles") || this.#steadyRuns++ % 2 === 1;
    if (name === "backends") return this.#listBackends().every(({ serves }) => serves);
    if (name === "balanced") return this.#luck.pick(this.#listBackends())?.serves ?? false;
    if (name === "page") return (app ?? this.#read("app")).needs >= this.#renamedBy;
    return this.#answers(name) && !(name !== "db" && this.#estate.hasHiccup);
  }

  /** The balancer passes over a server that is drained, or that refuses the connection. */
  #listBackends(): FleetHost[] {
    return this.#estate.hosts.filter((it) =>
      it.#loaded.has("app") && it.#loaded.has("proxy") && !it.#isDrained
    );
  }

  async #launch(name: string): Promise<number> {
    const { systemd } = this.linux;
    const unit = systemd.unit(`${name}.service`);
    systemd.resetFailed(unit);
    return Number(!await systemd.restart(unit));
  }

  /** Restarts the application, as an upgrade of its libraries does. */
  async #patch({ signal }: ProgramCall): Promise<number> {
    const { systemd } = this.linux;
    const fact = { type: "disturbance", kind: "patch job", node: this.member.name };
    this.#estate.record({ ...fact, endMs: this.#estate.world.nowMs + PATCH_MS });
    this.needsPatch = false;
    if (await this.linux.sleep(PATCH_MS, signal)) return 1;
    await systemd.restart(systemd.unit("app.service"));
    return 0;
  }

  #serves(view: View): boolean {
    const app = view(this, "app");
    return this.#answers("proxy", view) && app.needs >= this.#renamedBy && !hasEffect(app, "local");
  }

  #answers(name: string, view = FleetHost.#NOW): boolean {
    const own = view(this, name);
    if (own === undefined || hasEffect(own, "sick") || !this.#canStart(name, own)) return false;
    const { hosts, pioneers } = this.#estate;
    if (hasEffect(own, "picky") && pioneers.get(own.conf!) !== this.member.name) return false;
    if (name === "db") return true;
    if (name === "proxy") {
      const app = view(this, "app");
      const isCompatible = !hasEffect(own, "calls") || hasEffect(app, "offers");
      return this.#answers("app", view) && own.port === app!.port && isCompatible;
    }
    if (own.conf === this.#outage?.release) return false;
    const db = view(hosts[0]!, "db");
    return db?.key === own.key && !hasEffect(db, "local") && !hasEffect(own, "misread");
  }

  #canStart(name: string, files: Files): boolean {
    if (hasEffect(files, "dies")) return false;
    if (name !== "app" || this.#outage === undefined) return true;
    const { release, kind, stuck } = this.#outage;
    return files.conf === release ? kind !== "crash" : stuck !== this.member.name;
  }

  /** Records a start, and who serves before and after `takeEffect`. Returns the exit code 0. */
  #recordStart(schedule: string, files: Files, takeEffect = () => {}): number {
    const estate = this.#estate;
    const listServing = () =>
      estate.hosts.filter((it) => it.#serves(FleetHost.#SETTLED)).map((it) => it.member.name);
    const previous = this.#started.get(schedule) ?? FIRST_SOURCE[schedule];
    const servingBefore = listServing();
    this.#started.set(schedule, files);
    takeEffect();
    this.#changedAtMs = estate.world.nowMs;
    estate.record({
      type: "start",
      node: this.member.name,
      schedule,
      files,
      previous,
      isChange: listFiles(previous) !== listFiles(files),
      isEarly: "needs" in files && this.linux.read(`/srv/data/${files.needs}`) === undefined,
      isDrained: this.#isDrained,
      servingBefore,
      servingAfter: listServing(),
    });
    return 0;
  }

  async #prepare({ args: [schedule], signal }: ProgramCall): Promise<number> {
    const [estate, node] = [this.#estate, this.member.name];
    const files = this.#readForStart(schedule!);
    if (!estate.pioneers.has(files.conf!)) estate.pioneers.set(files.conf!, node);
    this.#recordStart(schedule!, files);
    if (schedule === "db") estate.hasHiccup = false;
    estate.onRestart(this);
    return await this.linux.sleep(START_MS, signal) || Number(!this.#canStart(schedule!, files));
  }

  async #serve({ args: [name], signal: stopped }: ProgramCall): Promise<number> {
    const ending = new AbortController();
    const { signal } = ending;
    stopped.addEventListener("abort", () => ending.abort());
    if (name === "app") this.#crash = ending;
    const files = this.#readForStart(name!);
    this.#loaded.set(name!, files);
    for (let kills = 0; hasEffect(files, "fatal"); kills++) {
      if (await this.linux.sleep(CRASH_AFTER_MS, signal)) break;
      this.#estate.onFatal(this, kills > 0);
    }
    const isStopped = await this.linux.sleep(
      hasEffect(files, "late") ? CRASH_AFTER_MS : Infinity,
      signal,
    );
    if (!isStopped) this.#estate.record({ type: "crash", node: this.member.name });
    this.#loaded.delete(name!);
    return 1;
  }

  async #migrate({ args: [version], signal }: ProgramCall): Promise<number> {
    const files = { version: version! };
    const { pioneers } = this.#estate;
    if (!pioneers.has(version!)) pioneers.set(version!, this.member.name);
    // On a later member, this migration fails before it has changed anything.
    if (hasEffect(files, "once-renames") && pioneers.get(version!) !== this.member.name) return 1;
    this.#recordStart("schema", files, () => {
      if (hasEffect(files, "renames")) this.#renamedBy = version!;
    });
    if (await this.linux.sleep(MIGRATION_MS, signal) || hasEffect(files, "fails")) return 1;
    this.linux.write(`/srv/data/${version}`, "");
    return 0;
  }

  #flake(): number {
    const { world: { nowMs }, story: { flakeRate } } = this.#estate;
    if (flakeRate) return Number(this.#luck.chance(flakeRate));
    if (nowMs - this.#flakedAtMs < FLAKE_MS || this.#luck.chance(0.5)) return 0;
    this.#flakedAtMs = nowMs;
    return 1;
  }
}
