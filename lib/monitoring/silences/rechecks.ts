/**
 * The member's side of the end of a hold (a silence or a drain). The member immediately runs the `-every`
 * schedules that the hold covered, and lists the hold in its summary until it has their results. `holds.ts`
 * has the side of the sender of alerts.
 * @module
 */
import type { Drains } from "../../operations/drains/drains.ts";
import { isUnderWay } from "../../operations/drains/states.ts";
import { within } from "../../base/platform/on_abort.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import type { Schedules } from "../../operations/schedules/schedules.ts";
import type { ScheduleRan } from "../../model/views/schedule_model.ts";
import { coversMember, HOLDS, type SilenceScope } from "../../model/views/silence_model.ts";
import { DRAIN_ID, RECHECK_MS } from "./holds.ts";
import { schedulesIn } from "./scope.ts";
import type { Silences } from "./silences.ts";

/** Maximum number of holds in a summary. Alerts under any further hold do not wait for a new run. */
const SUMMARY_HOLDS_MAX = 32;

export interface RechecksOptions {
  /** The name of this node. */
  readonly self: string;
  readonly silences: Pick<Silences, "own">;
  readonly drains: Pick<Drains, "of">;
  readonly schedules: Pick<Schedules, "list" | "whyNotRun" | "checkHealth">;
  readonly timers: Timers;
  /** Called when the runs after a hold have ended, so that `heldBy` has changed. */
  readonly onRechecked: () => void;
}

/** The holds of one member, from their start until it has run its schedules after their end. */
export class Rechecks {
  readonly #options: RechecksOptions;
  /** The holds in effect, by id. */
  #holding: ReadonlyMap<string, SilenceScope> = new Map();
  /** One entry for each ended hold whose new runs have no results yet. */
  readonly #rechecking = new Set<{ readonly id: string }>();
  /** For each schedule whose last results wait for a repair: resolves when it has final results. */
  readonly #repairing = new Map<string, PromiseWithResolvers<void>>();
  /** The schedules in whose last results a check was skipped because another check failed. */
  readonly #skipping = new Set<string>();

  constructor(options: RechecksOptions) {
    this.#options = options;
    this.holdsChanged();
  }

  /** The ids of the holds during which the current results may have been found. */
  heldBy(): string[] {
    const ended = Array.from(this.#rechecking, ({ id }) => id);
    return [...new Set([...ended, ...this.#holding.keys()])].slice(0, SUMMARY_HOLDS_MAX).sort();
  }

  /** To be called when a silence or a drain may have begun or ended. */
  holdsChanged(): void {
    const { self, silences, drains } = this.#options;
    const before = this.#holding;
    const own = HOLDS.flatMap((hold) => silences.own(hold));
    this.#holding = new Map<string, SilenceScope>([
      ...isUnderWay(drains.of(self)) ? [[DRAIN_ID, {}] as const] : [],
      ...own.filter((each) => coversMember(each, self)).map((each) => [each.id, each] as const),
    ]);
    for (const [id, scope] of before) if (!this.#holding.has(id)) void this.#recheck(id, scope);
    // Run the dependents of a newly accepted check, which were skipped until now.
    for (const each of silences.own("accept")) {
      if (!before.has(each.id)) this.#watchDependents(each);
    }
  }

  /** To be called with all results of the schedules. */
  scheduleRan({ schedule, pending, results }: ScheduleRan): void {
    const skips = results.some(({ outcome }) => outcome.status === "skipped" && !outcome.planned);
    if (skips) this.#skipping.add(schedule);
    else this.#skipping.delete(schedule);
    const repairs = this.#repairing.get(schedule);
    if (pending?.size) {
      return void this.#repairing.set(schedule, repairs ?? Promise.withResolvers());
    }
    repairs?.resolve();
    this.#repairing.delete(schedule);
  }

  #watchDependents(scope: SilenceScope): void {
    const { schedules } = this.#options;
    if (this.#skipping.size === 0) return;
    for (const { name, timing } of schedulesIn(scope, schedules.list())) {
      if (timing.type === "every" && this.#skipping.has(name)) void schedules.checkHealth(name);
    }
  }

  async #recheck(id: string, scope: SilenceScope): Promise<void> {
    const { schedules, timers, onRechecked } = this.#options;
    const recheck = { id };
    this.#rechecking.add(recheck);
    const runs = schedulesIn(scope, schedules.list())
      .filter(({ name, timing }) => timing.type === "every" && !schedules.whyNotRun(name))
      .map(async ({ name }) => {
        await schedules.checkHealth(name);
        // The hold may have blocked a repair. Wait for it, because a successful repair needs no alert.
        await this.#repairing.get(name)?.promise;
      });
    await within(Promise.all(runs), RECHECK_MS, timers);
    this.#rechecking.delete(recheck);
    onRechecked();
  }
}
