/**
 * Renders the templates of Goss files: Go's `text/template` with the functions of Goss and Sprig. File
 * templates use the same parser and renderer.
 *
 * Invariants:
 * - Syntax and results follow Go and Sprig. A function that differs says so in its comment.
 * - Steps, output and the bytes that functions process are limited, so no template can hang the program or
 *   exhaust its memory.
 * - A template reads files and environment variables only through `TemplateHost`.
 * - Every error is a `CheckFileError` with a position in the template.
 * @module
 */
import { SourceText } from "../data_formats/source.ts";
import { TemplateFunctions, type TemplateHost } from "./functions.ts";
import { joinOutput } from "./output.ts";
import { parseGoTemplate } from "./parser.ts";
import { refuse } from "./refuse.ts";
import { Renderer } from "./renderer.ts";
import { TextMap, toValue, type Value } from "./values.ts";

/** What a template can read. */
export interface TemplateData extends TemplateHost {
  /** `.Vars`, as JSON, YAML or TOML has it. */
  readonly vars: Readonly<Record<string, unknown>>;
}

/**
 * Renders a template. The positions of the result are those in the template. Raises `CheckFileError`
 * with line and column for the first error.
 */
export function renderSource(
  source: SourceText,
  { vars, env, readFile }: TemplateData,
): SourceText {
  const data = new Map([["Vars", toValue(vars)], ["Env", new TextMap(Object.entries(env))]]);
  return render(source, data, { env, readFile });
}

/**
 * Renders a template with a JSON value as its dot, and without access to files or the environment. Raises
 * `CheckFileError`.
 */
export function renderValue(text: string, value: unknown): string {
  return render(new SourceText(text), toValue(value), { env: {} }).text;
}

function render(source: SourceText, data: Value, host: TemplateHost): SourceText {
  const functions = new TemplateFunctions(host);
  try {
    const program = parseGoTemplate(source, functions);
    return joinOutput(source, new Renderer(source, { program, functions }).render(data));
  } catch (error) {
    // A `RangeError` is a stack overflow.
    if (!(error instanceof RangeError)) throw error;
    refuse(source, { at: 0, message: "the template is nested too deep" });
  }
}

/** Renders a template to a string. Raises `CheckFileError`. */
export function renderTemplate(text: string, data: TemplateData): string {
  return renderSource(new SourceText(text), data).text;
}
