/**
 * Reads the local files that checks of type `file_equals` name as their `template`.
 * @module
 */
import { equals } from "@std/bytes";
import { dirname, isAbsolute, join } from "@std/path";
import { UnreadableError, UsageError, type Warning } from "../../../base/errors.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import type { Check, Probed } from "../../../model/check.ts";
import type { ArtifactName } from "../../../model/artifact.ts";
import { packSpreadTemplate, packTemplate } from "../../templates/packed.ts";
import { checkType } from "../../registry.ts";
import type { Scope } from "../../variables/names.ts";

/** The context in which the template of a check is read. */
export interface TemplateOrigin {
  /** The path of the check file. */
  readonly from: string;
  readonly scope: Scope;
  readonly read: (path: string) => Promise<Uint8Array>;
  /** Called with each variable that the template refers to. */
  readonly onVariable: (name: string) => void;
  readonly warn: (warning: Warning) => void;
  /**
   * Reads the template as an artifact. Present only if the template is to be distributed separately from its
   * check.
   */
  readonly readArtifact?: ((path: string) => Promise<ArtifactName | undefined>) | undefined;
}

/** Whether a check, or its `only_if`, names a local template. */
export function namesTemplate(check: Check): boolean {
  return [check, ...check.onlyIf?.type === "check" ? [check.onlyIf.check] : []].some(hasField);
}

function hasField({ type, fields }: Probed): boolean {
  return "template" in fields && checkType(type)?.source === "file";
}

/**
 * Replaces the `template` of a check, and of the check in its `only_if`, with the field `content`. Rejects
 * with `UsageError`, or with `CheckFileError` if the template has an error.
 */
export async function withTemplates(check: Check, origin: TemplateOrigin): Promise<Check> {
  const read = async <T extends Probed>(probed: T, prefix = ""): Promise<T> => {
    if (!hasField(probed)) return probed;
    const { template: given, ...fields } = probed.fields;
    const other = ["source", "content"].find((field) => field in fields);
    if (other !== undefined) throw new UsageError(`cannot be given with "${other}"; remove one`);
    if (check.templates?.includes(`${prefix}template`)) {
      throw new UsageError(
        "has a reference that is resolved on each member; expected vars or item",
      );
    }
    const path = isAbsolute(String(given)) ? String(given) : join(dirname(origin.from), `${given}`);
    const bytes = await origin.read(path === "-" ? "./-" : path).catch((cause) => {
      if (!(cause instanceof UnreadableError)) throw cause;
      throw new UsageError(`cannot read ${cause.problem}`, { cause });
    });
    const { readTemplate } = await import("../templates/read.ts");
    const { template, variableNames, warnings } = readTemplate(
      path,
      bytes,
      origin.scope,
      fields.path,
    );
    variableNames.forEach(origin.onVariable);
    for (const warning of warnings) origin.warn(warning);
    // If variables were renamed, the text differs from the file, so the file cannot be sent in its place.
    const isAsRead = equals(encodeUtf8(template.text), bytes);
    const text = isAsRead ? await origin.readArtifact?.(path) : undefined;
    const content = text ? packSpreadTemplate(template, text) : packTemplate(template);
    return { ...probed, fields: { ...fields, content } };
  };
  const { onlyIf } = check;
  return {
    ...await read(check),
    ...(onlyIf?.type === "check" &&
      { onlyIf: { ...onlyIf, check: await read(onlyIf.check, "only_if.") } }),
  };
}
