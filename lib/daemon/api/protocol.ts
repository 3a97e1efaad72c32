/**
 * The client protocol between `gcheck` and its daemon: frames of a 4-byte big-endian length and that
 * many bytes of MessagePack. A command uses one connection:
 *
 *     gcheck                                daemon
 *     hello (version, release, nonce) ->
 *                                     <-    hello (version, release, nonce, node's name; if it
 *                                           has a token, a proof and the path of its file)
 *     proof (if there is a token),
 *     request, request, …             ->
 *                                     <-    welcome or refused, reply, reply, …
 *
 * `requests.ts` defines the requests and their replies, and `multiplexing.ts` how they share the
 * connection.
 *
 * A proof is an HMAC of both nonces and of the hello, with the token as its key: the token never
 * crosses the socket, and both ends are authenticated. Every request and reply carries an HMAC
 * too (`channel.ts`), so a relay can only close the connection. If `gcheck` closes the connection,
 * its requests end. The body of a batch and its reports are passed on without being encoded again.
 *
 * A client with a named token names it in its hello. The key is then the token's server key, and the
 * client's proof is that of SCRAM (`lib/operations/security/tokens/named_token.ts`).
 * @module
 */
import type { Values } from "../../base/msgpack_codec.ts";
import type { REPLIES, REQUESTS } from "./requests.ts";

export type { ReplyErrorCode } from "./message_parts.ts";

/**
 * The version of the handshake and the framing. Both ends must have the same, so new requests and
 * fields do not raise it (`compatibility.ts`).
 */
export const CLIENT_PROTOCOL_VERSION = 5;
/** Name of the protocol in `hello`, so that each end recognizes the other. */
export const CLIENT_PROTOCOL_NAME = "gossipcheck-client";
/** A daemon does not send a longer path of its token file. */
export const TOKEN_PATH_MAX_BYTES = 512;
/** Length of each end's nonce. */
export const NONCE_BYTES = 32;

/** `starting`: the daemon accepts no named token yet. Only clients with such a token get it. */
export type HandshakeRefusal = "version" | "unauthorised" | "starting";

/** The file of a group's token, and the daemon's proof that it knows that token. */
export interface GroupProof {
  readonly file: string;
  readonly proof: Uint8Array;
}

/** The messages before a request, each at most `CLIENT_HANDSHAKE_MAX_BYTES` long. */
export type Handshake =
  /** First from `gcheck`, then from the daemon. */
  | {
    readonly type: "hello";
    /** `CLIENT_PROTOCOL_NAME`. */
    readonly protocol: string;
    /** The sender's `CLIENT_PROTOCOL_VERSION`. */
    readonly version: number;
    /** `NONCE_BYTES` random bytes. */
    readonly nonce: Uint8Array;
    /** Only from a daemon: its name in the cluster, at most `NAME_MAX_BYTES`. */
    readonly node?: string;
    /** Only from a daemon with a token: its proof, which also asks for the client's. */
    readonly proof?: Uint8Array;
    /** Only beside a proof: the path of the token's file, at most `TOKEN_PATH_MAX_BYTES`. */
    readonly tokenFile?: string;
    /** The name of the client's named token. A daemon repeats it. */
    readonly token?: string;
    /** The sender's release. A daemon's proof covers it. An end that states none is too old. */
    readonly release?: string;
    /** Only from a daemon with `-token-group`: the file of the group's token, and its proof of that. */
    readonly group?: GroupProof;
  }
  /** From `gcheck`: the answer to the daemon's `hello`. */
  | {
    readonly type: "proof";
    /** Present if the daemon asked for one. */
    readonly proof?: Uint8Array;
  }
  /** From the daemon: the handshake is complete. */
  | {
    readonly type: "welcome";
    /** The daemon's release, such as `1.2.3`. */
    readonly release?: string;
    /** The name that results and audit logs give the client's token; absent for the daemon's own. */
    readonly token?: string;
    /** For the role `check`: the paths to which a client that signs must confine its checks. */
    readonly confinedTo?: readonly string[];
    /** Only from a daemon with a token: its proof of `release`. */
    readonly proof?: Uint8Array;
  }
  /** From the daemon, in place of `hello` or `welcome`; it closes the connection after it. */
  | {
    readonly type: "refused";
    /** Why the daemon refuses the connection. */
    readonly code: HandshakeRefusal;
    /** With `unauthorised`: whether no trusted key has signed the client's named token. */
    readonly lacksSignature?: boolean;
  };

type Requests = typeof REQUESTS;
type Replies = typeof REPLIES;

/** A request to a daemon: of the types `T`, or of any. */
export type Request<T extends keyof Requests = keyof Requests> = {
  [K in T]: { readonly type: K } & Values<Requests[K]["fields"]>;
}[T];

/** A reply of the types `T`. */
export type ReplyOf<T extends keyof Replies> = {
  [K in T]: { readonly type: K } & Values<Replies[K]>;
}[T];

/** Any reply of a daemon. */
export type Reply = ReplyOf<keyof Replies>;

/** The last reply to a request that succeeds. */
export type LastReply<T extends keyof Requests> = ReplyOf<Requests[T]["last"]>;

/** Any reply that a request may get. */
export type ReplyTo<T extends keyof Requests> = ReplyOf<
  NonNullable<Requests[T]["replies"]>[number] | Requests[T]["last"] | "error"
>;
