/**
 * The first years of a small company. It types the README and the guides on the same servers, without a reset, and
 * under a steady stream of requests. `STORY_LOG=1` prints each command with its output.
 */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { exists } from "../../lib/base/deno/storage/exists.ts";
import { cachedRoot } from "../support/hosts/debian_root.ts";
import { dockerTest, makeImage } from "../support/hosts/docker_host.ts";
import { readSections } from "../support/hosts/page_sections.ts";
import { MISSING_FOR_IMAGES, withTestHosts } from "../support/hosts/server_images.ts";
import { eventually } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { CONTROL_C, TerminalSession } from "../support/terminal.ts";
import { sourcesOf } from "../upgrade/programs.ts";
import { RELEASES } from "../upgrade/releases.ts";
import { addressOf, Company } from "./story/company.ts";
import { RUNS, type StepOutcome, StoryWitness } from "./story/witness.ts";

const rewrite = (page) =>
  withTestHosts(page).replaceAll("10.0.0.3", addressOf("db-1"))
    .replace("https://hooks.example.com/x", `http://${addressOf("ops-1")}:8099/`);
const readme = readSections("README.md", rewrite);
const [compose, databases, team, upgrading] = ["compose", "databases", "team", "upgrading"]
  .map((name) => readSections(`docs/guide/${name}.md`, rewrite));

const [_BUILD, _KEY, INIT, _JOIN, _JOIN_DB, CONNECT] =
  readme("Quick start: three members").commands;
/** The rest of this section monitors the load and the clock of the machine that runs the test. */
const [SET_RECEIVER] = readme("An alert").commands;
/** 0.14.0 has receivers only in the configuration of each member. */
const LOCAL_RECEIVER = [
  "gcheck copy -mode 600 alerts.yaml /etc/gossipcheck/config.d/",
  "gcheck run systemctl reload gossipcheck",
  "gcheck notify test",
];
const FIRST_RELEASE = readme("A release, and a bad one");
const CI_JOB = team("Give CI a key").commands.at(-1);
const LAST = RELEASES.at(-1).version;

const TEST = /^\[TEST\]/;
const DEPLOYED = /^\[DEPLOY\] the cluster has finished deploying.* is deployed/;
const FAILED = /^\[DEPLOY\] Deploy of fleet.yaml failed.*rolled back/;

const asCi = (line) => line.replace("gcheck ", CI_JOB.command.replace(/deploy .*/, ""));
const asBo = (line) => `export HOME=/bo; ${line}`;
const onOneServer = ({ command, output }) => ({
  command,
  output: output.filter((it) => !/web-2|watching/.test(it)),
});
const withoutQuestion = ({ command, output }) =>
  output.some((it) => it.includes("[y/N]"))
    ? { command: `${command} -yes`, output: [] }
    : { command, output };

/** A clone of the last release in which `deno task build` has run. */
async function buildLastRelease() {
  const { directory } = await sourcesOf(LAST);
  const deno = Deno.env.get("DENO_COMPILE") ?? Deno.execPath();
  return await cachedRoot(
    "last-release",
    `set -e; cp -a '${directory}' "$1"; cd "$1"
    DENO_TLS_CA_STORE=system,mozilla '${deno}' task build`,
  );
}

