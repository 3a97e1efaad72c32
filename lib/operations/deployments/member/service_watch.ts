/**
 * Watches the services that a deployment has started on this member. A release may die some time after its
 * start, and systemd or the schedule may start it again before any check sees it down.
 * @module
 */
import { ignoreHostError } from "../../../base/errors.ts";
import { unitName } from "../../../checks/probes/service_managers.ts";
import { findServiceTraits } from "../../../checks/repairs/restarts.ts";
import { findWaiting } from "../../../model/change_groups.ts";
import type { Check, CheckResult } from "../../../model/check.ts";
import { embedReason } from "../../../model/private_span.ts";
import type { UnitState } from "../../../checks/repairs/units.ts";
import type { CrashLog } from "../../../checks/runner/change/service_log.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import { explainCrash } from "../cause.ts";
import type { NewFailure } from "../report.ts";
import type { ActionWatch } from "./action_watch.ts";
import type { DeploymentHost } from "./host.ts";

/** The watch over the services of one version of a schedule, from the end of its first run on. */
export class ServiceWatch {
  readonly #host: DeploymentHost;
  readonly #schedule: Schedule;
  readonly #sinceMs: number;
  readonly #services: readonly Check[];
  readonly #watched: ReadonlySet<string>;
  readonly #actions: ActionWatch | undefined;
  /** By check: systemd's id of the start that must last. Absent while another change may restart it. */
  #starts: Promise<Map<string, string>> | undefined;
  /** The journal of the first service that has crashed. */
  #crashLog: CrashLog | undefined;

  /** By check: why it has failed since. */
  readonly relapses: Map<string, string> = new Map();

  /** `services` are the checks of the schedule whose services were started. */
  constructor(
    host: DeploymentHost,
    schedule: Schedule,
    services: readonly Check[],
    actions: ActionWatch | undefined,
  ) {
    const { checks } = schedule.definition;
    const names = services.map(({ name }) => name);
    this.#host = host;
    this.#schedule = schedule;
    this.#sinceMs = host.clock.wallMs();
    this.#services = host.fill(services);
    const dependents = findWaiting(checks, names, { inGroups: false }).keys();
    this.#watched = new Set([...names, ...dependents]);
    this.#starts = this.#readStarts();
    this.#actions = actions;
    actions?.noteEnd();
  }

  /** To be called for each repair on this member; with `found` if it belongs to the watched schedule. */
  noteRepair(found?: CheckResult): void {
    this.#starts = undefined;
    if (found === undefined) return;
    if (!this.#watched.has(found.check) && !this.#actions?.isRelapse(found)) return;
    const reason = `it failed after the change, and needed a repair: ${embedReason(found.outcome)}`;
    this.relapses.set(found.check, reason);
  }

  /** Notes the services that have started again without a repair. */
  async poll(): Promise<void> {
    await Promise.all([this.#pollServices(), this.#pollActions()]);
  }

  async #pollActions(): Promise<void> {
    if (this.#actions === undefined) return;
    const services = this.#host.fillPlain(this.#schedule.definition.checks).map(findServiceTraits);
    const spared = services.flatMap((it) => it?.allowsRestarts ? unitName(it.name) : []);
    const unit = await this.#actions.findCrashed(spared);
    if (unit === undefined) return;
    const reason = `its action has restarted ${unit}, which has crashed since`;
    this.relapses.set(this.#actions.check, `${reason}; see "journalctl -u ${unit}"`);
  }

  async #pollServices(): Promise<void> {
    const known = this.#starts;
    const reading = this.#readStarts();
    this.#starts ??= reading;
    const [before, now] = await Promise.all([known, reading]);
    if (known !== this.#starts) return;
    for (const [check, start] of before ?? []) {
      if ((now.get(check) ?? start) === start) continue;
      this.relapses.set(check, "it has restarted since the change");
    }
  }

  /** If a service has crashed, adds its journal to the first failure of a watched check. */
  async explain(failures: readonly NewFailure[]): Promise<readonly NewFailure[]> {
    const failure = failures.find(({ check }) => this.#watched.has(check));
    if (failure === undefined) return failures;
    this.#crashLog ??= await this.#readCrashLog();
    if (this.#crashLog === undefined) return failures;
    const evidence = explainCrash(failure.summary ?? "", this.#crashLog);
    return failures.map((each) => each === failure ? { ...each, ...evidence } : each);
  }

  async #readCrashLog(): Promise<CrashLog | undefined> {
    const { runner, schedules, fill } = this.#host;
    const { name, definition: { checks, secrets } } = this.#schedule;
    for (const check of this.#services) {
      const state = await this.#readUnit(check);
      if (!state || (state.state === "running" && !this.relapses.has(check.name))) continue;
      const run = {
        ...schedules.createRunContext(name),
        checks: fill(checks),
        secretVersions: secrets,
      };
      return await runner.services.readCrashLog(run, {
        check: check.name,
        unit: state.unit,
        sinceMs: this.#sinceMs,
      });
    }
    return undefined;
  }

  async #readUnit(check: Check): Promise<UnitState | undefined> {
    const { name, mustRun } = findServiceTraits(check) ?? {};
    const unit = mustRun
      ? await ignoreHostError(this.#host.runner.services.readUnit(name!))
      : undefined;
    return unit?.isOneshot ? undefined : unit;
  }

  async #readStarts(): Promise<Map<string, string>> {
    const starts = new Map<string, string>();
    for (const check of this.#services) {
      if (findServiceTraits(check)?.allowsRestarts) continue;
      const unit = await this.#readUnit(check);
      if (unit?.invocation) starts.set(check.name, unit.invocation);
    }
    return starts;
  }
}
