/**
 * Reads the local files and the downloads that checks name as their `source`.
 * @module
 */
import { unescape } from "node:querystring";
import { dirname, isAbsolute, join } from "@std/path";
import { HostError, UnreadableError, UsageError } from "../../../base/errors.ts";
import type { Check, FieldValue, Probed } from "../../../model/check.ts";
import type { FileAccess } from "./paths.ts";
import { type ArtifactName, listArtifacts, timeToCompare } from "../../../model/artifact.ts";
import { isPasswordName } from "../../../model/passwords.ts";
import { isObject } from "../../../base/data_formats/json_values.ts";
import { checkType } from "../../registry.ts";
import { SOURCE } from "../../fields/url_source.ts";

/**
 * Replaces the `source` of a check, and of the check in its `only_if`, with the content of that source.
 * `from` is the path of the check file. Rejects with `UsageError`, or with `HostError` if a download fails.
 */
export async function withSources(
  check: Check,
  from: string,
  access: Pick<FileAccess, "read" | "readArtifact" | "download" | "identifyPackage"> & {
    readonly inlineBytes: number;
  },
): Promise<Check> {
  const read = async <T extends Probed>(probed: T, prefix = ""): Promise<T> => {
    // The modes are stored in the artifact itself, so that members of any release apply them.
    const { source, file_mode, directory_mode, ...fields } = probed.fields;
    const kind = checkType(probed.type)?.source;
    if (kind === undefined || source === undefined) return probed;
    if ("content" in fields) throw new UsageError('cannot be given with "content"; remove one');
    if (check.templates?.includes(`${prefix}source`)) {
      throw new UsageError(
        "has a reference that is resolved on each member; expected vars or item",
      );
    }
    const late = ["exclude", "file_mode", "directory_mode"]
      .find((field) => check.templates?.includes(prefix + field));
    if (late) {
      throw new UsageError(
        `cannot be read with a value of ${late} that is resolved on each member`,
      );
    }
    const wanted = {
      isFolder: kind === "folder",
      fileMode: file_mode?.toString(),
      directoryMode: directory_mode?.toString(),
      inlineBytes: access.inlineBytes,
      exclude: [fields.exclude ?? []].flat().map(String),
      deletes: fields.delete === true,
    };
    const withContent = async (found: ArtifactName | Uint8Array): Promise<T> => {
      const all = { ...fields, content: found instanceof Uint8Array ? contentValue(found) : found };
      const { withPackage } = checkType(probed.type)!;
      const isLate = ["name", "version"].some((field) => check.templates?.includes(prefix + field));
      if (!withPackage || !access.identifyPackage || isLate) return { ...probed, fields: all };
      const identity = await access.identifyPackage(found).catch((cause) => {
        if (!(cause instanceof HostError)) throw cause;
        throw new UsageError(`cannot be installed: ${cause.message}`, { cause });
      });
      return { ...probed, fields: withPackage(all, identity) };
    };
    const place = SOURCE.read(source);
    if (typeof place !== "string") {
      const artifact = await access.download?.(place, wanted);
      return artifact === undefined ? probed : await withContent(artifact);
    }
    const path = isAbsolute(place) ? place : join(dirname(from), place);
    const artifact = await access.readArtifact?.(path, wanted);
    if (artifact !== undefined) return await withContent(artifact);
    const bytes = await access.read(path === "-" ? "./-" : path).catch((cause) => {
      if (!(cause instanceof UnreadableError)) throw cause;
      throw new UsageError(`cannot read ${cause.problem}`, {
        cause,
      });
    });
    return await withContent(bytes);
  };
  const { onlyIf } = check;
  const whole = {
    ...await read(check),
    ...(onlyIf?.type === "check" &&
      { onlyIf: { ...onlyIf, check: await read(onlyIf.check, "only_if.") } }),
  };
  const [artifact] = listArtifacts([whole]);
  return artifact ? { timeoutMs: timeToCompare(artifact), ...whole } : whole;
}

/** A shorter text is in a credential by chance too often. */
const CREDENTIAL_MIN_LENGTH = 8;

/**
 * Whether the value of a variable is a credential of a download, is part of one, or contains one. Only the client
 * needs such a value.
 */
export function isInCredential(checks: readonly Check[], name: string, value: string): boolean {
  const isPart = (part: string, whole: string) =>
    whole.includes(part) && (part.length >= CREDENTIAL_MIN_LENGTH || isPasswordName(name));
  return checks.flatMap(listCredentials)
    .some((each) => each === value || isPart(value, each) || isPart(each, value));
}

function listCredentials({ fields, onlyIf }: Check): string[] {
  const sources = [fields.source, onlyIf?.type === "check" ? onlyIf.check.fields.source : null];
  return sources.flatMap((source) => {
    if (source === undefined || !isObject(source)) return [];
    const { url, headers = null } = source;
    const { username, password, searchParams = [] } = URL.parse(String(url)) ?? {};
    const inQuery = [...searchParams].filter(([key]) => isPasswordName(key) || /sig/i.test(key));
    return [
      ...[password || username || ""].flatMap((text) => [text, unescape(text)]),
      ...inQuery.map(([, text]) => text),
      ...isObject(headers) ? Object.values(headers).map(String) : [],
    ].filter((text) => text !== "");
  });
}

/** Whether a check, or its `only_if`, has a source. */
export function hasSource(check: Check): boolean {
  return [check, ...check.onlyIf?.type === "check" ? [check.onlyIf.check] : []]
    .some(({ type, fields }) => "source" in fields && checkType(type)?.source !== undefined);
}

/** Removes a `source` that was not downloaded. Members never receive this field. */
export function withoutSource(check: Check): Check {
  if (!hasSource(check)) return check;
  const strip = <T extends Probed>(probed: T): T => {
    const { source: _, ...fields } = probed.fields;
    return { ...probed, fields };
  };
  const { onlyIf } = check;
  return {
    ...strip(check),
    ...(onlyIf?.type === "check" && { onlyIf: { ...onlyIf, check: strip(onlyIf.check) } }),
  };
}

/**
 * Returns a string if the bytes are plain text, so that diffs between versions are readable. Otherwise uses
 * Base64.
 */
function contentValue(bytes: Uint8Array): FieldValue {
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  return /[\0\ufeff\ufffd]|\{\{/.test(text) ? { base64: bytes.toBase64() } : text;
}
