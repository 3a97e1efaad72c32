/**
 * The daemon's side of the authentication of a client. No token is ever sent: each side sends a _proof_ that
 * it knows the token (`proof.ts`).
 *
 * 1. The client's first message, its _hello_, has a nonce, and the name of its token if it has a named one.
 * 2. The daemon's hello has another nonce, and a proof for each token that the client may be using.
 * 3. The client sends its own proof, which decides its identity and its permissions.
 *
 * There are two kinds of tokens:
 * - A _file token_ is in a file on the daemon's host: the daemon's own token, or that of `-token-group`. Both
 *   sides know it, so they compute their proofs in the same way.
 * - A _named token_ is valid on every member. Members store only a _verifier_ (`lib/operations/security/tokens/named_token.ts`),
 *   which can check the client's proof but cannot produce it. So a stolen state directory reveals no such token.
 * @module
 */
import { type Caller, OWNER } from "../../operations/security/tokens/caller.ts";
import { isTokenProof } from "../../operations/security/tokens/named_token.ts";
import type { Tokens } from "../../operations/security/tokens/tokens.ts";
import { utf8Length } from "../../base/utf8.ts";
import { isProof, proofOf, type SessionSecrets } from "./proof.ts";
import { type Handshake, type HandshakeRefusal, TOKEN_PATH_MAX_BYTES } from "./protocol.ts";

/** The token of `-token-group`. */
export interface GroupToken {
  /** Its name in results and audit logs. */
  readonly name: string;
  readonly token: Uint8Array;
  /** The path of its file, which is sent to clients. */
  readonly file: string;
}

/** The tokens of a daemon. */
export interface Credentials {
  /** The daemon's own token; absent if it has none, and accepts every client. */
  readonly token?: Uint8Array;
  /** The path of that token's file, which is sent to clients. */
  readonly tokenFile?: string;
  readonly group?: GroupToken;
  /** The named tokens. Default: there are none. */
  readonly tokens?: Pick<Tokens, "find" | "isCatchingUp" | "lacksSignature">;
}

/** An authenticated client. Without `secrets`, its frames carry no HMAC. */
export interface ClientSession {
  readonly caller: Caller;
  readonly secrets?: SessionSecrets;
}

/** The daemon's part of the authentication of one connection. */
export interface Authentication {
  /** The fields to add to the daemon's hello. */
  readonly fields: Partial<Handshake & { type: "hello" }>;
  /** The session that the client's proof opens; undefined if the proof is wrong. */
  verify(proof: Uint8Array | undefined): ClientSession | undefined;
}

/** The values from both hellos that the proofs cover. */
export interface Greeting extends Omit<SessionSecrets, "token"> {
  /** The name of the daemon's node. */
  readonly node: string;
  /** The name of the client's token, if it is a named one. */
  readonly name: string | undefined;
  /** The release in the daemon's hello. */
  readonly release: string;
}

/** Answers the hello of a client. Returns a refusal if the client names an unknown token. */
export function beginAuthentication(
  greeting: Greeting,
  credentials: Credentials,
): Authentication | HandshakeRefusal {
  if (greeting.name === undefined) return beginWithFileTokens(greeting, credentials);
  return beginWithNamedToken(greeting.name, greeting, credentials);
}

function beginWithNamedToken(
  tokenName: string,
  { node, release, clientNonce, daemonNonce }: Greeting,
  { tokens: namedTokens }: Credentials,
): Authentication | HandshakeRefusal {
  const found = namedTokens?.find(tokenName);
  // A node that is still fetching the tokens from its peers cannot know that the name is wrong.
  if (found === undefined) return namedTokens?.isCatchingUp ? "starting" : "unauthorised";
  const { verifier, caller } = found;
  // The daemon lacks the token itself. The server key, which the client derives from it, takes its place.
  const secrets = { token: verifier.serverKey, clientNonce, daemonNonce };
  // Every member has that key, so an ordinary proof would not identify the client. It serves as a challenge
  // instead: a value unique to this connection, which the client must sign with the real token.
  const challenge = proofOf({ prover: "gcheck", ...secrets });
  const daemonProof = proofOf({ prover: "daemon", ...secrets, texts: [node, tokenName, release] });
  return {
    fields: { token: tokenName, proof: daemonProof },
    verify: (proof) => isTokenProof(proof, verifier, challenge) ? { caller, secrets } : undefined,
  };
}

/** The daemon does not know which file the client can read, so it sends a path and a proof for each. */
function beginWithFileTokens(
  { node, release, clientNonce, daemonNonce }: Greeting,
  { token: ownToken, tokenFile: ownPath, group }: Credentials,
): Authentication {
  if (ownToken === undefined) return { fields: {}, verify: () => ({ caller: OWNER }) };
  const prove = (secrets: SessionSecrets, path: string | undefined) =>
    proofOf({ prover: "daemon", ...secrets, texts: [node, path, release] });

  const ownSecrets = { token: ownToken, clientNonce, daemonNonce };
  const tokenFile = fitsInHello(ownPath) ? ownPath : undefined;
  const candidates: Required<ClientSession>[] = [{ caller: OWNER, secrets: ownSecrets }];

  let groupField: Authentication["fields"]["group"];
  if (group && fitsInHello(tokenFile, group.file)) {
    const secrets = { token: group.token, clientNonce, daemonNonce };
    // A caller's `token` is only the name of its token.
    const caller: Caller = { token: group.name, role: "admin" };
    candidates.push({ caller, secrets });
    groupField = { file: group.file, proof: prove(secrets, group.file) };
  }
  return {
    fields: { tokenFile, proof: prove(ownSecrets, tokenFile), group: groupField },
    verify: (proof) =>
      candidates.find(({ secrets }) => isProof(proof, { prover: "gcheck", ...secrets })),
  };
}

/** Whether the paths fit in a hello together. Its size is limited, so they share one limit. */
function fitsInHello(ownPath = "", groupPath = ""): boolean {
  return utf8Length(ownPath + groupPath) <= TOKEN_PATH_MAX_BYTES;
}
