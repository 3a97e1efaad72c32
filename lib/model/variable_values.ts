/**
 * The values that the variables of a schedule had in one version, and how they differ from those of another. They
 * let a plan name what a release changes, also if the diff of a file is hidden.
 * @module
 */
import { PATH_MAX_BYTES } from "../base/limits.ts";
import { type Codec, list, optional, record, row, text } from "../base/msgpack_codec.ts";
import type { VariableChangeRecord } from "./views/records/plan_records.ts";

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

const NAME = text({ max: PATH_MAX_BYTES });
const SHOWN = optional(text({ max: SHOWN_VALUE_MAX_BYTES }));

/** The variables in a stored version. */
export const VARIABLE_VALUES: Codec<readonly VariableValue[]> = list(
  row<VariableValue>({ name: NAME, digest: text({ max: 64 }), shown: SHOWN }),
);

/** The changes in the record of a deployment, and in replies. */
export const VARIABLE_CHANGES: Codec<readonly VariableChangeRecord[]> = list(
  record<VariableChangeRecord>({ name: NAME, before: SHOWN, after: SHOWN }),
);

/** The variables that differ, by name. If one of the two values is not shown, neither is. */
export function diffVariables(
  before: readonly VariableValue[],
  after: readonly VariableValue[],
): VariableChangeRecord[] {
  const byName = (all: readonly VariableValue[]) => new Map(all.map((it) => [it.name, it]));
  const [olds, news] = [byName(before), byName(after)];
  return [...new Set([...olds.keys(), ...news.keys()])].sort().flatMap((name) => {
    const [old, now] = [olds.get(name), news.get(name)];
    if (old?.digest === now?.digest) return [];
    const isShown = [old, now].every((it) => it === undefined || it.shown !== undefined);
    return isShown ? { name, before: old?.shown, after: now?.shown } : { name };
  });
}

/** Such as `tag: "1.0" -> "1.1"`, or `password changes`. */
export function describeVariableChange({ name, before, after }: VariableChangeRecord): string {
  if (before === undefined && after === undefined) return `${name} changes`;
  const show = (value?: string) => value === undefined ? "(none)" : JSON.stringify(value);
  return `${name}: ${show(before)} -> ${show(after)}`;
}
