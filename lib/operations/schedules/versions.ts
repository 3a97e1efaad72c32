/**
 * The versions in the entry of a schedule: the current version, the previous one, and during a roll-out a new
 * version that only some members run.
 *
 * `gcheck` writes and signs each stage of a roll-out, so no daemon leads it.
 * @module
 */
import { GossipcheckError, UsageError } from "../../base/errors.ts";
import {
  boolean,
  bytes,
  type Codec,
  count,
  type Decoded,
  decodeMessage,
  encodeMessage,
  list,
  mapped,
  optional,
  row,
  trailing,
} from "../../base/msgpack_codec.ts";
import { MEMBER, TOKEN } from "../../model/schedule_codec.ts";
import { withStagedSettings } from "../../model/schedule_settings.ts";
import {
  decodeDefinition,
  DEFINITION,
  type Definition,
  encodeDefinition,
  SCHEDULE_MAX_BYTES,
  withTimingItem,
} from "./definition.ts";
import { pack, PACKED_MAX_BYTES, unpack, UNPACKED_MAX_BYTES } from "./packing.ts";

/** A version, and the members that run it. */
export interface AssignedVersion {
  readonly definition: Definition;
  readonly nodes: readonly string[];
}

/** The value of an entry in `DEFINITIONS`. It has `present`, `stage` or both. */
export interface DefinitionVersions {
  /**
   * The version that all members outside the stage run. Absent while the schedule's first version is rolled
   * out.
   */
  readonly present?: Definition | undefined;
  /** The encoded version that `schedule rollback` restores. */
  readonly previous?: Uint8Array | undefined;
  readonly stage?: StagedVersion | undefined;
  /** Whether a rollback has restored `present`. */
  readonly isRollback?: boolean | undefined;
  /** The last version number of `previous`. An older gcheck writes none. */
  readonly previousNumber?: number | undefined;
  /** During a roll-out: the last version number that `present` had before it. */
  readonly presentNumber?: number | undefined;
}

/** The fields that follow the shared definition in an entry. Older releases ignore them. */
interface Extension extends Omit<DefinitionVersions, "present"> {
  /** Whether there is no present version. */
  readonly isFirst?: boolean | undefined;
  /** Whether the present version has no voters, and the definition has those of the stage. */
  readonly hasStagedBrakes?: boolean | undefined;
}

const ENCODED = bytes({ max: UNPACKED_MAX_BYTES });
const NESTED = mapped(ENCODED, { read: decodeDefinition, write: encodeDefinition });

/** A version of an unfinished deployment, and the members that keep it until their turn. */
export type KeptVersion = Decoded<typeof KEPT_VERSION>;
const KEPT_VERSION = row({
  definition: NESTED,
  nodes: list(MEMBER),
  /** The members that had it before their turn. They return to it if the new version fails. Absent in older records. */
  former: trailing(list(MEMBER)),
  /** The members that need it, because the present version fails there. By default, all of `nodes`. */
  fixed: trailing(list(MEMBER)),
});

/** A new version, and the members that run it. */
export type StagedVersion = Decoded<typeof STAGED_VERSION>;
const STAGED_VERSION = row({
  definition: NESTED,
  nodes: list(MEMBER),
  /** The id of the deployment that the stage belongs to. Its members can then roll back their changes. */
  deployment: optional(TOKEN),
  /** Whether it replaces a version that has failed. Those failures then do not block its members' repairs. */
  isFix: trailing(boolean),
  /** The earlier versions that some of `nodes` still run. */
  kept: trailing(list(KEPT_VERSION)),
  /** The members that have got this very version from another deployment, and keep it if this one fails. */
  adopted: trailing(list(MEMBER)),
  /** The members that have rolled back, to a kept version or to the present one. */
  returned: trailing(list(MEMBER)),
});

const EXTENSION = optional(row<Extension>({
  previous: optional(ENCODED),
  stage: optional(STAGED_VERSION),
  isRollback: optional(boolean),
  isFirst: optional(boolean),
  hasStagedBrakes: optional(boolean),
  previousNumber: optional(count(Number.MAX_SAFE_INTEGER)),
  presentNumber: optional(count(Number.MAX_SAFE_INTEGER)),
}));
/** The index of the extension in the row of the timing. */
const EXTENSION_AT = 4;
/** A target that matches no member. */
const NO_MEMBER = { where: "staged=true, staged!=true" };

