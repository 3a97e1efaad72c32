/**
 * The secret values that one node stores. They are in memory and in one file each, never in the journal.
 *
 * A file contains a line of JSON with the version and the salt, followed by the value. The file of the
 * current value has the secret's name. The files of the other values have the prefix `.previous.` or
 * `.staged.`. One more file contains the key of this node's digests.
 * @module
 */
import { createHmac } from "node:crypto";
import { HostError } from "../../base/errors.ts";
import type { Version } from "../../gossip/replication/entry.ts";
import type { Log } from "../../base/platform/runtime.ts";
import type { SecretStore } from "../../base/platform/secret_store.ts";
import type { SaltedValue } from "./entry.ts";

/** The file with the key of `digest`. It cannot collide with a secret, whose name never begins with a dot. */
const KEY_FILE = ".key";
const KEY_BYTES = 32;

/** The values that a node can store for one secret. */
export const SLOTS = ["current", "previous", "staged"] as const;

/** One of `SLOTS`. */
export type SecretSlot = typeof SLOTS[number];

/** A value with the entry for which it was stored. `counter` is the version of the value. */
export interface HeldSecret extends Version, SaltedValue {
  readonly slot: SecretSlot;
  /** For a previous value: when it was replaced, in Unix milliseconds. */
  readonly replacedAtMs?: number | undefined;
}

/** Reads and changes the values. Changes reach the disk in the order of the calls. */
export class HeldSecrets {
  readonly #store: SecretStore | undefined;
  readonly #log: Log;
  /** By file name, like `#undeleted`. */
  readonly #held = new Map<string, HeldSecret>();
  /** For each deleted value whose file could not be removed: the error. */
  readonly #undeleted = new Map<string, string>();
  #lastChange: Promise<unknown> = Promise.resolve();
  #key: string | undefined;

  /** Reads the files, and removes damaged ones. Without a store, a restart loses the values. */
  constructor(store: SecretStore | undefined, log: Log) {
    this.#store = store;
    this.#log = log;
    try {
      for (const [name, text] of store?.readAll() ?? []) {
        const secret = parseFile(name, text);
        if (name === KEY_FILE) this.#key = text;
        else if (secret !== undefined) this.#held.set(name, secret);
        else this.#deleteFile(name);
      }
    } catch (error) {
      this.#logFailure(error);
    }
  }

  /** Whether the file of a deleted value is still there. */
  get hasUndeleted(): boolean {
    return this.#undeleted.size > 0;
  }

  /** Why the file of a deleted value of a secret is still there; undefined if there is none. */
  whyUndeleted(name: string): string | undefined {
    return SLOTS.map((slot) => this.#undeleted.get(fileName(name, slot))).find(Boolean);
  }

  /** Retries the removal of the files that could not be removed. */
  retryDeletions(): void {
    for (const file of this.#undeleted.keys()) this.#deleteFile(file);
  }

  /** Resolves when the changes so far have reached the disk, or have failed. */
  get settled(): Promise<unknown> {
    return this.#lastChange;
  }

  get(name: string, slot: SecretSlot = "current"): HeldSecret | undefined {
    return this.#held.get(fileName(name, slot));
  }

  /** The values in all slots. */
  all(): HeldSecret[] {
    return [...this.#held.values()];
  }

  /** Stores a value. It is used only once it is on the disk. Rejects with `HostError`. */
  put(secret: HeldSecret): Promise<void> {
    const { key, slot, removals, counter, hash, salt, value, replacedAtMs } = secret;
    const head = { removals, counter, hash, replacedAtMs };
    const file = fileName(key, slot);
    return this.#inTurn(async () => {
      await this.#store?.write(
        file,
        `${JSON.stringify({ ...head, salt: salt.toBase64() })}\n${value}`,
      );
      this.#held.set(file, { key, slot, ...head, salt, value });
      this.#undeleted.delete(file);
    });
  }

  /** Deletes a value from memory at once, and then removes its file. */
  delete({ key, slot }: HeldSecret): void {
    this.#deleteFile(fileName(key, slot));
  }

  #deleteFile(name: string): void {
    this.#held.delete(name);
    void this.#inTurn(async () => {
      try {
        // Keep the file if a pending write has stored a new value in it.
        if (!this.#held.has(name)) await this.#store?.remove(name);
        this.#undeleted.delete(name);
      } catch (error) {
        this.#undeleted.set(name, this.#logFailure(error));
      }
    });
  }

  /**
   * Returns the HMAC of a string that contains secrets, in hexadecimal. The journal may store it, because
   * nobody can test guesses against it without the key. The first call creates that key.
   */
  digest(text: string): string {
    if (this.#key === undefined) {
      const key = crypto.getRandomValues(new Uint8Array(KEY_BYTES)).toBase64();
      this.#key = key;
      this.#inTurn(async () => await this.#store?.write(KEY_FILE, key))
        .catch((error) => this.#logFailure(error));
    }
    return createHmac("sha256", this.#key).update(text).digest("hex");
  }

  #logFailure(error: unknown): string {
    if (!(error instanceof HostError)) throw error;
    this.#log.write("error", "secret_store_failed", error.message);
    return error.message;
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const result = this.#lastChange.then(change);
    this.#lastChange = result.catch(() => {});
    return result;
  }
}

function fileName(name: string, slot: SecretSlot): string {
  return slot === "current" ? name : `.${slot}.${name}`;
}

/** Parses the file of a value; undefined if the file is damaged. */
function parseFile(file: string, text: string): HeldSecret | undefined {
  const slot = SLOTS.findLast((each) => file.startsWith(fileName("", each)))!;
  const key = file.slice(fileName("", slot).length);
  const end = text.indexOf("\n");
  try {
    const { removals, counter, hash, salt, replacedAtMs } = JSON.parse(
      text.slice(0, Math.max(end, 0)),
    );
    if (![removals, counter].every(Number.isSafeInteger) || typeof hash !== "string") return;
    const value = text.slice(end + 1);
    const version = { key, removals, counter, hash };
    const replaced = Number.isSafeInteger(replacedAtMs) && { replacedAtMs };
    return { ...version, slot, ...replaced, salt: Uint8Array.fromBase64(salt), value };
  } catch {
    // Drop the error, because the parser's message could quote the value.
    return undefined;
  }
}
