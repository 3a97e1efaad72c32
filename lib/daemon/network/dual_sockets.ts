/**
 * Two sockets on one port, for IPv6 and for IPv4, used as one: on a host where a socket bound to all
 * IPv6 addresses does not accept IPv4 (`net.ipv6.bindv6only`).
 * @module
 */
import type {
  Address,
  ByteStream,
  Datagram,
  DatagramSocket,
  StreamListener,
} from "../../base/platform/runtime.ts";

/** The two sockets of one port. */
export interface Dual<T> {
  readonly ipv6: T;
  readonly ipv4: T;
}

/** UDP on both. */
export class DualDatagrams implements DatagramSocket {
  readonly #sockets: Dual<DatagramSocket>;
  readonly #next: Merged<Datagram>;
  readonly local: Address;

  /** Closes both sockets when it is closed. */
  constructor(sockets: Dual<DatagramSocket>) {
    this.#sockets = sockets;
    this.#next = new Merged([() => sockets.ipv6.receive(), () => sockets.ipv4.receive()]);
    this.local = sockets.ipv6.local;
  }

  /** Sends a datagram through the socket of the address's family. */
  send(to: Address, bytes: Uint8Array): void {
    const { ipv6, ipv4 } = this.#sockets;
    (to.host.includes(":") ? ipv6 : ipv4).send(to, bytes);
  }

  /** The next datagram of either; `undefined` once closed. */
  receive(): Promise<Datagram | undefined> {
    return this.#next.take();
  }

  /** Closes both. */
  close(): void {
    this.#sockets.ipv6.close();
    this.#sockets.ipv4.close();
  }
}

/** TCP on both. */
export class DualListener implements StreamListener {
  readonly #listeners: Dual<StreamListener>;
  readonly #next: Merged<ByteStream>;
  readonly local: Address;

  /** Closes both listeners when it is closed. */
  constructor(listeners: Dual<StreamListener>) {
    this.#listeners = listeners;
    this.#next = new Merged([() => listeners.ipv6.accept(), () => listeners.ipv4.accept()]);
    this.local = listeners.ipv6.local;
  }

  /** The next connection of either; `undefined` once closed. */
  accept(): Promise<ByteStream | undefined> {
    return this.#next.take();
  }

  /** Closes both. */
  close(): void {
    this.#listeners.ipv6.close();
    this.#listeners.ipv4.close();
  }
}

/** What is known of one source: not asked, asked, an item that came, or its end. */
type Slot<T> = "idle" | "asked" | "ended" | { readonly item: T };

/** Takes from several sources whatever comes first, and loses nothing. */
class Merged<T> {
  readonly #sources: readonly (() => Promise<T | undefined>)[];
  readonly #slots: Slot<T>[];
  #wake = () => {};

  constructor(sources: readonly (() => Promise<T | undefined>)[]) {
    this.#sources = sources;
    this.#slots = sources.map(() => "idle");
  }

  async take(): Promise<T | undefined> {
    while (true) {
      this.#ask();
      const index = this.#slots.findIndex((slot) => typeof slot === "object");
      const slot = this.#slots[index];
      if (typeof slot === "object") {
        this.#slots[index] = "idle";
        return slot.item;
      }
      if (this.#slots.every((one) => one === "ended")) return undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /**
   * Requests at most one item from each source, so that a long-silent source does not accumulate handlers.
   */
  #ask(): void {
    this.#sources.forEach((source, index) => {
      if (this.#slots[index] !== "idle") return;
      this.#slots[index] = "asked";
      void source().then((item) => {
        this.#slots[index] = item === undefined ? "ended" : { item };
        this.#wake();
      });
    });
  }
}
