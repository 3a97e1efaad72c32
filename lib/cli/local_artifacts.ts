/**
 * Access to artifacts for `gcheck local-check`, which reads their local sources and changes nothing.
 * @module
 */
import { HostError } from "../base/errors.ts";
import type { ArtifactAccess } from "../checks/artifact_access.ts";
import { NodeArtifacts } from "../operations/artifacts/node_artifacts.ts";
import { DenoFolderThread } from "../base/deno/host/folder_thread.ts";
import type { Host } from "../base/platform/host.ts";
import type { Clock } from "../base/platform/runtime.ts";
import type { SourceFiles } from "./source_files.ts";

/** Lets checks compare the host with the local sources that the command has read. */
export function localArtifacts(
  { host, clock }: { readonly host: Host; readonly clock: Clock },
  sourceFiles: () => Promise<SourceFiles>,
): ArtifactAccess {
  return new NodeArtifacts({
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
