/**
 * Makes simulated daemons of this version store every kind of record.
 * @module
 */
import { JOURNAL_SCHEMA } from "../../../lib/daemon/journal/schema.ts";
import { fleetOf, managed, startLab } from "../../sim/operations/deploys/deploy_lab.ts";
import { check, notifying, repaired, WorldDaemon } from "../../sim/simulator/daemons.ts";
import { shopRole } from "../../sim/simulator/service.ts";
import { StateSampler } from "./samples.ts";
import { encodeMessage } from "../../../lib/base/msgpack_codec.ts";
import { CUTOFF } from "../../../lib/daemon/order/batch_order.ts";
import { newBatchId } from "../../../lib/model/id.ts";

/** The setting `http` of the daemons. */
export const HTTP = { hostname: "127.0.0.1", port: 3507 };

/** Plays the story. It adds a sample after each part, since later records have more fields than the first. */
export async function collectSamples(): Promise<StateSampler> {
  using lab = await startLab(3, { isKeyed: true, settings: { ...notifying(), http: HTTP } });
  const { world } = lab;
  const sampler = new StateSampler(world, JOURNAL_SCHEMA);
  for (const member of world.daemons) {
    sampler.watch(member);
    await world.until(member.start(), 10_000);
  }
  await world.pass(10_000);
  for (
    const part of [deploy, repair, acknowledge, sendBatches, moveSecret, administer, plantRare]
  ) {
    await part(lab, sampler);
    sampler.take(world.daemons[0]);
  }
  return sampler;
}

async function deploy({ files, run, world }) {
  const env = managed("/srv/env", "{{secrets.db}}");
  const release = (texts, expected, more = {}) => {
    files["shop.json"] = { ...shopRole(texts), env, ...more };
    return run("deploy fleet.json -stage-delay 0s", expected);
  };
  files.password = "first-password";
  files["fleet.json"] = fleetOf(
    { shop: { nodes: "n0,n1" } },
    { db: { nodes: "n*", file: "password" } },
  );
  await release({ a: "one" }, 0);
  await release({ a: "two", b: "two" }, 0);
  await run("rollback shop");
  await release({ a: "refused" }, 1);
  for (const member of world.daemons) member.break("late");
  await release({ a: "three" }, 1, check("late", { after: "runs" }));
  files["large.json"] = { text: managed("/srv/large", "large".repeat(60_000)) };
  await run("schedule add large -file large.json -every 1h -nodes n2");
}

async function repair({ run, world }) {
  const [first, second] = world.daemons;
  const limits = "-every 20s -max-repairing 1 -max-failures 1 -drain 1s -healthy-timeout 10s";
  await first.addSchedule("base", limits, repaired("motd"));
  await first.addSchedule("audit", "-every 1h", { id: { type: "command", command: "repair id" } });
  await first.addSchedule("job", "-every 1h -job", repaired("work"));
  first.break("motd", "work");
  await run("schedule run job -nodes n0");
  await world.pass(40_000);
  second.machine.repairHelps = false;
  second.break("motd");
  await world.pass(60_000);
  await run("ack base/motd");
  await run("accept base/motd -for 1h -comment known");
  await run("schedule pause job");
}

/** An acknowledgement covers two problems, and one of them ends. */
async function acknowledge({ run, world }) {
  const [first] = world.daemons;
  first.break("disk", "site");
  await first.addSchedule("pair", "-every 20s -nodes n0", { ...check("disk"), ...check("site") });
  await world.pass(30_000);
  await run("ack pair");
  first.fix("disk");
  await world.pass(90_000);
}

async function sendBatches({ files, run, start, world }) {
  const [first] = world.daemons;
  files["once.json"] = { ...repaired("once"), file: managed("/srv/once", "once") };
  first.break("once");
  await start("check -file once.json -nodes n0");
  await world.pass(200);
  await run("check -file once.json -batch-size 1");
  await first.gcheck("copy -nodes n1 -mode 600 key /srv/key", { input: "private" });
}

async function moveSecret({ run, world }) {
  const [first, second] = world.daemons;
  await run("tags set role=web -nodes n0,n1");
  world.partition([first]);
  await world.pass(30_000);
  for (const member of [first, second]) {
    await member.gcheck("secret set key -target role=web", { input: `value of ${member.name}` });
  }
  world.heal();
  await world.pass(60_000);
  await run("tags unset role -nodes n0,n1");
}

async function administer({ run, world }, sampler: StateSampler) {
  const last = world.daemons.at(-1);
  const [token] = /gct_\w+/.exec(await run("token create viewer -role view"));
  const headers = { "content-type": "application/json" };
  const login = { method: "POST", headers, body: JSON.stringify({ token }) };
  await world.until(world.daemons[0].http("/api/v1/session", login), 10_000);
  await run("silence add -schedule base -for 1h -comment work");
  await run("maintenance start -nodes n1 -comment disk");
  for (const settings of [{}, { ephemeral: true }]) {
    const added = new WorldDaemon(world, `n${world.daemons.length}`);
    added.settings = settings;
    added.files.set("keys", last.files.get("keys"));
    world.daemons.push(added);
    sampler.watch(added);
    await world.until(added.start(), 10_000);
  }
  await last.shutDown();
  // The senders store for how long it has been shut down.
  await world.pass(20_000);
  sampler.take(world.daemons[0]);
  await run("forget n2");
  await world.pass(30_000);
  await world.until(last.start(), 10_000);
  await world.pass(30_000);
}

/** Writes the record that would need a batch that is lost for good. */
function plantRare({ world }) {
  const [first] = world.daemons;
  const by = newBatchId({ wallMs: 1, random: world.random });
  const cutoff = encodeMessage(CUTOFF, { by, rank: 1, wallMs: 1 });
  first.disk.query(`INSERT INTO record VALUES ('order', 'cutoff', x'${cutoff.toHex()}')`);
}
