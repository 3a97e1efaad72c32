/**
 * The facts from which a deployment is judged, and the decision.
 * @module
 */
import type { OpenFailure } from "../open_failure.ts";
import type { MemberAnswer, NewFailure } from "../report.ts";

/** A failure on a member. Without `check`, it concerns the whole member. */
export interface DeployFailure extends Partial<NewFailure> {
  readonly node: string;
  readonly reason: string;
}

/** A member that has the change, and cannot show whether it works. */
export interface UnjudgedMember extends DeployFailure {
  /** Whether it has left the target. Otherwise it is absent for a known reason, and is no longer waited for. */
  readonly isUntargeted?: boolean;
}

/** A member's answer, and its place in the deployment. */
export interface Participant extends MemberAnswer {
  /** `stage`: it is being changed. `changed`: an earlier stage has changed it. */
  readonly part: "stage" | "changed" | "observer";
  /** Set if the caller has stopped waiting for the member: the reason. */
  readonly lost?: string | undefined;
  /** The index of the last step that has changed it, if that is not the step in progress. */
  readonly lastStep?: number | undefined;
  /** For how long it has been absent for a known reason, or has not answered. */
  readonly absentMs?: number | undefined;
}

/** A failure, and the member that has reported it. */
export type ReportedFailure = NewFailure & { readonly node: string; readonly member: Participant };

/** What the plan says of a new version that is still to come. */
export interface LaterStep {
  readonly index: number;
  readonly members: ReadonlySet<string>;
  /** The members on which it plans a repair, and those that it no longer targets. */
  readonly repaired: ReadonlySet<string>;
  /** The members that have already had their turn. */
  readonly reached?: ReadonlySet<string>;
  /** The checks that it removes, or makes expect something else. */
  readonly handled: ReadonlySet<string>;
  readonly isIrreversible: boolean;
}

/** The members that fail with the version before a step, and work with the step's own. */
export interface FixedMembers {
  /** Otherwise their failure has followed an action, which a rollback may or may not undo. */
  readonly hasEndedOldFailure: boolean;
  readonly step: number;
  readonly nodes: readonly string[];
}

/** What is known at one moment of a deployment. */
export interface Situation {
  readonly members: readonly Participant[];
  /** The index of the step in progress, or of the last one that has changed a member. */
  readonly step: number;
  /**
   * - `stage`: further stages of this step follow.
   * - `step`, `deployment`: this is the last stage of the step, or the end of all steps.
   * - `abandoned`: the client is gone, so nothing follows, and no failure can wait for a later step.
   * - `rollback`: the members have rolled back, and only their checks are judged.
   */
  readonly ends: "stage" | "step" | "deployment" | "abandoned" | "rollback";
  /** Present while the members of the stage are being changed. */
  readonly awaited?: {
    /** The entry that they must have run. `runsBefore` excludes their earlier runs. */
    readonly entry: string;
    readonly runsBefore?: ReadonlyMap<string, number> | undefined;
    /** The checks of its schedule that cannot see other hosts. */
    readonly localChecks?: ReadonlySet<string>;
  };
  /** The inspection that all members must have ended. Without it and `awaited`, they must only be present. */
  readonly round?: number | undefined;
  /** By schedule with `-fail-when`, or by `SCHEDULE/CHECK`: the number of members on which a new check must fail. */
  readonly thresholds: ReadonlyMap<string, number>;
  /** The later steps that have work left, in their order. */
  readonly later?: readonly LaterStep[];
  /** The members that have not finished the step in progress. */
  readonly pending?: readonly string[];
  /** The members that were broken when their change began, or are broken and wait for it. */
  readonly broken?: ReadonlySet<string>;
  /** The members that have missed a step while they were down, and that the change may have broken for that reason. */
  readonly behind?: ReadonlySet<string>;
  /** The schedule whose version the members of the stage are to prove. */
  readonly watched?: string | undefined;
  /** Whether a failure is older than a stage that was adopted without a baseline. */
  readonly isInherited?: (node: string, failure: NewFailure) => boolean;
}

/** What a member is still doing. */
export interface MemberWait {
  readonly node: string;
  readonly activity: string;
}

/** The next step of a deployment. */
export type DeployDecision =
  | { readonly type: "wait"; readonly waits: readonly MemberWait[] }
  /** No member is left to run some checks, so nothing could show that the change is good. */
  | {
    readonly type: "unverified";
    readonly failures: readonly DeployFailure[];
    readonly fixed: FixedMembers | undefined;
  }
  | {
    readonly type: "abort";
    readonly failures: readonly DeployFailure[];
    /** The index of the first step to roll back. */
    readonly from: number;
    /** These members must keep their version. */
    readonly fixed: FixedMembers | undefined;
    /** Whether all the failures are older than their fix, which may need a moment to show. */
    readonly mayRecover: boolean;
  }
  | {
    readonly type: "advance" | "commit";
    /** The members of the stage that could not try the version, and have changed nothing. */
    readonly untried: readonly string[];
    readonly unjudged: readonly UnjudgedMember[];
    /** The failures for which the step must reach no further healthy member until a later step has been tried. */
    readonly deferred: readonly DeployFailure[];
    readonly warnings: readonly DeployFailure[];
    /** New failures in schedules outside the file. */
    readonly outside: readonly DeployFailure[];
    /** New failures on unchanged members that may have another cause. */
    readonly unconfirmed: readonly DeployFailure[];
    /** The failures of broken members that the change has not fixed. */
    readonly unfixed: readonly DeployFailure[];
    /** The new value of the record's `open`. */
    readonly open: readonly OpenFailure[];
  };
