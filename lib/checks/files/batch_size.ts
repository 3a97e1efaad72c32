/**
 * Finds out before anything is sent whether checks fit in a batch.
 * @module
 */
import { encodeBody, readBody } from "../../model/body.ts";
import { CHECK, type Check } from "../../model/check.ts";
import { BATCH_BODY_MAX_BYTES, MESSAGE_MAX_VALUES } from "../../base/limits.ts";

/** Values of a body beside its checks: its row, its type and their list. */
const BODY_VALUES = 3;

/** Why a daemon would refuse a batch of these checks; `undefined` if it would accept it. */
export function batchProblem(checks: readonly Check[]): string | undefined {
  const body = encodeBody({ type: "checks", checks });
  const remedy = "split them into several batches";
  if (body.length > BATCH_BODY_MAX_BYTES) {
    return `the checks are ${body.length} bytes long; maximum ${BATCH_BODY_MAX_BYTES}; ${remedy}`;
  }
  const read = readBody(body);
  if (read.type !== "unreadable") return undefined;
  const values = checks.reduce((sum, check) => sum + countOf(CHECK.encode(check)), BODY_VALUES);
  return values > MESSAGE_MAX_VALUES
    ? `the checks have ${values} values; maximum ${MESSAGE_MAX_VALUES}; ${remedy}`
    : `the checks cannot be sent: ${read.reason}`;
}

/** In MessagePack the keys of a map are values too. */
function countOf(value: unknown): number {
  if (typeof value !== "object" || value === null) return 1;
  const keys = Array.isArray(value) ? 0 : Object.keys(value).length;
  return Object.values(value).reduce((sum: number, each) => sum + countOf(each), 1 + keys);
}
