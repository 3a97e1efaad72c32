/**
 * The command `copy`: sends a command that writes its stdin to a file, or for a folder the check
 * `directory_equals` with its repair.
 * @module
 */
import { COMMAND_LINE } from "../../../checks/probes/command_line.ts";
import { nameCopyScript } from "../../../checks/repairs/copy_script.ts";
import { validateWarning } from "../../../checks/repairs/validation.ts";
import { fillIn } from "../../../checks/variables/fill.ts";
import { clientNames, NO_VARIABLES } from "../../../checks/variables/names.ts";
import { decodeLatin1 } from "../../../base/latin1.ts";
import { judgeScriptHeader } from "../../../model/interpreter_line.ts";
import { shownPath } from "../../../base/paths.ts";
import { bytesText } from "../../../base/byte_size.ts";
import { UsageError } from "../../../base/errors.ts";
import { INPUT_MAX_BYTES, RECHECK_DEFAULT_MS } from "../../../base/limits.ts";
import { makeRefusal, refuseMistakes, warnOfGuesses } from "../../safety_checks.ts";
import { apiOf } from "../daemon_replies.ts";
import { hasDebian } from "../member_mistakes.ts";
import type { CommandContext, ContextOf } from "../context.ts";
import type { PlannedChange } from "../planned_change.ts";
import { nameOf, planCommand } from "./run.ts";
import { planChecks } from "./send_batch.ts";
import { findExclusionProblem } from "../../../base/path_patterns.ts";
import { escapedPath } from "../../../base/paths.ts";
import { NO_COMMAND } from "../../../checks/repairs/repair.ts";
import { refuseDeletion } from "../../../checks/repairs/system_folders.ts";
import {
  ARTIFACT_DEFAULT_MAX_BYTES,
  ARTIFACT_MAX_BYTES,
  timeToCompare,
} from "../../../model/artifact.ts";
import type { SourceListing } from "../../../operations/artifacts/source_listing.ts";
import { NEW_FILE_MODE } from "../../../checks/writer/operations.ts";
import { join } from "@std/path";
import { PATH } from "../../../checks/fields/kinds.ts";

/** Plans to put a local file or folder on the members. */
export async function planCopy(context: ContextOf<"copy">): Promise<PlannedChange> {
  const { argument: source = "", secondArgument: destination = "", ...settings } = context.settings;
  const { mode, owner, group, validateCommand, dryRun } = settings;
  requireDestination(destination, source);
  if (settings.maxFileBytes > ARTIFACT_MAX_BYTES) {
    throw makeRefusal(
      `flag -max-size is ${bytesText(settings.maxFileBytes)}; maximum ${
        bytesText(ARTIFACT_MAX_BYTES)
      }`,
    );
  }
  const warning = validateCommand && validateWarning(validateCommand);
  const warnings = warning ? [{ ...warning, message: `flag -validate ${warning.message}` }] : [];
  refuseMistakes(context, warnOfGuesses(context, warnings));
  const listing = await readLargeSource(context, source, destination);
  if (listing?.type === "folder") return await planFolder(context, listing, destination);
  const { warnOfIgnoredCopy } = await import("../../../checks/language/files/ignored_files.ts");
  const ignored = warnOfIgnoredCopy(destination, nameOf(source));
  if (ignored !== undefined) {
    const applies = !ignored.isOfDebian ||
      hasDebian(await apiOf(context).members(), settings.target);
    refuseMistakes(
      context,
      warnOfGuesses(context, [{ ...ignored, isCertain: ignored.isCertain && applies }]),
    );
  }
  const { bytes, mode: sourceMode = NEW_FILE_MODE } = listing
    ? { bytes: undefined, mode: listing.mode }
    : await readSmallSource(context, source);
  // Like cp with the usual umask, so that a private file stays private.
  const newMode = sourceMode & 0o755;
  const wantedMode = mode === undefined ? newMode : parseInt(mode, 8);
  if (bytes && wantedMode & 0o111) {
    const fault = judgeScriptHeader(decodeLatin1(bytes));
    if (fault) refuseMistakes(context, [`${shownPath(source)} ${fault}`]);
  }
  const words = [
    "copy",
    ...(dryRun ? ["-dry-run"] : []),
    ...(mode === undefined ? [] : [`-mode=${mode}`]),
    ...(mode !== undefined || newMode === NEW_FILE_MODE ? [] : [`-new=${newMode.toString(8)}`]),
    ...(owner === undefined ? [] : [`-owner=${owner}`]),
    ...(group === undefined ? [] : [`-group=${group}`]),
    ...(validateCommand === undefined ? [] : [`-validate=${validateCommand}`]),
    nameOf(source),
    destination,
  ];
  const { value: command, later } = fillIn(words, { names: NODE_NAMES, kind: COMMAND_LINE });
  const templates = later === undefined ? {} : { templates: ["command"] };
  const script = nameCopyScript({ isLarge: !!listing, validates: validateCommand !== undefined });
  const isPrivate = (wantedMode & 0o004) === 0;
  if (settings.isTemplate && bytes) {
    const { hideTemplate, templateInput } = await import("./copy_template.ts");
    const packed = await templateInput(context, source, bytes);
    const { stdin, input } = isPrivate ? hideTemplate(packed) : { stdin: packed };
    const fields = { command, script, stdin };
    return await planCommand(context, { fields, ...templates }, input, isPrivate);
  }
  const large = listing && { stdin: listing.name };
  return await planCommand(
    context,
    { fields: { command, script, ...large }, ...templates },
    bytes,
    isPrivate,
  );
}

