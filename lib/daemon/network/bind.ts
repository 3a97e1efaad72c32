/**
 * Binds a node's sockets.
 * @module
 */
import type { HostPort } from "../../base/address.ts";
import { AddressError } from "../../base/errors.ts";
import { inFlag } from "../../base/flag_errors.ts";
import type {
  Address,
  DatagramSocket,
  Network,
  StreamListener,
} from "../../base/platform/runtime.ts";
import { advertisedAddress } from "./advertised_address.ts";
import { type Dual, DualDatagrams, DualListener } from "./dual_sockets.ts";
import type { NodeSettings } from "./settings.ts";

/** The address that means all interfaces of IPv4. */
const ALL_IPV4 = "0.0.0.0";
/** The address that means all interfaces of IPv6; on most hosts it accepts IPv4 too. */
const ALL_IPV6 = "::";
/** With port 0: how many UDP ports are tried until the same TCP port is free. */
const PORT_ATTEMPTS = 20;

/** UDP and TCP on one port. */
export interface NodeSockets {
  /** For packets. */
  readonly datagrams: DatagramSocket;
  /** For streams. */
  readonly streams: StreamListener;
}

/** Everything that a node listens on. */
export interface Bound {
  /** For other nodes. */
  readonly sockets: NodeSockets;
  /** For `gcheck`; absent if clients are not served. */
  readonly clients: StreamListener | undefined;
  /** The address that is advertised to other nodes. */
  readonly address: Address;
}

/**
 * Binds the chosen addresses and derives the one to advertise. Rejects with
 * `AddressError` and `UsageError`; then nothing is left open.
 */
export async function bindAll(network: Network, settings: NodeSettings): Promise<Bound> {
  using cleanup = new DisposableStack();
  const sockets = await bindNode(network, settings.bind);
  cleanup.defer(() => sockets.datagrams.close());
  cleanup.defer(() => sockets.streams.close());
  const clients = settings.clientBind && await bindListener(network, {
    bind: settings.clientBind,
    flag: "-cli-bind",
    listen: (local) => network.listenStreams(local),
  });
  cleanup.defer(() => clients?.close());
  const bound = sockets.datagrams.local;
  const address = await advertisedAddress(network, { bound, advertise: settings.advertise });
  cleanup.move();
  return { sockets, clients, address };
}

/** Binds UDP and TCP to one address and port; port 0 picks one. Rejects with `AddressError`. */
async function bindNode(network: Network, bind: HostPort): Promise<NodeSockets> {
  return await bindFirst<NodeSockets>(network, {
    bind,
    flag: "-bind",
    portOf: ({ datagrams }) => datagrams.local.port,
    close: ({ datagrams, streams }) => {
      datagrams.close();
      streams.close();
    },
    both: ({ ipv6, ipv4 }) => ({
      datagrams: new DualDatagrams({ ipv6: ipv6.datagrams, ipv4: ipv4.datagrams }),
      streams: new DualListener({ ipv6: ipv6.streams, ipv4: ipv4.streams }),
    }),
    listen: (local) => {
      for (let attempt = 1;; attempt++) {
        const datagrams = network.listenDatagrams(local);
        try {
          const streams = network.listenStreams({ host: local.host, port: datagrams.local.port });
          return { datagrams, streams };
        } catch (error) {
          datagrams.close();
          if (local.port !== 0 || attempt === PORT_ATTEMPTS) throw error;
        }
      }
    },
  });
}

/** Binds a TCP port, such as that for `gcheck`. Rejects with `AddressError` that names `flag`. */
export async function bindListener(
  network: Network,
  binding: {
    readonly bind: HostPort;
    readonly flag: string;
    readonly listen: (local: Address) => StreamListener;
  },
): Promise<StreamListener> {
  return await bindFirst<StreamListener>(network, {
    ...binding,
    portOf: ({ local }) => local.port,
    close: (listener) => listener.close(),
    both: (listeners) => new DualListener(listeners),
  });
}

/** What is to be bound, and how. */
interface Binding<T> {
  readonly bind: HostPort;
  readonly flag: string;
  /** Binds one address. Raises `AddressError`; then nothing is left open. */
  readonly listen: (local: Address) => T;
  readonly portOf: (bound: T) => number;
  readonly close: (bound: T) => void;
  /** Combines the IPv4 and the IPv6 socket into one. */
  readonly both: (sockets: Dual<T>) => T;
}

/** Tries the addresses of the host name in their order; without a host name all interfaces. */
async function bindFirst<T>(network: Network, binding: Binding<T>): Promise<T> {
  const { bind, flag, listen } = binding;
  if (bind.hostname === "") return bindAllInterfaces(binding);
  let first: AddressError | undefined;
  for (const host of await inFlag(flag, () => network.resolve(bind.hostname))) {
    try {
      return listen({ host, port: bind.port });
    } catch (error) {
      if (!(error instanceof AddressError)) throw error;
      first ??= error;
    }
  }
  const reason = first?.message ?? `the name ${JSON.stringify(bind.hostname)} has no address`;
  throw new AddressError(`${reason}: give another address or port with ${flag}`, { cause: first });
}

/**
 * Binds IPv4, and then IPv6 on the same port. If both succeed, IPv6 sockets on this host do not accept IPv4
 * (`net.ipv6.bindv6only`), and the two sockets are used as one. Otherwise, either the IPv6 socket serves both
 * families, or the host has no IPv6.
 */
function bindAllInterfaces<T>(binding: Binding<T>): T {
  const { bind, flag, listen, portOf, close, both } = binding;
  let ipv4: T;
  try {
    ipv4 = listen({ host: ALL_IPV4, port: bind.port });
  } catch (cause) {
    if (!(cause instanceof AddressError)) throw cause;
    throw new AddressError(`${cause.message}: give another address or port with ${flag}`, {
      cause,
    });
  }
  const port = portOf(ipv4);
  const ipv6 = attempt(() => listen({ host: ALL_IPV6, port }));
  if (ipv6 !== undefined) return both({ ipv6, ipv4 });
  close(ipv4);
  return attempt(() => listen({ host: ALL_IPV6, port })) ?? listen({ host: ALL_IPV4, port });
}

function attempt<T>(listen: () => T): T | undefined {
  try {
    return listen();
  } catch (error) {
    if (!(error instanceof AddressError)) throw error;
    return undefined;
  }
}
