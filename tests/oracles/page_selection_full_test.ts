/** The web UI in Debian's Chromium says only what is so: with a filter, in a second tab, and about dead members. */
import { assert, assertEquals, assertLessOrEqual, assertMatch, assertNotEquals } from "@std/assert";
import { print } from "../../scripts/print.ts";
import { hasChromium, startBrowser } from "../support/browser.ts";
import { TestCluster } from "../support/cluster.ts";
import { freePort } from "../support/free_port.ts";
import { audit, press, see, TIMEOUT_MS } from "../support/page_steps.ts";
import { eventually } from "../support/process.ts";

const HOUR_MS = 3_600_000;

if (!hasChromium()) print("skipped: selections and times: chromium is not installed");

Deno.test({ name: "selections and times in Chromium", ignore: !hasChromium() }, async (t) => {
  await using cluster = new TestCluster();
  const origin = `http://127.0.0.1:${freePort()}/`;
  await cluster.add("web-1", { flags: [`-http=${new URL(origin).host}`] });
  for (const name of ["web-2", "web-3"]) await cluster.add(name);
  await cluster.together();
  const gcheck = async (...args: string[]) => {
    const { code, stdout, stderr } = await cluster.origin.gcheck(args);
    assertEquals(code, 0, stdout + stderr);
    return stdout;
  };
  const broken = cluster.path("broken-$GOSSIPCHECK_NODE");
  const plugin = (command: string) => ({ type: "command", plugin: true, command });
  const file = cluster.writeChecks("base.json", {
    shop: plugin(`echo 'shop | time=5ms'; test ! -e ${broken} || exit 2`),
    queue: plugin("echo 'queue | jobs=7'"),
    cert: plugin("echo 'expires soon'; test $GOSSIPCHECK_NODE != web-3 || exit 1"),
  });
  await gcheck("schedule", "add", "base", "-every=3s", `-file=${file}`);

  await using chromium = await startBrowser();
  // No member is in this zone.
  const context = await chromium.browser.newContext({ timezoneId: "Asia/Kathmandu" });
  context.setDefaultTimeout(TIMEOUT_MS);
  const page = await context.newPage();
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  const open = (route: string) => page.goto(`${origin}#/${route}`);
  const until = (test: () => unknown) => eventually(test, { timeoutMs: TIMEOUT_MS });
  const shows = (selector: string, texts: string[]) =>
    until(async () => assertEquals(await page.locator(selector).allTextContents(), texts));
  const figure = (name: RegExp) => page.getByRole("img", { name }).waitFor();
  const post = (path: string, body: object) =>
    page.evaluate(async ([path, body]) => {
      const headers = { "Content-Type": "application/json" };
      return (await fetch(`api/v1/${path}`, { method: "POST", headers, body })).ok;
    }, [path, JSON.stringify(body)]).then(assert);
  await page.goto(JSON.parse(await gcheck("-output=json", "ui")).url);
  await see(page, "1 warning on web-3");

  await t.step("a check that only warns does not fail", async () => {
    await open("check/base/cert");
    await see(page, "Warns on 1 of 3 members");
  });

  await t.step("a failing member shows the command that broke it", async () => {
    await gcheck("-nodes=web-2", "run", `touch ${broken}`);
    await open("members/web-2");
    await page.locator(".card", { hasText: "Changes and commands" }).getByText("touch ").waitFor();
    await page.getByRole("link", { name: "What changed before?" }).click();
    await page.waitForURL(/history\?until=/);
    await see(page, "touch ");
  });

  await t.step("a copy is a change, and a command with that name is none", async () => {
    await cluster.origin.gcheck(["-nodes=web-1", "run", "copy nothing"]);
    await gcheck("-nodes=web-1", "copy", file, cluster.path("copied"));
    await open("changes?show=commands");
    await see(page, "copy nothing");
    await open("changes");
    await page.getByText("copy nothing").waitFor({ state: "detached" });
    await page.getByRole("link", { name: /^copy .*copied/ }).waitFor();
  });

  await t.step("a check that passes everywhere has its own colours and figures", async () => {
    await open("");
    await figure(/^Availability.*: \d\d?(\.\d+)? %$/);
    await open("?text=queue");
    await see(page, "The filter selects 1 check on 3 members.");
    await figure(/^Availability.*: 100 %$/);
    assertEquals(await page.locator("main .mark:is(.fail, .warning)").count(), 0);
    await audit(page);
    await open("grid?text=queue");
    await shows(".card-head .counts > span", ["3 passing"]);
  });

  await t.step("a state selects what has it, and a filter without a match says so", async () => {
    for (
      const [text, check, node] of [["failing", "shop", "web-2"], ["warning", "cert", "web-3"]]
    ) {
      await open(`?text=${text}`);
      await shows(".problem h3", [check]);
      await open(`members?text=${text}`);
      await shows(".tile b", [node]);
    }
    await open("?text=nowhere");
    await see(page, "No check, state, reason or member matches this filter.");
    await gcheck("maintenance", "start", "-nodes=web-1,web-3");
    await open("members?text=in maintenance");
    await shows(".tile b", ["web-1", "web-3"]);
  });

  await t.step("the tiles are exported too", async () => {
    const exported = page.waitForEvent("download");
    await press(page, "Export CSV");
    const lines = Deno.readTextFileSync(await (await exported).path()).trim().split("\n");
    assertEquals(lines.map((line) => line.split(",")[0]), ["name", "web-1", "web-3"]);
  });

  await t.step("the note of a batch has the time of the browser", async () => {
    await cluster.origin.gcheck(["-nodes=web-1", "run", "echo noted"]);
    const { silences: [{ ends_at }] } = JSON.parse(await gcheck("-output=json", "silence", "list"));
    const local = await page.evaluate((at) => new Date(at).toTimeString().slice(0, 5), ends_at);
    await open("batches");
    await page.getByRole("link", { name: "echo noted" }).click();
    await page.locator(".caution").getByText(new RegExp(`until (\\w+ \\d+, )?${local}`)).waitFor();
  });

  await t.step("two people end one maintenance, and a third one gets a hint", async () => {
    await open("members/web-3");
    await press(page, "End maintenance");
    await Promise.all(["web-1", "web-3"].map((node) => post("maintenance/end", { nodes: [node] })));
    await press(page, "End maintenance", "dialog");
    await see(page, /^Nothing was changed: there is no maintenance of web-3/);
    await press(page, "Dismiss", ".notices");
    assertEquals(await gcheck("silence", "list"), "no silences\n");
    await open("history?text=maintenance");
    await shows(".event .badge", ["maintenance ended", "maintenance ended", "maintenance started"]);
  });

  await t.step("an acknowledgement outlasts an acceptance", async () => {
    await open("check/base/shop");
    await press(page, "Acknowledge");
    await page.locator(".heading").getByText("acknowledged").waitFor();
    await press(page, "Accept");
    await page.getByLabel("Comment").fill("ticket 7");
    await press(page, "Accept", "dialog");
    await page.locator(".heading").getByText("accepted").waitFor();
    // The members review an acknowledgement every two seconds, once it is three seconds old.
    await page.waitForTimeout(8_000);
    await page.locator(".item", { hasText: "accepted by" }).getByText("Withdraw").click();
    await press(page, "Withdraw", "dialog");
    await page.locator(".heading").getByText("failing").waitFor();
    await page.locator(".heading").getByText("acknowledged").waitFor();
  });

  await t.step("an ongoing failure has no end, and is a strip on the other graphs", async () => {
    for (let tries = 0; tries < 4; tries++) {
      await open(tries % 2 ? "members/web-2" : "check/base/shop");
      await page.locator(".graph-marks summary").click();
      assertMatch(await page.getByText(/^shop failing on /).textContent(), / web-2 since /);
    }
    await page.locator(".graph", { hasText: "jobs" }).locator(".plot").press("End");
    await page.locator(".readout").getByText(/^shop failing on web-2 since /).waitFor();
  });

  await t.step("the end of a graph has a value for each member without a gap", async () => {
    const times_ms = [-8_000, -5_000, -2_000].map((ms) => Date.now() + ms);
    await page.route(/\/graphs\?/, async (route) => {
      const json = await (await route.fetch()).json();
      json.graphs[0].lines.forEach((line, index) => {
        line.segments = [{ times_ms: times_ms.map((ms) => ms - 1_000 * index), values: [7, 7, 7] }];
      });
      await route.fulfill({ json });
    });
    await open("check/base/queue");
    await page.locator(".plot").press("End");
    await page.locator(".readout").waitFor();
    assertEquals(await page.locator(".graph-legend b").allTextContents(), ["7", "7", "7"]);
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  // `tests/matrix/crashes_executable_full_test.ts` gets these records from real crashes.
  await t.step("a crash is a mark, and its event has the last lines", async () => {
    const where = { node: "web-1", schedule: "base", check: "shop" };
    const atMs = Date.now() - 2_000;
    await page.route(/\/(graphs|history)\?/, async (route) => {
      const json = await (await route.fetch()).json();
      json.marks?.push({ ...where, kind: "crash", from_ms: atMs, to_ms: atMs });
      json.events?.push({
        ...{ ...where, event: "crash", at: new Date(atMs).toISOString(), exit_code: 37 },
        ...{ reason: "shop.service ended with exit 37", log: "no such <b>column</b>\n" },
      });
      await route.fulfill({ json });
    });
    await open("members/web-1");
    await page.locator(".graph-marks summary").click();
    await page.getByText(/^Crash of shop on web-1/).waitFor();
    await page.getByText("Last lines").last().click();
    await page.getByText("no such <b>column</b>").last().waitFor();
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  await t.step("on a phone, a readout and a form are whole", async () => {
    await page.setViewportSize({ width: 390, height: 700 });
    await open("members/web-2");
    const plot = page.locator(".plot").first();
    await plot.focus();
    const { height: headerPx } = await page.locator("header").boundingBox();
    await page.evaluate(
      (px) => globalThis.scrollBy(0, px),
      (await plot.boundingBox()).y - headerPx,
    );
    await page.keyboard.press("End");
    assertLessOrEqual(headerPx - 1, (await page.locator(".readout").boundingBox()).y);
    await press(page, "Silence");
    const widths = await page.locator(".inputs > label")
      .evaluateAll((all) => all.map(({ offsetWidth }) => offsetWidth));
    assertLessOrEqual(300, Math.min(...widths));
    await press(page, "Close", "dialog");
    await page.setViewportSize({ width: 1280, height: 800 });
  });

  await t.step("the form of a maintenance asks only for its own fields", async () => {
    await press(page, "Maintenance");
    const members = page.locator("dialog").getByLabel("Members");
    await members.fill("");
    assertNotEquals(await members.getAttribute("placeholder"), "all");
    await press(page, "Start maintenance", "dialog");
    await see(page, "Enter the members; * in Members covers all.");
    await press(page, "Close", "dialog");
  });

  await t.step("links keep the range, and Back returns to the earlier one", async () => {
    await open("");
    await page.getByRole("combobox").selectOption("7d");
    await page.waitForURL(/since=7d$/);
    for (const name of ["shop", "web-2", "Batches", "History"]) {
      await page.getByRole("link", { name, exact: true }).first().click();
      assertMatch(page.url(), /since=7d$/);
    }
    for (let step = 0; step < 5; step++) await page.goBack();
    await until(async () => assertEquals(await page.getByRole("combobox").inputValue(), "24h"));
  });

  await t.step("the availability of a week has its days", async () => {
    await page.route(/\/availability\?/, async (route) => {
      const json = await (await route.fetch()).json();
      // The previous view may still ask for its own range.
      if (json.step_ms < HOUR_MS) return await route.fulfill({ json });
      const seconds = 3 * json.step_ms / 1_000;
      const bar = json.schedules[0].bar.map((_, at) =>
        at < 7 ? [0, 0, seconds, 0] : [seconds, 0, 0, 0]
      );
      assertEquals([json.step_ms, bar.length], [6 * HOUR_MS, 28]);
      json.schedules[0] = { ...json.schedules[0], bar, availability: 0.75 };
      await route.fulfill({ json });
    });
    await open("?since=7d");
    await figure(/^Availability in the last week: 75 %$/);
    assertEquals(await page.locator(".steps .fail").count(), 7);
    assertMatch(
      await page.locator(".times span").first().textContent(),
      /^[A-Z][a-z]{2} \d\d:\d\d$/,
    );
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  await t.step("a change that is rolled back later links to its deployment", async () => {
    const path = cluster.path("conf");
    const write = (content: string) =>
      cluster.writeChecks("app.json", {
        conf: { type: "file_equals", path, content, mode: "0644", repair: true },
        sane: { type: "command", command: `! grep -qs bad ${path}` },
      });
    await gcheck("deploy", write("good\n"), "-nodes=web-1", "-every=1h", "-stage-delay=0s");
    const failed = await cluster.origin.gcheck(["deploy", write("bad\n")], {
      timeoutMs: 3 * TIMEOUT_MS,
    });
    assertEquals(failed.code, 1, failed.stdout + failed.stderr);
    await open("history");
    await page.locator(".event", { hasText: "deployed, later rolled back" })
      .getByRole("link", { name: /^deployment / }).click();
    await page.locator(".fields > div", { hasText: "Started" }).getByText(/^\d\d:\d\d:\d\d$/)
      .waitFor();
  });

  await t.step("the history names a cancelled batch, and has older pages", async () => {
    await gcheck("-nodes=web-1", "-no-wait", "run", "sleep 60");
    const { batches } = JSON.parse(await gcheck("-output=json", "results"));
    await gcheck("cancel", batches.find(({ command }) => command === "sleep 60").batch);
    await open("history");
    await page.locator(".event", { hasText: "batch cancelled" }).getByText("sleep 60").waitFor();
    await page.route(
      /\/history\?/,
      (route) => route.continue({ url: `${route.request().url()}&limit=5` }),
    );
    await page.reload();
    const older = page.getByRole("link", { name: "See the older ones." });
    await older.waitFor();
    for (let pages = 0; await older.count() > 0; pages++) {
      assertLessOrEqual(pages, 20);
      const newest = await page.locator(".event").first().elementHandle();
      await older.click();
      await newest.waitForElementState("hidden");
      await page.locator(".event").first().waitFor();
      assertEquals(await page.getByText("batch cancelled").count(), 0);
    }
    await see(page, "schedule added");
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  await t.step("a tab follows the login of another one", async () => {
    await gcheck("token", "create", "wall", "-role=view", `-out=${cluster.path("token")}`);
    const link = await gcheck(`-token-file=${cluster.path("token")}`, "-output=json", "ui");
    await open("schedules/base");
    await (await context.newPage()).goto(JSON.parse(link).url);
    await page.bringToFront();
    await page.locator("header").getByText("as wall").waitFor();
    await page.getByRole("button", { name: "Pause", disabled: true }).waitFor();
  });

  await t.step("each member that is down has its own time, and no figure", async () => {
    await open("");
    await cluster.node(1).kill();
    await see(page, /^web-2: down since \d\d:\d\d:\d\d; base\/shop was failing\.$/);
    await cluster.node(2).kill();
    await see(page, /^web-3: down since \d\d:\d\d:\d\d\.$/);
    const lines = await page.getByText(/: down since /).allTextContents();
    assertEquals(new Set(lines.map((line) => /[\d:]{8}/.exec(line)[0])).size, 2);
    await page.reload();
    await figure(/^Availability.*: [\d.]+ %, incomplete$/);
    await audit(page);
    await open("?nodes=web-2");
    await figure(/^Availability.*: no data$/);
  });

  assertEquals(errors, []);
});
