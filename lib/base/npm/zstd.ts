/** `fzstd` (MIT): a decoder of Zstandard, which `node:zlib` of Deno 2.6 lacks. @module */
export { Decompress as ZstdDecoder } from "npm:fzstd@0.1.1";
