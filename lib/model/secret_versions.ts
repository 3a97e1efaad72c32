/**
 * The version numbers that keep a schedule and its secrets in step.
 *
 * One command can change a schedule and its secrets together, but they reach a member separately, in any
 * order. A repair in between could install a new certificate beside the old private key, and so break the
 * service. To prevent that, a schedule lists the versions of the secrets that were sent with it, and a secret
 * lists those of the schedules and the other secrets. The member blocks such repairs until it has them all
 * (`lib/operations/secrets/awaited.ts`).
 * @module
 */
import { type Codec, count, type Decoded, list, row, text } from "../base/msgpack_codec.ts";

/** The name of a secret or of a schedule, and the number of one of its versions. */
export type NamedVersion = Decoded<typeof NAMED_VERSION>;
const NAMED_VERSION = row({ name: text({ min: 1, max: 255 }), version: count() });

/** The stored encoding of a list of named versions. */
export const NAMED_VERSIONS: Codec<readonly NamedVersion[]> = list(
  NAMED_VERSION,
  1_000,
);

/** Returns the version number that the list has for `name`, if any. */
export function findVersion(
  versions: readonly NamedVersion[] | undefined,
  name: string,
): number | undefined {
  return versions?.find((each) => each.name === name)?.version;
}

/** The secrets that one version of a schedule needs. `name` and `version` are the schedule's. */
export interface ScheduleSecretNeeds extends NamedVersion {
  /** The versions of the secrets that it was sent with; absent in older records. */
  readonly secrets: readonly NamedVersion[] | undefined;
  /** Whether a check of the schedule may use the secret with this name. */
  uses(secret: string): boolean;
}

/** Why a member must not use a secret for a schedule yet. */
export interface AwaitedSecret {
  readonly secret: string;
  /** What the member waits for, such as `version 3 of secret db`. */
  readonly what: string;
  /**
   * Whether the member has a value of the secret, from a version that may not fit the schedule. New checks
   * then wait even if they do not name the secret: one may write the certificate that belongs to a new key.
   */
  readonly hasValue: boolean;
}
