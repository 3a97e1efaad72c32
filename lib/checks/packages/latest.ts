/**
 * Finds the updates of installed packages, for the field `latest` of `package`.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import type { InstalledPackage } from "../probes/package_managers.ts";
import { formatTimeSpan } from "../fields/quantity.ts";
import { LIST_MAX_AGE_MS } from "./lists.ts";
import { packageManager } from "./registry.ts";

/** The updates that the host's package index shows. */
export interface KnownUpdates {
  /** The version that an upgrade would install; empty if the manager does not name it. */
  find(installed: InstalledPackage): string | undefined;
  /** Set if the index is missing or old, so that it may lack an update. */
  readonly uncertainty: string | undefined;
}

/** The pending updates as `updates` counts them, so without held packages. Rejects with `HostError`. */
export async function findUpdates(context: ProbeContext): Promise<KnownUpdates> {
  const manager = await packageManager(context);
  const all = await manager.repositories(context);
  const repositories = all.filter(({ ageMs }) => ageMs !== undefined);
  if (repositories.length === 0) {
    throw new HostError(`${manager.name} has no package index; refresh it`);
  }
  const scope = { repositories, unavailable: [], exclude: [] };
  const versions = await manager.versions?.(scope, context) ??
    new Map((await manager.pending(scope, context)).map((name) => [name, ""]));
  const stale = all.find(({ ageMs = Infinity }) => ageMs > LIST_MAX_AGE_MS);
  return {
    find: ({ name, architecture }) =>
      (versions.get(`${name}:${architecture}`) ?? versions.get(name))?.replace(/.*-> /, ""),
    uncertainty: stale &&
      (stale.ageMs === undefined
        ? `${manager.name} has no index of the repository ${stale.name}; refresh it or remove it`
        : `${manager.name} last refreshed the repository ${stale.name} ${
          formatTimeSpan(stale.ageMs)
        } ago; refresh it`),
  };
}
