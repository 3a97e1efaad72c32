/**
 * Plays a story on whole daemons, and records what the hosts and the senders saw.
 * @module
 */
import { ACTIONS_EXPIRE_DEFAULT_MS } from "../../../../lib/base/limits.ts";
import { nameCopyScript } from "../../../../lib/checks/repairs/copy_script.ts";
import type { Reply, Request } from "../../../../lib/daemon/api/protocol.ts";
import { formatKeyringFile } from "../../../../lib/gossip/wire/keyring.ts";
import { encodeBody } from "../../../../lib/model/body.ts";
import type { Check } from "../../../../lib/model/check.ts";
import { decodeReport } from "../../../../lib/model/report.ts";
import { formatAllowedSigner } from "../../../../lib/operations/security/allowed_signers.ts";
import { signingKeyOf } from "../../../../lib/operations/security/signing.ts";
import { parseCheckFile } from "../../../support/samples/check_file.ts";
import { DaemonWorld, WorldDaemon } from "../../simulator/daemons.ts";
import { isArchiving } from "../../simulator/machine.ts";
import { signRequest } from "../../simulator/order_world.ts";
import { hash, SeededRandom } from "../../simulator/time.ts";
import {
  type Fault,
  FIRST_SLOT,
  FLOOD_MS,
  type Job,
  SLOTS,
  type Story,
  STORY_END_MS,
  STREAM_END_MS,
} from "./story.ts";

/** A large input takes 12 s over a slow link, which is more than the timeout of an ordinary message. */
const SLOW = { bytesPerMs: 10, inputBytes: 90_000 };
const KEYRING = formatKeyringFile([new Uint8Array(32).fill(1)]);
const SIGNERS = [1, 2].map((byte) => signingKeyOf(new Uint8Array(32).fill(byte)));
const PATH = "/srv/file";
const TIMEOUT_MS = 600_000;
/** Allowance "backlog": the longest delay of the flood for a member that still catches up. */
const CATCH_UP_MAX_MS = 120_000;

/** One run of a command on a host. Times count from the start of the story. */
export interface HostRun {
  readonly startMs: number;
  /** When it ended, or its daemon did; `Infinity` until then. */
  endMs: number;
  /** When its process ended, which a crash of the daemon does not bring about. */
  exitMs: number;
}

/** What became of a job that its origin has issued. */
export interface Sent extends Job {
  readonly id: string;
  /** When its sender asked the origin, and when the origin had issued it. */
  readonly askedMs: number;
  readonly sentMs: number;
  /** By member: when it logged the arrival. */
  readonly arrivals: Map<string, number>;
  /** The same, but not for a second arrival after a restart on a full disk. */
  readonly firstArrivals: Map<string, number>;
  readonly runs: Map<string, HostRun[]>;
  /** For a roll-out, by member: when its stage was released. */
  readonly releases: Map<string, number>;
  /** By member: when it first had a report. */
  readonly reports: Map<string, number>;
  /** For `tags`: the members on which the change has taken effect. */
  readonly retagged: Set<string>;
  /** The members whose report says that all has passed. */
  readonly passed: Set<string>;
  /** By member: when the origin first suspected it while it ran the batch. */
  readonly suspicions: Map<string, number>;
  /** When a sender that waits was told of the end. */
  settledMs?: number;
  /** When the origin confirmed the cancellation. */
  cancelledMs?: number;
}

/** Resolves with the batches in the order of their issue. */
export async function play(story: Story): Promise<Sent[]> {
  const tags = new Map([["slot", FIRST_SLOT]]);
  const settings = { maxParallel: SLOTS, tags, ...story.hasClusterKey && { keyringFile: "keys" } };
  using world = new DaemonWorld({ seed: story.seed, settings });
  for (const name of story.members) {
    const daemon = new WorldDaemon(world, name);
    daemon.files.set("keys", KEYRING);
    daemon.files.set("trusted", formatAllowedSigner({ ...SIGNERS[0]!, name: "first" }));
    if (name === story.strictMember) daemon.settings = { trustedKeysFile: "trusted" };
    world.daemons.push(daemon);
    await daemon.start();
  }
  world.network.quality = { ...world.network.quality, delayMs: story.delayMs, loss: story.loss };
  for (const daemon of story.hasWrongClocks ? world.daemons : []) {
    daemon.setClock(world.random.below(7_200_000) - 3_600_000);
  }
  // A daemon takes a jump of its clock for a suspend, and distrusts the ages of batches for ten seconds.
  await world.pass(story.hasWrongClocks ? 12_000 : 5_000);
  return await new Player(world, story).play();
}

class Player {
  readonly #world: DaemonWorld;
  readonly #story: Story;
  readonly #zeroMs: number;
  readonly #jobs = new Map<string, Job & Pick<Sent, "askedMs">>();
  /** By id. */
  readonly #sent = new Map<string, Sent>();

