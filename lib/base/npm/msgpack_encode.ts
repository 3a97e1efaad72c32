/**
 * The MessagePack encoder of `@msgpack/msgpack` (ISC): it writes into one buffer, which makes it several
 * times as fast as that of `lib/base/npm/msgpack.ts`.
 * @module
 */
export { Encoder } from "npm:@msgpack/msgpack@3.1.3";
