/**
 * A change of the tags of nodes, as the body of a batch contains it.
 * @module
 */
import { CHECK_NAME_MAX_BYTES, META_MAX_BYTES } from "../base/limits.ts";
import { type Codec, type Decoded, list, optional, row, text } from "../base/msgpack_codec.ts";
import { truncateUtf8 } from "../base/utf8.ts";
import type { Outcome } from "./check.ts";
import type { Report } from "./report.ts";

/** Sets one tag, or removes it if there is no value. */
export type TagChange = Decoded<typeof TAG_CHANGE>;
const TAG_CHANGE = row({
  key: text({ min: 1, max: META_MAX_BYTES }),
  value: optional(text({ max: META_MAX_BYTES })),
});

/** The changes of one batch. */
export const TAG_CHANGES: Codec<readonly TagChange[]> = list(
  TAG_CHANGE,
  META_MAX_BYTES,
);

/** The label that is shown instead of a check's name: `tags role=web, -zone`. */
export function tagsLabel(changes: readonly TagChange[]): string {
  const words = changes.map(({ key, value }) =>
    value === undefined ? `-${key}` : `${key}=${value}`
  );
  return truncateUtf8(`tags ${words.join(", ")}`, CHECK_NAME_MAX_BYTES).text;
}

/** Whether the name of a check has the form of `tagsLabel`. */
export function isTagsLabel(name: string): boolean {
  return /^tags (-\S|[^\s=]+=)/.test(name);
}

/**
 * Builds the report on a change of tags. It looks like the report on one check, which every release can show.
 */
export function tagsReport(changes: readonly TagChange[], outcome: Outcome): Report {
  return { type: "checks", results: [{ check: tagsLabel(changes), outcome, durationMs: 0 }] };
}
