/**
 * The programs that change a Compose project.
 * @module
 */
import { SERVICE_LOG_HEAD } from "../../../model/excerpts.ts";
import { LABEL } from "../../probes/docker/containers.ts";
import { ENTER_PROJECT } from "../../probes/docker/client.ts";
import { findFolder, type ProjectSpec, selectProject } from "../../probes/compose/spec.ts";
import type { Project } from "../../probes/compose/project.ts";
import { programShell } from "../plan_text.ts";
import type { Operation, ProgramOperation } from "../repair.ts";

/** A program of a plan. */
export type ProjectStep = Operation & ProgramOperation;

/** The end of the name of a container that is being stopped for its successors. */
export const RETIRING = "-retiring";

/** Defines `list FILTER...`, which prints the ids of the containers of the project `$1`, and shifts that. */
const LIST = `project=$1
shift
list() { docker ps -q --filter "label=${LABEL}.project=$project" --filter label=${LABEL}.oneoff=False "$@"; }`;

/** The reasons that Docker gives for a failed pull, without the name of the image, which may have a variable. */
const PULL_REASONS = [
  ...["manifest unknown", "no matching manifest", "not found", "invalid reference format"],
  ...["no basic auth credentials", "authentication required", "unauthorized", "forbidden"],
  ...["pull access denied", "access to the resource is denied", "denied", "toomanyrequests"],
  ...["no such host", "server misbehaving", "connection refused", "connection reset by peer"],
  ...["network is unreachable", "no route to host", "i/o timeout", "timeout exceeded"],
  ...[
    "TLS handshake timeout",
    "certificate signed by unknown authority",
    "certificate has expired",
  ],
  ...["HTTP response to HTTPS client", "unexpected HTTP status: [0-9]{3}"],
  ...["error getting credentials", "no space left on device"],
].join("|");

/**
 * Runs `docker`. On failure it prints what the failed containers have written since, and the error. Both may quote
 * secrets, so they are marked as a service's log. What a script prints before that mark is public.
 */
const CHANGE = {
  name: "change-project",
  text: `${ENTER_PROJECT}
${LIST}
since=$(date +%s)
said=$(docker "$@" 2>&1 </dev/null) && exit
status=$?
case " $* " in *" pull -- "*) printf '%s\\n' "$said" | grep -oiE '${PULL_REASONS}' | tail -n 1 ;; esac
echo '${SERVICE_LOG_HEAD.trim()}'
printf '%s\\n' "$said" | tail -n 5
for id in $(list -a); do
  case $(docker inspect -f '{{.State.ExitCode}} {{with .State.Health}}{{.Status}}{{end}}' "$id") in
  [1-9]* | *unhealthy) docker logs --since "$since" --tail 15 "$id" 2>&1 ;;
  esac
done
exit $status`,
};

/**
 * Waits `$3` seconds, and then until each health check has a result. A container that has been restarted may never
 * get one. `up --wait` would fail for a one-shot service.
 */
const AWAIT = {
  name: "await-project",
  text: `${ENTER_PROJECT}
${LIST}
sleep "$1"
while list --filter health=starting --filter status=running |
  xargs -r docker inspect -f '{{.RestartCount}}' 2>/dev/null | grep -qx 0; do sleep 1; done`,
};

/** Waits for the end of the one-shot services `$3` and following. If one fails, prints its log. */
const FINISH = {
  name: "await-one-shots",
  text: `${ENTER_PROJECT}
${LIST}
for service; do
  ids=$(list -a --filter "label=${LABEL}.service=$service") || exit
  for id in $ids; do
    status=$(docker wait "$id") || exit
    [ "$status" != 0 ] || continue
    echo '${SERVICE_LOG_HEAD.trim()}'
    docker logs --tail 15 "$id" 2>&1
    exit 1
  done
done`,
};

/**
 * Waits until the containers of the service `$3` are healthy, apart from the old ones `$4`, and then stops and removes
 * those. Without a health check, they must run for three seconds. If one fails, the new ones are removed instead,
 * apart from `$5`. `$6` is set if the service may restart.
 */
