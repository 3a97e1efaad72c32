/**
 * Encodes and decodes the handshake messages of TLS 1.3 (RFC 8446) and of earlier versions (RFC 5246)
 * that lead up to the certificates of a server. Decoders raise `WireError`.
 * @module
 */
import { concat } from "@std/bytes";
import { isIp } from "../../../base/address.ts";
import { WireError } from "../../../base/errors.ts";
import type { SignatureAlgorithm, SignedData } from "./signatures.ts";

/** The version number of TLS 1.2 on the wire. */
export const TLS_1_2 = 0x0303;
/** The version number of TLS 1.3 on the wire. */
export const TLS_1_3 = 0x0304;

/** Types of handshake messages. */
export const MESSAGE = {
  clientHello: 1,
  serverHello: 2,
  certificate: 11,
  serverKeyExchange: 12,
  certificateRequest: 13,
  serverHelloDone: 14,
  certificateVerify: 15,
  finished: 20,
} as const;

/** The cipher suites of the runtime: those of TLS 1.3, and ECDHE with GCM or ChaCha20. */
const CURRENT_SUITES = [0x1301, 0x1302, 0x1303, 0xc02b, 0xc02f, 0xc02c, 0xc030, 0xcca9, 0xcca8];
/** Older ones, by their key exchange: with AES, Camellia and 3DES in the modes GCM, CCM and CBC. */
// deno-fmt-ignore
const OLDER_SUITES = {
  ecdhe: [0xc0ac, 0xc0ad, 0xc023, 0xc027, 0xc024, 0xc028, 0xc009, 0xc013, 0xc00a, 0xc014, 0xc012],
  dhe: [0x9e, 0x9f, 0xccaa, 0xc09e, 0xc09f, 0x67, 0x6b, 0x33, 0x39, 0x45, 0x88, 0x16],
  rsa: [0x9c, 0x9d, 0xc09c, 0xc09d, 0x3c, 0x3d, 0x2f, 0x35, 0x41, 0x84, 0x0a],
};
/** The groups P-521 and X448, which we can offer only for TLS 1.2, where we just read the key exchange. */
const FURTHER_GROUPS = [25, 30];

/** Signature schemes (RFC 8446, section 4.2.3), in the order of preference. */
const SCHEMES = new Map<number, SignatureAlgorithm>([
  [0x0403, { type: "ecdsa", hash: "sha256" }],
  [0x0503, { type: "ecdsa", hash: "sha384" }],
  [0x0603, { type: "ecdsa", hash: "sha512" }],
  [0x0807, { type: "eddsa" }],
  [0x0808, { type: "eddsa" }],
  [0x0804, { type: "pss", hash: "sha256", saltBytes: 32 }],
  [0x0805, { type: "pss", hash: "sha384", saltBytes: 48 }],
  [0x0806, { type: "pss", hash: "sha512", saltBytes: 64 }],
  [0x0809, { type: "pss", hash: "sha256", saltBytes: 32 }],
  [0x080a, { type: "pss", hash: "sha384", saltBytes: 48 }],
  [0x080b, { type: "pss", hash: "sha512", saltBytes: 64 }],
  [0x0401, { type: "pkcs1", hash: "sha256" }],
  [0x0501, { type: "pkcs1", hash: "sha384" }],
  [0x0601, { type: "pkcs1", hash: "sha512" }],
]);

const EXTENSION = {
  serverName: 0,
  supportedGroups: 10,
  pointFormats: 11,
  signatureAlgorithms: 13,
  extendedMasterSecret: 23,
  supportedVersions: 43,
  keyShare: 51,
  renegotiationInfo: 0xff01,
};

/** What a client offers. */
export interface ClientHello {
  /** A DNS name is sent (SNI), an IP address is not. */
  readonly serverName: string;
  /** 32 bytes each. */
  readonly random: Uint8Array;
  readonly sessionId: Uint8Array;
  /** Public keys for the key exchange of TLS 1.3, by the number of their group. */
  readonly keyShares: ReadonlyMap<number, Uint8Array>;
  /** Whether it also offers versions and cipher suites that the runtime lacks. */
  readonly withOlder: boolean;
}

/** What a server chooses. */
export interface ServerHello {
  readonly version: number;
  readonly random: Uint8Array;
  readonly suite: number;
  /** In TLS 1.3, unless the server asks for another ClientHello. */
  readonly keyShare: { readonly group: number; readonly key: Uint8Array } | undefined;
}

