/**
 * Plays a story on whole daemons, through `gcheck`, and records what happens.
 * @module
 */
import { makeFileContext } from "../deploys/deploy_lab.ts";
import { DaemonWorld } from "../../simulator/daemons.ts";
import { checkTrace } from "./checker.ts";
import { type RunningClient, startClient } from "./client.ts";
import { DISTURBANCES } from "./disturbances.ts";
import { checkEnd } from "./end_checker.ts";
import { editSource, FIRST_SOURCE, includes, renderSource, type Source } from "./fleet.ts";
import { checkUnattended } from "./guarantees/client.ts";
import { type Estate, FleetHost } from "./host.ts";
import { findApply, isBad, isCutShort, listChanges } from "./queries.ts";
import { hasEndedDeployment, isUnfinished } from "./record_checker.ts";
import {
  type CancelledDeploy,
  type Disturbance,
  involves,
  type Outage,
  type Round,
  SCHEDULES,
  type Story,
} from "./story.ts";
import { type Command, describeTrace, type Snapshot, type Trace } from "./trace.ts";

const SETTINGS = { encryptionKey: new Uint8Array(32).fill(1).toBase64() };
const STEP_MS = 250;
/** The longest time for the commands of a round. */
const PATIENCE_MS = 20 * 60_000;
const AWAY_MS = 120_000;
/** The longest time for the members to catch up when the faults have ended. */
const CATCH_UP_MS = 8 * 60_000;
const POLL_MS = 10_000;
/** A check that fails by chance has run for this long before the first round. */
const FLAKY_HISTORY_MS = 10 * 60_000;
/** The end of a round must be right for this long. */
const CALM_MS = 5_000;

/** The files before a round, those of its command, and those of the cancelled deploys between them. */
interface Sources extends Pick<Trace, "old" | "wanted"> {
  readonly cancelled: readonly Source[];
}

