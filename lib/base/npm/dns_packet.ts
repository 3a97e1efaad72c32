/**
 * `dns-packet` (MIT): encodes and decodes messages of DNS, for the name server of the tests. Programs
 * do without it: they need few of its records, and it takes long to load.
 * @module
 */
// @ts-types="npm:@types/dns-packet@5.6.5"
export {
  type Answer,
  AUTHORITATIVE_ANSWER,
  decode,
  encode,
  type Packet,
  TRUNCATED_RESPONSE,
} from "npm:dns-packet@5.6.1";
