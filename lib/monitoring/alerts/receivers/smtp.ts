/**
 * The client's side of a dialogue in SMTP (RFC 5321), with AUTH (RFC 4954). It uses the connections
 * of the host, so that name lookups, deadlines and TLS are those of the checks.
 * @module
 */
import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import { ServiceError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { ServiceReader } from "../../../checks/probes/stream_reader.ts";
import type { ServiceStream } from "../../../base/platform/services.ts";
import { DeliveryError, ERROR_MAX_BYTES } from "./attempt.ts";

const REPLY_MAX_BYTES = 64 * 1024;
const AUTHENTICATION_REQUIRED = 530;

/** A reply of the server. */
export interface SmtpReply {
  readonly code: number;
  /** Without their codes. */
  readonly lines: readonly string[];
}

/**
 * Whether a reply rejects this mail permanently. "Authentication required" does not count, because it applies
 * to every mail.
 */
export function isRefusal({ code }: SmtpReply): boolean {
  return code >= 500 && code !== AUTHENTICATION_REQUIRED;
}

/** The start of a reply, in one line. */
export function replyText({ code, lines }: SmtpReply): string {
  return `${code} ${lines.join(" ")}`.trim().slice(0, ERROR_MAX_BYTES);
}

/** Commands and replies on one stream. Methods reject with `DeliveryError` or `ServiceError`. */
export class SmtpDialogue {
  readonly #stream: ServiceStream;
  readonly #reader: ServiceReader;
  readonly #subject: string;
  /** The extensions of the server with their parameters, in upper case. */
  #extensions: readonly string[][] = [];

  /** `subject` names the server in messages. */
  constructor(stream: ServiceStream, subject: string) {
    this.#stream = stream;
    this.#reader = new ServiceReader(stream);
    this.#subject = subject;
  }

  /** Reads the greeting of the server. */
  async open(): Promise<void> {
    this.#expect(await this.#reply(), "the connection");
  }

  /** Greets the server, and learns its extensions. */
  async hello(name: string): Promise<void> {
    const reply = await this.ask(`EHLO ${name}`);
    this.#expect(reply.code >= 500 ? await this.ask(`HELO ${name}`) : reply, `EHLO ${name}`);
    this.#extensions = reply.lines.slice(1).map((line) => line.toUpperCase().split(/[ =]/));
  }

  /** Whether the server has an extension. */
  offers(extension: string, parameter = extension): boolean {
    return this.#extensions.some((words) => words[0] === extension && words.includes(parameter));
  }

  /** Logs in, unless the server knows no login. */
  async logIn(user: string, password: string): Promise<void> {
    if (!this.offers("AUTH")) return;
    const encode = (text: string) => encodeUtf8(text).toBase64();
    const mechanism = ["PLAIN", "LOGIN", "CRAM-MD5"].find((each) => this.offers("AUTH", each));
    let reply;
    if (mechanism === "LOGIN") {
      this.#expect(await this.ask("AUTH LOGIN"), "the login", 3);
      this.#expect(await this.ask(encode(user)), "the login", 3);
      reply = await this.ask(encode(password));
    } else if (mechanism === "CRAM-MD5") {
      const [challenge = ""] = this.#expect(await this.ask("AUTH CRAM-MD5"), "the login", 3).lines;
      const digest = createHmac("md5", password).update(Buffer.from(challenge, "base64"));
      reply = await this.ask(encode(`${user} ${digest.digest("hex")}`));
    } else reply = await this.ask(`AUTH PLAIN ${encode(`\0${user}\0${password}`)}`);
    this.#expect(reply, "the login");
  }

  /** Sends a command about the mail, whose reply must begin with `digit`. */
  async demand(command: string, what: string, digit = 2): Promise<void> {
    const reply = await this.ask(command);
    this.#expect(reply, what, digit, isRefusal(reply) ? "refusal" : "outage");
  }

  /** Sends a line, and reads the reply. */
  async ask(command: string): Promise<SmtpReply> {
    await this.#stream.write(encodeUtf8(`${command}\r\n`));
    return await this.#reply();
  }

  #expect(
    reply: SmtpReply,
    what: string,
    digit = 2,
    type: "outage" | "refusal" = "outage",
  ): SmtpReply {
    if (Math.floor(reply.code / 100) === digit) return reply;
    throw new DeliveryError(`${this.#subject}: it refused ${what}: ${replyText(reply)}`, { type });
  }

  async #reply(): Promise<SmtpReply> {
    const lines = [];
    for (let restBytes = REPLY_MAX_BYTES;;) {
      const bytes = await this.#reader.line(restBytes);
      restBytes -= bytes.length;
      const line = new TextDecoder().decode(bytes).trimEnd();
      const [, code, more, text = ""] = /^([2-5]\d\d)(?:(-)| |$)(.*)/s.exec(line) ?? [];
      if (code === undefined || restBytes === 0) {
        const what = bytes.length === 0 ? "closed the connection" : `sent ${quote(line)}`;
        throw new ServiceError(`${this.#subject}: it ${what}; expected a reply of SMTP`, {
          failure: "broken",
        });
      }
      lines.push(text);
      if (more === undefined) return { code: Number(code), lines };
    }
  }
}
