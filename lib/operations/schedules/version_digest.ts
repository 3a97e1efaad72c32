/**
 * The identity of a schedule's version. Unlike the hash of its entry, it stays the same through the stages, the
 * commit and the rollback of a deployment.
 * @module
 */
import { createHash } from "node:crypto";
import type { Definition } from "./definition.ts";
import { digestChecks } from "./release_marks.ts";

const DIGESTS = new WeakMap<Definition, string>();

/** Identifies what a version does to a host: its checks, and the versions of its secrets. */
export function digestVersion(definition: Definition): string {
  const digest = DIGESTS.get(definition) ??
    createHash("sha256").update(digestChecks(definition.ownChecks ?? definition.checks))
      .update((definition.secrets ?? []).map(({ name, version }) => `${name} ${version}`).join())
      .digest("hex").slice(0, 24);
  DIGESTS.set(definition, digest);
  return digest;
}
