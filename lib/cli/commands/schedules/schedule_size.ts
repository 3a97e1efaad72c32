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
import { describeNames } from "../../../model/views/name_list.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import { isTooOld, OLDEST_PEER } from "../../../base/features.ts";
import { UsageError } from "../../../base/errors.ts";
import { withSource } from "../../../base/flag_errors.ts";
import { encodeChecks } from "../../../model/encoded_checks.ts";
import type { Check } from "../../../model/check.ts";
import { type Definition, SCHEDULE_MAX_BYTES } from "../../../operations/schedules/definition.ts";
import { isPacked, pack, PACKED_MAX_BYTES } from "../../../operations/schedules/packing.ts";
import {
  type DefinitionVersions,
  encodeVersions,
  listDefinitions,
} from "../../../operations/schedules/versions.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";

/**
 * Raises `UsageError` if a schedule is too large even when compressed, or if it needs compression and a member
 * that is too old must read it. `replaced` is the version that the members run until then.
 */
export function requireRoom(
  name: string,
  versions: DefinitionVersions,
  members: readonly MemberInfo[],
  replaced?: Definition,
): void {
  const unable = withSource(
    `schedule ${name}`,
    () => listUnableToRead(versions, members, replaced),
  );
  if (unable.length === 0) return;
  throw new UsageError(
    `schedule ${name} has over ${SCHEDULE_MAX_BYTES} bytes in all its versions, and needs ` +
      `gossipcheckd ${OLDEST_PEER} or later: upgrade ${describeNames(unable, { maxColumns: 200 })}`,
  );
}

/**
 * The names of the members that must read these versions, but are too old for their size. A member that leaves
 * the target must read them too, or it would go on running the `replaced` version. Raises `UsageError`.
 */
export function listUnableToRead(
  versions: DefinitionVersions,
  members: readonly MemberInfo[],
  replaced?: Definition,
): string[] {
  // `encodeVersions` compresses if necessary, and raises if that is not enough.
  if (!isPacked(encodeVersions(versions))) return [];
  const definitions = [replaced, ...listDefinitions(versions)];
  const targets = definitions.flatMap((definition) => definition?.target ?? []);
  const mustRead = (member: MemberInfo) => targets.some((target) => isTargeted(member, target));
  return members.filter(isTooOld).filter(mustRead).map(({ name }) => name);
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
