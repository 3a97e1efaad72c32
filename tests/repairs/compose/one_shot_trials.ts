/**
 * Trials of the check type `compose` with one-shot services that are slow, that fail at first, or that refuse to run.
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { tryShell } from "../../support/hosts/docker_host.ts";
import { eventually } from "../../support/process.ts";
import { managed, shop, TestProject } from "./project.ts";

const WAIT = { timeoutMs: 120_000, intervalMs: 1_000 };

/** A release whose migration refuses a newer schema than its own. */
function versioned(version: number) {
  const migration = `[ ! -e /data/${version + 1} ] || exit 5; touch /data/${version}`;
  return shop(`shop:${version}`, { migration });
}

/** A migration that ends when the test lets it, and that logs how. */
const GATED = "trap 'echo cut >>/runs/log; exit 143' TERM; echo begin >>/runs/log; " +
  "until [ -e /runs/go ]; do sleep 0.2; done; echo end >>/runs/log";
const readLog = ({ host }: TestProject) => host.sh("xargs </srv/runs/log");

/** The trials of `.ci/run`. */
export const MAIN_ONE_SHOT_TRIALS: Record<string, (project: TestProject) => Promise<void>> = {
  async "a rollback brings the old services back although the old migration fails"(project) {
    await project.write(versioned(2));
    await project.compose("up -d");
    const bad = await project.release(versioned(3));
    assertMatch(bad.file, /was undone: .*gone on without migrate, which ended with exit 5$/);
    assertEquals([bad.shop, await project.page()], ["pass: ", "two"]);
    await project.host.sh("docker rm -f shop-web-1");
    await project.expect(/^repaired: [^;]*web has no container$/, { repair: true });
  },
};

/** The further trials of the full run. */
export const ONE_SHOT_TRIALS: typeof MAIN_ONE_SHOT_TRIALS = {
  async "gcheck rollback brings the old services back although the old migration fails"(project) {
    await project.host.sh("mkdir -p /srv/role");
    const deploy = async (file) => {
      await project.write({
        file: managed("compose.yaml", file),
        shop: { type: "compose", path: TestProject.PATH, repair: true, depends_on: "file" },
      }, "../role/shop.json");
      await project.host.sh("gcheck deploy /srv/role/shop.json -yes -nodes '*' -stage-delay 1s");
    };
    await deploy(versioned(1));
    await deploy(versioned(2));
    await project.host.sh("gcheck rollback shop -yes -stage-delay 1s");
    assertEquals(await project.page(), "one");
    await project.expect(/^pass/);
  },

  async "a migration is awaited through its restart policy"(project) {
    await project.release(shop("shop:1"));
    const file = shop("shop:2", { migration: "sleep 1; [ $$(wc -l </runs/count) -gt 3 ]" });
    file.services.migrate.restart = "on-failure";
    assertMatch((await project.release(file)).file, /^repaired/);
    assertEquals([await project.page(), await project.countMigrations()], ["two", 4]);

    const failing = shop("shop:1", { migration: "exit 4" });
    failing.services.migrate.restart = "on-failure:2";
    assertMatch((await project.release(failing)).file, /was undone.*migrate ended with exit 4/);
    assertEquals([await project.page(), await project.countMigrations()], ["two", 7]);
  },

  async "a migration is stopped at the action_timeout of the project"(project) {
    await project.release(shop("shop:1"));
    const fields = { action_timeout: "20s" };
    const { file } = await project.release(shop("shop:2", { migration: GATED }), { fields });
    assertMatch(file, /was undone: the step "run migrate" .* timed out/);
    assertEquals([await readLog(project), await project.page()], ["begin cut", "one"]);
  },

  async "a repair of unmanaged files stops its own migration at the timeout, and no other"(
    project,
  ) {
    const fields = { repair: true, action_timeout: "20s", timeout: "20s" };
    await project.write(shop("shop:1"));
    await project.compose("up -d");
    await project.write(shop("shop:2", { migration: GATED }));
    await project.expect(/^fail/, fields);
    assertEquals([await readLog(project), await project.page()], ["begin cut", "one"]);
    await project.expect(/^fail: .*migrate ended with exit 143/, fields);

    // After two restarts, it no longer counts as starting, so the repair runs.
    const file = shop("shop:2", {
      migration: `[ $$(wc -l </runs/count) -gt 4 ] || exit 1; ${GATED}`,
    });
    file.services.migrate.restart = "on-failure";
    await project.write(file);
    await project.compose("up -d migrate");
    await eventually(async () => assertEquals(await readLog(project), "begin cut begin"), WAIT);
    assertMatch(await project.expect(/^fail/, { ...fields, action_timeout: "3s" }), /timed.out/);
    assertEquals(await readLog(project), "begin cut begin");
  },

  async "the rollback after a crash of the daemon names the failure of the old migration"(project) {
    const { host } = project;
    await project.release(versioned(1));
    const file = versioned(2);
    file.services.web.healthcheck = { test: ["CMD", "false"], start_period: "1h" };
    const sent = project.release(file);
    await eventually(async () => assertEquals(await project.page(), "two"), WAIT);
    await host.sh("systemctl kill -s KILL member");
    await sent.catch(() => {});
    await host.sh("systemctl restart member");
    const named = /went down before it was verified; .*without migrate, which ended with exit 5/;
    const results =
      "gcheck results | grep -oE '^[0-9A-Z]{4,}' | xargs -n 1 gcheck -output jsonl results";
    await eventually(async () => assertMatch((await tryShell(host, results)).stdout, named), WAIT);
    assertEquals(await project.page(), "one");
  },

  async "a new migration outlasts a crash of the daemon"(project) {
    const { host } = project;
    const { services: { db, web }, volumes } = shop("shop:1", { web: { depends_on: ["db"] } });
    await project.release({ services: { db, web }, volumes });
    const sent = project.release(shop("shop:2", { migration: GATED }));
    await eventually(async () => assertEquals(await readLog(project), "begin"), WAIT);
    await host.sh("systemctl kill -s KILL member");
    await sent.catch(() => {});
    await host.sh("systemctl restart member");
    await eventually(() => host.sh("pgrep -f '[.]State[.]Running'"), WAIT);
    await host.sh("touch /srv/runs/go");
    await eventually(() => project.expect(/^pass/), WAIT);
    assertEquals([await readLog(project), await project.page()], ["begin end", "one"]);
  },

  async "a service without a restart policy that ends with 0 fails with a hint"(project) {
    const file = (base) => ({
      services: { base: { image: "shop:1", command: "true", ...base }, web: { image: "shop:1" } },
    });
    const hint = /base .*has ended with exit 0 \(if it is meant to end, give it restart: \\?"no/;
    assertMatch((await project.release(file({}))).file, hint);
    const added = await tryShell(project.host, `gcheck add compose ${TestProject.PATH}`);
    assertMatch(added.stderr, hint);
    assertMatch((await project.release(file({ restart: "no" }))).file, /^repaired/);
  },
};
