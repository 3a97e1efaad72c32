/**
 * Whole daemons in one process and in virtual time: each on a host of a virtual network, with a disk,
 * files, a shell and clients. Operators use the shipped `gcheck`, and alerts go to a webhook.
 *
 *     using world = await DaemonWorld.of(5, { settings: notifying() });
 *     const [n0, n1] = world.daemons;
 *     await n0.addSchedule("base", "-every 10s", { ...check("disk"), ...repaired("motd") });
 *     n1.break("disk");
 *     await world.pass(60_000);
 *     world.web.take(); // ["[CRITICAL] base/disk fails on …"]
 * @module
 */
import { Client, type ClientOptions, type RequestSource } from "../../../lib/daemon/api/client.ts";
import { ApiClient } from "../../../lib/daemon/api/api_client.ts";
import type { Reply } from "../../../lib/daemon/api/protocol.ts";
import { Daemon } from "../../../lib/daemon/daemon.ts";
import type { DaemonOptions, DaemonRuntime } from "../../../lib/daemon/settings.ts";
import { HostError, UsageError } from "../../../lib/base/errors.ts";
import { parseReceivers } from "../../../lib/monitoring/alerts/receiver_settings.ts";
import type { DetachedActions, Host } from "../../../lib/base/platform/host.ts";
import type {
  Clock,
  LogFields,
  NodeDirectories,
  Timers,
} from "../../../lib/base/platform/runtime.ts";
import type { FleetStatus, History, HistoryQuery } from "../../../lib/model/views/fleet_model.ts";
import type { ScheduleRan } from "../../../lib/model/views/schedule_model.ts";
import { parseToken } from "../../../lib/operations/security/tokens/token.ts";
import { FakeDetached } from "../../support/fakes/fake_detached.ts";
import { AbandonedState } from "./abandoned_state.ts";
import { type CommandParts, type CommandResult, startCommand } from "./gcheck.ts";
import { type Repair, repaired, WorldMachine } from "./machine.ts";
import { MemoryDisk } from "./memory_disk.ts";
import type { VirtualHost, VirtualProcess } from "./host.ts";
import { VirtualNetwork } from "./network.ts";
import { SeededRandom } from "./time.ts";
import { HEARTBEAT, WEBHOOK, WebServer } from "./web_server.ts";
import { runFolderJob } from "../../../lib/operations/artifacts/folders/jobs.ts";

export { check, mostAtOnce, repaired } from "./machine.ts";

const NODE_PORT = 3505;
/** The port at which each daemon serves clients. */
export const CLIENT_PORT = 5924;
/** The longest time that a request or a command of an operator may take. */
const COMMAND_MAX_MS = 300_000;

/** The settings for a heartbeat and the webhook `ops`, with further keys of that receiver. */
export function notifying(receiver: object = {}): Partial<DaemonOptions> {
  const receivers = parseReceivers(
    JSON.stringify([{ name: "ops", webhook: WEBHOOK, ...receiver }]),
  );
  return { receivers, heartbeat: HEARTBEAT };
}

/** Options of a `DaemonWorld`. */
export interface WorldOptions {
  /** Default: 1. */
  readonly seed?: number;
  /** Of all daemons. */
  readonly settings?: Partial<DaemonOptions>;
}

type Token = NonNullable<ClientOptions["token"]>;

/** A line of a daemon's log. */
export interface LogLine {
  readonly event: string;
  readonly message: string;
  readonly fields: LogFields;
}

/** Hosts with a daemon each, and one for an operator. */
export class DaemonWorld implements Disposable {
  readonly network: VirtualNetwork;
  /** All daemons, in the order in which they were added. */
  readonly daemons: WorldDaemon[] = [];
  readonly seed: number;
  /** The process in which an operator's clients run. */
  readonly operator: VirtualProcess;
  /** The settings of all daemons. */
  readonly settings: Partial<DaemonOptions>;
  /** Receives notifications and heartbeats. */
  readonly web: WebServer;
  /** For tests; the network and the daemons have their own. */
  readonly random: SeededRandom;
  #failure: unknown;

  /** The daemons `n0`, `n1`, …, which have joined each other. */
  static async of(size: number, options: WorldOptions = {}): Promise<DaemonWorld> {
    const world = new DaemonWorld(options);
    for (let index = 0; index < size; index++) await world.add();
    await world.pass(5_000);
    return world;
  }

