/**
 * The two steps of a command that changes something. Its plan reads the cluster and raises each usage
 * error; only `send` writes. So a change can be planned on several clusters before any gets it.
 * @module
 */
import type { NeededRole } from "../../operations/security/tokens/caller.ts";
import type { Request } from "../../daemon/api/protocol.ts";
import type { CommandContext } from "./context.ts";

/** A change that is compared with its cluster, and not sent yet. */
export interface PlannedChange {
  /**
   * The permissions that the token needs, or the request from which they follow. Absent if any token will
   * do.
   */
  readonly needs?: NeededRole | Request | undefined;
  /** Set if the cluster is already in the desired state. */
  readonly isUnchanged?: boolean;
  /** The delay between its stages. With several clusters, it is also the delay before the next cluster. */
  readonly stageDelayMs?: number | undefined;
  /** Sends the change and shows its result. Returns the exit code. */
  send(): Promise<number>;
}

/** Plans a command. Raises `UsageError`, and as `repliesTo` does. */
export type ChangePlanner = (context: CommandContext) => Promise<PlannedChange>;

/** A plan that sends nothing, for a command that has already printed the reason. */
export function planNothing(exitCode: number): PlannedChange {
  return { isUnchanged: true, send: () => Promise.resolve(exitCode) };
}
