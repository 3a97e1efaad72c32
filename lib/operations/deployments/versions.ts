/**
 * The stored versions of schedules, to which `gcheck rollback` returns. Each is stored once, under a hash that
 * the records of deployments name. They are signed like the schedules themselves.
 * @module
 */
import { createHash } from "node:crypto";
import {
  bytes,
  count,
  encodeMessage,
  list,
  row,
  text,
  trailing,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { type Entry, VALUE_MAX_BYTES } from "../../gossip/replication/entry.ts";
import { KEYS_MAX, type ReplicatedMap } from "../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import { type ArtifactName, listArtifacts } from "../../model/artifact.ts";
import { VARIABLE_VALUES, type VariableValue } from "../../model/variable_values.ts";
import type { Catalog } from "../schedules/catalog.ts";
import {
  decodeDefinition,
  type Definition,
  encodeDefinition,
  hasNamedVoters,
} from "../schedules/definition.ts";
import { pack } from "../schedules/packing.ts";
import { type Deployment, isDeployed, VERSIONS_STORED } from "./record.ts";
import type { DeploymentStore } from "./store.ts";

/** The collection of the versions. */
export const VERSIONS = "schedule_versions";
/** How many other versions are stored, so that the diff of a failed deployment can be shown. */
const FAILED_STORED = 3;

const STORED = row({
  /** Listed apart, so that a daemon need not decode the definition to keep them. */
  contents: list(row<ArtifactName>({ list: text({ max: 128 }), size: count() })),
  definition: bytes({ max: VALUE_MAX_BYTES }),
  /** Absent in older records, and if the version came from no file. */
  variables: trailing(VARIABLE_VALUES),
});

/**
 * The key of a version. It covers what the operator has written, and not what sending adds, so a restored
 * version has its old key. `removals` is that of the schedule's entry: a removal ends all its versions.
 */
export function makeVersionKey(name: string, removals: number, definition: Definition): string {
  const { mark: _mark, secrets: _secrets, choice: _choice, brakes: limits, ...written } =
    definition;
  const arbiters = hasNamedVoters(definition) ? limits.arbiters : [];
  const encoded = encodeDefinition({
    ...written,
    restoration: undefined,
    // An earlier release must compute the same key, and does not know them.
    overrides: undefined,
    brakes: { ...limits, arbiters },
  });
  return `${name}/${removals}/${createHash("sha256").update(encoded).digest("hex").slice(0, 32)}`;
}

/** The value of a version's entry. It may be too large for one. */
export function encodeStoredVersion(
  definition: Definition,
  variables?: readonly VariableValue[],
): Uint8Array {
  const artifacts = listArtifacts(definition.checks);
  const encoded = encodeDefinition({ ...definition, restoration: undefined });
  const stored = { contents: artifacts, definition: pack(encoded) };
  const value = encodeMessage(STORED, { ...stored, variables });
  return value.length <= VALUE_MAX_BYTES ? value : encodeMessage(STORED, stored);
}

/** The variables of the version in an entry, if they are known. */
export function readStoredVariables(
  entry: Entry | undefined,
): readonly VariableValue[] | undefined {
  return (entry?.value && tryDecode(STORED, entry.value))?.variables;
}

/** The version in an entry, if there is one. Raises `WireError`. */
export function decodeStoredVersion(entry: Entry | undefined): Definition | undefined {
  const stored = entry?.value && tryDecode(STORED, entry.value);
  return stored && decodeDefinition(stored.definition);
}

/** The artifacts of the version in an entry. */
export function listStoredArtifacts({ value }: Entry): readonly ArtifactName[] {
  return (value && tryDecode(STORED, value))?.contents ?? [];
}

/** Opens the map, which deletes the versions that are no longer needed. Raises `StoreError`. */
export function openVersions(
  replication: Pick<Replication, "map">,
  store: DeploymentStore,
  catalog: Catalog,
): ReplicatedMap {
  let needed: Set<string> | undefined;
  store.onChange(() => {
    needed = undefined;
  });
  catalog.onChange(() => {
    needed = undefined;
  });
  return replication.map({
    name: VERSIONS,
    maxKeys: KEYS_MAX,
    byOperators: true,
    refusal: ({ value }) => value && tryDecode(STORED, value) ? undefined : "it is not a version",
    needs(key) {
      needed ??= listStoredKeys(store.all(), (name) => catalog.entry(name)?.removals ?? 0);
      return needed.has(key);
    },
  });
}

/** The keys of the versions that members store. `all` has the newest first. */
export function listStoredKeys(
  all: readonly Deployment[],
  countRemovals: (schedule: string) => number,
): Set<string> {
  const steps = all.flatMap((deployment) =>
    deployment.steps.map((step) => ({ ...step, hasPassed: isDeployed(deployment, step.schedule) }))
  );
  const stored: string[] = [];
  for (const [name, own] of Map.groupBy(steps, (it) => it.schedule)) {
    const prefix = `${name}/${countRemovals(name)}/`;
    const select = (keys: readonly (string | undefined)[], max: number) =>
      [...new Set(keys)].flatMap((key) => key?.startsWith(prefix) ? key : []).slice(0, max);
    const deployed = own.flatMap((it) => it.hasPassed ? [it.newKey, it.oldKey] : it.oldKey);
    const failed = own.flatMap((it) => it.hasPassed ? [] : it.newKey);
    stored.push(...select(deployed, VERSIONS_STORED), ...select(failed, FAILED_STORED));
  }
  return new Set(stored);
}
