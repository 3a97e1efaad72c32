/** What the watch must read from a real systemd and Docker. The roles have no health check of their own. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import {
  bootDockerHost,
  dockerTest,
  makeImage,
  startMembers,
  tryShell,
  writeFile,
} from "../support/hosts/docker_host.ts";
import { startUserSystemd, USER_SYSTEMCTL } from "./user_systemd.ts";

/** The program runs its file again on SIGHUP, as a hot restart does. */
const UNIT =
  "[Service]\nExecStart=/bin/sh /srv/app\nExecReload=kill -HUP $MAINPID\nRestart=on-failure\n";
const serve = (seconds: number) => `trap 'exec sh /srv/app' HUP; sleep ${seconds} & wait; exit 3`;

dockerTest("the watch follows reloads, exits and the health of containers", async (t) => {
  await using host = await bootDockerHost();
  await host.sh(`${writeFile("/etc/systemd/system/app.service", UNIT)}${makeImage("app:1")}`);
  await startMembers([host]);
  /** Deploys a file with an action, and returns the output. */
  async function deploy(
    name: string,
    content: string,
    action: string,
    { code = 0, watch = "10s" } = {},
  ) {
    const release = {
      type: "file_equals",
      path: `/srv/${name}`,
      content,
      mode: "0644",
      repair: true,
      action,
    };
    const ended = await tryShell(
      host,
      `${writeFile(`/root/${name}.json`, JSON.stringify({ release }))}
      gcheck deploy /root/${name}.json -nodes '*' -yes -canary-watch ${watch} 2>&1`,
    );
    assertEquals(ended.code, code, ended.stdout);
    return ended.stdout;
  }

  await t.step("a release that crashes after a reload fails", async () => {
    const reload = "systemctl reload-or-restart app";
    await deploy("app", serve(900), reload, { watch: "0s" });
    const text = await deploy("app", serve(5), reload, { code: 1 });
    assertMatch(text, /app.service ended with exit 3/);
    await host.sh("systemctl is-active app");
  });

  await t.step("a service that exits with 0 after its restart fails", async () => {
    const text = await deploy("app", "exit 0", "systemctl restart app", { code: 1 });
    assertMatch(text, /app.service ended with exit 0/);
  });

  for (const [kind, systemctl] of [["system", "systemctl"], ["user", USER_SYSTEMCTL]]) {
    await t.step(`a ${kind} service that has reached its start limit is rolled back`, async () => {
      const unit = "[Unit]\nStartLimitIntervalSec=1h\n" +
        `[Service]\nExecStart=/bin/sh /srv/${kind}\nRestart=always\n`;
      await host.sh(
        writeFile(`/etc/systemd/${kind}/quick.service`, unit) + startUserSystemd("restart"),
      );
      const restart = `${systemctl} restart quick && sleep 3`;
      await deploy(kind, "exec sleep 900", restart, { watch: "0s" });
      assertNotMatch(await deploy(kind, "exit 3", restart, { code: 1 }), /not recovered/);
      await host.sh(`${systemctl} is-active quick`);
    });
  }

  const run = "docker rm -f web; docker run -d --name web --network none --health-interval 1s " +
    '--health-retries 1 --health-cmd "$(cat /srv/web)" app:1';
  await t.step("a container that the release makes unhealthy fails", async () => {
    await deploy("web", "true", run, { watch: "0s" });
    assertMatch(await deploy("web", "false", run, { code: 1 }), /container web is unhealthy/);
    assertEquals(
      await host.sh("docker inspect -f '{{.Config.Healthcheck.Test}}' web"),
      "[CMD-SHELL true]",
    );
  });

  await t.step("old faults of containers do not fail a restart of Docker", async () => {
    // Without a restart policy, `web` would stay down, which `deploy` names.
    await host.sh(
      `gcheck schedule remove web; docker rm -f web; echo false >/srv/sick; ${
        run.replaceAll("web", "sick")
      }
      docker update --restart always sick
      docker run -d --name loop --network none --restart always app:1 sh -c 'sleep 2; exit 1'
      until [ "$(docker inspect -f '{{.RestartCount}}' loop)" -ge 3 ]; do sleep 1; done`,
    );
    assertNotMatch(await deploy("engine", "1", "systemctl restart docker"), /warning/);
  });
});
