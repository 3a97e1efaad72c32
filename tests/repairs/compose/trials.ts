/**
 * Trials of the check type `compose`. Each begins without a project.
 * @module
 */
import { assert, assertEquals, assertMatch, assertNotEquals, assertNotMatch } from "@std/assert";
import {
  makeImage,
  publishImage,
  REGISTRY,
  startRegistry,
  tryShell,
  writeFile,
} from "../../support/hosts/docker_host.ts";
import { eventually } from "../../support/process.ts";
import { managed, shop, TestProject } from "./project.ts";

const REPAIR = { repair: true, recheck: "5s" };
const WAIT = { timeoutMs: 120_000, intervalMs: 1_000 };
const single = (web) => ({ services: { web: { image: "shop:1", ports: ["8080:80"], ...web } } });

/** The trials of `.ci/run`. */
export const MAIN_TRIALS: Record<string, (project: TestProject) => Promise<void>> = {
  async "a release comes up, and a bad one is rolled back with its cause"(project) {
    assertMatch((await project.release(shop("shop:1"))).file, /^repaired/);
    const db = await project.starts("db");
    const plan = await project.release(shop("shop:3"), { flags: "-dry-run" });
    assertMatch(plan.all, /run migrate, replace web \(a rollback runs the old one-shot/);
    assertEquals(await project.countMigrations(), 1);

    const bad = await project.release(shop("shop:3"));
    assertMatch(bad.file, /was undone: afterwards web .* crashed; web ended with exit 37$/);
    assertMatch(bad.all, /no such table/);
    assertEquals(
      [bad.shop, await project.page(), await project.starts("db")],
      ["pass: ", "one", db],
    );

    const web = await project.starts("web");
    const { file } = await project.release(shop("shop:2", { migration: "exit 4" }));
    assertMatch(file, /was undone: the step "run migrate" .*migrate ended with exit 4$/);
    assertEquals([await project.starts("web"), await project.countMigrations()], [web, 4]);
    await project.expect(/^pass/);
  },

  async "drift is repaired without a one-shot service, and a moved tag stays"(project) {
    await project.host.sh(makeImage("cache:1"));
    await project.write(shop("shop:1", { more: { cache: { image: "cache:1" } } }));
    await project.expect(/^repaired/, REPAIR);
    const cache = await project.starts("cache");
    await project.host.sh(`docker stop shop-db-1; docker rm -f shop-web-1 shop-migrate-1`);
    await project.expect(/^fail: .*: db is stopped \(exit 0\); web has no container$/);
    await project.host.sh(makeImage("cache:1", { page: "moved" }));
    await project.expect(/^warning: .*: cache runs another image than its tag names now$/, REPAIR);
    assertEquals(
      [await project.page(), await project.countMigrations(), await project.starts("cache")],
      ["one", 1, cache],
    );
  },

  async "the containers of another file are left alone"(project) {
    await project.write(single());
    await project.write(
      { services: { web: { environment: { A: "1" } } } },
      "compose.override.yaml",
    );
    await project.compose("up -d");
    const web = await project.starts("web");
    await project.expect(
      /^error: .* from \/srv\/shop\/compose.override.yaml, which "path"/,
      REPAIR,
    );
    assertEquals(await project.starts("web"), web);
  },
};

/** The further trials of the full run. A comment names the public reports about other tools that one repeats. */
export const FURTHER_TRIALS: typeof MAIN_TRIALS = {
  // docker/compose#14001, #10907, #10077 and #9211; community.docker#191.
  async "a project that was started by hand passes, with three calls of docker"(project) {
    const plain = Array.from({ length: 4 }, (_, at) => [`s${at}`, { image: "shop:1" }]);
    const depends_on = {
      migrate: { condition: "service_completed_successfully" },
      debug: { condition: "service_started", required: false },
    };
    await project.write("A='p$w#1 \"x'\n", "web.env");
    await project.write("TAG=1\n", ".env");
    await project.write(shop("shop:${TAG}", {
      web: { env_file: "web.env", environment: { P: "${PWD}" }, depends_on },
      more: {
        ...Object.fromEntries(plain),
        side: { image: "shop:1", network_mode: "service:web", command: "sleep 9999", init: true },
        worker: { image: "shop:1", scale: 2, links: ["db"] },
        idle: { image: "shop:1", deploy: { replicas: 0 } },
        debug: { image: "shop:1", profiles: ["debug"] },
      },
    }));
    await project.compose("up -d");
    await project.host.sh(
      `${writeFile("/usr/local/bin/docker", '#!/bin/sh\necho >>/tmp/calls; exec /bin/docker "$@"')}
       chmod +x /usr/local/bin/docker; rm -f /tmp/calls`,
    );
    await project.expect(/^pass/, REPAIR).finally(() =>
      project.host.sh("rm /usr/local/bin/docker")
    );
    assertEquals(await project.host.sh("wc -l </tmp/calls"), "3");

    await project.host.sh("docker rm -f shop-web-1; docker pause shop-s0-1");
    await project.expect(/^repaired: .*s0 is paused.*web has no container/, REPAIR);
    assertEquals(await project.host.sh("docker exec shop-side-1 wget -qO- 127.0.0.1"), "one");
    await project.compose("up -d --no-deps --scale worker=3 worker");
    await project.expect(/^repaired: .*worker has /, REPAIR);
    assertEquals(await project.countMigrations(), 1);
    await project.write("A=2\n", "web.env");
    await project.expect(/^fail: [^;]*: web has an outdated configuration$/);
  },

  async "add describes a running project, and its adoption restarts nothing"(project) {
    const file = shop("shop:1", { more: { debug: { image: "shop:1", profiles: ["debug"] } } });
    await project.write(file);
    await project.write({ services: { web: { environment: { A: "1" } } } }, "more.yaml");
    await project.compose("-f compose.yaml -f more.yaml -p live --profile debug up -d");
    const fields = {
      path: [TestProject.PATH, "/srv/shop/more.yaml"],
      project: "live",
      profiles: ["debug"],
    };
    for (const [flag, more] of [["", {}], ["-repair -nodes $(hostname)", { repair: true }]]) {
      const added = await project.host.sh(`rm -f /tmp/added.json
        gcheck add -file /tmp/added.json ${flag} compose ${TestProject.PATH} >&2; cat /tmp/added.json`);
      assertEquals(Object.values(JSON.parse(added)).filter(({ type }) => type), [
        { type: "compose", ...fields, ...more },
      ]);
    }
    const list = "docker ps -aq | xargs docker inspect -f '{{.State.StartedAt}}'";
    const starts = await project.host.sh(list);
    const adopted = await project.release(JSON.stringify(file, null, 1), { fields });
    assertMatch(adopted.file, /^repaired/);
    assertEquals(await project.host.sh(list), starts);
  },

  // ansible/ansible#26937.
  async "only the containers of services that have left the file are removed"(project) {
    const debug = { image: "shop:1", profiles: ["debug"] };
    const old = { image: "shop:1", ports: ["8080:80"], volumes: ["data:/data"] };
    await project.release({ services: { old, debug }, volumes: { data: {} } });
    await project.compose("up -d debug");
    await project.compose("run -d --name task old");
    await project.compose("run -T --name ended old true");
    const { file } = await project.release({ services: { ...single().services, debug } });
    assertMatch(file, /^repaired/);
    assertEquals(
      await project.host.sh("docker ps -a --format {{.Names}} | sort | xargs; docker volume ls -q"),
      "ended shop-debug-1 shop-web-1 task\nshop_data",
    );
  },

  // docker/compose#10596.
  async "each kind of bad release leaves the old one serving"(project) {
    await project.release(shop("shop:1"));
    const unhealthy = { healthcheck: { test: ["CMD", "false"], interval: "1s", retries: 1 } };
    const site = { type: "http", url: "http://localhost:8080/", depends_on: "shop" };
    const silent = { command: ["sh", "-c", "echo no listener; sleep 999"], init: true };
    const releases = [
      ["services: { web: { imag: x } }", /validate failed/, /imag/, "web migrate"],
      [shop("127.0.0.1:9/shop:4"), /"pull the image of migrate and web"/, /refused/, "web migrate"],
      [
        shop("shop:2", { migration: "echo bad column; exit 4" }),
        /migrate ended with exit 4/,
        /bad c/,
        "web",
      ],
      [shop("shop:3", { web: { restart: "no" } }), /web ended with exit 37/, /no such table/],
      [shop("shop:2", { web: unhealthy }), /web is unhealthy/, /./],
      [shop("shop:2", { web: silent }), /"site" failed/, /no listener/],
    ];
    for (const [file, reason, output, kept] of releases) {
      const readKept = async () => kept && await project.starts(...kept.split(" "));
      const before = await readKept();
      const result = await project.release(file, { checks: { site } });
      assertMatch(result.file, /^fail: .* was undone/);
      assertMatch(result.file, reason);
      assertMatch(result.all, output);
      assertEquals([result.shop, result.site, await project.page()], ["pass: ", "pass: ", "one"]);
      assertEquals(await readKept(), before);
    }
  },

  async "a lasting status 500 is rolled back at once, and a slow start is awaited"(project) {
    const healthcheck = { test: ["CMD", "wget", "-qO-", "127.0.0.1"], interval: "1s" };
    const url = "http://localhost:8080/cgi-bin/page";
    const site = { type: "http", url, retry: { attempts: 60, delay: "1s" }, depends_on: "shop" };
    /** Its page has this status for its first requests. */
    const release = async (status, requests, recheck = "10s") => {
      const page = `#!/bin/sh\necho >>/runs/count; status=200
        [ $(wc -l </runs/count) -gt ${requests} ] || status=${status}
        printf 'Status: %s\\r\\n\\r\\n' $status`;
      await project.write(page, `${status}-${requests}/page`);
      await project.host.sh("chmod +x /srv/shop/*/page");
      const volumes = [`./${status}-${requests}:/www/cgi-bin`, "/srv/runs:/runs"];
      const command = ["sh", "-c", `[ ${requests} = 0 ] || : >/runs/count; . /start`];
      const file = single({ healthcheck, volumes, command });
      return await project.release(file, { checks: { site }, fields: { recheck } });
    };
    await release(200, 0);
    const bad = await release(500, 20);
    assertMatch(bad.file, /was undone: afterwards "site" failed: .*status is 500, expected 200$/);
    assertEquals(bad.site, "pass: ");
    for (const slow of [[503, 12], [500, 2], [500, 12, "11s"]]) {
      assertMatch((await release(...slow)).file, /^repaired/, String(slow));
    }
  },

  async "a first installation that fails stays, and its one-shot service is not repeated"(project) {
    const { file } = await project.release(shop("shop:1", { migration: "exit 4" }));
    assertMatch(file, /stays, since its service did not run before.*migrate ended with exit 4/);
    assertMatch(
      await project.expect(/^fail: .*migrate ended with exit 4/, REPAIR),
      /runs again only/,
    );
    assertEquals(await project.countMigrations(), 1);
    assertMatch((await project.release(shop("shop:1"))).file, /^repaired/);
    assertEquals(await project.page(), "one");
  },

  async "restart_after restarts only the services that use a file"(project) {
    const command = ["sh", "-c", "cp /page /www/index.html; . /start"];
    const web = { command, env_file: "web.env", volumes: ["./page:/page:ro"] };
    const release = (page, env, flags) =>
      project.release(
        { services: { ...single(web).services, db: { image: "shop:1" } } },
        {
          checks: { page: managed("page", page), env: managed("web.env", env) },
          fields: { restart_after: ["page", "env"] },
          flags,
        },
      );
    assertMatch((await release("a", "A=1", "-dry-run")).all, /: create db and web/);
    await release("a", "A=1");
    const db = await project.starts("db");
    assertMatch((await release("b", "A=1", "-dry-run")).all, /compose.yaml: restart web"/);
    await release("b", "A=1");
    assertEquals(await project.page(), "b");
    await release("b", "A=2");
    assertEquals(await project.host.sh("docker exec shop-web-1 sh -c 'echo $A'"), "2");
    assertEquals(await project.starts("db"), db);
  },

  // docker/compose#11931.
  async "a config inside the file reaches its container"(project) {
    const withPage = (content) => ({
      ...single({ configs: [{ source: "page", target: "/www/index.html" }] }),
      configs: { page: { content } },
    });
    for (const content of ["a", "b"]) {
      assertMatch((await project.release(withPage(content))).file, /^repaired/);
      assertEquals(await project.page(), content);
    }
  },

  async "a new override file is removed by the rollback"(project) {
    await project.release(single());
    const { more } = await project.release(single(), {
      checks: { more: managed("more.yaml", { services: { web: { image: "shop:3" } } }) },
      fields: { path: [TestProject.PATH, "/srv/shop/more.yaml"] },
    });
    assertMatch(more, /was undone: afterwards web/);
    assertEquals(await project.page(), "one");
  },

  async "a change that the daemon's crash has interrupted is rolled back"(project) {
    await project.release(shop("shop:1"));
    const web = await project.starts("web");
    const sent = project.release(shop("shop:2", { migration: "sleep 15; exit 4" }));
    await eventually(async () => assertEquals(await project.countMigrations(), 2), WAIT);
    await project.host.sh("systemctl kill -s KILL member");
    await sent.catch(() => {});
    await project.host.sh("systemctl restart member");
    await eventually(async () => assertEquals(await project.page(), "one"), WAIT);
    await eventually(() => project.expect(/^pass/), WAIT);
    assertEquals([await project.starts("web"), await project.countMigrations()], [web, 2]);
  },

  // community.docker#802.
  async "a registry serves a missing image, and a tag that moves there changes nothing"(project) {
    await startRegistry(project.host);
    const image = `${REGISTRY}/shop:latest`;
    await project.host.sh(publishImage(image, { page: "first" }));
    const plan = await project.release(single({ image }), { flags: "-dry-run" });
    assertMatch(plan.all, /pull the image of web, create web .*the image of web, whose tag has no/);
    assertEquals(await project.host.sh(`docker images -q ${image}`), "");
    await project.release(single({ image }));
    await project.host.sh(publishImage(image, { page: "second" }));
    await project.expect(/^pass/, REPAIR);
    await project.host.sh(`docker pull -q ${image}; docker stop shop-web-1`);
    await project.expect(/^warning: .*web runs another image/, REPAIR);
    assertEquals(await project.page(), "first");
  },

  // ansible/ansible#69728; community.docker#142.
  async "running: false stops the project once, and starts nothing for a new file"(project) {
    await project.release(shop("shop:1"));
    const fields = { ...REPAIR, running: false };
    await project.expect(/^repaired: .*db runs, expected stopped/, fields);
    await project.expect(/^pass/, fields);
    assertMatch((await project.release(shop("shop:2"), { fields })).file, /^repaired/);
    assertEquals(await project.host.sh("docker ps -q"), "");
    await project.expect(/^repaired/, REPAIR);
    assertEquals([await project.page(), await project.countMigrations()], ["two", 2]);
    await project.compose("down");
    await project.expect(/^repaired/, REPAIR);
    assertEquals(await project.countMigrations(), 2);
    await project.compose("down --volumes");
    await project.expect(/^repaired/, REPAIR);
    assertEquals(await project.countMigrations(), 3);
  },

  async "a slow crash loop fails, unless its restarts are allowed"(project) {
    await project.write(single({ restart: "always", command: "sleep 11", init: true }));
    await project.compose("up -d");
    const restarts = "docker inspect -f {{.RestartCount}} shop-web-1";
    await eventually(async () => assert(Number(await project.host.sh(restarts)) >= 2), WAIT);
    await project.expect(/^fail: .*web (is in a crash loop|.* is restarting)/);
    await project.expect(/^pass/, { allow_restarts: "web" });
  },

  async "a container that is starting is awaited"(project) {
    const healthcheck = { test: ["CMD", "true"], interval: "8s" };
    await project.write(single({ healthcheck }));
    await project.compose("up -d");
    await project.expect(/^pass/, { timeout: "1m" });
  },

  async "a hash that up does not change only warns"(project) {
    // The member has the right hashes of the files of other trials.
    const more = { unseen: { image: "shop:1" } };
    await project.write(shop("shop:1", { more }));
    const script = '#!/bin/sh\ncase $* in *--hash*) /bin/docker "$@" | sed s/$/0/; exit; esac\n' +
      'exec /bin/docker "$@"';
    await project.host.sh(
      `${writeFile("/usr/local/bin/docker", script)} chmod +x /usr/local/bin/*r`,
    );
    try {
      await project.expect(/^warning: .*db has another hash/, REPAIR);
      assertMatch((await project.release(shop("shop:2", { more }))).file, /^repaired/);
      const web = await project.starts("web", "migrate");
      await project.expect(/^warning/, REPAIR);
      assertEquals(await project.starts("web", "migrate"), web);
    } finally {
      await project.host.sh("rm /usr/local/bin/docker");
    }
  },

  async "the filter dotenv is exact for any value"(project) {
    const all = String.fromCharCode(...Array.from({ length: 127 }, (_, code) => code + 1));
    const values = [all, "a\r\nb", "\\", '\\"', "\\n \\$A ${A} $$ \\0101", " é # '", ""];
    const lines = (prefix) =>
      values.map((_, at) => `${prefix}${at}="{{vars.v${at} | dotenv}}"\n`).join("");
    const environment = Object.fromEntries(values.map((_, at) => [`C${at}`, `\${B${at}}`]));
    const role = {
      defaults: Object.fromEntries(values.map((value, at) => [`v${at}`, value])),
      env: managed("web.env", lines("A")),
      variables: managed(".env", lines("B")),
    };
    await project.write(single({ env_file: "web.env", environment }));
    await project.host.sh(`${writeFile("/tmp/env.json", JSON.stringify(role))}
      gcheck check /tmp/env.json`);
    await project.expect(/^repaired/, REPAIR);
    const { stdout } = await tryShell(project.host, "docker exec shop-web-1 cat /proc/1/environ");
    const found = new Map(stdout.split("\0").map((line) => [line.slice(0, 2), line.slice(3)]));
    for (const prefix of "AC") assertEquals(values.map((_, at) => found.get(prefix + at)), values);
  },

  async "no result quotes the configuration"(project) {
    await project.write(single({ image: "shop:${TAG}", env_file: "web.env" }));
    await project.write("TAG=hunter2\n", ".env");
    await project.write("hunter2 is=no name\n", "web.env");
    assertNotMatch(await project.expect(/^fail: .*Compose rejects its files/), /hunter2/);
    await project.write("A=hunter2\n", "web.env");
    const checks = { shop: { type: "compose", path: TestProject.PATH, repair: true } };
    const { all } = await project.send(checks, "-dry-run");
    assertMatch(all, /pull the image of web/);
    assertNotMatch(all, /hunter2/);
  },

  // watchtower#1286 and dockhand#844.
  async "a container that shares the network of a restarted one is restarted"(project) {
    const side = {
      image: "shop:1",
      network_mode: "service:web",
      command: "sleep 9999",
      init: true,
    };
    const file = (more = {}) => ({ services: { ...single().services, side, ...more } });
    const assertJoined = async () => {
      const page = await project.host.sh("docker exec shop-side-1 wget -qO- 127.0.0.1");
      assertEquals(page.trim(), "one");
    };
    await project.write(file());
    await project.compose("up -d");
    await project.expect(/^pass/);
    await project.host.sh("docker restart shop-web-1");
    await project.expect(/^fail: .*: side is cut off from web, which has restarted$/);
    await project.expect(/^repaired/, REPAIR);
    await assertJoined();

    await project.host.sh("docker stop shop-web-1");
    await project.expect(/^repaired/, REPAIR);
    await assertJoined();

    await project.host.sh("docker stop shop-web-1");
    const checks = { conf: managed("conf", "a") };
    const changed = file({ cache: { image: "shop:1" } });
    assertMatch((await project.release(changed)).file, /^repaired/);
    await assertJoined();

    changed.services.web.volumes = ["./conf:/conf"];
    await project.write("old", "conf");
    await project.write(changed);
    await project.compose("up -d");
    const { conf } = await project.release(changed, { checks, fields: { restart_after: "conf" } });
    assertMatch(conf, /^repaired/);
    await assertJoined();
  },

  async "a mistyped profile warns, and a directory in place of the file is named"(project) {
    await project.write(single({ profiles: ["shop", "all"] }));
    await project.expect(/^warning: .*: no service has the profile "shpo"$/, { profiles: "shpo" });
    await project.compose("--profile shop up -d");
    await project.expect(/^pass/, { profiles: ["shop", "all"] });
    await project.expect(/^fail: .*: \/srv\/shop is a directory; "path"/, { path: "/srv/shop" });
  },

  async "a Docker or a Compose that cannot be used is an error"(project) {
    const { host } = project;
    await project.write(single());
    for (
      const [script, reason] of [
        ["echo unknown command >&2; exit 1", /^error: "docker compose" is not installed/],
        ['[ "$2" != version ] || exec echo 2.5.0; exit 1', /^error: .*2.5.0 is too old/],
      ]
    ) {
      await host.sh(`${writeFile("/usr/local/bin/docker", `#!/bin/sh\n${script}`)}
        chmod +x /usr/local/bin/docker`);
      await project.expect(reason, REPAIR).finally(() => host.sh("rm /usr/local/bin/docker"));
    }
    await host.sh("mv /usr/bin/docker /tmp");
    await project.expect(/^error: the program docker is not installed$/)
      .finally(() => host.sh("mv /tmp/docker /usr/bin"));
    await host.sh("systemctl kill -s STOP --kill-whom main docker");
    await project.expect(/^error: docker did not answer within \d+ s$/, { timeout: "10s" })
      .finally(() => host.sh("systemctl kill -s CONT --kill-whom main docker"));
    await host.sh("systemctl stop docker.service");
    await project.expect(/^error: docker.service is stopped/, REPAIR);
    const { file } = await project.release(single({ image: "shop:2" }));
    assertMatch(file, /^skipped: .* cannot change now: docker.service is stopped/);
    assertNotEquals((await tryShell(host, "systemctl is-active docker")).code, 0);
    await host.sh("systemctl start docker");
  },
};

/** A trial for a Compose that can build without the plugin buildx. See community.docker#1005 and #1098. */
export async function tryBuild(project: TestProject): Promise<void> {
  const release = (page, flags) =>
    project.release(
      { services: { web: { build: ".", ports: ["8080:80"] } } },
      {
        checks: {
          recipe: managed("Dockerfile", `FROM shop:1\nRUN echo ${page} >/www/index.html\n`),
        },
        fields: { restart_after: "recipe" },
        flags,
      },
    );
  assertMatch((await release("a", "-dry-run")).all, /cannot restore the image that web builds/);
  assertEquals(await project.host.sh("docker images -q shop-web"), "");
  for (const page of ["a", "b"]) {
    const { recipe, shop } = await release(page);
    assertMatch(recipe, /^repaired/);
    assertEquals([shop, await project.page()], ["pass: ", page]);
  }
}

/** Like `tryBuild`, for a service that runs the image which another one builds. */
export async function trySharedImage(project: TestProject): Promise<void> {
  const image = "127.0.0.1:9/built:1";
  await project.write("FROM shop:2\n", "Dockerfile");
  const { file } = await project.release({
    services: { builder: { image, build: "." }, ...single({ image }).services },
  });
  assertMatch(file, /^repaired/);
  assertEquals(await project.page(), "two");
}
