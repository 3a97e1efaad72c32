/**
 * Renders one schedule from its files, with the values of `-var` that are given or that the cluster keeps for it.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { type ValueSource, withSource } from "../../../base/flag_errors.ts";
import { quoteWord } from "../../../base/quote.ts";
import { hasSecretFile } from "../../../checks/file_fields.ts";
import type { GivenVariables, LoadOptions } from "../../../checks/language/files/load.ts";
import type { Check } from "../../../model/check.ts";
import type {
  KeptVariableRecord,
  VariableChangeRecord,
} from "../../../model/views/records/plan_records.ts";
import type { VariableOverride } from "../../../operations/schedules/overrides.ts";
import { decodeVersions, listDefinitions } from "../../../operations/schedules/versions.ts";
import {
  describeKeptVariable,
  describeVariableChange,
} from "../../../model/views/variable_changes.ts";
import { printLine } from "../../schedule_output.ts";
import { type FileMistake, warn } from "../../safety_checks.ts";
import { collectingMistakes } from "../check_file.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import { deriveContext } from "../derived_context.ts";
import { findRecordedOrigin, isOfFleet } from "./origins.ts";
import { OverrideChoice } from "./override_choice.ts";
import { draftOf } from "./schedule_draft.ts";
import type { ClusterFacts, Draft } from "./schedule_plan.ts";
import { NO_OVERRIDES, readOverrides, type StoredOverrides } from "./stored_overrides.ts";

/** A schedule of a file, with its checks. */
export interface Wanted {
  /** A context whose settings come from the keys of this schedule. */
  readonly context: ContextWith<"rollout">;
  /** For messages. */
  readonly place: ValueSource;
  readonly draft: Draft;
  readonly variables?: GivenVariables | undefined;
  /** The known mistakes in its files, for `reviewChange`. */
  readonly mistakes?: readonly FileMistake[];
  /** The values of an earlier `-var` that stay. */
  readonly kept?: readonly KeptVariableRecord[] | undefined;
  /** Those that end, so that the file's own values apply. */
  readonly dropped?: readonly VariableChangeRecord[] | undefined;
  /** What it was rendered for; absent for a stored version. */
  readonly source?: ScheduleSource | undefined;
  /** As in `DeploymentStep`. */
  readonly restoredKey?: string | undefined;
}

/** A schedule to render. */
export interface ScheduleSource {
  readonly name: string;
  readonly place: ValueSource;
  /** Without it, no stored value is kept. */
  readonly cluster?: ClusterFacts | undefined;
  /** For a schedule of a fleet file: its key `var`, and what all its schedules share. */
  readonly fleet?: Pick<LoadOptions, "variables" | "sharedVariables">;
}

/** Reads the checks of one schedule. Errors are handled as in `draftOf`. */
export async function readSchedule(
  context: ContextWith<"variables" | "unsetVariables">,
  source: ScheduleSource,
): Promise<Wanted | undefined> {
  const { name, place, cluster, fleet } = source;
  const given = context.settings.variables ?? {};
  const { unsetVariables: unset = [] } = context.settings;
  const both = unset.find((each) => Object.hasOwn(given, each));
  if (both !== undefined) {
    throw new UsageError(`flags -var and -unset-var both name ${quoteWord(both)}: leave one out`);
  }
  const replaced = [...Object.keys(given), ...unset];
  const stored = cluster ? await readOverrides(context, name, { cluster, replaced }) : NO_OVERRIDES;
  const last = cluster && findRecordedOrigin(cluster, name);
  const setByFleet = !fleet && isOfFleet(last) ? last.variables : [];
  let variables: GivenVariables | undefined;
  let choice: OverrideChoice | undefined;
  const loadChecks = async (asked: LoadOptions): Promise<readonly Check[]> => {
    const options = { ...asked, variables: undefined, ...fleet };
    const kind = fleet ? "fleet" : "role";
    choice = new OverrideChoice(context, { name, kind, stored, given, setByFleet, options });
    await choice.prepare();
    if (choice.uncompared === "all") return stored.definition!.checks;
    const overrides = choice.values;
    return await context.loadChecks({
      ...options,
      overrides,
      optionalVariables: Object.keys(overrides).filter((it) => fleet || !Object.hasOwn(given, it)),
      onVariables: (each) => {
        variables = each;
      },
    });
  };
  const mistakes: FileMistake[] = [];
  const reading = collectingMistakes(deriveContext(context, { loadChecks }), mistakes);
  const draft = await draftOf(reading, name);
  if (draft === undefined || choice === undefined) return undefined;
  const overrides = await choice.listOverrides(draft.checks, variables);
  const { hidden, uncompared } = choice;
  if (hidden.length > 0) warnOfHidden(context, name, choice);
  const keptNames = [...overrides.flatMap((it) => it.value === undefined ? [] : it.name), ...hidden]
    .filter((each) => !Object.hasOwn(given, each));
  return {
    context,
    place,
    source,
    variables,
    mistakes,
    draft: {
      ...draft,
      overrides,
      storedOverrides: stored.known,
      ...hidden.length > 0 && { uncompared: uncompared === "all" ? [] : uncompared },
    },
    kept: keptNames.map((each) =>
      hidden.includes(each) ? { name: each } : describeKept(each, variables)
    ),
    dropped: listDropped(stored, overrides, variables),
  };
}

