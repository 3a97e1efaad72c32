/**
 * Trials: runs tests against one mutant after the other. Before a test file runs for the first time, it
 * runs without any change, which gives its time limits.
 * @module
 */
import { type Mutant, mutate } from "./mutant.ts";
import type { Limits, Sandbox, TestRun } from "./sandbox.ts";
import { stagesFor, type TestFile } from "./suites.ts";

/** What became of one mutant. */
export type Verdict =
  | {
    readonly mutant: Mutant;
    readonly status: "noticed";
    /** The stage whose tests failed. */
    readonly stage: string;
    /** The test that failed first; undefined if the process ended before it could name one. */
    readonly test: string | undefined;
    /** Whether the tests did not end in their time. This counts as noticed. */
    readonly timedOut: boolean;
    /** Processor time that its tests took. */
    readonly processorMs: number;
  }
  | {
    readonly mutant: Mutant;
    readonly status: "survived";
    /** The stages that passed; empty if no test loads the source. */
    readonly stages: readonly string[];
    /** Processor time that its tests took. */
    readonly processorMs: number;
  };

/** Test files may take this many times what they take without a mutation, and a start besides. */
const LIMIT_FACTOR = 4;
const START_PROCESSOR_SECONDS = 10;
const START_WALL_MS = 30_000;
/** For a test file whose time is not known yet. */
const BASELINE_LIMITS: Limits = { processorSeconds: 600, wallMs: 1_200_000 };

/** Tests of a tree, how long each takes, and the sandboxes to run them in. */
export class Trials {
  readonly #sandboxes: readonly Sandbox[];
  readonly #tests: readonly TestFile[];
  /** The run of each test file without a mutation, once one was needed. */
  readonly #baseline = new Map<string, Promise<TestRun>>();

  /** As many mutants are tried at a time as there are sandboxes. */
  constructor(sandboxes: readonly Sandbox[], tests: readonly TestFile[]) {
    this.#sandboxes = sandboxes;
    this.#tests = tests;
  }

  /**
   * Tries each mutant and calls `done` as soon as its verdict is known. Rejects if a test file fails
   * without any mutation: it would notice every mutant.
   */
  async run(mutants: readonly Mutant[], done: (verdict: Verdict) => void): Promise<void> {
    await this.#inSandboxes(mutants, async (mutant, sandbox) => {
      done(await this.#try(mutant, sandbox));
    });
  }

  async #try(mutant: Mutant, sandbox: Sandbox): Promise<Verdict> {
    const stages = stagesFor(mutant.file, this.#tests);
    const change = { file: mutant.file, change: (text: string) => mutate(text, mutant) };
    let processorMs = 0;
    for (const { name, files } of stages) {
      const limits = await this.#limits(files, sandbox);
      const run = await sandbox.withChange(change, () => sandbox.runTests(files, limits));
      processorMs += run.processorMs;
      if (run.passed) continue;
      const { failed: test, timedOut } = run;
      return { mutant, status: "noticed", stage: name, test, timedOut, processorMs };
    }
    return { mutant, status: "survived", stages: stages.map(({ name }) => name), processorMs };
  }

  async #limits(files: readonly string[], sandbox: Sandbox): Promise<Limits> {
    const limits = { processorSeconds: START_PROCESSOR_SECONDS, wallMs: START_WALL_MS };
    for (const path of files) {
      if (!this.#baseline.has(path)) this.#baseline.set(path, measure(path, sandbox));
      const { processorMs, wallMs } = await this.#baseline.get(path)!;
      limits.processorSeconds += Math.ceil(LIMIT_FACTOR * processorMs / 1_000);
      limits.wallMs += LIMIT_FACTOR * wallMs;
    }
    return limits;
  }

  /** Each sandbox takes the next item as soon as it is free; all stop at the first error. */
  async #inSandboxes<T>(
    items: readonly T[],
    work: (item: T, sandbox: Sandbox) => Promise<void>,
  ): Promise<void> {
    const queue = [...items];
    const results = await Promise.allSettled(this.#sandboxes.map(async (sandbox) => {
      try {
        for (let item = queue.shift(); item !== undefined; item = queue.shift()) {
          await work(item, sandbox);
        }
      } finally {
        queue.length = 0;
      }
    }));
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }
}

async function measure(path: string, sandbox: Sandbox): Promise<TestRun> {
  const run = await sandbox.runTests([path], BASELINE_LIMITS);
  if (!run.passed) throw new Error(`${path} fails without any mutation: ${whyFailed(run)}`);
  return run;
}

function whyFailed({ timedOut, failed, errors }: TestRun): string {
  if (timedOut) return "it does not end";
  return failed ?? errors.trim().split("\n")[0] ?? "it could not be started";
}
