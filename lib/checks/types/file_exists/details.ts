/**
 * What a member reports about a path for `gcheck add -repair`, beyond the fields of its check.
 * @module
 */
import { dirname, resolve } from "@std/path";
import { HostError } from "../../../base/errors.ts";
import { ACTION_OUTPUT_MAX_BYTES } from "../../../base/limits.ts";
import { findUndecodablePaths } from "../../../base/undecodable_names.ts";
import { utf8Length } from "../../../base/utf8.ts";
import type { ProbeContext } from "../../check_type.ts";

/** The details of a path. */
export interface PathDetails {
  /** Of a file. */
  readonly sizeBytes?: number;
  /** Of a link: the absolute path that it names, which may be another link. */
  readonly target?: string;
  readonly isDangling?: boolean;
  /** Of a folder: its entries, or else why they cannot be listed. */
  readonly names?: readonly string[];
  readonly obstacle?: string;
}

/** Reads the details of a path that exists. Rejects with `HostError`. */
export async function readPathDetails(path: string, context: ProbeContext): Promise<PathDetails> {
  const { host } = context;
  const status = await host.fileStatus(path, { ...context, follow: false });
  if (status?.type === "directory") {
    return await listFolder(path, context).catch((error) => {
      if (!(error instanceof HostError)) throw error;
      return { obstacle: error.message };
    });
  }
  if (status?.type !== "symlink") return { sizeBytes: status?.sizeBytes };
  const text = status.linkTarget!;
  // `..` leaves the real folder, which differs from the named one below a link.
  const real = text.includes("..") ? await host.realPath(dirname(path), context) : undefined;
  const isDangling = await host.fileStatus(path, context) === undefined;
  return { target: resolve(real ?? dirname(path), text), isDangling };
}

async function listFolder(path: string, context: ProbeContext): Promise<PathDetails> {
  const { host } = context;
  const names = (await host.list(path, context) ?? []).toSorted();
  if (utf8Length(JSON.stringify({ names })) > ACTION_OUTPUT_MAX_BYTES) {
    return { obstacle: `it has ${names.length} entries` };
  }
  const undecodable = await findUndecodablePaths(
    [path],
    (script, args) => host.inspect(script, { ...context, args }),
  );
  return undecodable.length === 0 ? { names } : { obstacle: "a name in it is not UTF-8" };
}
