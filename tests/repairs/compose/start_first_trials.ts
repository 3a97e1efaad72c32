/**
 * Trials of the check type `compose` with a service that has `start-first`.
 * @module
 */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { writeFile } from "../../support/hosts/docker_host.ts";
import { eventually } from "../../support/process.ts";
import { managed, shop, type TestProject } from "./project.ts";

const WAIT = { timeoutMs: 120_000, intervalMs: 1_000 };
const HEALTH = { test: ["CMD", "wget", "-qO-", "127.0.0.1"], interval: "1s", retries: 5 };

function file(image, web = {}) {
  const deploy = { update_config: { order: "start-first" } };
  return shop(image, { web: { ports: [], deploy, healthcheck: HEALTH, ...web } });
}

/** The image and the state of each container of `web`. */
function listWeb({ host }: TestProject): Promise<string> {
  return host.sh("docker ps -a --filter name=shop-web --format '{{.Image}} {{.State}}'");
}

/** Asserts from Docker's events that a container of `web` runs at each moment of `work`. */
async function assertNoGap(project: TestProject, work: () => Promise<void>): Promise<void> {
  let running = (await listWeb(project)).split("\n").length;
  await project.host.sh(
    `systemd-run -q --collect -u events -p StandardOutput=truncate:/tmp/events \\
    docker events --since $(date +%s.%N) --format {{.Action}} -f event=start -f event=die \\
    -f label=com.docker.compose.service=web`,
  );
  await work().finally(() => project.host.sh("systemctl stop events"));
  const events = (await project.host.sh("cat /tmp/events")).split("\n");
  assert(events.includes("start"));
  for (const event of events) {
    running += event === "start" ? 1 : -1;
    assert(running > 0, events.join(" "));
  }
}

