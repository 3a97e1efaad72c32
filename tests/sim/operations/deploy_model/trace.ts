/**
 * What the player records of a round. It is all that the checker knows.
 * @module
 */
import type { DeploymentRecord } from "../../../../lib/model/views/records/deployment_records.ts";
import type { DeployRecord } from "../../../../lib/model/views/records/plan_records.ts";
import { type Files, listFiles, type Source } from "./fleet.ts";
import type { Disturbance, Round, ScheduleName, Story } from "./story.ts";

/** The truth about one service of one member. */
export interface ServiceState {
  readonly node: string;
  readonly schedule: ScheduleName;
  readonly files: Files;
  /** What it has read; absent while it is down. */
  readonly loaded?: Files | undefined;
  readonly answers: boolean;
  /** The file that two schedules share, and the one with a secret that is not in the fleet file. */
  readonly shared?: string;
  readonly token?: string;
}

/** The truth about the fleet at one moment. */
export interface Snapshot {
  readonly services: readonly ServiceState[];
  readonly atMs: number;
  /** The web servers from which a visitor gets the page. */
  readonly serving: readonly string[];
  /** The value of the secret that a schedule outside the file has. */
  readonly secret: string | undefined;
}

/** One run of `gcheck`. */
export interface Command {
  readonly line: string;
  readonly user: string;
  readonly source: Source;
  readonly startMs: number;
  readonly output: { readonly atMs: number; readonly text: string; readonly isStderr: boolean }[];
  /** The members of which one gets its version, as from an interrupted `apply -batch-size` of 0.13.0. */
  readonly oldStageOf?: readonly string[];
  /** What it prints with `-o json`. */
  record?: DeployRecord;
  /** Whether it has sent its commit, and whether the cluster has confirmed that. */
  hasSentCommit?: boolean;
  hasCommitted?: boolean;
  commitMs?: number;
  /** By `SCHEDULE NODE`: when it has announced the stage of that member. */
  turns?: Record<string, number>;
  /** If it has ended a deployment: the halts, stages and staged secrets that are left then. */
  remains?: string[];
  /** Absent while it runs. A client that was killed has no exit code. */
  end?: Snapshot & { readonly code: number | undefined };
}

interface MemberEvent {
  readonly atMs: number;
  readonly node: string;
}

/** A service, a migration or another action starts. */
export interface Start extends MemberEvent {
  readonly type: "start";
  readonly schedule: ScheduleName;
  readonly files: Files;
  /** The files of the start before it. */
  readonly previous: Files;
  readonly isChange: boolean;
  /** Whether the migration that it needs has not run. */
  readonly isEarly: boolean;
  readonly isDrained: boolean;
  /** The web servers that serve without and with it, apart from the moments of restarts. */
  readonly servingBefore: readonly string[];
  readonly servingAfter: readonly string[];
}

/** A disturbance that has occurred. */
export interface Strike extends MemberEvent {
  readonly type: "disturbance";
  readonly kind: Disturbance["kind"];
  /** Whether the member may have been in the middle of a repair. */
  readonly isMidChange: boolean;
  endMs: number;
}

/** Something that has happened on a member. After a `failure`, its daemon knows that a health check fails. */
export type Fact =
  | Start
  | Strike
  | MemberEvent & { readonly type: "crash" }
  | MemberEvent & { readonly type: "failure"; readonly check: string };

/** The record of one round. */
export interface Trace {
  readonly story: Story;
  readonly round: Round;
  old: Source;
  readonly wanted: Source;
  /** When the outage, if any, has begun. */
  readonly before: Snapshot;
  /** After an interrupted `apply`, or a cancelled deploy, that precedes the commands. */
  applied?: Snapshot;
  /** The files of the last such deploy. */
  cancelled?: Source;
  /** The ids of those that have ended by themselves. */
  finished?: string[];
  /** What has happened in those deploys, as `describeTrace` words it. No rule reads it. */
  prologue?: string[];
  /** `deploy`, `apply`, `rollback` and `schedule rollback`, in the order of their starts. */
  readonly commands: Command[];
  readonly facts: Fact[];
  /** The value that `secret set` has sent during the round. */
  token?: string;
  /** When the operator has stayed away for two minutes. */
  unattended?: Snapshot;
  /** When the faults have ended, and the members have had time to catch up. */
  after?: Snapshot;
  /** What `gcheck deployments` then says about this round, the newest first. */
  records?: DeploymentRecord[];
  /** Whether a schedule then still has a stage. */
  hasStages?: boolean;
  /** The script of the job that is stored then. */
  job?: string;
}

/** A state for people. */
export function describeState({ node, schedule, files, loaded, answers }: ServiceState): string {
  const running = listFiles(files) === listFiles(loaded) ? "them" : listFiles(loaded);
  return `${schedule} of ${node} has ${listFiles(files)}, runs ${running}${
    answers ? "" : ", fails"
  }`;
}

/** The events of a round in the order of their times, one in each line. */
export function describeTrace({ commands, facts, prologue = [] }: Trace): string[] {
  const events = [
    ...commands.flatMap(({ line, user, source, startMs, output, end }) => [
      { atMs: startMs, text: `${user}$ gcheck ${line} # ${listFiles(source.app)}` },
      ...output.map(({ atMs, text }) => ({ atMs, text: `${user}| ${text}` })),
      ...end ? [{ atMs: end.atMs, text: `${user}: exit code ${end.code ?? "none"}` }] : [],
    ]),
    ...facts.map((fact) => ({ atMs: fact.atMs, text: describeFact(fact) })),
  ];
  events.sort((a, b) => a.atMs - b.atMs);
  return [...prologue, ...events.map((it) => `${formatTime(it.atMs)} ${it.text}`)];
}

/** A fact for people. */
export function describeFact(fact: Fact): string {
  const { type, node } = fact;
  if (type === "failure") return `${node} fails to ask ${fact.check}`;
  if (type === "crash") return `a service of ${node} crashes`;
  if (type === "disturbance") {
    return `${fact.kind.toUpperCase()} (${node}) until ${formatTime(fact.endMs)}`;
  }
  const serving = fact.servingAfter.join() || "none";
  return `${node} starts ${fact.schedule} with ${
    Object.values(fact.files).join(" ")
  }; serving: ${serving}`;
}

function formatTime(ms: number): string {
  return `${(ms / 1_000).toFixed(1)}s`;
}
