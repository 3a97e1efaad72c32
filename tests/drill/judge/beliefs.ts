/**
 * What a person believes who has read all notifications of one receiver.
 * @module
 */
import type { Notice } from "./evidence.ts";

/** What an alert is about. */
export type Subject = Pick<Notice, "kind" | "about">;

/** The kinds of alerts which say that a member has failed or was shut down. */
export const DOWN_KINDS: readonly string[] = ["member_failed", "member_left"];

/** A subject for people: `check base/motd`, `member_failed`. */
export function subjectText({ kind, about }: Subject): string {
  return `${kind} ${about}`.trim();
}

/** Whether a notice says that its alert or its check flaps. */
export function saysFlapping({ state, namesFlapping }: Notice): boolean {
  return state === "flapping" || namesFlapping === true;
}

/** One alert. */
export interface Belief extends Subject {
  /** By each member that was named since its last recovery: the last notice that named it. */
  readonly named: Map<string, Notice>;
  /** When the first notice since its last end came. */
  startMs: number;
  /** When its last notice came. */
  lastMs: number;
  /** Whether a notice since its start has said that it flaps, so that its recovery may wait. */
  isFlapping?: boolean;
}

/** The alerts of one receiver. */
export class Beliefs {
  readonly #alerts = new Map<string, Belief>();

  /** Reads the next notice. */
  add(notice: Notice): void {
    const { kind, about, state, nodes, atMs } = notice;
    const belief: Belief = this.get(notice) ??
      { kind, about, named: new Map(), startMs: atMs, lastMs: atMs };
    this.#alerts.set(subjectText(notice), belief);
    belief.lastMs = atMs;
    if (belief.named.size === 0) belief.startMs = atMs;
    if (state !== "resolved") { for (const node of nodes) belief.named.set(node, notice); }
    else for (const [node] of this.endedBy(notice)) belief.named.delete(node);
    belief.isFlapping = belief.named.size > 0 &&
      (belief.isFlapping === true || saysFlapping(notice));
  }

  /** The members whose alert a recovery would end, each with the last notice that named it. */
  endedBy(recovery: Notice): [string, Notice][] {
    return [...this.get(recovery)?.named ?? []].filter(([node]) =>
      recovery.nodes.length === 0 || recovery.nodes.includes(node)
    );
  }

  /** The alert about a subject, open or not. */
  get(subject: Subject): Belief | undefined {
    return this.#alerts.get(subjectText(subject));
  }

  /** The alerts that name a member and have not ended. Repairs have no end. */
  get open(): Belief[] {
    return [...this.#alerts.values()].filter(({ kind, named }) =>
      named.size > 0 && kind !== "repair"
    );
  }
}
