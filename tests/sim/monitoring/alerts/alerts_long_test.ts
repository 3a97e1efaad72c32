/** Alerts without faults, with the assertions of the drill. `crossed/` has the faults. */
import { assertEquals } from "@std/assert";
import { seeds } from "../../../support/seeds.ts";
import { check } from "../../simulator/daemons.ts";
import { Trial } from "../../trial.ts";

const CHECKS = ["c0", "c1", "c2"];

/** Breaks and fixes checks on one of five members at random. */
async function churn(trial: Trial): Promise<void> {
  const { world } = trial;
  for (let count = 0; count < 5; count++) await trial.join();
  await world.pass(5_000);
  const [first] = world.daemons;
  await first.addSchedule("base", "-every 10s", Object.assign({}, ...CHECKS.map((n) => check(n))));
  for (let step = 0; step < 12; step++) {
    for (const name of world.random.chance(0.4) ? CHECKS : []) {
      if (world.random.chance(0.5)) trial.break(first, `base/${name}`);
      else trial.fix(first, `base/${name}`);
    }
    await world.pass(world.random.next() * 40_000);
  }
}

Deno.test("without faults nothing is told twice", async () => {
  for (const seed of seeds(5)) {
    using trial = new Trial(seed);
    await churn(trial);
    await trial.calm();
    trial.judge();
    const alerts = trial.world.web.notifications.flatMap(({ alerts }) => alerts);
    for (const name of CHECKS) {
      const states = alerts.filter(({ check }) => check === name).map(({ state }) => state);
      const expected = ["firing", "resolved", "firing", "resolved", "flapping", "resolved"];
      assertEquals(states, expected.slice(0, states.length), `seed ${seed}`);
    }
  }
});
