/**
 * The encoding of `DeploymentRecord` in replies.
 * @module
 */
import { PATH_MAX_BYTES } from "../../base/limits.ts";
import { boolean, count, list, oneOf, optional, record, text } from "../../base/msgpack_codec.ts";
import { MEMBER, SCHEDULE_NAME } from "../../model/schedule_codec.ts";
import type {
  DeploymentRecord,
  DeploymentScheduleRecord,
} from "../../model/views/records/deployment_records.ts";
import { VARIABLE_CHANGES } from "../../model/views/variable_changes.ts";
import { STAGE } from "./record.ts";
import { DEPLOYMENT_REMARKS } from "./recovery.ts";
import { admin, open, type Visibility } from "../../model/visibility.ts";

const TEXT = text({ max: PATH_MAX_BYTES });

/** A map with the fields of the JSON record. */
export const DEPLOYMENT_RECORD = record<DeploymentRecord, Visibility>({
  id: open(TEXT),
  started_at: open(TEXT),
  ended_at: open(optional(TEXT)),
  user: open(optional(TEXT)),
  token: open(optional(TEXT)),
  signer: open(optional(TEXT)),
  source: open(TEXT),
  commit: open(optional(TEXT)),
  comment: open(optional(TEXT)),
  outcome: open(oneOf(["running", "abandoned", "continued", "deployed", "aborted"])),
  ending: open(optional(
    oneOf([
      "rolling_back",
      "recovered",
      "not_recovered",
      "changes_stay",
      "replaced",
      "interrupted",
    ]),
  )),
  cause: admin(optional(TEXT), "file_content"),
  failed_nodes: open(optional(list(MEMBER))),
  error_line: admin(optional(TEXT)),
  log: admin(optional(list(TEXT))),
  not_recovered: optional(DEPLOYMENT_REMARKS),
  not_rolled_back: optional(DEPLOYMENT_REMARKS),
  rollback: open(optional(boolean)),
  shortfall: open(optional(oneOf(["failed", "incomplete", "changes_stay"]))),
  failures: optional(DEPLOYMENT_REMARKS),
  left_out: optional(DEPLOYMENT_REMARKS),
  schedules: list(record<DeploymentScheduleRecord, Visibility>({
    schedule: open(SCHEDULE_NAME),
    change: open(oneOf(["added", "replaced", "removed", "unchanged"])),
    state: open(oneOf(["waiting", "staged", "deployed", "rolled_back", "skipped"])),
    targeted: open(optional(count())),
    stages: optional(list(STAGE)),
    next_stages: open(optional(list(count()))),
    diff: admin(optional(list(TEXT))),
    variables: optional(VARIABLE_CHANGES),
  })),
});
