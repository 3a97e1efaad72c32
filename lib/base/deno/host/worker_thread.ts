/**
 * Runs computations inside a worker thread, each within a time limit.
 * @module
 */
import process from "node:process";
import vm from "node:vm";
import { errorText, HostError } from "../../errors.ts";
import type { Computation } from "../../platform/host.ts";

/** A computation for a worker. */
export interface WorkerRequest {
  readonly name: string;
  readonly input: unknown;
  /** After this time the computation is interrupted. */
  readonly limitMs: number;
}

/** How a computation ended. */
export type WorkerReply =
  | { readonly type: "done"; readonly output: unknown }
  | { readonly type: "timed_out" }
  | { readonly type: "failed"; readonly message: string; readonly isHostError: boolean };

/** The global object of the worker. */
interface WorkerScope {
  onmessage: (event: MessageEvent<WorkerRequest>) => void;
  postMessage(reply: WorkerReply): void;
  /** What the script with the time limit calls. */
  runComputation: (() => unknown) | undefined;
}

/** Answers the requests of a `WorkerQueue`. To be called in a worker. */
export function serveComputations(computations: readonly Computation<never, unknown>[]): void {
  // The YAML parser looks for its own variables, which this program may no longer read. Permissions
  // cannot be revoked here: a worker shares them with the program.
  Object.defineProperty(process, "env", { value: {} });
  const scope = globalThis as unknown as WorkerScope;
  // The timeout of a script is the only way to interrupt synchronous code.
  const script = new vm.Script("runComputation()");
  scope.onmessage = async ({ data: { name, input, limitMs } }) => {
    try {
      const computation = computations.find((each) => each.name === name);
      if (computation === undefined) {
        throw new TypeError(`the computation ${name} is not registered`);
      }
      scope.runComputation = await computation.prepare(input as never);
      const output = script.runInThisContext({ timeout: Math.ceil(limitMs) });
      scope.postMessage({ type: "done", output });
    } catch (error) {
      const isLate = (error as { code?: string }).code === "ERR_SCRIPT_EXECUTION_TIMEOUT";
      const isHostError = error instanceof HostError;
      scope.postMessage(
        isLate ? { type: "timed_out" } : { type: "failed", message: errorText(error), isHostError },
      );
    } finally {
      scope.runComputation = undefined;
    }
  };
}
