/**
 * The programs that change a Compose project.
 * @module
 */
import { SERVICE_LOG_HEAD } from "../../../model/excerpts.ts";
import { LABEL, RETIRING } from "../../probes/docker/containers.ts";
import { ENTER_PROJECT } from "../../probes/docker/client.ts";
import { findFolder, type ProjectSpec, selectProject } from "../../probes/compose/spec.ts";
import type { Project } from "../../probes/compose/project.ts";
import { programShell } from "../plan_text.ts";
import type { Operation, ProgramOperation } from "../repair.ts";

/** A program of a plan. */
export type ProjectStep = Operation & ProgramOperation & {
  /** The words for the one-shot services or the hooks that can make it fail. A rollback then goes on without those. */
  readonly runsOneShots?: string;
};

/** Starts containers, and creates the missing ones. It awaits the health of those dependencies that the call names. */
export const START = "--detach --no-deps --no-recreate";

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
 * Prints the error `$said`, and what the failed containers have written `$since`. Both may quote secrets, so they are
 * marked as a service's log. What a script prints before that mark is public.
 */
const EXPLAIN = `echo '${SERVICE_LOG_HEAD.trim()}'
printf '%s\\n' "$said" | tail -n 5
for id in $(list -a); do
  case $(docker inspect -f '{{.State.ExitCode}} {{with .State.Health}}{{.Status}}{{end}}' "$id") in
  [1-9]* | *unhealthy) docker logs --since "$since" --tail 15 "$id" 2>&1 ;;
  esac
done`;

/** Runs `docker`, and explains its failure. */
const CHANGE = {
  name: "change-project",
  text: `${ENTER_PROJECT}
${LIST}
since=$(date +%s)
said=$(docker "$@" 2>&1 </dev/null) && exit
status=$?
case " $* " in *" pull -- "*) printf '%s\\n' "$said" | grep -oiE '${PULL_REASONS}' | tail -n 1 ;; esac
${EXPLAIN}
exit $status`,
};

/**
 * Replaces containers with the arguments `$3`, and starts the new ones. The arguments from `$6` on are those of `up`.
 * Compose would start none before all old ones have stopped. So if that takes more than a second, each group in `$4`
 * starts as soon as its own old containers are gone. The group `$5` starts at the end.
 *
 * A group is `IDS:SERVICES:AWAITED`, with commas in the lists. Until Compose has renamed a new container, its name has
 * the short id of the old one. No service is started twice, since it may be one that ends.
 */
const REPLACE = {
  name: "replace-containers",
  text: `${ENTER_PROJECT}
${LIST}
create=$1 waiting=$2 last=$3 begun=
shift 3
start() {
  names= awaited=
  for group in $ready; do
    group=\${group#*:}
    for name in $(echo "\${group%:*}" | tr , ' '); do
      case "$begun " in *" $name "*) ;; *) names="$names $name" begun="$begun $name" ;; esac
    done
    awaited="$awaited,\${group#*:}"
  done
  [ -z "$names" ] || docker "$@" ${START} -- $names $(echo "$awaited" | tr , ' ')
}
replace() {
  docker "$@" $create &
  creating=$! ticks=0 early=0
  while [ -n "$waiting" ] && [ $early = 0 ] && sleep 0.1 && kill -0 $creating 2>/dev/null; do
    ticks=$((ticks + 1))
    [ $((ticks % 10)) = 0 ] || continue
    present=$(docker ps -a --format '{{.ID}} {{.Names}}') || continue
    ready= rest=
    for group in $waiting; do
      if echo "$present" | grep -qE "$(echo "\${group%%:*}" | tr , '|')"; then
        rest="$rest $group"
      else
        ready="$ready $group"
      fi
    done
    waiting=$rest
    start "$@" || early=$?
  done
  wait $creating || return
  [ $early = 0 ] || return $early
  ready=$last
  start "$@"
}
since=$(date +%s)
said=$(replace "$@" 2>&1 </dev/null) && exit
status=$?
${EXPLAIN}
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

/**
 * Waits for the end of the one-shot services `$3` and following. If one fails, prints its log. `docker wait` also
 * returns at an end after which Docker restarts the container.
 */
const FINISH = {
  name: "await-one-shots",
  text: `${ENTER_PROJECT}
${LIST}
for service; do
  ids=$(list -a --filter "label=${LABEL}.service=$service") || exit
  for id in $ids; do
    while status=$(docker wait "$id") || exit; [ "$status" != 0 ]; do
      status=$(docker inspect -f '{{if .State.Running}}again{{else}}{{.State.ExitCode}}{{end}}' "$id") || exit
      [ "$status" = again ] || break
    done
    [ "$status" != 0 ] || continue
    echo '${SERVICE_LOG_HEAD.trim()}'
    docker logs --tail 15 "$id" 2>&1
    exit 1
  done
done`,
};

/** Waits until the containers `$4` and following have ended for good, or until the Unix time `$3`, if that is set. */
const OUTLAST = {
  name: "await-running-one-shots",
  text: `${ENTER_PROJECT}
deadline=$2
shift 2
while docker inspect -f '{{.State.Running}}' "$@" 2>/dev/null | grep -qx true; do
  [ -z "$deadline" ] || [ "$(date +%s)" -lt "$deadline" ] || exit 0
  sleep 1
done`,
};

/** Stops the containers of the services `$4` and following, apart from those in `$3`. */
const ABORT = {
  name: "stop-one-shots",
  text: `${ENTER_PROJECT}
${LIST}
spared=$1
shift
for service; do
  for id in $(list --no-trunc --filter "label=${LABEL}.service=$service"); do
    case " $spared " in *" $id "*) ;; *) echo "$id" ;; esac
  done
