/**
 * Plays a story on whole daemons, through `gcheck` and HTTP, and records what happens.
 * @module
 */
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
// A daemon with `http` loads this at its start, which must take no real time.
import "../../../../lib/daemon/http.ts";
import { DaemonWorld, notifying, repaired, type WorldDaemon } from "../../simulator/daemons.ts";
import { WALL_START_MS } from "../../simulator/host.ts";
import type { CommandResult } from "../../simulator/gcheck.ts";
import { checkFacts, isCalm } from "./checker.ts";
import { DISTURBANCES } from "./disturbances.ts";
import { FIRST_VERSIONS, makeRole, SHOP_CHECKS, ShopHost } from "./shop.ts";
import type { Change, Disturbance, Moment, Round, Story } from "./story.ts";
import { EVERY_MS, type Fact, listVersions, type Versions } from "./trace.ts";
import { roleFlags } from "../../../support/role_flags.ts";

const SETTINGS = {
  notifyWaitMs: 4_000,
  encryptionKey: new Uint8Array(32).fill(1).toBase64(),
  http: { hostname: "127.0.0.1", port: 3507 },
};
const { receivers } = notifying();
const TARGET = "-target role=web";
const STEP_MS = 1_000;
const OPERATOR_REACTION_MS = 30_000;
/** A round ends this long after its last disturbance, calm or not. The longer time covers a lease. */
const PATIENCE_MS = { plain: 120_000, disturbed: 420_000 };
/** A calm must last for this long, so that a member that would try a bad change again does so. */
const CALM_MS = 1.5 * EVERY_MS;
/** What a token below `admin` and one with it are asked at the end of a story. */
const QUESTIONS = ["status -v -output json", "history -v -output json", "history -diff"];

/** Plays a story. Rejects if a daemon throws. */
export async function play(story: Story): Promise<readonly Fact[]> {
  using world = new DaemonWorld({ seed: story.seed, settings: SETTINGS });
  const player = new Player(story, world);
  await player.setUp();
  for (const round of story.rounds) if (!player.hasFailed) await player.play(round);
  await player.collectTexts();
  return player.facts;
}

/** The operator of a story, and its recorder. */
export class Player {
  readonly facts: Fact[] = [];
  /** What the operator has sent last. */
  wanted: Versions = FIRST_VERSIONS;
  readonly #hosts: ShopHost[] = [];
  /** The commands that are due. Time passes in them. */
  readonly #commands: (() => unknown)[] = [];
  readonly #recorded = new Map<string, string>();
  #round: Round | undefined;
  /** The disturbances of the round whose moment has not come. */
  #waiting: readonly Disturbance[] = [];
  /** The number of those whose moment has come, and that are not over. */
  #lasting = 0;
  #number = 0;
  #token: unknown;

  constructor(readonly story: Story, readonly world: DaemonWorld) {}

  /** Whether an assertion is broken already, so that the story can end. */
  get hasFailed(): boolean {
    return checkFacts(this.facts).violations.length > 0;
  }

  /** Senders cost much time, so there are only so many that one is always up. */
  async setUp(): Promise<void> {
    const { story, world } = this;
    for (let index = 0; index < story.size; index++) {
      const sending = !story.hasOutsider && index < 2 && { receivers };
      const member = await world.add(undefined, { tags: new Map([["role", "web"]]), ...sending });
      this.#watch(new ShopHost(member, world, story));
      member.break("release");
      member.machine.repairMs = () => 8_000;
    }
    if (story.hasOutsider) await world.add("outsider", { receivers });
    world.web.onNotified = () => this.#recordNotification();
    await world.pass(4_000);
    const created = await this.gcheck(`token create reader ${roleFlags(story.role ?? "view")}`);
    this.#token = parseNamedToken(created.stdout.trim());
    await this.#setSecret();
    if (!story.isNew) await this.#sendSchedule();
    if (story.hasAcceptedFinding) await this.gcheck("accept shop/release -for 180d -comment known");
    const kinds = story.rounds.flatMap(({ disturbances = [] }) =>
      disturbances.map((it) => it.kind)
    );
    if (kinds.includes("other schedule")) {
      const flags = `${TARGET} -every 10s -max-repairing 1 -drain 2s`;
      await world.daemons[0]!.addSchedule("base", flags, repaired("motd"));
    }
    await world.pass(3_000);
    await this.#sampleHealth();
  }

