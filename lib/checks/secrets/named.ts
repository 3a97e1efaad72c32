/**
 * Which secrets a check names before a node has filled it in, also in the template of a file.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { type Check, type FieldValue, namesOf } from "../../model/check.ts";
import { readTemplateText } from "../../model/content.ts";
import { isPackedTemplate, type PackedTemplate, unpackTemplate } from "../templates/packed.ts";

/** Whether the checks name a secret, or without `name` any. It cannot see into a template that is a content. */
export function namesSecret(checks: readonly Check[], name?: string): boolean {
  return checks.some((check) =>
    [...namesOf(check, "secrets"), ...templatesOf(check).flatMap(namesInTemplate)].some((each) =>
      each === (name ?? each)
    )
  );
}

/** Whether the results of a schedule can depend on a secret. A job must not run on a mere guess. */
export function mayUseSecret(
  { checks, job }: { readonly checks: readonly Check[]; readonly job?: unknown },
  name?: string,
): boolean {
  return namesSecret(checks, name) ||
    !job && checks.flatMap(templatesOf).some((packed) => readTemplateText(packed) !== undefined);
}

function templatesOf({ fields, onlyIf }: Check): PackedTemplate[] {
  const all = onlyIf?.type === "check" ? [fields, onlyIf.check.fields] : [fields];
  return all.flatMap(({ content, stdin }): (FieldValue | undefined)[] => [content, stdin])
    .filter(isPackedTemplate);
}

function namesInTemplate(packed: PackedTemplate): string[] {
  try {
    const { text, variables } = unpackTemplate(packed);
    const actions = `${text}${JSON.stringify(variables)}`.split("{{").slice(1);
    return actions.flatMap((rest) =>
      Array.from(rest.split("}}")[0]!.matchAll(/\bsecrets\.([\w.-]+)/g), ([, name]) => name!)
    );
  } catch (error) {
    // Its check reports that.
    if (error instanceof UsageError) return [];
    throw error;
  }
}