/**
 * Renders a schedule again if another deployment has changed it since, and either has values of `-var`. Otherwise a
 * command that has waited for a release would take it back. Raises `UsageError`.
 */
export async function refreshSchedule(wanted: Wanted, cluster: ClusterFacts): Promise<Wanted> {
  const { context, source, draft: { name, overrides } } = wanted;
  if (source?.cluster === undefined) return wanted;
  const [before, now] = [source.cluster, cluster].map((it) => it.entries.get(name)?.entry);
  if (before?.hash === now?.hash) return wanted;
  const stored = now?.value ? listDefinitions(decodeVersions(now.value)) : [];
  if (!overrides?.length && stored.every((it) => it.overrides?.length === 0)) return wanted;
  const quiet = deriveContext(context, {
    loadChecks: (options) => context.loadChecks({ ...options, warn: undefined }),
  });
  const read = await withSource(source.place, () => readSchedule(quiet, { ...source, cluster }));
  if (read !== undefined) return { ...read, context };
  throw new UsageError(`schedule ${name} has changed meanwhile: repeat the command`);
}

/** For a command without a plan: prints the values of an earlier `-var` that stay, and those that end. */
export function printKept(context: CommandContext, wanted: Wanted): void {
  const { draft, kept = [], dropped = [] } = wanted;
  const lines = [
    ...kept.map(describeKeptVariable),
    ...dropped.map((each) => `drops -var ${each.name}; variable ${describeVariableChange(each)}`),
  ];
  for (const line of lines) printLine(context, `schedule ${draft.name} ${line}`);
}

/** Raises `UsageError` for a name of `-unset-var` that is probably mistyped. To repeat the flag is no mistake. */
export function checkUnsetNames(
  { settings }: ContextWith<"unsetVariables">,
  wanted: readonly Wanted[],
): void {
  const isKnown = (name: string) =>
    wanted.some(({ variables, draft: { storedOverrides, uncompared } }) =>
      variables?.used.has(name) || storedOverrides?.some((it) => it.name === name) || uncompared
    );
  const unknown = settings.unsetVariables?.find((name) => !isKnown(name));
  if (unknown === undefined) return;
  throw new UsageError(
    `no schedule keeps or uses vars.${unknown}: leave out -unset-var ${unknown}, or correct it`,
  );
}

function describeKept(name: string, variables: GivenVariables | undefined): KeptVariableRecord {
  const value = variables?.listValues().find((it) => it.name === name)?.shown;
  const own = variables?.findOwnValue(name);
  return {
    name,
    ...value !== undefined && { value },
    ...value !== undefined && own?.shown !== undefined && { overrides: own.shown },
  };
}

function listDropped(
  { known, definition }: StoredOverrides,
  staying: readonly VariableOverride[],
  variables: GivenVariables | undefined,
): VariableChangeRecord[] {
  const ending = known.filter(({ name }) => !staying.some((it) => it.name === name));
  return ending.map(({ name, value: before }) => {
    const after = variables?.listValues().find((it) => it.name === name)?.shown;
    const mayBeSecret = definition?.checks.some(hasSecretFile);
    return before === undefined || after === undefined || mayBeSecret
      ? { name }
      : { name, before, after };
  });
}

function warnOfHidden(
  context: CommandContext,
  name: string,
  { hidden, uncompared }: OverrideChoice,
): void {
  const what = uncompared === "all" ? "its checks are" : "what depends on them is";
  const flags = hidden.map((each) => `-var ${quoteWord(each)}=VALUE`).join(" ");
  warn(
    context,
    `schedule ${name} keeps values that only admin reads, so ${what} not compared: give ${flags}`,
  );
}
