/**
 * A test cluster with a cluster key, whose nodes and clients each run a version of their own.
 * @module
 */
import { assertEquals } from "@std/assert";
import { addLogs, PATIENCE_MS, TestCluster } from "../support/cluster.ts";
import type { FakeClock } from "../support/faults/fake_clock.ts";
import type { GossipcheckNode } from "../support/gossipcheck_node.ts";
import {
  type CommandLine,
  type CommandResult,
  eventually,
  mustRun,
  runCommand,
} from "../support/process.ts";
import { type Programs, running } from "./programs.ts";

/** The flag that lets `gcheck` wait as long as the tests do. */
export const PATIENT = `-timeout=${PATIENCE_MS}ms`;
/** The reasons for which a node drops a message of a later version. */
const UNREADABLE = ["bad_version", "unknown_type", "malformed"];

/** A fixed folder, ports and clock, for a fleet whose state is recorded. */
export interface FixedPlace {
  readonly directory: string;
  /** The port of the receivers; the nodes have those after it. */
  readonly port: number;
  readonly clock?: FakeClock;
}

/** All that is needed to start the nodes of a fleet again. */
export interface FleetSettings {
  readonly nodes: Record<string, { tags: Record<string, string>; flags: string[]; bind?: string }>;
  /** The flags of all nodes. */
  readonly flags: string[];
  readonly signing: string[];
}

/** Nodes by name, each with its own keyring file and state directory. */
export class Fleet implements AsyncDisposable {
  readonly #cluster: TestCluster;
  readonly #place: FixedPlace | undefined;
  readonly #programs = new Map<string, Programs>();
  readonly settings: FleetSettings;

  /** Use `Fleet.create` for a new fleet. The nodes of `settings` do not run until `restart`. */
  constructor({ place, settings }: { place?: FixedPlace; settings?: FleetSettings } = {}) {
    const flags = ["-advertise-interval=1s"];
    this.#cluster = new TestCluster({ flags, directory: place?.directory });
    this.#place = place;
    this.settings = settings ?? { nodes: {}, flags: [], signing: [] };
  }

  /** Makes the keys with the client of `programs`; `signed`: nodes run only signed batches. */
  static async create(
    programs: Programs,
    { signed = false, place }: { signed?: boolean; place?: FixedPlace } = {},
  ): Promise<Fleet> {
    await using starting = new AsyncDisposableStack();
    const fleet = starting.use(new Fleet({ place }));
    const keygen = (...args: string[]) => mustRun(programs.command("gcheck", ["keygen", ...args]));
    await keygen(`-out=${fleet.path("cluster.key")}`);
    if (signed) {
      const line = await keygen("-sign", "-name=alice", `-out=${fleet.path("alice.key")}`);
      Deno.writeTextFileSync(fleet.path("trusted"), line, { mode: 0o600 });
      fleet.settings.flags.push(`-trusted-keys=${fleet.path("trusted")}`);
      fleet.signing.push(`-sign=${fleet.path("alice.key")}`);
    }
    starting.move();
    return fleet;
  }

  /** The sorted names of all nodes. */
  get names(): string[] {
    return Object.keys(this.settings.nodes).sort();
  }

  /** The flags with which `gcheck` signs; none if the nodes ask for no signature. */
  get signing(): string[] {
    return this.settings.signing;
  }

  /** The same command line with the clock of the fleet. */
  withClock(line: CommandLine): CommandLine {
    return this.#place?.clock?.wrap(line) ?? line;
  }

  /** The path of a file in the fleet's folder. */
  path(name: string): string {
    return this.#cluster.path(name);
  }