const VERSIONS: Codec<DefinitionVersions> = {
  encode: (versions) => {
    const { present, ...rest } = versions;
    const shared = sharedDefinition(versions);
    const isFirst = present === undefined;
    const hasStagedBrakes = shared.brakes !== present?.brakes;
    const visible = DEFINITION.encode(isFirst ? { ...shared, target: NO_MEMBER } : shared);
    const extension = EXTENSION.encode({ ...rest, isFirst, hasStagedBrakes });
    return withTimingItem(visible, EXTENSION_AT, extension);
  },
  decode: (value, at) => {
    const definition = DEFINITION.decode(value, at);
    const { isFirst, hasStagedBrakes, ...rest } =
      EXTENSION.decode((value as [unknown[]])[0][EXTENSION_AT], `${at}.versions`) ?? {};
    const versions: DefinitionVersions = rest;
    if (isFirst && versions.stage) return versions;
    const hasVoters = !hasStagedBrakes && definition.brakes.arbiters.length > 0;
    return { ...versions, present: hasVoters ? definition : withoutVoters(definition) };
  },
};

function withoutVoters({ choice: _, brakes: limits, ...definition }: Definition): Definition {
  const { maxRepairs, repairWindowMs } = limits;
  return { ...definition, brakes: { maxRepairs, repairWindowMs, arbiters: [] } };
}

/**
 * Returns the definition whose repair limits and alert settings apply to all members, which is the current
 * version. If that version has no voters, it gets the voters of the stage, and the limits that need them.
 */
export function sharedDefinition({ present, stage }: DefinitionVersions): Definition {
  if (present === undefined) return stage!.definition;
  if (present.brakes.arbiters.length > 0 || !stage?.definition.brakes.arbiters.length) {
    return present;
  }
  const { brakes: limits, choice } = stage.definition;
  const { maxRepairs, repairWindowMs } = present.brakes;
  return { ...present, brakes: { ...limits, maxRepairs, repairWindowMs }, choice };
}

/**
 * Returns the definition that a member runs if the target matches it; undefined if no version has reached it
 * yet.
 */
export function definitionForMember(
  versions: DefinitionVersions,
  node: string,
): Definition | undefined {
  const { present, stage } = versions;
  if (!stage?.nodes.includes(node)) return present && sharedDefinition(versions);
  const { definition } = stage.kept?.find(({ nodes }) => nodes.includes(node)) ?? stage;
  const { checks, mark, secrets, restoration } = definition;
  const { restoration: _, ...shared } = sharedDefinition(versions);
  return {
    ...withStagedSettings(shared, definition),
    checks,
    ...mark && { mark },
    ...secrets && { secrets },
    ...restoration && { restoration },
  };
}

/** All definitions that some member may run, the oldest first. */
export function listDefinitions({ present, stage }: DefinitionVersions): Definition[] {
  const staged = stage ? [...stage.kept ?? [], stage].map(({ definition }) => definition) : [];
  return present ? [present, ...staged] : staged;
}

/** The members of a stage, by the version that they run. That of the stage itself comes last. */
export function splitStage({ definition, nodes, kept = [] }: StagedVersion): AssignedVersion[] {
  const waiting = new Set(kept.flatMap((each) => each.nodes));
  return [...kept, { definition, nodes: nodes.filter((node) => !waiting.has(node)) }];
}

/** The versions after the rollback of a stage. */
export function withoutStage(
  { present, previous, previousNumber }: DefinitionVersions,
): DefinitionVersions {
  return { present, previous, previousNumber, isRollback: true };
}

/** The versions after the commit of a stage. */
export function withStageAsPresent(
  { present, presentNumber, stage }: DefinitionVersions,
): DefinitionVersions {
  const previous = present && encodeDefinition(present);
  return { present: stage!.definition, previous, previousNumber: presentNumber };
}

/** Encodes the versions, packed if they are large. Drops `previous` if it does not fit. Raises `UsageError`. */
export function encodeVersions(versions: DefinitionVersions): Uint8Array {
  const encoded = encodeMessage(VERSIONS, versions);
  if (encoded.length <= SCHEDULE_MAX_BYTES) return encoded;
  const packed = pack(encoded);
  if (packed.length <= PACKED_MAX_BYTES) return packed;
  if (versions.previous) return encodeVersions({ ...versions, previous: undefined });
  const what = versions.stage && versions.present ? "its old and new version are" : "it is";
  throw new UsageError(
    `${what} ${packed.length} bytes long when compressed; maximum ${PACKED_MAX_BYTES}: give long ` +
      "contents as a source, or divide the checks among several schedules",
  );
}

/** Decodes the value of an entry. Raises `WireError`. */
export function decodeVersions(value: Uint8Array): DefinitionVersions {
  const what = "the schedule";
  return decodeMessage(unpack(value), { codec: VERSIONS, what });
}

/** Like `decodeVersions`. Returns no versions if this release cannot read them. */
export function tryDecodeVersions(value: Uint8Array | undefined): DefinitionVersions {
  try {
    return value ? decodeVersions(value) : {};
  } catch (error) {
    if (error instanceof GossipcheckError) return {};
    throw error;
  }
}
