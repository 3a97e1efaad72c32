/**
 * Makes all senders of a receiver use the same settings. A new configuration reaches the senders one by one,
 * and senders with different matches would alternately resolve and reopen an alert. So a sender whose
 * settings change publishes them, and the other senders adopt them.
 * @module
 */
import { NAME_MAX_BYTES } from "../../../base/limits.ts";
import {
  boolean,
  count,
  type Decoded,
  decodeMessage,
  encodeMessage,
  oneOf,
  optional,
  record,
  text,
} from "../../../base/msgpack_codec.ts";
import type { ReplicatedMap } from "../../../gossip/replication/replicated_map.ts";
import { readRecord, type Records } from "../../../base/platform/records.ts";
import type { Receiver } from "../receiver_settings.ts";
import { type Match, MATCH_FIELDS } from "./match.ts";

/** The settings that decide which notifications a receiver gets. An older sender publishes only the match. */
export type ReceiverVersion = Decoded<typeof VERSION>;
const VERSION = record({
  ...MATCH_FIELDS,
  severity: optional(oneOf(["warning", "critical"])),
  perMember: optional(count()),
  repeatMs: optional(count()),
  summarizesDeploys: optional(boolean),
  afterMs: optional(count()),
  /** The node that has published it. */
  node: optional(text({ min: 1, max: NAME_MAX_BYTES })),
});

/** Decodes a published version. Raises `WireError`. */
export function decodeVersion(value: Uint8Array): ReceiverVersion {
  return decodeMessage(value, { codec: VERSION, what: "the version of a receiver" });
}

export interface VersionsOptions {
  readonly self: string;
  readonly published: Pick<ReplicatedMap, "get" | "write">;
  readonly stored: Records;
  /** Whether a node is a member, in any state. */
  readonly isMember: (name: string) => boolean;
}

/** A receiver with the agreed settings. */
export interface AgreedReceiver {
  readonly receiver: Receiver;
  /** As in `ReceiverState`. */
  readonly differs?: string;
}

/** One node's part in the agreement. */
export class ReceiverVersions {
  readonly #options: VersionsOptions;
  /** By receiver: the settings that this node had when it last was a sender. */
  readonly #last = new Map<string, string | undefined>();
  /** The result for each receiver of the configuration, and the hash of the entry that it is for. */
  readonly #agreed = new WeakMap<Receiver, AgreedReceiver & { readonly hash: string }>();
  /** The receivers whose own version is being written. */
  readonly #writing = new Set<string>();

  constructor(options: VersionsOptions) {
    this.#options = options;
  }

  /** The published version of a receiver. */
  read(name: string): ReceiverVersion | undefined {
    const value = this.#options.published.get(name)?.value;
    return value && decodeVersion(value);
  }

  /** Publishes this node's settings if the other senders should adopt them. Call it in each round. */
  offer(own: Receiver, rank: number | undefined): void {
    const { self, published, isMember } = this.#options;
    const { name, match, severity, perMember, repeatMs, summarizesDeploys, afterMs } = own;
    const entry = this.read(name);
    if (this.#writing.has(name)) return;
    if (rank === undefined && entry?.node !== self) return;
    const value = encodeMessage(VERSION, {
      ...match,
      severity,
      perMember,
      repeatMs,
      summarizesDeploys,
      afterMs,
      node: self,
    });
    const present = value.toBase64();
    const last = this.#readLast(name);
    const isOrphan = rank === 0 && (entry?.node === undefined || !isMember(entry.node));
    const isOutdated = entry?.node === self && published.get(name)!.value!.toBase64() !== present;
    const remember = () => {
      this.#last.set(name, present);
      void this.#options.stored.put(`${name}/version`, value);
    };
    const hasChanged = last !== undefined && last !== present;
    if (isOrphan || isOutdated || hasChanged) {
      // A write that fails is repeated in the next round.
      this.#writing.add(name);
      published.write(name, value).then(remember, () => {}).finally(() =>
        this.#writing.delete(name)
      );
    } else if (last === undefined) remember();
  }

  /** Removes this node's published settings for a receiver that it no longer has. */
  withdraw(name: string): void {
    const { self, published } = this.#options;
    if (this.read(name)?.node === self) published.write(name, undefined).catch(() => {});
  }

  /** The receiver with the agreed settings. The result is cached until they change. */
  agree(own: Receiver): AgreedReceiver {
    if (this.#writing.has(own.name)) return { receiver: own };
    const entry = this.#options.published.get(own.name);
    const hash = entry?.hash ?? "";
    const known = this.#agreed.get(own);
    if (known?.hash === hash) return known;
    const version = this.read(own.name);
    const isOwn = version === undefined || version.node === this.#options.self;
    const agreed = { ...isOwn ? { receiver: own } : follow(own, version), hash };
    this.#agreed.set(own, agreed);
    return agreed;
  }

  #readLast(name: string): string | undefined {
    if (!this.#last.has(name)) {
      this.#last.set(name, readRecord(this.#options.stored, `${name}/version`)?.toBase64());
    }
    return this.#last.get(name);
  }
}

function follow(own: Receiver, version: ReceiverVersion): AgreedReceiver {
  const { schedule, check, target, node } = version;
  const agreed = node ? version : own;
  const { severity = own.severity, repeatMs = own.repeatMs } = agreed;
  const { perMember, summarizesDeploys, afterMs } = agreed;
  const match = (schedule ?? check ?? target) && { schedule, check, target };
  const encode = (each: Match = {}) => encodeMessage(VERSION, each).toBase64();
  const keys = Object.entries({
    match: encode(match) !== encode(own.match),
    severity: severity !== own.severity,
    per_member: perMember !== own.perMember,
    deploys: summarizesDeploys !== own.summarizesDeploys,
    repeat: repeatMs !== own.repeatMs,
    after: afterMs !== own.afterMs,
  }).filter(([, differs]) => differs).map(([key]) => key);
  if (keys.length === 0) return { receiver: own };
  return {
    receiver: {
      ...own,
      match,
      severity,
      repeatMs,
      perMember,
      summarizesDeploys,
      afterMs,
      split: own.split || !!perMember,
    },
    differs:
      `another ${keys.join(" and ")} than on ${node ?? "its first sender"}, whose settings ` +
      "all senders use: give them the same configuration",
  };
}
