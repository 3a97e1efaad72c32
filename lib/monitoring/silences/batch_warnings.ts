/**
 * The warnings of a new batch that may change silenced members.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import { readBody } from "../../model/body.ts";
import { mayChangeHost } from "../../checks/effects.ts";
import { describeNames } from "../../model/views/name_list.ts";
import { coversMember, type SilenceInfo, withEffect } from "../../model/views/silence_model.ts";
import { silenceNotes } from "../../model/views/text/silences.ts";

/**
 * Returns a warning for each silence that blocks repairs on some of `nodes`, if the batch may change a host.
 */
export function silenceWarnings(
  batch: Batch,
  nodes: readonly string[],
  silences: readonly SilenceInfo[],
): { warnings?: string[] } {
  const covered = (silence: SilenceInfo) => nodes.filter((node) => coversMember(silence, node));
  const holding = withEffect(silences, "repairs").filter((each) => covered(each).length > 0);
  const body = holding.length > 0 ? readBody(batch.body) : undefined;
  const checks = body?.type === "checks" ? body.checks : [];
  const warnings = silenceNotes(
    holding,
    checks.filter(mayChangeHost).map(({ name }) => name),
    (each) => `this batch may change ${describeNames(covered(each), { maxColumns: 60 })}:`,
  );
  return warnings.length > 0 ? { warnings } : {};
}
