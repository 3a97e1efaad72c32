/**
 * Decides which values of `-var` the next version of a schedule has.
 *
 * Invariants:
 * - A stored value stays until a flag replaces it, `-unset-var` names it, or the file's own value changes. It also
 *   stays while the file has no value or no use for it, so that the revert of such a commit finds it again.
 * - Of a credential of a download, only the name is stored.
 * - A flag that changes nothing is not stored by itself, and so gives the schedule no new version.
 * - A value that cannot be read is never replaced by that of the file. A command that needs it names the flag. A
 *   dry run of a token that may not read it compares what does not depend on it.
 * @module
 */
import { CheckFileError, UsageError } from "../../../base/errors.ts";
import { checkForViewers } from "../../../checks/fields/private_fields.ts";
import type { GivenVariables, LoadOptions } from "../../../checks/language/files/load.ts";
import type { Check } from "../../../model/check.ts";
import { roundTripChecks } from "../../../model/encoded_checks.ts";
import { diffChecks } from "../../../operations/schedules/difference.ts";
import {
  diffOverrides,
  type FileKind,
  type VariableOverride,
} from "../../../operations/schedules/overrides.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import { adviseFlags, type StoredOverrides } from "./stored_overrides.ts";
import type { FieldName } from "../../../model/check_codec.ts";

/** Values by the names of their variables. */
export type TextValues = Readonly<Record<string, string>>;

/** The result of a load that has printed nothing, and has accepted known mistakes. */
export interface TrialLoad {
  /** Absent if the files have errors. */
  readonly checks?: readonly Check[] | undefined;
  readonly variables?: GivenVariables | undefined;
}

/** A schedule whose files are about to be loaded. */
export interface OverrideRequest {
  readonly name: string;
  readonly kind: FileKind;
  readonly stored: StoredOverrides;
  /** The values of `-var` on the command line. */
  readonly given: TextValues;
  /** If a role is deployed alone over a schedule of a fleet file: the variables that this file has set. */
  readonly setByFleet: readonly string[];
  readonly options: LoadOptions;
}

/** Pairs of values that stand in for a hidden one: what differs between the two depends on it. */
const SAMPLES = [["1", "2"], ["/a", "/b"], ["true", "false"]] as const;

/** The choice for one schedule. */
export class OverrideChoice {
  readonly #context: ContextWith<"dryRun" | "unsetVariables">;
  readonly #request: OverrideRequest;
  /** The stored overrides that stay unless a flag replaces them. */
  #staying: readonly VariableOverride[] = [];

  /** The values to load the files with, once `prepare` has resolved. */
  values: TextValues = {};
  /** The variables whose hidden values the checks need. */
  hidden: readonly string[] = [];
  /** The fields that depend on those; `all` if that is unknown. */
  uncompared: readonly FieldName[] | "all" = [];

  constructor(context: ContextWith<"dryRun" | "unsetVariables">, request: OverrideRequest) {
    this.#context = context;
    this.#request = request;
  }

