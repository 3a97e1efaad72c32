/**
 * Program of `tests/e2e/checks/host_full_test.ts`: runs requests against `DenoHost` under the permissions
 * that it was started with. Reads a JSON array of requests on stdin and prints a line of JSON for each.
 * @module
 */
import type { FieldValues } from "../../../lib/checks/check_type.ts";
import { gatherFacts } from "../../../lib/checks/probes/facts.ts";
import { checkType } from "../../../lib/checks/registry.ts";
import { DenoHost } from "../../../lib/base/deno/host/host.ts";

/** A request. */
export type HostRequest =
  | {
    /** Gathers the facts. */
    readonly do: "facts";
  }
  | {
    /** Runs the probe of a check type. */
    readonly do: "probe";
    /** The name of the check type. */
    readonly type: string;
    /** The fields of the check. */
    readonly fields: FieldValues;
  }
  | {
    /** Runs a shell command. */
    readonly do: "shell";
    readonly command: string;
    /** Timeout in milliseconds. */
    readonly timeoutMs?: number;
    /** Milliseconds until it is aborted. */
    readonly abortAfterMs?: number;
  };

async function answer(host: DenoHost, request: HostRequest): Promise<unknown> {
  if (request.do === "probe") {
    const signal = new AbortController().signal;
    const found = await checkType(request.type)?.probe(request.fields, { host, signal });
    // What a check measures differs from run to run.
    return request.type === "command" ? found : found && { ...found, performance: undefined };
  }
  if (request.do === "facts") return Object.fromEntries(await gatherFacts(host));
  const { command, timeoutMs = 20_000, abortAfterMs } = request;
  return await host.runShell(command, {
    id: crypto.randomUUID(),
    environment: { GOSSIPCHECK_CHECK: "a check" },
    timeoutMs,
    outputLimitBytes: 1_000,
    ...(abortAfterMs !== undefined && { signal: AbortSignal.timeout(abortAfterMs) }),
  });
}

async function main(): Promise<void> {
  const requests: readonly HostRequest[] = JSON.parse(
    await new Response(Deno.stdin.readable).text(),
  );
  const host = new DenoHost({ environment: {} });
  for (const request of requests) {
    const line = await answer(host, request).then(
      (result) => ({ result }),
      (error) => ({ error: `${error.name}: ${error.message}` }),
    );
    await Deno.stdout.write(new TextEncoder().encode(`${JSON.stringify(line)}\n`));
  }
}

if (import.meta.main) await main();
