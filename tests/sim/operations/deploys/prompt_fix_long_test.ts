/** A fix does not wait for the retries of the health check that it is to fix. */
import { assertEquals, assertLessOrEqual, assertMatch } from "@std/assert";
import { answerCommand } from "../../simulator/commands.ts";
import { shopRole } from "../../simulator/service.ts";
import { fleetOf, OLD, startLab } from "./deploy_lab.ts";

const MINUTE = 60_000;
const SITE = { type: "command", command: "ask-site", timeout: "10s", retry: { attempts: 10 } };

/** Members whose check `site` hangs while their service has one of the `broken` texts. */
async function serving({ keys = {}, site = { depends_on: "runs" }, size = 1 } = {}) {
  const lab = await startLab(size);
  const { world, services, files } = lab;
  const state = { broken: /sick/, failures: 0, firstStepMs: undefined };
  for (const service of services) {
    answerCommand(service.member.machine, "ask-site", () => {
      if (state.failures > 0 && state.failures--) return 2;
      return state.broken.test(service.loaded) ? undefined : 0;
    });
    service.onStep = () => {
      state.firstStepMs ??= world.network.schedule.nowMs;
    };
  }
  const release = (texts) => {
    const { answers: _, ...role } = shopRole(texts);
    files["shop.json"] = { ...role, site: { ...SITE, ...site } };
  };
  files["fleet.json"] = fleetOf({ shop: keys });
  release(OLD);
  await lab.run("deploy fleet.json -canary-watch 0s");
  return Object.assign(lab, { state, release });
}

const OUTAGES = {
  "its last run has failed": {},
  "a run is retrying it": { keys: { every: "1m" } },
  "it depends on nothing": { site: {} },
  "members are drained": { keys: { drain: "1s", "max-repairing": 1 }, size: 2 },
};

for (const [name, options] of Object.entries(OUTAGES)) {
  Deno.test(`a fix starts within 15 s although the health check hangs: ${name}`, async () => {
    using lab = await serving(options);
    const { world, state } = lab;
    state.broken = /one/;
    await lab.run("schedule run shop");
    await world.pass(3 * MINUTE);
    lab.release({ a: "two", b: "two" });
    state.firstStepMs = undefined;
    const startMs = world.network.schedule.nowMs;
    await lab.run("deploy fleet.json -canary-watch 0s");
    assertLessOrEqual(state.firstStepMs - startMs, 15_000);
  });
}

Deno.test("an outage whose first run is still retrying gets a second attempt, and no more", async () => {
  using lab = await serving();
  const { world, state } = lab;
  Object.assign(state, { broken: /one/, firstStepMs: undefined });
  await lab.run("schedule run shop");
  lab.release({ a: "two", b: "two" });
  const startMs = world.network.schedule.nowMs;
  await lab.run("deploy fleet.json -canary-watch 0s");
  assertLessOrEqual(state.firstStepMs - startMs, 25_000);
});

Deno.test("a check that has recovered since its last run still rolls back a bad release", async () => {
  using lab = await serving({
    site: { depends_on: "runs", timeout: "4s", retry: { attempts: 2 } },
  });
  const { world, state } = lab;
  state.broken = /one/;
  await lab.run("schedule run shop");
  await world.pass(10_000);
  state.broken = /sick/;
  lab.release({ a: "sick", b: "two" });
  assertMatch(await lab.run("deploy fleet.json -canary-watch 0s", 1), /site/);
  assertEquals(lab.services[0].loaded, "one one");
});

Deno.test("the verification after a fix keeps the retries of the check", async () => {
  using lab = await serving();
  const { world, state, services: [service] } = lab;
  state.broken = /one/;
  await lab.run("schedule run shop");
  await world.pass(3 * MINUTE);
  lab.release({ a: "two", b: "two" });
  service.onStep = (step) => {
    if (step === "restart") state.failures = 8;
  };
  await lab.run("deploy fleet.json -canary-watch 0s");
  assertEquals([service.loaded, state.failures], ["two two", 0]);
  await lab.run("status");
});
