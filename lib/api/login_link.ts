/**
 * The request for a link that logs in to the daemon's page: its types, codecs and answer.
 * @module
 */
import type { Caller } from "../access/caller.ts";
import { count, text, type Variants } from "../base/msgpack_codec.ts";

/** Asks for a link with the role of the client's token. Replies: `login_link`. */
export interface LinkRequest {
  readonly type: "login_link";
}

/** A link that logs in once. */
export interface LoginLink {
  /** Holds a secret. */
  readonly url: string;
  /** In Unix milliseconds. */
  readonly expiresAtMs: number;
}

/** The reply to `LinkRequest`. */
export type LinkReply = { readonly type: "login_link" } & LoginLink;

/** Makes a link; undefined if the daemon serves no page. */
export type LinkService = (caller: Caller) => LoginLink | undefined;

/** The codec of `LinkRequest`. */
export const LINK_REQUESTS: Variants<LinkRequest, "type"> = { login_link: {} };

/** The codec of `LinkReply`. */
export const LINK_REPLIES: Variants<LinkReply, "type"> = {
  login_link: { url: text({ max: 4_096 }), expiresAtMs: count(8.64e15) },
};

/** Answers a request. */
export function linkReply(
  link: LoginLink | undefined,
): LinkReply | { readonly type: "error"; readonly code: "bad_request"; readonly message: string } {
  if (link !== undefined) return { type: "login_link", ...link };
  const message = 'the daemon serves no page: add "http: 127.0.0.1:3507" to its configuration, ' +
    "or give it -http 127.0.0.1:3507, and restart it";
  return { type: "error", code: "bad_request", message };
}
