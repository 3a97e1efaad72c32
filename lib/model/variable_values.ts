/**
 * The values that the variables of a schedule had in one version. They let a plan name what a release
 * changes, also if the diff of a file is hidden.
 * @module
 */
import { PATH_MAX_BYTES } from "../base/limits.ts";
import { type Codec, type Decoded, list, optional, row, text } from "../base/msgpack_codec.ts";

/** A longer value is not shown. */
export const SHOWN_VALUE_MAX_BYTES = 200;

/** A variable that the checks of a version use. */
export type VariableValue = Decoded<typeof VARIABLE_VALUE>;
const VARIABLE_VALUE = row({
  name: text({ max: PATH_MAX_BYTES }),
  /** Covers the values for single members too. */
  digest: text({ max: 64 }),
  /** Absent if it is confidential, long, or not the same string, number or boolean on all members. */
  shown: optional(text({ max: SHOWN_VALUE_MAX_BYTES })),
});

/** The variables in a stored version. */
export const VARIABLE_VALUES: Codec<readonly VariableValue[]> = list(VARIABLE_VALUE);
