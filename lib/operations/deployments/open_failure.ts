/**
 * An _open failure_ is a check that a deployment has broken, and that a later step of it must fix. The record
 * keeps it after that, because it ties those steps together for a rollback.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  type Codec,
  count,
  list,
  optional,
  record,
  text,
} from "../../base/msgpack_codec.ts";
import { MEMBER, SCHEDULE_NAME } from "../../model/schedule_codec.ts";

/** A check of a schedule. */
export interface ScheduleCheck {
  readonly schedule: string;
  readonly check: string;
}

/** The steps between which a failure is expected. */
export interface FailureSpan {
  /** The index of the step that has caused it. */
  readonly since: number;
  /** The index of the step after which it must have ended. */
  readonly until: number;
  /** Whether that step serves all members, like a load balancer. The earlier steps then finish first. */
  readonly isShared?: boolean | undefined;
  /** Whether a rollback would leave its cause in place. */
  readonly isIrreversible?: boolean | undefined;
}

/** One open failure. */
export interface OpenFailure extends ScheduleCheck, FailureSpan {
  /** The members on which it was seen. */
  readonly nodes: readonly string[];
  /** Whether it has ended on one of them with the fix. */
  readonly isFixProven?: boolean | undefined;
  /** Whether it was seen between two users of a new secret, so that it says nothing of an irreversible change. */
  readonly isMasked?: boolean | undefined;
}

/** An open failure in a record. */
export const OPEN_FAILURE: Codec<OpenFailure> = record<OpenFailure>({
  schedule: SCHEDULE_NAME,
  check: text({ max: CHECK_NAME_MAX_BYTES }),
  nodes: list(MEMBER),
  since: count(),
  until: count(),
  isShared: optional(boolean),
  isIrreversible: optional(boolean),
  isFixProven: optional(boolean),
  isMasked: optional(boolean),
});

/** `SCHEDULE/CHECK`, as in `-ignore`. */
export function nameCheck({ schedule, check }: Partial<ScheduleCheck>): string {
  return `${schedule}/${check}`;
}

/** The entries of one check. */
export function selectOpen(
  { open = [] }: { readonly open?: readonly OpenFailure[] | undefined },
  { schedule, check }: Partial<ScheduleCheck>,
): OpenFailure[] {
  return open.filter((each) => each.schedule === schedule && each.check === check);
}

/** Whether a failure has followed a change that a rollback may leave in place, so that its members may need its fix. */
export function mayOutlastRollback({ isIrreversible, isMasked }: OpenFailure): boolean {
  return !!isIrreversible && !isMasked;
}

/** Whether a step is within a span. */
export function spansStep({ since, until }: FailureSpan, step: number): boolean {
  return since <= step && step <= until;
}
