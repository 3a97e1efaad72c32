/** Types the guide to Compose of 0.14.0, and tries its two example roles. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { isOutput } from "../../support/hosts/document.ts";
import { dockerTest, makeImage, REGISTRY } from "../../support/hosts/docker_host.ts";
import { eventually } from "../../support/process.ts";
import {
  bootShopServer,
  GUIDE,
  MISSING_FOR_SHOP,
  PASSWORD,
  pushRelease,
  typeCommand,
  writeGuideFiles,
} from "./shop_server.ts";

const WAIT = { timeoutMs: 120_000, intervalMs: 1_000 };

dockerTest("the guide to Compose of 0.14.0 still works", async (test) => {
  await using host = await bootShopServer();
  const type = async (command) => (await typeCommand(host, command)).stdout;
  await pushRelease(host, "1.0");
  await pushRelease(host, "1.1");
  await pushRelease(host, "1.2", { before: "echo 'no such column: price' >&2; exit 1" });
  await writeGuideFiles(host);
  await host.sh("systemctl disable --now docker.socket docker.service");

  await test.step("its commands do what it shows", async () => {
    for (const { command, output } of GUIDE.filter((step) => step.type === "command")) {
      const text = await type(command);
      assert(isOutput(text.split("\n").slice(0, -1), output), `$ ${command}\n${text}`);
      assertNotMatch(text, /gcheck: warning/);
      if (command.includes(" logs ")) assertMatch(text, /listening/);
    }
    const read = `docker compose exec -T web sh -c 'printf %s "$PGPASSWORD"'`;
    assertEquals(await host.sh(`cd /srv/shop; ${read}`), PASSWORD);
  });

  await test.step("the plan of a new tag has the true order", async () => {
    const plan = await type("gcheck plan fleet.yaml -var tag=1.3");
    assertMatch(
      plan,
      /pull the image of migrate and web, run migrate, replace web \(start-first\)/,
    );
  });

  await test.step("a failed pull has Docker's reason", async () => {
    await type("gcheck deploy fleet.yaml -var tag=1.3 -yes");
    const last = await type("gcheck deployments | head -n 2");
    assertMatch(last, /"1.0" -> "1.3".*failed \((manifest unknown|not found)\)/);
  });

  await test.step("the login is repaired", async () => {
    await host.sh(`docker logout ${REGISTRY}`);
    await type("gcheck schedule run shop");
    await eventually(() => host.sh(`docker pull -q ${REGISTRY}/shop:1.1`), WAIT);
  });

  await test.step("the job keeps the newest images, and those in use", async () => {
    const tags = Array.from({ length: 13 }, (_, at) => `2.${at}`);
    await host.sh(`sleep 1; ${tags.map((tag) => makeImage(`${REGISTRY}/shop:${tag}`)).join("")}
      docker tag ${REGISTRY}/shop:2.12 ${REGISTRY}/shop:newest`);
    const output = await type("gcheck schedule run images");
    await eventually(async () => {
      const left = await host.sh(`docker images --format {{.Tag}} ${REGISTRY}/shop`);
      assertEquals(left.split("\n").sort(), ["1.0", "newest", ...tags].sort(), output);
    }, WAIT);
  });
}, MISSING_FOR_SHOP);
