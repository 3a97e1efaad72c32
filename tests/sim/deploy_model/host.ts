/**
 * The services of one simulated host. The proxy needs the application of its host, which needs the database.
 * @module
 */
import type { DaemonWorld, WorldDaemon } from "../simulator/daemons.ts";
import { SimulatedLinux } from "../simulator/linux/linux.ts";
import type { ProgramCall } from "../simulator/linux/shell.ts";
import { UNIT_FOLDER } from "../simulator/linux/systemd.ts";
import { type Files, FIRST_SOURCE, hasEffect, UNMANAGED } from "./fleet.ts";
import type { ScheduleName, Story } from "./story.ts";
import type { ServiceState } from "./trace.ts";

const START_MS = 300;
const MIGRATION_MS = 2_000;
const CRASH_AFTER_MS = 20_000;
/** The flaky check passes for this long after each failure. */
const FLAKE_MS = 15_000;

/** What the hosts of a story share. */
export interface Estate {
  readonly story: Story;
  readonly world: DaemonWorld;
  /** The first one has the database. */
  readonly hosts: readonly FleetHost[];
  /** By release: the member that has started it first. A `picky` one works only there. */
  readonly pioneers: Map<string, string>;
  record(fact: object): void;
  onRestart(host: FleetHost): void;
}

/** One host, which boots with `FIRST_SOURCE`. */
export class FleetHost {
  readonly linux: SimulatedLinux;
  readonly #estate: Estate;
  readonly #services: readonly ScheduleName[];
  readonly #loaded = new Map<string, Files>();
  #flakedAtMs = -Infinity;

  constructor(readonly member: WorldDaemon, estate: Estate) {
    this.#estate = estate;
    this.#services = estate.hosts.length === 0 ? ["db"] : ["app", "proxy"];
    const linux = this.linux = SimulatedLinux.under(member, estate.world);
    const restart = estate.story.restartsItself ? "on-failure" : "no";
    for (const name of this.#services) {
      const files = { ...FIRST_SOURCE[name], ...name === "app" && UNMANAGED };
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
    linux.programs.ask = ({ args: [name] }) => Number(!this.#answers(name!));
    linux.programs.flake = () => this.#flake();
    member.machine.allowPurge();
    void linux.systemd.boot();
  }

  /** The truth about its services. */
  get states(): ServiceState[] {
    return this.#services.map((schedule) => ({
      node: this.member.name,
      schedule,
      files: this.#read(schedule),
      loaded: this.#loaded.get(schedule),
      answers: this.#answers(schedule),
    }));
  }

  #read(name: string, { withHidden = true } = {}): Files {
    const { folders } = this.linux;
    const names = folders.names(`/srv/${name}`).filter((it) => withHidden || !it.startsWith("."));
    return Object.fromEntries(
      names.map((file) => [file, folders.text(`/srv/${name}/${file}`) ?? ""]),
    );
  }

  #answers(name: string): boolean {
    const own = this.#loaded.get(name);
    if (own === undefined || hasEffect(own, "sick")) return false;
    if (name === "db") return true;
    if (name === "proxy") return this.#answers("app") && own.port === this.#loaded.get("app")!.port;
    const { hosts, pioneers } = this.#estate;
    if (hasEffect(own, "picky") && pioneers.get(own.conf!) !== this.member.name) return false;
    const db = hosts[0]!.#loaded.get("db");
    return db?.key === own.key && !hasEffect(db, "local") && !hasEffect(own, "misread");
  }

  async #prepare({ args: [schedule], signal }: ProgramCall): Promise<number> {
    const [estate, node] = [this.#estate, this.member.name];
    const files = this.#read(schedule!, { withHidden: false });
    const isEarly = "needs" in files && this.linux.read(`/srv/data/${files.needs}`) === undefined;
    if (!estate.pioneers.has(files.conf!)) estate.pioneers.set(files.conf!, node);
    estate.record({ type: "start", node, schedule, files, isEarly });
    estate.onRestart(this);
    return await this.linux.sleep(START_MS, signal) || Number(hasEffect(files, "dies"));
  }

  async #serve({ args: [name], signal }: ProgramCall): Promise<number> {
    const files = this.#read(name!, { withHidden: false });
    this.#loaded.set(name!, files);
    await this.linux.sleep(hasEffect(files, "late") ? CRASH_AFTER_MS : Infinity, signal);
    this.#loaded.delete(name!);
    return 1;
  }

  async #migrate({ args: [version], signal }: ProgramCall): Promise<number> {
    const files = { version: version! };
    this.#estate.record({ type: "start", node: this.member.name, schedule: "schema", files });
    if (await this.linux.sleep(MIGRATION_MS, signal) || hasEffect(files, "fails")) return 1;
    this.linux.write(`/srv/data/${version}`, "");
    return 0;
  }

  #flake(): number {
    const { nowMs, random } = this.#estate.world;
    if (nowMs - this.#flakedAtMs < FLAKE_MS || random.chance(0.5)) return 0;
    this.#flakedAtMs = nowMs;
    return 1;
  }
}
