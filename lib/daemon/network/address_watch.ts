/**
 * Notices that this host got another address, for example by DHCP.
 * @module
 */
import { isLoopback, sameAddress } from "../../base/address.ts";
import type { Address, Network, Timers } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import { reachableAddress } from "./advertised_address.ts";

/** The interval at which the interfaces are checked. */
const CHECK_INTERVAL_MS = 5_000;
/** The interval while the host has only loopback, so that the node joins with its new address. */
const NO_NETWORK_INTERVAL_MS = 500;

export interface AddressWatchOptions {
  readonly network: Network;
  readonly timers: Timers;
  /** The address that the node listens on. */
  readonly bound: Address;
  /** The address that it advertises now. */
  readonly advertised: () => Address;
  /** Called with the new address. */
  readonly changed: (address: Address) => void;
}

/**
 * Compares the advertised address with the addresses of the interfaces. While the host still has that
 * address, a change of the default route is ignored. Once the address is gone, a new one is derived.
 *
 * While the network is down, for example before DHCP has answered, only container bridges have addresses.
 * Such an address is never published here, and is replaced if it was published earlier.
 */
export class AddressWatch {
  readonly #options: AddressWatchOptions;
  readonly #timers: TimerSet;

  /** Begins to watch. */
  constructor(options: AddressWatchOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
    this.#wait();
  }

  /** Ends the watch. */
  close(): void {
    this.#timers.close();
  }

  #wait(): void {
    const isUp = !isLoopback(this.#options.advertised().host);
    this.#timers.after(isUp ? CHECK_INTERVAL_MS : NO_NETWORK_INTERVAL_MS, () => {
      this.#check();
      this.#wait();
    });
  }

  #check(): void {
    const { network, bound, advertised, changed } = this.#options;
    const { host, port } = advertised();
    if (network.interfaceAddresses().includes(host) && !this.#isInternal(host)) return;
    const address = reachableAddress(network, { ...bound, port });
    if (address === undefined || sameAddress(address, { host, port })) return;
    if (!this.#isInternal(address.host)) changed(address);
  }

  /** Whether only programs, containers and virtual machines of this host reach the address. */
  #isInternal(host: string): boolean {
    const { network } = this.#options;
    if (isLoopback(host)) return true;
    return network.bridgeAddresses?.().includes(host) === true &&
      network.defaultRouteAddresses?.().includes(host) !== true;
  }
}
