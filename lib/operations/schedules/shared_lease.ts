/**
 * Shares one lease among all repairs of a member for one version of a schedule. `-max-repairing` counts
 * members, however many of their checks and runs are repairing.
 * @module
 */
import type { Schedule } from "./catalog.ts";
import type { Lease, Leases } from "./leases.ts";
import type { RepairBlock } from "./repair_log.ts";

/** Acquires a lease for its first user, extends it for the others, and releases it after the last. */
export class SharedLease {
  readonly #leases: Leases;
  readonly #isIdle: () => boolean;
  readonly #users = new Set<LeaseUser | RetainedLease>();
  #lease: Lease | undefined;
  #lastCall: Promise<RepairBlock | undefined> = Promise.resolve(undefined);

  /** `isIdle` says whether the member keeps its lease only because a repair has failed. */
  constructor(leases: Leases, isIdle: () => boolean) {
    this.#isIdle = isIdle;
    this.#leases = leases;
  }

  /** A new user, which counts from its first `cover` to its `end`. */
  user(schedule: Schedule): LeaseUser {
    let refused: RepairBlock | undefined;
    const user: LeaseUser = {
      cover: (repairMs) => {
        this.#users.add(user);
        const call = async () => {
          refused ??= await this.#cover(schedule, repairMs);
          return refused;
        };
        this.#lastCall = this.#lastCall.then(call);
        return this.#lastCall;
      },
      lease: () => this.#lease,
      keep: () => this.#lease && this.keep(this.#lease),
      end: () => this.#end(user),
    };
    return user;
  }

  /** Keeps the current lease, or a lease of an earlier session, until the returned share is ended. */
  keep(lease: Lease): RetainedLease {
    const share: RetainedLease = { lease, shared: this, end: () => this.#end(share) };
    this.#lease = lease;
    this.#users.add(share);
    lease.isIdle = () => this.#users.values().every((user) => "shared" in user) && this.#isIdle();
    return share;
  }

  #end(user: LeaseUser | RetainedLease): void {
    if (!this.#users.delete(user) || this.#users.size > 0) return;
    if (this.#lease) void this.#leases.release(this.#lease);
    this.#lease = undefined;
  }

  async #cover(schedule: Schedule, repairMs: number): Promise<RepairBlock | undefined> {
    if (this.#lease) return await this.#leases.extend(schedule, this.#lease, repairMs);
    const acquired = await this.#leases.acquire(schedule, repairMs);
    if ("why" in acquired) return acquired;
    this.#lease = acquired;
    return undefined;
  }
}

/** A share in a `SharedLease` that outlasts the runs. */
export interface RetainedLease {
  readonly lease: Lease;
  readonly shared: SharedLease;
  /** Releases the lease if no other user is left. */
  readonly end: () => void;
}

/** The share of one run in a `SharedLease`. */
export interface LeaseUser {
  /**
   * Acquires or extends the lease for a repair that starts now. Resolves with the reason if that fails, and
   * then repeats that reason without asking the voters again.
   */
  cover(repairMs: number): Promise<RepairBlock | undefined>;
  /** The lease, once a user has got it. */
  lease(): Lease | undefined;
  /** Keeps the lease beyond the end of this user; undefined if there is none. */
  keep(): RetainedLease | undefined;
  /** Releases the lease if no other user is left. */
  end(): void;
}
