/**
 * The receiver `email`. With `smtps://`, a password or a CA file, TLS is required and verified. Otherwise TLS
 * is opportunistic: it is used if it works, with any certificate (RFC 7435).
 * @module
 */
import { unescape } from "node:querystring";
import { formatAddress } from "../../../base/address.ts";
import { HostError, ServiceError } from "../../../base/errors.ts";
import { encodePem } from "../../../checks/probes/tls/certificate.ts";
import { inspectTls } from "../../../checks/probes/tls/tls_handshake.ts";
import { verifyPeer } from "../../../checks/probes/tls/tls_trust.ts";
import type { Timers } from "../../../base/platform/runtime.ts";
import type { ServiceOptions, ServiceStream } from "../../../base/platform/services.ts";
import { createTransport } from "../../../base/npm/nodemailer.ts";
import type { MailNotification } from "../alert.ts";
import { makeSubjectLine } from "../text/notification.ts";
import { type Destination, DOMAIN_NAME } from "../receiver_settings.ts";
import { type Attempt, DeliveryError, findServer } from "./attempt.ts";
import { isRefusal, replyText, SmtpDialogue, type SmtpReply } from "./smtp.ts";

/** Servers delay their greeting and their replies to slow down spam. */
const DIALOGUE_TIMEOUT_MS = 60_000;
/**
 * The timeout for the reply to the message body. It is long, because giving up would send a duplicate (RFC
 * 5321, 4.5.3.2.6).
 */
const ACCEPT_TIMEOUT_MS = 10 * 60_000;
const QUIT_TIMEOUT_MS = 1_000;

type Mailbox = Destination & { readonly kind: "email" };

/** A mail in MIME, with its addresses as SMTP has them. */
interface Mail {
  readonly envelope: { readonly from: string; readonly to: readonly string[] };
  readonly message: Uint8Array;
}

/** Sends a notification by SMTP. Rejects with `DeliveryError`, `HostError` or `ServiceError`. */
export async function sendMail(
  mailbox: Mailbox,
  notification: MailNotification,
  attempt: Attempt & { readonly timers: Timers },
): Promise<void> {
  const { id, sender, at, text, threads = [] } = notification;
  const parents = threads.map(toMessageId);
  const composer = createTransport({ streamTransport: true, buffer: true, newline: "windows" });
  const mail = await composer.sendMail({
    from: mailbox.fromName ? { name: mailbox.fromName, address: mailbox.from } : mailbox.from,
    to: [...mailbox.to],
    subject: withoutEncodedWords(makeSubjectLine(notification)),
    date: new Date(at),
    messageId: toMessageId(id),
    // Mail programs read References as one line of ancestors, so further threads would be merged.
    ...parents.length > 0 && { inReplyTo: parents.join(" "), references: parents[0]! },
    headers: { "Auto-Submitted": "auto-generated" },
    text: `${text}\n\nSent by gossipcheck on ${sender}.\n`,
  }) as unknown as Mail;
  // Use a short timeout for a test, because a user is waiting for it.
  const dialogueMs = notification.test ? attempt.timeoutMs : DIALOGUE_TIMEOUT_MS;
  using session = new Session(mailbox, sender, attempt);
  const smtp = await session.within(dialogueMs, () => session.open());
  const refused = await session.within(dialogueMs, () => sendEnvelope(smtp, mail, session.subject));
  const lines = new TextDecoder().decode(mail.message).replaceAll(/^\./gm, "..").trimEnd();
  await session.within(
    notification.test ? 2 * dialogueMs : ACCEPT_TIMEOUT_MS,
    () => smtp.demand(`${lines}\r\n.`, "the mail"),
  );
  await session.within(QUIT_TIMEOUT_MS, () => smtp.ask("QUIT")).catch(() => {});
  if (refused.size === 0) return;
  const deferred = [...refused].filter(([, reply]) => !isRefusal(reply)).map(([to]) => to);
  throw new DeliveryError(refusalText(session.subject, refused), { type: "partial", deferred });
}

function toMessageId(id: string): string {
  return `<${id}@gossipcheck>`;
}

/**
 * Sends the commands that precede the message body. Returns the replies for refused recipients, and throws if
 * all were refused.
 */
async function sendEnvelope(
  smtp: SmtpDialogue,
  { envelope: { from, to } }: Mail,
  subject: string,
): Promise<Map<string, SmtpReply>> {
  const isUtf8 = /\P{ASCII}/u.test(from + to) && smtp.offers("SMTPUTF8");
  await smtp.demand(`MAIL FROM:<${from}>${isUtf8 ? " SMTPUTF8" : ""}`, `the sender ${from}`);
  const refused = new Map<string, SmtpReply>();
  for (const recipient of to) {
    const reply = await smtp.ask(`RCPT TO:<${recipient}>`);
    if (reply.code >= 300) refused.set(recipient, reply);
  }
  if (to.every((recipient) => refused.has(recipient))) {
    const type = [...refused.values()].every(isRefusal) ? "refusal" : "outage";
    throw new DeliveryError(refusalText(subject, refused), { type });
  }
  await smtp.demand("DATA", "the mail", 3);
  return refused;
}

