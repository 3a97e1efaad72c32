/**
 * The containers of this host's Docker as workloads. If Docker is absent or stopped, there are none, and it is not
 * started.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../check_type.ts";
import { DockerTimeoutError, limitCalls } from "../docker/client.ts";
import {
  type DockerContainer,
  inspectObjects,
  listComposeFiles,
  listContainerIds,
  listEndsOfContainers,
  toContainer,
} from "../docker/containers.ts";
import type { Supervisor, Workload } from "./workload.ts";

/** A hung Docker must not hold up a deployment for long. */
const TIMEOUT_MS = 10_000;
/** Exit codes above this one stand for a signal. */
const SIGNAL_BASE = 128;
/** The exit codes after INT, KILL and TERM, and the one that Docker gives a container after a power cut. */
const STOPPED_CODES = [130, 137, 143, 255];

/** Reads the containers of Docker. */
export const DOCKER: Supervisor = {
  name: "Docker",
  async list(names, context) {
    const containers = await readAll(names, limitCalls(context, TIMEOUT_MS)).catch((error) => {
      // Any other failure means that Docker is not there.
      if (error instanceof DockerTimeoutError || !(error instanceof HostError)) throw error;
      return [];
    });
    const nowMs = context.host.services.clock.wallMs();
    return containers.filter(({ status }) => status !== "created")
      .map((each) => toContainerWorkload(each, nowMs));
  },
  listEnds: (names, context) => listEndsOfContainers(names, limitCalls(context, TIMEOUT_MS)),
};

async function readAll(
  names: readonly string[] | undefined,
  context: ProbeContext,
): Promise<DockerContainer[]> {
  // Most hosts have no Docker, and an inspection costs less than a call.
  const { code } = await context.host.inspect('command -v "$1"', { ...context, args: ["docker"] });
  if (code !== 0) return [];
  const wanted = names ?? await listContainerIds([], context);
  return Array.from((await inspectObjects(wanted, context, "container")).values(), toContainer);
}

/** Converts a container. Its uptime needs the Unix time `nowMs`. */
export function toContainerWorkload(container: DockerContainer, nowMs?: number): Workload {
  const { exitCode, isOutOfMemory } = container;
  const { name, status, restartPolicy, composeLabels: { project = "", service = "", oneoff } } =
    container;
  return {
    kind: "container",
    name,
    instance: container.id,
    compose: oneoff === "False"
      ? { project, service, files: listComposeFiles(container) }
      : undefined,
    state: readState(container),
    start: container.startedAt,
    // Docker counts a restart as soon as it plans one.
    restarts: Math.max(0, container.restarts - Number(status === "restarting")),
    failedProbes: status === "running" && container.health === "unhealthy"
      ? container.failedProbes
      : undefined,
    uptimeMs: nowMs === undefined ? nowMs : nowMs - container.startedMs,
    lastExit: exitCode === 0 ? undefined : { exitCode, isOutOfMemory },
    mayBeStopped: STOPPED_CODES.includes(exitCode) && !isOutOfMemory,
    trigger: container.isAutoRemoved || oneoff === "True" ? "task" : undefined,
    isEnabled: restartPolicy !== "no",
    mayFinish: restartPolicy === "no" || restartPolicy === "on-failure",
  };
}

function readState({ status, exitCode, restartPolicy }: DockerContainer): Workload["state"] {
  if (status === "running" || status === "paused") return "running";
  if (status === "restarting") return "restarting";
  // This is how `docker stop` leaves a container. Only the events can tell that from a crash.
  const mayBeStopped = status === "removing" || (restartPolicy !== "no" && exitCode > SIGNAL_BASE);
  return exitCode === 0 || mayBeStopped ? "ended" : "failed";
}
