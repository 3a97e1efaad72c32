/**
 * Asks the programs `docker` and `docker compose`. All readers of Docker use this client, so they ask the daemon
 * that the repairs change: that of the user's current context. The output may contain secrets, so errors quote only
 * what Docker says about its own state.
 * @module
 */
import { HostError, ignoreHostError } from "../../../base/errors.ts";
import { CHECK_TIMEOUT_MS } from "../../../base/limits.ts";
import { quoteWord } from "../../../base/quote.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import type { ProbeContext } from "../../probe_context.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import type { EngineAnswer } from "./engine_connection.ts";
import { programError, type ProgramOutput } from "../programs.ts";

const OUTPUT_MAX_BYTES = 16 * 1024 * 1024;
/** The part of a check's remaining time that one call may take, so that the error can name Docker. */
const TIMEOUT_SHARE = 0.8;
const [NOT_INSTALLED, STOPPED] = [127, 123];

/**
 * Shell commands that enter the folder `$1`, and shift it. Compose files may use `$PWD` and `$HOME`, which must be
 * the same in each call. The repair removes orphans itself, whatever `.env` says.
 */
export const ENTER_PROJECT = `${TOOL_ENVIRONMENT}
cd -- "$1" 2>/dev/null || cd /
shift
[ -n "\${HOME:-}" ] || HOME=$(getent passwd "$(id -u)" | cut -d : -f 6)
export HOME COMPOSE_IGNORE_ORPHANS=1 COMPOSE_REMOVE_ORPHANS=0`;

/** A connection to Docker's socket would start a Docker that somebody has stopped. Even `compose config` connects. */
const REQUIRE_STARTED = `
if [ -d /run/systemd/system ]; then
  case $(systemctl is-active docker.socket docker.service) in
  active?inactive | active?failed | active?deactivating) exit ${STOPPED} ;;
  esac
fi`;

/** Replaces the pipe 6 by a file in memory, which has no name by the time that it gets the content. */
const COPY_INPUT = `
file=$(mktemp /dev/shm/gossipcheck.XXXXXX) && exec 7>"$file" 8<"$file" && rm "$file" && cat <&6 >&7 || exit
exec 6<&8 7>&- 8<&-`;

/**
 * Prints the statuses of `docker`, its configuration, its contexts, and Compose in each of the usual folders. systemd
 * gives no `HOME` to a service of root.
 */
const STAT_CLIENT = `${TOOL_ENVIRONMENT}
[ -n "\${HOME:-}" ] || { [ -O / ] && HOME=~root; } || exit
own=\${DOCKER_CONFIG:-$HOME/.docker}
set -- "$(command -v docker)" "$own/config.json" "$own"/contexts/meta/*/meta.json
for folder in "$own" /usr/local/lib/docker /usr/local/libexec/docker /usr/lib/docker /usr/libexec/docker; do
  set -- "$@" "$folder/cli-plugins/docker-compose"
done
exec stat -L -c '%i %s %z %n' -- "$@" 2>/dev/null`;

/** Docker has not answered in time. */
export class DockerTimeoutError extends HostError {}

/** How `docker` is run. */
export interface DockerCall {
  readonly folder?: string;
  readonly stdin?: string | undefined;
  /** Whether `docker` can open `/dev/stdin` more than once. */
  readonly isReread?: boolean;
}

/** The context of a probe, whose `timeoutMs` is the time that remains of it. */
export function withRemainingTime(context: ProbeContext): ProbeContext {
  const { clock } = context.host.services;
  const endMs = clock.nowMs() + (context.timeoutMs ?? CHECK_TIMEOUT_MS) + (context.graceMs ?? 0);
  return {
    ...context,
    get timeoutMs() {
      return Math.max(2, endMs - clock.nowMs());
    },
  };
}

/** The context in which each call of Docker may take this time. */
export function limitCalls(context: ProbeContext, timeoutMs: number): ProbeContext {
  return { ...context, timeoutMs: timeoutMs / TIMEOUT_SHARE };
}

