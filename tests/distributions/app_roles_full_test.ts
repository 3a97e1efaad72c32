/** Tries the roles for applications on one server, with what the story leaves out: mistakes, MariaDB and old projects. */
import { assertEquals, assertGreater, assertMatch, assertNotMatch } from "@std/assert";
import { exists } from "../../lib/base/deno/storage/exists.ts";
import { dockerTest, writeFile } from "../support/hosts/docker_host.ts";
import { readSections } from "../support/hosts/page_sections.ts";
import {
  imageFolder,
  importImages,
  MISSING_FOR_IMAGES,
  PRIVATE_REGISTRY,
  withTestHosts,
} from "../support/hosts/server_images.ts";
import { Traffic } from "../support/hosts/traffic.ts";
import { eventually } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { sourcesOf } from "../upgrade/programs.ts";
import { Company } from "./story/company.ts";
import { RUNS } from "./story/witness.ts";

const guide = readSections("docs/guide/compose.md", withTestHosts);
const [SHOP, BLOG] = ["shop", "blog"].map((name) => `${name}.example.internal`);
/** Twenty requests a second. Caddy does not repeat a POST that it has sent. Some are under way at each reload. */
const LOAD = Array.from(
  { length: 20 },
  (_, at) => ({
    host: SHOP,
    method: at % 2 ? "GET" : "POST",
    query: at % 9 ? "quick" : "slow",
    pauseMs: 150,
  }),
);
const MARIADB = `services:
  mysql:
    image: mariadb:11.8
    environment: { MARIADB_ROOT_PASSWORD: "a b", MARIADB_DATABASE: wiki }
`;

