/**
 * The command `add`: writes checks from the present state of this machine, or of a member.
 * @module
 */
import { extendedText, textToExtend } from "../../language/files/extend.ts";
import { type Language, LANGUAGES } from "../../model/format_names.ts";
import { formatOfPath } from "../../data_formats/formats.ts";
import { CheckFileError, EXIT_STATUS, UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { utf8Length } from "../../base/utf8.ts";
import { printProblems } from "./check_file.ts";
import type { CommandContext } from "./context.ts";
import type { AdoptedCheck } from "./adopt.ts";

/** Checks, and the language in which they are written. */
interface AddedChecks {
  readonly checks: readonly AdoptedCheck[];
  readonly format: Language;
}

/** Generates a check for each name, and prints it or appends it to the file. Returns the exit code. */
export async function add(context: CommandContext): Promise<number> {
  const { settings, runner, printError } = context;
  const { words: [word = "", ...things] = [], files: [path] = [] } = settings;
  if (things.length === 0) {
    throw new UsageError(`command add needs a NAME after the type: gcheck add ${word} NAME…`);
  }
  const { format } = settings;
  if (format === "goss") {
    throw new UsageError(
      `flag -format: add writes no Goss files: expected ${LANGUAGES.join(", ")}`,
    );
  }
  const asked = things.map((named) => ({ word, named }));
  const checks: AdoptedCheck[] = settings.addsRepairs
    ? await (await import("./adopt.ts")).adopt(context, asked)
    : await Promise.all(asked.map((each) => runner.describe(each)));
  try {
    if (path === undefined) {
      context.print(await withChecks("", { checks, format: format ?? "yaml" }));
    } else {
      const given = format ?? formatOfPath(path) ?? "yaml";
      await addToFile(context, { path, checks, format: given });
    }
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    printProblems(context, { file: path ?? "stdout", problems: error.problems });
    return EXIT_STATUS.usage;
  }
  for (const { name, absence, advice } of checks) {
    if (advice !== undefined) printError(`gcheck: ${advice}\n`);
    if (absence === undefined) continue;
    printError(`gcheck: ${printable(name)} expects the current state: ${printable(absence)}\n`);
  }
  return EXIT_STATUS.ok;
}

async function addToFile(
  { checkFile, createFile, print }: CommandContext,
  { path, ...added }: AddedChecks & { readonly path: string },
): Promise<void> {
  const content = await checkFile.read(path) ?? new Uint8Array();
  const before = textToExtend(content);
  const after = await withChecks(before, added).catch((error) => {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`cannot add to ${JSON.stringify(path)}: ${error.message}`);
  });
  for (const { copy } of added.checks) if (copy) createFile!(copy.path, copy.bytes, copy.mode);
  let same = 0;
  while (same < before.length && before[same] === after[same]) same++;
  const keptBytes = content.length - utf8Length(before.slice(same));
  checkFile.extend(path, { keptBytes, text: after.slice(same) });
  print(
    `${printable(path)}: added ${added.checks.map(({ name }) => printable(name)).join(", ")}\n`,
  );
}

async function withChecks(
  text: string,
  { checks, format }: AddedChecks,
): Promise<string> {
  let extended = text;
  for (const check of checks) extended = await extendedText(extended, { check, format });
  return extended;
}
