/**
 * A trial in virtual time: it does things to a `DaemonWorld`, notes what it did as the truth, and gives
 * that to the judge of the drill.
 * @module
 */
import { assert } from "@std/assert";
import { formatDuration } from "../../lib/base/duration.ts";
import { UnreachableError } from "../../lib/base/errors.ts";
import type { DaemonOptions } from "../../lib/daemon/settings.ts";
import { type StatusRecord, statusRecord } from "../../lib/model/views/records/fleet_records.ts";
import type { Allowance } from "../drill/judge/allowances.ts";
import { unsettled } from "../drill/judge/calm.ts";
import {
  emptyEvidence,
  type Episode,
  type Evidence,
  type Notice,
  type Outage,
  type Span,
  type Violation,
} from "../drill/judge/evidence.ts";
import { judge } from "../drill/judge/judge.ts";
import { noticesOf, viewOf } from "../drill/judge/reading.ts";
import { type AlertChange, Alertmanager } from "./simulator/alertmanager.ts";
import { DaemonWorld, notifying, type WorldDaemon } from "./simulator/daemons.ts";

/** How late a notification may be. */
const LAG_MS = 180_000;
/** How long the product has to catch up with the truth, and how often it is asked. */
const PATIENCE_MS = 300_000;
const POLL_MS = 5_000;

/** What a calm demands beyond the judge, given the status of each daemon. Returns what is wrong. */
export type Review = (statuses: readonly StatusRecord[]) => string[];

/** Daemons that share their receivers, by default `ops`. Checks are named `SCHEDULE/CHECK`, and all are critical. */
export class Trial implements Disposable {
  readonly world: DaemonWorld;
  readonly evidence: Evidence = emptyEvidence(LAG_MS);
  /** The daemons that are not forgotten, running or not. */
  readonly members = new Set<WorldDaemon>();
  /** What was done, for people. */
  readonly steps: { readonly atMs: number; readonly text: string }[] = [];
  /** Is called whenever a check runs on a member. A check that it kills the daemon in has no result. */
  onChecked: (daemon: WorldDaemon) => void = () => {};
  /** By each schedule that may have `-alert-after 1`: its longest interval. */
  readonly joinsWithinMs = new Map<string, number>();
  /** The outages that end with `heal`. */
  readonly #disturbances: Span[] = [];
  /** The outages that end with the start of their daemons. */
  readonly #stops: Outage[] = [];
  readonly #quality: DaemonWorld["network"]["quality"];
  readonly #alertmanager: Alertmanager;

  constructor(seed: number, settings: Partial<DaemonOptions> = {}) {
    this.world = new DaemonWorld({ seed, settings: { ...notifying(), ...settings } });
    this.#quality = this.world.network.quality;
    this.#alertmanager = new Alertmanager(this.world);
    for (const { name, kind, repeatMs, perMember } of this.world.settings.receivers!) {
      const reminds = kind !== "alertmanager" && repeatMs > 0 && repeatMs < LAG_MS;
      this.evidence.receivers.push({
        name,
        perMember: perMember !== undefined || kind === "alertmanager",
        getsNoUpdates: kind === "alertmanager",
        ...(reminds && { repeatMs }),
      });
    }
  }

  /** Adds a line to `steps`. */
  note(text: string): void {
    this.steps.push({ atMs: this.world.nowMs, text });
  }

