/**
 * Asks systemd whether it can load the units whose files a run has written, and whether their sockets listen.
 * @module
 */
import type { Check } from "../../../model/check.ts";
import { matchesPattern } from "../../../model/node_patterns.ts";
import type { ProbeContext } from "../../check_type.ts";
import { type LoadedUnit, showLoadedUnits } from "../../probes/loaded_units.ts";
import { isRejected, RUNNING_STATES } from "../../probes/service_managers.ts";
import { listUnitPatterns } from "../unit_reload.ts";
import type { ReviewFinding, ToolReview } from "./review.ts";
import { readSocketBefore, reviewSocket, type SocketBefore } from "./sockets.ts";

/** The review of one run by systemd. */
export class SystemdReview implements ToolReview {
  readonly #patterns = new Set<string>();
  /** By the name of a unit: its state before the first write to one of its files. */
  readonly #before = new Map<string, LoadedUnit>();
  readonly #sockets = new Map<string, SocketBefore>();

  get awaitsActions(): boolean {
    return this.#sockets.size > 0;
  }

  async before(paths: readonly string[], context: ProbeContext): Promise<void> {
    const patterns = listUnitPatterns(paths).filter((each) => !this.#patterns.has(each));
    for (const unit of await showLoadedUnits(patterns, context)) {
      if (this.#before.has(unit.name)) continue;
      if (unit.name.endsWith(".socket") && RUNNING_STATES.includes(unit.activeState)) {
        this.#sockets.set(unit.name, await readSocketBefore(unit, context));
      }
      this.#before.set(unit.name, unit);
    }
    for (const pattern of patterns) this.#patterns.add(pattern);
  }

  async after(checks: readonly Check[], context: ProbeContext): Promise<ReviewFinding[]> {
    // systemd forgets a stopped instance, which a pattern then misses.
    const names = [...this.#patterns, ...this.#sockets.keys()];
    const findings: ReviewFinding[] = [];
    for (const unit of await showLoadedUnits(names, context)) {
      const socket = this.#sockets.get(unit.name);
      const finding = isRejected(unit.loadState)
        ? this.#describeRejection(unit)
        : socket && await reviewSocket({ before: socket, now: unit, checks }, context);
      if (finding) findings.push({ ...finding, concerns: (path) => isFileOf(unit, path) });
    }
    return findings;
  }

  #describeRejection({ name, loadState }: LoadedUnit): Omit<ReviewFinding, "concerns"> {
    const problem = `systemd cannot load ${name} (${loadState}); see journalctl -u ${name}`;
    const before = this.#before.get(name);
    if (before === undefined || isRejected(before.loadState)) return { problem, isWarning: true };
    // Such a unit stays active, but triggers nothing until it is restarted. An elapsed timer would run its job twice.
    const isDead = /\.(?:socket|timer|path)$/.test(name) &&
      RUNNING_STATES.includes(before.activeState) && before.subState !== "elapsed";
    const dependents = this.#sockets.get(name)?.dependents ?? [];
    return { problem, ...isDead && { restart: { unit: name, dependents } } };
  }
}

function isFileOf({ names }: LoadedUnit, path: string): boolean {
  return listUnitPatterns([path]).some((it) => names.some((name) => matchesPattern(it, name)));
}
