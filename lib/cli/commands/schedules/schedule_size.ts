/**
 * Checks the size of a schedule before anything is sent.
 *
 * All versions of a schedule (the present one, the previous one, and one that is being rolled out) are stored
 * together, as one value of a replicated map. Above `SCHEDULE_MAX_BYTES` it is compressed, or _packed_, and must
 * then fit in `PACKED_MAX_BYTES`.
 * @module
 */
import { withSource } from "../../../base/flag_errors.ts";
import { encodeChecks } from "../../../model/encoded_checks.ts";
import type { Check } from "../../../model/check.ts";
import { pack, PACKED_MAX_BYTES } from "../../../operations/schedules/packing.ts";
import { type DefinitionVersions, encodeVersions } from "../../../operations/schedules/versions.ts";

/** Raises `UsageError` if the versions of a schedule are too large even when compressed. */
export function requireRoom(name: string, versions: DefinitionVersions): void {
  withSource(`schedule ${name}`, () => encodeVersions(versions));
}

/**
 * Returns a message if the checks alone exceed the size of a compressed schedule. It needs no cluster, so
 * `gcheck validate` can use it.
 */
export function findSizeProblem(checks: readonly Check[]): string | undefined {
  const plain = encodeChecks(checks);
  if (plain.length <= PACKED_MAX_BYTES) return undefined;
  const { length } = pack(plain);
  if (length <= PACKED_MAX_BYTES) return undefined;
  return `too large to deploy: the checks are ${length} bytes long when compressed; maximum ` +
    `${PACKED_MAX_BYTES}: give long contents as a source, or divide the checks among several schedules`;
}
