/**
 * How a client changes replicated entries, such as schedules and silences. It reads the newest version with
 * the request `entry`, and writes the next version with `put_entry`. The client encodes and signs that
 * version, so the daemon never needs the private key.
 * @module
 */
import { encodeContent, type Entry, entryOf, nextContent } from "../../gossip/replication/entry.ts";
import type { Author } from "../../model/sender.ts";
import {
  chooseCollection,
  decodeSilence,
  encodeRemoval,
  encodeSilence,
  type StoredSilence,
} from "../../monitoring/silences/entry.ts";
import {
  CONTROLS,
  type ControlStep,
  currentControl,
  encodeNextControl,
} from "../../operations/schedules/definition.ts";
import {
  encodeRunRequest,
  RUN_REQUESTS,
  type RunRequest,
} from "../../operations/schedules/run_request.ts";
import type { SilenceInfo } from "../../model/views/silence_model.ts";
import type { ApiClient } from "./api_client.ts";
import type { MemberReceipt } from "./message_parts.ts";
import type { ReplyOf } from "./protocol.ts";

/** The word for a step that is done, in messages and JSON. */
export const STEP_DONE = { pause: "paused", resume: "resumed", run: "started" } as const;

/** A change of one key. */
export interface EntryChange {
  readonly collection: string;
  readonly key: string;
  /** `undefined` removes the key. */
  readonly value: Uint8Array | undefined;
  /** Whether this version should win against all concurrent versions. */
  readonly overrules?: boolean;
  /** Without the token, which the daemon names. */
  readonly author?: Author;
}

/** Signs the content of an entry. */
export interface EntrySigner {
  sign(content: Uint8Array): Uint8Array | Promise<Uint8Array>;
}

/** An entry that the daemon has stored, and which members have received it. */
export interface WrittenEntry {
  readonly entry: Entry;
  readonly receipts: readonly MemberReceipt[];
}

/** Writes entries through a daemon, and waits for the members' receipts. */
export class EntryWriter {
  readonly #api: ApiClient;
  readonly #author: () => Author;
  readonly #signer: EntrySigner | undefined;

  /** `author` is called for each write. */
  constructor(api: ApiClient, author: () => Author, signer?: EntrySigner) {
    this.#api = api;
    this.#author = author;
    this.#signer = signer;
  }

  /**
   * Sends an entry unchanged, even if the daemon already has it. Without `confirm`, there are no receipts.
   */
  async put(entry: Entry, { confirm = true } = {}): Promise<WrittenEntry> {
    const { receipts } = await this.#api.ask({ type: "put_entry", entry, confirm });
    return { entry, receipts };
  }

  /** Writes the version after `current`, which `ApiClient.entry` has returned. */
  async write(
    current: ReplyOf<"entry">,
    change: EntryChange,
    options: { readonly confirm?: boolean } = {},
  ): Promise<WrittenEntry> {
    const unsigned = nextEntry(current, { ...change, author: this.#author() });
    return await this.put(await this.#sign(unsigned), options);
  }

  /** Adds a silence, or an end, under a new id. Raises `UsageError` if it is too large. */
  addSilence(silence: SilenceInfo & Partial<StoredSilence>): Promise<WrittenEntry> {
    return this.#update(
      { collection: chooseCollection(silence), key: silence.id },
      () => encodeSilence(silence),
    );
  }

  /** Ends a silence that `ApiClient.silences` has listed. */
  removeSilence(silence: SilenceInfo): Promise<WrittenEntry> {
    return this.#update(
      { collection: chooseCollection(silence), key: silence.id },
      (entry) => encodeRemoval(entry?.value ?? encodeSilence(silence)),
    );
  }

  /**
   * Makes a change of a silence that another client may make at the same time. `next` returns the new value, or
   * undefined if the stored one needs no change; the result is then undefined too.
   */
  async settleSilence(
    silence: SilenceInfo,
    next: (stored: StoredSilence | undefined) => StoredSilence | undefined,
  ): Promise<WrittenEntry | undefined> {
    const change = { collection: chooseCollection(silence), key: silence.id };
    const read = () => this.#api.entry(change.collection, change.key);
    const findNext = ({ entry }: ReplyOf<"entry">) =>
      next(entry?.value && decodeSilence(entry.value));
    const current = await read();
    const value = findNext(current);
    if (value === undefined) return undefined;
    const author = this.#author();
    const own = await this.#sign(
      nextEntry(current, { ...change, value: encodeSilence(value), author }),
    );
    try {
      return await this.put(own);
    } catch (error) {
      const now = await read().catch(() => current);
      // The daemon has this very version, whoever has sent it, but the receipts are still missing.
      if (now.entry?.hash === own.hash) return await this.put(own);
      if (findNext(now) !== undefined) throw error;
      return undefined;
    }
  }

  /** Pauses, resumes or runs the schedule with a definition, at the Unix time `wallMs`. */
  controlSchedule(definition: Entry, step: ControlStep, wallMs: number): Promise<WrittenEntry> {
    return this.#update(
      { collection: CONTROLS, key: definition.key, overrules: step === "pause" },
      (entry) => encodeNextControl(currentControl(definition, entry), step, wallMs),
    );
  }

  /** Asks for a run of a schedule, with flags. */
  requestRun(key: string, request: RunRequest): Promise<WrittenEntry> {
    return this.#update({ collection: RUN_REQUESTS, key }, () => encodeRunRequest(request));
  }

  async #sign(unsigned: Entry): Promise<Entry> {
    const signature = await this.#signer?.sign(unsigned.content);
    return signature ? entryOf(unsigned.content, signature) : unsigned;
  }

  async #update(
    change: Omit<EntryChange, "value">,
    valueAfter: (entry: Entry | undefined) => Uint8Array,
  ): Promise<WrittenEntry> {
    const current = await this.#api.entry(change.collection, change.key);
    return await this.write(current, { ...change, value: valueAfter(current.entry) });
  }
}

/** The entry for `put_entry` that follows the daemon's reply to `entry`; not signed. */
export function nextEntry(
  { node, entry, mayOverrule, token }: ReplyOf<"entry">,
  { collection, key, value, overrules, author }: EntryChange,
): Entry {
  const change = { collection, key, writer: node, value, author: author && { ...author, token } };
  const next = nextContent(entry, change);
  const removals = next.removals + (overrules && mayOverrule ? 1 : 0);
  return entryOf(encodeContent({ ...next, removals }));
}
