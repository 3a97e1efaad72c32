/**
 * Resolves names for checks, a few at a time. Deno has 32 threads for all blocking calls, and a lookup
 * occupies one of them until a name server answers.
 * @module
 */
import { isIP } from "node:net";
import { AddressError, HostError } from "../../errors.ts";
import { KeyedLimiter } from "../../platform/keyed_limiter.ts";
import { DenoNetwork } from "./network.ts";

/** Lookups at once. */
const LOOKUPS = { active: 8, total: 8 };
/** What the C library says if no name server has answered, or none could. */
const UNDECIDED = /temporary failure|try again|non-recoverable|system error/i;

/** One lookup, which all concurrent callers for the name share. */
interface Lookup {
  readonly found: Promise<readonly string[]>;
  /** Aborted if nobody waits for it any more. */
  readonly unneeded: AbortController;
  callers: number;
}

/** Resolves names with the resolver of the operating system, `/etc/hosts` included. */
export class NameLookups {
  readonly #limiter = new KeyedLimiter(LOOKUPS);
  readonly #network = new DenoNetwork();
  readonly #lookups = new Map<string, Lookup>();

  /**
   * The addresses of a name; empty if it does not exist. Rejects with `HostError` if no name server
   * answers.
   */
  async addresses(hostname: string, signal: AbortSignal): Promise<readonly string[]> {
    if (isIP(hostname.replace(/%.*/, "")) !== 0) return [hostname];
    const lookup = this.#lookups.get(hostname) ?? this.#start(hostname);
    lookup.callers++;
    const leave = () => {
      if (--lookup.callers > 0) return;
      lookup.unneeded.abort();
      if (this.#lookups.get(hostname) === lookup) this.#lookups.delete(hostname);
    };
    signal.addEventListener("abort", leave, { once: true });
    try {
      return await lookup.found;
    } finally {
      signal.removeEventListener("abort", leave);
    }
  }

  #start(hostname: string): Lookup {
    const unneeded = new AbortController();
    const found = this.#limited(hostname, unneeded.signal);
    const lookup = { found, unneeded, callers: 0 };
    this.#lookups.set(hostname, lookup);
    const end = () => {
      if (this.#lookups.get(hostname) === lookup) this.#lookups.delete(hostname);
    };
    found.then(end, end);
    return lookup;
  }

  async #limited(hostname: string, signal: AbortSignal): Promise<readonly string[]> {
    if (!await this.#limiter.acquire(hostname, { signal })) {
      throw new HostError(
        `the check that needs the addresses has ended: ${JSON.stringify(hostname)}`,
      );
    }
    try {
      return await this.#network.resolve(hostname);
    } catch (error) {
      if (!(error instanceof AddressError)) throw error;
      if (await isUnknown(hostname, error)) return [];
      throw new HostError(`cannot look up ${JSON.stringify(hostname)}: no name server answers`, {
        cause: error,
      });
    } finally {
      this.#limiter.release(hostname);
    }
  }
}

/**
 * Whether a failed lookup means that the name does not exist. Deno 2.6 also reports ENOTFOUND if no name
 * server answers, and only the error of a connection attempt has the C library's message. Later versions
 * distinguish the two cases, and refuse port 0.
 */
async function isUnknown(hostname: string, { cause }: AddressError): Promise<boolean> {
  if (!(cause instanceof Error && "code" in cause && cause.code === "ENOTFOUND")) return false;
  try {
    (await Deno.connect({ hostname, port: 0 })).close();
    return false;
  } catch (error) {
    // A URIError says that no name can have this form.
    if (error instanceof RangeError || error instanceof URIError) return true;
    const message = error instanceof Error ? error.message : String(error);
    return message.includes("failed to lookup address") && !UNDECIDED.test(message);
  }
}
