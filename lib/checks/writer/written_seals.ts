/**
 * Seals the new directories of a `folder` operation while nobody else can reach them, so that the next
 * comparison reads none of their files.
 * @module
 */
import type { ListEntry } from "../../model/artifact.ts";
import {
  SEALED_LIST_MIN_BYTES,
  type SealedFolder,
  Seals,
  SMALL_READS_MAX,
} from "../../model/seals.ts";
import { type OrderContext, WRITABLE_BY_OTHERS } from "./order_context.ts";

/**
 * Seals directories whose files are durable. `staged` maps each to its absolute path in a stage. Returns the
 * directories whose small files need no fingerprints: they are sealed, and quick to read if that seal breaks.
 */
export function sealStaged(
  staged: ReadonlyMap<string, string>,
  folder: SealedFolder,
  written: readonly ListEntry[],
  { order: { fingerprints, sentAtMs }, system }: OrderContext,
): Set<string> {
  const covered = new Set<string>();
  if (staged.size === 0 || folder.list.length < SEALED_LIST_MIN_BYTES) return covered;
  // An edit within one tick of the ctime shows only in the modification time, which the writer has set to
  // `sentAtMs`. Another user could reset that.
  const isPrivate = (folder.owner.userId ?? system.userId) === system.userId &&
    written.every((each) => each.type !== "file" || !(each.mode & WRITABLE_BY_OTHERS));
  if (!isPrivate || fingerprints === undefined || sentAtMs === undefined) return covered;
  const seals = new Seals(folder, system.openCache(fingerprints));
  for (const [inner, path] of staged) {
    const survey = system.survey(path);
    if (survey && seals.add(inner, survey) && survey.count <= SMALL_READS_MAX) covered.add(inner);
  }
  seals.save({ isPartial: true });
  return covered;
}
