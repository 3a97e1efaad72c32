/**
 * The digests that identify the `copy` of a file and the repair of `file_equals` in a node's `-allow-commands`
 * and in its audit log. They are those of the shell scripts that once did the work, and must not change.
 * @module
 */
import { sha256Of } from "../probes/command_input.ts";

const DIGESTS = {
  plain: "7a156e79c36bf33c7c6ccd9bc68ca791627561868dfcc13b28f3c5b2f4cf2eb8",
  validating: "2a6294c83e68f62ec726334933a4a5c2d10d251b3663462d77e143dd15b9b694",
  large: "15160a9908aa96c3914dac888d94df39f04f5317498b91d73c39783da6fff553",
};
const PREFIX = "# copy ";

/** What a policy can tell apart: whether the content is an artifact, and whether a command validates it. */
export interface CopyKind {
  readonly isLarge: boolean;
  readonly validates: boolean;
}

/** The digest that a policy has for a kind of copy. */
export function chooseCopyDigest({ isLarge, validates }: CopyKind): string {
  return DIGESTS[isLarge ? "large" : validates ? "validating" : "plain"];
}

/** The field `script` of a copy, which names its digest. */
export function nameCopyScript(kind: CopyKind): string {
  return PREFIX + chooseCopyDigest(kind);
}

/**
 * The digest of the copy that the field `script` names; undefined for any other script. Stored batches, and those
 * of clients of 0.14.0, have the whole text of the former script.
 */
export function findCopyDigest(script: unknown): string | undefined {
  if (typeof script !== "string") return undefined;
  const digest = script.startsWith(PREFIX) ? script.slice(PREFIX.length) : sha256Of(script);
  return Object.values(DIGESTS).find((each) => each === digest);
}
