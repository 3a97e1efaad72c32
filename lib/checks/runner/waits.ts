/**
 * What a batch can wait for on a member, and the words for it.
 * @module
 */

/** A batch, or the run of a schedule. */
export interface RunName {
  readonly id?: string | undefined;
  /** Absent for a batch. */
  readonly schedule?: string | undefined;
}

/**
 * What keeps a batch from going on. `behind` is the run in front of it.
 * - `missing`, `queued`, `running`: an earlier batch has not arrived, not started, or not ended.
 * - `origin`: the origin has not said yet whether this member has run the batch before.
 * - `serial`, `repair`, `path`, `queue`, `host`: a lock (`locks.ts`).
 * - `slot`: other runs have all slots.
 */
export type BatchWait =
  | {
    readonly kind: "missing" | "queued" | "running" | "serial" | "repair" | "path" | "queue";
    readonly behind: RunName;
  }
  | { readonly kind: "host"; readonly obstacle: string; readonly behind?: RunName | undefined }
  | { readonly kind: "origin" | "slot" };

/** Describes a wait in words that continue "waiting for". Every token may read them, so they name no path. */
export function describeWait(wait: BatchWait): string {
  switch (wait.kind) {
    case "missing":
      return `the earlier ${nameRun(wait.behind)}, which has not arrived`;
    case "queued":
      return `the start of ${nameRun(wait.behind)}`;
    case "running":
      return `the end of ${nameRun(wait.behind)}`;
    case "serial":
      return `${nameRun(wait.behind)}, which has the same serial`;
    case "repair":
      return `${nameRun(wait.behind)}, which runs the same repair`;
    case "path":
      return `${nameRun(wait.behind)}, which changes the same path`;
    case "queue":
      return `${nameRun(wait.behind)}, which makes a change of the same kind`;
    case "host":
      return wait.obstacle;
    case "origin":
      return "an answer from the origin";
    case "slot":
      return "a free slot (-max-parallel)";
    default:
      return wait satisfies never;
  }
}

/** Whether a wait only keeps the order of sending. */
export function keepsOrder(wait: BatchWait): boolean {
  if (wait.kind === "path") return wait.behind.schedule === undefined;
  return ["missing", "queued", "running", "origin"].includes(wait.kind);
}

/** Names a run, as in `batch 01JG` or `schedule base`. */
export function nameRun({ id, schedule }: RunName): string {
  return schedule === undefined ? `batch ${id}` : `schedule ${schedule}`;
}
