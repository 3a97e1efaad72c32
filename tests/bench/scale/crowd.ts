/**
 * Starts and steers the processes of the stand-ins. There are several, since each stand-in takes two file
 * descriptors, and so that half of them can be killed.
 * @module
 */
import { fromFileUrl } from "@std/path";
import { pause } from "../../support/faults/soak_batches.ts";
import { TestProcess } from "../../support/process.ts";
import { PROJECT } from "../../support/programs.ts";
import type { StandInOrder, StandInPlan } from "./plan.ts";

const MEMBERS_PER_PROCESS_MAX = 2_500;
/** Nobody declares a member failed sooner, and a daemon only suspects one that it has just heard. */
const DETECTION_MS = 4_000;
const PROGRAM = fromFileUrl(new URL("stand_ins.ts", import.meta.url));

/** All stand-ins. Disposing of it kills them. */
export class Crowd implements AsyncDisposable {
  readonly #size: number;
  readonly #relayed = new Set<string>();
  #processes: TestProcess[];

  /** `size` is even. */
  constructor(plan: Omit<StandInPlan, "from" | "to">) {
    this.#size = plan.size;
    const length = 2 * Math.ceil(plan.size / 2 / MEMBERS_PER_PROCESS_MAX);
    const start = (index: number) => Math.floor(index * plan.size / length);
    this.#processes = Array.from({ length }, (_, index) => {
      const own = JSON.stringify({ ...plan, from: start(index), to: start(index + 1) });
      const args = ["run", "--quiet", "--allow-all", PROGRAM, own];
      const process = new TestProcess({ program: Deno.execPath(), args, directory: PROJECT });
      process.stdout.follow((line) => this.#relay(line));
      return process;
    });
  }

  /** Waits until each process has carried out its first order of a type, or has started. */
  async done(type: StandInOrder["type"] | "start"): Promise<void> {
    await Promise.all(this.#processes.map((process) => waitUntilDone(process, type, 0)));
  }

  /** Gives an order to all processes, and waits until they have carried it out. */
  async order(order: StandInOrder): Promise<void> {
    await Promise.all(this.#processes.map(async (process) => {
      const since = process.stdout.all.length;
      await process.writeLine(JSON.stringify(order));
      await waitUntilDone(process, order.type, since);
    }));
  }

  /** Kills the second half of the stand-ins, and lets the others gossip that they have failed. */
  async killHalf(): Promise<void> {
    const killed = this.#processes.splice(this.#processes.length / 2);
    await Promise.all(killed.map((process) => process[Symbol.asyncDispose]()));
    await pause(DETECTION_MS);
    await this.order({ type: "failed", from: this.#size / 2 });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#processes.map((process) => process[Symbol.asyncDispose]()));
  }

  /** Passes the first order of each type that a process prints on to all. */
  #relay(line: string): void {
    if (!line.startsWith("{")) return;
    const { type }: StandInOrder = JSON.parse(line);
    if (this.#relayed.has(type)) return;
    this.#relayed.add(type);
    for (const process of this.#processes) void process.writeLine(line);
  }
}

async function waitUntilDone(process: TestProcess, type: string, since: number): Promise<void> {
  try {
    await process.stdout.wait((line) => line === `done ${type}`, { what: `end of ${type}`, since });
  } catch (cause) {
    throw new Error(`stand-ins: ${process.stderr.all.join("\n")}`, { cause });
  }
}
