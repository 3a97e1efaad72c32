/** Written stories of the model of changes: each has once shown a fault, or guards against a serious one. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { DaemonWorld } from "../../simulator/daemons.ts";
import { assertHolds, tryStory } from "./main.ts";
import { FIRST_VERSIONS, makeRole, ShopHost } from "./shop.ts";
import { WRITTEN_STORIES } from "./written_stories.ts";

for (const [name, story] of Object.entries(WRITTEN_STORIES)) {
  Deno.test(name, async () => {
    const facts = await assertHolds({ seed: 1, size: 1, ...story });
    const planned = story.rounds.flatMap(({ disturbances = [] }) => disturbances);
    const listKinds = (all) => new Set(all.map(({ kind }) => kind));
    assertEquals(listKinds(facts.filter(({ type }) => type === "disturbance")), listKinds(planned));
  });
}

Deno.test("a member with a new name and a new port rolls back the change of the old one", async () => {
  const disturbances = [{ kind: "new member", at: "restart", afterMs: 1_000, forMs: 3_000 }];
  const rounds = [{ part: "conf", effect: "sick", disturbances }];
  const { violations } = await tryStory({ seed: 1, size: 3, rounds });
  // A new member is not healthy before it has had the desired state once.
  assertEquals(violations.filter(({ assertion }) => assertion !== 5), []);
});

Deno.test("a change after which no other member can connect is rolled back", async () => {
  using world = await DaemonWorld.of(2);
  const [member] = world.daemons;
  const host = new ShopHost(member, world);
  const versions = { ...FIRST_VERSIONS, conf: "firewall-1-fine" };
  member.callsPass = ({ method }) =>
    method !== "members.connect_back" || host.state.loaded?.conf !== versions.conf;
  await world.pass(1_000);
  const file = makeRole({}, versions);
  file.key.content = `${versions.key}\n`;
  const { stdout } = await member.gcheck("check role.json -nodes n0 -timeout 2m -v", { file });
  assertMatch(stdout, /no other member could open a connection/);
  assertEquals(host.state, { files: FIRST_VERSIONS, loaded: FIRST_VERSIONS, hasCompanions: true });
});

Deno.test("a change waits for a service that is starting, up to the timeout of its check", async () => {
  using world = await DaemonWorld.of(1);
  const [member] = world.daemons;
  const host = new ShopHost(member, world);
  await world.pass(1_000);
  const unit = host.linux.systemd.unit("shop");
  const change = (conf) => {
    unit.state = ["activating", "start-post"];
    const file = makeRole({}, { ...FIRST_VERSIONS, conf });
    file.key.content = `${FIRST_VERSIONS.key}\n`;
    return member.gcheck("check role.json -timeout 2m -v", { file });
  };
  assertMatch((await change("conf-1-fine")).stdout, /shop.service is still starting/);
  assertEquals(host.state.files, FIRST_VERSIONS);

  world.network.schedule.after(10_000, () => {
    unit.state = ["active", "running"];
  });
  const { status, stdout } = await change("conf-2-fine");
  assertEquals([status, host.state.loaded.conf], [0, "conf-2-fine"], stdout);
});

Deno.test("the checker imports nothing of the product", async () => {
  for (const name of ["checker", "allowances", "trace"]) {
    const source = await Deno.readTextFile(new URL(`${name}.ts`, import.meta.url));
    assert(!source.includes("/lib/"), name);
  }
});