/** The trials by their names. */
export const START_FIRST_TRIALS: Record<string, (project: TestProject) => Promise<void>> = {
  async "start-first replaces replicas, and keeps the old ones if the new ones fail"(project) {
    const two = (image, web = {}) => file(image, { scale: 2, ...web });
    await project.release(two("shop:1"));
    const plan = await project.release(two("shop:2"), { flags: "-dry-run" });
    assertMatch(plan.all, /run migrate, replace web \(start-first\)/);
    await assertNoGap(project, async () => {
      assertMatch((await project.release(two("shop:2"))).file, /^repaired/);
      const list = "docker ps -aq --filter name=shop-web";
      const ids = await project.host.sh(list);
      const unhealthy = { healthcheck: { ...HEALTH, test: ["CMD", "false"], retries: 1 } };
      for (
        const [bad, output] of [
          [two("shop:3"), /no such table/],
          [two("shop:1", unhealthy), /is unhealthy/],
        ]
      ) {
        const result = await project.release(bad);
        assertMatch(result.file, /was undone: the step "replace web \(start-first\)"/);
        assertMatch(result.all, output);
        assertEquals([result.shop, await project.host.sh(list)], ["pass: ", ids]);
      }
      const checks = {
        test: {
          type: "command",
          command: "! docker ps | grep -q 'shop:1.*web'",
          depends_on: "shop",
        },
      };
      assertMatch(
        (await project.release(two("shop:1"), { checks })).file,
        /was undone: afterwards/,
      );
    });
    assertEquals(await listWeb(project), "shop:2 running\nshop:2 running");
    const again = await project.host.sh(
      "cd /srv/shop; docker compose up -d --dry-run --no-start 2>&1",
    );
    assert(!/Recreate/.test(again), again);
  },

  async "start-first also restarts for a mounted file, and is refused with a fixed port"(project) {
    const mounting = file("shop:1", { volumes: ["./page:/www/index.html:ro"] });
    const release = (page) =>
      project.release(mounting, { checks: { page: managed("page", page) } });
    await release("a");
    await assertNoGap(project, async () => assertMatch((await release("b")).page, /^repaired/));
    assertEquals(await project.compose("exec -T web cat /www/index.html"), "b");
    assertEquals(await listWeb(project), "shop:1 running");

    const fixed = file("shop:2", { ports: ["8080:80"] });
    const plan = await project.release(fixed, { flags: "-dry-run" });
    assertMatch(
      plan.all,
      /refused.*web cannot have start-first with a fixed host port; put a proxy/,
    );
    assertMatch((await project.release(fixed)).file, /^repaired/);
    assertEquals([await listWeb(project), await project.page()], ["shop:2 running", "two"]);
  },

  async "start-first lets a container join a labelled network only when it is healthy"(project) {
    const { host } = project;
    const joining = (image, web = {}, label = "front") => ({
      ...file(image, {
        networks: { default: {}, front: { priority: 1, aliases: ["site"] } },
        labels: { "gossipcheck.join-when-healthy": label },
        ...web,
      }),
      networks: { front: { name: "front", external: true } },
    });
    await host.sh("docker network create --internal front");
    // It keeps its port open after SIGTERM, with a page that shows each request that it still gets.
    const stop = "echo stopping >/www/index.html; sleep 3; exit 0";
    const command = ["sh", "-c", `trap '${stop}' TERM; httpd -f -p 80 -h /www & wait`];
    await project.release(joining("shop:1", { command }));
    await host.sh(`docker run -d --init --name asker --network front shop:1 \\
      sh -c 'while usleep 100000; do wget -qO- site 2>&1; done'`);
    const listPages = () => host.sh("docker logs asker | sort -u");
    const unhealthy = { healthcheck: { ...HEALTH, test: ["CMD", "false"] } };
    assertMatch((await project.release(joining("shop:2", unhealthy))).all, /is unhealthy/);
    assertEquals(await listPages(), "one");

    assertMatch((await project.release(joining("shop:2"))).file, /^repaired/);
    assertEquals(
      await host.sh("docker exec asker sh -c 'wget -qO- site; wget -qO- web'"),
      "two\ntwo",
    );
    assertNotMatch(await listPages(), /stopping/);
    await project.expect(/^pass/);
    const plan = await project.release(joining("shop:1", {}, "frnt"), { flags: "-dry-run" });
    assertMatch(plan.all, /refused.*it must name one of two or more networks of the service/);
  },

  async "start-first stops first if it would lose the data of an anonymous volume"(project) {
    const storing = (image) => file(image, { volumes: ["/uploads"] });
    await project.release(storing("shop:1"));
    await project.compose("exec -T web sh -c 'echo photo >/uploads/a'");
    const plan = await project.release(storing("shop:2"), { flags: "-dry-run" });
    assertMatch(plan.all, /web stops first, to keep its anonymous volume \/uploads/);
    assertMatch((await project.release(storing("shop:2"))).file, /^repaired/);
    assertEquals(await listWeb(project), "shop:2 running");
    assertEquals(await project.compose("exec -T web cat /uploads/a"), "photo");
  },

  async "start-first has no gap for a network's new name, unless the plan says so"(project) {
    const named = (name, image) => {
      const { web: { depends_on: _, ...web } } = file(image).services;
      return { services: { web }, networks: { default: { name } } };
    };
    await project.release(named("old", "shop:1"));
    const plan = await project.release(named("new", "shop:2"), { flags: "-dry-run" });
    const release = async () =>
      assertMatch((await project.release(named("new", "shop:2"))).file, /^repaired/);
    if (/replace web \(start-first\)/.test(plan.all)) await assertNoGap(project, release);
    else {
      assertMatch(plan.all, /web stops first, because the network default gets another name/);
      await release();
    }
    const bad = await project.release(named("newer", "shop:3"));
    assertMatch(bad.file, /was undone/);
    assertEquals([bad.shop, await listWeb(project)], ["pass: ", "shop:2 running"]);
  },

  async "start-first leaves one generation if the daemon is killed at any step"(project) {
    const { host } = project;
    // The old container takes some seconds to stop, so that the rollback finds it running.
    const command = ["sh", "-c", "trap 'sleep 6; exit 0' TERM; httpd -f -p 80 -h /www & wait"];
    await project.release(file("shop:1", { command }));
    const wrapper = `#!/bin/sh
      case "$*" in $(cat /tmp/step 2>/dev/null))
        rm /tmp/step
        if [ "$1" = stop ]; then /bin/docker "$@" & sleep 1; else /bin/docker "$@"; fi
        systemctl kill -s KILL member; sleep 9;;
      esac
      exec /bin/docker "$@"`;
    await host.sh(`${writeFile("/usr/local/bin/docker", wrapper)} chmod +x /usr/local/bin/docker`);
    try {
      await assertNoGap(project, async () => {
        for (
          const step of ["*--no-start*--scale*", "*--detach*--scale*", "rename *", "stop *", "rm *"]
        ) {
          await host.sh(writeFile("/tmp/step", step));
          await project.release(file("shop:2", { command })).catch(() => {});
          await host.sh("[ ! -e /tmp/step ] && systemctl restart member");
          await eventually(async () => {
            assertEquals(await listWeb(project), "shop:1 running", step);
            await host.sh("! docker ps | grep retiring");
            await project.expect(/^pass/);
          }, WAIT);
          // The rollback ends a moment after its last step.
          await host.sh("sleep 5");
        }
      });
    } finally {
      await host.sh("rm /usr/local/bin/docker");
    }
  },
};
