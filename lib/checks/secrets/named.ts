/**
 * Which secrets a check names before a node has filled it in, also in the template of a file.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { type Check, type FieldValue, listReferencedNames } from "../../model/check.ts";
import { readTemplateText } from "../../model/artifact.ts";
import {
  isPackedTemplate,
  listTemplateReferences,
  type PackedTemplate,
  unpackTemplate,
} from "../templates/packed.ts";
import { memoize } from "../../base/memoize.ts";

/**
 * Whether the checks use the secret `name`, or any secret if `name` is not given. A large template, which is
 * sent as an artifact, is not searched.
 */
export function namesSecret(checks: readonly Check[], name?: string): boolean {
  const { names } = findSecretUse(checks);
  return name === undefined ? names.size > 0 : names.has(name);
}

/** The secrets that the checks name, as in `namesSecret`. */
export function listSecretNames(checks: readonly Check[]): string[] {
  return [...findSecretUse(checks).names];
}

const findSecretUse = memoize((checks: readonly Check[]) => {
  const names = new Set<string>();
  let hasLargeTemplate = false;
  for (const check of checks) {
    for (const name of listReferencedNames(check, "secrets")) names.add(name);
    for (const packed of templatesOf(check)) {
      for (const name of namesInTemplate(packed)) names.add(name);
      hasLargeTemplate ||= readTemplateText(packed) !== undefined;
    }
  }
  return { names, hasLargeTemplate };
});

/** Whether a check would use a default in place of a secret that does not exist. */
export function hasDefaultFor(checks: readonly Check[], name: string): boolean {
  const pattern = new RegExp(String.raw`\bsecrets\.${name.replaceAll(".", "\\.")} *\| *default\b`);
  return checks.some((check) => {
    const isInFields = check.templates &&
      pattern.test(JSON.stringify([check.fields, check.action, check.onlyIf]));
    return isInFields || templatesOf(check).some((packed) => pattern.test(readTemplate(packed)));
  });
}

/**
 * Whether the results of a schedule may depend on a secret. For a job, only a known use counts, so that it
 * does not run because of a guess.
 */
export function mayUseSecret(
  schedule: { readonly checks: readonly Check[]; readonly job?: unknown },
  name?: string,
): boolean {
  return namesSecret(schedule.checks, name) || hasLargeTemplate(schedule);
}

/**
 * Whether a schedule has a large template, which is sent as an artifact and may use any secret. False for a
 * job.
 */
export function hasLargeTemplate({ checks, job }: Parameters<typeof mayUseSecret>[0]): boolean {
  return !job && findSecretUse(checks).hasLargeTemplate;
}

function templatesOf({ fields, onlyIf }: Check): PackedTemplate[] {
  const all = onlyIf?.type === "check" ? [fields, onlyIf.check.fields] : [fields];
  return all.flatMap(({ content, stdin }): (FieldValue | undefined)[] => [content, stdin])
    .filter(isPackedTemplate);
}

function namesInTemplate(packed: PackedTemplate): string[] {
  return readTemplate(packed).split("{{").slice(1).flatMap((rest) =>
    Array.from(rest.split("}}")[0]!.matchAll(/\bsecrets\.([\w.-]+)/g), ([, name]) => name!)
  );
}

/** The text of a template and its variables. */
function readTemplate(packed: PackedTemplate): string {
  try {
    const template = unpackTemplate(packed);
    const references = listTemplateReferences(template).map((name) => `{{${name}}}`);
    return [template.text, JSON.stringify(template.variables), ...references].join("");
  } catch (error) {
    // The check itself reports the invalid template when it runs.
    if (error instanceof UsageError) return "";
    throw error;
  }
}
