/**
 * Reads the version and all certificates of a TLS server, with a handshake that carries no data. Deno 2.6
 * cannot do this: it shows only the first certificate, requires a complete handshake with a modern cipher
 * suite, and aborts the process on some certificates.
 * @module
 */
import { concat } from "@std/bytes";
import { HostError, ServiceError, WireError } from "../../../base/errors.ts";
import type { ServiceStream } from "../../../base/platform/services.ts";
import { decodeCertificate } from "./certificate.ts";
import type { Chain } from "./certificate_path.ts";
import type { SignedData } from "./signatures.ts";
import { ServiceReader } from "../stream_reader.ts";
import type { HandshakeKeys, RecordCipher } from "./tls_keys.ts";
import {
  type ClientHello,
  decodeCertificateList,
  decodeCertificateVerify,
  decodeServerHello,
  decodeServerKeyExchange,
  encodeClientHello,
  encodeHandshake,
  MESSAGE,
  offeredSuites,
  type ServerHello,
  signsKeyExchange,
  TLS_1_2,
  TLS_1_3,
  vector,
} from "./tls_messages.ts";

/** What a TLS server shows in its handshake; none of it is verified. */
export interface TlsPeer {
  /** The version that it has chosen, as OpenSSL names it: `TLSv1.3`. */
  readonly protocol: string;
  /** Whether that is older than TLS 1.2. */
  readonly isObsolete: boolean;
  /** Whether it refuses all versions and cipher suites of the runtime. */
  readonly needsOlder: boolean;
  /** Its certificates, as it sent them. */
  readonly chain: Chain;
  /** Its signature of the handshake; there is none before TLS 1.2 and with RSA key exchange. */
  readonly proof: SignedData | undefined;
  /** Whether it asks for the certificate of a client. */
  readonly asksForCertificate: boolean;
}

/** A TLS server. */
export interface TlsServer {
  /** Names it, to begin a message. */
  readonly subject: string;
  /** The name to ask it for (SNI), or an IP address. */
  readonly serverName: string;
  /** Opens a connection on which the handshake can begin. */
  connect(): Promise<ServiceStream>;
}

const RECORD = { changeCipherSpec: 20, alert: 21, handshake: 22, encrypted: 23 };
const RECORD_HEADER_BYTES = 5;
const MESSAGE_HEADER_BYTES = 4;
const TAG_BYTES = 16;
/** What a server may send in a handshake; OpenSSL accepts certificates of 100 KiB. */
const HANDSHAKE_MAX_BYTES = 256 * 1024;
const WARNING = 1;
const CLOSE_NOTIFY = 0;

const PROTOCOLS = new Map([
  [0x0300, "SSLv3"],
  [0x0301, "TLSv1"],
  [0x0302, "TLSv1.1"],
  [TLS_1_2, "TLSv1.2"],
  [TLS_1_3, "TLSv1.3"],
]);
const ALERTS = new Map([
  [40, "handshake failure"],
  [70, "protocol version"],
  [71, "insufficient security"],
  [80, "internal error"],
  [112, "unrecognized name"],
]);

/** The server has ended the handshake. */
class HandshakeRefused extends Error {}

/**
 * Performs a handshake with the versions and cipher suites that the runtime supports. If the server refuses,
 * it tries again with older ones too. Rejects with `ServiceError` or `HostError`.
 */
export async function inspectTls(server: TlsServer): Promise<TlsPeer> {
  const broken = (what: string, cause: Error) =>
    new ServiceError(`${server.subject}: ${what}`, { failure: "broken", cause });
  try {
    return await shakeHands(server, false).catch((error) => {
      if (error instanceof HandshakeRefused) return shakeHands(server, true);
      throw error;
    });
  } catch (error) {
    if (error instanceof HandshakeRefused) throw broken(error.message, error);
    if (!(error instanceof WireError)) throw error;
    throw broken(`its TLS handshake is malformed: ${error.message}`, error);
  }
}

