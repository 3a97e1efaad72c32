/**
 * The MessagePack decoder of `@msgpack/msgpack` (ISC), for bytes that a socket received: it does not
 * recurse, and it takes maximum lengths.
 *
 * Version 3.1.5 refuses the keys `constructor` and `prototype`, which stored tags and checks may have.
 * @module
 */
export { decode } from "npm:@msgpack/msgpack@3.1.3";
