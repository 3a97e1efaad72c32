/**
 * The watches over the services and actions of one deployment on this member, by schedule.
 * @module
 */
import { hasOwnAction } from "../../../checks/repairs/traits.ts";
import type { Check } from "../../../model/check.ts";
import type { RepairEvent } from "../../../model/views/schedule_model.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import { digestVersion } from "../../schedules/version_digest.ts";
import { findAbsenceReason } from "./absence_reasons.ts";
import { ActionWatch } from "./action_watch.ts";
import type { DeploymentHost } from "./host.ts";
import type { RecentRuns } from "./recent_runs.ts";
import { ServiceWatch } from "./service_watch.ts";

/** Holds a `ServiceWatch` for each schedule whose version has passed. */
export class DeploymentWatches {
  readonly #host: DeploymentHost;
  readonly #runs: RecentRuns;
  /** By schedule: the version that has passed, and the watch over its services. */
  readonly #passed = new Map<string, { readonly digest: string; readonly watch: ServiceWatch }>();
  /** By schedule: the version whose actions have run last, and the watch over them. */
  readonly #actions: Map<string, { readonly digest: string; readonly watch: ActionWatch }>;

  /** `continued` belongs to an interrupted deployment. Its actions do not run again, so their watches are shared. */
  constructor(host: DeploymentHost, runs: RecentRuns, continued?: DeploymentWatches) {
    this.#actions = continued ? continued.#actions : new Map();
    this.#host = host;
    this.#runs = runs;
  }

  /** The watch of a schedule; undefined until its version has passed. */
  find(name: string): ServiceWatch | undefined {
    return this.#passed.get(name)?.watch;
  }

  /** Starts the watch of a version that has passed. `services` are the checks whose services were started. */
  start(schedule: Schedule, services: readonly Check[]): void {
    const { name, definition } = schedule;
    const watch = new ServiceWatch(this.#host, schedule, services, this.#findActions(schedule));
    this.#passed.set(name, { digest: digestVersion(definition), watch });
  }

  /** Ends the watch of a schedule if it is of another version. */
  dropOutdated({ name, definition }: Schedule): void {
    if (this.#passed.get(name)?.digest !== digestVersion(definition)) this.#passed.delete(name);
  }

  /** Reads the services before the first action of a schedule. Resolves when the repair may start. */
  async beforeRepair(schedule: Schedule, check: Check): Promise<void> {
    if (!hasOwnAction(check)) return;
    const { name, definition } = schedule;
    const known = this.#findActions(schedule);
    const watch = known && !known.hasEnded
      ? known
      : new ActionWatch(this.#host.runner.services, check.name);
    this.#actions.set(name, { digest: digestVersion(definition), watch });
    // An action that is needed regularly, such as a clean-up, says nothing about the release.
    if (!this.#runs.of(name).failedAtMs.has(check.name)) watch.noteAction(check);
    await watch.before;
  }

  /** To be called for each start and end of a repair. */
  noteRepair({ type, schedule, result }: RepairEvent): void {
    if (this.#isOutOfService) return this.forgetStarts();
    for (const [name, { watch }] of this.#passed) {
      watch.noteRepair(name === schedule && type === "repair_started" ? result : undefined);
    }
  }

  /** To be called when planned work may restart the watched services. */
  forgetStarts(): void {
    for (const { watch } of this.#passed.values()) watch.noteRepair();
  }

  /** Notes the services of a schedule that have restarted by themselves. */
  async poll(name: string): Promise<void> {
    if (this.#isOutOfService) this.forgetStarts();
    else await this.find(name)?.poll();
  }

  #findActions({ name, definition }: Schedule): ActionWatch | undefined {
    const known = this.#actions.get(name);
    return known?.digest === digestVersion(definition) ? known.watch : undefined;
  }

  get #isOutOfService(): boolean {
    return findAbsenceReason(this.#host, this.#host.members.self) !== undefined;
  }
}
