/**
 * What an operator knows of the holds that commands have asked for. Amid faults a command may take
 * effect on some members, late, or never. So a hold is possible from the start of its command until
 * its deadline, until all members have confirmed its end, or until no status shows it.
 * @module
 */
import type { StatusRecord } from "../../../../lib/model/views/records/fleet_records.ts";
import type { Effect, Hold } from "../../../drill/judge/evidence.ts";
import type { Trial } from "../../trial.ts";

/** What a command asks for. */
export interface Request {
  /** By which later commands find it, such as `pause` or the comment of a silence. */
  readonly key: string;
  readonly nodes: readonly string[];
  readonly scope: string;
  readonly effects: readonly Effect[];
  /** When it has ended at the latest. */
  readonly deadlineMs?: number;
  /** Whether a status shows it as in force on a member, or as yet to come. */
  isShown(status: StatusRecord, node: string): boolean;
}

interface Entry {
  readonly request: Request;
  readonly hold: Hold;
}

/** The holds of one trial. */
export class Holds {
  readonly #trial: Trial;
  /** Those that may be in force, or come into force. */
  #entries: Entry[] = [];

  constructor(trial: Trial) {
    this.#trial = trial;
  }

  /** Call before the command. */
  open(request: Request): void {
    const { nodes, scope, effects, deadlineMs } = request;
    for (const node of nodes) {
      const hold = { node, scope, effects, fromMs: this.#nowMs, untilMs: deadlineMs ?? Infinity };
      this.#trial.evidence.holds.push(hold);
      this.#entries.push({ request, hold });
    }
  }

  /** Call when all members have confirmed a hold, which lasts at least until `untilMs`. */
  confirm(key: string, untilMs = Infinity): void {
    for (const { hold } of this.#with(key)) hold.confirmed ??= { fromMs: this.#nowMs, untilMs };
  }

  /** Call before a command that may end holds. */
  doubt(key: string): void {
    for (const { hold: { confirmed } } of this.#with(key)) {
      if (confirmed) confirmed.untilMs = Math.min(confirmed.untilMs!, this.#nowMs);
    }
  }

  /** Call when all members have confirmed the end of holds. */
  close(key: string): void {
    const closed = this.#with(key);
    for (const { hold } of closed) hold.untilMs = Math.min(hold.untilMs!, this.#nowMs);
    this.#entries = this.#entries.filter((each) => !closed.includes(each));
  }

  /** Ends the holds that no status shows, until `reopen`. */
  review(statuses: readonly StatusRecord[]): void {
    for (const { request, hold } of this.#entries) {
      const isShown = statuses.some((status) => request.isShown(status, hold.node));
      hold.untilMs = Math.min(request.deadlineMs ?? Infinity, isShown ? Infinity : this.#nowMs);
    }
  }

  /**
   * Call after a calm. A member with a lasting fault may have kept a change to itself; without one,
   * only a drain can still begin.
   */
  reopen({ hasLastingFault }: { hasLastingFault: boolean }): void {
    this.#entries = this.#entries.filter(({ hold }) =>
      hasLastingFault || hold.untilMs! > this.#nowMs || hold.effects.includes("drains")
    );
    for (const { request, hold } of this.#entries) hold.untilMs = request.deadlineMs ?? Infinity;
  }

  /** The entries whose key is this one, or begins with it and a space. */
  #with(key: string): Entry[] {
    return this.#entries.filter(({ request }) => `${request.key} `.startsWith(`${key} `));
  }

  get #nowMs(): number {
    return this.#trial.world.nowMs;
  }
}
