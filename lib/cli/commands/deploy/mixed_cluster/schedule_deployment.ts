/**
 * Deploys one schedule: first to a canary, then to the other members in stages. The deployment can be
 * rolled back, even after it has finished. A new definition is stored as a stage in the schedule's entry
 * (`lib/schedules/versions.ts`), so that an interrupted deployment can be continued. If the definition is
 * unchanged, the schedule is only run on the members that have drifted.
 * @module
 */
import { formatDuration } from "../../../../base/duration.ts";
import { supports } from "../../../../base/features.ts";
import type { MemberReceipt } from "../../../../api/message_parts.ts";
import { resolveRollout, sizeOfStage } from "../../../../model/stage_sizes.ts";
import { findVersion, type NamedVersion } from "../../../../model/secret_versions.ts";
import { diffDefinitions } from "../../../../schedules/difference.ts";
import { type DefinitionVersions, withoutStage } from "../../../../schedules/versions.ts";
import { runsAtOnce } from "../../../../schedules/timing.ts";
import { sortNames } from "../../../../status/name_list.ts";
import { isUp } from "../../../../status/read_model.ts";
import type { DeployedScheduleRecord } from "../../../../status/records/plan_records.ts";
import type { StageFailureRecord } from "../../../../status/records/schedule_records.ts";
import { CANARY_WATCH_MS, DEPLOY_STAGES } from "../../../definitions/deploy.ts";
import type { Signer } from "../../../signed_submission.ts";
import type { CommandContext } from "../../context.ts";
import { apiOf } from "../../daemon_replies.ts";
import { awaitCopies } from "../../schedules/content_copies.ts";
import {
  type Plan,
  readStored,
  warnOfForeignVersion,
  writePlan,
} from "../../schedules/schedule_plan.ts";
import { failuresBefore, listRefusals, withStage } from "../../schedules/schedule_rollout.ts";
import { type AddedFile, findAddedFiles, type MemberGroup } from "./added_files.ts";
import { Backups } from "./backups.ts";
import { findOldFailures, orderMembers } from "../canary.ts";
import { listLastingChanges } from "./lasting_changes.ts";
import { awaitConfirmed, type AwaitedVersion, requestRun } from "./member_results.ts";
import { listNames } from "../plan_output.ts";
import type { SchedulePreview } from "../preview.ts";
import { groupByOldVersion, planRollbackStage, type RollbackStage } from "./rollback_stage.ts";
import { hasRestartAction, listRestarted } from "../../../../checks/repairs/restarts.ts";
import { isChange, isSilenced } from "../steps.ts";
import { watchMembers } from "./watch.ts";
import { printProgress } from "../deploy_output.ts";
import { hasNewDefinition, withPlaceholders, withStagedMark } from "../planned_versions.ts";
import { Overtaken } from "../session.ts";
import { writeVersions } from "../../schedules/schedule_entry.ts";

