/**
 * The interface of a _review_: a tool of the host is asked about its configuration before a run's first write to
 * it, and again after the last. `runner/change/reviewed_writes.ts` decides when, and rolls back.
 * @module
 */
import type { Check } from "../../../model/check.ts";
import type { ProbeContext } from "../../check_type.ts";

/** What a tool has against its new configuration. */
export interface ReviewFinding {
  /** Such as `systemd cannot load a.timer`. It quotes no file. */
  readonly problem: string;
  /** Set if the tool did not accept the old configuration either, or if the state cannot be observed. */
  readonly isWarning?: boolean;
  /** The tool's own message, which may quote a file. */
  readonly output?: { readonly source: string; readonly text: string };
  /** The unit that the rollback must restart, and the units that must run afterwards. */
  readonly restart?: { readonly unit: string; readonly dependents: readonly string[] };
  /** Whether a write to a path may have caused it. */
  concerns(path: string): boolean;
}

/** The review of one run by one tool. The methods change nothing, and reject with `HostError`. */
export interface ToolReview {
  /** Whether any action of the run may still break what the tool accepts now. */
  readonly awaitsActions: boolean;
  /** Records the state of what these paths configure, unless an earlier call has. Calls must not overlap. */
  before(paths: readonly string[], context: ProbeContext): Promise<void>;
  /** Compares the present state with the recorded one. `checks` are all checks of the role. */
  after(checks: readonly Check[], context: ProbeContext): Promise<ReviewFinding[]>;
}

/** A tool that reviews the writes to its files. */
export interface ReviewingTool {
  readonly name: string;
  /** Whether a file or folder is part of its configuration. */
  reads(path: string, check: Check): boolean;
  begin(): ToolReview;
}
