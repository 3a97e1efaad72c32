/** Rollbacks of first installations, with a doubtful baseline, and of what an action has built. */
import { assertEquals, assertMatch } from "@std/assert";
import { startLab } from "../../operations/deploys/deploy_lab.ts";
import { DaemonWorld } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { FIRST_VERSIONS, makeRole, ShopHost } from "./shop.ts";

/** No member can connect to the first one while its service has loaded a version named `firewall`. */
async function startShop(world: DaemonWorld) {
  const [member] = world.daemons;
  const host = new ShopHost(member, world);
  member.callsPass = ({ method }) =>
    method !== "members.connect_back" || !host.state.loaded?.conf.startsWith("firewall");
  await world.pass(1_000);
  const change = async (conf) =>
    (await member.gcheck("check role.json -nodes n0 -timeout 5m -v", { file: role(conf) })).stdout;
  return { member, host, change };
}

function role(conf: string) {
  const file = makeRole({}, { ...FIRST_VERSIONS, conf });
  file.key.content = `${FIRST_VERSIONS.key}\n`;
  return file;
}

for (const conf of ["firewall-1-fine", "conf-1-refused"]) {
  Deno.test(`a first installation is rolled back, and its service stays down: ${conf}`, async () => {
    using world = await DaemonWorld.of(2);
    const { host, host: { linux: { systemd } }, change } = await startShop(world);
    await systemd.stop(systemd.unit("shop"));
    assertMatch(await change(conf), /was undone/);
    assertEquals([host.state.files, host.state.loaded], [FIRST_VERSIONS, undefined]);
  });
}

Deno.test("the retry of a lockout is rolled back, although no member could connect just before", async () => {
  using world = await DaemonWorld.of(2);
  const { member, host, change } = await startShop(world);
  await change("firewall-1-fine");
  member.callsPass = ({ method }) => method !== "members.connect_back";
  assertMatch(await change("firewall-1-fine"), /no other member could open a connection/);
  assertEquals(host.state.loaded, FIRST_VERSIONS);
});

Deno.test("a health check that fails once before a change still verifies it", async () => {
  using world = await DaemonWorld.of(1);
  const { member, host, host: { linux: { programs } } } = await startShop(world);
  await member.addSchedule("shop", "-every 1h", role(FIRST_VERSIONS.conf));
  await world.pass(60_000);
  const ask = programs["shop-ask"];
  let calls = 0;
  programs["shop-ask"] = (call) => calls++ === 0 ? 2 : ask(call);
  await member.addSchedule("shop", "-every 1h", role("conf-1-sick"));
  await world.pass(60_000);
  assertMatch((await member.gcheck("status")).stdout, /was undone/);
  assertEquals(host.state.loaded, FIRST_VERSIONS);
});

Deno.test("after a failed change, a deployment runs the old action once with the old file", async () => {
  using lab = await startLab(1);
  const deploy = (a, status) => {
    const file = shopRole({ a });
    file["file a"].action = `repair map-${a}`;
    lab.files["shop.json"] = file;
    return lab.run("deploy shop.json -nodes n0", status);
  };
  await deploy("one", 0);
  await deploy("sick", 1);
  await lab.world.pass(120_000);
  assertEquals(lab.world.repairs.map(({ check }) => check), ["map-sick", "map-one"]);
  assertEquals(lab.services[0].loaded, "one one");
});
