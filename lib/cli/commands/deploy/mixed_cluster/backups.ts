/**
 * Backs up the files that a new version starts to manage, edits or purges. The old version has no check
 * that would restore these files, so a rollback restores them from the backups on the members.
 * @module
 */
import { supports } from "../../../../base/features.ts";
import { RECHECK_DEFAULT_MS } from "../../../../base/limits.ts";
import { sha256Of } from "../../../../checks/probes/command_input.ts";
import { NO_COMMAND } from "../../../../checks/repairs/repair.ts";
import { findManagedPath } from "../../../../checks/repairs/traits.ts";
import { type Check, type CheckResult, isSettled } from "../../../../model/check.ts";
import { joinEntryPath } from "../../../../model/content.ts";
import { BATCH_LABEL } from "../../../../status/node_results.ts";
import type { Signer } from "../../../signed_submission.ts";
import { apiOf } from "../../daemon_replies.ts";
import { findPresentNumber } from "../../schedules/schedule_plan.ts";
import { FOLDER_FILES_MAX, listAddedEntries } from "./added_files.ts";
import { dryRunOn, runOn } from "../ask_members.ts";
import type { SchedulePreview } from "../preview.ts";
import { listManagers, reverts, revertsContent } from "./reverting_checks.ts";

const COPY_TIMEOUT_MS = 120_000;
const CLEARING = "discard the backups";

/** The backup of a path. */
export interface Backup {
  /** The checks that change the path. */
  readonly owners: Check[];
  /** The check whose repair makes the backup. */
  readonly saving: Check;
  /** The members that have it. */
  readonly holders: Set<string>;
  /** By member: why it could not be made. */
  readonly problems: Map<string, string>;
}

/** Turns the check that makes a backup into one that restores or discards it. */
export function withState(saving: Check, state: "restored" | "discarded"): Check {
  return { ...saving, fields: { ...saving.fields, state } };
}

/** The backups of the deployment of one schedule. The methods raise as `follow` does. */
export class Backups {
  readonly #preview: SchedulePreview;
  readonly #signer: Signer | undefined;
  /** By the id of the backup. */
  readonly #all = new Map<string, Backup>();
  /** The members that may have backups, which must be discarded in the end. */
  readonly #asked = new Set<string>();

  constructor(preview: SchedulePreview, signer: Signer | undefined) {
    this.#preview = preview;
    this.#signer = signer;
  }

