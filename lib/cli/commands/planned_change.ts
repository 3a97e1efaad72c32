/**
 * The two steps of a command that changes something. Its plan reads the cluster and raises each usage
 * error; only `send` writes. So a change can be planned on several clusters before any gets it.
 * @module
 */
import type { NeededRole } from "../../access/caller.ts";
import type { Request } from "../../api/protocol.ts";
import type { CommandContext } from "./context.ts";

/** A change that is compared with its cluster, and not sent yet. */
export interface PlannedChange {
  /** The role that the token needs, or the request by which that is judged; absent if any will do. */
  readonly needs?: NeededRole | Request | undefined;
  /** Set if the cluster is as wanted already. */
  readonly isUnchanged?: boolean;
  /** The time between its stages, which also passes before the next cluster. */
  readonly stageDelayMs?: number | undefined;
  /** Sends the change and shows its result. Returns the exit status. */
  send(): Promise<number>;
}

/** Plans a command. Raises `UsageError`, and as `repliesTo` does. */
export type ChangePlanner = (context: CommandContext) => Promise<PlannedChange>;

/** The plan of a command that has said why it sends nothing. */
export function planNothing(exitStatus: number): PlannedChange {
  return { isUnchanged: true, send: () => Promise.resolve(exitStatus) };
}
