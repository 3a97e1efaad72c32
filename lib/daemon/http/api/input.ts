/**
 * Reads the parameters and the bodies of requests. Every function raises `UsageError` or `HttpError`
 * that names the parameter or the field.
 * @module
 */
import { concat } from "@std/bytes";
import { checkOrder, type SilenceOrder } from "../../api/silence_changes.ts";
import { parseDuration } from "../../../base/duration.ts";
import { UsageError } from "../../../base/errors.ts";
import { withSource } from "../../../base/flag_errors.ts";
import {
  CHECK_NAME_MAX_BYTES,
  COMMENT_MAX_BYTES,
  NAME_MAX_BYTES,
  TARGET_MAX_BYTES,
} from "../../../base/limits.ts";
import { quote } from "../../../base/quote.ts";
import { type Period, PERIODS } from "../../../model/views/availability.ts";
import { parseFrom, parseSince, sinceTimeMs } from "../../../model/views/since.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { parseNodePatterns } from "../../../model/node_patterns.ts";
import { mustCompile } from "../../../model/target.ts";
import { parseExpression, withPlainSizes } from "../../../model/target_expression.ts";
import { HOLDS, SILENCE_KINDS, type SilenceKind } from "../../../model/views/silence_model.ts";
import { HttpError } from "../errors.ts";
import { BODY_MAX_BYTES } from "../limits.ts";
import type { Credential } from "../sessions.ts";
import { CHECK_FILTER_MAX_BYTES } from "../../../model/views/fleet_model.ts";

/** The parameters of all routes. */
export interface Query {
  readonly target?: string;
  readonly nodes?: readonly string[];
  /** In Unix milliseconds. */
  readonly since?: number;
  readonly until?: number;
  readonly limit?: number;
  readonly offset?: number;
  readonly period?: Period;
  readonly schedule?: string;
  readonly check?: string;
  readonly passing?: boolean;
  readonly strict?: boolean;
  readonly timeline?: boolean;
  readonly fold?: boolean;
  readonly comment?: string;
}

const PARAMETERS: { readonly [K in keyof Query]-?: (text: string, nowMs: number) => Query[K] } = {
  target(text) {
    const where = withPlainSizes(text);
    parseExpression(where);
    mustCompile({ where });
    return where.trim();
  },
  nodes: (text) => parseNodePatterns(text),
  since: (text, nowMs) => sinceTimeMs(parseSince(text), nowMs),
  until: (text, nowMs) => sinceTimeMs(parseSince(text), nowMs),
  limit(text) {
    if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
    throw new UsageError(`bad value ${quote(text)}: expected a whole number of at least 1`);
  },
  offset(text) {
    if (/^\d{1,9}$/.test(text)) return Number(text);
    throw new UsageError(`bad value ${quote(text)}: expected a whole number`);
  },
  period(text) {
    if (Object.hasOwn(PERIODS, text)) return text as Period;
    throw new UsageError(`bad value ${quote(text)}: expected hour, day, week or month`);
  },
  schedule: (text) => textUpTo(text, NAME_MAX_BYTES),
  check: (text) => textUpTo(text, CHECK_FILTER_MAX_BYTES),
  passing: booleanOf,
  strict: booleanOf,
  timeline: booleanOf,
  fold: booleanOf,
  comment: (text) => textUpTo(text, COMMENT_MAX_BYTES),
};

/**
 * Reads the parameters; an empty one counts as absent. An unknown one is an error, since a filter
 * that is ignored gives a wrong answer.
 */
export function readQuery(
  given: Readonly<Record<string, readonly string[] | undefined>>,
  { known, nowMs }: { readonly known: readonly (keyof Query)[]; readonly nowMs: number },
): Query {
  mustKnow("parameter", Object.keys(given), known);
  return Object.fromEntries(known.flatMap((name) => {
    const [text = "", other] = given[name] ?? [];
    if (other !== undefined) throw new UsageError(`parameter ${name} is given twice`);
    if (text === "") return [];
    return [[name, withSource(`parameter ${name}`, () => PARAMETERS[name](text, nowMs))]];
  }));
}

/** The JSON object in the body of a request; an empty body counts as `{}`. */
export async function readRequestBody(
  request: Request,
): Promise<Readonly<Record<string, unknown>>> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  try {
    for await (const chunk of request.body ?? []) {
      length += chunk.length;
      if (length > BODY_MAX_BYTES) break;
      chunks.push(chunk);
    }
  } catch (cause) {
    throw new UsageError("the body is incomplete", { cause });
  }
  if (length > BODY_MAX_BYTES) {
    throw new HttpError("too_large", `the body is too long; maximum ${BODY_MAX_BYTES} bytes`);
  }
  if (length === 0) return {};
  // This prevents CSRF: a cross-site form cannot send this content type.
  if (!/^application\/json\s*(?:;|$)/i.test(request.headers.get("content-type") ?? "")) {
    throw new HttpError("not_json", 'the body needs the header "Content-Type: application/json"');
  }
  return parseObject(concat(chunks));
}