  /** The backups that were made or attempted so far. */
  get all(): Backup[] {
    return [...this.#all.values()];
  }

  /** Finds the backups that an interrupted deployment has made. To be called before the first stage. */
  async resume(): Promise<void> {
    const { context, versions: { stage } } = this.#preview.plan;
    const wanted = await this.#listWanted(stage?.nodes ?? [], () => true);
    const nodes = [...new Set(wanted.values().flatMap((each) => each))];
    const checks = Array.from(wanted.keys(), ({ saving }) => withState(saving, "discarded"));
    const answers = await dryRunOn(context, { checks, nodes, signer: this.#signer });
    for (const [node, results] of answers) {
      this.#asked.add(node);
      for (const { saving, holders } of wanted.keys()) {
        if (results.get(saving.name)?.outcome.status === "fail") holders.add(node);
      }
    }
  }

  /**
   * Makes the backups. Call it before the members get the new version. A failed backup does not stop
   * `deploy`.
   */
  async save(members: readonly string[]): Promise<void> {
    const { plan: { context, versions: { stage } }, steps } = this.#preview;
    const isResumed = (node: string) => stage?.nodes.includes(node) === true;
    const wanted = await this.#listWanted(
      members,
      (node, check) =>
        steps.some((step) => step.node === node && step.check === check.name) &&
        // The interrupted roll-out has already changed the file, so a backup would not have the old content.
        !(isResumed(node) && listManagers(stage!.definition.checks, check).length > 0),
    );
    const nodes = [...new Set(wanted.values().flatMap((each) => each))];
    if (nodes.length === 0) return;
    for (const node of nodes) this.#asked.add(node);
    const fresh = nodes.filter((node) => !isResumed(node));
    const clearing = fresh.length > 0 ? [onlyOn(this.#makeClearing(), fresh)] : [];
    const after = clearing.map(({ name }) => name);
    const savings = Array.from(wanted, ([{ saving }, own]) => onlyOn({ ...saving, after }, own));
    const order = { checks: [...clearing, ...savings], nodes, signer: this.#signer };
    const answers = await runOn(context, order);
    for (const [{ saving, holders, problems }, own] of wanted) {
      for (const node of own) {
        const results = answers.get(node);
        const result = results?.get(saving.name) ?? results?.get(BATCH_LABEL);
        if (result?.outcome.status === "repaired") holders.add(node);
        else if (!result || !isSettled(result.outcome)) problems.set(node, describeProblem(result));
      }
    }
  }

  /** Deletes the backups. Call it when no rollback is possible any more. */
  async discard(): Promise<void> {
    const { context } = this.#preview.plan;
    const nodes = [...this.#asked];
    await runOn(context, { checks: [this.#makeClearing()], nodes, signer: this.#signer });
  }

  /** The needed backups, each with the members that need it. `counts` selects the checks for each member. */
  async #listWanted(
    nodes: readonly string[],
    counts: (node: string, check: Check) => boolean,
  ): Promise<Map<Backup, string[]>> {
    const { plan: { context, versions: { present }, next }, targetedBefore } = this.#preview;
    const wanted = new Map<Backup, string[]>();
    for (const [wasTargeted, group] of Map.groupBy(nodes, (node) => targetedBefore.has(node))) {
      for (const owner of next.present!.checks) {
        const own = group.filter((node) => counts(node, owner));
        if (own.length === 0) continue;
        for (const fields of await this.#listPaths(owner, wasTargeted ? present!.checks : [])) {
          const backup = this.#find(owner, fields);
          wanted.set(backup, [...new Set([...wanted.get(backup) ?? [], ...own])]);
        }
      }
    }
    if (wanted.size === 0) return wanted;
    const able = (await apiOf(context).members()).filter((each) => supports(each, "file_backups"));
    const names = new Set(able.map(({ name }) => name));
    return new Map(
      Array.from(wanted, ([backup, own]) => [backup, own.filter((it) => names.has(it))] as const)
        .filter(([, own]) => own.length > 0),
    );
  }

  /**
   * The fields of a backup for each path that `check` changes and that the checks `old` would not restore.
   */
  async #listPaths(check: Check, old: readonly Check[]): Promise<Check["fields"][]> {
    const managed = check.skip ? undefined : findManagedPath(check);
    const { path, purge, follow, filetype, linked_to: target } = check.fields;
    if (managed === undefined || path === undefined) return [];
    const conditions = [undefined, JSON.stringify(check.onlyIf)];
    const managers = listManagers(old, check)
      .filter(({ onlyIf }) => conditions.includes(JSON.stringify(onlyIf)));
    const restorer = managers.find((each) => reverts(each, check));
    if (managed.extent === "folder") {
      if (restorer === undefined) {
        return [pick(check, ["path", "content", "exclude", "delete", "owner", "group"])];
      }
      if (restorer.fields.delete === true) return [];
      const added = await listAddedEntries(this.#preview.plan.context, restorer, check);
      return added.length > FOLDER_FILES_MAX
        ? []
        : added.map((entry) => ({ path: joinEntryPath(String(path), entry) }));
    }
    if (restorer !== undefined) return [];
    if (managed.extent === "attributes") {
      const isLink = filetype === "symlink" || target !== undefined;
      const follows = !isLink && follow !== false;
      return [{ path, attributes: true, follow: follows, ...purge && { purge } }];
    }
    return [{ path, ...managers.some((it) => revertsContent(it, check)) && { attributes: true } }];
  }

  #find(owner: Check, own: Check["fields"]): Backup {
    const { plan } = this.#preview;
    const id = makeId([findPresentNumber(plan), own]);
    const templates = owner.templates?.filter((field) => field in own) ?? [];
    const name = `backup ${this.#all.size + 1} of ${owner.name}`.slice(0, 60).toWellFormed();
    const backup: Backup = this.#all.get(id) ?? {
      owners: [],
      saving: {
        ...this.#makeCheck(name, { ...own, id, state: "saved" }),
        ...templates.length > 0 && { templates },
      },
      holders: new Set(),
      problems: new Map(),
    };
    if (!backup.owners.includes(owner)) backup.owners.push(owner);
    this.#all.set(id, backup);
    return backup;
  }

  #makeClearing(): Check {
    return this.#makeCheck(CLEARING, { state: "discarded" });
  }

  #makeCheck(name: string, fields: Check["fields"]): Check {
    return {
      name,
      type: "file_backup",
      fields: { ...fields, folder: makeId(this.#preview.plan.name), repair: true },
      action: NO_COMMAND,
      actionTimeoutMs: COPY_TIMEOUT_MS,
      timeoutMs: COPY_TIMEOUT_MS,
      recheckMs: RECHECK_DEFAULT_MS,
    };
  }
}

/** Restricts a check to these members. */
export function onlyOn(check: Check, nodes: readonly string[]): Check {
  return { ...check, onlyIf: { type: "target", target: { nodes } } };
}

function pick({ fields }: Check, names: readonly string[]): Check["fields"] {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => names.includes(name)));
}

function makeId(value: unknown): string {
  return sha256Of(JSON.stringify(value)).slice(0, 16);
}

function describeProblem(result: CheckResult | undefined): string {
  if (result === undefined) return "the member did not answer";
  const { action, outcome: { reason = "" } } = result;
  return action?.end.type === "refused" ? action.end.reason : action?.output.trim() || reason;
}
