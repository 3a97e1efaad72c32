/**
 * Watches the services that a deployment has started on this member. A release may die some time after its
 * start, and systemd or the schedule may start it again before any check sees it down.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { findServiceTraits } from "../../checks/repairs/restarts.ts";
import { findWaiting } from "../../model/change_groups.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import { embedReason } from "../../model/private_span.ts";
import type { Runner } from "../../run/runner.ts";

/** The watch over the services of one version of a schedule, from the end of its first run on. */
export class ServiceWatch {
  readonly #runner: Pick<Runner, "readUnit">;
  readonly #services: readonly Check[];
  readonly #watched: ReadonlySet<string>;
  /** By check: systemd's id of the start that must last. Absent while another change may restart it. */
  #starts: Promise<Map<string, string>> | undefined;

  /** By check: why it has failed since. */
  readonly relapses: Map<string, string> = new Map();

  /** `services` are those of `checks` that were started, with this member's values filled in. */
  constructor(
    runner: Pick<Runner, "readUnit">,
    checks: readonly Check[],
    services: readonly Check[],
  ) {
    const names = services.map(({ name }) => name);
    this.#runner = runner;
    this.#services = services;
    const dependents = findWaiting(checks, names, { inGroups: false }).keys();
    this.#watched = new Set([...names, ...dependents]);
    this.#starts = this.#readStarts();
  }

  /** To be called for each repair on this member; with `found` if it belongs to the watched schedule. */
  noteRepair(found?: CheckResult): void {
    this.#starts = undefined;
    if (found === undefined || !this.#watched.has(found.check)) return;
    const reason = `it failed after the change, and needed a repair: ${embedReason(found.outcome)}`;
    this.relapses.set(found.check, reason);
  }

  /** Notes the services that have started again without a repair. */
  async poll(): Promise<void> {
    const [known, reading] = [this.#starts, this.#readStarts()];
    this.#starts ??= reading;
    const [before, now] = await Promise.all([known, reading]);
    if (known !== this.#starts) return;
    for (const [check, start] of before ?? []) {
      if ((now.get(check) ?? start) === start) continue;
      this.relapses.set(check, "it has restarted since the change");
    }
  }

  async #readStarts(): Promise<Map<string, string>> {
    const starts = new Map<string, string>();
    for (const check of this.#services) {
      const { name, mustRun, allowsRestarts } = findServiceTraits(check) ?? {};
      if (!mustRun || allowsRestarts) continue;
      const unit = await this.#runner.readUnit(name!).catch((error) => {
        if (!(error instanceof HostError)) throw error;
      });
      if (unit?.invocation && !unit.isOneshot) starts.set(check.name, unit.invocation);
    }
    return starts;
  }
}
