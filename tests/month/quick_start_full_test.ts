/** Types the tutorial, and then sets up the small company, on the cluster of the README's quick start. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { isOutput, stepsOf, withoutWaits } from "../support/hosts/document.ts";
import { bootSshHosts } from "../support/hosts/ssh_hosts.ts";
import { writeShopPem } from "../support/hosts/shop.ts";
import { eventually } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { TerminalSession } from "../support/terminal.ts";
import { DELIVERED, MISSING, WAIT } from "./company.ts";

const read = (page) => Deno.readTextFileSync(PROJECT + page);
const typedBlocks = (page) =>
  read(page).matchAll(/quick_start_\w+\.ts types it -->\s*(```console[^`]*```)/g)
    .map(([, block]) => stepsOf(block)).toArray();

const [[, KEY, ...QUICK_START]] = typedBlocks("README.md");
const [PREPARE, DEPLOY] = typedBlocks("docs/guide/small-company.md");
const TUTORIAL = stepsOf(read("docs/guide/tutorial.md").split("## 2. ")[1]);
/** This cluster has no receiver yet. */
const AWAIT_FAILURE =
  "for try in $(seq 60); do gcheck status | grep -q crashed && break; sleep 1; done";

const toWords = (lines) => lines.join(" ").split(" ").filter(Boolean);

Deno.test(`the examples work after the quick start${MISSING ? ` (needs ${MISSING})` : ""}`, {
  ignore: MISSING !== undefined,
}, async (test) => {
  await using hosts = await bootSshHosts(["laptop", "web-1", "web-2", "db-1", "lb-1"]);
  const [laptop, ...servers] = hosts.all;
  await Promise.all(servers.map((host) => host.sh(DELIVERED)));
  await laptop.sh(`${PROJECT}scripts/install-ssh.sh laptop`);
  /** Answers each question with yes. A step that shows no output must succeed. */
  const typeAll = async (directory, steps) => {
    for (const { type, name, content, command, output = [] } of steps) {
      if (type === "file") await laptop.run({ program: "tee", args: [name], directory }, content);
      if (type !== "command") continue;
      const line = command.startsWith("await-text") ? AWAIT_FAILURE : command;
      await using session = new TerminalSession(laptop.inside({
        program: "sh",
        args: ["-c", `${KEY.command}; ${line}`],
        directory,
        environment: { TERM: "xterm", LANG: "C.UTF-8" },
      }));
      if (/^gcheck deploy(?!.*-yes)/.test(line)) {
        await session.waitFor(/\[y\/N\]/);
        await session.type("y\n");
      }
      const { code, screen } = await session.ended(1_200_000);
      const shown = toWords(withoutWaits(screen.trimEnd().split("\n")));
      const isRight = output.length === 0 ? code === 0 : isOutput(shown, toWords(output));
      assertEquals(isRight, true, `$ ${line}\n${screen}`);
    }
  };
  await typeAll(PROJECT, QUICK_START.filter(({ command }) => !command.startsWith("gcheck ui")));

  await test.step("the tutorial", () => typeAll("/root", TUTORIAL));

  await test.step("the small company", async () => {
    await typeAll(PROJECT, PREPARE);
    await writeShopPem(laptop, "/root/fleet/shop.crt");
    await laptop.sh(`cd ~/fleet; touch shop.key
      sed -Ei 's,https://(pager|chat).example.com,http://127.0.0.1:9,' files/alerts.yaml`);
    await typeAll("/root/fleet", DEPLOY);
    await eventually(() => laptop.sh("curl -fsS lb-1"), WAIT);
    const [, , , lb] = servers;
    assertEquals(
      await lb.sh(`awk '$1 == "server" {print $2}' /etc/haproxy/haproxy.cfg | xargs`),
      "web-1 web-2",
    );
  });

  await test.step("its CI job signs", async () => {
    const printed = await laptop.sh(`cd ~/fleet
      export TOKEN=$(gcheck token create ci -role admin) SIGNING_KEY=$(cat ~/.ssh/id_ed25519)
      sed -i 's/every: 5m/every: 6m/' fleet.yaml
      ./ci.sh deploy -yes -server ssh://web-1 -stage-delay 0s`);
    assertStringIncludes(printed, "Deploy complete.");
  });
});