  /** Has no daemons yet. */
  constructor({ seed = 1, settings = {} }: WorldOptions = {}) {
    this.seed = seed;
    this.settings = settings;
    this.random = new SeededRandom(seed);
    this.network = new VirtualNetwork({ seed });
    this.web = new WebServer(this.network.schedule);
    this.operator = this.network.addHost({ host: "10.9.0.1", port: 1 }).start();
  }

  /** Milliseconds since the start of the world. */
  get nowMs(): number {
    return this.network.schedule.nowMs;
  }

  /** The daemons that run. */
  get running(): WorldDaemon[] {
    return this.daemons.filter(({ host }) => host.running);
  }

  /** The repairs on all machines, in the order of their starts. */
  get repairs(): Repair[] {
    return this.daemons.flatMap(({ machine }) => machine.repairs)
      .sort((a, b) => a.startMs - b.startMs);
  }

  /** Adds a daemon, which by default joins through the first one, and starts it. */
  async add(
    name = `n${this.daemons.length}`,
    settings: Partial<DaemonOptions> = {},
  ): Promise<WorldDaemon> {
    const daemon = new WorldDaemon(this, name);
    daemon.settings = settings;
    this.daemons.push(daemon);
    await daemon.start();
    return daemon;
  }

  /** Cuts each group off from all other daemons, until `heal`. Operators and `web` reach all. */
  partition(...groups: readonly (readonly WorldDaemon[])[]): void {
    const rest = this.daemons.filter((daemon) => !groups.flat().includes(daemon));
    this.network.partition([...groups, rest].map((group) => group.map(({ host }) => host.address)));
  }

  /** Restores all links. */
  heal(): void {
    this.network.heal();
  }

  /** Lets time pass. Rejects with what a bug in a daemon has thrown. */
  async pass(ms: number): Promise<void> {
    await this.network.schedule.passSettled(ms);
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Lets time pass until a promise is settled. Rejects if that takes over `atMostMs`. */
  async until<T>(promise: Promise<T>, atMostMs: number): Promise<T> {
    let settled = false;
    const done = () => {
      settled = true;
    };
    promise.then(done, done);
    for (let passedMs = 0; !settled; passedMs += 10) {
      if (passedMs > atMostMs) throw new Error(`not within ${atMostMs} ms (seed ${this.seed})`);
      await this.pass(10);
    }
    return await promise;
  }

  /** Lets time pass until a condition holds. Rejects if that takes over `atMostMs`. */
  async passUntil(holds: () => unknown, atMostMs: number, stepMs = 100): Promise<void> {
    const endMs = this.nowMs + atMostMs;
    while (!await holds()) {
      if (this.nowMs > endMs) throw new Error(`not within ${atMostMs} ms (seed ${this.seed})`);
      await this.pass(stepMs);
    }
  }

  /** For daemons: the next `pass` rejects. */
  fail(error: unknown): void {
    this.#failure ??= error;
  }

  /** Kills all daemons and frees their disks. */
  [Symbol.dispose](): void {
    for (const daemon of this.daemons) {
      daemon.kill();
      daemon.disk[Symbol.dispose]();
    }
  }
}

/** One daemon, and the machine that it runs on. */
export class WorldDaemon {
  readonly name: string;
  readonly host: VirtualHost;
  /** Where its checks look and its actions run. */
  readonly machine: WorldMachine;
  /** Its detached actions, which outlive it. */
  readonly detached = new FakeDetached();
  /** What its journal has written. */
  disk = new MemoryDisk();
  /** What it has logged, over all restarts. */
  readonly logged: LogLine[] = [];
  /** The text of its `private.log`. */
  privateLog = "";
  /** The lines of its audit log. */
  readonly audit: Record<string, unknown>[] = [];
  /** Whether the audit log takes no further line. On a full disk, its last block still has some room. */
  isAuditFull = false;
  /** Whether the space that is reserved for the audit log has room. */
  hasAuditReserve = true;
  #usesAuditReserve = false;
  /** The runs of its schedules, over all restarts. */
  readonly runs: ScheduleRan[] = [];
  /** Its settings at each start, beside those of the world. */
  settings: Partial<DaemonOptions> = {};
  /** The speed of its monotonic clock and its timers, from its next start on. */
  clockRate = 1;
  /** Is asked before each of its calls to a member; the call is lost if it returns false. */
  callsPass: (call: { readonly to: string; readonly method: string }) => boolean = () => true;
  readonly #world: DaemonWorld;
  /** Its secret files by their paths, such as a keyring. */
  readonly files = new Map<string, string>();
  /** The files in which it keeps the values of `gcheck secret set`, by name. */
  readonly secretFiles = new Map<string, string>();
  /** The files of its `-secrets-dir`, by name. */
  readonly ownSecrets = new Map<string, string>();
  #daemon: Daemon | undefined;
  #answerHttp: ((request: Request) => Promise<Response>) | undefined;
  /** The state that it has left under an earlier name. */
  #abandoned: AbandonedState | undefined;
  /** The directory of its state. Without one, a new name is not noticed as a renaming. */
  directory: NodeDirectories | undefined;
  #starts = 0;
  #commands = 0;

