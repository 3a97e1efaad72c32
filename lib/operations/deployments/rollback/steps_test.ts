import { assertEquals } from "@std/assert";
import { RollbackSteps } from "./steps.ts";

/** What stays after a stage has added two files to a Compose project. */
async function listLasting(project, { wasDown = true, isStarted = true, old = [] } = {}) {
  const unit = `compose ${project.name ?? project.paths[0]}`;
  const services = [{ unit, verb: "restart", wasDown, project }];
  const entries = ["/srv/shop/.env", "/srv/shop/compose.yaml"].map((path) => (
    { path, services, subjects: [], changed: { replaced: [], added: [path] } }
  ));
  const retained = { compare: () => entries[0].changed, isStarted: () => isStarted };
  const host = { schedules: { findActive() {} }, fillPlain: () => old, runner: { retained } };
  const steps = new RollbackSteps({ entries }, host);
  const { lasting } = await steps.finish({ hasRepaired: () => false }, []);
  return lasting.map(({ reason }) => reason);
}

Deno.test("a rollback names a new Compose project that still runs, and how to remove it", async () => {
  const unnamed = { paths: ["/srv/shop/compose.yaml"], profiles: [] };
  const shop = { ...unnamed, name: "shop" };
  const check = (project) => ({ type: "compose", fields: { path: shop.paths[0], project } });
  assertEquals(await listLasting(shop, { old: [check("blog")] }), [
    "the containers of compose shop still run; to remove them, run: docker compose -p shop down",
  ]);
  const [command] = await listLasting(unnamed);
  assertEquals(command.split("run: ")[1], "docker compose --file=/srv/shop/compose.yaml down");
  for (const facts of [{ isStarted: false }, { wasDown: false }, { old: [check("shop")] }]) {
    assertEquals(await listLasting(shop, facts), [], JSON.stringify(facts));
  }
});
