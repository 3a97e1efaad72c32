/**
 * The script and the standard input of a command.
 * @module
 */
import { createHash } from "node:crypto";
import { HostError, UsageError } from "../../base/errors.ts";
import { INPUT_MAX_BYTES, SCRIPT_MAX_BYTES } from "../../base/limits.ts";
import { encodeUtf8, utf8Length } from "../../base/utf8.ts";
import type { FieldValues, ProbeContext, StoredInput } from "../check_type.ts";
import { isObject } from "../../base/data_formats/json_values.ts";
import type { FieldValue } from "../../model/check.ts";
import { isPackedTemplate } from "../templates/packed.ts";
import { type Kind, TEXT } from "../fields/kinds.ts";
import { type ArtifactName, readArtifactName } from "../../model/artifact.ts";

/** Standard input: the bytes themselves, a reference to bytes on the origin of the batch, or an artifact. */
export type Input = Uint8Array | StoredInput | ArtifactName;

const SHA_256 = /^[0-9a-f]{64}$/;

/** A string, `{"base64": …}`, or the object with a digest and a size that `gcheck` writes for large input. */
export const INPUT: Kind<Input> = {
  name: "string, or an object with base64",
  schema: {
    anyOf: [
      { type: "string" },
      {
        type: "object",
        properties: { base64: { type: "string" } },
        required: ["base64"],
        additionalProperties: false,
      },
    ],
  },
  isSearched: true,
  read(value) {
    if (typeof value === "string") return encodeUtf8(value);
    const fields = ((typeof value === "object" && value) || {}) as FieldValues;
    const { base64 } = fields;
    const count = Object.keys(fields).length;
    if (count === 1 && typeof base64 === "string") return fromBase64(base64);
    // An unrendered template. The runner renders it before it is used for anything but a comparison.
    if (isPackedTemplate(value)) return fromBase64(value.template);
    const reference = readStoredInput(value) ?? readArtifactName(value);
    if (reference !== undefined) return reference;
    throw new UsageError('must be a text, or an object such as {"base64": "AAE="}');
  },
};

/** What a field names at the origin: its input, or its template. */
export function findStoredInput(value: FieldValue | undefined): StoredInput | undefined {
  return readStoredInput(value !== undefined && isObject(value) ? value.stored ?? value : value);
}

function readStoredInput(value: FieldValue | undefined): StoredInput | undefined {
  const { sha256, size, ...others } = ((typeof value === "object" && value) || {}) as FieldValues;
  const isStored = typeof sha256 === "string" && SHA_256.test(sha256) && typeof size === "number" &&
    Number.isInteger(size) && size > 0 && size <= INPUT_MAX_BYTES;
  return isStored && Object.keys(others).length === 0 ? { sha256, size } : undefined;
}

function fromBase64(text: string): Uint8Array {
  try {
    return Uint8Array.fromBase64(text);
  } catch (cause) {
    throw new UsageError("has a base64 that is not valid", { cause });
  }
}

/** The text of a script. */
export const SCRIPT: Kind<string> = {
  ...TEXT,
  read(value) {
    const text = TEXT.read(value);
    const bytes = utf8Length(text);
    if (bytes > SCRIPT_MAX_BYTES) {
      throw new UsageError(`is ${bytes} bytes long; maximum ${SCRIPT_MAX_BYTES}`);
    }
    if (text.includes("\0")) throw new UsageError("contains a NUL character; expected text");
    if (/^[^\n]*\r\n/.test(text)) {
      throw new UsageError("has the line ends of Windows (CR LF); convert them to LF");
    }
    if (text.startsWith("\ufeff")) throw new UsageError("begins with a byte order mark; remove it");
    return text;
  },
};

/** The program that runs a script, with its argument: from a `#!` line as Linux reads it, or `/bin/sh`. */
export function interpreterOf(script: string): readonly string[] {
  const [, program = "/bin/sh", rest = ""] = /^#![ \t]*([^ \t\n]+)([^\n]*)/.exec(script) ?? [];
  return rest.trim() === "" ? [program] : [program, rest.trim()];
}

/** SHA-256 in hexadecimal, as `sha256sum` prints it. */
export function sha256Of(input: Input | string): string {
  if (typeof input !== "string" && "sha256" in input) return input.sha256;
  if (typeof input !== "string" && "list" in input) return input.list;
  return createHash("sha256").update(input).digest("hex");
}

/** The bytes of an input, fetched from the origin if they are stored there. Rejects with `HostError`. */
export async function readInputBytes(
  input: Input,
  { origin, signal }: Pick<ProbeContext, "origin" | "signal">,
): Promise<Uint8Array> {
  if ("list" in input) {
    throw new HostError("an input of over 4 MiB is supported only by gcheck copy");
  }
  if (!("sha256" in input)) return input;
  if (origin?.fetchInput === undefined) {
    throw new HostError("the member that sent the batch no longer has the command's input");
  }
  const bytes = await origin.fetchInput(input, signal);
  // Verify the bytes, because the batch's signature covers only their digest.
  if (sha256Of(bytes) === input.sha256) return bytes;
  throw new HostError(`the input from ${origin.name} does not have the SHA-256 of the batch`);
}
