/**
 * The way of someone on call, in Debian's Chromium: from the link in an alert to the cause and the
 * recovery, while an audit of 300 checks fails on real daemons.
 * @module
 */
import { assert, assertEquals, assertLess, assertMatch, assertStringIncludes } from "@std/assert";
import { print } from "../../scripts/print.ts";
import { hasChromium, startBrowser } from "../support/browser.ts";
import { TestCluster } from "../support/cluster.ts";
import { freePort } from "../support/free_port.ts";
import { audit, press, see, TIMEOUT_MS } from "../support/page_steps.ts";
import { eventually } from "../support/process.ts";

if (!hasChromium()) print("skipped: on call: chromium is not installed");

const CHECK = "shop/front #1";
const CAUSE = "connection refused by the shop";
const RUNBOOK = "https://wiki.example.com/shop?a=1";
const ADVICE = "Restart the shop, and call the database team if it stops again.";

Deno.test({ name: "on call in Chromium", ignore: !hasChromium() }, async (t) => {
  const messages: string[] = [];
  await using webhook = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      messages.push((await request.json()).text);
      return new Response();
    },
  );
  await using cluster = new TestCluster();
  const address = `127.0.0.1:${freePort()}`;
  const origin = `http://${address}/`;
  const config = cluster.path("config.json");
  const match = { check: ["audit/*", `web/${CHECK}`] };
  const notify = [{ name: "ops", webhook: `http://127.0.0.1:${webhook.addr.port}/`, match }];
  Deno.writeTextFileSync(config, JSON.stringify({ "notify-wait": "1s", notify }), { mode: 0o600 });
  const flags = [`-config=${config}`, `-http-url=${origin}`];
  await cluster.add("web-1", { flags: [...flags, `-http=${address}`] });
  await cluster.add("web-2", { flags });
  await cluster.together();
  const gcheck = async (...args: string[]) => {
    const { code, stdout, stderr } = await cluster.origin.gcheck(args);
    assertEquals(code, 0, stdout + stderr);
    return stdout;
  };
  const rules = Array.from(
    { length: 300 },
    (_, index) => [`rule_${index}`, { type: "file_exists", path: cluster.path(`rule_${index}`) }],
  );
  const rulesFile = cluster.writeChecks("audit.json", Object.fromEntries(rules));
  await gcheck("schedule", "add", "audit", "-every=1h", `-file=${rulesFile}`);
  await gcheck("schedule", "run", "audit");
  const broken = cluster.path("broken-web-2");
  const file = cluster.writeChecks("web.json", {
    [CHECK]: {
      type: "command",
      command: `test ! -e ${cluster.path("broken-$GOSSIPCHECK_NODE")} || ` +
        `{ printf 'GET \\033[31m/cart\\033[2J\\n'; echo ${CAUSE} >&2; exit 7; }`,
      title: "\u202eThe shop",
      description: `${ADVICE} See ${RUNBOOK}.`,
    },
  });
  await gcheck("schedule", "add", "web", "-every=2s", `-file=${file}`);

  await using chromium = await startBrowser();
  const context = await chromium.browser.newContext();
  const page = await context.newPage();
  const errors: string[] = [];
  page.setDefaultTimeout(TIMEOUT_MS);
  page.on("pageerror", (error) => errors.push(String(error)));
  const titled = (title: RegExp) => eventually(async () => assertMatch(await page.title(), title));
  const icon = () => page.locator("link[rel=icon]").getAttribute("href");
  // Each step needs those before it.
  const step = async (name: string, act: () => Promise<void>) => assert(await t.step(name, act));
  let link = "";

  await step("the link in the alert leads through the login to cause and advice", async () => {
    await eventually(() => assertStringIncludes(messages.join(), "audit/"));
    Deno.writeTextFileSync(broken, "");
    link = await eventually(() => {
      const found = messages.join("\n").match(/http:\S+#\/check\/web\/\S+/);
      assert(found, messages.join("\n"));
      return found[0];
    });
    await page.goto(link);
    await see(page, "gcheck ui");
    const tab = await context.newPage();
    await tab.goto(JSON.parse(await gcheck("-output=json", "ui")).url);
    await tab.getByRole("heading", { name: CHECK, level: 1 }).waitFor();
    await tab.close();
    await page.getByRole("heading", { name: CHECK, level: 1 }).waitFor();
    assertEquals(page.url(), link);
    for (const [width, height] of [[390, 700], [1280, 600]] as const) {
      await page.setViewportSize({ width, height });
      for (const text of [CAUSE, ADVICE, "web-2", "Acknowledge"]) {
        const box = await page.locator("main").getByText(text).first().boundingBox();
        assertLess(box!.y + box!.height, height, `${text} at ${width} pixels`);
      }
    }
    assertEquals(await page.getByRole("link", { name: "wiki" }).getAttribute("href"), RUNBOOK);
    await page.locator("pre").getByText("GET /cart\\x1b[2J").waitFor();
    await see(page, "\\u{202e}The shop");
    await page.getByRole("img", { name: /Availability in the last hour: \d/ }).waitFor();
    await titled(/^301 checks fail on [^·]+ · shop/);
    assertStringIncludes((await icon())!, "data:image/svg");
    await audit(page);
  });

  await step("the overview has the outage first, and the audit in one line", async () => {
    await page.goto(`${origin}#/members/web-2`);
    assertEquals(await page.locator(".item h3").first().textContent(), CHECK);
    await page.getByRole("link", { name: "Grid" }).click();
    await page.getByRole("columnheader").nth(1).getByText(CHECK).waitFor();
    await page.getByRole("link", { name: "Overview" }).click();
    await see(page, "300 findings");
    await page.locator(".item", { hasText: "ops webhook" }).getByText("works").waitFor();
    assertEquals(await page.locator(".problem h3").allTextContents(), [CHECK]);
    assertEquals(await page.locator(".summary h2").allTextContents(), ["web", "audit"]);
    for (const [since, period] of [["7d", "week"], ["30d", "month"]]) {
      await page.getByRole("combobox").selectOption(since!);
      await page.getByRole("img", { name: `Availability in the last ${period}: 0 %` }).waitFor();
    }
    await audit(page);
    for (
      const [text, check] of [
        ["rule_217", "rule_217"],
        ["rule*218", "rule_218"],
        ["refused by", CHECK],
      ]
    ) {
      await page.getByRole("searchbox").fill(text!);
      await page.keyboard.press("Enter");
      await page.locator(".problem h3").getByText(check!).waitFor();
      assertEquals(await page.locator(".problem").count(), 1);
    }
  });

  await step("the outage is acknowledged, and a finding is accepted", async () => {
    await page.getByRole("link", { name: CHECK }).click();
    await see(page, ADVICE);
    await press(page, "Acknowledge");
    await page.locator(".heading").getByText("acknowledged").waitFor();
    assertMatch(await gcheck("silence", "list"), /\back\b/);
    await page.goto(`${origin}#/check/audit/rule_299`);
    await see(page, "rule_299 does not exist");
    await press(page, "Accept");
    await page.getByLabel("Comment").fill("ticket 12");
    await press(page, "Accept", "dialog");
    await page.locator(".heading").getByText("accepted").waitFor();
    // The tab would keep the filter of the overview.
    await page.goto(`${origin}#/history`);
    for (const text of ["schedule added", "ticket 12", CAUSE]) await see(page, text);
  });

  await step("it recovers, and a hidden tab says so", async () => {
    await page.goto(link);
    await page.getByRole("link", { name: "What changed before?" }).click();
    await see(page, "schedule added");
    await page.goBack();
    await see(page, "Fails on 1 of 2 members");
    Deno.removeSync(broken);
    await page.locator(".heading").getByText("passing").waitFor();
    await page.getByRole("heading", { name: "Silences" }).waitFor({ state: "detached" });
    const lonely = cluster.writeChecks("lonely.json", { root: { type: "file_exists", path: "/" } });
    await gcheck("schedule", "add", "lonely", "-every=2s", `-file=${lonely}`);
    await page.goto(`${origin}#/schedules/lonely`);
    await see(page, "No receiver matches this schedule");
    await page.goto(link);
    await page.evaluate(`Object.defineProperty(document, "hidden", { value: true });
      document.dispatchEvent(new Event("visibilitychange"))`);
    await gcheck("schedule", "remove", "audit");
    await titled(/^shop\/front #1 · gossipcheck$/);
    assertEquals([await icon(), errors], ["assets/icon.svg", []]);
  });
});