/** Each step does its work, and returns what must be true afterwards. */
function listSteps(company: Company, witness: StoryWitness, lastRelease: string) {
  const laptop = company.host("ops-1");
  const typeSection = async (section) => {
    await company.write(section);
    await company.typeAll(section.commands);
  };
  const ask = (name, app, sql) =>
    company.host(name).sh(`docker exec ${app}-db-1 psql -XAt -U postgres -c "${sql}"`);
  /** Asserts that a database has all these orders, and none of another site. */
  const assertOrders = async (name, app, site, ids = witness.listOrders(site)) => {
    assertEquals(
      await ask(name, app, "SELECT DISTINCT host FROM orders"),
      `${site}.example.internal`,
    );
    const stored = new Set((await ask(name, app, "SELECT id FROM orders")).split("\n").map(Number));
    assert(ids.length > 0);
    assertEquals(ids.filter((id) => !stored.has(id)), []);
  };
  const awaitMessage = (pattern) =>
    eventually(async () => assertMatch((await witness.listMessages()).join("\n"), pattern), RUNS);
  const openTerminal = (command) => {
    const inside = {
      program: "sh",
      args: ["-c", `exec ${command}`],
      environment: { TERM: "xterm" },
    };
    const { program, args } = laptop.inside(inside);
    // Control-C would end nsenter, and with it the terminal.
    return new TerminalSession({ program: "env", args: ["--ignore-signal=INT", program, ...args] });
  };
  const [RELEASE] = compose("Release from CI").commands;
  const release = (tag, output = RELEASE.output) =>
    company.typeAll([{ command: RELEASE.command.replace("1.1", tag), output }], asCi);
  const [ROLLBACK, BAD_RELEASE] = compose("A bad release").commands;
  let savedOrders: number[];

  return {
    async [`the README, on one server of ${LAST}`]() {
      const web = await company.addServer("web-1");
      await web.sh(`systemctl start docker; ${makeImage("nginx:1.28")}
        systemctl stop docker.socket docker.service`);
      await company.typeAll([INIT], (line) => `${lastRelease}/${line}`);
      await company.typeAll([CONNECT]);
      await company.write(readme("An alert"));
      for (const line of LOCAL_RECEIVER) await company.type(line);
      await typeSection({
        ...FIRST_RELEASE,
        commands: FIRST_RELEASE.commands.slice(0, -1).map(onOneServer),
      });
      return { messages: [TEST, DEPLOYED] };
    },

    async "the README's bad release"() {
      await company.typeAll([onOneServer(FIRST_RELEASE.commands.at(-1))]);
      assertEquals(await company.host("web-1").sh("curl -fsS localhost"), "nginx:1.28");
      return { messages: [FAILED] };
    },

    async "the first application"() {
      await company.pointSitesTo("web-1");
      await company.push("shop:1.0");
      await company.write(compose("Write the files"));
      await typeSection(compose("Deploy"));
      return { pages: { shop: "shop 1.0" }, messages: [DEPLOYED] };
    },

    async "the upgrade"() {
      const versions = () => company.host("web-1").sh("gcheck list-members");
      assertMatch(await versions(), new RegExp(` ${LAST} `));
      await company.typeAll(upgrading("Over SSH").commands.slice(1));
      assertNotMatch(await eventually(versions, RUNS), new RegExp(` ${LAST} `));
      return {};
    },

    async "the receiver moves into the cluster"() {
      await company.typeAll([SET_RECEIVER]);
      await company.type(
        "gcheck run 'rm /etc/gossipcheck/config.d/alerts.yaml && systemctl reload gossipcheck'",
      );
      // `notify set` sends no test while the local receiver wins.
      await company.type("gcheck notify test");
      return { messages: [TEST] };
    },

    async "a key for CI, and its first release"() {
      await company.typeAll(team("Give CI a key").commands.slice(0, -1));
      await company.push("shop:1.1");
      await release("1.1");
      return { pages: { shop: "shop 1.1" }, messages: [DEPLOYED] };
    },

    async "a second application, and a staging copy"() {
      await company.push("blog:7");
      await company.type("mkdir blog; sed s,/shop:,/blog:, shop/compose.yaml >blog/compose.yaml");
      await typeSection(compose("A second application"));
      return { pages: { blog: "blog 7", staging: "shop 1.1" }, messages: [DEPLOYED] };
    },

    async "a colleague's change"() {
      await laptop.sh(`mkdir -p /bo/.ssh; ssh-keygen -q -t ed25519 -N '' -f /bo/.ssh/id_ed25519
        cp /bo/.ssh/id_ed25519.pub ~/bo.pub`);
      const [add, trust, connect] = team("Add a colleague").commands;
      await company.typeAll([add, trust].map(withoutQuestion));
      await company.typeAll([connect], asBo);
      await company.type(
        "sed -i 's/^      name: shop$/&\\n      caddy: header X-Editor bo/' fleet.yaml",
      );
      await company.type(asBo("gcheck deploy fleet.yaml -yes"));
      assertMatch(await company.type("curl -i https://shop.example.internal"), /x-editor: bo/i);
      return { messages: [DEPLOYED] };
    },

    async "the next release from CI"() {
      await company.push("shop:1.2");
      await release("1.2");
      assertMatch(await company.type("gcheck deployments"), /\bci\b[^]*\bbo\b[^]*\bci\b/);
      return { pages: { shop: "shop 1.2" }, messages: [DEPLOYED] };
    },

    async "a rollback"() {
      assertNotMatch(await company.type(ROLLBACK.command), /warning/);
      return {
        pages: { shop: "shop 1.1" },
        messages: [/^\[DEPLOY\].*rollback shop.* is deployed/],
      };
    },

    async "a release that opens its port and never gets healthy"() {
      await company.push("shop:1.3", { fault: "unhealthy" });
      await company.typeAll([BAD_RELEASE], asCi);
      return { messages: [FAILED] };
    },

    async "a healthy release that answers 500"() {
      await company.push("shop:1.4", { fault: "500" });
      await release("1.4", ["…", "Deploy failed."]);
      return { mayLose: ["shop"], messages: [FAILED] };
    },

    async "logs, a task and a console"() {
      const [logs, task, shell] = compose("Daily work").commands;
      const readMigration = () =>
        company.host("web-1").sh("docker inspect -f {{.State.StartedAt}} shop-migrate-1");
      const migration = await readMigration();
      assertMatch(await company.type(task.command), /sent \d+/);
      assertEquals(await readMigration(), migration);

      await using following = openTerminal(logs.command);
      await following.waitFor(/\| listening$/m);
      await following.type(CONTROL_C);
      await following.waitFor(/\[y\/n\]/i);
      await following.type("y\n");
      await following.ended();
      await eventually(() => company.host("web-1").sh("! pgrep -f '[l]ogs -f'"), RUNS);

      await using terminal = openTerminal(shell.command);
      await terminal.waitFor(/\/ # /);
      await terminal.type('echo "$RELEASE"; exit\n');
      assertMatch((await terminal.ended()).screen, /^shop 1\.1/m);
      return {};
    },

    async "staging is removed"() {
      await assertOrders("web-1", "staging", "staging");
      await witness.dropSite("staging");
      await company.type("sed -i '/^  staging:/,/staging_db/d' fleet.yaml");
      await typeSection(compose("Remove an application"));
      await eventually(async () => {
        const left = "docker ps -a --format {{.Names}}; ls /srv/proxy/caddy/sites";
        assertNotMatch(await company.host("web-1").sh(left), /staging/);
      }, RUNS);
      await company.host("web-1").sh(
        "test -e /var/lib/docker/volumes/staging_data/_data/PG_VERSION",
      );
      return {
        messages: [DEPLOYED, /^\[REPAIR\].*have no site/, /^\[REPAIR\].*have no containers/],
      };
    },

    async "a backup"() {
      savedOrders = witness.listOrders("blog");
      await typeSection(databases("Back up each night"));
      await eventually(async () => {
        assertMatch(
          await laptop.sh("ls /store/backups/*"),
          /blog:\n.*Z\.tar\n\n.*shop:\n.*Z\.tar$/,
        );
      }, RUNS);
      return { messages: [DEPLOYED] };
    },

    async "a backup that cannot be copied"() {
      const run = databases("Back up each night").commands.at(-1).command;
      await company.host("web-1").sh("mv ~/.rclone.conf ~/kept");
      await company.type(run);
      await awaitMessage(/backups are copied/);
      await company.type("gcheck status", 1);
      await company.host("web-1").sh("mv ~/kept ~/.rclone.conf");
      await company.type(run);
      return { messages: [/^\[CRITICAL\] backups\/backups are copied/, /^\[RESOLVED\] backups/] };
    },

    async "a new password"() {
      await typeSection(databases("Change the password"));
      const read = `cd /srv/shop; docker compose exec -T web sh -c 'printf %s "$PGPASSWORD"'`;
      const password = await company.type("cat new_password.txt");
      await eventually(async () => {
        assertEquals(await company.host("web-1").sh(read), password);
        assertMatch(await company.host("web-1").sh("docker ps -q -f name=shop-web"), /^\w+$/);
      }, RUNS);
      return { mayLose: ["shop"], messages: [/^\[REPAIR\] shop\/shop has its variables/] };
    },

    async "two more servers"() {
      await company.addServer("db-1");
      const { commands, files, schedules } = databases("Move a database to its own server");
      await company.write({ files: files.slice(0, 1), schedules });
      await company.typeAll(commands.slice(0, -2));
      // Only the secret that `install-ssh.sh` has sent allows this repair.
      const repairs = ["db-1", "ops-1"].map((it) =>
        new RegExp(`^\\[REPAIR\\] rclone/.* on ${it}:`)
      );
      return { messages: [...repairs, DEPLOYED] };
    },

    async "the database moves"() {
      const { commands, files } = databases("Move a database to its own server");
      await company.write({ files: files.slice(1) });
      await company.type(
        "sed -i -e '0,/postgres: db/{//d}' -e 's/\\[shop, blog\\]/[blog]/' fleet.yaml",
      );
      await company.typeAll(commands.slice(-2));
      return { mayLose: ["shop"], messages: [DEPLOYED] };
    },

    async "CI releases beside the database"() {
      await assertOrders("db-1", "shop-db", "shop");
      await assertOrders("web-1", "blog", "blog");
      await release("1.2");
      return { pages: { shop: "shop 1.2" }, messages: [DEPLOYED] };
    },

    async "the first server dies, and is replaced"() {
      await company.destroy("web-1");
      await awaitMessage(/web-1 has failed/);
      const { code, stdout } = await company.run("gcheck status");
      assert(code !== 0 && /web-1/.test(stdout), stdout);
      await company.addServer("web-2");
      await company.pointSitesTo("web-2");
      await company.typeAll(databases("Replace a dead server").commands);
      await company.type("gcheck notify test");
      return {
        mayLose: ["shop", "blog"],
        messages: [/^\[CRITICAL\].*web-1/, /^\[ENDED\].*web-1/, TEST],
      };
    },

    async "a restore on the new server"() {
      const [list, restore] = databases("Restore a backup").commands
        .map(({ command }) => command.replace("web-1", "web-2"));
      const DUMP = /[\d-]+T\d+Z\.tar/;
      await company.type(restore.replace(DUMP, (await company.type(list)).match(DUMP)[0]));
      await assertOrders("web-2", "blog", "blog", savedOrders);
      await assertOrders("db-1", "shop-db", "shop");
      assertMatch(await company.type("gcheck plan fleet.yaml -strict"), /no changes/);
      return {};
    },
  } satisfies Record<string, () => Promise<StepOutcome>>;
}

dockerTest("the guides work one after the other, on the same servers", async (test) => {
  const lastRelease = await buildLastRelease();
  await using company = new Company();
  await company.open([lastRelease]);
  const witness = await StoryWitness.start(company);
  for (const [name, work] of Object.entries(listSteps(company, witness, lastRelease))) {
    let isDone = false;
    await test.step(name, async (step) => {
      await witness.judge(step, await work());
      isDone = true;
    });
    // A lost request or a wrong message fails the test, but leaves the next steps meaningful.
    if (!isDone) break;
  }
}, MISSING_FOR_IMAGES ?? (exists(`${PROJECT}dist/servers`) ? undefined : "deno task build"));