  /** The steps, the repairs and the notifications, one in a line. */
  story(): string[] {
    const { repairs, web } = this.world;
    return [
      ...this.steps,
      ...repairs.map(({ node, check, startMs, endMs }) => ({
        atMs: startMs,
        text: `  ${node} repairs ${check} for ${Math.round(endMs - startMs)} ms`,
      })),
      ...web.notifications.flatMap(({ atMs, sender, receiver, text }) =>
        text.split("\n").map((line) => ({ atMs, text: `  ${sender} to ${receiver}: ${line}` }))
      ),
      ...readChanges(this.#alertmanager.changes).map((
        { atMs, sender, state, kind, about, nodes },
      ) => (
        {
          atMs,
          text: `  ${sender ?? "nobody"} to alertmanager: ${state} ${kind} ${about} ${nodes}`,
        }
      )),
    ].sort((a, b) => a.atMs - b.atMs).map(textOf);
  }

  /** Starts a daemon on a new machine. */
  async join(): Promise<WorldDaemon> {
    const daemon = await this.world.add(undefined, this.#peers());
    daemon.machine.onChecked = (check) => this.#checked(daemon, check);
    daemon.machine.onRepaired = (check) => this.#fixed(daemon, check);
    this.#started(daemon);
    return daemon;
  }

  /** Starts a daemon that does not run. If it was forgotten, it is a member again, and no check fails. */
  async start(daemon: WorldDaemon): Promise<void> {
    if (daemon.host.running) return;
    this.#close(this.#stops.filter(({ node }) => node === daemon.name));
    this.#started(daemon);
    await daemon.start(this.#peers(daemon));
  }

  /** Ends a daemon. Only `shutDown` lets time pass. */
  async end(daemon: WorldDaemon, how: "kill" | "cutPower" | "shutDown"): Promise<void> {
    this.note(`${how} ${daemon.name}`);
    this.stopped(daemon, how === "shutDown" ? "restart" : "down");
    await daemon[how]();
  }

  /** Records that a daemon does not run from now until its start. */
  stopped(daemon: WorldDaemon, kind: "down" | "restart"): void {
    this.#stops.push(this.#outage(daemon, { kind }));
  }

  /** Whether a daemon was killed or has lost its power, and has not been started since. */
  isDown({ name }: WorldDaemon): boolean {
    return this.#stops.some((it) => it.node === name && it.kind === "down" && !("untilMs" in it));
  }

  /** Records an outage from now until the returned function is called. */
  outage(daemon: WorldDaemon, how: Omit<Outage, keyof Episode>): () => void {
    const outage = this.#outage(daemon, how);
    return () => this.#close([outage]);
  }

  /** Records that the receivers accept nothing from now until the returned function is called. */
  refusal(): () => void {
    const span = { fromMs: this.world.nowMs };
    this.evidence.refusals.push(span);
    return () => this.#close([span]);
  }

  /** Runs `gcheck forget` at a daemon, and returns whether that has accepted it. */
  async forget(daemon: WorldDaemon, at: WorldDaemon): Promise<boolean> {
    // It takes effect at once, and the command then waits for the receipts of the members.
    const atMs = this.world.nowMs;
    const { stdout } = await at.gcheck(`forget ${daemon.name}`, { clock: at.host.clock });
    if (stdout === "") return false;
    this.steps.push({ atMs, text: `forget ${daemon.name} at ${at.name}` });
    this.members.delete(daemon);
    daemon.machine.broken.clear();
    const { members, failures, outages } = this.evidence;
    for (const each of failures) {
      if (each.node === daemon.name) each.passedMs = Math.min(each.passedMs ?? each.untilMs!, atMs);
    }
    this.#close(
      [...members, ...failures, ...outages].filter(({ node }) => node === daemon.name),
      atMs,
    );
    return true;
  }

  /** Makes a check fail. If it is `repairable`, it must pass at the next calm. */
  break(daemon: WorldDaemon, check: string, { repairable = false } = {}): void {
    if (daemon.machine.broken.has(nameOf(check))) return;
    this.note(`break ${check} on ${daemon.name}`);
    daemon.break(nameOf(check));
    const joinsWithinMs = this.joinsWithinMs.get(check.split("/")[0]!);
    const failure = { check, critical: true, repairable, joinsWithinMs, passedMs: Infinity };
    this.evidence.failures.push({ ...this.#episode(daemon), ...failure });
  }

  /** Makes a check pass. */
  fix(daemon: WorldDaemon, check: string): void {
    if (!daemon.machine.broken.delete(nameOf(check))) return;
    this.note(`fix ${check} on ${daemon.name}`);
    this.#fixed(daemon, nameOf(check));
  }

  /** Makes a wall clock wrong by so much. */
  setClock(daemon: WorldDaemon, offsetMs: number): void {
    this.note(`set the clock of ${daemon.name} off by ${Math.round(offsetMs / 1_000)} s`);
    daemon.setClock(offsetMs);
  }

  /** Cuts some daemons off from the others. A daemon that joins later reaches both sides. */
  partition(group: readonly WorldDaemon[]): void {
    this.note(`cut off ${group.map(({ name }) => name)}`);
    this.world.partition(group);
    const side = group.map(({ name }) => name);
    for (const each of group) this.#disturbances.push(this.#outage(each, { kind: "cut", side }));
  }

  /** Loses this share of all packets. */
  lose(loss: number): void {
    this.note(`lose ${Math.round(100 * loss)} % of the packets`);
    this.world.network.quality = { ...this.#quality, loss };
    for (const each of this.members) this.#disturbances.push(this.#outage(each, { kind: "cut" }));
  }

  /** Ends partitions and loss. */
  heal(): void {
    if (this.#disturbances.length > 0) this.note("heal");
    this.world.heal();
    this.world.network.quality = this.#quality;
    this.#close(this.#disturbances.splice(0));
  }

  /**
   * Heals the network, and waits until every daemon's status and the receivers agree with the truth,
   * and `review` finds nothing wrong. Rejects if that takes too long.
   */
  async calm(review: Review = () => [], patienceMs = PATIENCE_MS): Promise<void> {
    const { world, evidence } = this;
    this.heal();
    const endMs = world.nowMs + patienceMs;
    // The status is costly to read, so it is not asked before the receivers are right.
    for (let readsStatus = false;;) {
      await world.pass(POLL_MS);
      this.#collect();
      readsStatus ||= world.nowMs >= endMs ||
        unsettled(evidence, { atMs: world.nowMs, views: [] }).length === 0;
      if (!readsStatus) continue;
      const statuses = await this.#statuses();
      const further = review([...statuses.values()]);
      this.#collect();
      const views = Array.from(statuses, ([viewer, status]) => viewOf(viewer, status));
      const calm = { atMs: world.nowMs, views };
      const wrong = [...unsettled(evidence, calm).map(textOf), ...further];
      if (wrong.length === 0) {
        this.note("calm");
        evidence.calms.push(calm);
        // What the trial does next is after the calm.
        return await world.pass(1);
      }
      if (world.nowMs < endMs) continue;
      // What was said before is often the cause.
      assert(false, [...judge(evidence).violations.map(textOf), ...wrong].join("\n"));
    }
  }

  /** Raises an error with all assertions that do not hold. Returns the uses of the allowances. */
  judge(): Record<Allowance, number> {
    this.#collect();
    const { violations, allowed } = judge(this.evidence);
    assert(violations.length === 0, violations.map(textOf).join("\n"));
    return allowed;
  }

  [Symbol.dispose](): void {
    this.world[Symbol.dispose]();
  }

  /** By daemon. Only one that dies or restarts meanwhile may fail to answer. */
  async #statuses(): Promise<Map<string, StatusRecord>> {
    const statuses = new Map<string, StatusRecord>();
    for (const daemon of this.world.running) {
      const { process } = daemon.host;
      try {
        statuses.set(daemon.name, statusRecord(await daemon.status()));
      } catch (error) {
        const isAway = this.evidence.outages.some((each) =>
          each.node === daemon.name && each.kind !== "full" && each.untilMs === undefined
        );
        const hasEnded = daemon.host.process !== process;
        if (!(error instanceof UnreachableError) || (!isAway && !hasEnded)) throw error;
      }
    }
    return statuses;
  }

  /** As with a name in DNS, a daemon's peers are the present members. */
  #peers(self?: WorldDaemon): { peers?: WorldDaemon["peer"][] } {
    const peers = [...this.members].filter((each) => each !== self).map(({ peer }) => peer);
    return peers.length > 0 ? { peers } : {};
  }

  #started(daemon: WorldDaemon): void {
    this.note(`start ${daemon.name}`);
    if (!this.members.has(daemon)) this.evidence.members.push(this.#episode(daemon));
    this.members.add(daemon);
    const { nowMs } = this.world;
    this.evidence.sessions.push({ node: daemon.name, startMs: nowMs, upMs: nowMs });
  }

  #fixed({ name }: WorldDaemon, fixed: string): void {
    const { failures } = this.evidence;
    this.#close(failures.filter(({ node, check }) => node === name && nameOf(check) === fixed));
  }

  #checked(daemon: WorldDaemon, name: string): void {
    this.onChecked(daemon);
    if (!daemon.host.running || daemon.machine.broken.has(name)) return;
    for (const each of this.evidence.failures) {
      if (each.passedMs !== Infinity || each.node !== daemon.name) continue;
      if (nameOf(each.check) === name) each.passedMs = this.world.nowMs;
    }
  }

  #outage(daemon: WorldDaemon, how: Omit<Outage, keyof Episode>): Outage {
    const outage = { ...this.#episode(daemon), ...how };
    this.evidence.outages.push(outage);
    return outage;
  }

  #episode({ name }: WorldDaemon): Episode {
    return { node: name, fromMs: this.world.nowMs };
  }

  #close(episodes: readonly Span[], atMs = this.world.nowMs): void {
    for (const episode of episodes) episode.untilMs ??= atMs;
  }

  /** Copies the notifications and the actions into the evidence. That of a batch is named `batchN`. */
  #collect(): void {
    const { world: { web, repairs }, evidence: { notices, actions, failures } } = this;
    const told = web.notifications.filter(({ test }) => !test).flatMap((each) =>
      noticesOf(each, each.atMs)
    );
    told.push(...readChanges(this.#alertmanager.changes));
    notices.splice(0, Infinity, ...told.sort((a, b) => a.atMs - b.atMs));
    actions.splice(
      0,
      Infinity,
      ...repairs.map(({ check, ...times }) => {
        const name = failures.find((each) => nameOf(each.check) === check)?.check ?? check;
        return {
          ...times,
          kind: check.startsWith("batch") ? "batch" as const : "repair" as const,
          name,
        };
      }),
    );
  }
}