done | xargs -r docker stop`,
};

/** A template of `docker inspect` that prints `NAMESPACE,IPV4,IPV6,NETWORK` for each network of a container. */
const ADDRESSES = "{{range $name, $it := .NetworkSettings.Networks}}" +
  "{{$.NetworkSettings.SandboxKey}},{{$it.IPAddress}},{{$it.GlobalIPv6Address}},{{println $name}}{{end}}";

/**
 * Waits until the containers of the service `$3` are healthy, apart from the old ones `$4`, and then stops and removes
 * those. Without a health check, they must run for three seconds. If one fails, the new ones are removed instead,
 * apart from `$5`. `$6` is set if the service may restart. The new containers join the network `$7`, if that is set,
 * once all are healthy, with the flags that follow.
 *
 * A server that closes its port resets the connections that it has not accepted yet, and no proxy repeats a POST after
 * that. Leaving the network would cut the open requests off. So the old containers first refuse new connections from
 * it, by a rule in their own network namespaces. Without access to those, as with rootless Docker, they just stop.
 */
const SWITCH = {
  name: "switch-containers",
  text: `${ENTER_PROJECT}
${LIST}
service=$1 old=$2 kept=$3 may_restart=$4 network=$5
shift 5
others() { for id in $all; do case " $1 " in *" $id "*) ;; *) echo "$id" ;; esac; done; }
all=$(list -a --no-trunc --filter "label=${LABEL}.service=$service") || exit
new=$(others "$old $kept")
[ -n "$new$kept" ] || exit 1
give_up() {
  echo "the new container $1; the old one has not stopped"
  echo '${SERVICE_LOG_HEAD.trim()}'
  printf '%s\\n' "$2"
  printf '%s\\n' "$new" | xargs -r docker stop | xargs -r docker rm --force >/dev/null
  exit 1
}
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
    give_up "$fault" "$(docker logs --tail 15 "$id" 2>&1)"
  done
done
[ -z "$network" ] || for id in $new; do
  said=$(docker network connect "$@" -- "$network" "$id" 2>&1) || give_up 'cannot join its network' "$said"
done
for id in $old; do
  name=$(docker inspect -f '{{.Name}}' "$id") || exit
  case $name in *${RETIRING}) ;; *) docker rename "$id" "\${name#/}${RETIRING}" || exit ;; esac
done
refuse() {
  [ -z "$2" ] || nsenter --net="$namespace" "$1" -w 5 -I INPUT ! -i lo -d "$2" -p tcp --syn \\
    -j REJECT --reject-with tcp-reset 2>/dev/null
}
if [ -n "$network" ] && [ -n "$old" ]; then
  printf '%s\\n' "$old" | xargs docker inspect -f '${ADDRESSES}' |
    while IFS=, read -r namespace ipv4 ipv6 name; do
      [ "$name" != "$network" ] || { refuse iptables "$ipv4"; refuse ip6tables "$ipv6"; }
    done
  sleep 1
