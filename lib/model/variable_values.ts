/**
 * The values that the variables of a schedule had in one version. They let a plan name what a release
 * changes, also if the diff of a file is hidden.
 * @module
 */
import { PATH_MAX_BYTES } from "../base/limits.ts";
import { type Codec, list, optional, row, text } from "../base/msgpack_codec.ts";

/** A longer value is not shown. */
export const SHOWN_VALUE_MAX_BYTES = 200;

/** A variable that the checks of a version use. */
export interface VariableValue {
  readonly name: string;
  /** Covers the values for single members too. */
  readonly digest: string;
  /** Absent if it is confidential, long, or not the same string, number or boolean on all members. */
  readonly shown?: string | undefined;
}

/** The variables in a stored version. */
export const VARIABLE_VALUES: Codec<readonly VariableValue[]> = list(
  row<VariableValue>({
    name: text({ max: PATH_MAX_BYTES }),
    digest: text({ max: 64 }),
    shown: optional(text({ max: SHOWN_VALUE_MAX_BYTES })),
  }),
);
