/**
 * Plays a story on whole daemons, through `gcheck`, and records what happens.
 * @module
 */
import { Client } from "../../../lib/api/client.ts";
import { makeFileContext } from "../schedules/deploy_lab.ts";
import { CLIENT_PORT, DaemonWorld } from "../simulator/daemons.ts";
import { startCommand } from "../simulator/gcheck.ts";
import { SeededRandom } from "../simulator/time.ts";
import { checkEnd, checkTrace, isCutShort } from "./checker.ts";
import { DISTURBANCES } from "./disturbances.ts";
import {
  editSource,
  enforce,
  FIRST_SOURCE,
  listFiles,
  renderSource,
  type Source,
} from "./fleet.ts";
import { type Estate, FleetHost } from "./host.ts";
import { type Disturbance, involves, type Round, SCHEDULES, type Story } from "./story.ts";
import type { Command, Snapshot, Trace } from "./trace.ts";
import { assertRecordsAgree } from "./record_checker.ts";

const SETTINGS = { encryptionKey: new Uint8Array(32).fill(1).toBase64() };
const STEP_MS = 250;
/** The longest time for the commands of a round, and for the members to catch up afterwards. */
const PATIENCE_MS = 20 * 60_000;
const AWAY_MS = 120_000;
const ANSWER_MS = 45_000;
/** The end of a round must be right for this long. */
const CALM_MS = 5_000;

/** A `gcheck` in a process of its own. */
interface RunningClient {
  readonly command: Command;
  kill(): void;
  interrupt(): void;
}

/** Plays a story, up to the first round that breaks an assertion. Rejects if a daemon or a client throws. */
export async function play(story: Story): Promise<Trace[]> {
  using world = new DaemonWorld({ seed: story.seed, settings: SETTINGS });
  const player = new Player(story, world);
  await player.setUp();
  const traces: Trace[] = [];
  for (const round of story.rounds) {
    const old = traces.length > 0 ? findDeployed(traces.at(-1)!) : FIRST_SOURCE;
    await player.play(round, old, editSource(old, round, traces.length + 1));
    traces.push(player.trace);
    if (checkTrace(player.trace).some(({ allowance }) => !allowance)) break;
    await assertRecordsAgree(player);
  }
  return traces;
}

/** The operator of a story, and its recorder. */
export class Player implements Estate {
  readonly hosts: FleetHost[] = [];
  readonly pioneers = new Map<string, string>();
  hasHiccup = false;
  /** Of the present round. */
  trace!: Trace;
  /** The first `deploy` of the round. */
  client!: RunningClient;
  /** The steps that are due. Time may pass in them. */
  readonly #due: (() => unknown)[] = [];
  /** The ends of the faults that last. */
  readonly #lasting = new Set<() => Promise<void>>();
  /** The disturbances that have not begun, each with the number of moments to skip. */
  readonly #waiting = new Map<Disturbance, number>();
  #lastChanged = 1;
  #clients = 0;
  /** Whether a client of this round has sent its commit. */
  #hasCommitted = false;

  constructor(readonly story: Story, readonly world: DaemonWorld) {}

  async setUp(): Promise<void> {
    for (let index = 0; index <= this.story.size; index++) await this.addMember();
    await this.world.pass(3_000);
    if (involves(this.story, "secret set")) await this.setToken("first-token");
    await this.ask("apply fleet.json");
    await this.ask("schedule add outside -file outside.json -nodes n0 -every 1m");
    const daily = "-target role=web -every 24h";
    if (this.story.hasSlowSchedule) await this.ask(`schedule add audit -file audit.json ${daily}`);
    if (involves(this.story, "patch job")) {
      await this.ask(`schedule add patch -file patch.json ${daily} -job -drain 1s`);
    }
    await this.world.pass(3_000);
  }

  async addMember(): Promise<void> {
    const tags = new Map([["role", this.hosts.length === 0 ? "db" : "web"]]);
    this.hosts.push(new FleetHost(await this.world.add(undefined, { tags }), this));
  }

