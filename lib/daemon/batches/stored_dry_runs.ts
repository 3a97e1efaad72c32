/**
 * Finds the checks of a dry run that names a stored version of a schedule.
 * @module
 */
import type { ReadBody } from "../../model/body.ts";
import { markAsPreview } from "../../model/check.ts";
import type { Catalog } from "../../operations/schedules/catalog.ts";
import { digestChecks } from "../../operations/schedules/release_marks.ts";

/** Turns a `stored_dry_run` into a `dry_run` if this node has its checks. Returns any other body as it is. */
export function withStoredChecks(body: ReadBody, catalog: Pick<Catalog, "get">): ReadBody {
  if (body.type !== "stored_dry_run") return body;
  const { present, stage } = catalog.get(body.schedule)?.versions ?? {};
  const checks = [present?.checks, stage?.definition.checks]
    .find((each) => each && digestChecks(each) === body.digest);
  if (checks === undefined) return body;
  return { type: "dry_run", checks: markAsPreview(checks, body.schedule), showsFiles: true };
}
