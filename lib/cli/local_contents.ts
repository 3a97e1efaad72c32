/**
 * Access to artifacts for `gcheck local-check`, which reads their local sources and changes nothing.
 * @module
 */
import { HostError } from "../base/errors.ts";
import type { ContentAccess } from "../checks/content_access.ts";
import { NodeContents } from "../content/node_contents.ts";
import { DenoFolderThread } from "../deno/host/folder_thread.ts";
import type { Host } from "../runtime/host.ts";
import type { Clock } from "../runtime/runtime.ts";
import type { SourceFiles } from "./source_files.ts";

/** Lets checks compare the host with the local sources that the command has read. */
export function localContents(
  { host, clock }: { readonly host: Host; readonly clock: Clock },
  sourceFiles: () => Promise<SourceFiles>,
): ContentAccess {
  return new NodeContents({
    host,
    clock,
    ownPaths: () => [],
    thread: new DenoFolderThread(),
    async readList({ list }) {
      const listing = (await sourceFiles()).find(list);
      if (listing !== undefined) return listing.list;
      throw new HostError('only a daemon has this artifact: give "source" instead');
    },
  });
}
