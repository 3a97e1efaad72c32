/**
 * Derives the address at which other nodes reach this one.
 * @module
 */
import {
  formatAddress,
  type HostPort,
  isLoopback,
  isPrivate,
  isUnspecified,
} from "../../base/address.ts";
import { AddressError } from "../../base/errors.ts";
import { inFlag } from "../../base/flag_errors.ts";
import type { Address, Network } from "../../base/platform/runtime.ts";

/** What a node advertises while its host has no address but loopback, as before DHCP has answered. */
const NO_NETWORK = "127.0.0.1";

export interface AdvertisedAddressOptions {
  /** The address that the node listens on. */
  readonly bound: Address;
  /** The value of `-advertise`. */
  readonly advertise: HostPort | undefined;
}

/**
 * Returns the address to advertise. It is the value of `-advertise`, or else the bound address. If the node
 * is bound to all interfaces, it is the result of `reachableAddress`, or loopback until there is one. Rejects
 * with `AddressError`.
 */
export async function advertisedAddress(
  network: Network,
  { bound, advertise }: AdvertisedAddressOptions,
): Promise<Address> {
  if (advertise !== undefined) {
    const hosts = await inFlag("-advertise", () => network.resolve(advertise.hostname));
    const [host] = hosts;
    if (advertise.hostname === "" || host === undefined || isUnspecified(host)) {
      throw new AddressError(
        `-advertise ${formatAddress(advertise)} is not an address that other members can reach: ` +
          "give this node's own address, as in -advertise 192.0.2.1:3505",
      );
    }
    return { host, port: advertise.port };
  }
  if (!isUnspecified(bound.host)) return bound;
  return reachableAddress(network, bound) ?? { host: NO_NETWORK, port: bound.port };
}

/** Whether a node advertises the address of an interface, which may change. */
export function advertisesInterface(
  { advertise }: { readonly advertise?: HostPort },
  bound: Address,
): boolean {
  return advertise === undefined && isUnspecified(bound.host);
}

/**
 * Returns the address at which other nodes reach a node that listens on all interfaces, or `undefined` if
 * there is none. In order of preference:
 * - the address of the interface with the default route, whatever its range;
 * - the first private address;
 * - the first address that is not loopback;
 * - the address of a container bridge.
 *
 * IPv4 is preferred, because peers without IPv6 are more common than peers without IPv4.
 */
export function reachableAddress(network: Network, bound: Address): Address | undefined {
  const ipv4Only = !bound.host.includes(":");
  const usable = (host: string) => !isLoopback(host) && (!ipv4Only || !host.includes(":"));
  const routed = (network.defaultRouteAddresses?.() ?? []).filter(usable);
  const others = network.interfaceAddresses().filter((host) => usable(host) && !isLinkLocal(host))
    .sort((a, b) => Number(a.includes(":")) - Number(b.includes(":")));
  const bridges = network.bridgeAddresses?.() ?? [];
  const outer = others.filter((each) => !bridges.includes(each));
  const host = routed.find((each) => !isLinkLocal(each)) ?? outer.find(isPrivate) ?? outer[0] ??
    others[0];
  return host === undefined ? undefined : { host, port: bound.port };
}

/** Whether an address is link-local, and so useless without its interface (RFC 4291, 2.5.6; RFC 3927). */
function isLinkLocal(host: string): boolean {
  return /^(fe[89ab][0-9a-f]:|169\.254\.)/i.test(host);
}
