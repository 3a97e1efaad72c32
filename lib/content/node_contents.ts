/**
 * `ContentAccess` for the checks of a daemon, and for those of `gcheck local-check`.
 * @module
 */
import { BoundedMap } from "../base/bounded_map.ts";
import { HostError, WireError } from "../base/errors.ts";
import { requireDecodableNames } from "../base/undecodable_names.ts";
import { encodeUtf8 } from "../base/utf8.ts";
import { readBlocks } from "../checks/content/file_blocks.ts";
import type { ContentAccess, FolderFindings, FolderRequest } from "../checks/content_access.ts";
import {
  type ContentName,
  decodeList,
  digestOfPiece,
  type FileEntry,
  joinEntryPath,
} from "../model/content.ts";
import type { FolderThread } from "../runtime/folders.ts";
import type { Host } from "../runtime/host.ts";
import type { Clock } from "../runtime/runtime.ts";
import type { Contents } from "./contents.ts";
import type { EqualFiles } from "./folders/compare.ts";
import { admitDestination, type DestinationHost } from "./folders/destination.ts";
import type { FolderJob, FolderJobResult } from "./folders/jobs.ts";
import type { WriteOrder } from "./folders/write_order.ts";

/** Options of `NodeContents`. */
export interface NodeContentsOptions extends DestinationHost {
  readonly host: Host;
  readonly clock: Clock;
  readonly thread: FolderThread;
  /** The encoded entries of a content. Rejects with `HostError`. */
  readonly readList: (content: ContentName, signal: AbortSignal) => Promise<Uint8Array>;
  /** Absent if checks only look. */
  readonly pieces?: {
    readonly contents: Contents;
    readonly directory: string;
    /** The command that writes a folder. */
    readonly writer: readonly string[];
  };
}

/** Compares files and folders with contents, and brings their pieces. */
export class NodeContents implements ContentAccess {
  readonly #options: NodeContentsOptions;
  /** By request: the files that were found equal, so that they are not read again. */
  readonly #equalFiles = new BoundedMap<string, EqualFiles>({ max: 1_000 });

  constructor(options: NodeContentsOptions) {
    this.#options = options;
  }

  async describeFile(content: ContentName, signal: AbortSignal): Promise<FileEntry> {
    const top = readTop(await this.#options.readList(content, signal));
    if (top.type === "file" && top.pack === undefined) return top;
    throw new HostError("the content is a folder; expected a file");
  }

  async pullFile(
    content: ContentName,
    similar: readonly string[],
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const { contents } = this.#options.pieces!;
    const { digests } = await this.describeFile(content, signal);
    for (const path of similar) await this.#reuse(path, digests, signal);
    await contents.pull(content, digests, { signal, tells: true });
    return await this.listPieces(content, signal);
  }

  async listPieces(content: ContentName, signal: AbortSignal): Promise<Uint8Array> {
    const { directory } = this.#options.pieces!;
    const { digests } = await this.describeFile(content, signal);
    return encodeUtf8(digests.map((digest) => `${directory}/${digest}\0`).join(""));
  }

  async pullFolder(
    request: FolderRequest,
    { pieces, partlyThere }: FolderFindings,
    signal: AbortSignal,
  ): Promise<void> {
    for (const { path, digests } of partlyThere) {
      await this.#reuse(joinEntryPath(request.path, path), digests, signal);
    }
    await this.#options.pieces!.contents.pull(request.content, pieces, { signal, tells: true });
  }

  async orderWriting(
    request: FolderRequest,
    signal: AbortSignal,
  ): ReturnType<ContentAccess["orderWriting"]> {
    const { contents, directory: store, writer: command } = this.#options.pieces!;
    const { parts } = await contents.index(request.content, signal);
    const { mountPoints: _, ...wanted } = await admitDestination(request, this.#options, signal);
    const equalFiles = this.#equalFiles.get(JSON.stringify(request));
    const order: WriteOrder = {
      ...wanted,
      store,
      parts: parts.map(({ digest }) => digest),
      equalFiles,
    };
    return { command, order: encodeUtf8(`${JSON.stringify(order)}\n`) };
  }

  async compareFolder(request: FolderRequest, signal: AbortSignal): Promise<FolderFindings> {
    const { thread, readList, clock } = this.#options;
    const list = await readList(request.content, signal);
    if (readTop(list).type !== "directory") {
      throw new HostError("the content is a file; expected a folder");
    }
    const wanted = { ...await admitDestination(request, this.#options, signal), list };
    const key = JSON.stringify(request);
    const job: FolderJob = { wanted, equalFiles: this.#equalFiles.get(key), nowMs: clock.wallMs() };
    const result = await thread.run(job, { key: request.path, signal }) as FolderJobResult;
    if (result.equalFiles === undefined) this.#equalFiles.delete(key);
    else this.#equalFiles.set(key, result.equalFiles);
    await requireDecodableNames(
      { top: wanted.path, folders: result.listed ?? [], exclude: wanted.exclude },
      (script, args) => this.#options.host.inspect(script, { args, signal }),
    );
    return result;
  }

  /** Stores the wanted pieces that a local file has, so that they need not travel. */
  async #reuse(path: string, digests: readonly string[], signal: AbortSignal): Promise<void> {
    const { host, pieces } = this.#options;
    const { store } = pieces!.contents;
    const wanted = new Set(digests.filter((digest) => !store.has(digest)));
    try {
      if (wanted.size === 0 || (await host.fileStatus(path, { signal }))?.type !== "file") return;
      for await (const block of readBlocks(host, path, { signal })) {
        const digest = digestOfPiece(block);
        if (wanted.delete(digest)) await store.put(digest, block);
        if (wanted.size === 0) return;
      }
    } catch (error) {
      // The pieces travel instead.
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
