/**
 * Reads containers, their ends and their logs from Docker. The functions reject with `HostError`.
 * @module
 */
import { resolve } from "@std/path";
import { ignoreHostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../probe_context.ts";
import { findPeriodMs, isCrashLoop, mayBeInCrashLoop } from "../crash_loop.ts";
import { nonBlankLines, programError } from "../programs.ts";
import type { EndsByName, WorkloadEnd } from "../workloads/workload.ts";
import { askDocker, parseOutput, runDocker } from "./client.ts";
import { fetchContainerIds, fetchEvents, fetchObjects } from "./engine.ts";

/** The prefix of the labels that Compose gives its containers. */
export const LABEL = "com.docker.compose";

/** The end of the name of a container that is being stopped for its successors. */
export const RETIRING = "-retiring";

/** Docker reports a kill for lack of memory within this time of the end, before or after it. */
const OOM_DELAY_MS = 2_000;
/** The newest lines of a log in which an earlier time is searched first. */
const TAIL_LINES = 500;
/** The periods before that time which are read next, one after the other. */
const LOG_SPANS_MS = [2_000, 60_000, 3_600_000];
/** The signals by which `docker kill` asks for an end: INT, QUIT, KILL and TERM. */
const STOP_SIGNALS = ["2", "3", "9", "15"];
/** The exit codes of a program that INT or TERM has ended. */
const TERMINATED_CODES = [130, 143];

/** A container. It has nothing of the environment, which may contain secrets. */
export interface DockerContainer {
  readonly id: string;
  readonly name: string;
  readonly image: { readonly name: string; readonly id: string };
  /** The labels of Compose, without `LABEL`. */
  readonly composeLabels: Readonly<Record<string, string>>;
  readonly status: "created" | "running" | "paused" | "restarting" | "removing" | "exited" | "dead";
  /** Absent without a health check. */
  readonly health: "starting" | "healthy" | "unhealthy" | undefined;
  /** The number of times in a row that its health check has failed. */
  readonly failedProbes: number;
  /** 0 while it runs. */
  readonly exitCode: number;
  /** Whether the kernel has killed one of its processes for lack of memory since its last start. */
  readonly isOutOfMemory: boolean;
  /** The number of automatic restarts since the last manual start. */
  readonly restarts: number;
  readonly restartPolicy: "no" | "on-failure" | "always" | "unless-stopped";
  /** Whether it has `--rm`. */
  readonly isAutoRemoved: boolean;
  /** The time of its last start, as Docker prints it. */
  readonly startedAt: string;
  /** Unix times. The second is negative if it has never started. */
  readonly createdMs: number;
  readonly startedMs: number;
}

/** What `docker inspect` prints. Only `Id` is there for an image, and not even that for a volume. */
export interface InspectedObject {
  readonly Id: string;
  readonly Name: string;
  readonly Created: string;
  readonly Image: string;
  /** Only with the containerd store. */
  readonly ImageManifestDescriptor?: {
    readonly digest: string;
    readonly platform?: { os: string; architecture: string; variant?: string };
  } | null;
  readonly RestartCount: number;
  readonly Config: {
    readonly Image: string;
    readonly Labels: Readonly<Record<string, string>> | null;
  };
  readonly HostConfig: {
    readonly AutoRemove: boolean;
    readonly NetworkMode?: string;
    readonly IpcMode?: string;
    readonly VolumesFrom?: readonly string[] | null;
    readonly PidMode?: string;
    readonly RestartPolicy: { readonly Name: DockerContainer["restartPolicy"] | "" };
  };
  readonly Mounts?: readonly { readonly Name?: string; readonly Destination: string }[] | null;
  readonly NetworkSettings?: {
    readonly Networks: Readonly<Record<string, { readonly NetworkID: string }>> | null;
  };
  readonly State: {
    readonly Status: DockerContainer["status"];
    readonly ExitCode: number;
    readonly OOMKilled?: boolean;
    readonly StartedAt: string;
    readonly FinishedAt: string;
    readonly Health?:
      | { readonly Status: DockerContainer["health"]; readonly FailingStreak: number }
      | null;
  };
}

/** The ids of all containers that have these labels, also of the stopped ones. */
export async function listContainerIds(
  labels: readonly string[],
  context: ProbeContext,
): Promise<string[]> {
  const filters = labels.map((label) => `--filter=label=${label}`);
  return await fetchContainerIds(labels, context) ??
    nonBlankLines(await askDocker(["ps", "-aq", "--no-trunc", ...filters], context));
}

/** Those of the objects `names` that exist. Without a `type`, they may be of any type. */
export async function inspectObjects(
  names: readonly string[],
  context: ProbeContext,
  type?: "container" | "network" | "volume",
): Promise<Map<string, InspectedObject>> {
  if (names.length === 0) return new Map();
  const fetched = await fetchObjects<InspectedObject>(names, type, context);
  if (fetched) return fetched;
  const flags = type ? [`--type=${type}`] : [];
  const output = await runDocker(["inspect", ...flags, "--", ...names], context);
  // Docker prints the objects that exist in their order, and names each other one in an error.
  const errors = nonBlankLines(output.stderr);
  const isMissing = (name: string) =>
    errors.some((line) =>
      [`: ${name}`, ` ${name} not found`, ` ${name}: no such volume`].some((it) =>
        line.endsWith(it)
      )
    );
  const existing = names.filter((name) => !isMissing(name));
  const all = parseOutput<InspectedObject[]>(output.stdout || "[]");
  if (all.length === existing.length) return new Map(existing.map((it, at) => [it, all[at]!]));
  throw programError("docker inspect failed", output);
}

/** Converts what `docker inspect` has printed for a container. */
export function toContainer(inspected: InspectedObject): DockerContainer {
  const { Config, HostConfig, State } = inspected;
  const labels = Object.entries(Config.Labels ?? {}).filter(([key]) => key.startsWith(`${LABEL}.`));
  return {
    id: inspected.Id,
    name: inspected.Name.replace(/^\//, ""),
    image: { name: Config.Image, id: inspected.Image },
    composeLabels: Object.fromEntries(labels.map(([key, it]) => [key.slice(LABEL.length + 1), it])),
    status: State.Status,
    health: State.Health?.Status,
    failedProbes: State.Health?.FailingStreak ?? 0,
    exitCode: State.ExitCode,
    isOutOfMemory: State.OOMKilled === true,
    restarts: inspected.RestartCount,
    restartPolicy: HostConfig.RestartPolicy.Name || "no",
    isAutoRemoved: HostConfig.AutoRemove,
    startedAt: State.StartedAt,
    createdMs: Date.parse(inspected.Created),
    startedMs: Date.parse(State.StartedAt),
  };
}

/** The Compose files that a container was created from. */
export function listComposeFiles({ composeLabels: labels }: DockerContainer): string[] {
  return (labels["project.config_files"] ?? "").split(/,(?=\/)/).filter(Boolean)
    .map((path) => resolve("/", labels["project.working_dir"] ?? "", path));
}

/** An event, as Docker prints it. */
export interface ContainerEvent {
  readonly Action: "start" | "kill" | "die" | "stop" | "oom";
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> };
  readonly timeNano: number;
}

/**
 * The recent ends of the containers with a name or a whole id, the oldest first. Docker keeps only its last 256
 * events; the result is `undefined` if none of them is about such a container.
 */
export async function listContainerEnds(
  container: string,
  context: ProbeContext,
): Promise<WorkloadEnd[] | undefined> {
  return (await listEndsOfContainers([container], context)).get(container);
}

/** As `listContainerEnds`, for several containers in one call. */
export async function listEndsOfContainers(
  containers: readonly string[],
  context: ProbeContext,
): Promise<EndsByName> {
  // The client would cut a relative time to whole seconds.
  const until = (context.host.services.clock.wallMs() / 1_000).toFixed(3);
  const event = ["start", "kill", "die", "stop", "oom"];
  const fetched = await fetchEvents(until, { container: containers, event }, context);
  const output = fetched ?? await askDocker([
    ...["events", "--since=1", `--until=${until}`],
    ...containers.map((container) => `--filter=container=${container}`),
    ...event.map((action) => `--filter=event=${action}`),
    "--format={{json .}}",
  ], context);
  const all = nonBlankLines(output).map(parseOutput<ContainerEvent>);
  return new Map(containers.map((container) => [container, selectContainerEnds(all, container)]));
}

/**
 * The ends of the containers with a name or an id, the oldest first; `undefined` if no event is about one. Docker's
 * filter also matches longer names. Of those, only the name that `start-first` gives an old container counts.
 */
export function selectContainerEnds(
  all: readonly ContainerEvent[],
  container: string,
): WorkloadEnd[] | undefined {
  const events = all.filter(({ Actor }) =>
    Actor?.ID === container ||
    [container, container + RETIRING].includes(Actor?.Attributes.name ?? "")
  );
  if (events.length === 0) return undefined;
  return [...Map.groupBy(events, ({ Actor }) => Actor.ID).values()].flatMap(findContainerEnds)
    .sort((a, b) => a.atMs - b.atMs);
}

/** The ends in the events of a container. `stop` comes before or after its `die`, or alone between two runs. */
export function findContainerEnds(all: readonly ContainerEvent[]): WorkloadEnd[] {
  const events = all.filter(({ Action }) => Action !== "oom");
  const killsMs = all.filter(({ Action }) => Action === "oom").map((it) => it.timeNano / 1e6);
  const ends: WorkloadEnd[] = [];
  let [isAsked, hasSignal] = [false, false];
  for (
    const [index, { Action, Actor: { ID: instance, Attributes }, timeNano }] of events.entries()
  ) {
    const atMs = timeNano / 1e6;
    if (Action === "start") [isAsked, hasSignal] = [false, false];
    if (Action === "kill") {
      hasSignal = true;
      isAsked ||= STOP_SIGNALS.includes(Attributes.signal ?? "");
    }
    if (Action === "stop") {
      isAsked = true;
      if (!hasSignal) ends.push({ atMs, how: "requested" });
    }
    if (Action !== "die") continue;
    const exitCode = Number(Attributes.exitCode);
    // An image may have any `STOPSIGNAL`.
    const isRequested = isAsked || (hasSignal && events[index + 1]?.Action === "stop");
    const own = exitCode === 0 ? "clean" : TERMINATED_CODES.includes(exitCode) ? "signal" : "error";
    const isOutOfMemory = own === "error" &&
      killsMs.some((ms) => Math.abs(ms - atMs) < OOM_DELAY_MS);
    ends.push({ atMs, how: isRequested ? "requested" : own, exitCode, isOutOfMemory, instance });
  }
  return ends;
}

/** Whether Docker keeps restarting a running container. */
export async function isInCrashLoop(
  { id, status, restarts, createdMs, startedMs }: DockerContainer,
  context: ProbeContext,
): Promise<boolean> {
  const ranMs = context.host.services.clock.wallMs() - startedMs;
  if (status !== "running" || restarts < 2 || !mayBeInCrashLoop(ranMs)) return false;
  // Without the events, the mean period is at most this.
  const periodMs = findPeriodMs(await listContainerEnds(id, context) ?? []) ??
    (startedMs - createdMs) / restarts;
  return isCrashLoop(periodMs, ranMs);
}

/** The last `lines` that a container has written between two Unix times. They are not redacted. */
export async function readContainerLines(
  container: string,
  { sinceMs = 0, untilMs = Infinity, lines }: {
    readonly sinceMs?: number;
    readonly untilMs?: number;
    readonly lines: number;
  },
  context: ProbeContext,
): Promise<string[]> {
  const entries = await readLogEntries(container, [`--tail=${lines}`], context);
  return entries.filter(({ atMs }) => sinceMs <= atMs && atMs <= untilMs).map(({ text }) => text);
}

/**
 * At least the last `lines` that a container has written up to a Unix time, as far as it has any. They are not redacted.
 * Docker applies `--tail` before `--until`, so a container that has written much since is read by time.
 */
export async function readLinesBefore(
  container: string,
  { untilMs, lines }: { readonly untilMs: number; readonly lines: number },
  context: ProbeContext,
): Promise<string[]> {
  const tail = await readLogEntries(container, [`--tail=${TAIL_LINES}`], context);
  let entries = tail.filter(({ atMs }) => atMs <= untilMs);
  for (const spanMs of tail.length < TAIL_LINES ? [] : LOG_SPANS_MS) {
    if (entries.length >= lines) break;
    const [since, until] = [untilMs - spanMs, untilMs].map((ms) => (ms / 1_000).toFixed(3));
    const flags = [`--since=${since}`, `--until=${until}`];
    const found = await ignoreHostError(readLogEntries(container, flags, context)) ?? [];
    if (found.length > entries.length) entries = found;
  }
  return entries.map(({ text }) => text);
}

async function readLogEntries(
  container: string,
  flags: readonly string[],
  context: ProbeContext,
): Promise<{ atMs: number; text: string }[]> {
  const args = ["logs", "--timestamps", ...flags, "--", container];
  const { stdout, stderr } = await runDocker(args, context);
  return [stdout, stderr].flatMap(nonBlankLines).map((line) => {
    const [time = "", ...words] = line.split(" ");
    return { time, atMs: Date.parse(time), text: words.join(" ") };
  }).filter(({ atMs }) => atMs >= 0)
    .sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time));
}
