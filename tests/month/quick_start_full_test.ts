/** Types the tutorial, and then sets up the small company, on the cluster of the README's quick start. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { stepsOf } from "../support/hosts/document.ts";
import { writeShopPem } from "../support/hosts/shop.ts";
import { eventually } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { MISSING, WAIT } from "./company.ts";
import { bootQuickStart, readPage, readTypedBlocks, typeSteps } from "./quick_start.ts";

const [PREPARE, DEPLOY] = readTypedBlocks("docs/guide/small-company.md");
const TUTORIAL = stepsOf(readPage("docs/guide/tutorial.md").split("## 2. ")[1]);

Deno.test(`the examples work after the quick start${MISSING ? ` (needs ${MISSING})` : ""}`, {
  ignore: MISSING !== undefined,
}, async (test) => {
  await using hosts = await bootQuickStart(["lb-1"]);
  const [laptop, ...servers] = hosts.all;
  const typeAll = (directory, steps) => typeSteps(laptop, directory, steps);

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
