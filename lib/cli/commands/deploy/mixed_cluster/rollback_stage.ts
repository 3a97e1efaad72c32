/**
 * Builds the first stage of a rollback. It is the old version, plus checks that restore the backups and
 * remove the added files, plus the restarts that only the failed version has. A service therefore loads
 * its whole old configuration in one change.
 * @module
 */
import { markFollowed } from "../../../../language/files/followed.ts";
import { NO_COMMAND } from "../../../../checks/repairs/repair.ts";
import {
  findChangeGroups,
  findGroupCycle,
  listPatterns,
  type Verb,
  VERBS,
} from "../../../../model/change_groups.ts";
import type { Check } from "../../../../model/check.ts";
import type { Definition } from "../../../../schedules/definition.ts";
import type { AddedFile, MemberGroup } from "./added_files.ts";
import { type Backup, onlyOn, withState } from "./backups.ts";
import type { SchedulePreview } from "../preview.ts";
import { listManagers } from "./reverting_checks.ts";
import { hasRestartAction } from "../../../../checks/repairs/restarts.ts";

/** The first step of a group's rollback. */
export interface RollbackStage {
  readonly definition: Definition;
  readonly removed: readonly AddedFile[];
  readonly restored: readonly Restoration[];
}

/** A backup that a rollback restores. */
interface Restoration extends Pick<Backup, "owners" | "holders"> {
  readonly restoring: Check;
}

/** A service that restarts or reloads after a check. */
interface Subscription {
  readonly service: Check;
  readonly verb: Verb;
}

/** Divides members into those that the old version targets, and the others. No group is empty. */
export function groupByOldVersion(
  { targetedBefore }: SchedulePreview,
  { present, nodes }: MemberGroup,
): MemberGroup[] {
  return [
    { present, nodes: nodes.filter((node) => targetedBefore.has(node)) },
    { present: undefined, nodes: nodes.filter((node) => !targetedBefore.has(node)) },
  ].filter((group) => group.nodes.length > 0);
}

/**
 * Plans the first stage of a rollback; undefined if the old version alone reverts everything. A service
 * that was not running before is not restarted, and its files stay, as in any failed change.
 */
export function planRollbackStage(
  { plan: { next }, results }: SchedulePreview,
  { present, nodes }: MemberGroup,
  { files, backups }: { readonly files: readonly AddedFile[]; readonly backups: readonly Backup[] },
): RollbackStage | undefined {
  const failed = next.present!;
  const old = present?.checks ?? [];
  const hasRun = ({ service: { name } }: Subscription, node: string) =>
    old.some((check) => check.name === name) ||
    results.get(node)?.get(name)?.outcome.status !== "fail";
  let checks = old;
  const restored: Restoration[] = [];
  for (const { owners, saving, holders: all } of backups) {
    const managers = listManagers(old, owners[0]!);
    const subscriptions = [
      ...owners.flatMap((owner) => listSubscriptions(failed.checks, owner)),
      ...managers.flatMap((manager) => listSubscriptions(old, manager)),
    ];
    const holders = nodes.filter((node) =>
      all.has(node) && subscriptions.every((each) => hasRun(each, node))
    );
    if (holders.length === 0) continue;
    const restoring = withRestartAction(onlyOn(withState(saving, "restored"), holders), [
      ...managers,
      ...owners,
    ]);
    restored.push({ owners, holders: new Set(holders), restoring });
    checks = [...checks, { ...restoring, ...subscriptions.length > 0 && { isFollowed: true } }];
    for (const each of subscriptions) checks = subscribe(checks, each, restoring.name);
  }
  const isRestored = (node: string, { fields }: Check) =>
    restored.some(({ holders, restoring }) =>
      holders.has(node) && restoring.fields.path === fields.path
    );
  const removed: AddedFile[] = [];
  for (const file of files) {
    const { owner, absence } = file;
    const subscriptions = listSubscriptions(failed.checks, owner);
    const lacking = nodes.filter((node) =>
      file.lacking.has(node) && !isRestored(node, absence) &&
      subscriptions.every((each) => hasRun(each, node))
    );
    if (lacking.length === 0) continue;
    removed.push({ ...file, lacking: new Set(lacking) });
    checks = [...checks, {
      ...absence,
      fields: { ...absence.fields, repair: true },
      action: NO_COMMAND,
      recheckMs: owner.recheckMs ?? 0,
      onlyIf: { type: "target", target: { nodes: lacking } },
      isFollowed: true,
    }];
    for (const each of subscriptions) checks = subscribe(checks, each, absence.name);
  }
  for (const owner of failed.checks.filter(({ isFollowed }) => isFollowed)) {
    for (const missed of listMissedRestarts(owner, { failed: failed.checks, old: checks })) {
      if (!nodes.every((node) => hasRun(missed, node))) continue;
      const extended = markFollowed(subscribe(checks, missed, missed.restorer.name));
      const isEffective = isSubscribed(extended, missed.restorer, missed);
      if (isEffective && findGroupCycle(extended) === undefined) checks = extended;
    }
  }
  if (checks === old) return undefined;
  return { definition: { ...present ?? failed, checks }, removed, restored };
}

