/**
 * Finds what the checks of a member say of a workload.
 * @module
 */
import { resolve } from "@std/path";
import { unitName } from "../../../../checks/probes/service_managers.ts";
import type { Workload } from "../../../../checks/probes/workloads/workload.ts";
import { findServiceTraits, listStartedServices } from "../../../../checks/repairs/restarts.ts";
import type { Check } from "../../../../model/check.ts";
import type { Schedule } from "../../../schedules/catalog.ts";
import type { DeploymentHost } from "../host.ts";
import type { WorkloadRole } from "../../../../checks/probes/workloads/verdict.ts";

/** Returns the function that gives the roles for a schedule whose `repaired` checks have been changed. */
export function readRoles(
  { catalog, schedules, fillPlain }: DeploymentHost,
  { definition: { checks } }: Schedule,
  repaired: ReadonlySet<string>,
): (workload: Workload) => WorkloadRole {
  const listServices = (some: readonly Check[]) => fillPlain(some.filter(findServiceTraits));
  const own = listServices(checks);
  const all = catalog.all()
    .flatMap(({ name }) => listServices(schedules.findActive(name)?.definition.checks ?? []));
  const changed = new Set(listStartedServices(checks, repaired).map(({ name }) => name));
  return (workload) => {
    const naming = own.filter((check) => isAbout(check, workload)).map(({ name }) => name);
    const about = all.filter((check) => isAbout(check, workload));
    return {
      check: naming.find((name) => changed.has(name)) ?? naming[0],
      // The change of a project leaves some of its containers alone.
      isChanged: workload.kind === "service" && naming.some((name) => changed.has(name)),
      allowsRestarts: about.some((check) => allowsRestarts(check, workload)),
      mustStop: about.some((check) => !findServiceTraits(check)!.mayRun),
    };
  };
}

function isAbout(check: Check, { kind, name, aliases = [], compose }: Workload): boolean {
  const { name: unit, project } = findServiceTraits(check)!;
  if (project === undefined) {
    return kind === "service" && [name, ...aliases].includes(unitName(unit));
  }
  return compose !== undefined && compose.files.includes(resolve("/", project.paths[0]!)) &&
    (project.name ?? compose.project) === compose.project;
}

/** Whether a check of a service or a project says that its workload exits by design. */
export function allowsRestarts(check: Check, { compose }: Workload): boolean {
  const { allowsRestarts, project } = findServiceTraits(check)!;
  return project ? project.restarting.includes(compose!.service) : allowsRestarts;
}
