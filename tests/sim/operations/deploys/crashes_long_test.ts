/** The crashes of a service that scheduled checks name. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { notifying } from "../../simulator/daemons.ts";
import { SimulatedLinux } from "../../simulator/linux/linux.ts";
import { UNIT_FOLDER } from "../../simulator/linux/systemd.ts";
import { serveFileActions } from "../deploy_model/file_actions.ts";
import { fleetOf, managed, startLab } from "./deploy_lab.ts";

const RUNS = { type: "service", name: "shop", running: true };
const HTTP = { hostname: "127.0.0.1", port: 3507 };

/** Two members. The service of the second logs the secret of another schedule. The release `bad` soon crashes. */
async function startShop({ receiver = {}, second = {} } = {}) {
  const settings = { ...notifying(receiver), http: HTTP };
  const lab = await startLab(2, { hasService: false, isKeyed: true, settings });
  const { world, files } = lab;
  const [, member] = world.daemons;
  const linux = SimulatedLinux.under(member, world);
  serveFileActions(member, linux, world);
  const service = { crash() {} };
  linux.write(`${UNIT_FOLDER}/shop.service`, "[Service]\nExecStart=serve\nRestart=always\n");
  linux.programs.serve = async ({ signal, print }) => {
    const crashed = new Promise((resolve) => {
      service.crash = () => resolve(0);
    });
    await Promise.race([
      crashed,
      linux.sleep(linux.read("/srv/code") === "bad" ? 8_000 : Infinity, signal),
    ]);
    print("first-password is refused\n");
    return 37;
  };
  void linux.systemd.boot();
  const often = { every: "15s", nodes: "n1" };
  files.password = "first-password";
  files["db.json"] = { env: managed("/srv/env", "{{secrets.db}}") };
  files["second.json"] = {
    too: { ...RUNS, ...second },
    load: { type: "command", command: "true" },
  };
  files["fleet.json"] = fleetOf(
    { db: often, app: often, second: often },
    { db: { nodes: "n1", file: "password" } },
  );
  const deploy = (release, code) => {
    files["app.json"] = {
      code: managed("/srv/code", release),
      runs: { ...RUNS, repair: true, restart_after: "code" },
    };
    return lab.run("deploy fleet.json", code);
  };
  await deploy("one", 0);
  const listCrashes = async () => {
    await world.pass(40_000);
    const { events } = JSON.parse(await lab.run("history -timeline -o json"));
    return events.filter(({ event }) => event === "crash");
  };
  const listNotified = () =>
    world.web.notifications.flatMap(({ alerts }) => alerts).filter(({ kind }) => kind === "crash");
  return Object.assign(lab, { member, linux, service, deploy, listCrashes, listNotified });
}

Deno.test("a crash is one event and one warning, and only admin reads its lines", async () => {
  using shop = await startShop();
  shop.service.crash();
  const [{ node, schedule, exit_code, log }, ...others] = await shop.listCrashes();
  assertEquals([node, schedule, exit_code, others], ["n1", "app", 37, []]);
  assertMatch(log, /^(?:\{\{secrets.db\}\} is refused\n)+$/);
  assertMatch(await shop.run("history -v app/runs"), /crash of shop.service on n1[^]*is refused/);
  await shop.run("status");

  const [token] = /gct_\w+/.exec(await shop.run("token create viewer -role view"));
  const headers = { authorization: `Bearer ${token}` };
  const get = async (path) =>
    await (await shop.world.until(
      shop.world.daemons[0].http(`/api/v1/${path}`, { headers }),
      10_000,
    )).text();
  const seen = await get("history?timeline=true");
  assertMatch(seen, /shop.service ended with exit 37/);
  assertNotMatch(seen, /is refused/);

  for (let count = 0; count < 3; count++) {
    await shop.world.pass(70_000);
    shop.service.crash();
    if (count === 1) await shop.world.until(shop.member.start(), 10_000);
  }
  assertEquals((await shop.listCrashes()).map(({ count }) => count), [4]);
  const notified = shop.listNotified();
  assertEquals(notified.map(({ severity, reasons }) => [severity, reasons[0].reason]), [
    ["warning", "shop.service ended with exit 37"],
  ]);
});

Deno.test("a quiet run, a requested restart and a failed release record nothing", async () => {
  using shop = await startShop({ receiver: { severity: "critical" } });
  await shop.listCrashes();
  const { journalctl, systemctl } = shop.linux.programs;
  const calls = [];
  shop.linux.programs.journalctl = (call) => calls.push(call.args) && journalctl(call);
  shop.linux.programs.systemctl = (call) => calls.push(call.args) && systemctl(call);
  await shop.listCrashes();
  // These flags are those of the recorder.
  assertNotMatch(calls.join(" "), /--state=|--boot/);

  void shop.linux.run("systemctl restart shop");
  assertEquals(await shop.listCrashes(), []);
  assertMatch(calls.join(" "), /--state=.*--boot/);
  assertMatch(await shop.deploy("bad", 1), /a crash after the change/);
  assertEquals(await shop.listCrashes(), []);

  await shop.world.pass(120_000);
  shop.service.crash();
  assertEquals([(await shop.listCrashes()).length, shop.listNotified()], [1, []]);
});

Deno.test("allow_restarts in any schedule excuses a service", async () => {
  using shop = await startShop({ second: { allow_restarts: true } });
  shop.service.crash();
  assertEquals(await shop.listCrashes(), []);
});
