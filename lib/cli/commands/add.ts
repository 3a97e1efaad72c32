/**
 * The command `add`: writes checks from the present state of this machine, or of a member.
 * @module
 */
import {
  extendedText,
  listWrittenChecks,
  textToExtend,
} from "../../checks/language/files/extend.ts";
import { type Language, LANGUAGES } from "../../base/data_formats/format_names.ts";
import { formatOfPath } from "../../base/data_formats/formats.ts";
import { CheckFileError, EXIT_CODE, UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { utf8Length } from "../../base/utf8.ts";
import { plural } from "../../model/views/text/counts.ts";
import { printProblems } from "./check_file.ts";
import type { CommandContext, ContextOf } from "./context.ts";
import type { Adoption } from "./adopt/adoption.ts";
import type { NamedThing } from "../../checks/present_state.ts";

/** Generates a check for each name, and prints it or appends it to the file. Returns the exit code. */
export async function add(context: ContextOf<"add">): Promise<number> {
  const { settings, printError } = context;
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
  const { addsRecursively, secretPaths, plainPaths } = settings;
  if (
    (addsRecursively || secretPaths || plainPaths) && !(settings.addsRepairs && word === "file")
  ) {
    throw new UsageError("flags -recursive, -secret and -plain need -repair and the type file");
  }
  const asked = things.map((named) => ({ word, named }));
  try {
    const notes = path === undefined
      ? await printChecks(context, asked, format ?? "yaml")
      : await addToFile(context, asked, { path, format: format ?? formatOfPath(path) ?? "yaml" });
    // A line without the prefix is not wrapped, so that a command can be copied.
    for (const note of notes) {
      printError(`${note.startsWith(" ") ? "" : "gcheck: "}${printable(note)}\n`);
    }
    return EXIT_CODE.ok;
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    printProblems(context, { file: path ?? "stdout", problems: error.problems });
    return EXIT_CODE.usage;
  }
}

async function describeLocally(
  { runner }: CommandContext,
  things: readonly NamedThing[],
): Promise<Adoption> {
  const checks = await Promise.all(things.map((each) => runner.describe(each)));
  const notes = checks.flatMap(({ name, absence }) =>
    absence === undefined ? [] : `${name} expects the current state: ${absence}`
  );
  return { checks, copies: [], notes };
}

/** Returns the notes for the user. */
async function printChecks(
  context: CommandContext,
  things: readonly NamedThing[],
  format: Language,
): Promise<readonly string[]> {
  const { checks, notes } = await describeLocally(context, things);
  context.print(await extendedText("", { checks, format }));
  return notes;
}

/** Returns the notes for the user. */
async function addToFile(
  context: ContextOf<"add">,
  things: readonly NamedThing[],
  { path, format }: { readonly path: string; readonly format: Language },
): Promise<readonly string[]> {
  const { checkFile, settings } = context;
  const read = async () => await checkFile.read(path) ?? new Uint8Array();
  const describeMember = async () => {
    const present = await listWrittenChecks(textToExtend(await read()), format);
    return await (await import("./adopt/adopt.ts")).adopt(context, things, present);
  };
  const { checks, copies, notes } = settings.addsRepairs
    ? await describeMember()
    : await describeLocally(context, things);
  // The user may have edited the file during a long transfer.
  const content = await read();
  const before = textToExtend(content);
  const after = await extendedText(before, { checks, format }).catch((error) => {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`cannot add to ${JSON.stringify(path)}: ${error.message}`);
  });
  for (const copy of copies) {
    (await context.openNewFiles!()).createFile(copy.path, copy.parts, copy.mode);
  }
  let same = 0;
  while (same < before.length && before[same] === after[same]) same++;
  const keptBytes = content.length - utf8Length(before.slice(same));
  checkFile.extend(path, { keptBytes, text: after.slice(same) });
  const added = settings.addsRecursively
    ? plural(checks.length, "check")
    : checks.map(({ name }) => name).join(", ");
  context.print(`${printable(`${path}: added ${added}`)}\n`);
  return notes;
}