  async play(round: Round, old: Source, wanted: Source): Promise<void> {
    const trace: Trace = this.trace = {
      story: this.story,
      round,
      old,
      wanted,
      before: this.#snapshot,
      commands: [],
      facts: [],
    };
    if (round.followsApply) await this.#interruptApply();
    this.#hasCommitted = false;
    this.hasHiccup = !!round.hasHiccup;
    for (const each of round.disturbances ?? []) this.#waiting.set(each, each.skips ?? 0);
    this.#reach("before");
    await this.#step();
    this.client = await this.deploy(wanted);
    const hasEnded = () => trace.commands.every(({ end }) => end);
    if (!await this.#passUntil(hasEnded)) return;
    this.#waiting.clear();
    this.hasHiccup = false;
    if (round.isRegretted) {
      await this.start("rollback app", old, "ada");
      if (!await this.#passUntil(hasEnded)) return;
    }
    if (
      isCutShort(this.client.command) &&
      !trace.commands.some(({ line }) => line.startsWith("apply"))
    ) {
      await this.#startSequel();
      if (!await this.#passUntil(hasEnded)) return;
    }
    // Outside of a deployment's stages, -drain returns only a member that passes all its checks.
    const isUnjudged =
      trace.commands.some(({ line, end }) => line.startsWith("apply") || end!.code !== 0) ||
      trace.facts.some(({ kind }) => kind === "new member");
    if (isUnjudged && this.story.drains && this.story.failing === "app") {
      await this.ask("accept app/old -for 1d -comment known");
    }
    for (const end of this.#lasting) await end();
    let wrongAtMs = this.world.nowMs;
    await this.#passUntil(() => {
      if (checkEnd(trace, this.#snapshot).some(({ allowance }) => !allowance)) {
        wrongAtMs = this.world.nowMs;
      }
      return this.world.nowMs - wrongAtMs >= CALM_MS;
    }, 1_000);
    trace.after = this.#snapshot;
  }

  /** Runs a command that is not judged, and resolves with its output. */
  async ask(line: string, more = {}): Promise<string> {
    const context = { ...makeFileContext(renderSource(FIRST_SOURCE, this.story)), ...more };
    const { status, stdout, stderr } = await this.world.daemons[0]!.gcheck(line, { context });
    if (status === 2) throw new Error(`gcheck ${line}: ${stdout}${stderr}`);
    return stdout;
  }

  setToken(value: string): Promise<string> {
    const readInput = () => Promise.resolve({ bytes: new TextEncoder().encode(value) });
    return this.ask("secret set token -nodes n*", { readInput });
  }

  /** Starts `deploy` with the flags of the round. */
  deploy(source: Source, user = "ada"): Promise<RunningClient> {
    const { watches, ignores, flaw, confirms, isPartial } = this.trace.round;
    const words = [
      "deploy fleet.json",
      !watches && "-stage-delay 0s",
      ignores && "-ignore proxy/answers",
      ignores && flaw === "no answer" && "-ignore app/answers",
      confirms && "-yes -confirm-canary",
      isPartial && "-only app",
    ];
    return this.start(words.filter(Boolean).join(" "), source, user);
  }

  /** Starts a command on a new host. It asks `n0`, which has no faults. */
  async start(line: string, source: Source, user: string): Promise<RunningClient> {
    const { world, world: { daemons: [member] } } = this;
    const host = world.network.addHost({ host: `10.9.1.${++this.#clients}`, port: 1 });
    const random = new SeededRandom(`client ${this.#clients} ${world.seed}`);
    const parts = { timers: host.start(), clock: host.clock, random };
    const server = { host: member!.host.address.host, port: CLIENT_PORT };
    const client = new Client({
      ...parts,
      network: parts.timers,
      server,
      timeoutMs: 5_000,
      token: member!.token,
    });
    const command: Command = { line, user, source, startMs: world.nowMs, output: [] };
    this.trace.commands.push(command);
    const print = (printed: string) => {
      const lines = command.end ? [] : printed.split("\n").filter(Boolean);
      command.output.push(...lines.map((text) => ({ atMs: world.nowMs, text })));
    };
    const end = (code?: number) => {
      command.end ??= { ...this.#snapshot, atMs: world.nowMs, code };
      host.end();
    };
    const request = (asked, options) => {
      if (asked.type === "put_entry") this.#reach("entry");
      this.#hasCommitted ||= new TextDecoder().decode(asked.entry?.content).includes("committed");
      return client.request(asked, options);
    };
    const interruption = new AbortController();
    const context = {
      ...makeFileContext(renderSource(source, this.story)),
      ...{ print, printError: print, user: () => user, interrupted: interruption.signal },
      interactive: line.includes("-yes"),
      confirm(question: string) {
        print(question);
        return new Promise((resolve) => {
          parts.timers.after(ANSWER_MS, () => resolve(true));
          interruption.signal.addEventListener("abort", () => resolve(false));
        });
      },
    };
    const { ended } = await startCommand(line.split(" "), {
      ...parts,
      file: {},
      client: { request },
      context,
    });
    ended.then(({ status, stderr }) => {
      // `apply` refuses to overwrite an entry that it has not read, and the operator does as it advises.
      if (line.startsWith("apply") && stderr.includes("changed meanwhile; try again")) {
        return void this.#due.push(() => {
          this.trace.commands.splice(this.trace.commands.indexOf(command), 1);
          host.end();
          return this.start(line, source, user);
        });
      }
      print(stderr);
      end(status);
    }, (error) => world.fail(error));
    return { command, kill: end, interrupt: () => interruption.abort() };
  }

  record<T extends object>(fact: T): T {
    this.trace?.facts.push(Object.assign(fact, { atMs: this.world.nowMs }));
    return fact;
  }

  onRestart(host: FleetHost): void {
    if (!this.trace?.commands.length) return;
    this.#lastChanged = Math.max(1, this.hosts.indexOf(host));
    this.#reach("restart");
  }

  onFatal(host: FleetHost): void {
    if (host.member.host.running) this.#disturb({ kind: "kill", at: "restart" }, host);
  }

  /** Leaves one member with another release. That command is not judged. */
  async #interruptApply(): Promise<void> {
    const { old, commands, facts } = this.trace;
    const source = { ...old, app: { ...old.app, conf: "app-9-fine" } };
    const apply = await this.start("apply fleet.json -batch-size 1 -stage-delay 5m", source, "ada");
    await this.world.pass(15_000);
    apply.kill();
    this.trace.applied = this.#snapshot;
    commands.length = facts.length = 0;
  }

  get #snapshot(): Snapshot {
    const secret = this.hosts[0]!.linux.read("/srv/key");
    return { services: this.hosts.flatMap(({ states }) => states), secret };
  }

