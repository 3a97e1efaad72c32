/**
 * Checks the size of a schedule before anything is sent.
 *
 * All versions of a schedule (the present one, the previous one, and one that is being rolled out) are stored
 * together, as one value of a replicated map. Two limits apply to that value:
 * - Up to `SCHEDULE_MAX_BYTES`, it is stored uncompressed, and every release can read it.
 * - A larger value is compressed, or _packed_, and must then fit in `PACKED_MAX_BYTES`. Members older than
 *   `OLDEST_PEER` may be unable to read it.
 * @module
 */
import { describeNames } from "../../../status/name_list.ts";
import { isTargeted } from "../../../status/member_selection.ts";
import { isTooOld, OLDEST_PEER } from "../../../base/features.ts";
import { UsageError } from "../../../base/errors.ts";
import { withSource } from "../../../base/flag_errors.ts";
import { encodeChecks } from "../../../model/encoded_checks.ts";
import type { Check } from "../../../model/check.ts";
import { SCHEDULE_MAX_BYTES } from "../../../schedules/definition.ts";
import { isPacked, pack, PACKED_MAX_BYTES } from "../../../schedules/packing.ts";
import { type DefinitionVersions, encodeVersions } from "../../../schedules/versions.ts";
import type { MemberInfo } from "../../../status/read_model.ts";

/**
 * Raises `UsageError` if a schedule is too large even when compressed, or if it needs compression and targets
 * a member that is too old.
 */
export function requireRoom(
  name: string,
  versions: DefinitionVersions,
  members: readonly MemberInfo[],
): void {
  // `encodeVersions` compresses if necessary, and raises if that is not enough.
  const encoded = withSource(`schedule ${name}`, () => encodeVersions(versions));
  if (!isPacked(encoded)) return;

  const activeVersions = [versions.present, versions.stage?.definition];
  const targets = activeVersions.flatMap((definition) => definition?.target ?? []);
  const tooOld = members.filter(isTooOld).filter((member) =>
    targets.some((target) => isTargeted(member, target))
  );
  if (tooOld.length === 0) return;
  const names = describeNames(tooOld.map((member) => member.name), { maxColumns: 200 });
  throw new UsageError(
    `schedule ${name} has over ${SCHEDULE_MAX_BYTES} bytes in all its versions, and needs ` +
      `gossipcheckd ${OLDEST_PEER} or later: upgrade ${names}`,
  );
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
