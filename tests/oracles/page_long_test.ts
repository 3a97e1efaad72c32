/** The buttons, summaries and filters of the web UI in Debian's Chromium, with real daemons. */
import { assertEquals, assertLess, assertMatch, assertStringIncludes } from "@std/assert";
import { print } from "../../scripts/print.ts";
import { hasChromium, startBrowser } from "../support/browser.ts";
import { TestCluster } from "../support/cluster.ts";
import { freePort } from "../support/free_port.ts";
import { audit, press, see, TIMEOUT_MS } from "../support/page_steps.ts";
import { eventually } from "../support/process.ts";

if (!hasChromium()) print("skipped: buttons and summaries: chromium is not installed");

Deno.test({ name: "buttons and summaries in Chromium", ignore: !hasChromium() }, async (t) => {
  await using cluster = new TestCluster();
  const origin = `http://127.0.0.1:${freePort()}/`;
  await cluster.add("web-1", { flags: [`-http=${new URL(origin).host}`, "-tags=rack=a"] });
  await cluster.add("web-2", { flags: ["-tags=rack=b"] });
  await cluster.together();
  const gcheck = async (...args: string[]) => {
    const { code, stdout, stderr } = await cluster.origin.gcheck(args);
    assertEquals(code, 0, stdout + stderr);
    return stdout;
  };
  const broken = (node: string) => cluster.path(`broken-${node}`);
  const file = cluster.writeChecks("base.json", {
    shop: {
      type: "command",
      command: `test ! -e ${broken("$GOSSIPCHECK_NODE")} || { echo status=503 >&2; exit 1; }`,
    },
    root: { type: "file_exists", path: "/", title: "The top directory" },
  });
  await gcheck("schedule", "add", "base", "-every=1s", `-file=${file}`);
  await gcheck("token", "create", "olga", "-role=operator", `-out=${cluster.path("token")}`);

  await using chromium = await startBrowser();
  const page = await chromium.browser.newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  const open = (route: string) => page.goto(`${origin}#/${route}`);
  const pressDisabled = (name: string) =>
    page.getByRole("button", { name, disabled: true }).press("Enter");
  await open("members/web-2");
  await page.getByLabel("Or paste a token").fill(
    Deno.readTextFileSync(cluster.path("token")).trim(),
  );
  await press(page, "Log in");

  await t.step("a member leaves a shared maintenance, and the other stays", async () => {
    await gcheck("maintenance", "start", "-nodes=web-1,web-2");
    await press(page, "End maintenance");
    await press(page, "End maintenance", "dialog");
    await see(page, "The maintenance has ended.");
    const { silences } = JSON.parse(await gcheck("-output=json", "silence", "list"));
    assertEquals(silences.map(({ nodes }) => nodes), [["web-1"]]);
  });

  await t.step("a filter leaves out the maintenance of another member", async () => {
    const card = page.getByRole("heading", { name: "In maintenance" });
    for (const filter of ["nodes=web-2", "text=shop"]) {
      await open("");
      await card.waitFor();
      await open(`?${filter}`);
      await card.waitFor({ state: "detached" });
      await page.getByRole("link", { name: "base", exact: true }).waitFor();
      assertEquals(await card.count(), 0);
    }
    assertEquals(await page.locator(".headline").count(), 0);
    await open("history?target=rack=b");
    await see(page, "maintenance ended");
    await open("history?target=rack=a");
    await page.getByText("maintenance ended").waitFor({ state: "detached" });
    await see(page, "maintenance started");
    assertEquals(await page.getByText("maintenance ended").count(), 0);
  });

  await t.step("the CSV says that a member is in maintenance", async () => {
    await open("members?as=table");
    // The table may still have the status from before web-2 left its maintenance.
    const rows = page.locator("tbody tr", { hasText: "in maintenance" });
    await rows.filter({ hasText: "web-1" }).waitFor();
    await rows.filter({ hasText: "web-2" }).waitFor({ state: "detached" });
    const exported = page.waitForEvent("download");
    await press(page, "Export CSV");
    const csv = Deno.readTextFileSync(await (await exported).path());
    assertStringIncludes(csv, 'web-1,"in maintenance, passing"');
    assertStringIncludes(csv, "web-2,passing");
  });

  await t.step("a check's view never shows the maintenance of another member", async () => {
    const own = cluster.writeChecks("own.json", { top: { type: "file_exists", path: "/" } });
    await gcheck("schedule", "add", "own", "-every=1h", "-nodes=web-2", `-file=${own}`);
    await page.route(/\/status\?schedule=/, () => {});
    await open("check/own/top");
    await see(page, /(on|On) 1 member/);
    assertEquals(await page.getByRole("button", { name: /^End/ }).count(), 0);
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await gcheck("maintenance", "end");
    await open("members/web-2");
  });

  await t.step("a recurring maintenance is removed only by a button that says so", async () => {
    const from = `-from=${new Date(Date.now() - 120_000).toISOString()}`;
    await gcheck("maintenance", "start", "-nodes=web-2", "-cron=* * * * *", "-for=5m", from);
    await pressDisabled("End maintenance");
    await see(page, "This maintenance recurs");
    await press(page, "Remove all windows");
    await see(page, "its current window and all future ones");
    await press(page, "Remove all windows", "dialog");
    await see(page, "The rule is removed.");
  });

  await t.step("a mistyped member is refused, also after the dialog was closed", async () => {
    await press(page, "Maintenance");
    await page.getByLabel("Duration").fill("soon");
    await press(page, "Start maintenance", "dialog");
    await page.getByRole("alert").getByText(/^Duration: /).waitFor();
    await page.getByLabel("Duration").fill("1h");
    const closed = Promise.withResolvers<void>();
    await page.route(/\/silences$/, (route) => closed.promise.then(() => route.continue()));
    await page.locator("dialog").getByLabel("Members").fill("wbe-2");
    await press(page, "Start maintenance", "dialog");
    await press(page, "Close", "dialog");
    closed.resolve();
    await page.getByRole("status").getByText(/^Start maintenance failed\..*wbe-2/).waitFor();
    await page.unrouteAll();
    await press(page, "Dismiss", ".notices");
    assertEquals(await gcheck("silence", "list"), "no silences\n");
  });

  await t.step("an operator is warned that she cannot resume a roll-out", async () => {
    const gate = cluster.path("gate");
    const command = `for i in $(seq 600); do test -e ${gate} && break; sleep 0.5; done`;
    await gcheck("-batch-size=1", "-no-wait", "run", command);
    await open("batches");
    await page.getByRole("link", { name: "for i in" }).click();
    await press(page, "Pause");
    await see(page, "cannot resume or cancel");
    await press(page, "Pause", "dialog");
    await pressDisabled("Resume");
    await page.getByRole("status").getByText("this needs the role admin").waitFor();
    Deno.writeTextFileSync(gate, "");
    const id = page.url().split("/").at(-1);
    const readResults = async () =>
      JSON.parse((await cluster.origin.gcheck(["-output=json", "results", id])).stdout);
    // A command that the cancellation kills would fail the roll-out.
    await eventually(async () => assertEquals((await readResults()).summary.answered, 1));
    await gcheck("cancel", id);
    const { rollout } = await readResults();
    assertEquals([rollout.stage, rollout.stages], [1, 2]);
  });

  await t.step("a pause and a cancellation have their own author and time", async () => {
    await see(page, /^paused at [\d:]+ by token olga via web-1$/);
    await see(page, /^cancelled at [\d:]+ via web-1$/);
    const { events } = JSON.parse(await gcheck("-output=json", "history", "-timeline"));
    const ofBatch = events.filter(({ batch }) => batch !== undefined);
    assertEquals(ofBatch.map(({ change, author }) => [change, author.token]), [
      ["roll-out", undefined],
      ["paused", "olga"],
      ["cancelled", undefined],
    ]);
    assertMatch(await gcheck("history"), /batch paused .*by token olga through web-1/);
  });

  await t.step("repairs that share a row keep their own times", async () => {
    const path = cluster.path("pid-$GOSSIPCHECK_NODE");
    for (const name of cluster.names) Deno.writeTextFileSync(cluster.path(`pid-${name}`), "");
    const repaired = cluster.writeChecks("pid.json", {
      pid: { type: "command", command: `test -e ${path}`, action: `touch ${path}` },
    });
    await gcheck("schedule", "add", "pid", "-every=1s", `-file=${repaired}`);
    await open("changes");
    for (const name of cluster.names) {
      Deno.removeSync(cluster.path(`pid-${name}`));
      await page.locator(".event", { hasText: "repaired" }).getByText(name).first().waitFor();
    }
    await page.getByText(/^2 changes between /).click();
    await see(page, /^web-2 at /);
    await gcheck("schedule", "remove", "pid");
  });

  await t.step("a clean deploy is no problem", async () => {
    const path = cluster.path("motd-{{node.name}}");
    const role = cluster.writeChecks("app.json", {
      motd: { type: "file_equals", path, content: "hello\n", mode: "0644", repair: true },
    });
    await gcheck("deploy", role, "-nodes=web-1", "-every=1h", "-stage-delay=0s");
    await open("check/app/motd");
    await page.locator(".event").getByText("deployed").first().waitFor();
    assertEquals(await page.getByText("The last problem began").count(), 0);
  });

  await t.step("a filter applies to the availability, and stays across the tabs", async () => {
    const filter = async (text: string) => {
      await page.getByRole("searchbox").fill(text);
      await page.keyboard.press("Enter");
    };
    const figure = (text: RegExp) =>
      page.locator(".summary", { hasText: "base" }).getByRole("img", { name: text }).waitFor();
    Deno.writeTextFileSync(broken("web-2"), "");
    await open("check/base/shop");
    await see(page, /failing for ([3-9]|\d\d) s, since/);
    await open("");
    await figure(/: \d\d?(\.\d+)? %/);
    await filter("web-1");
    await figure(/: 100 %/);
    await page.getByRole("link", { name: "Schedules" }).click();
    await page.getByRole("link", { name: "Members" }).click();
    await page.waitForURL(/members\?nodes=web-1$/);
    await filter("status=503");
    await page.locator(".tile", { hasText: "web-2" }).waitFor();
    await filter("top directory");
    await page.locator(".tile").nth(1).waitFor();
    await open("history?text=olga");
    await see(page, "maintenance ended");
    await open("history");
    await see(page, "roll-out, later cancelled");
    await page.locator("header").getByText("as olga").waitFor();
    await open("history?until=garbage");
    await see(page, "See all up to now");
    assertEquals(await page.getByText("Inval").count(), 0);
  });

  await t.step("members that fail for one reason keep their own starts", async () => {
    await open("check/base/shop");
    Deno.writeTextFileSync(broken("web-1"), "");
    await page.getByText(/^2 failures began between /).click();
    const rows = page.locator("details p", { hasText: "What changed before?" });
    assertMatch((await rows.allTextContents()).join(), /^web-2 at .*,web-1 at /);
    const links = await rows.locator("a").evaluateAll((all) => all.map(({ href }) => href));
    assertEquals(new Set(links).size, 2);
    assertStringIncludes(await page.locator("main").textContent(), " on the first, and ");
    await audit(page);
  });

  await t.step("on a phone, a cell's reason is in view, and Back keeps the position", async () => {
    await page.setViewportSize({ width: 390, height: 420 });
    await open("grid");
    await page.getByRole("gridcell", { name: "base/shop on web-1" }).dispatchEvent("click");
    const { y, height } = await page.locator(".grid-detail").getByText("status=503").boundingBox();
    assertLess(y + height, 420);
    await open("history");
    await page.locator(".event").nth(10).waitFor();
    await page.evaluate("scrollTo(0, 300)");
    await open("members/web-1");
    await page.waitForFunction(() => scrollY === 0);
    await page.goBack();
    await page.waitForFunction(() => scrollY === 300);
  });

  await t.step("the filter finds a member that is down", async () => {
    await cluster.node(1).kill();
    await open("members?text=down");
    await page.locator(".tile", { hasText: "web-2" }).waitFor();
    assertEquals(await page.locator(".tile").count(), 1);
  });

  assertEquals(errors, []);
});
