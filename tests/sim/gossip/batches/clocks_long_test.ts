/** What jumps of the clocks do to whole daemons in virtual time: no result is lost, and nothing runs twice. */
import { assertEquals } from "@std/assert";
import { encodeBody } from "../../../../lib/model/body.ts";
import type { BatchId } from "../../../../lib/model/id.ts";
import { formatDuration } from "../../../../lib/base/duration.ts";
import type { Reply, Request } from "../../../../lib/daemon/api/protocol.ts";
import { DaemonWorld, type WorldDaemon } from "../../simulator/daemons.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** A batch for all nodes, with an action that a test ends, which expires after an hour. */
const BATCH: Request = {
  type: "check",
  order: {
    type: "unsigned",
    body: encodeBody({
      type: "checks",
      checks: [{
        name: "absent",
        type: "file_exists",
        fields: { path: "/absent" },
        action: "fix",
        actionTimeoutMs: 60_000,
      }],
    }),
    target: {},
    expiresInMs: HOUR_MS,
  },
  wait: false,
};

/** Three daemons that have joined each other, and batches that they run. */
class Bench implements Disposable {
  readonly #world = new DaemonWorld({ seed: 1 });

  get daemons(): WorldDaemon[] {
    return this.#world.daemons;
  }

  async add(...names: readonly string[]): Promise<void> {
    for (const name of names) await this.#world.add(name);
    await this.pass(10_000);
  }

  async pass(ms: number): Promise<void> {
    await this.#world.pass(ms);
  }

  /** Sends a batch through a daemon, and lets the actions end but on the nodes `but`. */
  async run(through: WorldDaemon, but: readonly WorldDaemon[] = []): Promise<BatchId> {
    const [accepted] = await this.#world.until(through.ask(BATCH), 5_000);
    await this.pass(2_000);
    this.endActions(but);
    await this.pass(2_000);
    return accepted?.type === "accepted" ? accepted.batchId : "";
  }

  endActions(but: readonly WorldDaemon[] = []): void {
    for (const daemon of this.daemons) {
      if (!but.includes(daemon)) daemon.machine.shells.forEach((shell) => shell.end());
    }
  }

  /** The names of the nodes whose results a daemon has. */
  async reported(daemon: WorldDaemon, batchId: BatchId): Promise<string> {
    const replies: Reply[] = await this.#world.until(
      daemon.ask({ type: "results", batchId }),
      5_000,
    );
    const done = replies.flatMap((reply) =>
      reply.type === "progress"
        ? reply.members.filter(({ state }) => state === "done").map(({ node }) => node)
        : []
    );
    return done.sort().join(" ");
  }

  [Symbol.dispose](): void {
    this.#world[Symbol.dispose]();
  }
}

const STEPS_MS = [HOUR_MS, 40 * DAY_MS, 1_000 * DAY_MS].flatMap((stepMs) => [stepMs, -stepMs]);

for (const wallMs of STEPS_MS) {
  const step = `${formatDuration(Math.abs(wallMs))} ${wallMs > 0 ? "ahead" : "back"}`;

  Deno.test(`a clock that is set ${step} on one node loses no result, and keeps no batch from running once`, async () => {
    using bench = new Bench();
    await bench.add("a", "b", "c");
    const [a, b] = bench.daemons as [WorldDaemon, WorldDaemon];
    const before = await bench.run(a);
    // Its report has to wait for the origin.
    const waits = await bench.run(a, [b]);
    a.kill();
    await bench.pass(30_000);
    bench.endActions();
    await bench.pass(30_000);
    b.host.jumpClock({ wallMs });
    await bench.pass(30_000);
    a.host.jumpClock({ wallMs });
    await a.start();
    await bench.pass(30_000);
    for (const id of [before, waits]) assertEquals(await bench.reported(a, id), "a b c");
    for (const through of [a, b]) {
      assertEquals(await bench.reported(through, await bench.run(through)), "a b c");
    }
    a.kill();
    await bench.pass(1_000);
    await a.start();
    for (const id of [before, waits]) assertEquals(await bench.reported(a, id), "a b c");
    assertEquals(bench.daemons.map(({ actions }) => actions.length), [4, 4, 4]);
  });
}

Deno.test("a member that returns runs what has not expired, and nothing that expired while all machines were suspended", async () => {
  for (
    const [wallMs, runs] of [[0, 1], [HOUR_MS / 2, 1], [HOUR_MS, 0], [400 * DAY_MS, 0]] as const
  ) {
    using bench = new Bench();
    await bench.add("a", "b", "late");
    const late = bench.daemons[2]!;
    late.kill();
    await bench.run(bench.daemons[0]!);
    // The monotonic clock stands still meanwhile.
    for (const { host } of bench.daemons) host.jumpClock({ wallMs });
    await late.start();
    await bench.pass(60_000);
    assertEquals(bench.daemons.map(({ actions }) => actions.length), [1, 1, runs], `${wallMs} ms`);
  }
});
