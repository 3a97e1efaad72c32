/**
 * Trials of the check type `compose` with what real projects have: env files, networks, volumes and rare fields.
 * @module
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { startMembers } from "../../support/hosts/docker_host.ts";
import { eventually } from "../../support/process.ts";
import { managed, shop, TestProject } from "./project.ts";

const REPAIR = { repair: true, recheck: "5s" };
const WAIT = { timeoutMs: 120_000, intervalMs: 1_000 };
const WEB = { image: "shop:1", restart: "always", ports: ["8080:80"] };
const IDLE = { image: "shop:1", command: "sleep 9999", init: true };

/** The trials by their names. */
export const PROJECT_TRIALS: Record<string, (project: TestProject) => Promise<void>> = {
  async "a project with another env file or directory is left alone"(project) {
    await project.write({ services: { web: { ...WEB, volumes: ["./${DATA:-empty}:/www"] } } });
    await project.write("DATA=data\n", "prod.env");
    await project.write("orders", "live/data/index.html");
    await project.compose(
      "-f compose.yaml --env-file prod.env --project-directory live -p shop up -d",
    );
    const fields = { ...REPAIR, project: "shop" };
    await project.expect(/^error: .* with the env file \/srv\/shop\/prod.env; name it/, fields);
    fields.env_file = "/srv/shop/prod.env";
    await project.expect(/^error: .* in the directory \/srv\/shop\/live; name it/, fields);
    fields.project_directory = "/srv/shop/live";
    await project.host.sh("mv /srv/shop/prod.env /srv/shop/away");
    await project.expect(/^error: .* with the env file/, { ...fields, env_file: undefined });
    await project.host.sh("mv /srv/shop/away /srv/shop/prod.env");
    await project.expect(/^pass/, fields);
    const added = await project.host.sh(`rm -f /tmp/added.json
      gcheck add -file /tmp/added.json compose ${TestProject.PATH} >&2; cat /tmp/added.json`);
    assertMatch(added, /"env_file"[^]*prod.env[^]*"project_directory"/);

    await project.write("new", "live/next/index.html");
    const checks = {
      env: managed("prod.env", "DATA=next\n"),
      shop: { type: "compose", path: TestProject.PATH, ...fields },
    };
    assertEquals(await project.page(), "orders");
    assertMatch((await project.send(checks)).env, /^repaired/);
    assertEquals(await project.page(), "new");
  },

  async "the next check sees another context and another Compose"(project) {
    await project.write({ services: { web: WEB } });
    await project.compose("up -d");
    await project.expect(/^pass/);
    await project.host.sh(`docker context create other --docker host=unix:///run/none.sock
      docker context use other`);
    await project.expect(/^error: .*none\.sock/);
    await project.host.sh("docker context rm --force other");
    await project.expect(/^pass/);
    const plugin = "~root/.docker/cli-plugins/docker-compose";
    await project.host.sh(`install -D /bin/false ${plugin}`);
    await project.expect(/^error: "docker compose" is not installed/)
      .finally(() => project.host.sh(`rm ${plugin}`));
    await project.expect(/^pass/);
  },

  async "a changed network is replaced, and a changed volume is refused"(project) {
    const file = (back, data = {}, image = "shop:1") => ({
      services: { db: { image, networks: ["back"], volumes: ["data:/data"] }, web: WEB },
      networks: { back },
      volumes: { data },
    });
    const isInternal = () => project.host.sh("docker network inspect -f {{.Internal}} shop_back");
    const [inner, flags] = [{ internal: true }, "-dry-run"];
    await project.release(file({}));
    const web = await project.starts("web");
    const plan = await project.release(file(inner), { flags });
    assertMatch(plan.all, /stop db, replace the network back, replace db/);

    await project.host.sh("docker run -d --init --name guest --network shop_back shop:1");
    assertMatch((await project.release(file(inner), { flags })).all, /refused.*guest uses it/);
    assertMatch((await project.release(file(inner))).file, /was undone.*guest uses it/);
    await project.host.sh("docker rm -f guest");
    assertMatch((await project.release(file(inner, {}, "shop:3"))).file, /was undone/);
    assertEquals(await isInternal(), "false");
    assertMatch((await project.release(file(inner))).file, /^repaired/);
    assertEquals([await isInternal(), await project.starts("web")], ["true", web]);
    await project.expect(/^pass/);

    const moved = file(inner, { driver_opts: { type: "none", o: "bind", device: "/srv/runs" } });
    assertMatch((await project.release(moved, { flags })).all, /refused.*volume data differs/);
    assertMatch((await project.release(moved)).file, /was undone.*is never removed/);
    await project.write(moved);
    await project.expect(
      /^warning: .*the volume data differs from the file in driver_opts$/,
      REPAIR,
    );
    moved.services.web = { ...WEB, image: "shop:2" };
    assertMatch((await project.release(moved)).file, /^repaired/);
  },

  async "rare fields make no project outdated"(project) {
    const services = {
      web: { ...WEB, volumes: ["web:/data"], ulimits: { core: 0 } },
      side: { ...IDLE, volumes_from: ["web:ro"], mem_limit: "64m", memswap_limit: -1 },
    };
    // The volume and the network have the same name.
    const file = { services, volumes: { web: { name: "shop_default" } } };
    await project.write(file);
    await project.compose("up -d");
    await project.expect(/^pass/);
    services.web.image = "shop:2";
    await project.write(file);
    await project.expect(/^fail: [^;]*: web has an outdated configuration$/);

    await project.compose("down");
    const blkio_config = { device_read_bps: [{ path: "/dev/null", rate: "1mb" }] };
    await project.write({ services: { web: WEB, off: { ...IDLE, blkio_config, scale: 0 } } });
    await project.compose("up -d");
    await project.expect(/^pass/);
  },

  async "a service that has lost the network of a named container is repaired"(project) {
    const tunnel = { ...IDLE, container_name: "tunnel", ports: ["8080:80"] };
    const web = { image: "shop:1", network_mode: "container:tunnel", depends_on: ["tunnel"] };
    await project.release({ services: { tunnel, web } });
    await project.host.sh("docker restart tunnel");
    await project.expect(/^repaired: .*web is cut off from tunnel/, REPAIR);
    assertEquals(await project.page(), "one");
    await project.release({ services: { tunnel: { ...tunnel, image: "shop:2" }, web } });
    assertEquals(await project.page(), "one");
    await project.compose("up -d --force-recreate tunnel");
    await project.expect(/^repaired/, REPAIR);
    assertEquals(await project.page(), "one");
  },

  async "a set-up service may end, but a stopped one has failed"(project) {
    const prepare = {
      ...{ image: "shop:1", restart: "no", volumes: ["/srv/runs:/runs"], depends_on: ["web"] },
      command: ["sh", "-c", "echo >>/runs/count"],
    };
    await project.write("COMPOSE_REMOVE_ORPHANS=true\n", ".env");
    const worker = { image: "shop:1", restart: "no" };
    const { file, shop } = await project.release({ services: { web: WEB, prepare, worker } });
    assertMatch(file, /^repaired/);
    assertEquals(shop, "pass: ");
    await project.host.sh("docker rm shop-prepare-1; docker stop shop-worker-1");
    await project.expect(/^repaired: [^;]*: worker is stopped \(exit 0\)/, REPAIR);
    assertEquals(await project.countMigrations(), 1);
  },

  async "a schedule warns of a container whose profile it has had active"(project) {
    const inProfile = (name) => ({ ...IDLE, profiles: [name] });
    await project.write({ services: { web: WEB, old: inProfile("a"), debug: inProfile("b") } });
    await project.compose("--profile '*' up -d");
    const run = async (fields) => {
      const role = { shop: { type: "compose", path: TestProject.PATH, ...fields } };
      await project.write(role, "role.json");
      return await project.host.sh(`
        gcheck schedule add shop -file /srv/shop/role.json -every 1h -nodes '*' -wait >/dev/null
        gcheck status || true`);
    };
    assertNotMatch(await run({ profiles: "a" }), /still runs/);
    assertMatch(await run({}), /yaml: old still runs, although [^;]*; stop it(?!;)/);
    await project.compose("stop old");
    assertNotMatch(await run({ timeout: "1m" }), /still runs/);
  },

  async "a failed pull pages nobody while the old release serves"(project) {
    const notify = JSON.stringify([{ name: "log", command: "cat >>/tmp/notified" }]);
    await project.host.sh("systemctl stop member; : >/tmp/notified; touch /srv/runs/well");
    await startMembers([project.host], `-notify-wait 1s -notify '${notify}'`);
    const healthcheck = { test: ["CMD", "ls", "/runs/well"], interval: "1s" };
    const web = { ...WEB, volumes: ["/srv/runs:/runs"], healthcheck };
    const send = async (image) => {
      await project.write({
        file: managed("compose.yaml", { services: { web: { ...web, image } } }),
        shop: { type: "compose", path: TestProject.PATH, ...REPAIR },
      }, "role.json");
      await project.host.sh(
        "gcheck schedule add shop -file /srv/shop/role.json -every 10s -nodes '*'",
      );
    };
    const read = () => project.host.sh("cat /tmp/notified");
    await send("shop:1");
    await eventually(async () => assertMatch(await read(), /repaired/), WAIT);
    await send("127.0.0.1:9/shop:2");
    const warning = /\[WARNING\] shop\/file [^[]*failed \(connection refused\)/;
    await eventually(async () => assertMatch(await read(), warning), WAIT);
    // The runs of its back-off.
    await project.host.sh("sleep 30");
    assertNotMatch(await read(), /CRITICAL/);
    await project.host.sh("rm /srv/runs/well");
    await eventually(async () => assertMatch(await read(), /CRITICAL.*web is unhealthy/), WAIT);
  },

  async "the remains of a failed first installation are no state to return to"(project) {
    const file = { services: { db: IDLE, web: { image: "shop:3", depends_on: ["db"] } } };
    for (const _attempt of [1, 2]) {
      assertMatch((await project.release(file)).file, /stays, since its service did not run/);
    }
  },

  async "a failed migration leaves its dependents alone, even if the database is replaced"(
    project,
  ) {
    await project.release(shop("shop:1"));
    const web = await project.starts("web");
    const bad = shop("shop:2", { migration: "exit 4" });
    bad.services.db.image = "shop:2";
    const result = await project.release(bad);
    assertMatch(result.file, /was undone/);
    assertEquals([result.shop, await project.starts("web")], ["pass: ", web]);
  },

  async "a migration that fails for an edited file is not repeated, and replaces nothing"(project) {
    const file = (image, migration) => shop(image, { migration, more: { worker: { image } } });
    await project.write(file("shop:1", ""));
    await project.expect(/^repaired/, REPAIR);
    const starts = await project.starts("web", "worker");
    await project.write(file("shop:2", "exit 4"));
    await project.expect(/^fail/, REPAIR);
    await project.expect(/^fail/, REPAIR);
    assertEquals(
      [await project.starts("web", "worker"), await project.countMigrations()],
      [starts, 2],
    );
    await project.write(file("shop:2", ""));
    await project.expect(/^repaired/, REPAIR);
    assertEquals(await project.page(), "two");
  },
};
