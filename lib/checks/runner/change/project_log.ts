/**
 * Reads the log of the container that has made the change of a Compose project fail.
 * @module
 */
import { quoteWord } from "../../../base/quote.ts";
import { listExits } from "../../probes/compose/containers.ts";
import { findCrashedPart, findFaultyPart } from "./states.ts";
import type { ChangedService } from "./services.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";

const LOG_MAX_BYTES = 1024 * 1024;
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
  const { units, host } = service.task.pipeline;
  const now = await units.readService(service);
  const starts = new Set(service.parts?.map(({ invocation }) => invocation));
  const started = now.parts?.filter(({ invocation }) => !starts.has(invocation));
  const crashed = findCrashedPart(service, now);
  const part = crashed ?? findFaultyPart(service, now) ?? started?.findLast((it) => it.isLasting);
  if (part === undefined) return undefined;
  const since = (sinceMs / 1_000).toFixed(3);
  const logs = `docker logs --since ${since} --tail ${lines} ${quoteWord(part.id)}`;
  const { output } = await host.runShell(`${TOOL_ENVIRONMENT}; exec ${logs}`, {
    id: crypto.randomUUID(),
    environment: {},
    timeoutMs: LOG_TIMEOUT_MS,
    outputLimitBytes: LOG_MAX_BYTES,
  });
  // Docker shows no exit code for a container that runs again.
  const exitCode = crashed && (crashed.isDown ? crashed.exitCode : await units.askDocker(
    async (context) => (await listExits(part, context)).at(-1)?.code,
  ));
  return { source: part.name, text: output, exitCode };
}