/** What the receiver `alertmanager` was told. A problem lasts there while any of its alerts fires. */
function readChanges(changes: readonly AlertChange[]): Notice[] {
  const firing = new Map<string, number>();
  return changes.flatMap(({ atMs, sender, fires, alert: { labels } }, index): Notice[] => {
    const { alertname = "", schedule, check, node = "" } = labels;
    const kind = alertname.replace("gossipcheck_", "");
    const about = [schedule, check].filter(Boolean).join("/");
    const key = `${kind} ${about} ${node}`;
    const count = (firing.get(key) ?? 0) + (fires ? 1 : -1);
    firing.set(key, count);
    // A change of its labels ends one alert and begins another, in either order.
    const isRelabelled = changes.slice(Math.max(0, index - 50), index + 50).some((other) =>
      other.atMs === atMs && other.fires !== fires &&
      ["alertname", "schedule", "check", "node"].every((it) =>
        other.alert.labels[it] === labels[it]
      )
    );
    if (kind === "test" || (kind === "repair" && !fires)) return [];
    if (kind !== "repair" && (isRelabelled || count !== Number(fires))) return [];
    const notice = { atMs, receiver: "alertmanager", sender, kind, about, nodes: [node] };
    return [{ ...notice, state: fires ? "firing" : "resolved", isExpired: sender === undefined }];
  });
}

/** The `CHECK` of `SCHEDULE/CHECK`. */
function nameOf(check: string): string {
  return check.split("/")[1]!;
}

function timeOf(atMs: number): string {
  return formatDuration(Math.round(atMs / 1_000) * 1_000);
}

function textOf({ atMs, text }: Pick<Violation, "atMs" | "text">): string {
  return `${timeOf(atMs)} ${text}`;
}
