/**
 * An operator's changes to this node's encryption keys: install, use, remove and list. An operation reaches a
 * node once, but possibly late and out of order. Two rules therefore apply:
 * - Operations are idempotent. Installing, using or removing a key succeeds if that is already done.
 * - Only the newest operation on a key counts, and only the newest choice of the primary key. For example, an
 *   installation that arrives after a newer removal fails, and changes nothing. Failed operations count too.
 *
 * Operations are ordered by the ids of their batches. An id sorts after the ids of all operations that its
 * origin knows, so the order does not depend on clocks. An operation is forgotten when its batch expires,
 * since all older ones have then expired too. After a restart, this state is rebuilt from the batches in the
 * history.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import { readBody } from "../../model/body.ts";
import type { BatchId } from "../../model/id.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import { fingerprintOf } from "../../model/encryption_key.ts";
import { GossipcheckError, UsageError } from "../../base/errors.ts";
import type { KeyOperation } from "../../model/key_operation.ts";
import type { Report } from "../../model/report.ts";
import { KEYRING_MAX_KEYS } from "../../base/limits.ts";
import type { Log } from "../../base/platform/runtime.ts";
import { formatKeyringFile, Keyring } from "../../gossip/wire/keyring.ts";

/**
 * The number of keys whose newest operation is remembered. It is far more than are changed before operations
 * expire.
 */
const REMEMBERED_MAX = 1_000;

export interface KeyChangesOptions {
  /** The keys of this node; absent if the cluster does not encrypt. */
  readonly keyring: Keyring | undefined;
  /** The file that they came from; absent if a flag gave them. */
  readonly file: string | undefined;
  /** Whether this node accepts traffic that is not encrypted: then anybody could change its keys. */
  readonly acceptPlaintext?: boolean;
  /** Replaces the text of a secret's file, whole or not at all. Rejects with `HostError`. */
  readonly writeFile: (path: string, text: string) => Promise<void>;
  /** Called after the keys have changed. */
  readonly onChange?: (() => void) | undefined;
  /** Logs changes, by fingerprint. */
  readonly log: Log;
}

/** Carries out key operations on one node. Every change is in the file before it takes effect. */
export class KeyChanges {
  readonly #options: KeyChangesOptions;
  readonly #newestByKey = new BoundedMap<string, BatchId>({ max: REMEMBERED_MAX });
  #newestUse: BatchId = "";
  #latest: BatchId | undefined;
  /** Ends with the last operation: they are carried out one after another. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(options: KeyChangesOptions) {
    this.#options = options;
  }

  /** Returns why no key operation may be issued here; `undefined` if they may. */
  refusal(): string | undefined {
    if (this.#options.keyring !== undefined) return undefined;
    return "this cluster does not encrypt, so it has no keys: start its nodes with -keyring-file";
  }

  /** Learns the newest operations from batches that this node had accepted before it restarted. */
  remember(batches: Iterable<Batch>): void {
    for (const batch of batches) {
      const body = readBody(batch.body);
      if (body.type === "keys") this.#isSuperseded(body.operation, batch.id);
    }
  }

  /**
   * The highest id of all operations that this node knows, including expired ones. A new operation must have
   * a higher id.
   */
  get latest(): BatchId | undefined {
    return this.#latest;
  }

  /** To be called when a batch has expired. */
  expired(batchId: BatchId): void {
    if (this.#newestUse === batchId) this.#newestUse = "";
    for (const [key, newest] of this.#newestByKey) {
      if (newest === batchId) this.#newestByKey.delete(key);
    }
  }

  /** Carries out the operation of a batch after all earlier ones, and resolves with the report. */
  run(operation: KeyOperation, batchId: BatchId): Promise<Report> {
    const report = this.#last.then(() => this.#report(operation, batchId));
    this.#last = report.catch(() => {});
    return report;
  }

  /** Replaces the keys with the result of `read`, after all earlier operations. Rejects if `read` throws. */
  reload(read: () => Keyring | undefined): Promise<void> {
    const reloaded = this.#last.then(() => {
      const { keyring, file } = this.#options;
      if (keyring === undefined || file === undefined) return;
      const changed = read() ?? keyring;
      if (listKeyNames(changed) !== listKeyNames(keyring)) this.#replace(keyring, changed);
    });
    this.#last = reloaded.catch(() => {});
    return reloaded;
  }