  /** Made by `DaemonWorld.add`. */
  constructor(world: DaemonWorld, name: string) {
    this.#world = world;
    this.name = name;
    const number = world.daemons.length + 1;
    const address = { host: `10.0.${number >> 8}.${number & 255}`, port: NODE_PORT };
    this.host = world.network.addHost(address);
    this.machine = new WorldMachine(name, world.network.schedule);
  }

  /** The running daemon, for its events and for what no client can see. */
  get daemon(): Daemon {
    if (this.#daemon === undefined) throw new Error(`${this.name} does not run`);
    return this.#daemon;
  }

  /** Why its last run held a repair. */
  get held(): string | undefined {
    return this.runs.at(-1)?.held[0]?.why;
  }

  /** The number and the bytes of its durable records in the collections that begin with a text. */
  stored(prefix = ""): { records: number; bytes: number } {
    const [sums] = this.disk.query(
      "SELECT count(*) AS records, total(length(value)) AS bytes FROM record " +
        `WHERE collection LIKE '${prefix}%'`,
    );
    return { records: Number(sums!.records), bytes: Number(sums!.bytes) };
  }

  /** Its journal, its log and its audit log as one text, to search for what must not be there. */
  dumpState(): string {
    const cells = this.disk.query("SELECT name FROM sqlite_schema WHERE type = 'table'")
      .flatMap(({ name }) => this.disk.query(`SELECT * FROM ${name}`)).flatMap(Object.values);
    const decoder = new TextDecoder();
    return cells.map((cell) => cell instanceof Uint8Array ? decoder.decode(cell) : cell).join() +
      JSON.stringify([this.logged, this.audit]);
  }

  /** This daemon as an item of `peers`. */
  get peer(): DaemonOptions["peers"][number] {
    return { hostname: this.host.address.host, port: NODE_PORT };
  }

  /** Starts it, with what its disk and its files hold; kills it first if it runs. */
  async start(options: Partial<DaemonOptions> = {}): Promise<void> {
    const settings = this.#settingsWith(options);
    const runtime = this.#runtime(this.host.start());
    this.#daemon = await Daemon.start({ settings, runtime });
    this.#daemon.finished.catch((error) => this.#world.fail(error));
    this.#watch(this.#daemon, runtime.timers);
  }

  /** Applies its settings and its keyring file again, as SIGHUP does. */
  async reload(options: Partial<DaemonOptions> = {}): Promise<void> {
    await this.#daemon?.reconfigure(this.#settingsWith(options));
  }

  #settingsWith(options: Partial<DaemonOptions>): DaemonOptions {
    const { host } = this.host.address;
    return {
      name: this.name,
      bind: { hostname: host, port: NODE_PORT },
      clientBind: { hostname: host, port: CLIENT_PORT },
      gossipGroup: 5,
      peers: [this.#world.daemons[0]!.peer],
      tags: new Map(),
      advertiseIntervalMs: 20_000,
      notifyWaitMs: 10_000,
      alertLeftAfterMs: 600_000,
      plaintext: "refuse",
      label: "",
      // Otherwise a node without a key takes nothing from other hosts.
      insecure: true,
      ...this.#world.settings,
      ...this.settings,
      ...options,
    };
  }

  /** Kills it, as `kill -9` does. Its machine goes on. */
  kill(): void {
    this.host.end();
    this.#daemon = undefined;
  }

  /** Ends it with its repairs, and loses the data of files that is not durable. Its next start is in a new boot. */
  cutPower(): void {
    this.kill();
    this.machine.endRepairs();
    this.machine.folders.crash();
    this.machine.boots++;
  }

  /** Lets it leave, and then cuts its power. Lets time pass. */
  async shutDown(): Promise<void> {
    await this.#world.until(this.stop({ graceMs: 0 }), COMMAND_MAX_MS);
    this.cutPower();
  }

  /** Kills it, and deletes its state directory. */
  wipe(): void {
    this.kill();
    this.disk.wipe();
    this.files.clear();
    this.secretFiles.clear();
  }

  /** Kills it. Its next start has no state, and finds the present one as that of a node at another port. */
  abandonState(): void {
    this.kill();
    this.#abandoned = new AbandonedState(this.settings.name ?? this.name, this.disk);
    this.disk = new MemoryDisk();
    this.secretFiles.clear();
  }

  /** Copies its state. Returns the function that kills it and puts the copy back. */
  backUp(): () => void {
    const [restore, secrets] = [this.disk.backUp(), [...this.secretFiles]];
    return () => {
      this.kill();
      restore();
      this.secretFiles.clear();
      for (const [name, text] of secrets) this.secretFiles.set(name, text);
    };
  }

  /** Makes its wall clock wrong by so much; 0 sets it right. */
  setClock(offsetMs: number): void {
    const rightMs = this.#world.operator.host.clock.wallMs();
    this.host.jumpClock({ wallMs: Math.round(rightMs + offsetMs - this.host.clock.wallMs()) });
  }

  /** Makes it slow, as on an overloaded host: it alternately stalls and runs. Returns the function that ends that. */
  slowDown({ stallMs, runMs }: { readonly stallMs: number; readonly runMs: number }): () => void {
    let cancel: () => void;
    const stall = () => {
      this.host.pause(stallMs);
      cancel = this.#world.operator.after(stallMs + runMs, stall);
    };
    stall();
    return () => cancel();
  }

  /** Returns a list that gets the name of the method of each further call to a member. */
  watchCalls(): string[] {
    const methods: string[] = [];
    this.callsPass = ({ method }) => methods.push(method) > 0;
    return methods;
  }

  /** Empties the lists that the world keeps of it, for measurements of memory. */
  clearRecords(): void {
    for (const list of [this.logged, this.audit, this.runs, this.machine.repairs]) list.length = 0;
  }

  /** Makes checks fail on its machine. */
  break(...checks: string[]): void {
    for (const name of checks) this.machine.broken.add(name);
  }

  /** Makes checks pass on its machine. */
  fix(...checks: string[]): void {
    for (const name of checks) this.machine.broken.delete(name);
  }

  /** Lets it leave and end, as SIGTERM does; `DaemonWorld.until` lets time pass meanwhile. */
  async stop(options: { readonly graceMs: number }): Promise<void> {
    await this.#daemon?.stop(options);
    this.kill();
  }

  /** Asks it as `gcheck` does; calls back with each reply as it comes. */
  async ask(
    request: RequestSource,
    options: { readonly onReply?: (reply: Reply) => void; readonly token?: Uint8Array } = {},
  ): Promise<Reply[]> {
    const client = this.#client(options.token);
    const replies: Reply[] = [];
    for await (const reply of client.request(request)) {
      replies.push(reply);
      options.onReply?.(reply);
    }
    return replies;
  }

  /**
   * Runs `gcheck` against it, and lets time pass until that ends. The words of a text are separated by
   * spaces. `file` is the content of any check file, `input` that of any other; `clock` is right by
   * default.
   */
  async gcheck(
    line: string | readonly string[],
    options: Partial<Pick<CommandParts, "file" | "input" | "folder" | "clock" | "context">> & {
      readonly token?: Token;
      /** Replaces the client, for example to watch its requests. */
      readonly wrap?: (client: CommandParts["client"]) => CommandParts["client"];
    } = {},
  ): Promise<CommandResult> {
    return await this.#world.until((await this.startGcheck(line, options)).ended, COMMAND_MAX_MS);
  }

  /** Like `gcheck`, but lets no time pass. */
  async startGcheck(
    line: string | readonly string[],
    options: Parameters<WorldDaemon["gcheck"]>[1] = {},
  ): Promise<{ ended: Promise<CommandResult> }> {
    const world = this.#world;
    const client = this.#client(options.token, world.operator.host.clock);
    const { ended } = await startCommand(wordsOf(line), {
      file: options.file ?? {},
      input: options.input,
      folder: options.folder,
      context: options.context,
      client: options.wrap?.(client) ?? client,
      clock: options.clock ?? world.operator.host.clock,
      timers: world.operator,
      random: new SeededRandom(`gcheck ${this.name} ${++this.#commands} ${world.seed}`),
    });
    return { ended: ended.finally(() => client.close()) };
  }

  /** Runs `gcheck schedule add -reset`. Rejects if it is refused. */
  async addSchedule(
    name = "base",
    flags: string | readonly string[] = "-every 10s",
    file: object = repaired("motd"),
  ): Promise<void> {
    const line = ["schedule", "add", name, "-file", "checks.json", "-reset", ...wordsOf(flags)];
    const { stdout, stderr } = await this.gcheck(line, { file });
    if (stdout === "" || stderr.includes("checks.json")) throw new Error(stdout + stderr);
  }

  /** Asks its HTTP server, which needs the setting `http`. No time passes. */
  http(path: string, init?: RequestInit): Promise<Response> {
    if (!this.#daemon || !this.#answerHttp) throw new Error(`${this.name} serves no HTTP`);
    return this.#answerHttp(new Request(`http://localhost${path}`, init));
  }

  /** The status of the fleet as it answers. Lets time pass. */
  async status(): Promise<FleetStatus> {
    return await this.#api.status();
  }

  /** The history of the fleet as it answers. Lets time pass. */
  async history(query: Partial<HistoryQuery> = {}): Promise<History> {
    return await this.#api.history({ sinceMs: 0, ...query });
  }

  get #api(): ApiClient {
    return new ApiClient((request) => this.#world.until(this.ask(request), COMMAND_MAX_MS));
  }

  /** The token that the daemon made at its first start. */
  get token(): Uint8Array {
    return parseToken(this.files.get("token") ?? "", { source: "token" });
  }

  /** Commands of the actions that were started on its machine, over all restarts. */
  get actions(): string[] {
    return this.machine.shells.map(({ command }) => command);
  }

  /** Records the runs of a daemon, and passes its calls through `callsPass`. */
  #watch({ events, calls }: Daemon, timers: Timers): void {
    events.on("schedule_ran", (run) => this.runs.push(run));
    const call = calls.call.bind(calls);
    calls.call = async (to, method, request, timeoutMs) => {
      if (this.callsPass({ to, method: method.name })) return call(to, method, request, timeoutMs);
      await new Promise<void>((resolve) => timers.after(timeoutMs ?? 5_000, resolve));
      return { ok: false, failure: "unanswered" };
    };
  }

  #client(token: Token = this.token, clock?: Clock): Client {
    const process = this.#world.operator;
    return new Client({
      network: process,
      timers: process,
      random: new SeededRandom(`client ${this.name}`),
      server: { host: this.host.address.host, port: CLIENT_PORT },
      timeoutMs: 5_000,
      token,
      clock,
    });
  }

