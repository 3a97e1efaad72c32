/** Other parts of the product beside running containers. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { stepsOf } from "../../support/hosts/document.ts";
import {
  bootDockerHost,
  dockerTest,
  makeImage,
  startMembers,
  tryShell,
  writeFile,
} from "../../support/hosts/docker_host.ts";
import { eventually } from "../../support/process.ts";
import { PROJECT } from "../../support/programs.ts";

const WAIT = { timeoutMs: 120_000, intervalMs: 1_000 };

dockerTest("a host with containers", async (test) => {
  await using host = await bootDockerHost();
  await host.sh(`${makeImage("shop:1", { page: "one" })}
    docker run -d --name shop --restart always --health-cmd true --health-interval 1s -p 5432:80 \\
      --add-host host:host-gateway shop:1`);
  await startMembers([host]);
  const gcheck = (args, checks) =>
    tryShell(host, `${writeFile("/role.yaml", checks)} gcheck ${args} /role.yaml 2>&1`);

  await test.step("disk and mount pass, and name no file system of a container", async () => {
    const { code, stdout } = await gcheck(
      "-output jsonl local-check",
      `disks: { type: disk, all: true, used: "<100%" }
data: { type: mount, path: /var/lib/docker }`,
    );
    assertEquals(code, 0, stdout);
    assertNotMatch(stdout, /overlay2|netns/);
  });

  await test.step("patch restarts neither Docker nor a container for old code", async () => {
    const starts = `systemctl show -p InvocationID docker containerd
      docker inspect -f {{.State.StartedAt}} shop`;
    const before = await host.sh(starts);
    await host.sh(`mkdir /repo; dpkg -s sed | grep -v ^Status: >/repo/Packages
      echo 'deb [trusted=yes] file:/repo ./' >/etc/apt/sources.list
      for path in /usr/sbin/dockerd /usr/bin/containerd-shim-runc-v2; do
        cp -p $path $path.new; mv $path.new $path
      done`);
    const { stdout } = await tryShell(host, "gcheck -timeout 170s patch -nodes=* -restart 2>&1");
    assertMatch(stdout, /a reboot is required by containerd .*, docker/);
    assertEquals(await host.sh(starts), before, stdout);
  });

  await test.step("the firewall lets containers reach the published ports, and no others", async () => {
    const ask = (container, port) =>
      host.sh(`docker exec ${container} timeout 3 wget -qO- host:${port} || true`);
    const assertOpen = (container, port) =>
      eventually(async () => assertEquals(await ask(container, port), "one"), WAIT);
    await host.sh(`systemd-run -q busybox httpd -f -p 172.17.0.1:7000 -h /var/tmp/image/www`);
    await assertOpen("shop", 7000);
    const parameters = { cluster: ["192.0.2.0/24"], published_ports: "filter" };
    const include = { file: `${PROJECT}examples/roles/firewall.yaml`, with: parameters };
    const role = JSON.stringify({ include });
    const first = await gcheck("-timeout 170s check", role);
    assertEquals(first.code, 0, first.stdout);
    await assertOpen("shop", 5432);

    const app = {
      ...{ image: "shop:1", restart: "always", extra_hosts: ["host:host-gateway"] },
      ports: ["6000:80", "127.0.0.1:7000:80"],
    };
    await host.sh(`${writeFile("/x/compose.yaml", JSON.stringify({ services: { app } }))}
      cd /x; docker compose up -d`);
    await assertOpen("x-app-1", 5432);
    await assertOpen("shop", 6000);
    assertEquals(await Promise.all([ask("shop", 7000), ask("x-app-1", 7000)]), ["", ""]);
    const second = await gcheck("-strict -timeout 170s check", role);
    assertEquals(second.code, 0, second.stdout);

    await host.sh("systemctl stop docker; systemctl restart gossipcheck-firewall");
    await host.sh("systemctl start docker");
    await assertOpen("x-app-1", 5432);
    await host.sh("docker rm -f x-app-1");
    await eventually(
      async () => assertNotMatch(await host.sh("nft list table inet firewall"), /6000/),
      WAIT,
    );
  });

  await test.step("the cookbook's recipe finds a container that crashes every 11 s", async () => {
    const { content } = stepsOf(Deno.readTextFileSync(`${PROJECT}docs/guide/cookbook.md`))
      .find(({ name }) => name === "container.yaml");
    const before = await gcheck("local-check", content);
    assertEquals(before.code, 0, before.stdout);
    await host.sh(`docker run -d --name worker --restart always shop:1 sh -c 'sleep 11; exit 3'
      until [ "$(docker inspect -f {{.RestartCount}} worker)" -ge 2 ]; do sleep 1; done; sleep 2`);
    const after = await gcheck("local-check", content);
    assertEquals(after.code, 1);
    assertMatch(after.stdout, /worker/);
  });
});