/** Parses a JSON object. The error does not quote the input, which may contain a token. */
export function parseObject(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  let value: unknown;
  try {
    value = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
  } catch {
    throw new UsageError("the body is not valid JSON in UTF-8");
  }
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return { ...value };
  throw new UsageError("the body is not a JSON object");
}

/** Reads the body of a login. */
export function readCredential(body: Readonly<Record<string, unknown>>): Credential {
  const { wall = false, ...rest } = body;
  const { code, token } = rest;
  if (typeof wall !== "boolean") throw new UsageError("field wall: expected true or false");
  if (Object.keys(rest).length === 1) {
    if (typeof code === "string") return { code, wall };
    if (typeof token === "string") return { token, wall };
  }
  throw new UsageError('expected {"code": CODE} with the code of a link, or {"token": TOKEN}');
}

/** Reads the fields of a `NewSilenceRecord`. */
const SILENCE: { readonly [K in keyof SilenceOrder]-?: (value: unknown) => SilenceOrder[K] } = {
  nodes: nodeList,
  target: (value) => PARAMETERS.target(textUpTo(value, TARGET_MAX_BYTES), 0),
  schedule: (value) => textUpTo(value, NAME_MAX_BYTES),
  check: (value) => textUpTo(value, CHECK_NAME_MAX_BYTES),
  for: silenceDuration,
  comment: (value) => value === "" ? "" : textUpTo(value, COMMENT_MAX_BYTES),
  kind: (value) => wordOf(value, SILENCE_KINDS),
  hold: (value) => wordOf(value, HOLDS),
  from: (value) => parseFrom(textUpTo(value, NAME_MAX_BYTES)),
  cron: (value) => textUpTo(value, NAME_MAX_BYTES).trim(),
  time_zone: (value) => textUpTo(value, NAME_MAX_BYTES),
  force: (value) => booleanOf(JSON.stringify(value)),
};

/** Reads a `NewSilenceRecord`. `known` restricts the allowed fields, and `kind` is the default kind. */
export function readSilence(
  body: Readonly<Record<string, unknown>>,
  { kind = "silence", known = Object.keys(SILENCE) }: { kind?: SilenceKind; known?: string[] } = {},
): SilenceOrder {
  mustKnow("field", Object.keys(body), known);
  const fields = Object.entries(body).map(([name, value]) => [
    name,
    withSource(`field ${name}`, () => SILENCE[name as keyof SilenceOrder](value)),
  ]);
  const order = { kind, ...Object.fromEntries(fields) };
  checkOrder(order, (field) => `"${field}"`);
  return order;
}

/** Reads a `CommentRecord`. */
export function readComment(body: Readonly<Record<string, unknown>>): string | undefined {
  mustKnow("field", Object.keys(body), ["comment"]);
  return withSource("field comment", () => SILENCE.comment(body.comment ?? "")) || undefined;
}

/** Raises `UsageError` for a name that is not known. */
export function mustKnow(kind: string, names: readonly string[], known: readonly string[]): void {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  throw new UsageError(
    `unknown ${kind} ${quote(unknown)}: expected ${known.join(", ") || "none"}`,
  );
}

function booleanOf(text: string): boolean {
  if (text === "true" || text === "false") return text === "true";
  throw new UsageError(`bad value ${quote(text)}: expected true or false`);
}

function nodeList(value: unknown): string[] {
  if (!Array.isArray(value) || value.length === 0) {
    throw new UsageError("expected a list of at least one name");
  }
  return parseNodePatterns(value.map((name) => textUpTo(name, NAME_MAX_BYTES)).join(","));
}

function silenceDuration(value: unknown): number {
  const durationMs = typeof value === "string" ? parseDuration(value) ?? 0 : 0;
  if (durationMs >= 1_000) return durationMs;
  throw new UsageError('expected a duration of at least "1s", such as "2h"');
}

function wordOf<T extends string>(value: unknown, words: readonly T[]): T {
  const word = words.find((each) => each === value);
  if (word === undefined) throw new UsageError(`expected one of ${words.join(", ")}`);
  return word;
}

function textUpTo(value: unknown, maxBytes: number): string {
  if (typeof value !== "string" || !value.isWellFormed()) throw new UsageError("expected a string");
  const bytes = utf8Length(value);
  if (bytes > 0 && bytes <= maxBytes) return value;
  throw new UsageError(`it is ${bytes} bytes long; expected 1 to ${maxBytes}`);
}
