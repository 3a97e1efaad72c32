/**
 * Runs detached actions, which survive a restart of the daemon. Either the session that started the action or
 * a later session waits for its end.
 * @module
 */
import type { Check, CheckResult } from "../../../model/check.ts";
import { isDetached } from "../../repairs/traits.ts";
import { refusedAction } from "../../outcomes.ts";
import type { DetachedActions, DetachedWait } from "../../../base/platform/host.ts";
import { ACTION_OUTPUT_MAX_BYTES } from "../../../base/limits.ts";
import type { EndedAction } from "./ended_action.ts";

/** A check whose action is detached. */
export interface DetachedCheck {
  readonly check: Check;
  /** The position of the check in its run, from 0. */
  readonly index: number;
  /** The result of the check without its action. */
  readonly found: CheckResult;
}

/**
 * A check whose action an earlier session started. If the action ended in that session, `found` includes it.
 */
export interface ResumedCheck extends DetachedCheck {
  /** Whether the machine has rebooted since the action started. */
  readonly hasRebooted?: boolean;
}

/** Runs the detached actions of one node. */
export class DetachedRunner {
  readonly #actions: DetachedActions | undefined;
  readonly #leave: AbortSignal;

  /** `actions` is undefined without a state directory. If `leave` aborts, all waits end. */
  constructor(actions: DetachedActions | undefined, leave: AbortSignal) {
    this.#actions = actions;
    this.#leave = leave;
  }

  /**
   * Whether the action of a check runs detached. Without a state directory, an action that is only detached
   * by default runs attached instead.
   */
  runs(check: Check): boolean {
    return check.detach === true || (this.#actions !== undefined && isDetached(check));
  }

  /** Why the action of a check cannot run here; `undefined` if it can, or is not detached. */
  refusal({ detach }: Check): string | undefined {
    if (!detach || this.#actions !== undefined) return undefined;
    return "a detached action needs a state directory to record how it ended; this node has " +
      "-state-dir none";
  }

  /** Starts an action. Rejects with `HostError`. */
  async start(
    runId: string,
    { index }: DetachedCheck,
    shell: Parameters<DetachedActions["start"]>[1],
  ): Promise<void> {
    await this.#actions?.start(detachedId(runId, index), shell);
  }

  /**
   * Waits for the end of an action, and kills it if `signal` aborts. Resolves with `undefined` if
   * `leave` aborts first. Never rejects.
   */
  async wait(
    runId: string,
    { check, index }: DetachedCheck,
    signal: AbortSignal | undefined,
    beforeTimeout?: DetachedWait["beforeTimeout"],
  ): Promise<EndedAction | undefined> {
    const result = await this.#actions?.wait(detachedId(runId, index), {
      timeoutMs: check.actionTimeoutMs,
      outputLimitBytes: ACTION_OUTPUT_MAX_BYTES,
      beforeTimeout,
      leave: this.#leave,
      signal,
    });
    if (result === undefined) return undefined;
    if (result.type === "not_started") {
      return refusedAction(
        signal?.aborted && typeof signal.reason === "string"
          ? `not started: ${signal.reason}`
          : "not started: its shell did not come up",
      );
    }
    const { type: _, ...action } = result;
    return action;
  }
}

/** The id of the detached action of the check at position `index` of a run. */
export function detachedId(runId: string, index: number): string {
  return `${runId}-${index}`;
}
