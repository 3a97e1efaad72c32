/**
 * The tags of this node: the configured tags, overridden by the durable changes of `gcheck tags`. For each
 * key, the later of the two wins: an override ends when the configuration changes the value of its key.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import {
  decodeMessage,
  encodeMessage,
  list,
  optional,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import { META_MAX_BYTES } from "../../base/limits.ts";
import { type TagChange, tagsLabel } from "../../model/tag_change.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Log } from "../../base/platform/runtime.ts";

/** Tags by their keys. */
export type Tags = ReadonlyMap<string, string>;

/** A change, and the value that the configuration had for its key. */
interface Override extends TagChange {
  readonly configured?: string;
}

const TEXT = text({ max: META_MAX_BYTES });
const OVERRIDES = list(
  row<Override>({ key: TEXT, value: optional(TEXT), configured: optional(TEXT) }),
);

/** The tags of one node. The caller publishes them. */
export class OwnTags {
  readonly #records: Records;
  readonly #log: Log;
  #configured: Tags;
  #overrides: readonly Override[];
  #lastChange: Promise<unknown> = Promise.resolve();

  /** Reads the stored changes. Raises `StoreError` and `WireError`. */
  constructor(configured: Tags, records: Records, log: Log) {
    const [stored] = records.list();
    this.#records = records;
    this.#log = log;
    this.#configured = configured;
    this.#overrides = stored ? decodeMessage(stored[1], { codec: OVERRIDES, what: "tags" }) : [];
  }

  /** The tags in effect. */
  get tags(): Tags {
    return applyOverrides(this.#configured, this.#overrides);
  }

  /**
   * Calls `use` with the tags that would result from a configuration. If it raises, adds the overrides to the
   * error.
   */
  withTags<T>(configured: Tags, use: (tags: Tags) => T): T {
    try {
      return use(applyOverrides(configured, this.#overrides));
    } catch (error) {
      if (!(error instanceof UsageError) || this.#overrides.length === 0) throw error;
      const changed = tagsLabel(this.#overrides);
      throw new UsageError(`${error.message} (with "gcheck tags": ${changed})`, { cause: error });
    }
  }

  /** Sets the configured tags, at the start and at each reload. */
  configure(configured: Tags): void {
    this.#configured = configured;
    const kept = selectValidOverrides(configured, this.#overrides);
    const ended = this.#overrides.filter((override) => !kept.includes(override));
    if (ended.length > 0) {
      this.#overrides = kept;
      void this.#store(kept);
      const message =
        `the configuration changed these tags after "gcheck tags" did, so its values apply`;
      this.#log.write("info", "tags_reset", message, { keys: ended.map(({ key }) => key).join() });
    }
    if (kept.length === 0) return;
    const message = `"gcheck tags" overrides the configuration: ${tagsLabel(kept)}`;
    this.#log.write("info", "tags_overridden", message);
  }

  /**
   * Applies changes, in the order of the calls. `allow` gets the new tags first, and can raise to prevent the
   * change. Rejects with that error or with `StoreError`, and has then changed nothing.
   */
  change(changes: readonly TagChange[], allow: (tags: Tags) => void): Promise<void> {
    const done = this.#lastChange.then(() => this.#change(changes, allow));
    this.#lastChange = done.catch(() => {});
    return done;
  }

  async #change(changes: readonly TagChange[], allow: (tags: Tags) => void): Promise<void> {
    const byKey = new Map([...this.#overrides, ...changes].map((each) => [each.key, each]));
    const overrides = [...byKey.values()].flatMap(({ key, value }): Override[] => {
      const configured = this.#configured.get(key);
      if (value === configured) return [];
      return [{
        key,
        ...(value !== undefined && { value }),
        ...(configured !== undefined && { configured }),
      }];
    });
    allow(applyOverrides(this.#configured, overrides));
    const error = await this.#store(overrides);
    if (error !== undefined) throw error;
    this.#overrides = selectValidOverrides(this.#configured, overrides);
  }

  #store(overrides: readonly Override[]): ReturnType<Records["put"]> {
    return this.#records.put("overrides", encodeMessage(OVERRIDES, overrides));
  }
}

function selectValidOverrides(configured: Tags, overrides: readonly Override[]): Override[] {
  return overrides.filter((override) => configured.get(override.key) === override.configured);
}

function applyOverrides(configured: Tags, overrides: readonly Override[]): Tags {
  const tags = new Map(configured);
  for (const { key, value } of selectValidOverrides(configured, overrides)) {
    if (value === undefined) tags.delete(key);
    else tags.set(key, value);
  }
  return tags;
}
