/**
 * A member's part in the end of a hold: it runs the `-every` schedules that the hold has covered at once,
 * and names the hold in its summary until their results are there. `holds.ts` has the part of a sender.
 * @module
 */
import type { Drains } from "../drains/drains.ts";
import { isUnderWay } from "../drains/states.ts";
import { within } from "../runtime/on_abort.ts";
import type { Timers } from "../runtime/runtime.ts";
import type { Schedules } from "../schedules/schedules.ts";
import type { ScheduleRan } from "../status/schedule_model.ts";
import { coversMember, HOLDS, type SilenceScope } from "../status/silence_model.ts";
import { DRAIN_ID, RECHECK_MS } from "./holds.ts";
import { schedulesIn } from "./scope.ts";
import type { Silences } from "./silences.ts";

/** Maximum holds that a summary names. The alerts under a further one do not wait for a new run. */
const NAMED_MAX = 32;

/** Options of `Rechecks`. */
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
  /** One for each end of a hold whose runs have no results yet. */
  readonly #rechecking = new Set<{ readonly id: string }>();
  /** By schedule whose last results wait for a repair: resolves with results that do not. */
  readonly #repairing = new Map<string, PromiseWithResolvers<void>>();
  /** The schedules whose last results have a check that was skipped for a failure of another one. */
  readonly #skipping = new Set<string>();

  constructor(options: RechecksOptions) {
    this.#options = options;
    this.holdsChanged();
  }

  /** The ids of the holds under which the present results may have been found. */
  heldBy(): string[] {
    const ended = Array.from(this.#rechecking, ({ id }) => id);
    return [...new Set([...ended, ...this.#holding.keys()])].slice(0, NAMED_MAX).sort();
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
    // The checks that depend on an accepted one were skipped until now.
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
        // The hold may have kept a repair from starting, which then needs no alert.
        await this.#repairing.get(name)?.promise;
      });
    await within(Promise.all(runs), RECHECK_MS, timers);
    this.#rechecking.delete(recheck);
    onRechecked();
  }
}
