/** `xz-decompress` (MIT): XZ Embedded, the decoder of the Linux kernel, as WebAssembly. @module */
import * as library from "npm:xz-decompress@0.2.3";

/** Deno finds the exports of this UMD module only as its default, and the bundler only by their names. */
const exported: typeof library & { readonly default?: typeof library } = library as never;

/** Decompresses one xz stream. */
export const XzReadableStream: new (
  compressed: ReadableStream<Uint8Array>,
) => ReadableStream<Uint8Array> = (exported.default ?? exported).XzReadableStream;
