/**
 * Prints what the members of a batch wait for, one line for each cause.
 * @module
 */
import type { Timers } from "../../../base/platform/runtime.ts";
import { printable } from "../../../base/printable.ts";
import { foldNames } from "../../../model/views/name_list.ts";
import type { NodeProgress } from "../../../model/views/read_model.ts";
import { waitText } from "../../../model/views/text/waits.ts";

/** Members report a wait one by one. A line names those whose reports come within this time. */
const GATHER_MS = 500;

/** The notices of one batch. Dispose of it to print those that are left. */
export class WaitNotices implements Disposable {
  readonly #timers: Timers;
  readonly #print: (text: string) => void;
  /** The causes that have their line. */
  readonly #shown = new Set<string>();
  /** By `waitsFor`: the causes that have none yet. */
  readonly #gathered = new Map<string, { nodes: Set<string>; blocker?: string | undefined }>();
  #cancelTimer: (() => void) | undefined;

  constructor(timers: Timers, print: (text: string) => void) {
    this.#timers = timers;
    this.#print = print;
  }

  /** Call this with each progress of members. */
  add(members: readonly NodeProgress[]): void {
    for (const each of members) {
      if (each.state !== "running" || each.waitsFor === undefined) continue;
      if (this.#shown.has(each.waitsFor)) continue;
      const cause = this.#gathered.get(each.waitsFor) ?? { nodes: new Set<string>() };
      this.#gathered.set(each.waitsFor, cause);
      cause.nodes.add(each.node);
      cause.blocker ??= each.blocker;
      this.#cancelTimer ??= this.#timers.after(GATHER_MS, () => this.#flush());
    }
  }

  [Symbol.dispose](): void {
    this.#flush();
  }

  #flush(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    for (const [waitsFor, { nodes, blocker }] of this.#gathered) {
      const names = foldNames([...nodes]).join(", ");
      this.#print(`${printable(`gcheck: ${names}: ${waitText(waitsFor, blocker)}`)}\n`);
      this.#shown.add(waitsFor);
    }
    this.#gathered.clear();
  }
}
