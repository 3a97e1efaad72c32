/** A release of a Compose project on three members behind HAProxy. */
import { assertEquals, assertGreater, assertMatch } from "@std/assert";
import {
  bootDockerHosts,
  dockerTest,
  startMembers,
  writeFile,
} from "../../support/hosts/docker_host.ts";
import { eventually, runCommand, TestProcess } from "../../support/process.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";
import { IMAGES, managed, TestProject } from "./project.ts";

const HAPROXY = `defaults
  mode http
  retries 0
  timeout connect 5s
  timeout check 10s
  timeout client 30s
  timeout server 30s
listen web
  bind 127.0.0.1:9000
  option httpchk GET /healthz/shop
  default-server check port 3507 inter 1s fall 3 rise 1
${[1, 2, 3].map((at) => `  server web-${at} 192.0.2.${at}:8080\n`).join("")}`;

const REQUESTS = `for _ in $(seq 6000); do
  curl -fs -m 20 127.0.0.1:9000 || echo lost; sleep 0.1
done >/answers`;

const found = await runCommand({ program: "sh", args: ["-c", "command -v haproxy"] });

dockerTest("a good release of drained members loses no request", async () => {
  await using hosts = await bootDockerHosts(["web-1", "web-2", "web-3"]);
  const [first] = hosts.all;
  await Promise.all(hosts.all.map((host) => host.sh(`${IMAGES} mkdir /srv/shop`)));
  await startMembers(hosts.all, "-http :3507");
  const deploy = async (image, flags) => {
    const role = {
      file: managed("compose.yaml", { services: { web: { image, ports: ["8080:80"] } } }),
      shop: { type: "compose", path: TestProject.PATH, repair: true, depends_on: "file" },
      site: { type: "http", url: "http://localhost:8080/", depends_on: "shop" },
    };
    const command = `gcheck deploy /shop.json -nodes 'web-*' -yes -stage-delay 0s ${flags}`;
    await first.sh(writeFile("/shop.json", JSON.stringify(role)));
    const line = first.inside({ program: "/bin/sh", args: ["-c", `${command} 2>&1`] });
    const { stdout } = await runCommand(line, { timeoutMs: 600_000 });
    assertMatch(stdout, /^Deploy complete/m);
  };
  await deploy("shop:1", "");
  await inTemporaryFolder(async (folder) => {
    await Deno.writeTextFile(`${folder}/haproxy.cfg`, HAPROXY);
    await using _balancer = new TestProcess({
      program: "nsenter",
      args: ["-n", "-t", first.pid, "haproxy", "-db", "-f", `${folder}/haproxy.cfg`],
    });
    await eventually(() => first.sh("curl -fs 127.0.0.1:9000"));
    await first.sh(`${writeFile("/requests", REQUESTS)} systemd-run -q -u requests sh /requests`);
    await deploy("shop:2", "-drain 5s");
    const answers = (await first.sh("systemctl stop requests; cat /answers")).split("\n");
    assertGreater(answers.length, 20);
    assertEquals([...new Set(answers)], ["one", "two"]);
  });
}, found.code === 0 ? undefined : "haproxy");
