/**
 * How the rollback of a deployment has ended on its members.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  type Codec,
  count,
  type Decoded,
  list,
  optional,
  record,
  text,
} from "../../base/msgpack_codec.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { MEMBER, SCHEDULE_NAME } from "../../model/schedule_codec.ts";
import type { DeploymentRemarkRecord } from "../../model/views/records/deployment_records.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";
import { admin, open, type Visibility } from "../../model/visibility.ts";

/** How long the services that a rollback has restarted must run before it counts as recovered. */
export const ROLLBACK_WATCH_MS = 15_000;
/** A record has this many remarks of each kind, and names this many members in each. */
const NOTED_MAX = 10;
const REASON_BYTES = 500;

/** A finding on one member. */
export type MemberRemark = Partial<StageFailureRecord> & Pick<StageFailureRecord, "node">;

/** How the rollback of one schedule has ended. */
export interface Recovery {
  /** The members that are not back in the old state. */
  readonly failures: readonly StageFailureRecord[];
  /** The changes that could not be rolled back. */
  readonly lasting: readonly StageFailureRecord[];
}

/** Remarks in a record and in replies. */
export const DEPLOYMENT_REMARKS: Codec<readonly DeploymentRemarkRecord[], Visibility> = list(
  record<DeploymentRemarkRecord, Visibility>({
    schedule: open(SCHEDULE_NAME),
    check: open(optional(text({ max: CHECK_NAME_MAX_BYTES }))),
    count: open(count()),
    nodes: open(list(MEMBER)),
    reason: admin(optional(text({ max: REASON_BYTES }))),
  }),
);

/** The recoveries of all schedules, as the record stores them. */
export type RollbackEnd = Decoded<typeof ROLLBACK_END>;
/** An end in a record and in a note. */
export const ROLLBACK_END = record({
  atMs: count(8.64e15),
  failures: DEPLOYMENT_REMARKS,
  lasting: DEPLOYMENT_REMARKS,
});

/** Condenses the recoveries of the schedules, at a Unix time. */
export function summarizeRecoveries(
  recoveries: Iterable<readonly [schedule: string, Recovery]>,
  atMs: number,
): RollbackEnd {
  const all = [...recoveries];
  const summarize = (kind: keyof Recovery) =>
    groupRemarks(
      all.flatMap(([own, recovery]) =>
        recovery[kind].map((each) => ({ ...each, schedule: each.schedule ?? own }))
      ),
    );
  return { atMs: Math.floor(atMs), failures: summarize("failures"), lasting: summarize("lasting") };
}

/** An end without the parts that only `admin` may read. */
export function withoutReasons<End extends Omit<RollbackEnd, "atMs">>(end: End): End {
  const strip = ({ reason: _, ...open }: DeploymentRemarkRecord) => open;
  return { ...end, failures: end.failures.map(strip), lasting: end.lasting.map(strip) };
}

/** Groups members by schedule and check, within the limits of a record. */
export function groupRemarks(
  all: readonly (MemberRemark & { readonly schedule: string })[],
): DeploymentRemarkRecord[] {
  const groups = Map.groupBy(all, ({ schedule, check = "" }) => `${schedule}/${check}`);
  return [...groups.values()].slice(0, NOTED_MAX).map((same) => {
    const { schedule, check, reason } = same[0]!;
    const nodes = [...new Set(same.map(({ node }) => node))];
    return {
      schedule,
      ...check && { check: truncateUtf8(check, CHECK_NAME_MAX_BYTES).text },
      count: nodes.length,
      nodes: nodes.slice(0, NOTED_MAX),
      ...reason !== undefined && { reason: truncateUtf8(reason, REASON_BYTES).text },
    };
  });
}