  async play(round: Round): Promise<void> {
    const { world } = this;
    this.#round = round;
    this.#waiting = round.disturbances ?? [];
    this.#record({ type: "round" });
    await (round.isRetry ? this.#retry() : this.#send(round));
    this.#reach("sent", this.#hosts[0]!);
    let quietSinceMs = world.nowMs;
    let calmSinceMs = world.nowMs;
    const patienceMs =
      PATIENCE_MS[this.#waiting.length > 0 || this.#lasting ? "disturbed" : "plain"];
    for (let step = 1; world.nowMs - calmSinceMs < CALM_MS; step++) {
      if (world.nowMs - quietSinceMs > patienceMs) break;
      if (step % 30 === 0 && this.hasFailed) return;
      await world.pass(STEP_MS);
      const wasDisturbed = this.#lasting > 0;
      while (this.#commands.length > 0) await this.#commands.shift()!();
      if (wasDisturbed) {
        quietSinceMs = world.nowMs;
        calmSinceMs = quietSinceMs;
      } else if (!isCalm(this.facts, world.nowMs)) calmSinceMs = world.nowMs;
    }
    this.#waiting = [];
    this.#record({ type: "calm" });
    await this.#ask(QUESTIONS[0]!, this.#token);
  }

  async collectTexts(): Promise<void> {
    for (const line of QUESTIONS.slice(1)) await this.#ask(line, this.#token);
    await this.#ask(QUESTIONS.at(-1)!, undefined);
    for (const member of this.world.daemons) {
      const { name: source, logged, audit, secretFiles } = member;
      const text = JSON.stringify([logged, audit]);
      this.#record({ type: "text", place: "log", source, text });
      if (source !== "outsider") continue;
      const stored = member.dumpState() + [...secretFiles.values()].join();
      this.#record({ type: "text", place: "outsider", source, text: stored });
    }
  }

  /** Runs a command as `admin`, through a member that no disturbance has struck if there is one. */
  async gcheck(line: string, options: object = {}): Promise<CommandResult> {
    const result = await this.#chooseMember().gcheck(line, options);
    const text = result.stdout + result.stderr;
    if (result.status === 2) throw new Error(`gcheck ${line}: ${text}`);
    this.#record({ type: "text", place: "admin reply", source: line, text });
    return result;
  }

  /** Replaces the file of the round by a good one. */
  correct(): Promise<void> {
    return this.#send({ part: this.#round!.part, effect: "fine" });
  }

  /** A number that no version has yet. */
  nextNumber(): number {
    return ++this.#number;
  }

  async #send({ part, effect }: Change): Promise<void> {
    const number = this.nextNumber();
    const renew = (each: string, word: string) => (
      { [each]: this.wanted[each].replace(/\d+-\w+$/, `${number}-${word}`) }
    );
    const second = part !== "key" && renew(part === "conf" ? "private" : "conf", "fine");
    this.wanted = { ...this.wanted, ...second, ...renew(part, effect) };
    await (part === "key" ? this.#setSecret() : this.#sendSchedule());
  }

  async #retry(): Promise<void> {
    this.#record({ type: "retry" });
    await this.gcheck("schedule run shop -retry");
  }

  #setSecret(): Promise<void> {
    const bytes = new TextEncoder().encode(this.wanted.key);
    const context = { readInput: () => Promise.resolve({ bytes }) };
    return this.#insist(`secret set db ${TARGET}`, { context });
  }

  #sendSchedule(): Promise<void> {
    const flags = `${TARGET} -every ${EVERY_MS / 1_000}s -max-repairing 1 -max-repairs 100` +
      (this.story.drains ? " -drain 2s" : "");
    const file = makeRole(this.story, this.wanted);
    return this.#insist(`schedule add shop -file role.json ${flags}`, { file });
  }

