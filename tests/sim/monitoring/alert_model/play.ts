/**
 * Plays a story on the shipped daemons in the simulator, and records its trace.
 * @module
 */
import { HostError } from "../../../../lib/base/errors.ts";
import type { DaemonOptions } from "../../../../lib/daemon/settings.ts";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import type { ScheduleRan } from "../../../../lib/model/views/schedule_model.ts";
import { ALERTMANAGER, Alertmanager } from "../../simulator/alertmanager.ts";
import { check, DaemonWorld, repaired, type WorldDaemon } from "../../simulator/daemons.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";
import { multiplyMember } from "./crowd.ts";
import { addMeasured, findWords, MEASURED_CHECKS } from "./measured.ts";
import { readMessages } from "./reading.ts";
import {
  type Action,
  COMPARED,
  JOB,
  JOB_CHECK,
  type Match,
  MINOR,
  REPAIRED,
  type Silence,
  type Story,
  type Version,
} from "./story.ts";
import { type Fact, type Level, type Receiver, RECEIVERS, type TimedFact } from "./trace.ts";
import type { Trace } from "./trace.ts";

/** A check is a warning if its file has this size. */
const WARNING_BYTES = 50;
/** A sender that was frozen does nothing for this long. */
const REST_MS = 10_000;
const COMPARED_PATH = "/etc/app.conf";
const LEVELS: Readonly<Record<string, Level>> = { warning: 1, fail: 2, error: 2 };

/** Plays a story. `texts` has the notifications for people. */
export async function play(story: Story): Promise<Trace & { texts: [number, string][] }> {
  using player = new Player(story);
  return await player.play();
}

class Player implements Disposable {
  readonly #story: Story;
  readonly #world: DaemonWorld;
  readonly #receivers: readonly Receiver[];
  readonly #facts: TimedFact[] = [];
  /** The members that are not forgotten. */
  readonly #members = new Map<string, WorldDaemon>();
  /** By `NODE CHECK`: the outcomes of the next runs, as in a step. */
  readonly #outcomes = new Map<string, string>();
  /** The checks, as `NODE CHECK`, that are only a warning while they are broken. */
  readonly #mild = new Set<string>();
  /** By the id of each silence that may be in effect: its id in the product. */
  readonly #silences = new Map<number, string>();
  /** The members that do not run, and that the others do not list so yet. */
  readonly #unnoticed = new Set<string>();
  /** By member: when the first sender to notice it has listed it as down. */
  readonly #downMs = new Map<string, number>();
  /** The members whose processes do not run now. */
  readonly #frozen = new Set<string>();
  /** By member: when its rest after a freeze ends. */
  readonly #restedMs = new Map<string, number>();
  /** By member: how long each check of a file takes. */
  readonly #slowMs = new Map<string, number>();
  /** By member: the `match` that it has got while it was down, and reads at its boot. */
  readonly #unread = new Map<string, Match>();
  /** When the last sender gets a new `match`. */
  #rolledOutMs = -Infinity;
  /** The members that a partition cuts off from the others. */
  #cutOff: readonly WorldDaemon[] = [];

  constructor(story: Story) {
    this.#story = story;
    // `per_member` has a bound of 100.
    this.#receivers = [...RECEIVERS, ...story.escalation ? [story.escalation] : []]
      .filter((it) => story.crowd === 1 || !it.perMember || it.isAlertmanager);
    const settings = { notifyWaitMs: story.waitMs, alertLeftAfterMs: story.leftAfterMs };
    this.#world = new DaemonWorld({ seed: story.seed, settings });
  }

