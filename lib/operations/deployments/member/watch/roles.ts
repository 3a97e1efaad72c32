/**
 * Finds what the checks of a member say of a workload.
 * @module
 */
import { unitName } from "../../../../checks/probes/service_managers.ts";
import type { Workload } from "../../../../checks/probes/workloads/workload.ts";
import { findServiceTraits, listStartedServices } from "../../../../checks/repairs/restarts.ts";
import type { Check } from "../../../../model/check.ts";
import type { Schedule } from "../../../schedules/catalog.ts";
import type { DeploymentHost } from "../host.ts";
import type { WorkloadRole } from "./verdict.ts";

type Named = Pick<Workload, "kind" | "name" | "aliases" | "compose">;

/** Returns the function that gives the roles for a schedule whose `repaired` checks have been changed. */
export function readRoles(
  { catalog, schedules, fillPlain }: DeploymentHost,
  { definition: { checks } }: Schedule,
  repaired: ReadonlySet<string>,
): (workload: Named) => WorkloadRole {
  const listServices = (some: readonly Check[]) => fillPlain(some.filter(findServiceTraits));
  const own = listServices(checks);
  const all = listServices(
    catalog.all().flatMap(({ name }) => schedules.findActive(name)?.definition.checks ?? []),
  );
  const changed = new Set(listStartedServices(checks, repaired).map(({ name }) => name));
  return (workload) => {
    const naming = own.filter((check) => isAbout(check, workload)).map(({ name }) => name);
    return {
      check: naming.find((name) => changed.has(name)) ?? naming[0],
      isChanged: naming.some((name) => changed.has(name)),
      allowsRestarts: all.some((it) =>
        isAbout(it, workload) && findServiceTraits(it)!.allowsRestarts
      ),
    };
  };
}

function isAbout(check: Check, { kind, name, aliases = [] }: Named): boolean {
  return kind === "service" &&
    [name, ...aliases].includes(unitName(findServiceTraits(check)!.name));
}
