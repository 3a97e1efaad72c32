/**
 * Types the README from its quick start to its alert, on a laptop and three servers of Debian 13. They have
 * Docker's packages and Caddy's image already, and an image of busybox stands in for nginx.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { exists } from "../../lib/base/deno/storage/exists.ts";
import { dockerSshRoot, dockerTest, makeImage, writeFile } from "../support/hosts/docker_host.ts";
import { isOutput, stepsOf, withoutWaits } from "../support/hosts/document.ts";
import { imageFolder, importImages, MISSING_FOR_IMAGES } from "../support/hosts/server_images.ts";
import { awaitMembers, bootHosts, WAIT } from "../support/hosts/service_hosts.ts";
import { allowLogins } from "../support/hosts/ssh_hosts.ts";
import { startWebhook, WEBHOOK_URL } from "../support/hosts/webhook.ts";
import { eventually } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { TerminalSession } from "../support/terminal.ts";

const README = Deno.readTextFileSync(`${PROJECT}README.md`);
const FILES = stepsOf(README).filter(({ type }) => type === "file");
const [[_BUILD, KEY, ...QUICK_START], RELEASE, BAD_RELEASE, ALERT] = README
  .matchAll(/_full_test\.ts types it -->\s*(```console[^`]*```)/g).map(([, text]) => stepsOf(text));
const [, ALERT_TEXT] = /```text\n(.*)/.exec(README);
const [, RESOLVE] = /`(gcheck [^`]*reset-failed)`/.exec(README);
const IMAGE = `nginx:${/tag: "(.*?)"/.exec(README)[1]}`;
const NAMES = ["laptop", "web-1", "web-2", "db-1"];

const toWords = (lines) => lines.join(" ").split(" ").filter(Boolean);

dockerTest("the README ends with a signed cluster, a Compose project and an alert", async () => {
  const images = await imageFolder();
  await using hosts = await bootHosts(NAMES, [images], dockerSshRoot, { docker: true });
  const [laptop, ...servers] = hosts.all;
  const web = servers.slice(0, 2);
  await allowLogins(hosts.all, NAMES);
  for (const host of web) {
    await host.sh(
      `systemctl start docker\n${makeImage(IMAGE)}${importImages(images, ["caddy:2.11"])}`,
    );
  }
  for (const host of servers) await startWebhook(host);
  await laptop.sh(`mkdir /clone; cd /clone; ln -s ${PROJECT}scripts ${PROJECT}examples .
    scripts/install-ssh.sh laptop`);
  for (const { name, content } of FILES) {
    await laptop.sh(
      writeFile(`/root/fleet/${name}`, content.replace(/https:\/[^"]+/, WEBHOOK_URL)),
    );
  }
  let directory = "/clone";

  /** Types commands on a terminal. The README leaves out the output of some. */
  const typeBlock = async (block) => {
    for (const { command, output = [] } of block) {
      await using session = new TerminalSession(laptop.inside({
        program: "sh",
        args: ["-c", `${KEY.command}; ${command}`],
        directory,
        environment: { TERM: "xterm", LANG: "C.UTF-8" },
      }));
      const { code, screen } = await session.ended(6 * WAIT.timeoutMs);
      const shown = `$ ${command}\n${screen}`;
      assertEquals(code, output.includes("Deploy failed.") ? 1 : 0, shown);
      const actual = toWords(withoutWaits(screen.split("\n")));
      assertEquals(output.length === 0 || isOutput(actual, toWords(output)), true, shown);
      if (command.endsWith("cd ~/fleet")) directory = "/root/fleet";
    }
  };
  const listStarts = () =>
    Promise.all(web.map((host) => host.sh("docker inspect -f '{{.State.StartedAt}}' shop-web-1")));
  /** Runs the schedule until a receiver has a text, in place of a wait for its next runs. */
  const awaitMessage = (text) =>
    eventually(async () => {
      await laptop.sh("gcheck schedule run monitoring || true");
      const all = await Promise.all(servers.map((host) => host.sh("cat /received")));
      assertStringIncludes(all.join(), text);
    }, { timeoutMs: 3 * WAIT.timeoutMs, intervalMs: 10_000 });

  await typeBlock(QUICK_START.slice(0, -2));
  await awaitMembers(servers[0], 3);
  await typeBlock([QUICK_START.at(-2), ...RELEASE]);
  const before = await listStarts();
  await typeBlock(BAD_RELEASE);
  for (const host of web) assertEquals(await host.sh("curl -fsS localhost"), IMAGE);
  assertEquals(await listStarts(), before);

  await typeBlock(ALERT);
  await awaitMessage(ALERT_TEXT.replace("…", ""));
  await typeBlock([{ command: RESOLVE }]);
  await awaitMessage("[RESOLVED] monitoring/units");
}, MISSING_FOR_IMAGES ?? (exists(`${PROJECT}dist/servers`) ? undefined : "deno task build"));