const SWITCH = {
  name: "switch-containers",
  text: `${ENTER_PROJECT}
${LIST}
service=$1 old=$2 kept=$3 may_restart=$4
others() { for id in $all; do case " $1 " in *" $id "*) ;; *) echo "$id" ;; esac; done; }
all=$(list -a --no-trunc --filter "label=${LABEL}.service=$service") || exit
new=$(others "$old $kept")
[ -n "$new$kept" ] || exit 1
[ -z "$new" ] || sleep 3
for id in $(others "$old"); do
  while :; do
    state=$(docker inspect -f '{{.State.Status}},{{.RestartCount}},{{with .State.Health}}{{.Status}}{{end}}' "$id") || exit
    case " $kept " in *" $id "*) tolerant=1 ;; *) tolerant=$may_restart ;; esac
    case $tolerant:$state in
    :running,0, | :running,0,healthy | 1:running,*, | 1:running,*,healthy) break ;;
    :running,0,starting | 1:running,*,starting | 1:restarting,*) sleep 1 && continue ;;
    *:running,*,unhealthy) fault='is unhealthy' ;;
    *) fault='has ended' ;;
    esac
    echo "the new container $fault; the old one has not stopped"
    echo '${SERVICE_LOG_HEAD.trim()}'
    docker logs --tail 15 "$id" 2>&1
    printf '%s\\n' "$new" | xargs -r docker stop | xargs -r docker rm --force >/dev/null
    exit 1
  done
done
for id in $old; do
  name=$(docker inspect -f '{{.Name}}' "$id") || exit
  case $name in *${RETIRING}) ;; *) docker rename "$id" "\${name#/}${RETIRING}" || exit ;; esac
done
printf '%s\\n' "$old" | xargs -r docker stop >/dev/null || exit
printf '%s\\n' "$old" | xargs -r docker rm --force >/dev/null`,
};

const RUN = { name: "in-project", text: `${ENTER_PROJECT}\nexec docker "$@"` };

/** The program that runs a command of Docker for a project. */
export function dockerProgram(
  { spec, config }: Project,
  args: readonly string[],
): ProgramOperation {
  return { kind: "run", script: CHANGE, command: [findFolder(spec), config.name, ...args] };
}

/** The program that runs a command of Compose on some services; on all of them if there are none. */
export function composeProgram(
  project: Project,
  command: string,
  services: readonly string[] = [],
): ProgramOperation {
  const words = [...selectProject(project.spec), "--progress=quiet", ...command.split(" ")];
  return dockerProgram(project, [...words, "--", ...services]);
}

/** The program that waits until the containers have started, and at least `seconds`. */
export function awaitProgram({ spec, config }: Project, seconds: number): ProgramOperation {
  return { kind: "run", script: AWAIT, command: [findFolder(spec), config.name, String(seconds)] };
}

/** The program that waits for the end of one-shot services, and fails if one of them does. */
export function finishProgram(
  { spec, config }: Project,
  services: readonly string[],
): ProgramOperation {
  return { kind: "run", script: FINISH, command: [findFolder(spec), config.name, ...services] };
}

/** The program that removes the `old` containers of a service once the others are healthy. The lists have ids. */
export function switchProgram(
  { spec, config }: Project,
  service: string,
  { old, kept }: Record<"old" | "kept", readonly string[]>,
): ProgramOperation {
  const mayRestart = spec.restarting.includes(service) ? "1" : "";
  const args = [service, old.join(" "), kept.join(" "), mayRestart];
  return { kind: "run", script: SWITCH, command: [findFolder(spec), config.name, ...args] };
}

/** The shell command by which Compose validates the files. */
export function formatValidation(spec: ProjectSpec): string {
  const command = [findFolder(spec), ...selectProject(spec), "config", "--quiet"];
  return programShell({ kind: "run", script: RUN, command });
}