  constructor(world: DaemonWorld, story: Story) {
    this.#world = world;
    this.#story = story;
    this.#zeroMs = world.nowMs;
  }

  async play(): Promise<Sent[]> {
    const world = this.#world;
    for (const daemon of world.daemons) {
      this.#watchCommands(daemon);
      this.#watchWrites(daemon);
      this.#watchTags(daemon);
      this.#watchDaemon(daemon);
    }
    const { early = [], late = [] } = Object.groupBy(
      this.#story.stream,
      ({ atMs }) => atMs < FLOOD_MS ? "early" : "late",
    );
    for (const { atMs, job } of early) this.#after(atMs, () => this.#send(job));
    for (const fault of this.#story.faults) {
      const { startMs, fullFromMs } = fault;
      if (fullFromMs !== undefined) {
        world.operator.after(fullFromMs, () => this.#fillDisk(fault, true));
      }
      this.#after(startMs, () => this.#inject(fault));
      if (fault.unseenBy) this.#after(fault.endMs - 1, () => this.#hideReturn(fault));
    }
    this.#after(0, () => this.#runScript());
    await world.pass(FLOOD_MS);
    while (this.#isCatchingUp() && this.#nowMs < FLOOD_MS + CATCH_UP_MAX_MS) {
      await world.pass(1_000);
    }
    for (const { atMs, job } of late) this.#after(atMs - FLOOD_MS, () => this.#send(job));
    await world.pass(STORY_END_MS - FLOOD_MS);
    return [...this.#sent.values()];
  }

  /** Whether a member still runs a command of the stream, or has just finished one. */
  #isCatchingUp(): boolean {
    const commands = this.#sent.values().filter(({ kind }) => kind === "run");
    const runs = commands.flatMap(({ runs }) => [...runs.values()].flat());
    return runs.some(({ endMs }) => endMs > this.#nowMs - 1_000);
  }

  get #nowMs(): number {
    return this.#world.nowMs - this.#zeroMs;
  }

  #after(delayMs: number, step: () => Promise<unknown>): void {
    this.#world.operator.after(delayMs, () => void step().catch((it) => this.#world.fail(it)));
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#world.operator.after(ms, resolve));
  }

