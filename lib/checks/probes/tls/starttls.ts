/**
 * Asks a service that begins in plain text to start TLS.
 * @module
 */
import { concat } from "@std/bytes";
import { ServiceError, WireError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import type { ServiceStream } from "../../../base/platform/services.ts";
import { DerReader, TAG } from "./der.ts";
import { ServiceReader } from "../stream_reader.ts";

/** The protocols, by the names of `openssl s_client -starttls`, with their usual ports. */
export const STARTTLS_PORTS = { smtp: 25, imap: 143, ldap: 389, postgres: 5432 } as const;

/** One of them. */
export type StarttlsProtocol = keyof typeof STARTTLS_PORTS;

/** What a service may send before TLS. */
const DIALOGUE_MAX_BYTES = 64 * 1024;

/** An ExtendedRequest with the message id 1 (RFC 4511, section 4.14). */
const LDAP_REQUEST = concat([
  Uint8Array.fromHex("301d02010177188016"),
  new TextEncoder().encode("1.3.6.1.4.1.1466.20037"),
]);
const LDAP_EXTENDED_RESPONSE = 0x78;
const LDAP_RESULT_CODE = 0x0a;

const DIALOGUES: Readonly<Record<StarttlsProtocol, (service: Dialogue) => Promise<void>>> = {
  // RFC 3207. The last line of a reply has no hyphen after its code.
  async smtp(service) {
    const more = /^\d{3}-/;
    await service.expect(/^220\b/, "an SMTP greeting", more);
    await service.send("EHLO localhost\r\n");
    await service.expect(/^250\b/, "250 after EHLO", more);
    await service.send("STARTTLS\r\n");
    await service.expect(/^220\b/, "220 after STARTTLS", more);
  },
  // RFC 9051, section 6.2.1.
  async imap(service) {
    await service.expect(/^\* OK\b/i, "an IMAP greeting");
    await service.send("a STARTTLS\r\n");
    await service.expect(/^a OK\b/i, "OK after STARTTLS", /^\* /);
  },
  async ldap(service) {
    await service.send(LDAP_REQUEST);
    const code = await ldapResultCode(service);
    if (code === undefined) throw service.broken("it does not speak LDAP");
    if (code !== 0) throw service.broken(`it refuses StartTLS with the LDAP result code ${code}`);
  },
  // The message SSLRequest: its length and its code.
  async postgres(service) {
    await service.send(Uint8Array.of(0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f));
    const answer = String.fromCharCode(...await service.bytes(1));
    if (answer === "N") throw service.broken("it does not offer TLS");
    if (answer !== "S") throw service.broken("it does not speak the protocol of PostgreSQL");
  },
};

/**
 * Speaks a protocol up to the point at which the TLS handshake begins. `subject` names the service in
 * messages. Rejects with `ServiceError` if it refuses.
 */
export function negotiateTls(
  stream: ServiceStream,
  protocol: StarttlsProtocol,
  subject: string,
): Promise<void> {
  return DIALOGUES[protocol](new Dialogue(stream, subject));
}

/** Reads an ExtendedResponse; `undefined` if the service sends something else. */
async function ldapResultCode(service: Dialogue): Promise<number | undefined> {
  const [tag, first = 0] = await service.bytes(2);
  if (tag !== TAG.sequence) return undefined;
  const digits = first < 0x80 ? Uint8Array.of(first) : await service.bytes(first - 0x80);
  const length = digits.reduce((value, byte) => value * 256 + byte, 0);
  if (length > DIALOGUE_MAX_BYTES) return undefined;
  const message = await service.bytes(length);
  try {
    const fields = new DerReader(message);
    fields.next(TAG.integer);
    return fields.inner(LDAP_EXTENDED_RESPONSE).next(LDAP_RESULT_CODE).at(-1);
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

class Dialogue {
  readonly #stream: ServiceStream;
  readonly #reader: ServiceReader;
  readonly #subject: string;
  #remainingBytes = DIALOGUE_MAX_BYTES;

  constructor(stream: ServiceStream, subject: string) {
    this.#stream = stream;
    this.#reader = new ServiceReader(stream);
    this.#subject = subject;
  }

  send(data: string | Uint8Array): Promise<void> {
    return this.#stream.write(typeof data === "string" ? new TextEncoder().encode(data) : data);
  }

  async bytes(count: number): Promise<Uint8Array> {
    const bytes = await this.#reader.bytes(count);
    if (bytes.length < count) throw this.broken("it closed the connection before TLS began");
    return bytes;
  }

  /** Reads a line that must match `pattern`, after any lines that match `skipped`. */
  async expect(pattern: RegExp, expected: string, skipped?: RegExp): Promise<void> {
    while (true) {
      const bytes = await this.#reader.line(this.#remainingBytes);
      this.#remainingBytes -= bytes.length;
      if (this.#remainingBytes === 0) {
        throw this.broken(`it sent over ${DIALOGUE_MAX_BYTES} bytes; expected ${expected}`);
      }
      if (bytes.length === 0) throw this.broken(`it closed the connection; expected ${expected}`);
      const line = new TextDecoder().decode(bytes).trimEnd();
      if (skipped?.test(line)) continue;
      if (pattern.test(line)) return;
      throw this.broken(`it sent ${quote(line)}; expected ${expected}`);
    }
  }

  broken(what: string): ServiceError {
    return new ServiceError(`${this.#subject}: ${what}`, { failure: "broken" });
  }
}
