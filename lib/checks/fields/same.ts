/**
 * The field `same`, and the value that such a check reports for the comparison across members.
 * @module
 */
import { createHash } from "node:crypto";
import { UsageError } from "../../base/errors.ts";
import { DIGEST_MARK, SAME_VALUE_MAX_BYTES } from "../../model/same.ts";
import { type FieldDefinition, optional, type ProbeOutcome } from "../check_type.ts";
import { describe } from "../../base/data_formats/json_values.ts";
import { type Kind, NAME } from "./kinds.ts";

/** 48 bits: a few thousand different values do not collide. */
const DIGEST_CHARACTERS = 8;

/** Parsed as whether the check is compared. `sameOf` returns the tag. */
const SAME: Kind<boolean> = {
  name: "true or tag",
  schema: { anyOf: [{ type: "boolean" }, { type: "string", minLength: 1 }] },
  read(value) {
    if (typeof value === "boolean") return value;
    if (typeof value === "string" && /^(?!true$|false$)[^\s=,{}]+$/.test(value)) {
      return Boolean(NAME.read(value));
    }
    const found = typeof value === "string" ? JSON.stringify(value) : describe(value);
    throw new UsageError(`is ${found}; expected true, or the name of a tag such as zone`);
  },
};

/** The field `same` of a type whose members compare `what`. */
export function sameField(what: string): FieldDefinition<boolean> & { required: false } {
  return optional(
    SAME,
    `If true, a schedule compares the ${what} across its members, and the check fails on ` +
      "the members that differ from the majority. To compare within groups, give the name of a " +
      "tag instead: `same: zone` compares each member only with the members in the same zone.",
  );
}

/** The value to compare, in a form that reasons can quote. A long or non-ASCII value becomes a digest. */
export function shownValue(text: string): string {
  const isPlain = text.length <= SAME_VALUE_MAX_BYTES && /^[ -~]*$/.test(text);
  return isPlain && !text.startsWith(DIGEST_MARK) ? text : hiddenValue(text);
}

/** A digest of a value, which can be compared but does not show the value. */
export function hiddenValue(text: string): string {
  return DIGEST_MARK +
    createHash("sha256").update(text).digest("base64").slice(0, DIGEST_CHARACTERS);
}

/** An outcome with the value to compare, if the check has `same` and passes by itself. */
export async function withCompared(
  outcome: ProbeOutcome,
  same: boolean | undefined,
  read: () => string | Promise<string>,
): Promise<ProbeOutcome> {
  return same && outcome.status === "pass" ? { ...outcome, compared: await read() } : outcome;
}
