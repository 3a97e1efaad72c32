/**
 * Reads the template of a file on the client. A trial run finds its mistakes before anything is sent.
 * @module
 */
import { CheckFileError, UsageError } from "../../base/errors.ts";
import { TEMPLATE_FILE_MAX_BYTES } from "../../base/limits.ts";
import type { FieldValue } from "../../model/check.ts";
import type { Written } from "../files/source.ts";
import { UnknownValue } from "../goss/template/values.ts";
import type { Scope, Variables } from "../variables/names.ts";
import { differsByMember, readSections } from "../variables/sections.ts";
import { runTemplate, type TemplateWorld } from "./language.ts";
import type { FileTemplate } from "./packed.ts";
import { clientValue, MEMBER_FIELDS } from "./render.ts";

/** A template, and the variables that it names. */
export interface ReadTemplate {
  readonly template: FileTemplate;
  readonly variableNames: ReadonlySet<string>;
}

/**
 * Reads a template; `path` is its name in messages. Raises `CheckFileError` with the place of its first
 * mistake, and `UsageError`.
 */
export function readTemplate(path: string, bytes: Uint8Array, scope: Scope): ReadTemplate {
  const text = decodeTemplate(path, bytes);
  const variables = withDigits(scope.variables) as Variables;
  const item = scope.item && withDigits(scope.item);
  let names: ReadonlySet<string>;
  try {
    ({ names } = runTemplate(text, trialWorld(variables, item)));
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    const problems = error.problems.map((problem) => ({ file: path, ...problem }));
    throw new CheckFileError(error.message, { problems });
  }
  const paths = [...names].map((name) => name.split("."));
  const variableNames = new Set(
    paths.flatMap(([source, name = ""]) => source === "vars" ? name : []),
  );
  // Every member gets these values, so those that the template does not name stay here.
  const named = [{ target: {}, values: variables }, ...readSections(variables)].flatMap((each) => {
    const values = Object.entries(each.values).filter(([name]) => variableNames.has(name));
    return values.length === 0 ? [] : { ...each, values: Object.fromEntries(values) };
  });
  const template = {
    file: path.slice(path.lastIndexOf("/") + 1),
    text,
    variables: named,
    item: paths.some(([source]) => source === "item") ? item : undefined,
  };
  return { template, variableNames };
}

/** A byte order mark and the line ends stay, since they are a part of the file that is written. */
function decodeTemplate(path: string, bytes: Uint8Array): string {
  if (bytes.length > TEMPLATE_FILE_MAX_BYTES) {
    throw new UsageError(
      `the template ${path} is ${bytes.length} bytes long; maximum ${TEMPLATE_FILE_MAX_BYTES}`,
    );
  }
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  if (!/[\0\ufffd]/.test(text)) return text;
  throw new UsageError(`the template ${path} is not text in UTF-8; save it as UTF-8`);
}

/** The value, with a text for each number that would lose digits, such as `3.10` and `0644`. */
function withDigits({ value, written }: Written<FieldValue>): FieldValue {
  if (value === null || typeof value !== "object") return written;
  const digits = new Map<string, FieldValue>(Object.entries(written ?? {}));
  const entries = Object.entries(value)
    .map(([key, each]) =>
      [key, withDigits({ value: each, written: digits.get(key) ?? each })] as const
    );
  return Array.isArray(value) ? entries.map(([, each]) => each) : Object.fromEntries(entries);
}

/** All that differs between members is unknown here. */
function trialWorld(variables: Variables, item: FieldValue | undefined): TemplateWorld {
  const member = new Map(MEMBER_FIELDS.map((field) => [field, new UnknownValue()]));
  return {
    isTrial: true,
    value: (name) =>
      name.source === "item" || name.source === "vars" && !differsByMember(variables, name.rest)
        ? clientValue(name, { variables, item })
        : new UnknownValue(),
    matches: () => new UnknownValue(),
    members: () => new UnknownValue(member),
  };
}
