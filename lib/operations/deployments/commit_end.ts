/**
 * What a committed deployment has left unfinished, according to its client's final plan.
 * @module
 */
import { type Decoded, oneOf, record } from "../../base/msgpack_codec.ts";
import type {
  DeployedScheduleRecord,
  DeployRecord,
} from "../../model/views/records/plan_records.ts";
import { DEPLOYMENT_REMARKS, groupRemarks, type MemberRemark } from "./recovery.ts";

/** The findings of all schedules, as the record stores them. */
export type CommitEnd = Decoded<typeof COMMIT_END>;
/** An end in a record. */
export const COMMIT_END = record({
  result: oneOf(["deployed", "refused", "failed", "incomplete"]),
  failures: DEPLOYMENT_REMARKS,
  leftOut: DEPLOYMENT_REMARKS,
  /** The changes that `gcheck rollback` could not roll back. */
  lasting: DEPLOYMENT_REMARKS,
});

/** The end of a rollback from its commit to its final plan. If its client dies, a repeat goes no further back. */
export const UNVERIFIED: CommitEnd = {
  result: "incomplete",
  failures: [],
  leftOut: [],
  lasting: [],
};

/** Condenses what the command reports; undefined if nothing is left unfinished. */
export function summarizeCommit(
  result: DeployRecord["result"],
  schedules: readonly DeployedScheduleRecord[],
): CommitEnd | undefined {
  const collect = (read: (each: DeployedScheduleRecord) => readonly MemberRemark[]) =>
    groupRemarks(
      schedules.flatMap((own) =>
        read(own).map((it) => ({ ...it, schedule: it.schedule ?? own.schedule }))
      ),
    );
  const lasting = collect((each) => each.not_rolled_back ?? []);
  if (result === "deployed" && lasting.length === 0) return undefined;
  const failures = collect((each) => each.failures);
  const leftOut = collect((each) => each.left_out.map((node) => ({ node })));
  return { result, failures, leftOut, lasting };
}