/** Encodes a ClientHello as a handshake message. */
export function encodeClientHello(hello: ClientHello): Uint8Array {
  const { serverName, keyShares, withOlder } = hello;
  const older = (values: readonly number[]) => withOlder ? values : [];
  const extension = (type: number, data: Uint8Array) => concat([numbers([type]), vector(2, data)]);
  const name = new TextEncoder().encode(serverName.replace(/\.$/, ""));
  const names = vector(2, Uint8Array.of(0), vector(2, name));
  const shares = [...keyShares].flatMap(([group, key]) => [numbers([group]), vector(2, key)]);
  const groups = [...keyShares.keys(), ...older(FURTHER_GROUPS)];
  const versions = [TLS_1_3, TLS_1_2, ...older([0x0302, 0x0301])];
  return encodeHandshake(
    MESSAGE.clientHello,
    numbers([TLS_1_2]),
    hello.random,
    vector(1, hello.sessionId),
    vector(2, numbers(offeredSuites(withOlder))),
    vector(1, Uint8Array.of(0)), // no compression
    vector(
      2,
      isIp(serverName) ? new Uint8Array() : extension(EXTENSION.serverName, names),
      extension(EXTENSION.extendedMasterSecret, new Uint8Array()),
      extension(EXTENSION.renegotiationInfo, vector(1)),
      extension(EXTENSION.supportedGroups, vector(2, numbers(groups))),
      extension(EXTENSION.pointFormats, vector(1, Uint8Array.of(0))),
      extension(EXTENSION.signatureAlgorithms, vector(2, numbers([...SCHEMES.keys()]))),
      extension(EXTENSION.supportedVersions, vector(1, numbers(versions))),
      extension(EXTENSION.keyShare, vector(2, ...shares)),
    ),
  );
}

/** The cipher suites of a ClientHello. */
export function offeredSuites(withOlder: boolean): readonly number[] {
  return withOlder ? [...CURRENT_SUITES, ...Object.values(OLDER_SUITES).flat()] : CURRENT_SUITES;
}

/** Encodes a handshake message from the parts of its body. */
export function encodeHandshake(type: number, ...body: readonly Uint8Array[]): Uint8Array {
  return concat([Uint8Array.of(type), vector(3, ...body)]);
}

/** Bytes behind their length, which takes `lengthBytes`. */
export function vector(lengthBytes: 1 | 2 | 3, ...parts: readonly Uint8Array[]): Uint8Array {
  const bytes = concat(parts);
  const length = Uint8Array.of(bytes.length >> 16, bytes.length >> 8, bytes.length);
  return concat([length.subarray(-lengthBytes), bytes]);
}

/** Decodes the body of a ServerHello. */
export function decodeServerHello(body: Uint8Array): ServerHello {
  const fields = new Fields(body);
  let version = fields.number(2);
  const random = fields.bytes(32);
  fields.vector(1); // session id
  const suite = fields.number(2);
  fields.number(1); // compression
  let keyShare: ServerHello["keyShare"];
  const extensions = new Fields(fields.isAtEnd ? new Uint8Array() : fields.vector(2));
  while (!extensions.isAtEnd) {
    const type = extensions.number(2);
    const data = new Fields(extensions.vector(2));
    if (type === EXTENSION.supportedVersions) version = data.number(2);
    if (type !== EXTENSION.keyShare) continue;
    const group = data.number(2);
    if (!data.isAtEnd) keyShare = { group, key: data.vector(2) };
  }
  return { version, random, suite, keyShare };
}

/** Decodes the body of a Certificate message: each certificate in DER. */
export function decodeCertificateList(body: Uint8Array, version: number): Uint8Array[] {
  const fields = new Fields(body);
  if (version === TLS_1_3) fields.vector(1); // context
  const certificates: Uint8Array[] = [];
  for (const list = new Fields(fields.vector(3)); !list.isAtEnd;) {
    certificates.push(list.vector(3));
    if (version === TLS_1_3) list.vector(2); // extensions
  }
  return certificates;
}

/** Decodes the body of a CertificateVerify, which signs the hash of the messages before it. */
export function decodeCertificateVerify(body: Uint8Array, transcriptHash: Uint8Array): SignedData {
  const prefix = new TextEncoder().encode(`${" ".repeat(64)}TLS 1.3, server CertificateVerify\0`);
  return signatureOf(new Fields(body), concat([prefix, transcriptHash]));
}

/** Whether the server sends a ServerKeyExchange with this cipher suite of TLS 1.2. */
export function signsKeyExchange(suite: number): boolean {
  return !OLDER_SUITES.rsa.includes(suite);
}

/** Decodes the body of a ServerKeyExchange of TLS 1.2, which signs both random values and itself. */
export function decodeServerKeyExchange(
  body: Uint8Array,
  client: ClientHello,
  server: ServerHello,
): SignedData {
  const fields = new Fields(body);
  if (OLDER_SUITES.dhe.includes(server.suite)) {
    for (const _ of ["prime", "generator", "public key"]) fields.vector(2);
  } else {
    fields.bytes(3); // named curve
    fields.vector(1); // public key
  }
  return signatureOf(fields, concat([client.random, server.random, body.subarray(0, fields.at)]));
}

function signatureOf(fields: Fields, signed: Uint8Array): SignedData {
  return { signed, signatureAlgorithm: SCHEMES.get(fields.number(2)), signature: fields.vector(2) };
}

function numbers(values: readonly number[]): Uint8Array {
  return Uint8Array.from(values.flatMap((value) => [value >> 8, value]));
}

class Fields {
  readonly #bytes: Uint8Array;
  at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.at === this.#bytes.length;
  }

  bytes(count: number): Uint8Array {
    if (this.at + count > this.#bytes.length) {
      throw new WireError("truncated", "a message ends within a field");
    }
    this.at += count;
    return this.#bytes.subarray(this.at - count, this.at);
  }

  number(bytes: number): number {
    return this.bytes(bytes).reduce((value, byte) => value * 256 + byte, 0);
  }

  vector(lengthBytes: number): Uint8Array {
    return this.bytes(this.number(lengthBytes));
  }
}
