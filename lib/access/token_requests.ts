/**
 * The request that lists the named tokens, with its codecs. Tokens are written as entries.
 * @module
 */
import { NAME } from "../cluster/replication/entry.ts";
import { list, optional, record, text, type Variants } from "../base/msgpack_codec.ts";
import { GRANT_FIELDS, type TokenInfo } from "./token_entry.ts";

/** Lists the named tokens. Replies: `tokens`. */
export interface TokensRequest {
  readonly type: "tokens";
}

/** The tokens that are not revoked, in the order of their names. */
export interface TokensReply {
  readonly type: "tokens";
  readonly tokens: readonly TokenInfo[];
}

/** The codec of `TokensReply`. */
export const TOKEN_REPLIES: Variants<TokensReply, "type"> = {
  tokens: {
    tokens: list(record<TokenInfo>({
      name: NAME,
      ...GRANT_FIELDS,
      refusal: optional(text({ max: 8 * 1024 })),
    })),
  },
};
