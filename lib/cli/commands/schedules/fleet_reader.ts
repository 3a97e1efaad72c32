/**
 * Reads a fleet file together with the checks and secrets that it names.
 * @module
 */
import { chooseWatchSettings, type WatchSetting } from "../../client_flags.ts";
import { CheckFileError, UsageError } from "../../../base/errors.ts";
import { type ValueSource, withSource } from "../../../base/flag_errors.ts";
import { shownPath } from "../../../base/paths.ts";
import { SourceText } from "../../../base/data_formats/source.ts";
import { SharedVariables } from "../../../checks/language/variables/near_misses.ts";
import { parseFleetFile, parseFleetName, parseFleetSecrets } from "../../fleet_file.ts";
import { warn } from "../../safety_checks.ts";
import { printWarning } from "../check_file.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import { draftOf } from "./schedule_draft.ts";
import type { Draft } from "./schedule_plan.ts";
import { deriveContext } from "../derived_context.ts";
import { type FleetSecret, readFleetSecrets } from "../secrets/fleet_secrets.ts";
import { type FileOrigin, locateFile } from "./origins.ts";
import type { GivenVariables } from "../../../checks/language/files/load.ts";
import type { Deployment } from "../../../operations/deployments/record.ts";

/** A schedule of a fleet file, with its checks. */
export interface Wanted {
  /** A context whose settings come from the keys of this schedule. */
  readonly context: ContextWith<"rollout">;
  /** For messages. */
  readonly place: ValueSource;
  readonly draft: Draft;
  readonly variables?: GivenVariables | undefined;
  /** The names of the variables that `-var` has set on the command line. */
  readonly overridden?: readonly string[] | undefined;
  /** As in `DeploymentStep`. */
  readonly restoredKey?: string | undefined;
}

/** A fleet file with its checks and the values of its secrets. */
export interface FleetFile {
  readonly wanted: readonly Wanted[];
  /** Absent if it lacks the key `secrets`. */
  readonly secrets?: readonly FleetSecret[] | undefined;
  /** False if `-prune` must not remove the schedules that are missing from it, as for a role. */
  readonly listsAllSchedules: boolean;
  readonly origin?: FileOrigin;
  /** The schedules that `-only` has left out. */
  readonly omitted?: readonly Wanted[] | undefined;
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

/** Reads the fleet file of the argument. Errors are handled as in `readFleet`. */
export async function readFleetFile(
  context: CommandContext,
  source: SourceText,
): Promise<FleetFile | undefined> {
  const { argument = "" } = context.settings;
  const wanted = await readFleet(context, argument, source);
  if (wanted === undefined) return undefined;
  const fleet = await parseFleetName(shownPath(argument), source);
  const listed = await parseFleetSecrets(shownPath(argument), source, (it) => warn(context, it));
  const secrets = listed && await readFleetSecrets(context, listed.secrets, fleet);
  const origin = { ...await locateFile(context), fleet };
  return { wanted, secrets, origin, listsAllSchedules: !listed?.areAlone };
}

/**
 * Validates a fleet file and all its checks. Returns undefined after it has printed the errors of
 * check files. Raises `UsageError`.
 */
export async function readFleet(
  context: ContextWith<"rollout" | "variables" | WatchSetting>,
  path: string,
  source: SourceText,
): Promise<Wanted[] | undefined> {
  const listed = await parseFleetFile(shownPath(path), source, (text) => warn(context, text));
  const wanted: Wanted[] = [];
  const sharedVariables = new SharedVariables();
  const overrides = context.settings.variables ?? {};
  const overridden = Object.keys(overrides);
  for (const { name, place, settings } of listed) {
    const { rollout = settings.rollout } = context.settings;
    const watch = chooseWatchSettings(context.settings, settings);
    const variables = { ...settings.variables, ...overrides };
    const own = deriveContext(context, {
      settings: { ...context.settings, ...settings, rollout, ...watch, variables },
      loadChecks: (options) =>
        context.loadChecks({ ...options, sharedVariables, optionalVariables: overridden }),
    });
    const read = await withSource(place, () => readSchedule(own, { name, place }));
    if (read !== undefined) wanted.push({ ...read, overridden });
  }
  if (wanted.length < listed.length) return undefined;
  const unused = overridden.find((it) => !wanted.some(({ variables }) => variables?.used.has(it)));
  if (unused !== undefined) {
    throw new UsageError(
      `no schedule of ${
        shownPath(path)
      } uses vars.${unused}: leave out -var ${unused}, or correct it`,
    );
  }
  for (const each of sharedVariables.listWarnings()) printWarning(context, shownPath(path), each);
  return wanted;
}

/** Reads the checks of one schedule. Errors are handled as in `draftOf`. */
export async function readSchedule(
  context: CommandContext,
  { name, place }: { readonly name: string; readonly place: ValueSource },
): Promise<Wanted | undefined> {
  let variables: GivenVariables | undefined;
  const onVariables = (given: GivenVariables) => {
    variables = given;
  };
  const loadChecks: CommandContext["loadChecks"] = (options) =>
    context.loadChecks({ ...options, onVariables });
  const draft = await draftOf(deriveContext(context, { loadChecks }), name);
  return draft && { context, place, draft, variables };
}
