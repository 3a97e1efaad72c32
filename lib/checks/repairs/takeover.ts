/**
 * Compares a path with what a schedule has written there (`path_history.ts`).
 * A _state_ identifies the type and the content of a path, in the format of `describeWanted`.
 * @module
 */
import { CHUNK_BYTES, digestOfChunk } from "../../model/artifact.ts";
import type { FileStatus } from "../../base/platform/host.ts";
import { describeWanted, NOTHING } from "../writer/entry_states.ts";
import type { Takeover } from "../path_history.ts";
import type { ProbeContext } from "../probe_context.ts";
import { readBlocks } from "../probes/text/file_blocks.ts";
import { hasStamp } from "../../model/file_stamp.ts";
import type { Operation } from "./repair.ts";

/**
 * Reads the state of a path, without following a link. `present` saves the read if the file has not changed
 * since. Rejects with `HostError`.
 */
export async function readPathState(
  path: string,
  context: ProbeContext,
  present?: Operation["present"],
): Promise<{ state: string; status: FileStatus | undefined }> {
  const status = await context.host.fileStatus(path, { ...context, follow: false });
  if (status?.type === "symlink") {
    return { status, state: describeWanted({ type: "symlink", target: status.linkTarget! }) };
  }
  if (status?.type !== "file") return { status, state: status?.type ?? NOTHING };
  if (present && hasStamp(status, present.stamp)) {
    return { status, state: describeBytes(present.bytes) };
  }
  const digests: string[] = [];
  for await (const block of readBlocks(context.host, path, context)) {
    digests.push(digestOfChunk(block));
  }
  return { status, state: describeWanted({ type: "file", digests }) };
}

/** The state that an operation gives its path; undefined if it keeps the content, or does not have all of it. */
export function findWrittenState(operation: Operation): string | undefined {
  if (operation.kind === "remove") return NOTHING;
  if (operation.kind === "link") {
    return describeWanted({ type: "symlink", target: operation.target });
  }
  if (operation.kind !== "write") return undefined;
  const { content } = operation;
  if ("pieces" in content) return describeWanted({ type: "file", digests: content.pieces });
  if (!("base64" in content)) return undefined;
  return describeBytes(Uint8Array.fromBase64(content.base64));
}

function describeBytes(bytes: Uint8Array): string {
  const digests: string[] = [];
  for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
    digests.push(digestOfChunk(bytes.subarray(start, start + CHUNK_BYTES)));
  }
  return describeWanted({ type: "file", digests });
}

/**
 * The takeover that a rollback to a version must cover. Several in a row count as one, as after the renaming of a
 * check, unless something else has written the file between them.
 */
export function chooseTakeover(all: readonly Takeover[], version: number): Takeover | undefined {
  const later = all.filter((each) => each.version > version);
  let chosen: Takeover | undefined;
  for (const next of later.filter(({ attributes }) => attributes === undefined)) {
    if (chosen?.written.includes(next.before)) {
      const written = [...chosen.written, ...next.written];
      chosen = { ...chosen, written, isEdited: chosen.isEdited || next.isEdited };
    } else chosen = next;
  }
  return chosen ?? later.at(-1);
}
