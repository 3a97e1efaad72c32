/**
 * The containers of this host's Docker as workloads. If Docker is absent or stopped, there are none, and it is not
 * started.
 *
 * The type `compose` has its own calls (`compose/docker.ts`), since it needs the opposite: a missing Docker is its
 * error, it may take the time of its check, and it reads whole configurations, which may contain secrets.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../check_type.ts";
import { LABEL, listComposeFiles } from "../compose/containers.ts";
import { parseOutput } from "../compose/docker.ts";
import { nonBlankLines } from "../programs.ts";
import type { Supervisor, Workload, WorkloadEnd } from "./workload.ts";

/** A hung Docker must not hold up a deployment. */
const TIMEOUT_S = 4;
/** The exit code of a program that `timeout` has killed. */
const KILLED = 137;
/** The signals by which `docker stop` and `docker kill` end a container: INT, QUIT, KILL and TERM. */
const STOP_SIGNALS = ["2", "3", "9", "15"];

/** Defines `ask`, which runs the client. A connection to `docker.socket` would start a stopped Docker. */
const PRELUDE = `
  command -v docker >/dev/null || exit 0
  [ -e /run/docker.sock ] || exit 0
  if systemctl -q is-active docker.socket 2>/dev/null; then systemctl -q is-active docker.service || exit 0; fi
  ask() { timeout -s KILL ${TIMEOUT_S} docker --host unix:///run/docker.sock "$@"; }
`;

/** Leaves out the rest of the configuration, which has the environment with its secrets. */
const FORMAT = "[{{json .Name}},{{json .Id}},{{json .State.Status}},{{json .State.StartedAt}}," +
  "{{json .State.ExitCode}},{{json .RestartCount}},{{json .HostConfig.AutoRemove}}," +
  "{{json .HostConfig.RestartPolicy.Name}},{{json .Config.Labels}}," +
  '{{with index .State "Health"}}{{json .Status}},{{json .FailingStreak}}{{else}}null,0{{end}}]';

/** A line of `FORMAT`. */
type Inspected = [
  name: string,
  id: string,
  status: string,
  startedAt: string,
  exitCode: number,
  restartCount: number,
  isAutoRemoved: boolean,
  policy: string,
  labels: Readonly<Record<string, string>> | null,
  health: string | null,
  failingStreak: number,
];

const LIST_SCRIPT = `${PRELUDE}
  if [ $# = 0 ]; then ids=$(ask ps --all --quiet 2>/dev/null) || exit; set -- $ids; fi
  [ $# = 0 ] || ask inspect --type container --format '${FORMAT}' -- "$@" 2>/dev/null
`;

const EVENT_FORMAT = ["name", "exitCode", "signal"]
  .map((key) => `{{index .Actor.Attributes "${key}"}} `).join("") + "{{.Action}} {{.TimeNano}}";

/** Docker keeps only its last 256 events. */
const EVENTS_SCRIPT = `${PRELUDE}
  set -- --filter "container=$1" --until "$2" --filter event=kill --filter event=die
  ask events --since 1 "$@" --format '${EVENT_FORMAT}'
`;

const LOG_SCRIPT = `${PRELUDE}
  ask logs --timestamps --tail 500 -- "$1" 2>&1
`;

/** Reads the containers of Docker. */
export const DOCKER: Supervisor = {
  name: "Docker",
  async list(names, context) {
    const nowMs = context.host.services.clock.wallMs();
    const lines = await readLines(LIST_SCRIPT, names ?? [], context);
    return lines.map(parseOutput<Inspected>)
      .filter(([, , status]) => status !== "created").map((each) => toWorkload(each, nowMs));
  },
  async listEnds(name, context) {
    const ends: WorkloadEnd[] = [];
    let isRequested = false;
    // The client would cut a relative time to whole seconds.
    const until = (context.host.services.clock.wallMs() / 1_000).toFixed(3);
    for (const line of await readLines(EVENTS_SCRIPT, [name, until], context)) {
      const [container, code, signal = "", action, timeNs] = line.split(" ");
      // The filter also matches longer names.
      if (container !== name) continue;
      if (action === "kill") isRequested ||= STOP_SIGNALS.includes(signal);
      else {
        const how = isRequested ? "requested" : code === "0" ? "clean" : "error";
        ends.push({ atMs: Number(timeNs) / 1e6, how, exitCode: Number(code) });
        isRequested = false;
      }
    }
    return ends;
  },
};

/** The last lines that a container has written up to a Unix time. Rejects with `HostError`. */
export async function readContainerLog(
  name: string,
  untilMs: number,
  context: ProbeContext,
): Promise<string[]> {
  const entries = (await readLines(LOG_SCRIPT, [name], context)).map((line) => {
    const [time = "", ...words] = line.split(" ");
    return { atMs: Date.parse(time), text: words.join(" ") };
  });
  // The client prints stdout and stderr independently.
  return entries.filter(({ atMs }) => atMs <= untilMs).sort((a, b) => a.atMs - b.atMs)
    .map(({ text }) => text);
}

/** Any failure but a timeout means that Docker, or a container, is not there. */
async function readLines(
  script: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<string[]> {
  const { code, output } = await context.host.inspect(script, { ...context, args });
  if (code === KILLED) throw new HostError(`no answer from Docker within ${TIMEOUT_S} s`);
  return nonBlankLines(output);
}

function toWorkload(container: Inspected, nowMs: number): Workload {
  const [name, id, status, startedAt, , restartCount, isAutoRemoved, , labels, health, streak] =
    container;
  const label = (key: string) => labels?.[`${LABEL}.${key}`] ?? "";
  const compose = {
    project: label("project"),
    service: label("service"),
    files: listComposeFiles(label),
  };
  return {
    kind: "container",
    name: name.replace(/^\//, ""),
    instance: id,
    compose: label("oneoff") === "False" ? compose : undefined,
    state: readState(container),
    start: startedAt,
    // Docker counts a restart as soon as it plans one.
    restarts: Math.max(0, restartCount - Number(status === "restarting")),
    failedProbes: status === "running" && health === "unhealthy" ? streak : undefined,
    uptimeMs: nowMs - Date.parse(startedAt),
    trigger: isAutoRemoved || label("oneoff") === "True" ? "task" : undefined,
  };
}

function readState([, , status, , exitCode, , , policy]: Inspected): Workload["state"] {
  if (status === "running" || status === "paused") return "running";
  if (status === "restarting") return "restarting";
  // With these policies, a container stays down only on request.
  const wasStopped = status === "removing" || ["always", "unless-stopped"].includes(policy);
  return exitCode === 0 || wasStopped ? "ended" : "failed";
}