  /** Allowance "refused command": during a fault, the operator repeats a command until a member accepts it. */
  async #insist(line: string, options: object): Promise<void> {
    this.#record({ type: "wanted", files: this.wanted });
    const { stdout, stderr } = await this.gcheck(line, options);
    if (/version \d/.test(stdout)) return;
    if (this.#lasting === 0) throw new Error(`gcheck ${line}: ${stdout}${stderr}`);
    this.#lasting++;
    this.world.network.schedule.after(EVERY_MS, () =>
      this.#commands.push(async () => {
        this.#lasting--;
        await this.#insist(line, options);
      }));
  }

  async #ask(line: string, token: unknown): Promise<void> {
    const { stdout, stderr } = await this.#chooseMember().gcheck(line, token ? { token } : {});
    const place = token ? "reply" : "admin reply";
    this.#record({ type: "text", place, source: line, text: stdout + stderr });
  }

  #chooseMember(): WorldDaemon {
    const isStruck = ({ name }: WorldDaemon) =>
      this.facts.some((it) =>
        it.type === "disturbance" && it.node === name && it.endMs === Infinity
      );
    const { running } = this.world;
    return running.findLast((each) => !isStruck(each)) ?? running[0]!;
  }

  #reach(moment: Moment, first: ShopHost): void {
    const due = this.#waiting.filter(({ at }) => at === moment);
    this.#waiting = this.#waiting.filter(({ at }) => at !== moment);
    for (const each of due) {
      const index = this.#hosts.indexOf(first) + Number(each.isElsewhere ?? false);
      const host = this.#hosts[index % this.#hosts.length]!;
      this.#lasting++;
      this.world.network.schedule.after(each.afterMs ?? 0, () => this.#disturb(each, host));
    }
  }

  #disturb({ kind, forMs = 25_000 }: Disturbance, host: ShopHost): void {
    const { begin, command, end } = DISTURBANCES[kind];
    const fact = this.#record({
      type: "disturbance",
      node: host.member.name,
      kind,
      endMs: Infinity,
    });
    const finish = async () => {
      await end?.(host, this);
      fact.endMs = this.world.nowMs;
      this.#lasting--;
    };
    begin?.(host, this);
    this.#commands.push(async () => {
      await command?.(host, this, forMs);
      if (end === undefined) return await finish();
      this.world.network.schedule.after(forMs, () => this.#commands.push(finish));
    });
  }

  #watch(host: ShopHost): void {
    const { member, member: { name: node } } = host;
    this.#hosts.push(host);
    host.onMoment = (moment) => this.#reach(moment, host);
    // Allowance "hidden fault": it looks like a bad change, so the member blocks the change, and alerts.
    host.onHiddenFault = () => {
      this.#lasting++;
      this.world.network.schedule.after(
        OPERATOR_REACTION_MS,
        () =>
          this.#commands.push(async () => {
            await this.#retry();
            this.#lasting--;
          }),
      );
    };
    host.onPrinted = () => this.#record({ type: "printed secrets", node });
    host.onCrash = () => this.#record({ type: "crash", node });
    host.onChange = (isByHand) => {
      const { state } = host;
      const text = [listVersions(state.files), listVersions(state.loaded), state.hasCompanions]
        .join();
      if (this.#isNews(`host ${node}`, text)) {
        this.#record({ type: "host", node, isByHand, ...state });
      }
    };
    // A batch may reach a member long after its command has ended, as after a partition.
    member.audit.push = (entry) => {
      if (entry.event === "action_started" && entry.batch && !entry.schedule) {
        this.#record({
          type: "disturbance",
          node,
          kind: "batch",
          endMs: this.world.nowMs + STEP_MS,
        });
      }
      return Array.prototype.push.call(member.audit, entry);
    };
    member.runs.push = ({ schedule, results, atMs, pending }) => {
      if (schedule !== "shop") return 0;
      const failures = results.filter(({ check, outcome }) =>
        SHOP_CHECKS.includes(check) &&
        (pending?.has(check) || !["pass", "repaired"].includes(outcome.status))
      ).map(({ check, outcome, action }) =>
        `${check}: ${outcome.reason ?? outcome.status}${
          action?.end.reason ? ` [${action.end.reason}]` : ""
        }`
      );
      const startMs = this.world.nowMs - (member.host.clock.wallMs() - atMs);
      this.#record({ type: "run", node, startMs, failures });
      return 0;
    };
  }

  async #sampleHealth(): Promise<void> {
    for (const { member } of this.#hosts) {
      const isUp = async (path: string) => (await member.http(path)).ok;
      const state = !member.host.running
        ? "down"
        : await isUp("/healthz/shop")
        ? "healthy"
        : await isUp("/readyz")
        ? "unhealthy"
        : "drained";
      const node = member.name;
      if (this.#isNews(`health ${node}`, state)) this.#record({ type: "health", node, state });
    }
    this.world.operator.after(2 * STEP_MS, () => void this.#sampleHealth());
  }

  #recordNotification(): void {
    const { web } = this.world;
    const { alerts, text, sender } = web.notifications.at(-1)!;
    const { body } = web.requests.at(-1)!;
    this.#record({ type: "text", place: "notification", source: sender, text: body });
    for (const { kind, schedule, check, state, severity, reasons, over, started_at } of alerts) {
      const subject = [kind, schedule, check].filter(Boolean).join(" ");
      const isCritical = severity === "critical";
      const nodes = reasons.flatMap((each) => each.nodes).flatMap(listHosts);
      const pastSinceMs = over ? Date.parse(started_at!) - WALL_START_MS : undefined;
      this.#record({ type: "alert", subject, state, isCritical, pastSinceMs, nodes, text });
    }
  }

  #isNews(key: string, value: string): boolean {
    return this.#recorded.get(key) !== value && !!this.#recorded.set(key, value);
  }

  #record<T extends object>(fact: T): T {
    this.facts.push(Object.assign(fact, { atMs: this.world.nowMs }) as Fact);
    return fact;
  }
}

/** The hosts of a folded name in an alert, such as `n[0-2]` or `n1x`. */
function listHosts(folded: string): string[] {
  const ranges = [...folded.matchAll(/(\d)(?:-(\d))?/g)];
  if (ranges.length === 0) return [folded];
  return ranges.flatMap(([, first, last = first]) =>
    Array.from({ length: Number(last) - Number(first) + 1 }, (_, at) => `n${Number(first) + at}`)
  );
}
