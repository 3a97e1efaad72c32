/**
 * The files of a node's store of chunks, in its state directory.
 * @module
 */
import type { ChunkFiles } from "../../platform/folders.ts";
import { systemError } from "./folder_reader.ts";

/** The chunks in a directory, which only the daemon's user can read. */
export function openChunkFiles(directory: string): ChunkFiles {
  const attempt = <T>(doing: string, work: () => Promise<T>) =>
    work().catch((cause) => Promise.reject(systemError(`cannot ${doing} ${directory}`, cause)));
  const unlessMissing = (error: unknown) => {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
    return undefined;
  };
  return {
    directory,
    list: () =>
      attempt("read", async () => {
        const sizes = new Map<string, number>();
        if (await Deno.stat(directory).catch(unlessMissing) === undefined) return sizes;
        for await (const { name } of Deno.readDir(directory)) {
          sizes.set(name, (await Deno.lstat(`${directory}/${name}`)).size);
        }
        return sizes;
      }),
    read: (name, buffer) =>
      attempt("read", async () => {
        using file = await Deno.open(`${directory}/${name}`).catch(unlessMissing);
        if (file === undefined) return undefined;
        // A regular file gives fewer bytes only at its end.
        return buffer.subarray(0, await file.read(buffer) ?? 0);
      }),
    write: (name, bytes) =>
      attempt("write to", async () => {
        const write = () => Deno.writeFile(`${directory}/${name}`, bytes, { mode: 0o600 });
        await write().catch(async (error) => {
          unlessMissing(error);
          await Deno.mkdir(directory, { recursive: true, mode: 0o700 });
          await write();
        });
      }),
    remove: (name) =>
      attempt("remove from", () => Deno.remove(`${directory}/${name}`).catch(unlessMissing)),
  };
}
