/**
 * The machine of a simulated daemon: checks that a test breaks and fixes, and repairs that take
 * virtual time and outlive the daemon that started them.
 * @module
 */
import type {
  FileStatus,
  FileStatusCall,
  OrderResult,
  ShellOptions,
  ShellResult,
} from "../../../lib/base/platform/host.ts";
import type { WriterSystem } from "../../../lib/base/platform/folders.ts";
import { FakeHost } from "../../support/fakes/fake_host.ts";
import type { Schedule } from "./time.ts";
import type { WriterOrder } from "../../../lib/checks/writer/operations.ts";
import { carryOut } from "../../../lib/checks/writer/writer.ts";
import { MemoryChunkFiles, MemoryFolders } from "../../support/fakes/memory_folders.ts";

const CHECKS_FOLDER = "/checks/";
/** These paths are those of `folders`. */
const SERVED = /^\/(?:srv|backups|etc\/systemd|etc\/gossipcheck\/config\.d)/;
const MOUNTS = "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n";
const FILE: FileStatus = { type: "file", mode: 0o644, userId: 0, groupId: 0, sizeBytes: 0 };

/** A check of a check file that passes on a `WorldMachine` unless its name is broken there. */
export function check(name: string, fields: object = {}): Record<string, object> {
  return { [name]: { type: "file_exists", path: CHECKS_FOLDER + name, ...fields } };
}

/** The same with an action, which the machine carries out by itself. */
export function repaired(name: string, fields: object = {}): Record<string, object> {
  return check(name, {
    action: `repair ${name}`,
    action_timeout: "30s",
    recheck: "100ms",
    ...fields,
  });
}

/** One run of the action of a `repaired` check. Times are those of the world. */
export interface Repair {
  readonly node: string;
  readonly check: string;
  readonly startMs: number;
  /** `Infinity` while it runs. */
  endMs: number;
}

/** A `FakeHost` on which the command `repair NAME` fixes a check. A test ends all other commands. */
export class WorldMachine extends FakeHost {
  /** The names of the checks that fail. */
  readonly broken = new Set<string>();
  /** The variables of its daemon that checks may use as `{{env.NAME}}`. */
  readonly variables = new Map<string, string>();
  /** Has `/srv`, and the store of chunks. */
  readonly folders = new MemoryFolders();
  readonly chunkFiles = new MemoryChunkFiles(this.folders);
  /** The repairs that were started, in their order. */
  readonly repairs: Repair[] = [];
  /** How long a repair takes, unless its timeout is shorter. */
  repairMs: () => number = () => 1_000;
  /** Whether a repair fixes its check. */
  repairHelps = true;
  /** Is called when a repair has fixed a check. */
  onRepaired: (check: string) => void = () => {};
  /** Is called whenever a check runs. */
  onChecked: (check: string) => void = () => {};
  /** The paths whose next probe follows a witness that has differed. Both are one run of a check. */
  readonly surveyedAsBroken = new Set<string>();
  /** How the writer runs programs. By default `validate` fails, and all else succeeds. */
  writerPrograms: Partial<Pick<WriterSystem, "ask" | "run">> = {};
  /** The writer begins an order with these kinds of steps when this resolves. */
  beforeOrder: (kinds: readonly string[]) => Promise<void> | void = () => {};
  /** Is called when the writer has ended an order. */
  afterOrder: () => void = () => {};
  /** The number of its present boot, from 1. */
  boots = 1;
  /** Ends each running repair, by its id. */
  readonly #running = new Map<string, (end: ShellResult["end"]) => void>();
  readonly #node: string;
  readonly #time: Schedule;

  constructor(node: string, time: Schedule) {
    super();
    this.inspections.set("*.service", ""); // It has no systemd, unless a test adds one.
    this.#node = node;
    this.#time = time;
    this.folders.put("/srv", { type: "directory", mode: 0o755 });
    this.survey.status = async ({ path, follow }, call) => {
      const status = await this.fileStatus(path, { ...call, follow });
      if (status === undefined) this.surveyedAsBroken.add(path);
      return status;
    };
  }

  override realPath(path: string): Promise<string | undefined> {
    return SERVED.test(path) ? Promise.resolve(this.folders.realPath(path)) : super.realPath(path);
  }