  async #report(operation: KeyOperation, batchId: BatchId): Promise<Report> {
    try {
      return await this.#carryOut(operation, batchId);
    } catch (error) {
      if (!(error instanceof GossipcheckError)) throw error;
      const status = error instanceof UsageError ? "fail" : "error";
      return { type: "keys", outcome: { status, reason: error.message } };
    }
  }

  async #carryOut(operation: KeyOperation, id: BatchId): Promise<Report> {
    const { keyring } = this.#options;
    if (keyring === undefined) throw new UsageError("this node does not encrypt: it has no keys");
    const passed = { type: "keys", outcome: { status: "pass" } } as const;
    if (operation.type === "list") {
      const held = keyring.keys().map(fingerprintOf);
      return { ...passed, listing: { primary: fingerprintOf(keyring.primary()), held } };
    }
    if (this.#options.acceptPlaintext) {
      throw new UsageError("this node accepts plaintext: restart it without -plaintext first");
    }
    if (this.#isSuperseded(operation, id)) {
      throw new UsageError("a newer operation has already been applied; this one changes nothing");
    }
    const changed = new Keyring({ keys: keyring.keys() });
    change(changed, operation);
    if (listKeyNames(changed) !== listKeyNames(keyring)) await this.#keep(keyring, changed);
    return passed;
  }

  async #keep(keyring: Keyring, changed: Keyring): Promise<void> {
    const { file, writeFile } = this.#options;
    if (file === undefined) {
      throw new UsageError(
        "this node has its key from -encrypt: it needs a -keyring-file to store keys",
      );
    }
    await writeFile(file, formatKeyringFile(changed.keys()));
    this.#replace(keyring, changed);
  }

  #replace(keyring: Keyring, changed: Keyring): void {
    keyring.replace(changed.keys());
    this.#options.log.write("info", "keys_changed", "the cluster's keys were changed here", {
      encryptsWith: fingerprintOf(keyring.primary()),
      keys: listKeyNames(keyring),
    });
    this.#options.onChange?.();
  }

  /** Whether a newer operation than `id` is known. If not, records `id` as the newest. */
  #isSuperseded(operation: KeyOperation, id: BatchId): boolean {
    if (operation.type === "list") return false;
    if (id > (this.#latest ?? "")) this.#latest = id;
    if (operation.type === "use") {
      if (this.#newestUse > id) return true;
      this.#newestUse = id;
      return false;
    }
    const key = operation.type === "install" ? fingerprintOf(operation.key) : operation.fingerprint;
    if ((this.#newestByKey.get(key) ?? "") > id) return true;
    this.#newestByKey.set(key, id);
    return false;
  }
}

function listKeyNames(keyring: Keyring): string {
  return keyring.keys().map(fingerprintOf).join(",");
}

/** Applies an operation. Raises `UsageError` if it does not fit the keyring. */
function change(keyring: Keyring, operation: Exclude<KeyOperation, { type: "list" }>): void {
  if (operation.type === "install") {
    keyring.add(operation.key);
    if (keyring.keys().length <= KEYRING_MAX_KEYS) return;
    throw new UsageError(`the keyring has ${KEYRING_MAX_KEYS} keys, its maximum: remove one first`);
  }
  const { type, fingerprint } = operation;
  const key = keyring.keys().find((each) => fingerprintOf(each) === fingerprint);
  if (type === "use") {
    if (key !== undefined) return keyring.use(key);
    throw new UsageError(`key ${fingerprint} is not on this node: install it first`);
  }
  if (key === undefined) return;
  if (key !== keyring.primary()) return keyring.remove(key);
  throw new UsageError(`this node encrypts with key ${fingerprint}: use another one first`);
}
