/**
 * Reads the values of `-var` that the stored version of a schedule has. The client renders and signs checks with
 * them, so it takes them only from an entry whose signature it has verified.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { quoteWord } from "../../../base/quote.ts";
import type { VariableValue } from "../../../model/variable_values.ts";
import {
  makeVersionKey,
  readStoredVariables,
  VERSIONS,
} from "../../../operations/deployments/versions.ts";
import { type Definition, DEFINITIONS } from "../../../operations/schedules/definition.ts";
import type { VariableOverride } from "../../../operations/schedules/overrides.ts";
import { explainUnverified } from "../../access/stored_entries.ts";
import type { CommandContext } from "../context.ts";
import { apiOf, Forbidden } from "../daemon_replies.ts";
import { findRecordedOrigin } from "./origins.ts";
import { type ClusterFacts, findVersionsInEffect, readStored } from "./schedule_plan.ts";

/** What a schedule has stored of `-var`. */
export interface StoredOverrides {
  /** The version in effect; absent for a new schedule. */
  readonly definition?: Definition | undefined;
  readonly known: readonly VariableOverride[];
  /** The names whose values cannot be read. */
  readonly unknown: readonly string[];
  /** Whether the daemon hides values of the schedule from this token. */
  readonly isHidden: boolean;
  /** Whether the permissions of the token are the reason for `unknown`. */
  readonly isForbidden?: boolean;
  /** The values that its variables had when it was deployed, if they are stored. */
  readDeployedValues(): Promise<readonly VariableValue[] | undefined>;
}

/** What a new schedule has. */
export const NO_OVERRIDES: StoredOverrides = {
  known: [],
  unknown: [],
  isHidden: false,
  readDeployedValues: () => Promise.resolve(undefined),
};

/** Reads the overrides. Those that the command line has `replaced` need no signature. Raises `UsageError`. */
export async function readOverrides(
  context: CommandContext,
  name: string,
  { cluster, replaced }: { readonly cluster: ClusterFacts; readonly replaced: readonly string[] },
): Promise<StoredOverrides> {
  const stored = await readStored(context, name, cluster);
  const { present, stage } = findVersionsInEffect(stored, cluster);
  const definition = present ?? stage?.definition;
  if (definition === undefined) return NO_OVERRIDES;
  const { entry, hidden: isHidden = false } = stored.current;
  let isForbidden = isHidden;
  const readDeployedValues = async () => {
    const asked = { collection: VERSIONS, key: makeVersionKey(name, entry!.removals, definition) };
    try {
      const { entry } = await apiOf(context).entry(asked.collection, asked.key);
      const isVerified = entry && !await explainUnverified(context, entry, asked, cluster);
      return isVerified ? readStoredVariables(entry) : undefined;
    } catch (error) {
      if (!(error instanceof Forbidden)) throw error;
      isForbidden = true;
      return undefined;
    }
  };
  const found = { definition, isHidden, readDeployedValues };
  // An earlier release has recorded the names in the origin, and the values for its plans.
  const names = definition.overrides?.flatMap((it) => it.value === undefined ? [] : it.name) ??
    findRecordedOrigin(cluster, name)?.overridden ?? [];
  if (isHidden) return { ...found, isForbidden, known: [], unknown: names };
  if (definition.overrides === undefined) {
    if (names.length === 0) return { ...NO_OVERRIDES, ...found };
    return { ...found, ...recoverOverrides(names, await readDeployedValues()), isForbidden };
  }
  const needed = names.filter((each) => !replaced.includes(each));
  const distrust = needed.length > 0 &&
    await explainUnverified(context, entry!, { collection: DEFINITIONS, key: name }, cluster);
  if (!distrust) return { ...found, known: definition.overrides, unknown: [] };
  throw new UsageError(
    `the stored schedule ${name} ${distrust}, so its values of -var are not used: name its key ` +
      `with -trusted-keys, or ${adviseFlags(needed)}; nothing was sent`,
  );
}

/** The remedy for values that cannot be read. */
export function adviseFlags(names: readonly string[]): string {
  const list = (format: (name: string) => string) => names.map(quoteWord).map(format).join(" ");
  return `give ${list((it) => `-var ${it}=VALUE`)}, or ${list((it) => `-unset-var ${it}`)}`;
}

function recoverOverrides(
  names: readonly string[],
  deployed: readonly VariableValue[] | undefined,
): Pick<StoredOverrides, "known" | "unknown"> {
  if (deployed === undefined) return { known: [], unknown: names };
  const used = deployed.filter(({ name }) => names.includes(name));
  return {
    known: used.flatMap(({ name, shown: value }) => value === undefined ? [] : { name, value }),
    unknown: used.filter(({ shown }) => shown === undefined).map(({ name }) => name),
  };
}
