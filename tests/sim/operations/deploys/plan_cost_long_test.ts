/** Who gets the dry runs of `gcheck plan`, and how large they are. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { fleetOf, managed, startLab } from "./deploy_lab.ts";

const CONTENT = "line\n".repeat(6_000);

/** Four members, of which `n1` and `n2` have a file of 30 kB that has drifted. */
async function startDrifted() {
  const lab = await startLab(4);
  lab.files["fleet.json"] = fleetOf({ app: { nodes: "n1,n2" } });
  lab.files["app.json"] = { conf: managed("/srv/conf", CONTENT) };
  await lab.run("apply fleet.json -wait");
  const sizes = lab.world.daemons.map(({ daemon, machine }) => {
    machine.folders.put("/srv/conf", `${CONTENT}hotfix\n`);
    const own: number[] = [];
    daemon.events.on("batch_accepted", ({ batch }) => own.push(batch.body.length));
    return own;
  });
  return Object.assign(lab, { sizes });
}

const DRIFT = /on n1, n2:\n +~ conf has drifted: [^]*-hotfix/;

Deno.test("only its targets get a dry run, which names the checks that they have stored", async () => {
  using lab = await startDrifted();
  assertMatch(await lab.run("plan fleet.json"), DRIFT);
  await lab.world.pass(45_000);
  assertEquals(lab.sizes.map(({ length }) => length), [1, 1, 1, 0]);
  assert(lab.sizes[1][0] < 200, `${lab.sizes[1]} bytes`);
  const audited = lab.world.daemons[1].audit.find(({ event }) => event === "batch_accepted");
  assertEquals(audited.checks, ["conf"]);
  assertMatch(await lab.run("results -v"), /schedule app/);
});

Deno.test("a target that the origin cannot reach gets the dry run from other members", async () => {
  using lab = await startDrifted();
  const [origin, ...others] = lab.world.daemons.map(({ host }) => host.address);
  for (const target of others.slice(0, 2)) lab.world.network.cut(origin, target);
  assertMatch(await lab.run("plan fleet.json"), DRIFT);
});

Deno.test("a member that lacks the stored version is sent the checks", async () => {
  using lab = await startDrifted();
  const { world, files, run, sizes } = lab;
  for (const each of world.daemons) {
    each.callsPass = ({ to }) => to !== "n2" && each.name !== "n2";
  }
  files["app.json"].motd = managed("/srv/motd", "hello");
  await run("apply fleet.json", 3);
  assertMatch(await run("plan fleet.json"), /on n2:\n[^]*motd/);
  assertEquals(sizes.map((own) => own.some((bytes) => bytes > 200)), [true, false, true, false]);
});

Deno.test("a deploy plans again only the schedules that repair on a changed member", async () => {
  using lab = await startLab(3);
  const { world, files, run } = lab;
  const nodes = { app: "n1", beside: "n1", audit: "n1", apart: "n2" };
  files["fleet.json"] = fleetOf(
    Object.fromEntries(Object.entries(nodes).map(([name, nodes]) => [name, { nodes }])),
  );
  for (const name in nodes) files[`${name}.json`] = { [name]: managed(`/srv/${name}`, "1") };
  files["audit.json"] = { audit: { type: "file_exists", path: "/srv/app" } };
  await run("deploy fleet.json");
  const before = world.daemons[0].audit.length;
  files["app.json"] = { app: managed("/srv/app", "2") };
  await run("deploy fleet.json");
  const planned = world.daemons[0].audit.slice(before)
    .flatMap(({ event, checks }) => event === "batch_accepted" ? checks : []);
  assertEquals(planned.sort(), ["apart", "app", "app", "audit", "beside", "beside"]);
});

Deno.test("the calls of a plan grow in proportion to the secrets of its file", async () => {
  using lab = await startLab(2, { isKeyed: true });
  const { world, files, run } = lab;
  const names = Array.from({ length: 20 }, (_, at) => `secret${at}`);
  for (const name of names) files[name] = `the value of ${name}`;
  const secrets = Object.fromEntries(names.map((name) => [name, { nodes: "*", file: name }]));
  files["fleet.json"] = fleetOf({ app: { nodes: "*" } }, secrets);
  files["app.json"] = { conf: managed("/srv/conf", "1") };
  await run("deploy fleet.json");
  let calls = 0;
  world.daemons[0].callsPass = () => ++calls > 0;
  await run("plan fleet.json");
  assert(calls > 0 && calls < 8 * names.length, `${calls} calls`);
});

Deno.test("an unchanged schedule is not sent again, but a member that lacks it is found and gets it", async () => {
  using lab = await startLab(3);
  const { world, files, run } = lab;
  files["fleet.json"] = fleetOf({ app: { nodes: "n1,n2" } });
  files["app.json"] = { conf: managed("/srv/conf", "1") };
  for (const each of world.daemons) each.callsPass = ({ to }) => to !== "n2" && each.name !== "n2";
  await run("apply fleet.json", 3);
  const collections = [];
  let requests = 0;
  const wrap = (client) => ({
    request(request, options) {
      requests++;
      if (request.type === "entry") collections.push(request.collection);
      if (request.type === "put_entry") collections.push(request.entry.collection);
      return client.request(request, options);
    },
  });
  assertMatch(await run("apply fleet.json", 3, { wrap }), /unchanged[^]*n2/);
  for (const each of world.daemons) each.callsPass = () => true;
  await run("apply fleet.json", 0, { wrap });
  await world.pass(5_000);
  assertEquals(lab.texts("/srv/conf"), [undefined, "1", "1"]);
  await run("deploy fleet.json", 0, { wrap });
  assert(requests > 0 && !collections.includes("schedules"), collections.join());
});
