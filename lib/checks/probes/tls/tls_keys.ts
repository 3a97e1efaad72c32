/**
 * The keys with which a server of TLS 1.3 encrypts its certificates: key exchange and key schedule
 * (RFC 8446, section 7). They are used once, and protect no data of a check.
 * @module
 */
import { createHash, createHmac } from "node:crypto";
import { concat } from "@std/bytes";
import { WireError } from "../../../base/errors.ts";
import { gcm } from "../../../base/npm/aes_gcm.ts";
import { chacha20poly1305 } from "../../../base/npm/chacha.ts";
import { type ServerHello, vector } from "./tls_messages.ts";

/** The groups of the key exchange, by their number; `keyBytes` is the size of a public key. */
const GROUPS = new Map([
  [29, { algorithm: { name: "X25519" }, keyBytes: 32, secretBits: 256 }],
  [23, { algorithm: { name: "ECDH", namedCurve: "P-256" }, keyBytes: 65, secretBits: 256 }],
  [24, { algorithm: { name: "ECDH", namedCurve: "P-384" }, keyBytes: 97, secretBits: 384 }],
]);

const CHACHA_SUITE = 0x1303;
const SUITES = new Map([
  [0x1301, { hash: "sha256", keyBytes: 16 }],
  [0x1302, { hash: "sha384", keyBytes: 32 }],
  [CHACHA_SUITE, { hash: "sha256", keyBytes: 32 }],
]);
const NONCE_BYTES = 12;
const EMPTY = new Uint8Array();

/** Encrypts or decrypts the records of one direction, in their order. */
export interface RecordCipher {
  /** `header` is that of the encrypted record. */
  encrypt(header: Uint8Array, content: Uint8Array): Uint8Array;
  /** Raises `WireError`. */
  decrypt(header: Uint8Array, content: Uint8Array): Uint8Array;
}

/** The keys of one handshake. `messages` are all handshake messages up to then. */
export interface HandshakeKeys {
  /** For the handshake messages of the server. */
  readonly server: RecordCipher;
  /** For the handshake messages of the client. */
  readonly client: RecordCipher;
  /** The transcript hash. */
  hash(messages: readonly Uint8Array[]): Uint8Array;
  /** The body of the client's Finished. */
  finished(messages: readonly Uint8Array[]): Uint8Array;
  /** For the client's records after the handshake; `messages` end with the server's Finished. */
  closing(messages: readonly Uint8Array[]): RecordCipher;
}

/** The client's part of a key exchange. */
export interface KeyExchange {
  /** A public key for each group, so that the server need not ask for another one. */
  readonly keyShares: ReadonlyMap<number, Uint8Array>;
  /** Derives the keys; `hellos` are ClientHello and ServerHello. Rejects with `WireError`. */
  keys(hello: ServerHello, hellos: readonly Uint8Array[]): Promise<HandshakeKeys>;
}

/** Starts a key exchange with new keys. */
export async function startKeyExchange(): Promise<KeyExchange> {
  const keyShares = new Map<number, Uint8Array>();
  const privateKeys = new Map<number, CryptoKey>();
  for (const [group, { algorithm }] of GROUPS) {
    const pair = await crypto.subtle.generateKey(algorithm, true, ["deriveBits"]) as CryptoKeyPair;
    keyShares.set(group, new Uint8Array(await crypto.subtle.exportKey("raw", pair.publicKey)));
    privateKeys.set(group, pair.privateKey);
  }
  return {
    keyShares,
    keys: async ({ keyShare, suite }, hellos) =>
      handshakeKeys(await sharedSecret(privateKeys, keyShare), suite, hellos),
  };
}

async function sharedSecret(
  privateKeys: ReadonlyMap<number, CryptoKey>,
  share: ServerHello["keyShare"],
): Promise<Uint8Array> {
  const invalid = new WireError("malformed", "the key share is not valid");
  const group = share && GROUPS.get(share.group);
  // A key of another length aborts the process in Deno 2.6.
  if (share === undefined || group?.keyBytes !== share.key.length) throw invalid;
  try {
    const { algorithm, secretBits } = group;
    const key = await crypto.subtle.importKey("raw", share.key.slice(), algorithm, true, []);
    const peer = { name: algorithm.name, public: key };
    const own = privateKeys.get(share.group)!;
    return new Uint8Array(await crypto.subtle.deriveBits(peer, own, secretBits));
  } catch {
    throw invalid;
  }
}

function handshakeKeys(
  shared: Uint8Array,
  suiteNumber: number,
  hellos: readonly Uint8Array[],
): HandshakeKeys {
  const suite = SUITES.get(suiteNumber);
  if (suite === undefined) throw new WireError("malformed", "the cipher suite was not offered");
  const aead = suiteNumber === CHACHA_SUITE ? chacha20poly1305 : gcm;
  const hash = (messages: readonly Uint8Array[]): Uint8Array =>
    createHash(suite.hash).update(concat(messages)).digest();
  const hmac = (key: Uint8Array, data: Uint8Array): Uint8Array =>
    createHmac(suite.hash, key).update(data).digest();
  const zeros = new Uint8Array(hash([]).length);
  // HKDF-Expand-Label; no result is longer than one hash.
  const expand = (secret: Uint8Array, label: string, context: Uint8Array, bytes = zeros.length) => {
    const name = vector(1, new TextEncoder().encode(`tls13 ${label}`));
    const info = concat([Uint8Array.of(0, bytes), name, vector(1, context), Uint8Array.of(1)]);
    return Uint8Array.from(hmac(secret, info).subarray(0, bytes));
  };
  const nextSecret = (secret: Uint8Array, input: Uint8Array) =>
    hmac(expand(secret, "derived", hash([])), input);
  const cipher = (secret: Uint8Array): RecordCipher => {
    const key = expand(secret, "key", EMPTY, suite.keyBytes);
    const iv = expand(secret, "iv", EMPTY, NONCE_BYTES);
    let sequence = 0;
    const next = (header: Uint8Array) => {
      const nonce = new DataView(iv.slice().buffer);
      nonce.setUint32(NONCE_BYTES - 4, nonce.getUint32(NONCE_BYTES - 4) ^ sequence++);
      return aead(key, new Uint8Array(nonce.buffer), header);
    };
    return {
      encrypt: (header, content) => next(header).encrypt(content),
      decrypt(header, content) {
        try {
          return next(header).decrypt(content);
        } catch {
          throw new WireError("malformed", "a record cannot be decrypted");
        }
      },
    };
  };
  const secret = nextSecret(hmac(zeros, zeros), shared);
  const clientSecret = expand(secret, "c hs traffic", hash(hellos));
  return {
    server: cipher(expand(secret, "s hs traffic", hash(hellos))),
    client: cipher(clientSecret),
    hash,
    finished: (messages) => hmac(expand(clientSecret, "finished", EMPTY), hash(messages)),
    closing: (messages) =>
      cipher(expand(nextSecret(secret, zeros), "c ap traffic", hash(messages))),
  };
}
