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
import type { ProgramOperation } from "../repair.ts";

/** Defines `list FILTER...`, which prints the ids of the containers of the project `$1`, and shifts that. */
const LIST = `project=$1
shift
list() { docker ps -q --filter "label=${LABEL}.project=$project" --filter label=${LABEL}.oneoff=False "$@"; }`;

/**
 * Runs `docker`. On failure it prints what the failed containers have written since, and the error. Both may quote
 * secrets, so they are marked as a service's log.
 */
const CHANGE = {
  name: "change-project",
  text: `${ENTER_PROJECT}
${LIST}
since=$(date +%s)
said=$(docker "$@" 2>&1 </dev/null) && exit
status=$?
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

/** The shell command by which Compose validates the files. */
export function formatValidation(spec: ProjectSpec): string {
  const command = [findFolder(spec), ...selectProject(spec), "config", "--quiet"];
  return programShell({ kind: "run", script: RUN, command });
}
