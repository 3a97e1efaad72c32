/**
 * The values of `-var` that a version of a schedule stores, so that later versions keep them. Members run the
 * rendered checks, and never read these.
 * @module
 */
import { BATCH_BODY_MAX_BYTES, PATH_MAX_BYTES } from "../../base/limits.ts";
import { type Codec, list, optional, row, text } from "../../base/msgpack_codec.ts";

/** What a schedule is deployed from. A role and the fleet file that lists it may have different values. */
export type FileKind = "fleet" | "role";

/**
 * A value from `-var`. By kind of file, it has the digest of the value that it overrides: empty if that file has
 * none, and absent if that is unknown.
 */
export interface VariableOverride extends Readonly<Partial<Record<FileKind, string | undefined>>> {
  readonly name: string;
  /** Absent for a credential of a download, which no member may get. */
  readonly value?: string | undefined;
}

const DIGEST = optional(text({ max: 64 }));

/** The overrides in a definition. */
export const VARIABLE_OVERRIDES: Codec<readonly VariableOverride[]> = list(row<VariableOverride>({
  name: text({ max: PATH_MAX_BYTES }),
  value: optional(text({ max: BATCH_BODY_MAX_BYTES })),
  fleet: DIGEST,
  role: DIGEST,
}));

/** An override as a token without `admin` gets it. A digest would confirm a guess, so it has none. */
export function hideOverride({ name, value }: VariableOverride): VariableOverride {
  return { name, value: value && "" };
}

/** The overrides that differ, as lines of a diff without their values. To learn a file's value is no change. */
export function diffOverrides(
  before: readonly VariableOverride[] = [],
  after: readonly VariableOverride[] = [],
): { name: string; before?: string; after?: string }[] {
  return [...new Set([...before, ...after].map(({ name }) => name))].flatMap((variable) => {
    const [old, next] = [before, after].map((all) => all.find(({ name }) => name === variable));
    const name = `-var ${variable}`;
    if (old === undefined) return { name, after: "kept" };
    if (next === undefined) return { name, before: "kept" };
    const isSame = old.value === next.value &&
      (["fleet", "role"] as const).every((kind) => (old[kind] ?? next[kind]) === next[kind]);
    return isSame ? [] : { name, before: "kept", after: "given again" };
  });
}