  async play(): ReturnType<typeof play> {
    const [story, world] = [this.#story, this.#world];
    const alertmanager = new Alertmanager(world);
    for (const node of story.members) await this.#join(node);
    this.#watchMembership();
    if (story.crowd > 1) multiplyMember(this.#first.daemon.fleet, story.crowd);
    await world.pass(5_000);
    for (const [name, version] of Object.entries(story.schedules)) {
      await this.#define(name, version);
    }
    await world.pass(20_000);
    for (const step of story.steps) {
      await world.pass(step.afterMs);
      await this.#act(step);
    }
    // What still hovers comes to rest.
    for (const [key, runs] of this.#outcomes) this.#outcomes.set(key, runs.replace("*", ""));
    await world.pass(story.restMs);
    const { notifications } = world.web;
    // The model does not know which members share an alert beyond Alertmanager's 5,000.
    const isBeyond = story.crowd > 500 &&
      alertmanager.changes.some((it) => !it.alert.labels["node"]);
    return {
      receivers: this.#receivers.filter(({ isAlertmanager }) => !(isBeyond && isAlertmanager)),
      facts: this.#facts.sort((a, b) => a.atMs - b.atMs),
      messages: readMessages(notifications, isBeyond ? [] : alertmanager.changes, story.crowd),
      endMs: world.nowMs,
      texts: notifications.map((it) => [it.atMs, `${it.sender} to ${it.receiver}: ${it.text}`]),
    };
  }

  [Symbol.dispose](): void {
    this.#world[Symbol.dispose]();
  }

  get #first(): WorldDaemon {
    return this.#world.daemons[0]!;
  }

  #note(fact: Fact, atMs = this.#world.nowMs): void {
    this.#facts.push({ ...fact, atMs });
  }

  /** An action that cannot be taken in the present state is left out. */
  async #act(action: Action): Promise<unknown> {
    const member = "node" in action ? this.#members.get(action.node ?? "") : undefined;
    switch (action.type) {
      case "outcomes":
        this.#outcomes.set(`${action.node} ${action.check.split("/")[1]}`, action.runs);
        return member && this.#advance(member, action.check.split("/")[1]!);
      case "content":
        return member?.machine.files.set(COMPARED_PATH, action.text);
      case "repairs help":
        if (member) member.machine.repairHelps = action.helps;
        return;
      case "slow":
        return this.#slowMs.set(action.node, action.forMs);
      case "freeze":
        return member && this.#isAwake(member) && await this.#freeze(member, action.forMs);
      case "silence":
        return (member || !action.node) && await this.#silence(action);
      case "end silence": {
        const [id, listed] = this.#silences.entries().next().value ?? [];
        if (id === undefined) return;
        this.#silences.delete(id);
        return await this.#gcheck(`silence remove ${listed}`, { type: "silence ended", id });
      }
      case "run job":
        for (const node of action.nodes) this.#members.get(node)?.break(JOB_CHECK);
        return await this.#first.gcheck(`schedule run ${JOB} -retry`);
      case "define":
        return await this.#define(action.schedule, action.version);
      case "pause":
      case "resume":
      case "remove":
        return await this.#gcheck(`schedule ${action.type} ${action.schedule}`, action);
      case "shut down":
      case "crash":
        return member && this.#isAwake(member) && member !== this.#first &&
          this.#cutOff.length === 0 &&
          await this.#stop(member, action.type === "crash");
      case "boot":
        return member && !member.host.running && await this.#boot(member);
      case "forget":
        // Without the only sender that has a new `match`, the others would return to the old one.
        if (this.#world.nowMs <= this.#rolledOutMs) return;
        return member && !member.host.running && await this.#forget(member);
      case "join":
        return !this.#world.daemons.some(({ name }) => name === action.node) &&
          await this.#join(action.node);
      case "partition":
        // The first member must know who is down, because it cannot tell afterwards.
        await this.#world.passUntil(() => this.#unnoticed.size === 0, 120_000, 500);
        this.#cut(action.nodes.flatMap((node) => this.#members.get(node) ?? []));
        return this.#note({ type: "partition", nodes: action.nodes });
      case "heal":
        this.#cut([]);
        return this.#note({ type: "heal" });
      case "match":
        return this.#rollOut(action.match, action.order, action.gapMs);
    }
  }

  #cut(members: readonly WorldDaemon[]): void {
    this.#cutOff = members;
    this.#world.heal();
    this.#world.partition(members);
  }

