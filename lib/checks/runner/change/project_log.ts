/**
 * Reads the log of the container that has made the change of a Compose project fail.
 * @module
 */
import { ignoreHostError } from "../../../base/errors.ts";
import { limitCalls } from "../../probes/docker/client.ts";
import { listContainerEnds, readContainerLines } from "../../probes/docker/containers.ts";
import { findCrashedPart, findFaultyPart } from "./states.ts";
import type { ChangedService } from "./services.ts";

/** The rollback waits for the log, because it replaces the container. */
const LOG_TIMEOUT_MS = 3_000;

/** The unredacted lines of a container, and how it has ended. */
export interface ContainerLog {
  readonly source: string;
  readonly text: string;
  readonly exitCode: number | undefined;
}

/**
 * Reads the container that has crashed since a Unix time, or else one that the change has started. Resolves with
 * `undefined` if there is none. Rejects with `HostError`.
 */
export async function readContainerLog(
  service: ChangedService,
  { sinceMs, lines }: { readonly sinceMs: number; readonly lines: number },
): Promise<ContainerLog | undefined> {
  const { units } = service.task.pipeline;
  const now = await units.readService(service);
  const starts = new Set(service.parts?.map(({ invocation }) => invocation));
  const started = now.parts?.filter(({ invocation }) => !starts.has(invocation));
  const crashed = findCrashedPart(service, now);
  const part = crashed ?? findFaultyPart(service, now) ?? started?.findLast((it) => it.isLasting);
  if (part === undefined) return undefined;
  const output = await ignoreHostError(
    units.askDocker((context) =>
      readContainerLines(part.id, { sinceMs, lines }, limitCalls(context, LOG_TIMEOUT_MS))
    ),
  );
  // Docker shows no exit code for a container that runs again.
  const exitCode = crashed && (crashed.isDown ? crashed.exitCode : await units.askDocker(
    async (context) => (await listContainerEnds(part.id, context))?.at(-1)?.exitCode,
  ));
  return { source: part.name, text: output?.join("\n") ?? "", exitCode };
}
