/**
 * `dns-packet` (MIT): encodes and decodes messages of DNS.
 * @module
 */
import type { Buffer } from "node:buffer";
// @ts-types="npm:@types/dns-packet@5.6.5"
import * as packet from "npm:dns-packet@5.6.1";

/** Decodes the entry at an offset of a message. `bytes` is the length of the last one. */
export interface EntryCodec<T> {
  readonly decode: ((message: Buffer, offset: number) => T) & { readonly bytes: number };
}

/** The codecs of single entries, which the library's type declarations lack. */
export const ENTRY_CODECS = packet as unknown as {
  readonly question: EntryCodec<packet.Question>;
  readonly answer: EntryCodec<packet.Answer>;
};

// @ts-types="npm:@types/dns-packet@5.6.5"
export {
  type Answer,
  AUTHORITATIVE_ANSWER,
  decode,
  encode,
  type Packet,
  RECURSION_DESIRED,
  TRUNCATED_RESPONSE,
} from "npm:dns-packet@5.6.1";