  #daemon(name: string): WorldDaemon {
    return this.#world.daemons.find((daemon) => daemon.name === name)!;
  }

  /** A daemon that is down or frozen gives no replies. */
  #ask(name: string, request: Request): Promise<Reply[]> {
    return this.#daemon(name).ask(request).catch(() => []);
  }

  async #send(job: Job, { wait = !!(job.isAwaited ?? job.next) } = {}): Promise<void> {
    this.#jobs.set(job.name, { ...job, askedMs: this.#nowMs });
    const request = await this.#sign(job, makeRequest(job, wait));
    const replies = request === undefined ? [] : await this.#ask(job.origin, request);
    const sent = this.#sent.values().find(({ name }) => name === job.name);
    if (sent === undefined) return;
    if (wait && replies.at(-1)?.type === "settled") sent.settledMs = this.#nowMs;
    if (job.cancelAfterMs !== undefined) await this.#cancel(sent);
    const isNextDue = sent.settledMs !== undefined && this.#nowMs < STREAM_END_MS - 10_000;
    if (job.next !== undefined && isNextDue) await this.#send(job.next);
  }

  async #sign(job: Job, request: Request<"check">): Promise<Request | undefined> {
    if (this.#story.strictMember === undefined) return request;
    const key = SIGNERS[job.hasOtherSigner ? 1 : 0]!;
    const isChange = job.kind !== "flood" && job.kind !== "probe";
    return await signRequest(request, { origin: this.#daemon(job.origin), key, isChange });
  }

  async #cancel(sent: Sent): Promise<void> {
    await this.#sleep(sent.cancelAfterMs!);
    while (sent.cancelledMs === undefined) {
      const [reply] = await this.#ask(sent.origin, { type: "cancel", batchId: sent.id });
      if (reply !== undefined && reply.type !== "error") sent.cancelledMs = this.#nowMs;
      else await this.#sleep(1_000);
    }
  }

  async #runScript(): Promise<void> {
    for (const job of this.#story.script) {
      if (this.#nowMs > STREAM_END_MS) return;
      await this.#send(job, { wait: true });
    }
  }

  async #inject(fault: Fault): Promise<void> {
    const { kind, member, startMs, endMs } = fault;
    const world = this.#world;
    const daemon = this.#daemon(member);
    const ended = this.#sleep(endMs - startMs);
    switch (kind) {
      case "freeze":
        return daemon.host.pause(endMs - startMs);
      case "cut":
        world.partition([daemon]);
        await ended;
        return world.heal();
      case "slow":
        world.network.limitRate(daemon.host.address, SLOW.bytesPerMs);
        await ended;
        return world.network.limitRate(daemon.host.address, Infinity);
      case "crash":
      case "stop":
        if (kind === "stop") await Promise.race([daemon.stop({ graceMs: 0 }), ended]);
        daemon.kill();
        for (const { runs } of this.#sent.values()) {
          for (const run of runs.get(member) ?? []) run.endMs = Math.min(run.endMs, this.#nowMs);
        }
        await ended;
        this.#fillDisk(fault, false);
        await daemon.start();
        return this.#watchDaemon(daemon);
      default:
        return kind satisfies never;
    }
  }

  /** Keeps the return of a member from another: drops its packets, the gossip about it, and all push/pulls. */
  async #hideReturn({ member, unseenBy }: Fault): Promise<void> {
    const { network } = this.#world;
    const [hidden, blind] = [member, unseenBy!.member].map((it) => this.#daemon(it).host.address);
    const { carry, streamsPass } = network;
    const client = this.#world.operator.host.address;
    network.streamsPass = (...ends) => ends.some(({ host }) => host === client.host);
    network.cut(hidden, blind);
    network.carry = (from, packet) => {
      const isNews = packet.to.host === blind.host && saysAlive(packet.bytes, member);
      if (!isNews) carry.call(network, from, packet);
    };
    await this.#sleep(unseenBy!.forMs);
    Object.assign(network, { carry, streamsPass });
    network.heal();
  }

  #fillDisk({ member, hasAuditRoom }: Fault, isFull: boolean): void {
    const daemon = this.#daemon(member);
    daemon.disk.isFull = isFull;
    daemon.isAuditFull = isFull && !hasAuditRoom;
  }

  /** Records the arrivals of batches, and the results that the daemon shows as an origin. */
  #watchDaemon({ name, daemon: { events } }: WorldDaemon): void {
    events.on("batch_accepted", ({ batch: { id, sender } }) => {
      const job = this.#jobs.get(sender!.file!);
      const empty = {
        arrivals: new Map(),
        firstArrivals: new Map(),
        runs: new Map(),
        releases: new Map(),
        reports: new Map(),
        suspicions: new Map(),
        retagged: new Set<string>(),
        passed: new Set<string>(),
      };
      const sent = this.#sent.get(id) ?? { ...job!, ...empty, id, sentMs: this.#nowMs };
      this.#sent.set(id, sent);
      sent.arrivals.set(name, this.#nowMs);
      if (!sent.firstArrivals.has(name)) sent.firstArrivals.set(name, this.#nowMs);
    });
    events.on("member_changed", ({ name: member }) => {
      if (this.#daemon(name).logged.at(-1)?.event !== "member_suspected") return;
      for (const { origin, runs, suspicions } of this.#sent.values()) {
        const isRunning = runs.get(member)?.at(-1)?.endMs === Infinity;
        if (origin !== name || !isRunning || suspicions.has(member)) continue;
        suspicions.set(member, this.#nowMs);
      }
    });
    events.on("batch_released", ({ batch }) => {
      this.#sent.get(batch.id)?.releases.set(name, this.#nowMs);
    });
    events.on("batch_done", ({ batchId, report }) => {
      const sent = this.#sent.get(batchId);
      if (!sent?.reports.has(name)) sent?.reports.set(name, this.#nowMs);
      const isPass = report.type === "checks" && report.results[0]?.outcome.status === "pass";
      if (sent?.kind === "tags" && isPass) sent.retagged.add(name);
    });
    events.on("progress", ({ batchId, node, progress }) => {
      if (progress.state !== "done" || !progress.passed) return;
      const { results } = decodeReport(progress.report);
      if (results[0].outcome.status !== "skipped") this.#sent.get(batchId)!.passed.add(node);
    });
  }

  /** Lets the command `work MS` take about that long. It goes on while its daemon is frozen or gone. */
  #watchCommands({ name, machine, host }: WorldDaemon): void {
    const runShell = machine.runShell.bind(machine);
    const ends = new Map<string, () => void>();
    machine.endRepairs = (ids = []) => {
      for (const id of ids) ends.get(id)?.();
    };
    machine.runShell = (command, options) => {
      if (isArchiving(command)) return runShell(command, options);
      const sent = this.#sent.get(options.environment.GOSSIPCHECK_BATCH!)!;
      const end = this.#recordRun(sent, name);
      ends.set(options.id, end);
      const ended = runShell(command, options);
      const [shell, process] = [machine.shells.pop()!, host.process!];
      const slowness = 1 + (hash(`${sent.name} ${name}`)[0] >>> 0) % 3 / 4;
      const takesMs = Number(
        /work (\d+)/.exec(options.environment.GOSSIPCHECK_COMMAND ?? command)![1],
      );
      // The shell of a command confirms its start on stderr.
      const errors = { output: `${options.id}\n`, droppedBytes: 0 };
      this.#world.operator.after(takesMs * slowness, () => {
        end();
        process.input(() => shell.end({ errors }));
      });
      return ended.finally(end);
    };
  }

  /** A change of tags runs when it is audited. */
  #watchTags({ name, audit }: WorldDaemon): void {
    const push = audit.push.bind(audit);
    audit.push = (line) => {
      if (line.event === "tags_changed") this.#recordRun(this.#sent.get(line.batch)!, name)();
      return push(line);
    };
  }

  /** Lets each write of the managed file take the time of its job. */
  #watchWrites({ name, machine, host }: WorldDaemon): void {
    const runWriter = machine.runWriter.bind(machine);
    machine.folders.put(PATH, "old");
    machine.runWriter = async (order, options) => {
      const sent = this.#sent.get(options.environment?.GOSSIPCHECK_BATCH ?? "");
      if (sent === undefined) return await runWriter(order, options);
      const process = host.process!;
      const end = this.#recordRun(sent, name);
      await this.#sleep(sent.takesMs);
      end();
      // The writer of a daemon that was killed meanwhile never goes on.
      await new Promise<void>((resolve) => process.input(resolve));
      return await runWriter(order, options);
    };
  }

  /** Records that a batch starts on a member now. Returns the function that records the end. */
  #recordRun({ runs }: Sent, member: string): () => void {
    const run = { startMs: this.#nowMs, endMs: Infinity, exitMs: Infinity };
    runs.set(member, [...runs.get(member) ?? [], run]);
    return () => {
      run.endMs = Math.min(run.endMs, this.#nowMs);
      run.exitMs = Math.min(run.exitMs, this.#nowMs);
    };
  }
}

/** Whether a packet in plain text has a message `alive` about a member. Only that message has the key `Vsn`. */
function saysAlive(packet: Uint8Array, member: string): boolean {
  const text = new TextDecoder().decode(packet);
  return text.includes("Vsn") && text.includes(member);
}

function makeRequest(job: Job, wait: boolean): Request<"check"> {
  const {
    name,
    kind,
    targets,
    slot,
    stageSize,
    expiresMs: expiresInMs = ACTIONS_EXPIRE_DEFAULT_MS,
  } = job;
  const body = kind === "tags"
    ? encodeBody({ type: "tags", changes: [{ key: "slot", value: slot }] })
    : encodeBody({ type: "checks", checks: makeChecks(job) });
  const target = { nodes: targets, ...slot && kind !== "tags" && { where: `slot=${slot}` } };
  const order = { type: "unsigned", body, target, expiresInMs, sender: { file: name } } as const;
  if (stageSize === undefined) return { type: "check", order, wait };
  const size = { type: "count", count: stageSize } as const;
  return { type: "check", order, wait, rollout: { size, maxFailures: targets.length } };
}

function makeChecks({ name, kind, takesMs, isCopy }: Job): Check[] {
  const limits = { timeoutMs: TIMEOUT_MS, actionTimeoutMs: TIMEOUT_MS };
  const command = (fields: Check["fields"], checkName = name): Check => (
    {
      name: checkName,
      type: "command",
      fields: { command: `work ${takesMs}`, ...fields },
      ...limits,
    }
  );
  const failing = { name, type: "file_exists", fields: { path: "/none" }, recheckMs: 0, ...limits };
  switch (kind) {
    case "run":
      return [command({ output: true })];
    case "large":
      return [command({ output: true, stdin: { base64: makeInput() } })];
    case "repair":
      return [{ ...failing, action: "work 2000" }];
    case "serial":
      return [{ ...failing, action: `work ${takesMs} ${name}`, serial: "all" }];
    case "path": {
      const copy = { command: ["copy", "file", PATH], script: nameCopyScript({}), stdin: name };
      if (isCopy) return [command({ ...copy, output: true })];
      const file = { type: "file_equals", path: PATH, content: name, mode: "0644", repair: true };
      const content = new TextEncoder().encode(JSON.stringify({ [name]: file }));
      return parseCheckFile(content).map((check) => ({ ...check, ...limits }));
    }
    case "probe":
      return [command({})];
    case "flood":
      return Array.from({ length: 2 * SLOTS }, (_, at) => command({}, at === 0 ? name : `c${at}`));
    default:
      throw new Error(`a batch of the kind ${kind} has no checks`);
  }
}

/** Bytes that compression cannot shorten. */
function makeInput(): string {
  return new SeededRandom("input").bytes(SLOW.inputBytes).toBase64();
}