  /** Its machine as one process sees it: a process that has ended learns of no end of an action. */
  #hostOf(process: VirtualProcess, clock: Clock): Host {
    const { machine } = this;
    return Object.assign(Object.create(machine), {
      services: Object.assign(Object.create(machine.services), {
        clock,
        connect: () => this.#world.web.connect(this.name, process),
      }),
      runShell: async (...call: Parameters<Host["runShell"]>) => {
        const result = await machine.runShell(...call);
        return this.host.process === process ? result : new Promise(() => {});
      },
      runWriter: async (...call: Parameters<Host["runWriter"]>) => {
        const result = await machine.runWriter(...call);
        return this.host.process === process ? result : new Promise(() => {});
      },
    });
  }

  /** Its detached actions as one process sees them, as in `#hostOf`. */
  #detachedOf(process: VirtualProcess): DetachedActions {
    const { detached } = this;
    return {
      start: (id, start) => detached.start(id, start),
      remove: (id) => detached.remove(id),
      keepOnly: () => detached.keepOnly(),
      wait: async (id, wait) => {
        const result = await detached.wait(id, wait);
        return this.host.process === process ? result : new Promise(() => {});
      },
    };
  }

  #runtime(process: VirtualProcess): DaemonRuntime {
    const random = new SeededRandom(`${this.name} ${++this.#starts} ${this.#world.seed}`);
    const files = this.files;
    const absent = () => {
      throw new UsageError("these daemons have no such file");
    };
    const { clockRate, machine, host } = this;
    const startMs = host.clock.nowMs();
    // As in a real process, the monotonic clock starts at 0.
    const clock = { ...host.clock, nowMs: () => (host.clock.nowMs() - startMs) * clockRate };
    const timers: Timers = {
      // A delay below the precision of the clock would not advance it.
      after: (ms, callback) => process.after(ms > 0 ? Math.max(ms / clockRate, 1e-6) : 0, callback),
    };
    return {
      network: process,
      timers,
      clock,
      random,
      host: this.#hostOf(process, clock),
      machine: { machineId: this.name, bootId: `${this.name}-${machine.boots}` },
      endActions: (ids) => {
        machine.endRepairs(ids);
        return new Map();
      },
      hostname: this.name,
      cores: 1,
      log: {
        write: (...[, event, message, fields = {}]) => this.logged.push({ event, message, fields }),
      },
      readSecretFile: (path) => files.get(path),
      createSecretFile: (path, text) => void files.set(path, text),
      replaceSecretFile: (path, text) => {
        files.set(path, text);
        return Promise.resolve();
      },
      removeUnfinishedSecretFile() {},
      readRulesFile: (path) => files.get(path) ?? absent(),
      replaceRulesFile: (path, text) =>
        this.disk.isFull
          ? Promise.reject(new HostError(`${path} cannot be written: no space left on device`))
          : Promise.resolve(void files.set(path, text)),
      readSecrets: () => Promise.resolve({ directories: [], files: new Map(this.ownSecrets) }),
      secretStore: ({ folder }) => {
        const prefix = folder ? `${folder}/` : "";
        return {
          readAll: () =>
            new Map(
              [...this.secretFiles].filter(([path]) => path.replace(/[^/]*$/, "") === prefix)
                .map(([path, text]) => [path.slice(prefix.length), text]),
            ),
          write: (name, text) =>
            this.disk.isFull
              ? Promise.reject(new HostError("no space left on device"))
              : Promise.resolve(void this.secretFiles.set(prefix + name, text)),
          remove: (name) => Promise.resolve(void this.secretFiles.delete(prefix + name)),
        };
      },
      untilAnswered: () => Promise.resolve(),
      stateFile: ({ file }) => ({ purged: "/backups/purged" })[file] ?? file,
      openAppendFile: (path) => ({
        append: (line) => {
          if (path === "private.log") {
            this.privateLog += line;
            return this.privateLog.length;
          }
          if (this.isAuditFull && !this.#usesAuditReserve) {
            throw new HostError("audit log: no space left on device");
          }
          return this.audit.push(JSON.parse(line));
        },
        useReserve: (write) => {
          this.#usesAuditReserve = this.hasAuditReserve;
          write();
          this.#usesAuditReserve = false;
        },
        rotate() {},
        reopen() {},
        close() {},
      }),
      chunkFiles: () => machine.chunkFiles,
      folderThread: {
        run: (job) =>
          Promise.try(() => runFolderJob(job, { reader: machine.folders, proceed() {} })),
      },
      checkVariables: machine.variables,
      writerCommand: ["write-files"],
      startHttpEngine: ({ answer }) => {
        this.#answerHttp = answer;
        return { connect: absent, close: () => Promise.resolve() };
      },
      detachedActions: () => this.#detachedOf(process),
      nodeDirectories: this.#abandoned ?? this.directory,
      openStore: ({ name, schema }) =>
        (name === this.#abandoned?.name ? this.#abandoned.disk : this.disk).open(schema, process),
    };
  }
}

function wordsOf(line: string | readonly string[]): readonly string[] {
  return typeof line === "string" ? line.split(" ").filter(Boolean) : line;
}
