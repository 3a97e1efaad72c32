/**
 * Fake detached actions, which the test ends.
 * @module
 */
import { HostError } from "../../../lib/base/errors.ts";
import type {
  DetachedActions,
  DetachedResult,
  DetachedStart,
  DetachedWait,
} from "../../../lib/base/platform/host.ts";

/** Detached actions for unit tests: they outlive every runner that is given them. */
export class FakeDetached implements DetachedActions {
  /** The actions that were started, by their ids. */
  readonly started = new Map<string, DetachedStart>();
  /** How each action was last waited for. */
  readonly waits = new Map<string, DetachedWait>();
  /** The ids that were removed. */
  readonly removed: string[] = [];
  readonly #ends = new Map<string, PromiseWithResolvers<DetachedResult>>();

  start(id: string, start: DetachedStart): Promise<void> {
    if (this.started.has(id)) return Promise.reject(new HostError(`${id} was started before`));
    this.started.set(id, start);
    return Promise.resolve();
  }

  wait(id: string, wait: DetachedWait): Promise<DetachedResult | undefined> {
    this.waits.set(id, wait);
    const left = Promise.withResolvers<undefined>();
    const leave = () => left.resolve(undefined);
    if (wait.leave.aborted) leave();
    wait.leave.addEventListener("abort", leave, { once: true });
    const abort = () => this.end(id, { end: { type: "aborted" } });
    if (wait.signal?.aborted) abort();
    wait.signal?.addEventListener("abort", abort, { once: true });
    return Promise.race([this.#end(id).promise, left.promise]);
  }

  remove(id: string): Promise<void> {
    this.removed.push(id);
    return Promise.resolve();
  }

  keepOnly(): Promise<void> {
    return Promise.resolve();
  }

  /** Ends an action, by default with exit code 0. */
  end(id: string, result: Partial<DetachedResult & { type: "ended" }> = {}): void {
    this.#end(id).resolve({
      type: "ended",
      end: { type: "exited", code: 0 },
      output: "",
      droppedBytes: 0,
      durationMs: 5,
      ...result,
    });
  }

  #end(id: string): PromiseWithResolvers<DetachedResult> {
    const end = this.#ends.get(id) ?? Promise.withResolvers<DetachedResult>();
    this.#ends.set(id, end);
    return end;
  }
}