/** Plays a story, up to the first round that violates a guarantee. Rejects if a daemon or a client throws. */
export async function play(story: Story): Promise<Trace[]> {
  using world = new DaemonWorld({ seed: story.seed, settings: SETTINGS });
  const player = new Player(story, world);
  await player.setUp();
  const traces: Trace[] = [];
  for (const round of story.rounds) {
    const old = traces.length > 0 ? findDeployed(traces.at(-1)!) : FIRST_SOURCE;
    const sources = [old];
    for (const edited of [...round.followsCancelled ?? [], round]) {
      sources.push(editSource(sources.at(-1)!, edited, traces.length + sources.length));
    }
    const wanted = round.rollsBack ? traces.at(-1)!.old : sources.at(-1)!;
    await player.play(round, { old, wanted, cancelled: sources.slice(1, -1) });
    traces.push(player.trace);
    if (checkTrace(player.trace).some(({ allowance }) => !allowance)) break;
    // The next round is written for a fleet that is whole, unless the damage is the plot.
    const isWhole = player.hosts.slice(1).every(({ serves }) => serves) &&
      !hasMixedFiles(player.trace);
    if (!isWhole && round.flaw !== "rename alone") break;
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
  #cancelsCommit = false;
  #clients = 0;
  /** The number of deployments in earlier rounds. */
  #deployments = 0;
  /** The schedules that the outage of the round has halted before any deploy. */
  #haltedBefore: string[] = [];
  /** The host of the balancer, unless that runs beside the database. */
  #balancer: FleetHost | undefined;

  constructor(readonly story: Story, readonly world: DaemonWorld) {}

  async setUp(): Promise<void> {
    for (let index = 0; index <= this.story.size; index++) await this.addMember();
    if (involves(this.story, "balancer lost")) {
      const member = await this.world.add("lb", { tags: new Map([["role", "lb"]]) });
      this.#balancer = new FleetHost(member, this);
    }
    await this.world.pass(3_000);
    if (involves(this.story, "secret set")) await this.setToken("first-token");
    await this.ask("apply fleet.json");
    // -prune would remove it.
    if (!involves(this.story, "new name")) {
      await this.ask("schedule add outside -file outside.json -nodes n0 -every 1m");
    }
    const daily = "-target role=web -every 24h";
    if (this.story.hasSlowSchedule) await this.ask(`schedule add audit -file audit.json ${daily}`);
    if (involves(this.story, "patch job")) {
      await this.ask(`schedule add patch -file patch.json ${daily} -job -drain 1s`);
    }
    await this.world.pass(this.story.flakeRate ? FLAKY_HISTORY_MS : 3_000);
  }

  async addMember(): Promise<void> {
    const tags = new Map([["role", this.hosts.length === 0 ? "db" : "web"]]);
    this.hosts.push(new FleetHost(await this.world.add(`n${this.hosts.length}`, { tags }), this));
  }

  async play(round: Round, { old, wanted, cancelled }: Sources): Promise<void> {
    // The failures of the outage are facts of this round.
    this.trace = { story: this.story, round, old, wanted, commands: [], facts: [] };
    if (round.outage) await this.#playOutage(round.outage);
    const mayHalt = round.outage && this.story.limit === "max-failures";
    this.#haltedBefore = mayHalt ? listHalted(await this.#listSchedules()) : [];
    this.trace.before = this.snapshot;
    if (round.followsApply) await this.#interruptApply();
    for (const [index, { end }] of round.followsCancelled?.entries() ?? []) {
      await this.#cancelDeploy(cancelled[index]!, end);
    }
    if (!await this.#playCommands()) return;
    await this.#endFaults();
    await this.#settle(checkEnd);
    await this.#readRecords();
    this.trace.after = this.snapshot;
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

  /** Starts `deploy` or `rollback` with the flags of the round. */
  deploy(source: Source, user = "ada"): Promise<RunningClient> {
    const { watches, ignores, flaw, confirms, isPartial, rollsBack, edits } = this.trace.round;
    const words = [
      rollsBack ? "rollback -yes" : "deploy fleet.json",
      edits.includes("new name") && "-prune",
      !watches && "-stage-delay 0s",
      ignores && "-ignore proxy/answers",
      ignores && flaw === "no answer" && "-ignore app/answers",
      confirms && "-yes -confirm-canary",
      isPartial && "-only app",
    ];
    return this.start(words.filter(Boolean).join(" "), source, user);
  }

  /** Starts a command that is judged. */
  start(line: string, source: Source, user: string): Promise<RunningClient> {
    const command: Command = { line, user, source, startMs: this.world.nowMs, output: [] };
    this.trace.commands.push(command);
    return startClient(this, command, ++this.#clients);
  }

  record<T extends object>(fact: T): T {
    if (!this.trace?.after) this.trace?.facts.push(Object.assign(fact, { atMs: this.world.nowMs }));
    return fact;
  }

  onRestart(host: FleetHost): void {
    if (!this.trace?.commands.length) return;
    this.#lastChanged = Math.max(1, this.hosts.indexOf(host));
    this.reach("restart");
  }

  onFatal(host: FleetHost, isAgain: boolean): void {
    // After the last command, nobody would start the daemon again.
    if (isAgain && this.trace.commands.every(({ end }) => end)) return;
    if (host.member.host.running) this.#disturb({ kind: "kill", at: "restart" }, host);
  }

  async #playOutage(outage: Outage): Promise<void> {
    const hosts = this.hosts.filter(({ member }) => outage.nodes.includes(member.name));
    for (const host of hosts) host.beginOutage(outage);
    await this.world.pass(outage.ageMs);
    if (outage.kind === "over") hosts.forEach((host) => host.endOutage());
  }

  /** Resolves with false if a command does not end. */
  async #playCommands(): Promise<boolean> {
    const { trace, trace: { round, old, wanted, commands } } = this;
    this.hasHiccup = !!round.hasHiccup;
    for (const each of round.disturbances ?? []) this.#waiting.set(each, each.skips ?? 0);
    this.reach("before");
    await this.#step();
    this.client = await this.deploy(wanted);
    if (!await this.#awaitCommands()) return false;
    this.#waiting.clear();
    this.hasHiccup = false;
    const retry = () => commands.at(-1)!.end!.code !== 0 && this.deploy(wanted);
    const sequels = [
      ...Array(round.retries ?? 0).fill(retry),
      () => round.isRegretted && this.start("rollback app", old, "ada"),
      () => isCutShort(this.client.command) && !findApply(trace) && this.#startSequel(),
      () => this.#continueStopped(),
    ];
    for (const sequel of sequels) {
      if (await sequel() && !await this.#awaitCommands()) return false;
    }
    return true;
  }

  async #awaitCommands(): Promise<boolean> {
    const { commands } = this.trace;
    const haveEnded = await this.#passUntil(async () => {
      // Allowance "refused command": `apply` refuses to overwrite an entry that it has not read, and the
      // operator tries again.
      const index = commands.findIndex(({ line, end }) =>
        line.startsWith("apply") && end?.code === 2
      );
      if (index >= 0) {
        const [{ line, source, user }] = commands.splice(index, 1);
        await this.start(line, source, user);
      }
      return commands.every(({ end }) => end);
    });
    const last = commands.toSorted((a, b) => a.end?.atMs - b.end?.atMs).at(-1)!;
    if (haveEnded && hasEndedDeployment(last)) last.remains = await this.#listRemains(last);
    return haveEnded;
  }

  async #listSchedules(): Promise<{ name: string; state: string; staged_nodes?: string[] }[]> {
    return JSON.parse(await this.ask("schedule list -o json")).schedules;
  }

  /** The stages and staged secrets, and the halts that only a withdrawn version can have caused. */
  async #listRemains({ end }: Command): Promise<string[]> {
    const { trace, story } = this;
    const schedules = await this.#listSchedules();
    const { secrets } = JSON.parse(await this.ask("secret list -o json"));
    const sent = Object.keys(Object.assign({}, ...trace.commands.map(({ turns }) => turns)));
    // A version that is in place halts the repairs if it fails, and a lost member keeps its lease.
    const isBlameless = !findApply(trace) && end!.services.every(({ answers }) => answers) &&
      !(story.drains && this.#lasting.size > 0);
    const halted = listHalted(schedules).filter((name) =>
      isBlameless && !this.#haltedBefore.includes(name) &&
      (trace.cancelled || sent.some((turn) => turn.startsWith(`${name} `)))
    );
    return [
      ...halted.map((name) => `halt of ${name}`),
      ...schedules.filter((it) => it.staged_nodes).map((it) => `stage of ${it.name}`),
      ...secrets.filter((it) => it.staged_version).map((it) => `staged secret ${it.name}`),
    ];
  }

  /** If a fault has stopped the last command between two stages, ends the fault and repeats the command. */
  async #continueStopped(): Promise<unknown> {
    const { commands, old, wanted } = this.trace;
    const { line, source, user, end, record } = commands.at(-1)!;
    // Allowance "repeat after a stop": the members that keep a fix need the new password, so the others get it
    // only from a repeated command.
    const isLockedOut = record?.stopped && source === wanted && old.db.key !== wanted.db.key &&
      !isBad(this.trace);
    if (end!.code !== 3 && !isLockedOut) return;
    if (this.#lasting.size === 0 || !await this.#hasStages()) return;
    await this.#endFaults();
    await this.world.pass(POLL_MS);
    return await this.start(line, source, user);
  }

  async #endFaults(): Promise<void> {
    const { commands, facts } = this.trace;
    // Allowance "old failure": outside a deployment's stages, -drain returns only a member that passes all checks.
    const isUnjudged =
      commands.some(({ line, end }) => line.startsWith("apply") || end!.code !== 0) ||
      facts.some(({ kind }) => kind === "new member");
    if (isUnjudged && this.story.drains && this.story.failing === "app") {
      await this.ask("accept app/old -for 1d -comment known");
    }
    for (const end of this.#lasting) await end();
  }

  /** Lets time pass until a check has found nothing for a while. */
  async #settle(check: typeof checkEnd): Promise<void> {
    let wrongAtMs = this.world.nowMs;
    const isCalm = () => {
      const isWrong = check(this.trace, this.snapshot).some(({ allowance }) => !allowance);
      if (isWrong) wrongAtMs = this.world.nowMs;
      return this.world.nowMs - wrongAtMs >= CALM_MS;
    };
    await this.#passUntil(isCalm, 1_000, CATCH_UP_MS);
  }

  async #readRecords(): Promise<void> {
    const { trace } = this;
    const readAll = async () => {
      const { deployments } = JSON.parse(await this.ask("deployments -o json"));
      trace.records = deployments.slice(0, deployments.length - this.#deployments);
      return !deployments.some(isUnfinished);
    };
    if (!await readAll()) {
      // Nobody ends a deployment that has stopped.
      const isStopped = trace.cancelled && trace.commands.at(-1)!.record?.stopped;
      await this.#passUntil(readAll, POLL_MS, isStopped ? AWAY_MS : CATCH_UP_MS);
      await this.#settle(checkEnd);
      trace.hasStages = await this.#hasStages();
    }
    this.#deployments += trace.records!.length;
    if (!involves(this.story, "job")) return;
    const shown = await this.ask("schedule show backup -o json");
    trace.job = /backup-\d+-fine/.exec(shown)![0];
  }

  async #hasStages(): Promise<boolean> {
    const { schedules } = JSON.parse(await this.ask("schedule list -o json"));
    return schedules.some((each) => each.staged_nodes);
  }

  async #stayAway(): Promise<void> {
    const { trace } = this;
    if (trace.round.gainsMember) {
      this.#disturb({ kind: "new member", at: "before" }, this.hosts[0]!);
    }
    await this.#passUntil(() => false, 1_000, AWAY_MS);
    if (checkUnattended(trace, this.snapshot).some(Boolean)) {
      // A member that is down can only act when it is back.
      await this.#endFaults();
      await this.#settle(checkUnattended);
    }
    trace.unattended = this.snapshot;
  }

  /** Leaves one member with another release. That command is not judged. */
  async #interruptApply(): Promise<void> {
    const { old, commands, facts } = this.trace;
    const source = { ...old, app: { ...old.app, conf: "app-9-fine" } };
    const oldStageOf = this.hosts.slice(1).map(({ member }) => member.name);
    const command = { line: "apply fleet.json", user: "ada", source, output: [], oldStageOf };
    commands.push({ ...command, startMs: this.world.nowMs });
    const apply = await startClient(this, commands.at(-1)!, ++this.#clients);
    await this.world.pass(15_000);
    apply.kill();
    this.trace.applied = this.snapshot;
    commands.length = 0;
    facts.length = 0;
  }

  /** Leaves some members with another release. That command is not judged, and never reaches its commit. */
  async #cancelDeploy(source: Source, end: CancelledDeploy["end"]): Promise<void> {
    const { trace, trace: { commands, facts } } = this;
    this.#waiting.set(end, end.skips ?? 0);
    this.client = await this.start("deploy fleet.json -stage-delay 5s", source, "eve");
    this.#cancelsCommit = true;
    await this.#awaitCommands();
    this.#cancelsCommit = false;
    this.#waiting.clear();
    await this.#passUntil(() => !this.hosts.some((it) => it.isChangingSince(0)), 1_000, AWAY_MS);
    // It may have failed before its cancellation, and kept its earlier schedules.
    const { stopped, deployment, schedules = [] } = commands.at(-1)!.record ?? {};
    if (deployment && !stopped) trace.finished = [...trace.finished ?? [], deployment];
    for (const { schedule } of schedules.filter((it) => it.result === "deployed" && !stopped)) {
      trace.old = { ...trace.old, [schedule]: source[schedule] };
    }
    trace.applied = this.snapshot;
    trace.cancelled = source;
    trace.prologue = describeTrace(trace);
    commands.length = 0;
    facts.length = 0;
  }

  /** To be called before a client sends its commit. Returns whether it is still running then. */
  mayCommit(): boolean {
    if (this.#cancelsCommit) this.client.kill();
    return !this.#cancelsCommit;
  }

  get snapshot(): Snapshot {
    const secret = this.hosts[0]!.linux.read("/srv/key");
    const services = this.hosts.flatMap(({ states }) => states);
    const serving = this.hosts.filter(({ serves }) => serves).map(({ member }) => member.name);
    return { atMs: this.world.nowMs, services, serving, secret };
  }

  async #startSequel(): Promise<unknown> {
    const { trace, trace: { round: { staysAway, sequel = "repeat" }, old, wanted } } = this;
    if (staysAway) await this.#stayAway();
    const { hasSentCommit } = this.client.command;
    // After its commit a rollback is complete, and another one would go further back.
    if (trace.round.rollsBack && hasSentCommit) return;
    // Before the first stage, the last deployment may still be that of an earlier round.
    const hasBegun = listChanges(trace).length > 0;
    if (sequel === "stored rollback" && hasBegun) {
      return await this.start("rollback -yes", old, "ada");
    }
    // After the commit, `schedule rollback` would take back only one schedule of a change that has passed.
    if (sequel === "rollback" && !hasSentCommit) {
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

  async #passUntil(
    holds: () => boolean | Promise<boolean>,
    stepMs = STEP_MS,
    atMostMs = PATIENCE_MS,
  ): Promise<boolean> {
    for (const endMs = this.world.nowMs + atMostMs; this.world.nowMs < endMs;) {
      await this.#step(stepMs);
      if (await holds()) return true;
    }
    return false;
  }

  /** Begins the disturbances that wait for this moment. */
  reach(moment: Disturbance["at"]): void {
    for (const [each, skips] of this.#waiting) {
      if (each.at !== moment) continue;
      this.#waiting.set(each, skips - 1);
      if (skips !== 0) continue;
      const index = each.isElsewhere ? this.#lastChanged % this.story.size + 1 : this.#lastChanged;
      this.world.network.schedule.after(each.afterMs ?? 0, () => {
        const host = each.kind === "balancer lost" ? this.#balancer : this.hosts[index];
        if (this.#waiting.delete(each)) this.#disturb(each, host!);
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
      isMidChange: this.trace.commands.length > 0 &&
        host.isChangingSince(this.trace.commands[0]!.startMs),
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
function findDeployed({ old, wanted, after, job }: Trace): Source {
  const source = { ...old, ...job && { backup: { script: job } } };
  for (const { schedule, files } of after!.services) {
    if (includes(files, wanted[schedule])) source[schedule] = wanted[schedule];
  }
  return { ...source, schema: { version: source.app.needs } };
}

function listHalted(schedules: readonly { name: string; state: string }[]): string[] {
  return schedules.filter(({ state }) => state === "halted").map(({ name }) => name);
}

function hasMixedFiles(trace: Trace): boolean {
  const deployed = findDeployed(trace);
  return trace.after!.services.some(({ schedule, files }) => !includes(files, deployed[schedule]));
}
