/**
 * The tokens that a daemon offers to a client during the handshake, and the caller that each token
 * authenticates.
 * @module
 */
import { type Caller, OWNER } from "../access/caller.ts";
import { isTokenProof } from "../access/named_token.ts";
import type { Tokens } from "../access/tokens.ts";
import { utf8Length } from "../base/utf8.ts";
import { helloTexts, isProof, proofOf, type SessionSecrets } from "./proof.ts";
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
  readonly tokens?: Pick<Tokens, "find" | "isCatchingUp">;
}

/** An authenticated client. Without `secrets`, its frames carry no HMAC. */
export interface ClientSession {
  readonly caller: Caller;
  readonly secrets?: SessionSecrets;
}

/** The daemon's part of the authentication of one connection. */
export interface Offer {
  /** For the daemon's hello. */
  readonly fields: Partial<Handshake & { type: "hello" }>;
  /** The session that the client's proof opens; undefined if the proof is wrong. */
  verify(proof: Uint8Array | undefined): ClientSession | undefined;
}

/** What the hellos of a connection state. */
export interface Greeting extends Omit<SessionSecrets, "token"> {
  readonly node: string;
  /** The name of the client's token, if it is a named one. */
  readonly name: string | undefined;
  /** The release in the daemon's hello. */
  readonly release?: string | undefined;
}

/** The offer to a client, or why it is refused at once. */
export function offerTo(greeting: Greeting, credentials: Credentials): Offer | HandshakeRefusal {
  const { node, name, release, ...nonces } = greeting;
  if (name === undefined) return ownOffer(greeting, credentials);
  const found = credentials.tokens?.find(name);
  if (found === undefined) return credentials.tokens?.isCatchingUp ? "starting" : "unauthorised";
  const { verifier, caller } = found;
  const secrets = { token: verifier.serverKey, ...nonces };
  const challenge = proofOf({ prover: "gcheck", ...secrets });
  const texts = helloTexts(node, name, release);
  return {
    fields: { token: name, proof: proofOf({ prover: "daemon", ...secrets, texts }) },
    verify: (proof) => isTokenProof(proof, verifier, challenge) ? { caller, secrets } : undefined,
  };
}

/** Offers the daemon's own token, and beside it that of the group. */
function ownOffer(
  { node, release, clientNonce, daemonNonce }: Greeting,
  { token, tokenFile: path, group }: Credentials,
): Offer {
  if (token === undefined) return { fields: {}, verify: () => ({ caller: OWNER }) };
  const session = (caller: Caller, token: Uint8Array) => ({
    caller,
    secrets: { token, clientNonce, daemonNonce },
  });
  const own = session(OWNER, token);
  const tokenFile = utf8Length(path ?? "") <= TOKEN_PATH_MAX_BYTES ? path : undefined;
  const prove = ({ secrets }: Required<ClientSession>, file: string | undefined) =>
    proofOf({ prover: "daemon", ...secrets, texts: helloTexts(node, file, release) });
  // The two paths share one limit, because the size of a hello is limited.
  const fits = group && utf8Length((tokenFile ?? "") + group.file) <= TOKEN_PATH_MAX_BYTES;
  const ofGroup = fits ? session({ token: group.name, role: "admin" }, group.token) : undefined;
  return {
    fields: {
      tokenFile,
      proof: prove(own, tokenFile),
      group: group && ofGroup && { file: group.file, proof: prove(ofGroup, group.file) },
    },
    verify: (proof) =>
      [own, ofGroup].find((each) => each && isProof(proof, { prover: "gcheck", ...each.secrets })),
  };
}