fi
printf '%s\\n' "$old" | xargs -r docker stop >/dev/null || exit
printf '%s\\n' "$old" | xargs -r docker rm --force >/dev/null`,
};

/** Takes the containers of the service `$3` that have never started out of the network `$4`. */
const WITHHOLD = {
  name: "withhold-network",
  text: `${ENTER_PROJECT}
${LIST}
ids=$(list -a --filter "label=${LABEL}.service=$1" --filter status=created) || exit
for id in $ids; do docker network disconnect -- "$2" "$id" || exit; done`,
};

/** A network that the new containers of a service join only when they are healthy. */
export interface LateNetwork {
  readonly name: string;
  readonly aliases: readonly string[];
}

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
  return dockerProgram(project, [...listComposeWords(project, command), "--", ...services]);
}

function listComposeWords({ spec }: Project, command: string): string[] {
  return [...selectProject(spec), "--progress=quiet", ...command.split(" ")];
}

/**
 * The command `up`, without the pulls and the builds that a `pull_policy` asks for. Those are steps of their own.
 * Only `up` itself can pull the missing image of a hook or of a mount.
 */
function formatUp({ services }: Project): string {
  return `up --no-build --pull=${services.every((it) => it.hasHelperImages) ? "never" : "missing"}`;
}

/** The program that runs `up` with some flags. */
export function upProgram(
  project: Project,
  flags: string,
  services: readonly string[] = [],
): ProgramOperation {
  return composeProgram(project, `${formatUp(project)} ${flags}`, services);
}

/** Services that start together. */
export interface StartGroup {
  /** The containers that must have been replaced first. */
  readonly old: readonly string[];
  readonly services: readonly string[];
  /** The services whose health they await. */
  readonly awaited: readonly string[];
}

/** The program that replaces `services` by `up` with some flags, and starts each group as `early` as it can. */
export function replaceProgram(
  project: Project,
  { flags, services }: { readonly flags: string; readonly services: readonly string[] },
  { early, last }: { readonly early: readonly StartGroup[]; readonly last: StartGroup },
): ProgramOperation {
  const format = ({ old, services, awaited }: StartGroup) =>
    [old.map((id) => id.slice(0, 12)), services, awaited].join(":");
  const command = [
    ...[findFolder(project.spec), project.config.name, [flags, "--", ...services].join(" ")],
    ...[early.map(format).join(" "), format(last), ...listComposeWords(project, formatUp(project))],
  ];
  return { kind: "run", script: REPLACE, command };
}

/** The program that waits for the end of containers, at most until a Unix time. It stops none. */
export function outlastProgram(
  { spec, config }: Project,
  ids: readonly string[],
  untilMs: number | undefined,
): ProgramOperation {
  const deadline = untilMs === undefined ? "" : String(Math.floor(untilMs / 1_000));
  return {
    kind: "run",
    script: OUTLAST,
    command: [findFolder(spec), config.name, deadline, ...ids],
  };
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

/** The program that stops one-shot services, apart from the containers with the `spared` ids. */
export function abortProgram(
  { spec, config }: Project,
  services: readonly string[],
  spared: readonly string[],
): ProgramOperation {
  const command = [findFolder(spec), config.name, spared.join(" "), ...services];
  return { kind: "run", script: ABORT, command };
}

/** The program that keeps the created containers of a service from starting in a network. */
export function withholdProgram(
  { spec, config }: Project,
  service: string,
  { name }: LateNetwork,
): ProgramOperation {
  return { kind: "run", script: WITHHOLD, command: [findFolder(spec), config.name, service, name] };
}

/**
 * The program that removes the `old` containers of a service once the others are healthy, and have joined the `late`
 * network. The lists have ids.
 */
export function switchProgram(
  { spec, config }: Project,
  service: string,
  { old, kept }: Record<"old" | "kept", readonly string[]>,
  late: LateNetwork | undefined,
): ProgramOperation {
  const mayRestart = spec.restarting.includes(service) ? "1" : "";
  const joining = late ? [late.name, ...late.aliases.map((it) => `--alias=${it}`)] : [""];
  const args = [service, old.join(" "), kept.join(" "), mayRestart, ...joining];
  return { kind: "run", script: SWITCH, command: [findFolder(spec), config.name, ...args] };
}

/** The shell command by which Compose validates the files. */
export function formatValidation(spec: ProjectSpec): string {
  const command = [findFolder(spec), ...selectProject(spec), "config", "--quiet"];
  return programShell({ kind: "run", script: RUN, command });
}
