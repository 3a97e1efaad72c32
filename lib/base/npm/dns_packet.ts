/**
 * `dns-packet` (MIT): encodes and decodes messages of DNS.
 * @module
 */
// @ts-types="npm:@types/dns-packet@5.6.5"
export {
  type Answer,
  AUTHORITATIVE_ANSWER,
  decode,
  type DecodedPacket,
  encode,
  type Packet,
  RECURSION_DESIRED,
  TRUNCATED_RESPONSE,
} from "npm:dns-packet@5.6.1";