/** The deployment of one schedule. */
export class ScheduleDeployment {
  readonly preview: SchedulePreview;
  /** The plan, including the placeholder checks of `moved_files.ts`. */
  readonly #plan: Plan;
  /** The versions without the placeholders. */
  readonly #finalVersions: Plan["next"];
  readonly #context: CommandContext;
  readonly #signer: Signer | undefined;
  readonly #startMs: number;
  /** The entry as this deployment has last seen or written it. */
  #current: Plan["current"];
  /** The members that were given the change, in that order. */
  readonly #reached: string[] = [];
  readonly #leftOut: Set<string>;
  /** By member: the checks that failed in its last run of the old version. */
  #failedBefore: ReadonlyMap<string, ReadonlySet<string>> = new Map();
  /** By member: the unchanged checks that would fail without this change too. */
  #excused: ReadonlyMap<string, ReadonlySet<string>> = new Map();
  readonly #addedFiles: AddedFile[] = [];
  readonly #backups: Backups;
  #result: Omit<DeployedScheduleRecord, "schedule" | "version" | "reached" | "left_out"> = {
    result: "skipped",
    failures: [],
  };

  constructor(preview: SchedulePreview, signer: Signer | undefined) {
    const plan = preview.steps.some(isChange) ? withStagedMark(preview.plan) : preview.plan;
    this.#finalVersions = plan.next;
    this.#plan = withPlaceholders(plan, preview);
    this.preview = { ...preview, plan: this.#plan };
    this.#context = preview.plan.context;
    this.#signer = signer;
    this.#backups = new Backups(this.preview, signer);
    this.#current = preview.plan.current;
    this.#startMs = this.#context.clock.wallMs();
    this.#leftOut = new Set([...preview.unreached, ...preview.silenced]);
  }

  /** What it has done so far. */
  get record(): DeployedScheduleRecord {
    const { result, ...rest } = this.#result;
    return {
      schedule: this.#plan.name,
      result,
      ...this.hasWritten && { version: this.#current.entry!.counter },
      reached: this.#reached,
      left_out: sortNames(this.#leftOut),
      ...this.preview.state && { state: this.preview.state },
      ...rest,
    };
  }

  /** The hash of the entry as it has last seen or written it. */
  get entryHash(): string | undefined {
    return this.#current.entry?.hash;
  }

  /** Whether it has changed the entry of the schedule. */
  get hasWritten(): boolean {
    return this.entryHash !== this.#plan.current.entry?.hash;
  }

  /**
   * Deploys the schedule, up to its first failure. The result stays `skipped` if no member could try a new
   * definition; with `isForced`, that is stored untried. Rejects with `Overtaken`.
   */
  async run({ isForced }: { readonly isForced: boolean }): Promise<void> {
    const { preview } = this;
    const { plan } = preview;
    const isNew = hasNewDefinition(plan);
    const mayRun = runsAtOnce(preview.draft) && preview.targeted.length > 0;
    const isTried = mayRun && preview.state === undefined;
    const drifted = new Set(preview.steps.filter(isChange).map(({ node }) => node));
    const isUnchanged = plan.change.change === "unchanged";
    if (isTried && (!isUnchanged || drifted.size > 0)) {
      this.#failedBefore = await failuresBefore(plan);
      this.#excused = findOldFailures(preview, this.#failedBefore);
    }
    let failures: StageFailureRecord[] = [];
    if (isNew && isTried) {
      const asked = { present: plan.versions.present, nodes: [...preview.results.keys()] };
      for (const group of groupByOldVersion(preview, asked)) {
        this.#addedFiles.push(...await findAddedFiles(this.#context, preview, group, this.#signer));
      }
      await this.#backups.resume();
      warnOfForeignVersion(plan, this.#signer);
      failures = await this.#runStages(this.#chooseOrder());
    }
    if (failures.length > 0) return void (this.#result = { result: "failed", failures });
    if (isNew && mayRun && this.#reached.length === 0 && !isForced) return;
    failures = await this.#finish();
    if (failures.length === 0 && isTried && plan.next.present) {
      failures = this.hasWritten
        ? await awaitConfirmed(
          this.#context,
          this.#awaited(this.#chooseOrder(), { isStaged: false }),
          this.#signer,
        )
        : await this.#runStages(this.#chooseOrder().filter((node) => drifted.has(node)));
    }
    const isIdle = isUnchanged && this.#reached.length === 0;
    const done = plan.next.present ? isIdle ? "unchanged" : "deployed" : "removed";
    this.#result = { result: failures.length > 0 ? "failed" : done, failures };
  }

  /**
   * Removes the placeholders, once the later schedules are deployed. This changes no host, so it has no
   * stages.
   */
  async dropPlaceholders(): Promise<void> {
    if (this.preview.placeholders.length > 0) {
      await this.#write(this.#finalVersions);
    }
  }

  /** Deletes the backups. Call it after the rollback, or when it is certain that there will be none. */
  async discardBackups(): Promise<void> {
    // If the rollback failed on a member, the operator needs the backups.
    if (!this.#result.rollback_failures?.length) await this.#backups.discard();
  }

  /**
   * Restores the old definition, or removes a new schedule, and waits until the members have recovered.
   * The members then use the `current` versions of these secrets, even if an interrupted deployment has
   * given them staged versions.
   */
  async rollBack(current: readonly NamedVersion[]): Promise<void> {
    const { name, versions: { present: old, stage } } = this.#plan;
    const secrets = old?.secrets?.map(({ name, version }) => (
      { name, version: Math.min(version, findVersion(current, name) ?? version) }
    ));
    const present = old && { ...old, ...secrets && { secrets } };
    const context = this.#context;
    const nodes = [...new Set([...this.#reached, ...stage?.nodes ?? []])];
    const awaitBack = (parts: Pick<AwaitedVersion, "definition" | "isStaged" | "nodes">) =>
      awaitConfirmed(context, {
        ...this.#awaited(parts.nodes, parts),
        ...parts,
        changing: parts.nodes,
        awaitsAll: true,
        isKnownFailure: (node, check) =>
          [this.#failedBefore, this.#excused].some((known) => known.get(node)?.has(check)),
      }, this.#signer);
    printProgress(context, `rolling back schedule ${name}`);
    const failures: StageFailureRecord[] = [];
    const stages = new Map<string, RollbackStage>();
    const backups = this.#backups.all;
    const groups = groupByOldVersion(this.preview, { present, nodes });
    for (const group of await this.#separateOlder(groups)) {
      const first = planRollbackStage(this.preview, group, { files: this.#addedFiles, backups });
      if (first === undefined) continue;
      const staged = { definition: first.definition, nodes: group.nodes };
      await this.#write(withStage(this.#plan, staged));
      const found = await awaitBack({ ...staged, isStaged: true });
      failures.push(...found);
      for (const node of group.nodes) stages.set(node, first);
      const done = {
        restored: first.restored.map(({ restoring }) => restoring),
        removed: first.removed.map(({ absence }) => absence),
      };
      for (const [verb, checks] of Object.entries(done)) {
        const paths = [...new Set(checks.map(({ fields }) => fields.path))].join(", ");
        if (found.length === 0 && paths !== "") printProgress(context, `  ${verb} ${paths}`);
      }
    }
    await this.#write(withoutStage({ ...this.#plan.versions, present }));
    if (present && runsAtOnce(present) && failures.length === 0) {
      const { members } = await apiOf(context).status();
      // A member that only the failed version targets has nothing to run.
      const running = members.filter(({ schedules }) => schedules.includes(name));
      const back = nodes.filter((node) => running.some((it) => it.name === node));
      failures.push(...await awaitBack({ definition: present, isStaged: false, nodes: back }));
    }
    this.#result = {
      ...this.#result,
      result: "rolled_back",
      rollback_failures: failures,
      not_rolled_back: await listLastingChanges(this.preview, {
        nodes: this.#reached,
        sinceMs: this.#startMs,
        stages,
        backups,
        signer: this.#signer,
      }),
    };
  }

  /** Moves members without the feature `file_backups` into separate groups: they cannot restore a backup. */
  async #separateOlder(groups: MemberGroup[]): Promise<MemberGroup[]> {
    if (this.#backups.all.every(({ holders }) => holders.size === 0)) return groups;
    const members = await apiOf(this.#context).members();
    const isOlder = (node: string) =>
      members.some((member) => member.name === node && !supports(member, "file_backups"));
    return groups.flatMap((group) =>
      Array.from(Map.groupBy(group.nodes, isOlder).values(), (nodes) => ({ ...group, nodes }))
    );
  }

  #chooseOrder(): string[] {
    return orderMembers(this.preview, this.#excused).filter((node) => !this.#leftOut.has(node));
  }

  async #runStages(order: readonly string[]): Promise<StageFailureRecord[]> {
    const context = this.#context;
    const { name, versions: { stage }, next } = this.#plan;
    const isStaged = hasNewDefinition(this.#plan);
    const rollout = resolveRollout(context.settings.rollout ?? DEPLOY_STAGES, order.length);
    // The members of an interrupted roll-out keep the version, and are judged again as the first stage.
    const isResumed = isStaged && stage && !diffDefinitions(stage.definition, next.present!).length;
    const nodes = new Set(isResumed ? stage.nodes : []);
    let queue = order;
    for (let number = 1; (queue = await this.#dropAbsent(queue)).length > 0;) {
      const resumed = queue.filter((node) => nodes.has(node));
      const added = resumed.length > 0 ? resumed : queue.slice(0, sizeOfStage(rollout, number));
      queue = queue.filter((node) => !added.includes(node));
      for (const node of added) nodes.add(node);
      const title = number === 1 && added.length === 1 ? "canary" : `stage ${number}`;
      printProgress(context, `${title} of ${name}: ${listNames(added, context)}`);
      if (isStaged) await this.#backups.save(added);
      const receipts = isStaged
        ? await this.#write(
          withStage(this.#plan, { definition: next.present!, nodes: [...nodes] }),
        )
        : [];
      for (const { node, state } of receipts) {
        if (state === "unreached" && added.includes(node)) this.#leftOut.add(node);
      }
      const changing = added.filter((node) => !this.#leftOut.has(node));
      this.#reached.push(...changing);
      const refusals = listRefusals(receipts);
      if (refusals.length > 0) return refusals;
      if (changing.length === 0) continue;
      const awaited = {
        ...this.#awaited(isStaged ? this.#reached : changing, { isStaged }),
        changing,
      };
      const notBeforeMs = isStaged
        ? new Map()
        : await requestRun(context, awaited, { repairs: true, signer: this.#signer });
      const failures = await awaitConfirmed(context, { ...awaited, notBeforeMs }, this.#signer);
      if (failures.length > 0) return failures;
      const isWatched = number++ === 1 ||
        queue.length > 0 && context.settings.watchMs !== undefined;
      const late = isWatched ? await this.#watch({ ...awaited, nodes: changing }) : [];
      if (late.length > 0) return late;
    }
    return [];
  }

  /**
   * Skips the members that have gone down or were silenced since the plan, or that are too old for stages.
   */
  async #dropAbsent(queue: readonly string[]): Promise<string[]> {
    if (queue.length === 0) return [];
    const { members, silences = [] } = await apiOf(this.#context).status();
    const able = new Set(
      members.filter((member) =>
        isUp(member) && supports(member, "schedule_stages") &&
        !isSilenced(silences, { node: member.name, schedule: this.#plan.name })
      ).map(({ name }) => name),
    );
    for (const node of queue) if (!able.has(node)) this.#leftOut.add(node);
    return queue.filter((node) => able.has(node));
  }

  #watch(awaited: AwaitedVersion): Promise<StageFailureRecord[]> | [] {
    const context = this.#context;
    const { checks } = awaited.definition;
    const { versions: { stage }, change: { differences = [] } } = this.#plan;
    const names = new Set([
      ...this.preview.steps.filter((step) => isChange(step) && awaited.nodes.includes(step.node)),
      // An interrupted roll-out may have changed these members already.
      ...awaited.nodes.some((node) => stage?.nodes.includes(node)) ? differences : [],
    ].map(({ check }) => check));
    const changed = checks.filter(({ name }) => names.has(name));
    const services = [...new Set(changed.flatMap((check) => listRestarted(checks, check)))];
    const hasRestarted = services.length > 0 || changed.some(hasRestartAction);
    const { watchMs: durationMs = hasRestarted ? CANARY_WATCH_MS : 0 } = context.settings;
    if (durationMs === 0) return [];
    const members = listNames(awaited.nodes, context);
    printProgress(context, `  watching ${members} for ${formatDuration(durationMs)}`);
    return watchMembers(context, awaited, { durationMs, services, signer: this.#signer });
  }

  /** Gives the definition to all members. Resolves with their refusals. */
  async #finish(): Promise<StageFailureRecord[]> {
    const current = await this.#requireOwnEntry();
    const plan = { ...this.#plan, current, isLeftBehindShown: true };
    const change = await writePlan(plan, this.#signer);
    this.#current = (await readStored(this.#context, plan.name)).current;
    if (this.hasWritten) await awaitCopies(plan, change);
    return listRefusals(change.receipts ?? []);
  }

  async #write(versions: DefinitionVersions): Promise<readonly MemberReceipt[]> {
    const current = await this.#requireOwnEntry();
    const stored = { name: this.#plan.name, current };
    const { entry, receipts } = await writeVersions(this.#context, stored, versions, this.#signer);
    this.#current = { ...current, entry };
    return receipts;
  }

  async #requireOwnEntry(): Promise<Plan["current"]> {
    const { name } = this.#plan;
    const { current } = await readStored(this.#context, name);
    if (current.entry?.hash === this.#current.entry?.hash) return current;
    throw new Overtaken(name);
  }

  #awaited(nodes: readonly string[], { isStaged }: { readonly isStaged: boolean }): AwaitedVersion {
    return {
      name: this.#plan.name,
      definition: this.#plan.next.present!,
      version: this.#current.entry!,
      isStaged,
      nodes,
      changing: [],
      members: this.preview.targeted,
      isKnownFailure: (node, check) => this.#excused.get(node)?.has(check) === true,
    };
  }
}
