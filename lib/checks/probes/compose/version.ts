/**
 * The releases of Compose that are supported.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../probe_context.ts";
import { runDocker } from "../docker/client.ts";

/** The oldest supported release of Compose: its major and its minor version. */
const OLDEST_COMPOSE = [2, 24] as const;

/** Whether a version of Compose is not supported. A build without a number, such as `dev`, is taken as new. */
export function isOldCompose(version: string): boolean {
  const [, major, minor] = /^v?(\d+)\.(\d+)/.exec(version) ?? [];
  return (Number(major) - OLDEST_COMPOSE[0] || Number(minor) - OLDEST_COMPOSE[1]) < 0;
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
