/**
 * The one lease of a member for one version of a schedule: `-max-repairing` counts members, however
 * many of their checks and runs are repairing.
 * @module
 */
import type { Schedule } from "./catalog.ts";
import type { Lease, Leases } from "./leases.ts";
import type { RepairHold } from "./repair_log.ts";

/** Acquires a lease for its first user, extends it for the others, and releases it after the last. */
export class SharedLease {
  readonly #leases: Leases;
  readonly #users = new Set<object>();
  #lease: Lease | undefined;
  #lastCall: Promise<RepairHold | undefined> = Promise.resolve(undefined);

  constructor(leases: Leases) {
    this.#leases = leases;
  }

  /** A new user, which counts from its first `cover` to its `end`. */
  user(schedule: Schedule): LeaseUser {
    let refused: RepairHold | undefined;
    const user: LeaseUser = {
      cover: (repairMs) => {
        this.#users.add(user);
        const call = async () => refused ??= await this.#cover(schedule, repairMs);
        return this.#lastCall = this.#lastCall.then(call);
      },
      lease: () => this.#lease,
      end: () => this.#end(user),
    };
    return user;
  }

  /** Starts with a lease of an earlier session, which counts as a user until the result is called. */
  keep(lease: Lease): () => void {
    this.#users.add(this.#lease = lease);
    return () => this.#end(lease);
  }

  #end(user: object): void {
    if (!this.#users.delete(user) || this.#users.size > 0) return;
    if (this.#lease) void this.#leases.release(this.#lease);
    this.#lease = undefined;
  }

  async #cover(schedule: Schedule, repairMs: number): Promise<RepairHold | undefined> {
    if (this.#lease) return await this.#leases.extend(schedule, this.#lease, repairMs);
    const acquired = await this.#leases.acquire(schedule, repairMs);
    if ("why" in acquired) return acquired;
    this.#lease = acquired;
    return undefined;
  }
}

/** The share of one run in a `SharedLease`. */
export interface LeaseUser {
  /**
   * Makes the lease cover a repair that starts now, or says why not. It asks no more after a
   * refusal.
   */
  cover(repairMs: number): Promise<RepairHold | undefined>;
  /** The lease, once a user has got it. */
  lease(): Lease | undefined;
  /** Releases the lease if no other user is left. */
  end(): void;
}
