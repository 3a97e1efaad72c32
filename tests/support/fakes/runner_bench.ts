/**
 * A runner of checks on a fake host in virtual time.
 * @module
 */
import type { Check, CheckResult } from "../../../lib/model/check.ts";
import { Runner } from "../../../lib/checks/runner/runner.ts";
import type { RunnerOptions } from "../../../lib/checks/runner/task.ts";
import type { Run, RunJournal } from "../../../lib/checks/runner/types.ts";
import { FakeHost } from "./fake_host.ts";
import { settle, VirtualTime } from "./virtual_time.ts";

/** What a test does with a runner. */
export interface RunnerBench {
  readonly host: FakeHost;
  readonly time: VirtualTime;
  readonly runner: Runner;
  /** Runs checks as one batch, by default in parallel and with their actions. */
  run(checks: readonly Check[], more?: Partial<Run>): Promise<readonly CheckResult[]>;
  /** The commands that were started. */
  started(): readonly string[];
  /** Ends a command, by its number, and waits for what follows at once. */
  end(index: number): Promise<void>;
}

/** The option `self` of a runner on a node without tags. */
export function nodeNamed(name: string): NonNullable<RunnerOptions["self"]> {
  return () => ({ name, tags: new Map() });
}

/** A journal that accepts every record, unless `methods` say otherwise. */
export function journalWith(methods: Partial<RunJournal>): RunJournal {
  return { actionStarting: () => Promise.resolve(), keep() {}, ...methods };
}

/** Makes a runner, by default for ten checks at once. */
export function runnerBench(options: Partial<RunnerOptions> = {}): RunnerBench {
  const host = new FakeHost();
  const time = new VirtualTime();
  const runner = new Runner({ host, clock: time, timers: time, maxParallel: 10, ...options });
  return {
    host,
    time,
    runner,
    run: (checks, more = {}) => runner.run({ checks, id: "b1", mode: "repair", ...more }),
    started: () => host.shells.map(({ command }) => command),
    async end(index) {
      host.shells[index]?.end();
      await settle();
    },
  };
}
