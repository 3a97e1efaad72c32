/**
 * Finds roles in which changing a file can take a service down. There are two such layouts:
 * - Several files each restart the service in their own action.
 * - The check of the service depends on a file that restarts it, and is skipped while that file differs.
 *
 * It also finds the action of a file that would kill itself by restarting the daemon.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import { findChangeGroups, findWaiting } from "../../../model/change_groups.ts";
import type { Check } from "../../../model/check.ts";
import {
  findManagedPath,
  followingAction,
  hasSecretCommand,
  isDetached,
} from "../../repairs/traits.ts";

const VERB = "(?<verb>(?:try-|force-)?(?:restart|reload)(?:-or-(?:try-)?restart)?)";
const UNIT = String.raw`["']?(?<unit>\w[\w@.:-]*)`;
const FLAGS = String.raw`(?:\s+-[\w=-]+)*\s+`;
const RESTARTS = [
  new RegExp(String.raw`\bsystemctl${FLAGS}${VERB}${FLAGS}${UNIT}`, "g"),
  new RegExp(String.raw`(?:\b(?:service|invoke-rc\.d)\s+|/init\.d/)${UNIT}["']?\s+${VERB}`, "g"),
];
const DAEMON_UNIT = "gossipcheck";
const PLAIN_NAME = /^[A-Za-z_][\w.-]*$/;
/** Maximum number of checks that a warning lists. */
const NAMED_CHECKS_MAX = 20;

/** A warning about the action of a check. */
export interface LayoutWarning {
  readonly check: string;
  readonly message: string;
}

/** A file whose action restarts or reloads a service. */
interface Restart {
  readonly check: Check;
  readonly unit: string;
  readonly isReload: boolean;
}

/**
 * Returns one warning for each service at risk. The warning includes the line that the user should write
 * instead.
 */
export function findRiskyLayouts(checks: readonly Check[]): LayoutWarning[] {
  const restarts = checks.flatMap(listRestarts);
  return [...warnOfServices(restarts, checks), ...restarts.flatMap(warnOfOwnRestart)];
}

/** The action of a file outlasts the daemon, unless it uses a secret. */
function warnOfOwnRestart({ check, unit, isReload }: Restart): LayoutWarning[] {
  if (unit !== DAEMON_UNIT || isReload || isDetached(check) || !hasSecretCommand(check)) return [];
  const message = "restarts the daemon, but is not detached because it uses a secret, so it " +
    'would be killed and run again: add "detach: true"';
  return [{ check: check.name, message }];
}

function warnOfServices(restarts: readonly Restart[], checks: readonly Check[]): LayoutWarning[] {
  return [...Map.groupBy(restarts, ({ unit }) => unit)].flatMap(([unit, same]) => {
    const files = [...new Set(same.map(({ check }) => check))];
    const services = checks.filter(({ type, fields, skip }) =>
      type === "service" && !skip && plainUnit(String(fields.name)) === unit
    );
    const subscribes = (service: Check, { name }: Check) =>
      findChangeGroups(checks).some((group) => group.services.get(service.name)?.has(name));
    const subscribed = files.find((file) => services.some((service) => subscribes(service, file)));
    if (subscribed !== undefined) {
      const message =
        `makes ${quote(unit)} read this file before "validate" has accepted it, and ` +
        "the service already subscribes to the file: remove this action";
      return { check: subscribed.name, message };
    }
    const dependents = findWaiting(checks, files.map(({ name }) => name), { inGroups: false });
    const skipped = services.find(({ name }) => dependents.has(name));
    const isShared = files.some((one) => files.some((other) => runTogether(one, other)));
    if (!isShared && skipped === undefined) return [];
    const verb = same.every(({ isReload }) => isReload) ? "reload" : "restart";
    const names = files.slice(0, NAMED_CHECKS_MAX).map(({ name }) => asYaml(name));
    const line = `${verb}_after: [${names.join(", ")}${
      files.length > NAMED_CHECKS_MAX ? ", …" : ""
    }]`;
    const risk = isShared
      ? `${verb}s ${
        quote(unit)
      }; ${files.length} files do so, each while the others may still be old`
      : `${verb}s ${quote(unit)}, whose check is skipped while this file differs, even if the ` +
        "service is down";
    const service = skipped ?? services[0];
    const remedy = service
      ? `give check ${quote(service.name)} ${
        service.fields.repair ? "" : '"repair: true" and '
      }"${line}"`
      : `add "${asYaml(`${unit}_runs`)}: { type: service, name: ${unit}, running: true, ` +
        `repair: true, ${line} }"`;
    const what = files.length > 1 ? "these actions" : "this action";
    return { check: files[0]!.name, message: `${risk}: remove ${what}, and ${remedy}` };
  });
}

function listRestarts(check: Check): Restart[] {
  const action = followingAction(check);
  if (action === undefined || check.skip || findManagedPath(check) === undefined) return [];
  return RESTARTS.flatMap((pattern) => [...action.matchAll(pattern)]).map(({ groups }) => (
    { check, unit: plainUnit(groups!.unit!), isReload: groups!.verb!.includes("reload") }
  ));
}

/** Whether two checks can run on the same member. Checks with different `only_if` are assumed not to. */
function runTogether(one: Check, other: Check): boolean {
  if (one === other) return false;
  return !one.onlyIf || !other.onlyIf ||
    JSON.stringify(one.onlyIf) === JSON.stringify(other.onlyIf);
}

function plainUnit(name: string): string {
  return name.replace(/\.service$/, "");
}

function asYaml(name: string): string {
  return PLAIN_NAME.test(name) ? name : `'${name.replaceAll("'", "''")}'`;
}
