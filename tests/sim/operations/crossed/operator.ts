/**
 * An operator who runs `gcheck` against any member, and notes which holds may follow from that.
 * @module
 */
import type { StatusRecord } from "../../../../lib/model/views/records/fleet_records.ts";
import type { Effect } from "../../../drill/judge/evidence.ts";
import type { WorldDaemon } from "../../simulator/daemons.ts";
import type { CommandParts, CommandResult } from "../../simulator/gcheck.ts";
import type { SeededRandom } from "../../simulator/time.ts";
import type { Fleet } from "./fleet.ts";
import { Holds } from "./holds.ts";
import { MarkedSecrets } from "./secrets.ts";

/** Of a command: longer than a daemon waits for the receipts of the members. */
const TIMEOUT_MS = 12_000;
/** The exit codes of bad usage, and of a daemon that does not answer. */
const NOTHING_SENT = [2, 4];
const UNRUN: readonly Effect[] = ["alerts", "reminders", "repairs", "results"];

/** A silence of any kind. */
export interface Silence {
  /** The command without `-nodes`, `-for` and `-comment`. */
  readonly line: string;
  /** Absent for all members. */
  readonly member?: WorldDaemon | undefined;
  readonly scope: string;
  readonly effects: readonly Effect[];
  /** The time until it begins. */
  readonly delayMs?: number;
}

/** The operator of one trial. */
export class Operator {
  readonly fleet: Fleet;
  readonly random: SeededRandom;
  readonly holds: Holds;
  readonly secrets: MarkedSecrets = new MarkedSecrets(this);
  /** Is called with the words of each command that a daemon has taken. */
  onCommand: (words: readonly string[]) => void = () => {};
  #serial = 0;

  constructor(fleet: Fleet) {
    this.fleet = fleet;
    this.random = fleet.world.random;
    this.holds = new Holds(fleet);
  }

  /** Any member that is not forgotten. */
  member(): WorldDaemon {
    return this.random.pick([...this.fleet.members]);
  }

  /** A name that nothing else has. */
  newName(prefix: string): string {
    return `${prefix}${++this.#serial}`;
  }

  /** Runs a command, by default against any daemon that runs. */
  async gcheck(
    line: string,
    { at, ...files }: Partial<Pick<CommandParts, "file" | "input" | "context">> & {
      at?: WorldDaemon;
    } = {},
  ): Promise<CommandResult> {
    const { fleet } = this;
    await fleet.world.passUntil(() => fleet.world.running.length > 0, 60_000);
    at ??= this.random.pick(fleet.world.running);
    fleet.note(`gcheck ${line} at ${at.name}`);
    const result = await at.gcheck(`-timeout ${TIMEOUT_MS}ms ${line}`, files);
    const { status, stderr } = result;
    if (status !== 0) fleet.note(`  status ${status} ${stderr.trim().split("\n").at(-1)}`);
    if (!NOTHING_SENT.includes(status)) this.onCommand(line.split(" "));
    return result;
  }

  /** Adds a silence that ends within the trial, or outlasts it. */
  async silence({ line, member, scope, effects, delayMs = 0 }: Silence): Promise<void> {
    const { world } = this.fleet;
    const comment = this.newName("hold");
    const forMs = this.random.pick([20_000, 60_000, 3_600_000, 3_600_000]);
    const endMs = world.nowMs + delayMs + forMs;
    const isMaintenance = line.startsWith("maintenance");
    const key = isMaintenance ? `maintenance ${member!.name} ${comment}` : comment;
    this.holds.open({
      key,
      nodes: member ? [member.name] : this.#names(),
      scope,
      effects,
      deadlineMs: endMs + TIMEOUT_MS,
      isShown: ({ silences = [] }) => silences.some((each) => each.comment === comment),
    });
    const flags = `-nodes ${member?.name ?? "*"} -for ${forMs}ms -comment ${comment}`;
    const { status } = await this.gcheck(`${line} ${flags}${delayMs ? ` -from ${delayMs}ms` : ""}`);
    if (status === 0 && delayMs === 0) this.holds.confirm(key, endMs - 1_000);
  }

  /** Runs a command that ends holds. Resolves to whether all members have confirmed it. */
  async release(key: string, line: string, at?: WorldDaemon): Promise<boolean> {
    this.holds.doubt(key);
    const { status, stderr } = await this.gcheck(line, at && { at });
    // A warning says that the daemon knows of no such hold.
    const isConfirmed = status === 0 && stderr === "";
    if (isConfirmed) this.holds.close(key);
    return isConfirmed;
  }

  /** Notes that the schedule `web` may be paused. */
  mayPause(): void {
    const isShown = (status: StatusRecord) => webOf(status)?.state === "paused";
    this.holds.open({ key: "pause", nodes: this.#names(), scope: "web", effects: UNRUN, isShown });
  }

  /** Notes that `web`, or a check of it, may no longer apply to some members; by default to all. */
  mayRemove(key: string, scope: string, nodes: readonly string[] = this.#names()): void {
    const check = scope.split("/")[1];
    const isShown = (status: StatusRecord, node: string) => {
      const web = webOf(status);
      const checks = web?.staged_nodes?.includes(node) ? web.staged_checks : web?.checks;
      const member = status.nodes.find((each) => each.node === node);
      return !member?.schedules.includes("web") ||
        (check !== undefined && !checks?.some(({ name }) => name === check));
    };
    this.holds.open({ key, nodes, scope, effects: [...UNRUN, "removes"], isShown });
  }

  /** Notes that a roll-out may drain members. */
  mayDrain(nodes: readonly string[] = this.#names()): void {
    const isShown = (status: StatusRecord, node: string) =>
      status.nodes.some((each) => each.node === node && each.drain !== undefined);
    this.holds.open({ key: "drain", nodes, scope: "", effects: ["repairs", "drains"], isShown });
  }

  #names(): string[] {
    return this.fleet.world.daemons.map(({ name }) => name);
  }
}

function webOf({ schedules }: StatusRecord): StatusRecord["schedules"][number] | undefined {
  return schedules.find(({ name }) => name === "web");
}
