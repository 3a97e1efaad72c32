/**
 * Which services a repair starts, restarts or reloads.
 * @module
 */
import { findChangeGroups } from "../../model/change_groups.ts";
import type { Check } from "../../model/check.ts";
import { unitName } from "../probes/service_managers.ts";
import { checkType } from "../registry.ts";
import type { ServiceTraits } from "./repair.ts";
import { followingAction } from "./traits.ts";

/** The service that a check is about, with or without a repair. */
export function findServiceTraits({ type, fields }: Check): ServiceTraits | undefined {
  return checkType(type)?.repair?.service?.(fields);
}

/** The name by which the record of a change knows the service of a check. */
export function findUnit(check: Check): string | undefined {
  const service = findServiceTraits(check);
  return service && (service.project ? service.name : unitName(service.name));
}

/** The checks of the services that start, restart or reload when a check is repaired. */
export function listRestarted(checks: readonly Check[], { name }: Pick<Check, "name">): Check[] {
  const services = findChangeGroups(checks).flatMap((group) => [...group.services])
    .filter(([, verbs]) => verbs.has(name)).map(([service]) => service);
  return checks.filter((each) =>
    services.includes(each.name) || (each.name === name && wantsRunningService(each))
  );
}

/** The checks of the services that some repairs have started, restarted or reloaded. */
export function listStartedServices(
  checks: readonly Check[],
  repaired: ReadonlySet<string>,
): Check[] {
  const changed = checks.filter(({ name }) => repaired.has(name));
  const causes = changed.filter((check) => check.isFollowed || wantsRunningService(check));
  return [...new Set(causes.flatMap((check) => listRestarted(checks, check)))];
}

/** Whether a check demands that a service runs. */
export function wantsRunningService(check: Check): boolean {
  return findServiceTraits(check)?.mustRun === true;
}

/** Whether the shell action of a check appears to restart or reload something. */
export function hasRestartAction(check: Check): boolean {
  return /\b(?:restart|reload)\b/.test(followingAction(check) ?? "");
}
