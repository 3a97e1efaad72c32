/**
 * `ArtifactAccess` for the checks of a daemon, and for those of `gcheck local-check`.
 * @module
 */
import { concat } from "@std/bytes";
import { HostError, WireError } from "../../base/errors.ts";
import { requireDecodableNames } from "../../base/undecodable_names.ts";
import { readBlocks } from "../../checks/probes/text/file_blocks.ts";
import type {
  ArtifactAccess,
  ArtifactPull,
  FolderFindings,
  FolderRequest,
} from "../../checks/artifact_access.ts";
import {
  type ArtifactName,
  decodeList,
  digestOfChunk,
  type FileEntry,
  type ListEntry,
  listFileChunks,
} from "../../model/artifact.ts";
import type { FolderThread } from "../../base/platform/folders.ts";
import type { Host } from "../../base/platform/host.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { Artifacts } from "./artifacts.ts";
import { admitDestination, type DestinationHost } from "./folders/destination.ts";
import type { FolderJob, FolderJobResult } from "./folders/jobs.ts";
import { SEALED_LIST_MIN_BYTES } from "../../model/seals.ts";
import type { WriterJobs } from "./folders/writer_jobs.ts";

export interface NodeArtifactsOptions extends DestinationHost {
  readonly host: Host;
  readonly clock: Clock;
  readonly thread: FolderThread;
  /** Compares large folders; absent if the thread compares all. */
  readonly writer?: WriterJobs | undefined;
  /** The encoded entries of an artifact. Rejects with `HostError`. */
  readonly readList: (artifact: ArtifactName, signal: AbortSignal) => Promise<Uint8Array>;
  /** Absent if checks only compare, and never repair. */
  readonly artifacts?: Artifacts;
  /** The directory of the fingerprints; absent if none are kept. */
  readonly fingerprints?: string | undefined;
}

/** Compares files and folders with artifacts, and pulls the chunks that a repair needs. */
export class NodeArtifacts implements ArtifactAccess {
  readonly #options: NodeArtifactsOptions;

  constructor(options: NodeArtifactsOptions) {
    this.#options = options;
  }

  async describeFile(artifact: ArtifactName, signal: AbortSignal): Promise<FileEntry> {
    const top = readTop(await this.#options.readList(artifact, signal));
    if (top.type === "file" && top.pack === undefined) return top;
    throw new HostError("the artifact is a folder; expected a file");
  }

  async readFile(artifact: ArtifactName, signal: AbortSignal): Promise<Uint8Array> {
    const { digests: chunks } = await this.describeFile(artifact, signal);
    await this.pull({ content: artifact, pieces: chunks, similar: [] }, signal);
    const { store } = this.#options.artifacts!;
    const blocks = await Promise.all(chunks.map((digest) => store.read(digest)));
    return concat(blocks.map((block) => block ?? new Uint8Array()));
  }

  async readSmallFiles(
    artifact: ArtifactName,
    { paths, maxBytes }: { readonly paths: readonly string[]; readonly maxBytes: number },
    signal: AbortSignal,
  ): Promise<Map<string, Uint8Array>> {
    const wanted = new Set(paths);
    const files = (await this.listEntries(artifact, signal))
      .filter((entry): entry is FileEntry =>
        entry.type === "file" && entry.size <= maxBytes && wanted.has(entry.path)
      );
    const chunks = [...new Set(files.flatMap(listFileChunks))];
    await this.pull({ content: artifact, pieces: chunks, similar: [] }, signal);
    const { store } = this.#options.artifacts!;
    const found = new Map<string, Uint8Array>();
    for (const file of files) {
      const blocks = await Promise.all(listFileChunks(file).map((digest) => store.read(digest)));
      const offset = file.pack?.offset ?? 0;
      const whole = concat(blocks.map((block) => block ?? new Uint8Array()));
      if (whole.length < offset + file.size) continue;
      found.set(file.path, whole.slice(offset, offset + file.size));
    }
    return found;
  }

  async listEntries(artifact: ArtifactName, signal: AbortSignal): Promise<ListEntry[]> {
    return [...decodeList(await this.#options.readList(artifact, signal))];
  }

  async listParts(artifact: ArtifactName, signal: AbortSignal): Promise<readonly string[]> {
    const index = await this.#options.artifacts?.index(artifact, signal);
    return index?.parts.map(({ digest }) => digest) ?? [];
  }

  async pull(
    { content: artifact, pieces: chunks, similar }: ArtifactPull,
    signal: AbortSignal,
  ): Promise<void> {
    for (const { path, digests } of similar) await this.#reuse(path, digests, signal);
    await this.#options.artifacts!.pull(artifact, chunks, { signal, tells: true });
  }

  async compareFolder(request: FolderRequest, signal: AbortSignal): Promise<FolderFindings> {
    const { thread, readList, clock, fingerprints: cache } = this.#options;
    const { content: artifact, isRepaired, readsContents, path: key } = request;
    const parts = await this.#pullLargeList(artifact, signal);
    const list = parts ? undefined : await readList(artifact, signal);
    const wanted = await admitDestination(request, this.#options, signal);
    const common = { isRepaired, readsContents, nowMs: clock.wallMs() };
    let result = parts && await this.#options.writer!.run({ ...common, wanted, parts }, signal);
    if (result === undefined) {
      const job: FolderJob = {
        ...common,
        wanted: { ...wanted, list: list ?? await readList(artifact, signal) },
      };
      result = await thread.run(job, { key, cache, signal }) as FolderJobResult;
    }
    await requireDecodableNames(
      { top: wanted.path, folders: result.listed ?? [], exclude: wanted.exclude },
      (script, args) => this.#options.host.inspect(script, { args, signal }),
    );
    return result;
  }

  /** If the writer is to compare a list, pulls its parts into the store, and resolves with them. */
  async #pullLargeList(artifact: ArtifactName, signal: AbortSignal): Promise<string[] | undefined> {
    const { artifacts, writer } = this.#options;
    if (artifacts === undefined || writer === undefined) return undefined;
    const { parts } = await artifacts.index(artifact, signal);
    if (parts.reduce((sum, { size }) => sum + size, 0) < SEALED_LIST_MIN_BYTES) return undefined;
    const digests = parts.map(({ digest }) => digest);
    await artifacts.pull(artifact, digests, { signal });
    return digests;
  }

  /** Copies wanted chunks from a local file into the store, so that they need not be transferred. */
  async #reuse(path: string, digests: readonly string[], signal: AbortSignal): Promise<void> {
    const { host, artifacts } = this.#options;
    const { store } = artifacts!;
    const wanted = new Set(digests.filter((digest) => !store.has(digest)));
    try {
      if (wanted.size === 0 || (await host.fileStatus(path, { signal }))?.type !== "file") return;
      for await (const block of readBlocks(host, path, { signal })) {
        const digest = digestOfChunk(block);
        if (wanted.delete(digest)) await store.put(digest, block);
        if (wanted.size === 0) return;
      }
    } catch (error) {
      // Ignore the error: the chunks are pulled from other members instead.
      if (!(error instanceof HostError)) throw error;
    }
  }
}

function readTop(list: Uint8Array) {
  try {
    return decodeList(list).next().value!;
  } catch (cause) {
    throw cause instanceof WireError ? new HostError(cause.message, { cause }) : cause;
  }
}
