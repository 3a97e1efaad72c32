/**
 * One resource of a Goss file, and the reading of its attributes. It records which attributes
 * the translation reads, so that it can report the unknown ones.
 * @module
 */
import { resolve } from "@std/path";
import type { FieldValue } from "../../../model/check.ts";
import { describe } from "../../../base/data_formats/json_values.ts";
import { compileMatcher } from "../../matching/matchers/registry.ts";
import { formatDuration } from "../../../base/duration.ts";
import { HostError, UsageError } from "../../../base/errors.ts";
import { nearWord } from "../../../base/near_word.ts";

/** A value and its offset in the file. */
export interface Placed {
  readonly value: FieldValue;
  /** Index of its first UTF-16 unit. */
  readonly offset: number;
}

/** The value of an attribute. */
export interface GossAttribute extends Placed {
  /** The text of a number as the file has it: `1.10`. */
  readonly written?: string;
}

/** An attribute cannot be translated. */
export class AttributeError extends UsageError {
  /** Name of the attribute. */
  readonly attribute: string;
  /** The offset of the attribute, if it has a different name in the file. */
  readonly offset: number | undefined;

  /** The caller puts the name of the attribute before `message`. */
  constructor(attribute: string, message: string, offset?: number) {
    super(message);
    this.offset = offset;
    this.attribute = attribute;
  }
}

/** Whether a matcher accepts true (`yes`), and whether it accepts false (`no`). */
export interface Truths {
  readonly yes: boolean;
  readonly no: boolean;
}

/** What a resource is made of. */
export interface ResourceParts {
  /** Such as `service`. */
  readonly type: string;
  /** Its key: a name, a path, a command. */
  readonly id: string;
  readonly offset: number;
  readonly attributes: ReadonlyMap<string, GossAttribute>;
  /** The base directory for relative paths; absent if the checks run on other machines. */
  readonly directory?: string | undefined;
}

/** A resource of a Goss file: `service: {nginx: {running: true}}`. */
export class Resource {
  /** Such as `service`. */
  readonly type: string;
  /** Its key, with its offset. */
  readonly id: { readonly value: string; readonly offset: number };
  readonly #attributes: ReadonlyMap<string, GossAttribute>;
  readonly #asked = new Set<string>();
  readonly #directory: string | undefined;

  constructor({ type, id, offset, attributes, directory }: ResourceParts) {
    this.#directory = directory;
    this.type = type;
    this.id = { value: id, offset };
    this.#attributes = attributes;
  }

  /** The offset of an attribute, or the offset of the resource if it lacks the attribute. */
  offsetOf(attribute: string): number {
    return this.#attributes.get(attribute)?.offset ?? this.id.offset;
  }

  /** Reads an attribute without conversion; `undefined` if it is absent or null. */
  value(attribute: string): GossAttribute | undefined {
    this.#asked.add(attribute);
    const found = this.#attributes.get(attribute);
    return found?.value === null ? undefined : found;
  }

  /** Reads a matcher. An empty list requires nothing, so it counts as absent. */
  lines(attribute: string): Placed | undefined {
    const found = this.value(attribute);
    return Array.isArray(found?.value) && found.value.length === 0 ? undefined : found;
  }

  /** Reads the matcher of a list. A single string or number is compared with the whole list. */
  list(attribute: string): Placed | undefined {
    const found = this.value(attribute);
    if (found === undefined || typeof found.value === "object") return found;
    return { ...found, value: { and: [found.value] } };
  }

  /** Reads a string. Numbers and booleans are converted to strings. Raises `AttributeError`. */
  text(attribute: string): Placed & { readonly value: string } | undefined {
    const found = this.value(attribute);
    if (found === undefined || found.value === "") return undefined;
    if (typeof found.value !== "object") {
      return { ...found, value: found.written ?? String(found.value) };
    }
    throw new AttributeError(attribute, `must be a string, not ${describe(found.value)}`);
  }

  /** Reads a string, which defaults to the key of the resource. Raises `AttributeError`. */
  name(attribute: string): Placed & { readonly value: string } {
    return this.text(attribute) ?? this.id;
  }

  /**
   * Converts a path for a check: makes it absolute if possible, and escapes the characters that look like
   * expansions.
   */
  path({ value, offset }: Placed & { readonly value: string }): Placed {
    const base = value.startsWith("/") ? "/" : this.#directory;
    const path = base === undefined ? value : resolve(base, value);
    return { value: path.replaceAll(/[~$`%*?[\]{}\\]/g, "\\$&"), offset };
  }

  /** true or false; false if it is absent. Raises `AttributeError`. */
  flag(attribute: string): boolean {
    const value = this.value(attribute)?.value ?? false;
    if (typeof value === "boolean") return value;
    if (typeof value === "string" && /^(y|yes|on|n|no|off)$/i.test(value)) {
      return /^(y|on)/i.test(value);
    }
    throw new AttributeError(attribute, `must be true or false, not ${describe(value)}`);
  }

  /** A number of milliseconds as a duration. Raises `AttributeError`. */
  duration(attribute: string, { defaultMs }: { readonly defaultMs: number }): Placed {
    const found = this.value(attribute) ?? { value: 0, offset: this.id.offset };
    const { value } = found;
    if (typeof value !== "number" || !Number.isInteger(value) || value < 0) {
      throw new AttributeError(attribute, "must be a whole number of milliseconds");
    }
    return { ...found, value: formatDuration(value || defaultMs) };
  }

  /**
   * Which of true and false an attribute matches; `undefined` if it is absent. Raises
   * `AttributeError`.
   */
  truths(attribute: string): Truths | undefined {
    const found = this.value(attribute);
    if (found === undefined) return undefined;
    const matches = (actual: boolean) => {
      try {
        return compileMatcher(found.value).matches(actual);
      } catch (error) {
        if (error instanceof HostError) return false;
        throw error instanceof UsageError ? new AttributeError(attribute, error.message) : error;
      }
    };
    const truths = { yes: matches(true), no: matches(false) };
    if (truths.yes || truths.no) return truths;
    throw new AttributeError(attribute, "matches neither true nor false, so it would always fail");
  }

  /** Like `truths`, for an attribute that Goss needs. Raises `AttributeError`. */
  neededTruths(attribute: string): Truths {
    const truths = this.truths(attribute);
    if (truths !== undefined || this.flag("skip")) return truths ?? { yes: true, no: false };
    throw new AttributeError(attribute, `is missing; Goss fails each ${this.type} without it`);
  }

  /**
   * Returns an error for the first attribute that the translation has not read. Goss also refuses unknown
   * attributes.
   */
  unknownAttribute(): AttributeError | undefined {
    const known = [...this.#asked];
    const other = this.#attributes.keys().find((name) => !this.#asked.has(name));
    if (other === undefined) return undefined;
    const expected = nearWord(other, known) ?? `one of ${known.join(", ")}`;
    return new AttributeError(other, `is not an attribute of a ${this.type}; expected ${expected}`);
  }
}

/** Applies `change` to every string in a matcher, except the names of matchers. */
export function withTexts(matcher: FieldValue, change: (text: string) => string): FieldValue {
  if (typeof matcher === "string") return change(matcher);
  if (matcher === null || typeof matcher !== "object") return matcher;
  if (Array.isArray(matcher)) return matcher.map((each: FieldValue) => withTexts(each, change));
  const entries = Object.entries(matcher);
  return Object.fromEntries(entries.map(([name, inner]) => [name, withTexts(inner, change)]));
}
