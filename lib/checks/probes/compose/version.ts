/**
 * The releases of Compose that are supported.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../probe_context.ts";
import { runDocker } from "../docker/client.ts";

/** The oldest supported release of Compose: its major and its minor version. */
const OLDEST_COMPOSE = [2, 24] as const;

/** A build without a number, such as `dev`, is taken as new. */
function isBefore(version: string, release: readonly number[]): boolean {
  const numbers = /^v?(\d+)\.(\d+)\.?(\d*)/.exec(version)?.slice(1).map(Number);
  return !!numbers && (release.map((it, at) => numbers[at]! - it).find(Boolean) ?? 0) < 0;
}

/** Whether a version of Compose is not supported. */
export function isOldCompose(version: string): boolean {
  return isBefore(version, OLDEST_COMPOSE);
}

/** Whether a version of Compose replaces a container for a new entry of `depends_on`. */
export function hashesDependencies(version: string): boolean {
  return isBefore(version, [2, 29, 3]);
}

/** Whether a version of Compose replaces each container whose dependency it replaces in the same call. */
export function replacesDependents(version: string): boolean {
  return isBefore(version, [2, 29, 4]);
}

/** Rejects with `HostError` if Compose is missing or too old. */
export async function requireCompose(context: ProbeContext): Promise<void> {
  const { code, stdout } = await runDocker(["compose", "version", "--short"], context);
  const needed = `${OLDEST_COMPOSE.join(".")} or later`;
  if (code !== 0) {
    throw new HostError(`"docker compose" is not installed; install the Compose plugin, ${needed}`);
  }
  if (isOldCompose(stdout)) {
    throw new HostError(`docker compose ${stdout.trim()} is too old; install ${needed}`);
  }
}