  /** A text without the name of the fleet's folder, which differs from run to run. */
  withoutFolder(text: string): string {
    return text.replaceAll(this.#cluster.directory, "");
  }

  /** The path of a file in a node's state directory. */
  statePath(name: string, file = ""): string {
    return this.path(`state-${name}/${name}/${file}`);
  }

  /** The daemon of this name. */
  node(name: string): GossipcheckNode {
    return this.#cluster.node(this.#indexOf(name));
  }

  /** Starts a node, which joins through the first one. */
  async add(
    name: string,
    programs: Programs,
    tags: Record<string, string> = {},
    flags: readonly string[] = [],
  ): Promise<void> {
    const keyring = this.path(`${name}.keyring`);
    Deno.copyFileSync(this.path("cluster.key"), keyring);
    const bind = this.#place && `127.0.0.1:${this.#place.port + 1 + this.names.length}`;
    const all = [`-keyring-file=${keyring}`, ...this.settings.flags, ...flags];
    this.settings.nodes[name] = { tags, flags: all, bind };
    await this.#cluster.add(name, this.#prepareStart(name, programs));
  }

  /** Starts a node that has ended with these programs, on its state and without `-peers`. */
  async restart(name: string, programs: Programs): Promise<void> {
    const options = this.#prepareStart(name, programs);
    const index = this.#indexOf(name);
    if (index < 0) await this.#cluster.add(name, { ...options, join: [] });
    else await this.#cluster.restart(index, { wrap: options.wrap });
  }

  /** Waits until each node lists all as alive members that run gossipcheck. */
  async converged(): Promise<void> {
    for (const name of this.names) {
      await eventually(async () => {
        const members = [...(await this.node(name).members()).values()];
        const alive = members.filter((each) => each.state === "alive" && each.runsGossipcheck);
        assertEquals(alive.map((each) => each.name).sort(), this.names, `members of ${name}`);
      });
    }
  }

  /** Asks a node with the client of its own version, or with that of `client`. */
  gcheck(name: string, args: readonly string[], client?: Programs): Promise<CommandResult> {
    const line = (client ?? this.#programs.get(name)!)
      .command("gcheck", [`-server=${this.node(name).clientAddress}`, ...args]);
    return runCommand(this.withClock(line), { timeoutMs: 2 * PATIENCE_MS });
  }

  /** Asks a node for a document in JSON. */
  // deno-lint-ignore no-explicit-any -- each version prints a document of its own shape
  async json(name: string, args: readonly string[]): Promise<any> {
    const { code, stdout, stderr } = await this.gcheck(name, ["-output=json", ...args]);
    if (stdout === "") throw new Error(`gcheck ${args.join(" ")} exited with ${code}: ${stderr}`);
    return JSON.parse(stdout);
  }

  /** Makes a signed change through a node, which all members must hold, and returns its document. */
  async change(name: string, line: string): ReturnType<Fleet["json"]> {
    const args = ["-output=json", ...this.signing, ...line.split(" ")];
    const { code, stdout, stderr } = await this.gcheck(name, args);
    assertEquals(code, 0, `gcheck ${line}: ${stdout}${stderr}`);
    return JSON.parse(stdout);
  }

  /** Sends a batch through a node without waiting, and returns its id. */
  async send(name: string, args: readonly string[]): Promise<string> {
    return (await this.json(name, [...this.signing, ...args, "-no-wait", "check"])).batch;
  }

  /** Sends a batch through a node, and returns the document of its results. */
  check(name: string, args: readonly string[]): ReturnType<Fleet["json"]> {
    return this.json(name, [...this.signing, ...args, PATIENT, "check"]);
  }

  /** Waits until a node has results of a batch as `outcomesOf` gives them. */
  async results(name: string, id: string, expected: Record<string, string>): Promise<void> {
    try {
      await eventually(async () => {
        assertEquals(outcomesOf(await this.json(name, ["results", id])), expected);
      });
    } catch (error) {
      throw addLogs(error, this.#cluster, 40);
    }
  }

  /** Writes a check file and returns the flag that names it. */
  file(name: string, checks: Readonly<Record<string, unknown>>): string {
    return `-file=${this.#cluster.writeChecks(`${name}.json`, checks)}`;
  }

  /**
   * Writes a check file whose one check always fails, and returns
   * the flag that names it. The action counts its start for `runs`; if it is `held`, it then waits
   * for `release`.
   */
  repair(name: string, { held = false, fields = {} } = {}): string {
    const folder = this.path(name);
    Deno.mkdirSync(folder);
    const wait = `while [ -d ${folder} ] && [ ! -e ${folder}/released ]; do sleep 0.2; done`;
    const action = `echo $GOSSIPCHECK_NODE >> ${folder}/runs; ${held ? wait : ":"}; echo ran`;
    return this.file(name, {
      [name]: { type: "file_exists", path: `${folder}/never`, action, ...fields },
    });
  }

  /** Lets the held actions of a check file of `repair` end. */
  release(name: string): void {
    Deno.writeTextFileSync(this.path(`${name}/released`), "");
  }

  /** The sorted names of the nodes that started the action of a file of `repair`, once per start. */
  runs(name: string): string[] {
    try {
      return Deno.readTextFileSync(this.path(`${name}/runs`)).split("\n").slice(0, -1).sort();
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return [];
      throw error;
    }
  }

  /** Waits until exactly these nodes have started the action of a file of `repair`, once each. */
  async ran(name: string, nodes: readonly string[]): Promise<void> {
    await eventually(() => assertEquals(this.runs(name), nodes, `starts of the action ${name}`));
  }

  /** Asserts that no running node was sent a message that it cannot read. */
  assertAllRead(): void {
    const drops = this.#cluster.nodes.flatMap((node) => node.events.all)
      .filter(({ event }) => event === "input_dropped").map(({ fields }) => fields);
    assertEquals(drops.filter(({ reason }) => UNREADABLE.includes(String(reason))), []);
  }

  /** Kills every daemon and removes the folder, which also ends the actions that are held. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#cluster[Symbol.asyncDispose]();
  }

  #prepareStart(name: string, programs: Programs) {
    this.#programs.set(name, programs);
    return {
      ...this.settings.nodes[name],
      wrap: (line: CommandLine) => this.withClock(running(programs)(line)),
      stateDirectory: this.path(`state-${name}`),
    };
  }

  #indexOf(name: string): number {
    return this.#cluster.nodes.findIndex((node) => node.name === name);
  }
}

interface NodeResults {
  readonly node: string;
  readonly state: string;
  readonly results?: readonly { readonly status: string; readonly action?: { end: string } }[];
}

/** By node: its outcomes, each with the end of its action (`fail exited`), or else its state. */
export function outcomesOf({ nodes }: { nodes: readonly NodeResults[] }): Record<string, string> {
  return Object.fromEntries(nodes.map(({ node, state, results }) => [
    node,
    results?.map(({ status, action }) => `${status} ${action?.end ?? ""}`.trim()).join() ?? state,
  ]));
}

/** The same text for each of these nodes, to compare with `outcomesOf`. */
export function onEach(names: readonly string[], outcome: string): Record<string, string> {
  return Object.fromEntries(names.map((name) => [name, outcome]));
}
