/**
 * Finds the members that may still be booting after a power cut. A node that starts lists its former members
 * as failed until they join, and hosts take different times to boot.
 * @module
 */
import { readRecord, type Records } from "../../../base/platform/records.ts";
import { BOOT_GRACE_MS, type StoredWaits } from "./stored_waits.ts";

/** The key of the record that has the id of the last boot. */
const BOOT_KEY = "boot";

export interface BootingMembersOptions {
  readonly records: Records;
  readonly waits: StoredWaits;
  /** The kernel's id of this boot, if it is known. */
  readonly bootId: string | undefined;
}

/** Gives members time to appear in the first session after a reboot of this node's host. */
export class BootingMembers {
  readonly #options: BootingMembersOptions;
  readonly #followsReboot: boolean;
  #storedId: string | undefined;

  /** Raises `StoreError`. */
  constructor(options: BootingMembersOptions) {
    this.#options = options;
    const bytes = readRecord(options.records, BOOT_KEY);
    this.#storedId = bytes && new TextDecoder().decode(bytes);
    this.#followsReboot = this.#storedId !== undefined && options.bootId !== undefined &&
      this.#storedId !== options.bootId;
  }

  /** Stores the id of this boot. Only a node that may become a sender needs to. */
  rememberBoot(): void {
    const { records, bootId } = this.#options;
    if (bootId === undefined || bootId === this.#storedId) return;
    this.#storedId = bootId;
    void records.put(BOOT_KEY, new TextEncoder().encode(bootId));
  }

  /** Those of the failed members, not heard of in this session, that may still appear. Call it with each status. */
  find(unheard: readonly string[]): string[] {
    const awaited = this.#followsReboot ? unheard : [];
    const expired = this.#options.waits.findExpired(
      awaited.map((name) => ({ name, limitMs: BOOT_GRACE_MS, elapsedMs: 0 })),
    );
    return awaited.filter((name) => !expired.has(name));
  }
}