function refusalText(subject: string, refused: ReadonlyMap<string, SmtpReply>): string {
  const [first] = refused.values();
  return `${subject}: it refused mail to ${[...refused.keys()].join(", ")}: ${replyText(first!)}`;
}

/** The connections of one attempt. */
class Session implements Disposable {
  readonly #mailbox: Mailbox;
  readonly #sender: string;
  readonly #attempt: Attempt & { readonly timers: Timers };
  readonly #url: URL;
  readonly #to: { readonly hostname: string; readonly port: number };
  readonly #ended = new AbortController();
  readonly #end = () => this.#ended.abort();
  /** Names the server in messages. */
  readonly subject: string;

  constructor(mailbox: Mailbox, sender: string, attempt: Attempt & { readonly timers: Timers }) {
    this.#mailbox = mailbox;
    this.#sender = sender;
    this.#attempt = attempt;
    this.#url = new URL(mailbox.smtp);
    this.#to = findServer(mailbox.smtp);
    this.subject = formatAddress(this.#to);
    attempt.signal.addEventListener("abort", this.#end);
    if (attempt.signal.aborted) this.#end();
  }

  /** Runs a part of the dialogue, and closes the connections if it takes too long. */
  async within<T>(timeoutMs: number, part: () => Promise<T>): Promise<T> {
    const cancel = this.#attempt.timers.after(timeoutMs, this.#end);
    try {
      return await part();
    } catch (error) {
      if (!this.#ended.signal.aborted || this.#attempt.signal.aborted) throw error;
      throw new HostError(`${this.subject}: no answer within ${timeoutMs / 1_000} s`);
    } finally {
      cancel();
    }
  }

  /** Connects, greets, starts TLS and logs in. */
  async open(): Promise<SmtpDialogue> {
    const { protocol, username, password } = this.#url;
    if (protocol === "smtp:" && !username && this.#mailbox.caFile === undefined) {
      return await this.#openUnverified();
    }
    const serverName = this.#to.hostname;
    const prepare = async (stream: ServiceStream): Promise<undefined> => {
      if (protocol === "smtps:" || await this.#startTls(await this.#greet(stream))) return;
      throw new HostError(
        `${this.subject}: it offers no STARTTLS, which a password or ca_file needs`,
      );
    };
    // As for HTTPS, a separate handshake checks whether this host trusts the server.
    const server = { subject: this.subject, serverName, connect: () => this.#connect({ prepare }) };
    const path = await verifyPeer(server, await inspectTls(server), this.#attempt);
    const tls = { serverName, verify: true, trusted: encodePem([path.at(-1)!]) };
    const stream = await this.#connect({ prepare, tls });
    const smtp = await this.#greet(stream, protocol === "smtps:");
    if (username) await smtp.logIn(unescape(username), unescape(password));
    return smtp;
  }

  /** Closes the connections. */
  [Symbol.dispose](): void {
    this.#attempt.signal.removeEventListener("abort", this.#end);
    this.#end();
  }

  async #openUnverified(): Promise<SmtpDialogue> {
    let plain: SmtpDialogue | undefined;
    let isEncrypted = false;
    try {
      const stream = await this.#connect({
        tls: { serverName: this.#to.hostname, verify: false },
        prepare: async (stream) => {
          plain = await this.#greet(stream);
          isEncrypted = await this.#startTls(plain);
          return isEncrypted ? undefined : "plain";
        },
      });
      return isEncrypted ? await this.#greet(stream, false) : plain!;
    } catch (error) {
      const isOfTls = isEncrypted && (error instanceof ServiceError || error instanceof HostError);
      if (!isOfTls) throw error;
      return await this.#greet(await this.#connect({}));
    }
  }

  #connect(options: Pick<ServiceOptions, "tls" | "prepare">): Promise<ServiceStream> {
    const timeoutMs = 2 * DIALOGUE_TIMEOUT_MS + ACCEPT_TIMEOUT_MS + QUIT_TIMEOUT_MS;
    const { signal } = this.#ended;
    return this.#attempt.services.connect(this.#to, { ...options, timeoutMs, signal });
  }

  /** After STARTTLS, the server does not speak first. */
  async #greet(stream: ServiceStream, isNew = true): Promise<SmtpDialogue> {
    const smtp = new SmtpDialogue(stream, this.subject);
    if (isNew) await smtp.open();
    await smtp.hello(this.#mailbox.helo ?? greetingName(this.#sender, stream.localAddress));
    return smtp;
  }

  async #startTls(smtp: SmtpDialogue): Promise<boolean> {
    return smtp.offers("STARTTLS") && (await smtp.ask("STARTTLS")).code === 220;
  }
}

/** A full domain name, or else the client's address (RFC 5321, 4.1.1.1 and 4.1.3). */
function greetingName(node: string, address = "127.0.0.1"): string {
  if (DOMAIN_NAME.test(node)) return node;
  return address.includes(":") ? `[IPv6:${address.replace(/%.*/, "")}]` : `[${address}]`;
}

/** Inserts a zero-width space into each `=?`, with which a name would begin an encoded word (RFC 2047). */
function withoutEncodedWords(subject: string): string {
  return subject.replaceAll("=?", "=\u200b?");
}