async function shakeHands(server: TlsServer, withOlder: boolean): Promise<TlsPeer> {
  const { startKeyExchange } = await import("./tls_keys.ts");
  const exchange = await startKeyExchange();
  const client: ClientHello = {
    serverName: server.serverName,
    random: crypto.getRandomValues(new Uint8Array(32)),
    sessionId: crypto.getRandomValues(new Uint8Array(32)),
    keyShares: exchange.keyShares,
    withOlder,
  };
  const stream = await server.connect();
  try {
    const messages = new ServerMessages(stream, server.subject, encodeClientHello(client));
    await stream.write(record(RECORD.handshake, messages.transcript[0]!, 0x0301));
    const hello = decodeServerHello(await messages.expect(MESSAGE.serverHello));
    const protocol = PROTOCOLS.get(hello.version);
    if (protocol === undefined || !offeredSuites(withOlder).includes(hello.suite)) {
      throw new WireError("malformed", "the version or the cipher suite was not offered");
    }
    const chosen = { protocol, isObsolete: hello.version < TLS_1_2, needsOlder: withOlder };
    if (hello.version < TLS_1_3) return { ...chosen, ...await readOlder(messages, client, hello) };
    if (hello.keyShare === undefined) {
      throw new HostError(
        `${server.subject}: it needs an unsupported key exchange; supported are X25519, P-256 and P-384`,
      );
    }
    const keys = await exchange.keys(hello, messages.transcript);
    const found = await readEncrypted(messages, keys);
    // Ignore a write error: we already have all that we need from the server.
    await stream.write(lastRecords(messages.transcript, keys, found)).catch(() => {});
    return { ...chosen, ...found };
  } finally {
    stream.close();
  }
}

type Findings = Pick<TlsPeer, "chain" | "proof" | "asksForCertificate">;

/** Before TLS 1.3 the certificates come in plain text, and the handshake is left unfinished. */
async function readOlder(
  messages: ServerMessages,
  client: ClientHello,
  server: ServerHello,
): Promise<Findings> {
  const chain = chainOf(await messages.expect(MESSAGE.certificate), server.version);
  const proof = server.version === TLS_1_2 && signsKeyExchange(server.suite)
    ? decodeServerKeyExchange(await messages.expect(MESSAGE.serverKeyExchange), client, server)
    : undefined;
  await messages.expect(MESSAGE.serverHelloDone);
  return { chain, proof, asksForCertificate: messages.has(MESSAGE.certificateRequest) };
}

async function readEncrypted(messages: ServerMessages, keys: HandshakeKeys): Promise<Findings> {
  messages.cipher = keys.server;
  const chain = chainOf(await messages.expect(MESSAGE.certificate), TLS_1_3);
  const hash = keys.hash(messages.transcript);
  const proof = decodeCertificateVerify(await messages.expect(MESSAGE.certificateVerify), hash);
  await messages.expect(MESSAGE.finished);
  return { chain, proof, asksForCertificate: messages.has(MESSAGE.certificateRequest) };
}

/** Finishes the handshake of TLS 1.3 and closes the session, so that the server logs no error. */
function lastRecords(
  transcript: readonly Uint8Array[],
  keys: HandshakeKeys,
  { asksForCertificate }: Findings,
): Uint8Array {
  const own = asksForCertificate
    ? [encodeHandshake(MESSAGE.certificate, vector(1), vector(3))]
    : [];
  own.push(encodeHandshake(MESSAGE.finished, keys.finished([...transcript, ...own])));
  return concat([
    record(RECORD.changeCipherSpec, Uint8Array.of(1)),
    encryptedRecord(RECORD.handshake, concat(own), keys.client),
    encryptedRecord(RECORD.alert, Uint8Array.of(WARNING, CLOSE_NOTIFY), keys.closing(transcript)),
  ]);
}

function record(type: number, content: Uint8Array, version = TLS_1_2): Uint8Array {
  return concat([Uint8Array.of(type, version >> 8, version), vector(2, content)]);
}

