/**
 * Hands one notification to a receiver, in the longest form that the receiver accepts.
 * @module
 */
import type { Notification } from "../alert.ts";
import type { ChannelHost } from "./channel.ts";
import { DeferredMail } from "./deferred_mail.ts";
import { listForms } from "../text/notification.ts";
import type { ReceiverHealth } from "./receiver_health.ts";
import type { Receiver } from "../receiver_settings.ts";
import type { DeliveryFailure } from "../receivers/attempt.ts";
import type { IsStillDue } from "../receivers/deliver.ts";

/** How a transmission has failed: the receiver is down, or has refused all forms of the message. */
export interface FailedTransmission {
  readonly failure: DeliveryFailure;
  readonly isRefused: boolean;
  /** Set if the receiver accepted a part of the message. */
  readonly isPartial?: boolean;
}

/** Sends the notifications of one node to one receiver, one at a time. */
export class Transmitter {
  readonly #host: ChannelHost;
  readonly #health: ReceiverHealth;
  /** The last notification that had to be shortened, and the index of its first form that was not refused. */
  #shortened = { id: "", form: 0 };

  /** The mail that only some recipients have got. */
  readonly deferred: DeferredMail;

  /** Reads the stored mail. Raises `StoreError`. */
  constructor(receiver: string, host: ChannelHost, health: ReceiverHealth) {
    this.#host = host;
    this.#health = health;
    this.deferred = new DeferredMail(receiver, host, health);
  }

  /** Makes one attempt for each form until one is accepted, and then resolves with undefined. */
  async send(
    receiver: Receiver,
    notification: Notification,
    isStillDue: IsStillDue,
  ): Promise<FailedTransmission | undefined> {
    const health = this.#health;
    const { id } = notification;
    const forms = listForms(notification, receiver.textBytes);
    const first = this.#shortened.id === id ? Math.min(this.#shortened.form, forms.length - 1) : 0;
    for (let index = first;; index++) {
      const form = forms[index]!;
      const failure = await this.#host.client.deliver(receiver, form, isStillDue);
      if (failure === undefined || failure.type === "partial") {
        health.accepted({ id });
        if (failure) health.refused(failure.reason, { id });
        this.deferred.add(form, failure?.deferred ?? []);
        return undefined;
      }
      const isLast = index === forms.length - 1;
      if (failure.type === "outage" || (failure.type === "forbidden" && isLast)) {
        health.failed(failure, { id });
        return { failure, isRefused: false };
      }
      if (failure.type === "refusal") this.#shortened = { id, form: isLast ? 0 : index + 1 };
      if (isLast) return { failure, isRefused: true };
      if (!health.isRetrying || failure.type === "refusal") health.shortened(failure, { id });
    }
  }
}
