/**
 * Retries mail that a server accepted for some recipients and deferred for others, as with greylisting or a
 * full mailbox. The mail is resent only to the deferred recipients, and does not delay later notifications.
 * It is stored on disk, and its retry period starts again after a restart.
 * @module
 */
import { readRecord } from "../../../base/platform/records.ts";
import type { MailNotification } from "../alert.ts";
import type { ChannelHost } from "./channel.ts";
import type { ReceiverHealth } from "./receiver_health.ts";
import type { Receiver } from "../receiver_settings.ts";

const RETRY_MS = 60_000;
const KEPT_MS = 3_600_000;
const MAILS_MAX = 100;

interface Deferred {
  readonly notification: MailNotification;
  readonly untilMs: number;
  to: readonly string[];
}

/** The deferred mail of one receiver. */
export class DeferredMail {
  readonly #key: string;
  readonly #host: Pick<ChannelHost, "client" | "clock" | "stored">;
  readonly #health: ReceiverHealth;
  readonly #mails: Set<Deferred>;
  #dueAtMs = 0;
  #isSending = false;

  /** Reads the stored mail. Raises `StoreError`. */
  constructor(
    receiver: string,
    host: Pick<ChannelHost, "client" | "clock" | "stored">,
    health: ReceiverHealth,
  ) {
    this.#key = `${receiver}/deferred`;
    this.#host = host;
    this.#health = health;
    const bytes = readRecord(host.stored, this.#key);
    const stored: Deferred[] = bytes ? JSON.parse(new TextDecoder().decode(bytes)) : [];
    this.#mails = new Set(
      stored.map((mail) => ({ ...mail, untilMs: host.clock.nowMs() + KEPT_MS })),
    );
  }

  /** The number of mails that wait. */
  get size(): number {
    return this.#mails.size;
  }

  /**
   * Keeps a mail for an hour. If the queue is full, the mail is dropped, since the caller has already
   * reported the refusal.
   */
  add(notification: MailNotification, to: readonly string[]): void {
    if (to.length === 0 || this.size >= MAILS_MAX) return;
    const nowMs = this.#host.clock.nowMs();
    if (this.size === 0) this.#dueAtMs = nowMs + RETRY_MS;
    this.#mails.add({ notification, to, untilMs: nowMs + KEPT_MS });
    this.#store();
  }

  /** Tries each mail once if that is due. Never rejects. */
  async flush(receiver: Receiver): Promise<void> {
    if (this.#isSending || this.#host.clock.nowMs() < this.#dueAtMs || receiver.kind !== "email") {
      return;
    }
    this.#isSending = true;
    for (const mail of this.#mails) {
      const { notification, to, untilMs } = mail;
      const failure = await this.#host.client.deliver({ ...receiver, to }, notification);
      mail.to = failure?.type === "outage" ? to : failure?.deferred ?? [];
      if (mail.to.length > 0 && this.#host.clock.nowMs() < untilMs) continue;
      this.#mails.delete(mail);
      this.#store();
      if (failure) this.#health.refused(failure.reason, { id: notification.id });
    }
    this.#dueAtMs = this.#host.clock.nowMs() + RETRY_MS;
    this.#isSending = false;
  }

  #store(): void {
    const json = JSON.stringify([...this.#mails]);
    void this.#host.stored.put(
      this.#key,
      this.size > 0 ? new TextEncoder().encode(json) : undefined,
    );
  }
}