dockerTest("the roles for applications", async (test) => {
  await using company = new Company();
  await company.open([]);
  const web = await company.addServer("web-1");
  const traffic = await Traffic.start(company.host("ops-1"));
  const { commands: [, , init, , , connect] } = readSections("README.md")(
    "Quick start: three members",
  );
  await company.typeAll([init, connect]);
  await company.pointSitesTo("web-1");
  await web.sh(`echo 127.0.0.1 ${SHOP} >>/etc/hosts`);
  await company.push("shop:1.0");
  await company.type(`cp -r examples/roles .; for name in registry shop_db blog_db; do
    gcheck secret set $name -target role=web <$name.txt; done`);

  const sql = (text) => web.sh(`docker exec shop-db-1 psql -XAtq -U postgres -c "${text}"`);
  const deploy = (flags, code = 0) => company.type(`gcheck deploy fleet.yaml ${flags} -yes`, code);
  /** A step in which the shop loses no request. */
  const stepUnderLoad = (name, work) =>
    test.step(name, async (step) => {
      await traffic.send(LOAD);
      await work().finally(() => traffic.send([]));
      const answers = await traffic.take();
      const lost = answers.filter(({ status, body }) => status !== 200 || !/^shop/.test(body));
      await step.step(
        `${lost.length} of ${answers.length} are lost`,
        () => assertEquals(lost.slice(0, 5), []),
      );
      assertGreater(answers.length, 100);
    });

  const isMoved =
    await test.step("a project of the guide of 0.14.0 moves, with its data", async () => {
      const page = `${(await sourcesOf("0.14.0")).directory}/docs/guide/compose.md`;
      const old = readSections(
        page,
        (text) => withTestHosts(text).replace("caddy:2.10", "caddy:2.11"),
      );
      await company.write(old("Write the files"));
      await company.type("cp shop_db.txt db.txt");
      await company.typeAll(old("Deploy").commands);
      await sql("INSERT INTO orders VALUES ('old', '1')");
      await company.write(guide("Write the files"));
      await company.typeAll(guide("Move an existing project to the roles").commands);
      assertEquals(await company.type(`curl https://${SHOP}`), "shop 1.0\n");
      assertEquals(await sql("SELECT host FROM orders"), "old");
      await eventually(() => company.type("gcheck status"), RUNS);
    });
  if (!isMoved) return;

  await test.step("each container's log has a limit, although Docker ran before", async () => {
    const limits = await web.sh(
      `docker ps -q | xargs docker inspect -f '{{index .HostConfig.LogConfig.Config "max-size"}}'`,
    );
    assertEquals(limits, "10m\n10m\n10m");
  });

  await stepUnderLoad("a release with a slow migration", async () => {
    await company.push("shop:1.1", { migration: "sleep 10" });
    await deploy("-only shop -var tag=1.1");
  });

  await stepUnderLoad("a release that opens its port and never gets healthy", async () => {
    await company.push("shop:1.2", { fault: "unhealthy" });
    assertMatch(await deploy("-only shop -var tag=1.2", 1), /no such column/);
  });

  await stepUnderLoad("another site is added", async () => {
    await company.push("blog:7");
    await company.type("mkdir blog; sed s,/shop:,/blog:, shop/compose.yaml >blog/compose.yaml");
    const { schedules } = guide("A second application");
    await company.write({ schedules: schedules.replace(/ {2}staging:.*/s, "") });
    await deploy("");
  });

  await stepUnderLoad(
    "a typo, or the hostname of another site, leaves all sites serving",
    async () => {
      assertMatch(
        await deploy("-only blog -var 'caddy=encod gzip'", 1),
        /unrecognized directive: encod/,
      );
      assertMatch(
        await deploy(`-only blog -var hosts=${BLOG},${SHOP}`, 1),
        /ambiguous site definition/,
      );
      assertEquals(await company.type(`curl https://${BLOG}`), "blog 7\n");
    },
  );

  await test.step("an application reaches its own services, and no other database", async () => {
    const address = (name) =>
      web.sh(
        `docker inspect -f '{{.NetworkSettings.Networks.${
          name.split("-")[0]
        }_default.IPAddress}}' $(docker ps -q -f name=${name})`,
      );
    const inBlog = (script) => web.sh(`cd /srv/blog; docker compose exec -T web sh -c '${script}'`);
    const reach = (target) => inBlog(`nc -w 2 ${target} 5432 </dev/null && echo yes || echo no`);
    assertEquals(await reach(await address("blog-db")), "yes");
    assertEquals(await reach(await address("shop-db")), "no");
    assertEquals(
      await inBlog("for n in $(seq 20); do wget -qO- web:8000/?quick; done | sort -u"),
      "blog 7",
    );
  });

  await stepUnderLoad("the other site is removed, and its data stays", async () => {
    await company.type("sed -i '/^  blog:/,$d' fleet.yaml");
    await deploy("-prune");
    await eventually(async () => {
      assertNotMatch(await web.sh("docker ps -a; ls /srv/proxy/caddy/sites"), /blog/);
    }, RUNS);
    assertMatch(await web.sh("docker volume ls"), /blog_data/);
  });

  await test.step("old images go, but not the newest ones, nor one in use", async () => {
    await web.sh(`for tag in 1 2 3 4 5 6; do
      sleep 1; echo $tag >/tmp/$tag; tar c /tmp/$tag | docker import - ${PRIVATE_REGISTRY}/shop:2.$tag; done
      systemctl is-active app-cleanup.timer; systemctl start app-cleanup`);
    const left = await web.sh(
      `docker images --format {{.Tag}} ${PRIVATE_REGISTRY}/shop | sort | xargs`,
    );
    assertEquals(left, "1.1 2.2 2.3 2.4 2.5 2.6");
  });

  await test.step("a restore of PostgreSQL is exact, and a damaged dump changes nothing", async () => {
    await sql("CREATE DATABASE queue");
    await sql("CREATE ROLE report LOGIN");
    const dump = await web.sh("/usr/local/sbin/app-db backup shop");
    await sql("DROP DATABASE queue");
    await sql("DROP ROLE report; DELETE FROM orders; CREATE TABLE later (id int)");
    for (const damage of ["head -c 1000", "sed s/PGDMP/PGDMX/", ":"]) {
      await web.sh(`! ${damage} <${dump} | /usr/local/sbin/app-db restore shop`);
    }
    assertEquals(await sql("SELECT count(*) FROM later"), "0");
    assertMatch(
      await web.sh(`/usr/local/sbin/app-db restore shop <${dump}`),
      /previous data is in .*-replaced\.tar/,
    );
    const state = await sql(`SELECT host, to_regclass('later') IS NULL, to_regrole('report'),
      (SELECT count(*) FROM pg_database WHERE datname = 'queue') FROM orders`);
    assertEquals(state, "old|t|report|1");
  });

  await test.step("an export blocks writes until it is unlocked", async () => {
    await web.sh("/usr/local/sbin/app-db export shop >/tmp/export.tar");
    const order = () =>
      company.type(`curl -o /dev/null -w '%{http_code}' -d '' https://${SHOP}/cgi-bin/index.cgi`);
    assertEquals(await order(), "500");
    await web.sh("/usr/local/sbin/app-db unlock shop");
    await eventually(async () => assertEquals(await order(), "200"));
  });

  await test.step("the job dumps MariaDB, keeps the last dumps, and fails for a missing database", async () => {
    await web.sh(`${importImages(await imageFolder(), ["mariadb:11.8"])}
      ${writeFile("/srv/wiki/compose.yaml", MARIADB)} cd /srv/wiki; docker compose up -d`);
    const ask = (text) => web.sh(`docker exec wiki-mysql-1 mariadb '-pa b' -BN wiki -e "${text}"`);
    await eventually(
      () => ask("CREATE TABLE pages (name text); INSERT INTO pages VALUES ('home')"),
      RUNS,
    );
    await company.write({
      schedules:
        `  backups: { file: roles/app_backup.yaml, job: true, cron: 0 3 1 1 *, target: role=web,
        vars-inline: { databases: [wiki/mysql, gone], keep: 2, copy: "cp -r . /tmp/copy" } }\n`,
    });
    await deploy("");
    for (let run = 0; run < 4; run++) {
      await company.type("gcheck schedule run backups -retry");
      await eventually(async () => {
        assertEquals(await web.sh("ls /tmp/copy/wiki.mysql | wc -l"), `${run + 1}`);
        const status = await company.type("gcheck status backups", 1);
        assertMatch(status, /backup of gone +fail/);
        assertNotMatch(status, /repairing/);
      }, RUNS);
    }
    const count = async (folder) => (await web.sh(`ls ${folder}/wiki.mysql`)).split("\n").length;
    assertEquals([await count("/var/backups/apps"), await count("/tmp/copy")], [2, 4]);
    await ask("DROP TABLE pages");
    await web.sh(
      "/usr/local/sbin/app-db restore wiki/mysql <$(ls /tmp/copy/wiki.mysql/* | tail -n 1)",
    );
    assertEquals(await ask("SELECT name FROM pages"), "home");
  });
}, MISSING_FOR_IMAGES ?? (exists(`${PROJECT}dist/servers`) ? undefined : "deno task build"));