  async #startSequel(): Promise<unknown> {
    const { trace, trace: { round: { staysAway, sequel = "repeat" }, old, wanted } } = this;
    if (staysAway) {
      const backMs = this.world.nowMs + AWAY_MS;
      await this.#passUntil(() => this.world.nowMs >= backMs);
      trace.unattended = this.#snapshot;
    }
    // Before the first stage, the last deployment may still be that of an earlier round.
    const hasBegun = trace.facts.some(({ type }) => type === "start") &&
      this.client.command.output.some(({ text }) => text.startsWith("canary of"));
    if (sequel === "stored rollback" && hasBegun) {
      return await this.start("rollback -yes", old, "ada");
    }
    // After the commit, `schedule rollback` would take back only one schedule of a change that has passed.
    if (sequel === "rollback" && !this.#hasCommitted) {
      for (const name of SCHEDULES.toReversed()) {
        const shown = JSON.parse(await this.ask(`schedule show ${name} -o json`));
        if (shown.staged_nodes) return await this.start(`schedule rollback ${name}`, old, "ada");
      }
    }
    return await this.deploy(sequel === "repeat" ? wanted : old);
  }

  async #step(stepMs = STEP_MS): Promise<void> {
    await this.world.pass(stepMs);
    while (this.#due.length > 0) await this.#due.shift()!();
  }

  async #passUntil(holds: () => boolean, stepMs = STEP_MS): Promise<boolean> {
    for (const endMs = this.world.nowMs + PATIENCE_MS; this.world.nowMs < endMs;) {
      await this.#step(stepMs);
      if (holds()) return true;
    }
    return false;
  }

  #reach(moment: Disturbance["at"]): void {
    for (const [each, skips] of this.#waiting) {
      if (each.at !== moment) continue;
      this.#waiting.set(each, skips - 1);
      if (skips !== 0) continue;
      const index = each.isElsewhere ? this.#lastChanged % this.story.size + 1 : this.#lastChanged;
      this.world.network.schedule.after(each.afterMs ?? 0, () => {
        if (this.#waiting.delete(each)) this.#disturb(each, this.hosts[index]!);
      });
    }
  }

  #disturb({ kind, forMs }: Disturbance, host: FleetHost): void {
    const [{ world }, { begin, command, end }] = [this, DISTURBANCES[kind]];
    const node = kind === "new member"
      ? `n${this.hosts.length}`
      : end
      ? host.member.name
      : "operator";
    const fact = this.record({
      type: "disturbance",
      node,
      kind,
      endMs: end ? Infinity : world.nowMs,
    });
    begin?.(host, this);
    if (command) this.#due.push(() => command(host, this));
    if (end === undefined) return;
    const finish = async () => {
      if (!this.#lasting.delete(finish)) return;
      await end(host, this);
      fact.endMs = world.nowMs;
    };
    this.#lasting.add(finish);
    if (forMs) world.network.schedule.after(forMs, () => this.#due.push(finish));
  }
}

/** The files of the schedules that a round has left deployed. The operator goes on from those. */
function findDeployed({ old, wanted, after }: Trace): Source {
  const [db, app, proxy] = after!.services.map(({ schedule, files }) =>
    (listFiles(enforce(wanted[schedule], files)) === listFiles(files) ? wanted : old)[schedule]
  );
  return { db, schema: { version: app.needs }, app, proxy };
}
