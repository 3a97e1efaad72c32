/**
 * How the variables of two versions of a schedule differ.
 * @module
 */
import { PATH_MAX_BYTES } from "../../base/limits.ts";
import { type Codec, list, optional, record, text } from "../../base/msgpack_codec.ts";
import { SHOWN_VALUE_MAX_BYTES, type VariableValue } from "../variable_values.ts";
import type { KeptVariableRecord, VariableChangeRecord } from "./records/plan_records.ts";
import { admin, open, type Visibility } from "../visibility.ts";

const NAME = text({ max: PATH_MAX_BYTES });
const SHOWN = optional(text({ max: SHOWN_VALUE_MAX_BYTES }));

/** The changes in the record of a deployment, and in replies. */
export const VARIABLE_CHANGES: Codec<readonly VariableChangeRecord[], Visibility> = list(
  record<VariableChangeRecord, Visibility>({
    name: open(NAME),
    before: admin(SHOWN),
    after: admin(SHOWN),
  }),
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

/** Such as `keeps -var tag="1.1", which overrides "1.0" of the file`. */
export function describeKeptVariable({ name, value, overrides }: KeptVariableRecord): string {
  const own = overrides === undefined
    ? ""
    : `, which overrides ${JSON.stringify(overrides)} of the file`;
  return `keeps -var ${name}${value === undefined ? "" : `=${JSON.stringify(value)}`}${own}`;
}
