/**
 * What the model is given: what happened in a story, and what the receivers got. Times are those of the
 * simulated world.
 * @module
 */
import type { Match, Silence, Version } from "./story.ts";

/** How bad an outcome or an incident is: 0 is a success, 1 a warning and 2 critical. */
export type Level = 0 | 1 | 2;

/** One check in a run. */
export interface Outcome {
  readonly level: Level;
  /** Of a check with `same`: what it has found. */
  readonly content?: string | undefined;
  /** The words of the line that a `log` check has found. */
  readonly words?: string | undefined;
  /** Whether it waits for its turn in a job. */
  readonly isDue?: boolean | undefined;
  /** Why it was not repaired. */
  readonly held?: string | undefined;
}

/** Something that has happened in the fleet. */
export type Fact =
  /** `outcomes` has the checks that the run has decided. `slowMs` is its duration, if its checks are slow. */
  | {
    type: "run";
    node: string;
    schedule: string;
    outcomes: Record<string, Outcome>;
    startMs: number;
    slowMs?: number;
    /** Set if a member that has just booted has run the version from before its outage. */
    isOutdated?: true;
  }
  | { type: "repair"; node: string; check: string }
  /** The drain of a member has changed. */
  | { type: "drain"; node: string; isChanging: boolean; hasFailed: boolean }
  | { type: "silence"; id: number; silence: Silence }
  | { type: "silence ended"; id: number }
  | { type: "define"; schedule: string; version: Version }
  | { type: "pause" | "resume" | "remove"; schedule: string }
  /** Its daemon has started, or was frozen and runs again. */
  | { type: "started"; node: string }
  /** `stopped`: its daemon has ended or is frozen. `failed`, `left`: the others list it so. */
  | { type: "stopped" | "failed" | "left" | "forgotten"; node: string }
  | { type: "partition"; nodes: readonly string[] }
  | { type: "heal" }
  | { type: "reloaded"; node: string; match: Match };

/** A fact with its time. */
export type TimedFact = Fact & { readonly atMs: number };

/** One alert in a notification, or a change of what fires in Alertmanager. */
export interface Message {
  readonly atMs: number;
  readonly receiver: string;
  readonly sender?: string | undefined;
  /** The kind, and then `SCHEDULE/CHECK` or `SCHEDULE` if it has them: `check base/disk`. */
  readonly subject: string;
  /** The member, if the alert is about it alone. */
  readonly node?: string | undefined;
  readonly state: "firing" | "update" | "flapping" | "reminder" | "resolved";
  readonly level: Level;
  /** The members that it names as having the problem. */
  readonly nodes: readonly string[];
  /** The members that it names in the past tense. */
  readonly past: readonly string[];
  /** Whether it says that the check flaps on one of them. */
  readonly flaps?: boolean | undefined;
  /** Of `resolved`: whether it says that it is no recovery. */
  readonly isEnded: boolean;
  /** Of `resolved`: the members that it names or only counts, and whether it accounts for all others. */
  readonly end?: { nodes: readonly string[]; count: number; hasOthers: boolean } | undefined;
  /** When it says that the alert began and ended, and how long the longest of `past` lasted. */
  readonly startedMs?: number | undefined;
  readonly endedMs?: number | undefined;
  readonly lastedMs?: number | undefined;
}

/** Whether a message names a member, in any tense. */
export function names({ nodes, past }: Message, node: string): boolean {
  return nodes.includes(node) || past.includes(node);
}

/** The messages of the alert that is open after some messages. */
export function listOpen(messages: readonly Message[]): Message[] {
  return messages.slice(messages.findLastIndex(({ state }) => state === "resolved") + 1);
}

/** How a receiver is configured. */
export interface Receiver {
  readonly name: string;
  /** The least level that it gets. */
  readonly level: Level;
  readonly perMember: boolean;
  /** It has no reminders and no flapping alerts, and its labels follow the severity both ways. */
  readonly isAlertmanager?: true;
  /** Its `after`. */
  readonly afterMs?: number;
}

/** The receivers of every story. */
export const RECEIVERS: readonly Receiver[] = [
  { name: "chat", level: 1, perMember: false },
  { name: "pager", level: 2, perMember: false },
  { name: "each", level: 1, perMember: true },
  { name: "alertmanager", level: 1, perMember: true, isAlertmanager: true },
];

/** A story as it was played. Both lists are in the order of their times. */
export interface Trace {
  readonly receivers: readonly Receiver[];
  readonly facts: readonly TimedFact[];
  readonly messages: readonly Message[];
  readonly endMs: number;
}
