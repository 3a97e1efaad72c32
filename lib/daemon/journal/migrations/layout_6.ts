/**
 * Layout 5 to 6 (release 0.1.0): a target stores its conditions as the text of `-target`, not as a list of
 * tags.
 * @module
 */
import { parseExpression } from "../../../model/target_expression.ts";
import { UsageError } from "../../../base/errors.ts";
import type { ValueType } from "../../../base/msgpack_codec.ts";
import type { Store } from "../../../base/platform/runtime.ts";
import { arrayOf, pack, rewrite, unpack } from "./rows.ts";

/** Selects no node, because the name of this tag is reserved. */
const NO_NODE = "gossipcheck=none";

/** Migrates layout 5 to 6. */
export function toLayout6(store: Store): void {
  for (const table of ["run", "outcome", "collection"]) {
    rewrite(store, table, "header", (bytes) => {
      const [origin, target, held] = unpack(bytes);
      return pack([origin, targetOf(target), held]);
    });
  }
  for (const table of ["batch", "run"]) rewrite(store, table, "bytes", batchOf);
}

function batchOf(bytes: Uint8Array): Uint8Array {
  const [content, address, signature] = unpack(bytes);
  const [, id, origin, issuedAtMs, expiresAtMs, target, held, body] = unpack(content);
  const fields = [id, origin, issuedAtMs, expiresAtMs, targetOf(target), held, body];
  return pack([pack(["gossipcheck batch 3", ...fields]), address, signature]);
}

function targetOf(target: unknown): ValueType {
  const { tags = [], ...others } = Object(target);
  const where = arrayOf(tags).map(conditionOf).join(",");
  if (where === "") return others;
  // Quotes can make the longest lists of tags too long.
  return { ...others, where: parsed(where) === undefined ? NO_NODE : where };
}

/** A condition on a tag, in as few quotes as keep its meaning; a few texts cannot be quoted. */
function conditionOf(tag: ValueType): string {
  const [name, isEqual, value] = arrayOf(tag);
  const operator = isEqual ? "=" : "!=";
  const spellings = (text: unknown) => [`${text}`, `"${text}"`, `'${text}'`];
  const candidates = spellings(name).flatMap((left) =>
    spellings(value).map((right) => `${left}${operator}${right}`)
  );
  return candidates.find((text) => {
    // Followed by another condition, as in a list.
    const list = parsed(`${text},a=b`);
    const first = list?.type === "all" && list.of.length === 2 ? list.of[0] : undefined;
    return first?.type === "condition" && first.name === name && first.operator === operator &&
      first.value === value;
  }) ?? NO_NODE;
}

function parsed(text: string): ReturnType<typeof parseExpression> | undefined {
  try {
    return parseExpression(text);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return undefined;
  }
}
