/**
 * The wire format of a file's template: `{"template": BASE64}` in place of the content. The template is thus
 * signed, hidden and compared like any content, and the check file's variables are not expanded in it.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { decodeUtf8, encodeUtf8 } from "../../base/utf8.ts";
import type { Check, FieldValue, Probed } from "../../model/check.ts";
import { type ArtifactName, readArtifactName } from "../../model/artifact.ts";
import type { Target } from "../../model/target.ts";
import { isObject } from "../../base/data_formats/json_values.ts";
import { listReferences } from "../variables/secret_reference.ts";

/** A template, with the values that only the client knows. */
export interface FileTemplate {
  /** The name of its file, for messages. */
  readonly file: string;
  readonly text: string;
  /**
   * The variables that the template uses, in sections. The last section whose target matches the member wins.
   */
  readonly variables: readonly {
    readonly target: Target;
    readonly values: Readonly<Record<string, FieldValue>>;
    /** Marks the strings among `values` that are really numbers; see `spelling.ts`. */
    readonly numbers?: FieldValue | undefined;
  }[];
  /** The item of its check's `for`. */
  readonly item?: FieldValue | undefined;
  /** As `numbers`, for the item. */
  readonly itemNumbers?: FieldValue | undefined;
}

/** The value of the field `content` or `stdin` for a template. */
export function packTemplate(template: FileTemplate): FieldValue {
  return { template: encodeTemplate(template) };
}

/** As `packTemplate`, for a large text that members fetch as an artifact. */
export function packSpreadTemplate(
  { text: _, ...rest }: FileTemplate,
  text: ArtifactName,
): FieldValue {
  return { template: encodeTemplate(rest), text };
}

/** A template with secrets in its variables is wrapped. Stored schedules have this form. */
function encodeTemplate(template: Omit<FileTemplate, "text">): string {
  const isWrapped = listTemplateReferences(template).length > 0;
  return encodeUtf8(JSON.stringify(isWrapped ? { withSecrets: template } : template)).toBase64();
}

/** The names, such as `secrets.db`, that the variables and the item of a template refer to. */
export function listTemplateReferences(
  { variables, item = null }: Omit<FileTemplate, "text">,
): string[] {
  return listReferences([item, ...variables.map(({ values }) => values)]);
}

/** A value of `packTemplate`. */
export type PackedTemplate = { readonly template: string; readonly text?: FieldValue };

/** Whether the value of a field is that of `packTemplate`. */
export function isPackedTemplate(
  value: FieldValue | undefined,
): value is PackedTemplate {
  return value !== undefined && isObject(value) && typeof value.template === "string";
}

/** The inverse of `packTemplate`. `text` is empty if it is sent as an artifact. Raises `UsageError`. */
export function unpackTemplate(packed: PackedTemplate): FileTemplate {
  try {
    const whole = JSON.parse(decodeUtf8(Uint8Array.fromBase64(packed.template)) ?? "");
    const read = whole.withSecrets ?? whole;
    if (readArtifactName(packed.text)) read.text = "";
    const isValid = typeof read.file === "string" && typeof read.text === "string" &&
      read.variables.every(({ target, values }: Record<string, FieldValue>) =>
        isObject(target ?? null) && isObject(values ?? null)
      );
    if (isValid) return read;
  } catch {
    // Reported below.
  }
  throw new UsageError("has a template that gcheck has not written; use the field template");
}

/** The field of a check that has a template; undefined if none has. */
export function templateField({ fields }: Probed): "content" | "stdin" | undefined {
  if (isPackedTemplate(fields.content)) return "content";
  return isPackedTemplate(fields.stdin) ? "stdin" : undefined;
}

/** The templates of a check and of its `only_if`. Raises `UsageError`. */
export function listTemplates({ fields, onlyIf }: Check): FileTemplate[] {
  return [fields.content, fields.stdin, onlyIf?.type === "check" ? onlyIf.check.fields.content : ""]
    .filter(isPackedTemplate).map(unpackTemplate);
}

/** Whether a check, or the one of its `only_if`, has the template of a file. */
export function hasFileTemplate(check: Check): boolean {
  return templateField(check) !== undefined ||
    (check.onlyIf?.type === "check" && templateField(check.onlyIf.check) !== undefined);
}