  /** Runs a command. If it is not refused, the fact holds from its start. */
  async #gcheck(line: string, fact: Fact, file?: object): Promise<string | undefined> {
    const atMs = this.#world.nowMs;
    const { stdout } = await this.#first.gcheck(line, file && { file });
    if (stdout === "" || stdout.includes("unchanged")) return undefined;
    this.#note(fact, atMs);
    return stdout;
  }

  #define(schedule: string, version: Version): Promise<unknown> {
    const { checks, everyMs, isDefault, alertAfter, alertWhen, failWhen } = version;
    if (schedule === JOB) {
      // A story begins on a Wednesday, so the job runs only when it is told to.
      const line =
        `schedule add ${JOB} -file checks.json -job -cron @weekly -drain 6s -arbiters n0`;
      return this.#gcheck(line, { type: "define", schedule, version }, repaired(JOB_CHECK));
    }
    const sizes = { size: `<${2 * WARNING_BYTES}`, warn: { size: `<${WARNING_BYTES}` } };
    const file = checks.map((name) =>
      name === COMPARED
        ? check(name, { path: COMPARED_PATH, same: true })
        : name === MINOR
        ? check(name, { severity: "warning" })
        : (name === REPAIRED ? repaired : check)(name, sizes)
    );
    if (this.#story.steps.some(({ type }) => type === "slow")) {
      for (const fields of file.flatMap(Object.values)) fields.timeout = "40s";
    }
    for (const name of this.#story.isMeasured ? checks : []) {
      if (name in MEASURED_CHECKS) file.push({ [name]: MEASURED_CHECKS[name] });
    }
    const line = `schedule add ${schedule} -file checks.json -every ${everyMs}ms ` +
      "-max-repairs 2" + (isDefault ? "" : ` -alert-after ${alertAfter}`) +
      (alertWhen ? ` -alert-when ${alertWhen}` : "") + (failWhen ? ` -fail-when ${failWhen}` : "");
    return this.#gcheck(line, { type: "define", schedule, version }, Object.assign({}, ...file));
  }

  async #silence(silence: Silence): Promise<void> {
    const { kind, node, check, forMs } = silence;
    // An acknowledgement lists names, and the daemon that takes it does not see the crowd.
    if (kind === "ack" && this.#story.crowd > 1) return;
    const [id, endMs] = [this.#facts.length, this.#world.nowMs + forMs];
    const scope = check ? `${kind.startsWith("silence") ? "-check " : ""}${check}` : "";
    const line = `${kind} ${scope} -nodes ${node ?? ""}* -for ${forMs}ms -comment story`;
    const stdout = await this.#gcheck(line, { type: "silence", id, silence });
    if (stdout === undefined) return;
    this.#silences.set(id, stdout.split(" ")[1]!);
    this.#world.network.schedule.after(endMs - this.#world.nowMs, () => {
      if (this.#silences.delete(id)) this.#note({ type: "silence ended", id }, endMs);
    });
  }

  #settings(node: string, match?: Match): Partial<DaemonOptions> {
    const { senders, repeatMs } = this.#story;
    const receivers = this.#receivers.map((
      { name, level, perMember, isAlertmanager, afterMs },
    ) => ({
      name,
      match,
      ...(afterMs && { after: `${afterMs}ms` }),
      ...isAlertmanager ? { alertmanager: ALERTMANAGER } : {
        webhook: WEBHOOK,
        repeat: `${repeatMs}ms`,
        severity: level === 2 ? "critical" : "warning",
        ...(perMember && { per_member: 20 }),
      },
    }));
    return senders.includes(node) ? { receivers: parseReceivers(JSON.stringify(receivers)) } : {};
  }

  #rollOut(match: Match, order: readonly string[], gapMs: number): void {
    const world = this.#world;
    for (const [index, node] of order.filter((it) => this.#story.senders.includes(it)).entries()) {
      this.#rolledOutMs = world.nowMs + index * gapMs;
      world.network.schedule.after(index * gapMs, () => {
        const member = this.#members.get(node);
        if (member === undefined) return;
        member.settings = this.#settings(node, match);
        if (!this.#isAwake(member)) return void this.#unread.set(node, match);
        this.#reload(member, match);
      });
    }
  }

  /** The other senders learn of a new `match` when this one acts again. */
  #reload(member: WorldDaemon, match: Match): void {
    const atMs = Math.max(this.#world.nowMs, this.#restedMs.get(member.name) ?? 0);
    this.#note({ type: "reloaded", node: member.name, match }, atMs);
    member.reload().catch((error) => this.#world.fail(error));
  }

  async #join(node: string): Promise<void> {
    const member = await this.#world.add(node, this.#settings(node));
    this.#members.set(node, member);
    if (this.#story.isSlow) member.daemon.calls.isSlow = () => true;
    const { machine } = member;
    machine.files.set(COMPARED_PATH, "a");
    if (this.#story.isMeasured) {
      const letterOf = (name: string) =>
        !machine.broken.has(name) ? "p" : this.#mild.has(`${node} ${name}`) ? "w" : "f";
      addMeasured(machine, { letterOf, nowMs: () => this.#world.nowMs });
    }
    const { status } = machine.survey;
    // A real survey gives up on a slow file system, and leaves the check to its probe.
    machine.survey.status = (file, call) =>
      this.#slowMs.get(node) ? Promise.reject(new HostError("timed out")) : status(file, call);
    const fileStatus = machine.fileStatus.bind(machine);
    machine.fileStatus = async (path, call) => {
      const name = path.split("/").at(-1)!;
      const slowMs = this.#slowMs.get(node);
      const pass = (ms: number) =>
        new Promise((done) => this.#world.network.schedule.after(ms, done));
      if (slowMs) await pass(slowMs);
      while (this.#frozen.has(node)) await pass(1_000);
      const isMild = machine.broken.has(name) && this.#mild.has(`${node} ${name}`);
      if (!isMild || name === MINOR) return await fileStatus(path, call);
      return { type: "file", mode: 0o644, userId: 0, groupId: 0, sizeBytes: WARNING_BYTES };
    };
    this.#started(member);
  }

  async #boot(member: WorldDaemon): Promise<void> {
    await this.#noticed(member);
    await member.start();
    this.#started(member);
    const { name: node } = member;
    const match = this.#unread.get(node);
    if (this.#unread.delete(node)) this.#note({ type: "reloaded", node, match: match! });
  }

  async #forget(member: WorldDaemon): Promise<void> {
    const { name: node } = member;
    await this.#noticed(member);
    if (await this.#gcheck(`forget ${node}`, { type: "forgotten", node })) {
      this.#members.delete(node);
    }
  }

  #started(member: WorldDaemon): void {
    const { name: node, daemon: { events, drains, fleet } } = member;
    this.#note({ type: "started", node });
    // A sender that starts lists a former member as down until it has heard of it.
    for (const name of this.#story.senders.includes(node) ? this.#unnoticed : []) {
      if (!this.#downMs.has(name)) this.#downMs.set(name, this.#world.nowMs);
    }
    drains.onChange((name) => {
      const { isChanging = false, failure } = drains.status(node) ?? {};
      if (name === node) {
        this.#note({ type: "drain", node, isChanging, hasFailed: Boolean(failure) });
      }
    });
    events.on("member_changed", ({ name }) => {
      const isNews = this.#story.senders.includes(node) && fleet.downForMs(name) === 0;
      if (isNews && !this.#downMs.has(name)) this.#downMs.set(name, this.#world.nowMs);
    });
    events.on("schedule_ran", (run) => this.#ran(member, run));
    events.on("repair_ended", ({ schedule, check }) => {
      this.#note({ type: "repair", node, check: `${schedule}/${check}` });
    });
  }

  #isAwake({ name, host }: WorldDaemon): boolean {
    return host.running && !this.#frozen.has(name);
  }

  async #freeze(member: WorldDaemon, forMs: number): Promise<void> {
    const [{ name: node }, world] = [member, this.#world];
    // A member that has just booted must have joined, or nobody would miss it.
    await world.pass(5_000);
    await this.#noteStop(member);
    this.#frozen.add(node);
    member.host.pause(forMs);
    world.network.schedule.after(forMs + 1, () => {
      this.#frozen.delete(node);
      this.#restedMs.set(node, world.nowMs + REST_MS);
      this.#note({ type: "started", node });
      const match = this.#unread.get(node);
      if (this.#unread.delete(node)) this.#reload(member, match!);
    });
  }

  /** A crash is a shutdown that no member hears of. So it loses nothing that a disk should have. */
  async #stop(member: WorldDaemon, isCrash: boolean): Promise<void> {
    await this.#noteStop(member);
    if (isCrash) this.#world.partition([member]);
    await member.shutDown();
    this.#world.heal();
  }

  /** Waits for a quiet moment, and notes that a member stops then. */
  async #noteStop(member: WorldDaemon): Promise<void> {
    const world = this.#world;
    // A daemon that ends as it sends or repairs is a fault, for the crossed simulation.
    const isBusy = () =>
      world.nowMs - (world.web.requests.at(-1)?.atMs ?? 0) < 300 ||
      member.daemon.drains.status(member.name)?.isChanging ||
      member.machine.repairs.some(({ endMs }) => endMs > world.nowMs - 1_000);
    await world.passUntil(() => !isBusy(), 60_000);
    this.#note({ type: "stopped", node: member.name });
    this.#unnoticed.add(member.name);
    this.#downMs.delete(member.name);
  }

  /** To detect a failure is the work of the membership, so its time is a fact of the story. */
  #watchMembership(): void {
    const { events, fleet } = this.#first.daemon;
    events.on("member_changed", async ({ name: node }) => {
      if (!this.#unnoticed.has(node)) return;
      const { state } = (await fleet.status()).members.find(({ name }) => name === node) ?? {};
      if (state !== "failed" && state !== "left") return;
      if (this.#unnoticed.delete(node)) this.#note({ type: state, node }, this.#downMs.get(node));
    });
  }

  #noticed({ name }: WorldDaemon): Promise<void> {
    return this.#world.passUntil(() => !this.#unnoticed.has(name), 120_000, 500);
  }

  #ran(
    member: WorldDaemon,
    { schedule, version, results, held, pending, repeated, due, durationMs }: ScheduleRan,
  ): void {
    const decided = results.filter(({ check }) => !pending?.has(check) && !repeated?.has(check));
    const outcomes = Object.fromEntries(decided.map(({ check, outcome, compared }) => [check, {
      content: compared,
      level: LEVELS[outcome.status] ?? 0,
      isDue: due?.has(check),
      words: findWords(outcome.reason),
      held: held.find((each) => each.check === check)?.why,
    }]));
    const slow = this.#slowMs.has(member.name) && { slowMs: durationMs };
    const startMs = this.#world.nowMs - durationMs;
    const latest = this.#first.daemon.schedules.list().find(({ name }) => name === schedule);
    const outdated = latest?.version.hash !== version.hash && { isOutdated: true as const };
    const run = { node: member.name, schedule, outcomes, startMs, ...slow, ...outdated };
    this.#note({ type: "run", ...run });
    for (const { check } of decided) this.#advance(member, check);
  }

  /** Prepares the machine for the next run of a check. */
  #advance(member: WorldDaemon, check: string): void {
    const key = `${member.name} ${check}`;
    const runs = this.#outcomes.get(key);
    if (!runs) return;
    const [next, rest] = [runs[0]!, runs.slice(1)];
    this.#outcomes.set(key, rest.endsWith("*") ? `${rest.slice(0, -1)}${next}*` : rest);
    member[next === "p" ? "fix" : "break"](check);
    this.#mild[next === "w" ? "add" : "delete"](key);
  }
}
