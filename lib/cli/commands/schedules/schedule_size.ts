/**
 * Checks the size of a schedule before anything is sent.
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

/** Raises `UsageError` if the versions fit in no entry that the targeted members can read. */
export function requireRoom(
  name: string,
  versions: DefinitionVersions,
  members: readonly MemberInfo[],
): void {
  if (!isPacked(withSource(`schedule ${name}`, () => encodeVersions(versions)))) return;
  const targets = [versions.present, versions.stage?.definition].flatMap((it) => it?.target ?? []);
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

/** Why checks that were loaded for a schedule are too large for one. */
export function findSizeProblem(checks: readonly Check[]): string | undefined {
  const plain = encodeChecks(checks);
  const { length } = plain.length > PACKED_MAX_BYTES ? pack(plain) : plain;
  if (length <= PACKED_MAX_BYTES) return undefined;
  return `too large to deploy: the checks are ${length} bytes long when compressed; maximum ` +
    `${PACKED_MAX_BYTES}: give long contents as a source, or divide the checks among several schedules`;
}