  override openFile(path: string, call = {}): ReturnType<FakeHost["openFile"]> {
    const bytes = SERVED.test(path) && this.folders.entries.get(path)?.bytes;
    if (!bytes) return super.openFile(path, call);
    const file = Object.assign(new FakeHost(), { readBytes: Infinity });
    file.files.set(path, bytes);
    return file.openFile(path, call);
  }

  override kernelText(path: string): Promise<string | undefined> {
    return path === "/proc/self/mountinfo" ? Promise.resolve(MOUNTS) : super.kernelText(path);
  }

  override fileStatus(path: string, call?: FileStatusCall): Promise<FileStatus | undefined> {
    if (path === "/") return Promise.resolve(this.folders.status(""));
    if (SERVED.test(path)) return Promise.resolve(this.folders.status(path));
    if (!path.startsWith(CHECKS_FOLDER)) return super.fileStatus(path, call);
    const name = path.slice(CHECKS_FOLDER.length);
    if (!this.surveyedAsBroken.delete(path)) this.onChecked(name);
    return Promise.resolve(this.broken.has(name) ? undefined : FILE);
  }

  override runShell(command: string, options: ShellOptions): Promise<ShellResult> {
    if (isArchiving(command)) {
      return Promise.resolve({ end: { type: "exited", code: 0 }, output: "", droppedBytes: 0 });
    }
    const name = /^repair (\S+)$/.exec(command)?.[1];
    if (name === undefined) return super.runShell(command, options);
    const time = this.#time;
    const repair = { node: this.#node, check: name, startMs: time.nowMs, endMs: Infinity };
    this.repairs.push(repair);
    const { promise, resolve } = Promise.withResolvers<ShellResult>();
    const finish = (end: ShellResult["end"]) => {
      if (repair.endMs !== Infinity) return;
      repair.endMs = time.nowMs;
      this.#running.delete(options.id);
      const helps = end.type === "exited" && this.repairHelps;
      if (helps && this.broken.delete(name)) this.onRepaired(name);
      resolve({ end, output: helps ? "fixed\n" : "", droppedBytes: 0 });
    };
    const takesMs = this.repairMs();
    time.after(
      Math.min(takesMs, options.timeoutMs),
      () =>
        finish(takesMs > options.timeoutMs ? { type: "timed_out" } : { type: "exited", code: 0 }),
    );
    options.signal?.addEventListener("abort", () => finish({ type: "aborted" }), { once: true });
    this.#running.set(options.id, finish);
    return promise;
  }

  /** Does what the process of the writer does. */
  override async runWriter(order: WriterOrder, _options: ShellOptions): Promise<OrderResult> {
    let output = "";
    const print = (line: string) => {
      output += `${line}\n`;
    };
    await this.beforeOrder(order.steps.map(({ kind }) => kind));
    const system = this.folders.system({ print, ...this.writerPrograms });
    const answer = await carryOut(JSON.parse(JSON.stringify(order)), system)
      .catch((error) => ({ status: 1, error: String(error), written: [] }));
    if (answer.error !== undefined) print(answer.error);
    this.afterOrder();
    return { end: { type: "exited", code: answer.status }, output, droppedBytes: 0, answer };
  }

  /** Lets `purge` list the folders, and find that these paths belong to packages. */
  allowPurge(packaged: readonly string[] = []): void {
    const inspect = this.inspect.bind(this);
    this.list = (path) => Promise.resolve(this.folders.names(path));
    this.inspect = (script, call) =>
      script.includes("dpkg-query -S")
        ? Promise.resolve({ code: 0, output: packaged.join("\n") })
        : inspect(script, call);
  }

  /** Ends the running repairs with these ids; by default all. */
  endRepairs(ids: Iterable<string> = this.#running.keys()): void {
    for (const id of ids) this.#running.get(id)?.({ type: "aborted" });
  }
}

/** The most machines on which repairs ran at the same time. */
export function mostAtOnce(repairs: readonly Repair[]): number {
  const nodesAt = (atMs: number) =>
    new Set(repairs.filter((r) => r.startMs <= atMs && atMs < r.endMs).map(({ node }) => node));
  return Math.max(0, ...repairs.map(({ startMs }) => nodesAt(startMs).size));
}

/** Whether a command archives a purged or edited file. That copy is not simulated. */
export function isArchiving(command: string): boolean {
  return command.includes("archive=$1");
}
