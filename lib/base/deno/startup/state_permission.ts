/**
 * Decides what a daemon does if Deno does not let it write its state.
 * @module
 */
import { isLoopback } from "../../address.ts";
import { UsageError } from "../../errors.ts";
import { exists } from "../storage/exists.ts";
import { isGranted } from "./own_process.ts";

/** What a daemon would put at risk by running without its state. */
export interface StateNeeds {
  /** The hosts that it listens on. */
  readonly hosts: readonly string[];
  readonly hasKey: boolean;
  /** Whether the operator has chosen the state directory. */
  readonly isChosen: boolean;
}

/** The warning of a daemon for which `canKeepState` is false. */
export const STATE_NOT_KEPT =
  "this daemon has no permission to write files: it remembers nothing when it stops, and keeps no " +
  "audit log";

/** The warnings of a daemon without state that `STATE_NOT_KEPT` replaces. */
export const COVERED_WARNINGS: readonly string[] = [
  "state_not_kept",
  "audit_not_kept",
];

/**
 * Whether the daemon may write below `root`. Only a trial on one machine goes on without that permission:
 * any other daemon could run a command twice, or lose its token. Raises `UsageError` for those.
 */
export function canKeepState(root: string, { hosts, hasKey, isChosen }: StateNeeds): boolean {
  if (isGranted({ name: "write", path: root })) return true;
  const isLocal = hosts.every((host) => host === "localhost" || isLoopback(host));
  const isEmpty = () => !exists(root) || Array.from(Deno.readDirSync(root)).length === 0;
  const isTrial = isLocal && !hasKey && !isChosen;
  if (isTrial && isEmpty()) return false;
  const content = isTrial ? "has the state of an earlier daemon, and " : "";
  throw new UsageError(
    `state directory ${root} ${content}cannot be written: grant --allow-write, or give -state-dir none to ` +
      "keep the state in memory only",
  );
}
