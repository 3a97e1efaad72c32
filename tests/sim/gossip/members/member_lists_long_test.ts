/** The list of members that a template gets, over a restart of its own member. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { packTemplate } from "../../../../lib/checks/templates/packed.ts";
import { renderFile } from "../../../../lib/checks/templates/render.ts";
import { managed, startLab } from "../../operations/deploys/deploy_lab.ts";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";

/** The names of the web servers, as a template on a member lists them. */
async function listOn(daemon) {
  // Loading a module takes real time.
  daemon.machine.compute = (_, rendering) => Promise.resolve(renderFile(rendering));
  const text =
    '{{$all := ""}}{{range membersOrNone "role=web"}}{{$all = print $all .name}}{{end}}' +
    '{{fail (print "<" $all ">")}}';
  const content = packTemplate({ file: "t", text, variables: [] });
  const file = { list: { type: "file_equals", path: "/list", content } };
  const { stdout } = await daemon.gcheck(`check c.json -nodes ${daemon.name}`, { file });
  return /<(\w*)>/.exec(stdout)?.[1] ?? stdout;
}

Deno.test("a restarted member lists the ephemeral ones for as long as failed ones", async () => {
  using world = await DaemonWorld.of(2);
  const [lb, web] = world.daemons;
  await web.start({ ephemeral: true, tags: new Map([["role", "web"]]) });
  await world.pass(5_000);
  lb.kill();
  web.kill();
  await lb.start({ peers: [] });
  await world.pass(60_000);
  assertEquals(await listOn(lb), "n1");
  await world.pass(600_000);
  assertEquals(await listOn(lb), "");
});

Deno.test("a list that waits for the catch-up raises no alert, and delays no other one", async () => {
  using lab = await startLab(2, { settings: notifying() });
  const { world } = lab;
  const [lb, web] = world.daemons;
  lb.machine.compute = (_, rendering) => Promise.resolve(renderFile(rendering));
  const text = '{{range membersOrNone "role=web"}}{{.name}}{{end}}';
  const content = packTemplate({ file: "t", text, variables: [] });
  const list = managed("/srv/list", content);
  await lb.addSchedule("lb", "-every 2s -alert-after 5 -nodes n0", { list, ...check("disk") });
  await world.pass(10_000);
  web.kill();
  await lb.start();
  await world.pass(2 * 60_000);
  assertNotMatch(world.web.take().join(), /(CRITICAL|WARNING)] lb\/list/);
  lb.break("disk");
  await world.pass(30_000);
  assertMatch(world.web.take().join(), /lb\/disk fails/);
});

Deno.test("a restarted member learns the new tags of a member that is down", async () => {
  using world = await DaemonWorld.of(3);
  const [lb, , web] = world.daemons;
  lb.kill();
  await web.start({ tags: new Map([["role", "web"]]) });
  await world.pass(10_000);
  web.kill();
  await world.pass(120_000);
  await lb.start();
  await world.pass(30_000);
  assertEquals(await listOn(lb), "n2");
});