/** Runs `docker`, which may fail. Rejects with `HostError` if it is missing, stopped or does not answer. */
export async function runDocker(
  args: readonly string[],
  context: ProbeContext,
  { folder = "/", stdin, isReread }: DockerCall = {},
): Promise<ProgramOutput> {
  const timeoutMs = findTimeoutMs(context);
  const script = `${prepareCall(folder, args)}
${isReread ? COPY_INPUT : ""}
exec docker "$@" ${stdin === undefined ? "" : "<&6 6<&-"}`;
  const { end, output, errors, droppedBytes } = await context.host.runShell(script, {
    id: crypto.randomUUID(),
    environment: {},
    timeoutMs,
    signal: context.signal,
    outputLimitBytes: OUTPUT_MAX_BYTES,
    separateErrors: true,
    ...stdin !== undefined && { inputs: { 6: encodeUtf8(stdin) } },
  });
  if (end.type === "signaled") throw new HostError(`docker was ended by ${end.signal}`);
  if (end.type !== "exited") throw makeTimeoutError(timeoutMs);
  if (end.code === NOT_INSTALLED) throw new HostError("the program docker is not installed");
  if (end.code === STOPPED) {
    context.isDown?.();
    throw new HostError("docker.service is stopped; start it");
  }
  if (droppedBytes > 0) throw new HostError(`docker printed more than ${OUTPUT_MAX_BYTES} bytes`);
  return { code: end.code, stdout: output, stderr: errors?.output ?? "" };
}

/**
 * Sends a GET request to the engine, through the connection that its readers share. Resolves with `undefined` if there
 * is none, as if Docker is stopped. Rejects with `DockerTimeoutError`.
 */
export async function askEngine(
  path: string,
  context: ProbeContext,
): Promise<EngineAnswer | undefined> {
  const timeoutMs = findTimeoutMs(context);
  const script = `${prepareCall("/", ["system", "dial-stdio"])}\nexec docker "$@"`;
  const answer = await context.docker?.get(path, { script, timeoutMs, signal: context.signal });
  if (answer === "late") throw makeTimeoutError(timeoutMs);
  return answer;
}

/** A text that changes with `docker`, its context or Compose; `undefined` if Compose is in no usual folder. */
export async function identifyClient(context: ProbeContext): Promise<string | undefined> {
  const found = await ignoreHostError(context.host.inspect(STAT_CLIENT, context));
  return found?.output.includes("/docker-compose\n") ? found.output : undefined;
}

/** Shell commands that enter a folder, set the arguments, and exit unless `docker` may be run. */
function prepareCall(folder: string, args: readonly string[]): string {
  return `set -- ${[folder, ...args].map(quoteWord).join(" ")}
${ENTER_PROJECT}
command -v docker >/dev/null || exit ${NOT_INSTALLED}
${REQUIRE_STARTED}`;
}

function findTimeoutMs(context: ProbeContext): number {
  return Math.round(TIMEOUT_SHARE * (context.timeoutMs ?? CHECK_TIMEOUT_MS));
}

function makeTimeoutError(timeoutMs: number): DockerTimeoutError {
  return new DockerTimeoutError(`docker did not answer within ${Math.ceil(timeoutMs / 1_000)} s`);
}

/** Resolves with the output of a command of Docker itself. Rejects with `HostError` if it fails. */
export async function askDocker(args: readonly string[], context: ProbeContext): Promise<string> {
  const output = await runDocker(args, context);
  if (output.code !== 0) throw programError(`docker ${args[0]} failed`, output);
  return output.stdout;
}

/** Parses what Docker has printed. The error of the parser would quote it. Raises `HostError`. */
export function parseOutput<T>(text: string): T {
  try {
    return JSON.parse(text);
  } catch {
    throw new HostError("docker printed something other than JSON");
  }
}
