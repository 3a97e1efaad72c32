/** Notifiers under faults. `ALERT_SEEDS=2000` runs more seeds, from `ALERT_FIRST_SEED` on. */
import { assert, assertEquals } from "@std/assert";
import { AlertFleet, failing } from "./simulator/alert_fleet.ts";

const FIRST = Number(Deno.env.get("ALERT_FIRST_SEED") ?? 1);
const SEEDS = Number(Deno.env.get("ALERT_SEEDS") ?? 20);
/** In the last three, the side of a partition that loses its ledger has sent a recovery. */
const ALL_SEEDS = new Set([
  ...Array.from({ length: SEEDS }, (_, index) => index + FIRST),
  1226,
  1347,
  1952,
]);
const CHECKS = ["c0", "c1", "c2"];

/** Breaks and mends checks at random, calls `fault` in between, and returns those that stay broken. */
async function churn(fleet: AlertFleet, fault: () => void): Promise<string[]> {
  const { random, time } = fleet;
  let broken: string[] = [];
  for (let step = 0; step < 12; step++) {
    fault();
    if (random.next() < 0.4) broken = CHECKS.filter(() => random.next() < 0.5);
    fleet.fail(0, ...broken.map((name) => failing(name)));
    await time.pass(random.next() * 40_000);
  }
  return broken;
}

function statesOf({ received }: AlertFleet, name: string): string[] {
  return received.flatMap(({ alerts }) => alerts).filter(({ check }) => check === name)
    .map(({ state }) => state);
}

Deno.test("no lasting failure goes untold, with loss, partitions, crashes and wrong clocks", async () => {
  for (const seed of ALL_SEEDS) {
    const fleet = new AlertFleet({ nodes: 5, members: 1, seed });
    const { random, names, nodes, apart } = fleet;
    const start = (name: string) => fleet.start(name, (random.next() - 0.5) * 1e10);
    fleet.loss = random.next() * 0.3;
    const broken = await churn(fleet, () => {
      const name = names[Math.floor(random.next() * names.length)]!;
      const draw = random.next();
      if (draw < 0.4) nodes.has(name) ? fleet.kill(name) : start(name);
      else if (draw < 0.7) apart.delete(name) || apart.add(name);
      else if (draw < 0.85) fleet.receiverIsDown = !fleet.receiverIsDown;
      else fleet.hasCollector = !fleet.hasCollector;
    });
    // Loss and dead nodes remain.
    if (nodes.size === 0) start("n0");
    apart.clear();
    Object.assign(fleet, { receiverIsDown: false, hasCollector: true });
    await fleet.time.pass(4 * 60_000);
    for (const name of broken) assert(statesOf(fleet, name).length > 0, `seed ${seed}: ${name}`);
    for (const name of broken) {
      assert(statesOf(fleet, name).at(-1) !== "resolved", `seed ${seed}: ${name} seems resolved`);
    }
  }
});

Deno.test("without faults nothing is told twice", async () => {
  for (const seed of ALL_SEEDS) {
    const fleet = new AlertFleet({ nodes: 5, members: 1, seed });
    await churn(fleet, () => {});
    await fleet.time.pass(60_000);
    for (const name of CHECKS) {
      const states = statesOf(fleet, name);
      const expected = ["firing", "resolved", "firing", "resolved", "flapping"];
      assertEquals(states, expected.slice(0, states.length), `seed ${seed}`);
    }
  }
});
