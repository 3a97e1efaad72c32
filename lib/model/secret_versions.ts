/**
 * Named versions, by which a schedule refers to its secrets, and a secret refers to what was sent with it.
 * @module
 */
import { type Codec, count, list, row, text } from "../base/msgpack_codec.ts";

/** A version of a secret or of a schedule. */
export interface NamedVersion {
  readonly name: string;
  readonly version: number;
}

/** The stored encoding of a list of named versions. */
export const NAMED_VERSIONS: Codec<readonly NamedVersion[]> = list(
  row<NamedVersion>({ name: text({ min: 1, max: 255 }), version: count() }),
  1_000,
);

/** The version with a name; undefined if the list has none. */
export function findVersion(
  versions: readonly NamedVersion[] | undefined,
  name: string,
): number | undefined {
  return versions?.find((each) => each.name === name)?.version;
}

/** A version of a schedule, as a user of secrets. */
export interface SecretUser extends NamedVersion {
  /** The versions of the secrets that it was sent with; absent before release 0.7.0. */
  readonly secrets: readonly NamedVersion[] | undefined;
  uses(secret: string): boolean;
}

/** Why a member must not use a secret for a schedule yet. */
export interface AwaitedSecret {
  readonly secret: string;
  /** What the member waits for, such as `version 3 of secret db`. */
  readonly what: string;
  /** Whether the member has some value of the secret, which it could mix with new files. */
  readonly hasValue: boolean;
}
