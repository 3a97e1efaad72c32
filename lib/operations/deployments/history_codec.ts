/**
 * The encoding of `DeploymentRecord` in replies.
 * @module
 */
import { PATH_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  type Codec,
  count,
  list,
  oneOf,
  optional,
  record,
  text,
} from "../../base/msgpack_codec.ts";
import { MEMBER, SCHEDULE_NAME } from "../../model/schedule_codec.ts";
import type {
  DeploymentRecord,
  DeploymentScheduleRecord,
} from "../../model/views/records/deployment_records.ts";
import { VARIABLE_CHANGES } from "../../model/views/variable_changes.ts";
import { STAGE } from "./record.ts";
import { DEPLOYMENT_REMARKS } from "./recovery.ts";

const TEXT = text({ max: PATH_MAX_BYTES });

/** A map with the fields of the JSON record. */
export const DEPLOYMENT_RECORD: Codec<DeploymentRecord> = record<DeploymentRecord>({
  id: TEXT,
  started_at: TEXT,
  ended_at: optional(TEXT),
  user: optional(TEXT),
  token: optional(TEXT),
  source: TEXT,
  commit: optional(TEXT),
  comment: optional(TEXT),
  outcome: oneOf(["running", "abandoned", "continued", "deployed", "aborted"]),
  ending: optional(
    oneOf([
      "rolling_back",
      "recovered",
      "not_recovered",
      "changes_stay",
      "replaced",
      "interrupted",
    ]),
  ),
  cause: optional(TEXT),
  failed_nodes: optional(list(MEMBER)),
  error_line: optional(TEXT),
  log: optional(list(TEXT)),
  not_recovered: optional(DEPLOYMENT_REMARKS),
  not_rolled_back: optional(DEPLOYMENT_REMARKS),
  rollback: optional(boolean),
  shortfall: optional(oneOf(["failed", "incomplete", "changes_stay"])),
  failures: optional(DEPLOYMENT_REMARKS),
  left_out: optional(DEPLOYMENT_REMARKS),
  schedules: list(record<DeploymentScheduleRecord>({
    schedule: SCHEDULE_NAME,
    change: oneOf(["added", "replaced", "removed", "unchanged"]),
    state: oneOf(["waiting", "staged", "deployed", "rolled_back", "skipped"]),
    targeted: optional(count()),
    stages: optional(list(STAGE)),
    next_stages: optional(list(count())),
    diff: optional(list(TEXT)),
    variables: optional(VARIABLE_CHANGES),
  })),
});