  /** Chooses `values`. Raises `UsageError` if the command needs one that it cannot read. */
  async prepare(): Promise<void> {
    const { stored, given, kind } = this.#request;
    const { unsetVariables: unset = [] } = this.#context.settings;
    this.#staying = stored.known.filter(({ name }) => !unset.includes(name));
    if (this.#staying.length > 0) {
      const values = { ...toValues(this.#staying), ...given };
      const { variables } = await this.#tryLoad(values, { isOffline: true });
      this.#staying = this.#staying.filter((override) => {
        const own = variables?.findOwnValue(override.name)?.digest;
        return own === undefined || own === (override[kind] ?? own);
      });
    }
    this.values = { ...toValues(this.#staying), ...given };
    const credentials = this.#staying.filter(({ value }) => value === undefined);
    const unknown = [...stored.unknown, ...credentials.map(({ name }) => name)]
      .filter((it) => !unset.includes(it) && !Object.hasOwn(given, it));
    if (unknown.length > 0) await this.#doWithout(unknown);
  }

  /** The overrides of the new version, which has these checks. */
  async listOverrides(
    checks: readonly Check[],
    variables: GivenVariables | undefined,
  ): Promise<VariableOverride[]> {
    const { stored, given, kind, setByFleet } = this.#request;
    const withOwn = (override: VariableOverride): VariableOverride => (
      {
        ...override,
        [kind]: variables?.findOwnValue(override.name)?.digest ?? override[kind] ?? "",
      }
    );
    const staying = this.#staying.map(withOwn);
    const flags: VariableOverride[] = [];
    for (const [name, value] of Object.entries(given).filter(([it]) => variables?.used.has(it))) {
      const earlier = stored.known.find((it) => it.name === name);
      const isOfFleet = earlier === undefined && setByFleet.includes(name);
      const deployed = isOfFleet ? await stored.readDeployedValues() : undefined;
      const fleet = deployed?.find((it) => it.name === name)?.digest;
      const isCredential = variables!.isCredential(name, value);
      flags.push(withOwn({ fleet, ...earlier, name, value: isCredential ? undefined : value }));
    }
    const all = [...staying.filter(({ name }) => !flags.some((it) => it.name === name)), ...flags]
      .sort((a, b) => a.name < b.name ? -1 : 1);
    const mayBeIdle = diffOverrides(staying, all).length > 0 && this.#isStored(checks);
    const isIdle = mayBeIdle && this.#isStored((await this.#tryLoad(toValues(staying))).checks);
    return isIdle ? staying : all;
  }

  /** The names of the checks that differ from the stored ones. */
  #listChanged(checks: readonly Check[]): Set<string | undefined> {
    const { definition, isHidden } = this.#request.stored;
    const sent = roundTripChecks(isHidden ? checks.map(checkForViewers) : checks);
    return new Set(diffChecks(definition?.checks ?? [], sent).map(({ check }) => check));
  }

  /** Loads the files with these values. */
  #tryLoad(overrides: TextValues, { isOffline = false } = {}): Promise<TrialLoad> {
    return tryLoad(this.#context, { ...this.#request.options, isOffline }, overrides);
  }

  #isStored(checks: readonly Check[] | undefined): boolean {
    return checks !== undefined && this.#listChanged(checks).size === 0;
  }

  async #doWithout(unknown: readonly string[]): Promise<void> {
    const { name, stored } = this.#request;
    const { checks, variables } = await this.#tryLoad(this.values);
    const needed = unknown.filter((each) => variables?.used.has(each));
    if (needed.length === 0 || (!stored.isHidden && this.#isStored(checks))) return;
    if (stored.isForbidden && this.#context.settings.dryRun) return await this.#useSamples(needed);
    const why = stored.isForbidden ? "only admin reads" : "are not stored";
    throw new UsageError(
      `schedule ${name} was deployed with values of -var that ${why}: ${adviseFlags(needed)}; ` +
        "nothing was sent",
    );
  }

  async #useSamples(names: readonly string[]): Promise<void> {
    this.hidden = names;
    const fill = (sample: string) => (
      { ...this.values, ...Object.fromEntries(names.map((name) => [name, sample])) }
    );
    for (const [first, second] of SAMPLES) {
      const { checks: one } = await this.#tryLoad(fill(first));
      const { checks: other } = one ? await this.#tryLoad(fill(second)) : {};
      if (one === undefined || other === undefined) continue;
      const fields = diffChecks(one, other);
      // The value decides which checks there are.
      if (fields.some(({ name }) => name === "type" || name === "order")) break;
      this.values = fill(first);
      this.uncompared = fields.map(({ check, name }) => ({ check: check!, name }));
      return;
    }
    this.uncompared = "all";
  }
}

/** Loads files with these values, and reports nothing. */
export async function tryLoad(
  context: CommandContext,
  { paths, format, forBatch, inlineBytes, isOffline, ...sources }: LoadOptions,
  overrides: TextValues,
): Promise<TrialLoad> {
  const { variables: own, variableFiles, inlineVariables } = sources;
  let variables: GivenVariables | undefined;
  const checks = await context.loadChecks({
    ...{ paths, format, forBatch, inlineBytes, isOffline, variableFiles, inlineVariables },
    variables: own,
    overrides,
    optionalVariables: Object.keys({ ...own, ...overrides }),
    onVariables: (given) => {
      variables = given;
    },
  }).catch((error) => {
    if (error instanceof CheckFileError || error instanceof UsageError) return undefined;
    throw error;
  });
  return { checks, variables };
}

function toValues(overrides: readonly VariableOverride[]): TextValues {
  return Object.fromEntries(
    overrides.flatMap(({ name, value }) => value === undefined ? [] : [[name, value]]),
  );
}