function encryptedRecord(type: number, content: Uint8Array, cipher: RecordCipher): Uint8Array {
  const inner = concat([content, Uint8Array.of(type)]);
  const bytes = record(RECORD.encrypted, new Uint8Array(inner.length + TAG_BYTES));
  bytes.set(cipher.encrypt(bytes.slice(0, RECORD_HEADER_BYTES), inner), RECORD_HEADER_BYTES);
  return bytes;
}

function chainOf(body: Uint8Array, version: number): Chain {
  const [leaf, ...others] = decodeCertificateList(body, version).map(decodeCertificate);
  if (leaf === undefined) throw new WireError("malformed", "it has no certificate");
  return [leaf, ...others];
}

/** Reads the handshake messages of a server from its records. */
class ServerMessages {
  readonly #reader: ServiceReader;
  readonly #subject: string;
  /** Bytes of messages that are not complete or not read. */
  #pending: Uint8Array = new Uint8Array();
  #receivedBytes = 0;
  /** The ClientHello, and each message that has been read. */
  readonly transcript: Uint8Array[];
  cipher: RecordCipher | undefined;

  constructor(stream: ServiceStream, subject: string, clientHello: Uint8Array) {
    this.#reader = new ServiceReader(stream);
    this.#subject = subject;
    this.transcript = [clientHello];
  }

  /** Whether a message of this type has been read. */
  has(type: number): boolean {
    return this.transcript.some((message) => message[0] === type);
  }

  /** Reads up to the next message of a type, and returns its body. */
  async expect(type: number): Promise<Uint8Array> {
    while (true) {
      const [found, high = 0, middle = 0, low = 0] = this.#pending;
      const end = MESSAGE_HEADER_BYTES + (high << 16 | middle << 8 | low);
      if (this.#pending.length < end) {
        this.#pending = concat([this.#pending, await this.#record()]);
        continue;
      }
      const message = this.#pending.subarray(0, end);
      this.#pending = this.#pending.subarray(end);
      this.transcript.push(message);
      if (found === type) return message.subarray(MESSAGE_HEADER_BYTES);
      if (found === MESSAGE.serverHelloDone || found === MESSAGE.finished) {
        throw new WireError("malformed", `the message of type ${type} is missing`);
      }
    }
  }

  /** The bytes of handshake messages in the next record. */
  async #record(): Promise<Uint8Array> {
    const header = await this.#bytes(RECORD_HEADER_BYTES);
    let [type = 0] = header;
    if (type < RECORD.changeCipherSpec || type > RECORD.encrypted || header[1] !== 3) {
      throw new ServiceError(`${this.#subject}: it does not speak TLS`, { failure: "broken" });
    }
    let content = await this.#bytes(header[3]! << 8 | header[4]!);
    if (type === RECORD.encrypted && this.cipher !== undefined) {
      const padded = this.cipher.decrypt(header, content);
      const end = padded.findLastIndex((byte) => byte !== 0);
      [type, content] = [padded[end] ?? 0, padded.subarray(0, end)];
    }
    const [level, alert = 0] = content;
    if (type === RECORD.alert && (level !== WARNING || alert === CLOSE_NOTIFY)) {
      throw new HandshakeRefused(
        `it refuses the TLS handshake (${ALERTS.get(alert) ?? `alert ${alert}`})`,
      );
    }
    return type === RECORD.handshake ? content : new Uint8Array();
  }

  async #bytes(count: number): Promise<Uint8Array> {
    this.#receivedBytes += count;
    if (this.#receivedBytes > HANDSHAKE_MAX_BYTES) {
      throw new WireError("malformed", `it is longer than ${HANDSHAKE_MAX_BYTES} bytes`);
    }
    const bytes = await this.#reader.bytes(count).catch((error) => {
      // Some servers refuse an offer by resetting the connection.
      if (error instanceof ServiceError && error.failure === "broken") return undefined;
      throw error;
    });
    if (bytes?.length === count) return bytes;
    throw new HandshakeRefused("it closed the connection during the TLS handshake");
  }
}
