/**
 * The argument of `plan` and `deploy`: a fleet file, or a role that becomes one schedule.
 * @module
 */
import { basename } from "@std/path";
import type { Caller } from "../../operations/security/tokens/caller.ts";
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import { shownPath } from "../../base/paths.ts";
import { nameProblem } from "../../model/schedule_codec.ts";
import type { Definition } from "../../operations/schedules/definition.ts";
import { defaultAlertAfter } from "../../operations/schedules/timing.ts";
import type { SilenceInfo } from "../../model/views/silence_model.ts";
import type { CommandField, SettingsWith } from "../client_flags.ts";
import { readIdentity } from "../clusters/identity.ts";
import { ROLE_EVERY_MS, ROLE_FLAGS } from "../definitions/deploy.ts";
import { checkScheduleFlags } from "../definitions/schedules.ts";
import { readChecks } from "../commands/check_file.ts";
import type { CommandContext } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { deriveContext } from "../commands/derived_context.ts";
import { readIfFleet } from "../commands/fleet_source.ts";
import { type FleetFile, listFleet, readFleetFile } from "../commands/schedules/fleet_reader.ts";
import { checkUnsetNames, readSchedule } from "../commands/schedules/schedule_reader.ts";
import { type ClusterFacts, readCluster, readStored } from "../commands/schedules/schedule_plan.ts";
import { hasTarget, keepOmitted } from "../commands/schedules/kept_settings.ts";
import { locateFile } from "../commands/schedules/origins.ts";

/** The flags of a role, and its file. */
type RoleSettings = SettingsWith<CommandField<"plan" | "deploy"> | "files">;

/** A file, and the state of the cluster for which it is meant. */
export interface DeployInput {
  readonly file: FleetFile;
  readonly cluster: ClusterFacts;
  readonly caller: Caller;
  readonly silences: readonly SilenceInfo[];
}

/**
 * Reads the file and the cluster. Returns undefined after it has printed the errors of check files.
 * Raises `UsageError`.
 */
export async function readWanted(
  context: CommandContext<RoleSettings>,
): Promise<DeployInput | undefined> {
  const { argument: path = "", prunes } = context.settings;
  const source = path === "-" ? undefined : await readIfFleet(context, path);
  if (source !== undefined) {
    const flag = listGivenFlags(context.settings).find((each) => each !== "var");
    if (flag !== undefined) {
      throw new UsageError(
        `flag -${flag} is for a role, and ${shownPath(path)} is a fleet file: set it in that file`,
      );
    }
    const listing = await listFleet(context, path, source);
    const state = await readState(context, listing.selected.map(({ name }) => name));
    const file = await readFleetFile(context, listing, state.cluster);
    return file && { file, ...state };
  }
  if (await isMissing(context, path)) {
    throw new UsageError(`cannot read ${JSON.stringify(path)}: no such file`);
  }
  if (prunes) {
    return await refuseRole(context, "flag -prune needs a fleet file: leave it out for a role");
  }
  const name = chooseName(context.settings, path);
  const other = context.settings.onlySchedules?.find((each) => each !== name);
  if (other !== undefined) {
    throw new UsageError(`flag -only: the file has no schedule ${quote(other)}: expected ${name}`);
  }
  const state = await readState(context, [name]);
  const { present, stage } = (await readStored(context, name, state.cluster)).versions;
  const existing = present ?? stage?.definition;
  if (existing === undefined && !hasTarget(context.settings.target) && !context.interactive) {
    return await refuseRole(
      context,
      `the new schedule ${name} needs a target: give -target CONDITIONS, or -nodes '*' for all members`,
    );
  }
  const settings = { ...completeSettings(context.settings, existing), files: [path] };
  checkScheduleFlags(new Set(["file", ...listGivenFlags(settings)]), settings);
  const own = deriveContext(context, { settings });
  const wanted = await readSchedule(own, { name, place: shownPath(path), cluster: state.cluster });
  if (wanted === undefined) return undefined;
  checkUnsetNames(context, [wanted]);
  const isNamedByFile = context.settings.name === undefined;
  const origin = { ...await locateFile(context), isRole: true, isNamedByFile };
  return { file: { wanted: [wanted], listsAllSchedules: false, origin }, ...state };
}

/**
 * Raises `UsageError` about the flags of a role. If the file has errors, prints those instead: it may be a
 * broken fleet file, for which the flags are right.
 */
async function refuseRole(
  context: CommandContext<RoleSettings>,
  message: string,
): Promise<undefined> {
  const settings = {
    ...context.settings,
    command: "validate",
    files: [context.settings.argument!],
  };
  if (await readChecks(deriveContext(context, { settings }))) throw new UsageError(message);
  return undefined;
}

/** Whether nothing has this path. The loader of check files reports every other error. */
async function isMissing({ checkFile }: CommandContext, path: string): Promise<boolean> {
  return path !== "-" && await checkFile.read(path).then((bytes) => !bytes, () => false);
}

/** Reads the cluster, the token's permissions and the silences in one round trip. */
export async function readState(
  context: CommandContext,
  names: readonly string[],
): Promise<Omit<DeployInput, "file">> {
  const [cluster, caller, silences] = await Promise.all([
    readCluster(context, { names, all: true }),
    readIdentity(context).then(({ caller }) => caller),
    apiOf(context).silences(),
  ]);
  return { cluster, caller, silences };
}

function chooseName({ name: given }: RoleSettings, path: string): string {
  const name = given ?? basename(path).replace(/(?<=.)\.[^.]*$/, "");
  const problem = nameProblem(name);
  if (problem === undefined) return name;
  throw new UsageError(
    given === undefined ? `${problem}; give -name NAME` : `flag -name: ${problem}`,
  );
}

/** The flags of a role that have a value. */
function listGivenFlags(settings: RoleSettings): string[] {
  const values: Readonly<Record<string, unknown>> = {
    ...settings,
    where: settings.target.where,
    targetNodes: settings.target.nodes,
    maxFailures: settings.haltAfter,
  };
  return Object.entries(ROLE_FLAGS).filter(([, { field }]) => values[field] !== undefined)
    .map(([flag]) => flag);
}

/** Fills in each setting that is not given from the existing schedule, or else the default interval. */
function completeSettings(given: RoleSettings, existing: Definition | undefined): RoleSettings {
  const hasTiming = given.everyMs !== undefined || given.cron !== undefined;
  if (existing === undefined) return hasTiming ? given : { ...given, everyMs: ROLE_EVERY_MS };
  const { timing, alertAfter, job } = existing;
  const hasOwnAlertAfter = existing.isAlertAfterGiven ||
    alertAfter !== defaultAlertAfter(timing, job);
  const kept = {
    ...timing.type === "every"
      ? !hasTiming && { everyMs: timing.everyMs }
      : given.everyMs === undefined && { cron: timing.cron, timeZone: timing.zone },
    isJob: job,
    alertAfter: hasOwnAlertAfter && !given.isJob ? alertAfter : undefined,
    alertWhen: existing.alertWhen,
    failWhen: existing.failWhen,
  } satisfies Partial<RoleSettings>;
  return keepOmitted(given, existing, kept);
}