/** Reads a small file, a template or a pipe. Raises `UsageError`. */
function readSmallSource(
  { readInput, settings: { isTemplate, maxFileBytes } }: ContextOf<"copy">,
  source: string,
): ReturnType<CommandContext["readInput"]> {
  if (maxFileBytes < INPUT_MAX_BYTES) return readInput(source, maxFileBytes, "raise -max-size");
  const remedy = isTemplate ? "copy it without -template" : "save it in a file, and copy that";
  return readInput(source, INPUT_MAX_BYTES, remedy);
}

/** Reads a folder or a large file; undefined for a small one. Raises `UsageError`. */
async function readLargeSource(
  context: ContextOf<"copy">,
  source: string,
  destination: string,
): Promise<SourceListing | undefined> {
  const { deletes, excluded: exclude, maxFileBytes: maxBytes, mode, validateCommand } =
    context.settings;
  const { fileMode, directoryMode } = context.settings;
  const sources = await context.sourceFiles();
  const found = source === "-" ? undefined : sources.describe(source);
  if (context.settings.isTemplate && !found?.isFolder) return undefined;
  const fileFlag = [
    context.settings.isTemplate && "-template",
    mode !== undefined && "-mode",
    validateCommand !== undefined && "-validate",
  ].find(Boolean);
  const folderFlag = [
    deletes && "-delete",
    exclude !== undefined && "-exclude",
    fileMode && "-file-mode",
    directoryMode && "-directory-mode",
  ].find(Boolean);
  const hasSource = found !== undefined || source === "-";
  const misplaced = found?.isFolder ? fileFlag : hasSource && folderFlag;
  if (misplaced) {
    const [is, needs] = found?.isFolder ? ["a folder", "a file"] : ["not a folder", "a folder"];
    const hint = misplaced === "-mode" ? ": give -file-mode and -directory-mode" : "";
    throw new UsageError(
      `flag ${misplaced} is for ${needs}, and ${JSON.stringify(source)} is ${is}${hint}`,
    );
  }
  const problem = findExclusionProblem(exclude ?? [], [join(destination)]);
  if (problem !== undefined) throw new UsageError(`flag -exclude: ${problem}`);
  if (!found || (!found.isFolder && found.sizeBytes <= INPUT_MAX_BYTES)) return undefined;
  if (
    found.sizeBytes > ARTIFACT_DEFAULT_MAX_BYTES &&
    found.sizeBytes <= Math.min(maxBytes, ARTIFACT_MAX_BYTES)
  ) {
    await (await import("../upload.ts")).warnOfSmallCache(context, found.sizeBytes);
  }
  return await sources.read(source, {
    exclude: exclude ?? [],
    deletes,
    fileMode,
    directoryMode,
    maxBytes,
    remedy: "raise -max-size",
  });
}

async function planFolder(
  context: ContextOf<"copy">,
  { name: content }: SourceListing,
  destination: string,
): Promise<PlannedChange> {
  const { deletes, excluded: exclude, owner, group, killAfterMs } = context.settings;
  const normal = join(destination).replace(/(?<=.)\/$/, "");
  const refusal = deletes ? refuseDeletion(normal) : undefined;
  if (refusal !== undefined) throw new UsageError(`flag -delete: ${refusal}`);
  if (normal === "/") {
    throw new UsageError("the destination is the root directory: name a folder in it");
  }
  const escaped = destination.split(/(\{\{.*?\}\})/)
    .map((part, index) => index % 2 === 0 ? escapedPath(part) : part).join("");
  const { value: path, later } = fillIn(escaped, { names: NODE_NAMES, kind: PATH });
  const timeoutMs = timeToCompare(content);
  return await planChecks(context, [{
    name: "folder",
    type: "directory_equals",
    fields: {
      path,
      content,
      repair: true,
      ...(deletes && { delete: true }),
      ...(exclude && { exclude }),
      ...(owner !== undefined && { owner }),
      ...(group !== undefined && { group }),
    },
    ...(later !== undefined && { templates: ["path"] }),
    action: NO_COMMAND,
    timeoutMs,
    actionTimeoutMs: killAfterMs ?? 2 * timeoutMs,
    recheckMs: RECHECK_DEFAULT_MS,
  }]);
}

const NODE_NAMES = clientNames({ variables: NO_VARIABLES });

/** Raises `UsageError` unless the destination is an absolute path whose names a node can fill in. */
function requireDestination(destination: string, source: string): void {
  if (destination === "") throw new UsageError("command copy needs SOURCE DESTINATION");
  const what = `the destination ${JSON.stringify(destination)}`;
  if (!destination.startsWith("/")) {
    throw new UsageError(`${what} is not absolute: expected a path that begins with /`);
  }
  if (source === "-" && destination.endsWith("/")) {
    throw new UsageError(`${what} is a directory, and stdin has no name: add the file's name`);
  }
  try {
    fillIn(destination, { names: NODE_NAMES });
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause;
    throw new UsageError(`${what} ${cause.message}`, { cause });
  }
}
