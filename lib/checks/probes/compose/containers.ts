/**
 * Reads the containers of Compose projects from Docker.
 * @module
 */
import { resolve } from "@std/path";
import type { ProbeContext } from "../../probe_context.ts";
import { nonBlankLines, programError } from "../programs.ts";
import { isRestartingOften, mayBeInCrashLoop } from "../unit_history.ts";
import { askDocker, parseOutput, runDocker } from "./docker.ts";

/** The prefix of the labels that Compose gives its containers. */
export const LABEL = "com.docker.compose";

/** A container of a service. */
export interface ComposeContainer {
  readonly id: string;
  readonly project: string;
  readonly service: string;
  /** The Compose files that it was created from. */
  readonly files: readonly string[];
  /** Compose's hash of its configuration, and the version of that Compose. */
  readonly hash: string;
  readonly version: string;
  /** The services that it depended on when it was created. */
  readonly dependencies: readonly string[];
  readonly image: { readonly name: string; readonly id: string };
  readonly status: "created" | "running" | "paused" | "restarting" | "removing" | "exited" | "dead";
  /** Absent without a health check. */
  readonly health: "starting" | "healthy" | "unhealthy" | undefined;
  /** 0 while it runs. */
  readonly exitCode: number;
  /** The number of automatic restarts since the last manual start. */
  readonly restarts: number;
  /** Unix times. The second is negative if it has never started. */
  readonly createdMs: number;
  readonly startedMs: number;
}

/** What `docker inspect` prints. Only `Id` is there for an image, and not even that for a volume. */
interface Inspected {
  readonly Id: string;
  readonly Created: string;
  readonly Image: string;
  readonly RestartCount: number;
  readonly Config: { readonly Image: string; readonly Labels: Readonly<Record<string, string>> };
  readonly State: {
    readonly Status: ComposeContainer["status"];
    readonly ExitCode: number;
    readonly StartedAt: string;
    readonly Health?: { readonly Status: ComposeContainer["health"] } | null;
  };
}

/** What `readContainers` has found. */
export interface FoundContainers {
  readonly containers: readonly ComposeContainer[];
  /** The other objects that exist, by name; an image has its id. */
  readonly objects: ReadonlyMap<string, string | undefined>;
}

/**
 * Reads the containers with a label, such as `project=shop`, apart from those of `compose run`. The same call looks
 * up the images and volumes `names`. Rejects with `HostError`.
 */
export async function readContainers(
  label: string,
  names: readonly string[],
  context: ProbeContext,
): Promise<FoundContainers> {
  // A container inherits the labels of an image that Compose has built, but these two are not among them.
  const filters = [label, "oneoff=False", "config-hash"].map((it) =>
    `--filter=label=${LABEL}.${it}`
  );
  const ids = nonBlankLines(await askDocker(["ps", "-aq", "--no-trunc", ...filters], context));
  const found = await inspect([...ids, ...new Set(names)], context);
  return {
    containers: ids.flatMap((id) => found.has(id) ? toContainer(found.get(id)!) : []),
    objects: new Map(names.flatMap((it) => found.has(it) ? [[it, found.get(it)!.Id]] : [])),
  };
}

/** Docker prints the objects that exist in their order, and names each other one in an error. */
async function inspect(
  names: readonly string[],
  context: ProbeContext,
): Promise<Map<string, Inspected>> {
  if (names.length === 0) return new Map();
  const output = await runDocker(["inspect", "--", ...names], context);
  const errors = nonBlankLines(output.stderr);
  const existing = names.filter((name) => !errors.some((line) => line.endsWith(`: ${name}`)));
  const all = parseOutput<Inspected[]>(output.stdout || "[]");
  if (all.length === existing.length) return new Map(existing.map((it, at) => [it, all[at]!]));
  throw programError("docker inspect failed", output);
}

/** The Compose files that a container was created from. `label` reads one of its labels below `LABEL`. */
export function listComposeFiles(label: (name: string) => string): string[] {
  return label("project.config_files").split(/,(?=\/)/).filter(Boolean)
    .map((path) => resolve("/", label("project.working_dir"), path));
}

function toContainer({ Config, State, ...inspected }: Inspected): ComposeContainer {
  const label = (name: string) => Config.Labels[`${LABEL}.${name}`] ?? "";
  return {
    id: inspected.Id,
    project: label("project"),
    service: label("service"),
    files: listComposeFiles(label),
    hash: label("config-hash"),
    version: label("version"),
    dependencies: label("depends_on").split(",").map((each) => each.split(":")[0]!),
    image: { name: Config.Image, id: inspected.Image },
    status: State.Status,
    health: State.Health?.Status,
    exitCode: State.ExitCode,
    restarts: inspected.RestartCount,
    createdMs: Date.parse(inspected.Created),
    startedMs: Date.parse(State.StartedAt),
  };
}

/** The recent ends of a container, the oldest first. Docker keeps only its last 256 events. Rejects with `HostError`. */
export async function listExits(
  { id }: Pick<ComposeContainer, "id">,
  context: ProbeContext,
): Promise<{ readonly atMs: number; readonly code: number }[]> {
  const until = (context.host.services.clock.wallMs() / 1_000).toFixed(3);
  const output = await askDocker([
    ...["events", "--since=1", `--until=${until}`, `--filter=container=${id}`],
    ...["--filter=event=die", "--format={{.TimeNano}} {{.Actor.Attributes.exitCode}}"],
  ], context);
  return nonBlankLines(output).map((line) => {
    const [nanoseconds, code] = line.split(" ").map(Number);
    return { atMs: nanoseconds! / 1e6, code: code! };
  });
}

/** Whether Docker keeps restarting a running container, by the rule for a service. Rejects with `HostError`. */
export async function isInCrashLoop(
  container: ComposeContainer,
  context: ProbeContext,
): Promise<boolean> {
  const { status, restarts, createdMs, startedMs } = container;
  const ranMs = context.host.services.clock.wallMs() - startedMs;
  if (status !== "running" || !mayBeInCrashLoop(restarts, ranMs)) return false;
  const [before, last] = (await listExits(container, context)).slice(-2);
  // Without the events, the mean period is at most this.
  const periodMs = before && last ? last.atMs - before.atMs : (startedMs - createdMs) / restarts;
  return isRestartingOften(periodMs, ranMs);
}
