/**
 * The step `fingerprint`: saves the fingerprints of the files that a `folder` operation has written, so that
 * the next comparison need not read them. It runs in a later order, since a fingerprint is valid only once
 * its file has been unchanged for `SETTLED_MS`.
 * @module
 */
import { CHUNK_BYTES, pickEntries, splitEntryPath } from "../../model/artifact.ts";
import { type FileStamp, Fingerprints, SETTLED_MS } from "../../model/fingerprints.ts";
import type { OpenEntry, OpenStatus } from "../../base/platform/folders.ts";
import { readDigest } from "./entry_states.ts";
import type { FingerprintStep } from "./operations.ts";
import { type OrderContext, WRITABLE_BY_OTHERS } from "./order_context.ts";

/** Rejects with `HostError`. */
export async function saveFingerprints(step: FingerprintStep, host: OrderContext): Promise<void> {
  const { system, order } = host;
  const cache = system.openCache(order.fingerprints!);
  const known = new Fingerprints(step.realPath, {
    cache,
    worthLength: 0,
    nowMs: step.writtenMs + SETTLED_MS + 1,
  });
  const list = await host.readList(step.parts);
  const files = pickEntries(list, step.positions).filter((entry) => entry.type === "file");
  const top = await host.openDirectory(step.realPath);
  if (top === undefined) return;
  for (const [folder, same] of Map.groupBy(files, ({ path }) => splitEntryPath(path).folder)) {
    using directory = openBelow(top.entry, folder);
    for (const entry of same) {
      using file = directory?.open(splitEntryPath(entry.path).name);
      if (file === undefined) continue;
      const { status } = file;
      const isUntouched = status.type === "file" && status.sizeBytes === entry.size &&
        status.changedMs <= step.writtenMs &&
        Math.floor(status.modifiedMs!) === Math.floor(order.sentAtMs!);
      if (!isUntouched) continue;
      // If another user can write to the file, verify its content: that user could have edited it and reset
      // its time.
      const isPrivate = status.userId === system.userId && !(status.mode & WRITABLE_BY_OTHERS);
      const isVerified = isPrivate ||
        (entry.size <= CHUNK_BYTES && readDigest(file) === entry.digests[0]);
      if (isVerified) known.note(known.keyOf(roundTimes(status)), entry.digests.join(""));
    }
  }
  known.saveWithEarlier(list);
}

/**
 * Rounds times to the precision that a comparison gets from Deno: milliseconds, and seconds for the ctime.
 */
function roundTimes({ identity, sizeBytes, modifiedMs, changedMs }: OpenStatus): FileStamp {
  return {
    identity,
    sizeBytes,
    modifiedMs: Math.floor(modifiedMs!),
    changedMs: Math.floor(changedMs / 1_000) * 1_000,
  };
}

/** Follows no link; undefined if there is no such directory. */
function openBelow(top: OpenEntry, folder: string): OpenEntry | undefined {
  let directory = top.open(".");
  for (const name of folder.split("/").filter(Boolean)) {
    const inner = directory?.open(name);
    directory?.[Symbol.dispose]();
    directory = inner;
    if (directory?.status.type !== "directory") return void directory?.[Symbol.dispose]();
  }
  return directory;
}
