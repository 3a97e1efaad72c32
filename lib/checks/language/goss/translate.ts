/**
 * Translates a resource, with the attributes that all resources have.
 * @module
 */
import { formatDuration } from "../../../base/duration.ts";
import {
  CHECK_NAME_MAX_BYTES,
  DESCRIPTION_MAX_BYTES,
  GOSS_META_MAX_BYTES,
  RETRY_ATTEMPTS_MAX,
  TITLE_MAX_BYTES,
} from "../../../base/limits.ts";
import { truncateUtf8, utf8Length } from "../../../base/utf8.ts";
import type { Meta } from "../../../model/check.ts";
import { COMMON_FIELDS, fieldProblems, valueProblem } from "../../fields/fields.ts";
import { checkType } from "../../registry.ts";
import { parseGoDuration } from "../../../base/go_templates/go_duration.ts";
import {
  type GossType,
  type NativeCheck,
  type NativeFields,
  offsetOf,
  valuesOf,
} from "./native.ts";
import { AttributeError, type Resource } from "./resource.ts";
import { GOSS_FILE, GOSS_MOUNT } from "./types/files.ts";
import { GOSS_ADDR, GOSS_DNS, GOSS_HTTP, GOSS_INTERFACE, GOSS_PORT } from "./types/network.ts";
import {
  GOSS_COMMAND,
  GOSS_GROUP,
  GOSS_KERNEL_PARAM,
  GOSS_MATCHING,
  GOSS_PACKAGE,
  GOSS_PROCESS,
  GOSS_SERVICE,
  GOSS_USER,
} from "./types/system.ts";

/** All resource types that are translated. */
export const GOSS_TYPES: readonly GossType[] = [
  GOSS_FILE,
  GOSS_PACKAGE,
  GOSS_SERVICE,
  GOSS_PORT,
  GOSS_USER,
  GOSS_GROUP,
  GOSS_COMMAND,
  GOSS_PROCESS,
  GOSS_KERNEL_PARAM,
  GOSS_MOUNT,
  GOSS_INTERFACE,
  GOSS_ADDR,
  GOSS_DNS,
  GOSS_HTTP,
  GOSS_MATCHING,
];

/** Goss's pause before a retry. */
const RETRY_DELAY_MS = 1_000;

/** The check of a resource, without its `commonFields`. Raises `AttributeError`. */
export function translate(resource: Resource): NativeCheck {
  const translation = GOSS_TYPES.find(({ name }) => name === resource.type)!;
  const { type, fields } = translation.translate(resource);
  return { type, fields: { ...fields, retry: retryOf(resource) } };
}

/** Raises `AttributeError` if the type of a check does not accept a field. */
export function validate({ type, fields }: NativeCheck): void {
  const { timeout, retry, only_if: _, ...own } = valuesOf(fields);
  const [problem] = [
    ...fieldProblems(checkType(type)!, own),
    { field: "timeout", message: timeout && valueProblem(COMMON_FIELDS.timeout.kind, timeout) },
    { field: "retry", message: retry && valueProblem(COMMON_FIELDS.retry.kind, retry) },
  ].filter(({ message }) => message);
  if (problem === undefined) return;
  const { field = "type", message } = problem;
  throw new AttributeError(field, String(message), offsetOf(fields[field]));
}

/** `retry_count` and `retry_delay`. Raises `AttributeError`. */
function retryOf(resource: Resource): NativeFields[string] {
  const count = resource.value("retry_count")?.value ?? 0;
  const delay = resource.value("retry_delay")?.value ?? 0;
  if (typeof count !== "number" || !Number.isInteger(count) || count >= RETRY_ATTEMPTS_MAX) {
    const expected = `expected a whole number, at most ${RETRY_ATTEMPTS_MAX - 1}`;
    throw new AttributeError("retry_count", `is ${JSON.stringify(count)}; ${expected}`);
  }
  if (count <= 0 && delay === 0) return undefined;
  const written = String(delay).trim();
  const delayNs = parseGoDuration(written) ?? parseGoDuration(`${written || 0}ms`);
  if (delayNs === undefined || typeof delay === "object") {
    const expected = 'expected milliseconds, or a duration such as "2s"';
    throw new AttributeError("retry_delay", `is ${JSON.stringify(delay)}; ${expected}`);
  }
  if (count <= 0) return undefined;
  const delayMs = delayNs > 0 ? Math.ceil(Number(delayNs) / 1e6) : RETRY_DELAY_MS;
  return { attempts: count + 1, delay: formatDuration(delayMs) };
}

/** The fields for `title`, `meta` and `skip`. Raises `AttributeError`. */
export function commonFields(resource: Resource): NativeFields {
  const title = inOneLine(resource.text("title")?.value ?? "");
  const description = metaText(resource.value("meta")?.value).replaceAll("\0", "");
  return {
    ...(title !== "" && { title: shortened(title, TITLE_MAX_BYTES) }),
    ...(description !== "" && { description: shortened(description, DESCRIPTION_MAX_BYTES) }),
    ...(resource.flag("skip") && { skip: true }),
  };
}

/** The attribute `meta`; `undefined` if it is absent. Raises `AttributeError`. */
export function metaOf(resource: Resource): Meta | undefined {
  const meta = resource.value("meta")?.value;
  if (meta === undefined) return undefined;
  if (typeof meta !== "object" || Array.isArray(meta)) {
    throw new AttributeError("meta", "is not a map; expected names with values");
  }
  const bytes = utf8Length(JSON.stringify(meta));
  if (bytes <= GOSS_META_MAX_BYTES) return meta as Meta;
  throw new AttributeError(
    "meta",
    `is ${bytes} bytes long as JSON; maximum ${GOSS_META_MAX_BYTES}`,
  );
}

function shortened(text: string, maxBytes: number): string {
  if (utf8Length(text) <= maxBytes) return text;
  return `${truncateUtf8(text, maxBytes - utf8Length("…")).text}…`;
}

/** `owner: web team`, a line for each entry. */
function metaText(meta: unknown): string {
  const entries = Object.entries(meta ?? {});
  const lines = entries.map(([name, value]) =>
    `${name}: ${typeof value === "string" ? value : JSON.stringify(value)}`
  );
  return lines.join("\n");
}

/**
 * Creates a name for the check of a resource that is not yet in `names`, and adds it there. The name is
 * truncated, since the key of a resource may be a long script.
 */
export function checkNameOf({ type, id }: Resource, names: Set<string>): string {
  const line = inOneLine(`${type} ${id.value}`);
  for (let number = 1;; number++) {
    const suffix = number === 1 ? "" : ` (${number})`;
    const { text } = truncateUtf8(line, CHECK_NAME_MAX_BYTES - suffix.length);
    const name = `${text}${suffix}`;
    if (names.has(name)) continue;
    names.add(name);
    return name;
  }
}

function inOneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\s]+/gu, " ").trim();
}