/** Gives `check` the action of the first check in `others` whose action restarts or reloads a service. */
function withRestartAction(check: Check, others: readonly Check[]): Check {
  const found = others.find(hasRestartAction);
  if (found === undefined) return check;
  const { action, actionUser, actionTimeoutMs, templates = [] } = found;
  return {
    ...check,
    action: action!,
    actionTimeoutMs,
    ...actionUser && { actionUser },
    ...templates.includes("action") && { templates: [...check.templates ?? [], "action"] },
  };
}

/**
 * The services that have loaded the file of `owner`, but would not reload it when `old` restores the file.
 */
export function listMissedRestarts(
  owner: Check,
  { failed, old }: { readonly failed: readonly Check[]; readonly old: readonly Check[] },
): (Subscription & { readonly restorer: Check })[] {
  const restorers = listManagers(old, owner);
  return listSubscriptions(failed, owner)
    .filter((each) => !restorers.some((it) => hasRestartAction(it) || isSubscribed(old, it, each)))
    .flatMap((each) => restorers.map((restorer) => ({ ...each, restorer })));
}

function listSubscriptions(checks: readonly Check[], { name }: Check): Subscription[] {
  return findChangeGroups(checks).flatMap(({ services }) => [...services])
    .flatMap(([service, verbs]) => {
      const verb = verbs.get(name);
      return verb ? [{ service: checks.find((each) => each.name === service)!, verb }] : [];
    });
}

/** Whether the service subscribes to `check`. A subscription for a restart also covers a reload. */
function isSubscribed(checks: readonly Check[], check: Check, wanted: Subscription): boolean {
  return listSubscriptions(checks, check).some(({ service, verb }) =>
    service.fields.name === wanted.service.fields.name && [wanted.verb, "restart"].includes(verb)
  );
}

/** Returns `checks`, with the service of the failed version also subscribed to the check `name`. */
function subscribe(
  checks: readonly Check[],
  { service: failed, verb }: Subscription,
  name: string,
): Check[] {
  const known = checks.find((check) => check.name === failed.name);
  const service = known?.type === failed.type && known.action !== undefined
    ? known
    : withoutOrder(failed);
  const fields = { ...service.fields, [`${verb}_after`]: [...listPatterns(service, verb), name] };
  const subscribed = { ...service, fields };
  return known ? checks.with(checks.indexOf(known), subscribed) : [...checks, subscribed];
}

/** The check of a service, without its dependencies on and subscriptions to other checks. */
function withoutOrder({ dependsOn: _d, after: _a, fields, ...check }: Check): Check {
  const ties = VERBS.map((verb) => `${verb}_after`);
  const own = Object.entries(fields).filter(([field]) => !ties.includes(field));
  return { ...check, fields: Object.fromEntries(own) };
}
