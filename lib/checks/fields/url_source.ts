/**
 * The field `source` of a managed file or directory: a local path, or a download with its checksum.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import type { FieldValue } from "../../model/check.ts";
import { LOCAL_PATH } from "./file_kinds.ts";
import { describe, isObject } from "../../base/data_formats/json_values.ts";
import { type Kind, TEXT } from "./kinds.ts";
import { HEADERS, HTTP_URL } from "../probes/http/http_fields.ts";

/** A file at a URL, or a file or a folder in the archive there. */
export interface UrlSource {
  readonly url: URL;
  /** The checksum of the download, in lower-case hexadecimal digits. */
  readonly sha256: string;
  /** A path in the archive, with wildcards. */
  readonly extract?: string | undefined;
  /** Request headers, by their names in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
}

const FORM = "{ url: URL, sha256: CHECKSUM }";
/** Release pages and Ansible write the name of the algorithm in front. */
const CHECKSUM = /^(?:sha256:)?([0-9a-fA-F]{64})$/;

/** What other tools call the keys. */
const OTHER_KEYS: ReadonlyMap<string, string> = new Map([
  ["checksum", "sha256"],
  ["source_hash", "sha256"],
  ["sha256sum", "sha256"],
  ["src", "url"],
]);

/** A path from the check file, or a `UrlSource`. */
export const SOURCE: Kind<string | UrlSource> = {
  name: "local path or download",
  urlKey: "url",
  schema: {
    anyOf: [LOCAL_PATH.schema, {
      type: "object",
      properties: {
        url: TEXT.schema,
        sha256: TEXT.schema,
        extract: TEXT.schema,
        headers: HEADERS.schema,
      },
      required: ["url", "sha256"],
      additionalProperties: false,
    }],
  },
  read(value) {
    if (isObject(value)) return readUrlSource(value);
    if (typeof value === "string" && /^https?:\/\//i.test(value)) {
      throw new UsageError(`is a URL, which needs its checksum; write ${FORM}`);
    }
    return LOCAL_PATH.read(value);
  },
};

function readUrlSource(value: Readonly<Record<string, FieldValue>>): UrlSource {
  const { url, sha256, extract, headers, ...rest } = value;
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) {
    const expected = OTHER_KEYS.get(unknown) ?? "url, sha256, extract or headers";
    throw new UsageError(`has the unknown key ${quote(unknown)}; expected ${expected}`);
  }
  if (url === undefined) throw new UsageError(`has no url; expected ${FORM}`);
  if (sha256 === undefined) {
    throw new UsageError("has no sha256: give the checksum that the publisher states for the file");
  }
  return {
    url: readKey("url", () => HTTP_URL.read(url)),
    sha256: readKey("sha256", () => readChecksum(sha256)),
    extract: extract === undefined ? undefined : readKey("extract", () => readPattern(extract)),
    ...headers !== undefined && { headers: readKey("headers", () => readHeaders(headers)) },
  };
}

function readHeaders(value: FieldValue): Record<string, string> {
  const entries = Object.entries(HEADERS.read(value));
  return Object.fromEntries(entries.map(([name, text]) => [name.toLowerCase(), text]));
}

function readKey<T>(key: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause;
    throw new UsageError(`is not valid: ${key} ${cause.message}`, { cause });
  }
}

function readChecksum(value: FieldValue): string {
  const digits = typeof value === "string" ? CHECKSUM.exec(value.trim())?.[1] : undefined;
  if (digits !== undefined) return digits.toLowerCase();
  const shown = typeof value === "string" ? quote(value) : describe(value);
  throw new UsageError(`is ${shown}; expected 64 hexadecimal digits, as sha256sum prints them`);
}

function readPattern(value: FieldValue): string {
  if (typeof value === "string" && value !== "" && !value.split("/").includes("..")) return value;
  const shown = typeof value === "string" ? quote(value) : describe(value);
  throw new UsageError(
    `is ${shown}; expected one path in the archive, such as "*/tool", or "." for all of it`,
  );
}
