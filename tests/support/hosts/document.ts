/**
 * The commands of a Markdown page with the output that it shows, and how that output is compared
 * with that of a real run.
 *
 * A block marked `console` holds commands behind a prompt, `$ ` or `NAME$ ` on the host NAME, each
 * followed by its output; a line `…` stands for any lines. A block marked `json FILE` (or another
 * language) is the content of a file. A comment `<!-- setup … -->` holds commands that readers do
 * not see, and `<!-- not run: REASON -->` keeps the next block from being run.
 * @module
 */

/** A command of a page, with its host if the prompt names one. */
export interface DocumentCommand {
  readonly type: "command";
  readonly host: string | undefined;
  readonly command: string;
  /** The lines that the page shows as its output; `undefined` in a setup. */
  readonly output: readonly string[] | undefined;
  /** Number of the line of the page that follows the command, from 0. */
  readonly line: number;
}

/** A file whose content a page shows. */
export interface DocumentFile {
  readonly type: "file";
  readonly name: string;
  readonly content: string;
}

/** A block with commands that are not run. */
export interface DocumentOmission {
  readonly type: "omission";
  readonly reason: string;
}

/** One step of a page. */
export type DocumentStep = DocumentCommand | DocumentFile | DocumentOmission;

const PROMPT = /^(?:([a-z][\w-]*))?[$] (.*)$/;
const OMISSION = /^<!-- not run: (.+) -->$/;
const ANY_LINES = "…";

/** Returns the steps of a page in their order. Raises an error for a `console` block without a command. */
export function stepsOf(page: string): DocumentStep[] {
  const lines = page.split("\n");
  const steps: DocumentStep[] = [];
  let omitted: string | undefined;
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at] ?? "";
    const reason = line.match(OMISSION)?.[1];
    if (reason !== undefined) omitted = reason;
    const fence = line.match(/^```(\w+)(?: (\S+))?$/);
    const isSetup = line === "<!-- setup";
    if (fence === null && !isSetup) continue;
    const end = lines.indexOf(isSetup ? "-->" : "```", at + 1);
    const block = { lines: lines.slice(at + 1, end), start: at + 1 };
    const [, language, name] = fence ?? [];
    if (omitted !== undefined) steps.push({ type: "omission", reason: omitted });
    else if (isSetup) {
      steps.push(...commandsOf(block).map((one) => ({ ...one, output: undefined })));
    } else if (language === "console") steps.push(...commandsOf(block));
    else if (name !== undefined) {
      steps.push({ type: "file", name, content: block.lines.join("\n") + "\n" });
    }
    omitted = undefined;
    at = end;
  }
  return steps;
}

function commandsOf(
  { lines, start }: { readonly lines: readonly string[]; readonly start: number },
): DocumentCommand[] {
  const commands: (DocumentCommand & { readonly output: string[] })[] = [];
  for (const [index, line] of lines.entries()) {
    const [, host, command] = line.match(PROMPT) ?? [];
    const last = commands.at(-1);
    if (command !== undefined) {
      commands.push({ type: "command", host, command, output: [], line: start + index + 1 });
    } else if (last === undefined) {
      throw new Error(
        `line ${start + index + 1}: the block starts with output, not with a command`,
      );
    } else last.output.push(line);
  }
  return commands.map((one) => ({ ...one, output: withoutEmptyEnd(one.output) }));
}

function withoutEmptyEnd(lines: readonly string[]): readonly string[] {
  return lines.slice(0, lines.findLastIndex((line) => line !== "") + 1);
}

/** What differs from one run to the next, and what stands for it when outputs are compared. */
const VARYING: readonly (readonly [RegExp, string])[] = [
  [/#login=[\w-]+/g, "#login=CODE"],
  [/\b\d{4}-\d\d-\d\dT[\d:.]+Z/g, "TIME"],
  [/\b\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\b/g, "TIME"],
  [/\b[0-9A-HJKMNP-TV-Z]{26}\b/g, "BATCH"],
  [/\bSHA256:[\w+/]{43}/g, "FINGERPRINT"],
  [/\b[A-Za-z0-9+/]{40,}=*/g, "BASE64"],
  [/\b[0-9a-f]{16}\b/g, "KEY"],
  [/\b(silence|maintenance|ack|accept) [0-9a-f]{8}\b/g, "$1 ID"],
  [/\b\d+\.\d+\.\d+\.\d+:\d+\b/g, "ADDRESS"],
  [/\bdeployment [0-9a-z]{7}\b/g, "deployment ID"],
  [/\b(?:\d+(?:\.\d+)?(?:ms|s|m|h))+\b/g, "DURATION"],
  [/ {2,}/g, "  "],
];

/** Replaces ids, times, addresses and widths of columns, which differ from one run to the next. */
export function withoutVarying(line: string): string {
  const replaced = VARYING.reduce((text, [pattern, by]) => text.replaceAll(pattern, by), line);
  return replaced.trimEnd();
}

/** Drops the lines that `deploy` prints only if a member takes long. */
export function withoutWaits(lines: readonly string[]): string[] {
  return lines.filter((line) => !line.startsWith("  waiting for "));
}

/** Whether a real output is the one that a page shows. */
export function isOutput(actual: readonly string[], shown: readonly string[]): boolean {
  const [first, ...rest] = shown;
  if (first === undefined) return actual.length === 0;
  if (first === ANY_LINES) {
    return isOutput(actual, rest) || (actual.length > 0 && isOutput(actual.slice(1), shown));
  }
  const [line, ...others] = actual;
  return line !== undefined && withoutVarying(line) === withoutVarying(first) &&
    isOutput(others, rest);
}

/** Ids of batches and fingerprints of keys, which later commands of a page take from its outputs. */
const ID = /\b(?:[0-9A-HJKMNP-TV-Z]{26}|[0-9a-f]{16})\b/g;

/** Which ids of a real run stand for those that a page shows. */
export class ShownIds {
  readonly #real = new Map<string, string>();

  /** Learns ids from an output that has as many of them as the page shows. */
  learn(actual: readonly string[], shown: readonly string[]): void {
    const [real, ids] = [actual, shown].map((lines) => lines.join("\n").match(ID) ?? []);
    if (real?.length !== ids?.length) return;
    ids?.forEach((id, index) => this.#real.set(id, real?.[index] ?? id));
  }

  /** Puts the real ids in the place of those that the page shows. */
  toReal(text: string): string {
    return text.replaceAll(ID, (id) => this.#real.get(id) ?? id);
  }

  /** Puts the ids that the page shows in the place of the real ones. */
  toShown(text: string): string {
    const shown = new Map(Array.from(this.#real, ([id, real]) => [real, id]));
    return text.replaceAll(ID, (id) => shown.get(id) ?? id);
  }
}

/** Puts the real output of a command into its page. If the page leaves lines out once, it still does. */
export function withOutput(
  page: string,
  { step, actual }: { readonly step: DocumentCommand; readonly actual: readonly string[] },
): string {
  const lines = page.split("\n");
  const shown = step.output ?? [];
  const gap = shown.indexOf(ANY_LINES);
  const keepsGap = gap >= 0 && gap === shown.lastIndexOf(ANY_LINES) &&
    actual.length >= shown.length;
  const output = keepsGap
    ? actual.toSpliced(gap, actual.length - shown.length + 1, ANY_LINES)
    : actual;
  lines.splice(step.line, shown.length, ...output);
  return lines.join("\n");
}
