/**
 * Reads a fleet file together with the checks and secrets that it names. With `-only`, it reads only the selected
 * schedules, and the secrets that they use.
 * @module
 */
import { chooseWatchSettings, type WatchSetting } from "../../client_flags.ts";
import { CheckFileError, UsageError } from "../../../base/errors.ts";
import { withSource } from "../../../base/flag_errors.ts";
import { shownPath } from "../../../base/paths.ts";
import { SourceText } from "../../../base/data_formats/source.ts";
import { SharedVariables } from "../../../checks/language/variables/near_misses.ts";
import {
  type ListedSchedule,
  parseFleetFile,
  parseFleetName,
  parseFleetSecrets,
} from "../../fleet_file.ts";
import { type FileMistake, warn } from "../../safety_checks.ts";
import { printWarning, toFileMistake } from "../check_file.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import type { ClusterFacts } from "./schedule_plan.ts";
import { checkUnsetNames, readSchedule, type Wanted } from "./schedule_reader.ts";
import { tryLoad } from "./override_choice.ts";
import { quote } from "../../../base/quote.ts";
import { mayUseSecret } from "../../../checks/secrets/named.ts";
import { deriveContext } from "../derived_context.ts";
import { type FleetSecret, readFleetSecrets } from "../secrets/fleet_secrets.ts";
import { type FileOrigin, locateFile } from "./origins.ts";
import type { Deployment } from "../../../operations/deployments/record.ts";

/** A fleet file with its checks and the values of its secrets. */
export interface FleetFile {
  readonly wanted: readonly Wanted[];
  /** Absent if it lacks the key `secrets`. */
  readonly secrets?: readonly FleetSecret[] | undefined;
  /** False if `-prune` must not remove the schedules that are missing from it, as for a role. */
  readonly listsAllSchedules: boolean;
  readonly origin?: FileOrigin;
  /** The schedules that `-only` has left out. */
  readonly omitted?: readonly string[] | undefined;
  /** If the schedules are stored versions, and come from no file: the command that has chosen them. */
  readonly rollback?: string;
  /** The incomplete rollbacks whose goal that command pursues. */
  readonly repeats?: readonly Deployment[];
}

/** Reads the text of a fleet file. Raises `UsageError`. */
export async function readSource({ checkFile }: CommandContext, path: string): Promise<SourceText> {
  const content = await checkFile.read(path);
  if (content === undefined) {
    throw new UsageError(`cannot read ${JSON.stringify(path)}: no such file`);
  }
  try {
    return SourceText.decode(content);
  } catch (cause) {
    if (!(cause instanceof CheckFileError)) throw cause;
    throw new UsageError(`${path}: ${cause.problems[0]!.message}`, { cause });
  }
}

/** A fleet file whose check files are not read yet. */
export interface FleetListing {
  readonly path: string;
  readonly source: SourceText;
  readonly selected: readonly ListedSchedule[];
  /** The schedules that `-only` leaves out. */
  readonly omitted: readonly ListedSchedule[];
}

/** The settings by which a fleet file is read. */
type FleetContext = ContextWith<
  "rollout" | "variables" | "onlySchedules" | "prunes" | WatchSetting
>;

/** Lists the schedules of a fleet file. Raises `UsageError`. */
export async function listFleet(
  context: FleetContext,
  path: string,
  source: SourceText,
): Promise<FleetListing> {
  const { onlySchedules: only, prunes } = context.settings;
  const listed = await parseFleetFile(shownPath(path), source, (text) => warn(context, text));
  if (only !== undefined && prunes) {
    throw new UsageError("flag -only cannot be given with -prune, which needs the whole file");
  }
  const names = listed.map(({ name }) => name);
  const unknown = only?.find((name) => !names.includes(name));
  if (unknown !== undefined) {
    throw new UsageError(
      `flag -only: the file has no schedule ${quote(unknown)}: expected ${names.join(", ")}`,
    );
  }
  const { selected = [], omitted = [] } = Object.groupBy(
    listed,
    ({ name }) => only?.includes(name) === false ? "omitted" : "selected",
  );
  return { path, source, selected, omitted };
}

/** Reads the selected schedules and their secrets. Errors are handled as in `readFleet`. */
export async function readFleetFile(
  context: FleetContext,
  listing: FleetListing,
  cluster: ClusterFacts,
): Promise<FleetFile | undefined> {
  const { path, source } = listing;
  const wanted = await readFleet(context, listing, cluster);
  if (wanted === undefined) return undefined;
  const fleet = await parseFleetName(shownPath(path), source);
  const listed = await parseFleetSecrets(shownPath(path), source, (it) => warn(context, it));
  const origin = { ...await locateFile(context), fleet };
  const isPart = context.settings.onlySchedules !== undefined;
  const needed = listed?.secrets.filter(({ name }) =>
    !isPart || wanted.some(({ draft }) => mayUseSecret(draft, name))
  );
  return {
    wanted,
    secrets: needed && await readFleetSecrets(context, needed, fleet ?? origin.path),
    origin,
    listsAllSchedules: !isPart && !listed?.areAlone,
    ...listing.omitted.length > 0 && { omitted: listing.omitted.map(({ name }) => name) },
  };
}

/**
 * Renders the selected schedules, with the values of `-var` that the `cluster` keeps. Returns undefined after it
 * has printed the errors of check files. Raises `UsageError`.
 */
export async function readFleet(
  context: FleetContext,
  { path, selected, omitted }: FleetListing,
  cluster?: ClusterFacts,
): Promise<Wanted[] | undefined> {
  const wanted: Wanted[] = [];
  const sharedVariables = new SharedVariables();
  const { variables } = context.settings;
  for (const { name, place, settings } of selected) {
    const { rollout = settings.rollout } = context.settings;
    const watch = chooseWatchSettings(context.settings, settings);
    const own = deriveContext(context, {
      settings: { ...context.settings, ...settings, rollout, ...watch, variables },
    });
    const fleet = { variables: settings.variables, sharedVariables };
    const read = await withSource(place, () => readSchedule(own, { name, place, cluster, fleet }));
    if (read !== undefined) wanted.push(read);
  }
  if (wanted.length < selected.length) return undefined;
  for (const name of Object.keys(variables ?? {})) {
    if (wanted.some((it) => it.variables?.used.has(name) || it.draft.uncompared)) continue;
    if (await isUsedBy(context, omitted, name)) continue;
    throw new UsageError(
      `no schedule of ${shownPath(path)} uses vars.${name}: leave out -var ${name}, or correct it`,
    );
  }
  checkUnsetNames(context, wanted);
  // A variable that seems to be unused may belong to an omitted schedule.
  const warnings = omitted.length === 0 ? sharedVariables.listWarnings() : [];
  const shared: FileMistake[] = [];
  for (const each of warnings) {
    if (each.isCertain) shared.push(toFileMistake(shownPath(path), each));
    else printWarning(context, shownPath(path), each);
  }
  return wanted.map((each) => ({ ...each, mistakes: [...each.mistakes ?? [], ...shared] }));
}

/** Whether the files of these schedules refer to a variable. Their errors do not matter. */
async function isUsedBy(
  context: FleetContext,
  schedules: readonly ListedSchedule[],
  name: string,
): Promise<boolean> {
  for (const { settings } of schedules) {
    const { files: paths = [], format, variables, variableFiles, inlineVariables } = settings;
    const options = { paths, format, variables, variableFiles, inlineVariables, isOffline: true };
    const loaded = await tryLoad(context, options, context.settings.variables ?? {});
    if (loaded.variables?.used.has(name)) return true;
  }
  return false;
}
