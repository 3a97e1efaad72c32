/**
 * The page of real daemons in Debian's Chromium, checked by axe-core. The steps share one cluster, in
 * which a name, a tag, a check and an output contain markup.
 * @module
 */
import {
  assert,
  assertEquals,
  assertLess,
  assertMatch,
  assertNotEquals,
  assertStringIncludes,
} from "@std/assert";
import { print } from "../../scripts/print.ts";
import { hasChromium, startBrowser } from "../support/browser.ts";
import { TestCluster } from "../support/cluster.ts";
import { freePort } from "../support/free_port.ts";
import { audit, press, see, TIMEOUT_MS } from "../support/page_steps.ts";
import { eventually } from "../support/process.ts";

if (!hasChromium()) print("skipped: the page: chromium is not installed");

const MARKUP = "<marquee>x</marquee>";
const ODD_NODE = "<marquee>&#%";
const ODD_CHECK = `odd${MARKUP}`;

Deno.test({ name: "the page in Chromium", ignore: !hasChromium() }, async (t) => {
  await using cluster = new TestCluster();
  const address = `127.0.0.1:${freePort()}`;
  const origin = `http://${address}/`;
  await cluster.add("web-1", {
    flags: [`-http=${address}`, "-cluster-name=staging"],
    tags: { role: "web" },
  });
  await cluster.add("web-2", { tags: { role: "web" } });
  await cluster.add(ODD_NODE, { tags: { role: MARKUP } });
  await cluster.together();
  const gcheck = async (...args: string[]) => {
    const { code, stdout, stderr } = await cluster.origin.gcheck(args);
    assertEquals(code, 0, stdout + stderr);
    return stdout;
  };
  const newLink = async () => JSON.parse(await gcheck("-output=json", "ui")).url;

  await using chromium = await startBrowser();
  const requested: string[] = [];
  const errors: string[] = [];
  const newPage = async () => {
    const page = await chromium.browser.newPage();
    page.setDefaultTimeout(TIMEOUT_MS);
    page.on("request", (request) => requested.push(request.url()));
    page.on("pageerror", (error) => errors.push(String(error)));
    page.on("console", (line) => /Security Policy/.test(line.text()) && errors.push(line.text()));
    return page;
  };
  const page = await newPage();
  const open = async (route: string, text: string | RegExp) => {
    await page.goto(`${origin}#/${route}`);
    await see(page, text);
  };
  const cell = (check: string, node: string, label: string) =>
    page.getByRole("gridcell", { name: `base/${check} on ${node}: ${label}`, exact: true });
  // Each step needs those before it.
  const step = async (name: string, act: () => Promise<void>) => assert(await t.step(name, act));

  await step("a link logs in once", async () => {
    await open("", "gcheck ui");
    await audit(page);
    const link = await newLink();
    await page.goto(link);
    await see(page, "No checks are scheduled yet");
    assertEquals(page.url(), `${origin}#/`);
    await page.locator("header").getByText("staging").waitFor();
    await eventually(async () => assertStringIncludes(await page.title(), "staging · "));
    await audit(page);
    const other = await newPage();
    await other.goto(link);
    await other.getByRole("alert").waitFor();
    await other.getByLabel("Or paste a token").fill("not a token");
    await press(other, "Log in");
    await other.getByRole("alert").getByText(/token/).waitFor();
    await other.close();
  });

  await step("a check fails and its cell turns", async () => {
    const file = cluster.writeChecks("checks.json", {
      data: { type: "file_exists", path: cluster.path("data-{{node.name}}") },
      [ODD_CHECK]: { type: "command", command: `echo '${MARKUP}'`, output: true, title: MARKUP },
    });
    for (const name of cluster.names) Deno.writeTextFileSync(cluster.path(`data-${name}`), "");
    await gcheck("schedule", "add", "base", "-every=2s", `-file=${file}`);
    await see(page, "All checks pass on 3 members");
    await page.getByRole("link", { name: "Grid" }).click();
    await cell("data", "web-2", "passing").waitFor();
    Deno.removeSync(cluster.path("data-web-2"));
    await cell("data", "web-2", "failing").waitFor();
    await cell(ODD_CHECK, ODD_NODE, "passing").waitFor();
  });

  await step("the keyboard selects a cell, opens its member, and filters", async () => {
    await page.getByRole("grid").press("ArrowDown");
    await see(page, "data-web-2 does not exist");
    await audit(page);
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "web-2", level: 1 }).waitFor();
    await open("members", `role=${MARKUP}`);
    await page.keyboard.press("/");
    await page.keyboard.type("role=web or db\n");
    await see(page, 'at the end of the target "role=web or db"');
    await page.getByRole("searchbox").fill("not role~^w, cores>=1");
    await page.keyboard.press("Enter");
    await page.locator(".tile").waitFor();
    await page.reload();
    await page.locator(".tile").waitFor();
    assertEquals(await page.locator(".tile b").allTextContents(), [ODD_NODE]);
    await page.locator(".tile").click();
    await page.locator("pre").getByText(MARKUP).waitFor();
    await audit(page);
  });

  await step("a silence is set and ended", async () => {
    await open("", "1 check fails on web-2");
    await page.getByRole("link", { name: "data", exact: true }).click();
    await press(page, "Silence");
    await page.locator("input[name=comment]:focus").waitFor();
    await page.goBack();
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await page.goForward();
    await see(page, "Fails on 1 of 3 members");
    await press(page, "Silence");
    await page.getByLabel("Duration").fill("soon");
    await press(page, "Add silence", "dialog");
    await page.getByRole("alert").getByText("expected a duration").waitFor();
    await audit(page);
    await page.getByLabel("Duration").fill("1h");
    await page.getByLabel("Comment").fill(MARKUP);
    await press(page, "Add silence", "dialog");
    await see(page, "base/data on web-2");
    assertStringIncludes(await gcheck("silence", "list"), MARKUP);
    await audit(page);
    await press(page, "End silence");
    await press(page, "End silence", "dialog");
    await page.getByRole("heading", { name: "Silences" }).waitFor({ state: "detached" });
  });

  await step("a member is put into maintenance, and the overview ends it", async () => {
    await open("members/web-2", "Facts");
    await press(page, "Maintenance");
    await press(page, "Start maintenance", "dialog");
    await see(page, "The maintenance has started.");
    await page.locator(".heading").getByText("in maintenance").waitFor();
    await open("members", "failing: base/data, in maintenance");
    await open("", "In maintenance");
    await press(page, "End maintenance");
    await press(page, "End maintenance", "dialog");
    await page.getByRole("heading", { name: "In maintenance" }).waitFor({ state: "detached" });
  });

  await step("a schedule is paused, run and resumed", async () => {
    await open("schedules/base", "Next run");
    await press(page, "Pause");
    await see(page, "/healthz/base keeps its last answer");
    await press(page, "Pause", "dialog");
    await see(page, "none, it is paused");
    assertStringIncludes(await gcheck("schedule", "list"), "paused");
    await press(page, "Run now");
    await press(page, "Run now", "dialog");
    await see(page, "A run of base is requested.");
    await press(page, "Resume");
    await press(page, "Resume", "dialog");
    await page.getByRole("button", { name: "Pause" }).waitFor();
    await audit(page);
  });

  await step(
    "a token that may only view logs in, and its buttons say why they do nothing",
    async () => {
      const file = cluster.path("wall.token");
      await gcheck("token", "create", "wall", "-role=view", `-out=${file}`);
      const other = await newPage();
      await other.goto(`${origin}#/schedules/base`);
      await other.getByLabel("Or paste a token").fill(Deno.readTextFileSync(file).trim());
      await other.getByLabel("Wall display").check();
      await press(other, "Log in");
      await other.getByRole("button", { name: "Pause", disabled: true }).press("Enter");
      await other.getByRole("status").getByText("role").waitFor();
      const [cookie] = await other.context().cookies();
      assertLess(Date.now() / 1_000 + 300 * 86_400, cookie!.expires);
      await other.close();
    },
  );

  await step("a roll-out advances, pauses and is cancelled", async () => {
    const gate = cluster.path("gate");
    const command = `echo >> ${cluster.path("runs")}; ` +
      `until rmdir ${gate} 2>/dev/null; do sleep 0.1; done; ` +
      `echo '${MARKUP}'; echo "on $GOSSIPCHECK_NODE"`;
    await gcheck("-batch-size=1", "-no-wait", "run", command);
    await open("batches", "stage 1 of 3");
    await audit(page);
    await page.getByRole("link", { name: "echo >>" }).click();
    await page.getByRole("heading", { name: "echo >>", level: 1 }).waitFor();
    await page.locator(".tile.busy").getByText(/running|changing/).waitFor();
    assertEquals(await page.locator(".tile").getByText("waiting").count(), 2);
    await open("", "stage 1 of 3, 0 of 3 reported");
    await page.getByRole("link", { name: "echo >>" }).click();
    Deno.mkdirSync(gate);
    await see(page, "stage 2 of 3");
    await eventually(() => assertEquals(cluster.stamps().length, 2));
    await press(page, "Pause");
    await see(page, "paused at stage 2 of 3");
    Deno.mkdirSync(gate);
    await page.locator("ins").getByText("+ on ").waitFor();
    await page.locator("pre").getByText(MARKUP).first().waitFor();
    await audit(page);
    await press(page, "Cancel batch");
    await press(page, "Cancel batch", "dialog");
    await page.locator(".badge").getByText("cancelled").waitFor();
  });

  await step(
    "the history finds a command by its member, and a failed repair has its error",
    async () => {
      await gcheck("-nodes=web-2", "run", "echo culprit");
      await open("history?text=web-2", "echo culprit");
      const action = "echo starting; echo 'error: no such unit' >&2; exit 5";
      const file = cluster.writeChecks("unit.json", {
        unit: { type: "file_exists", path: cluster.path("none"), action },
      });
      await gcheck("schedule", "add", "unit", "-every=2s", "-nodes=web-2", `-file=${file}`);
      await open("?since=1h", "Repair failed: exit 5: error: no such unit");
      await see(page, "Repair blocked");
      await see(page, "Repair failed: exit 5: error: no such unit");
      await page.getByRole("img", { name: /Availability in the last hour/ }).first().waitFor();
      await page.locator(".times").getByText(/^\d\d:\d\d$/).first().waitFor();
      await open("members", /failing: (base\/data|unit\/unit)/);
      await open("members/web-2", "Repair blocked");
      await see(page, "Repair failed: exit 5: error: no such unit");
      await gcheck("schedule", "remove", "unit");
    },
  );

  await step("a role is planned and applied, and only an admin sees its lines", async () => {
    const path = cluster.path("motd");
    Deno.writeTextFileSync(path, `${MARKUP}\n`);
    const role = cluster.writeChecks("role.json", {
      motd: { type: "file_equals", path, content: "welcome\n", mode: "0644", repair: true },
    });
    await cluster.origin.gcheck(["check", role, "-nodes=web-2", "-dry-run", "-diff"]);
    await open("batches", "role.json");
    await page.locator(".badge").getByText("would change").waitFor();
    await page.getByRole("link", { name: "role.json" }).click();
    await page.locator("ins").getByText("+ welcome").waitFor();
    assertEquals(await page.locator("main .fail").count(), 0);
    await gcheck("check", role, "-nodes=web-2");
    await open("batches", "1 change");
    await open("", `changed ${path} (content`);
    await open("members/web-2", `- ${MARKUP}`);
    await open("changes", "by a batch");
    await audit(page);
    const other = await newPage();
    const token = Deno.readTextFileSync(cluster.path("wall.token")).trim();
    await other.goto(`${origin}#/changes`);
    await other.getByLabel("Or paste a token").fill(token);
    await press(other, "Log in");
    await see(other, "an admin token to see");
    assertEquals(await other.locator("del").count(), 0);
    assertEquals(await other.evaluate("fetch('api/v1/history/files').then((r) => r.status)"), 403);
    await other.close();
  });

  await step("the members are a table to sort and export, and a job has its times", async () => {
    await open("members?as=table", "3 members");
    await page.getByRole("link", { name: "Member", exact: true }).click();
    await page.locator("tbody tr:first-child").getByText("web-2").waitFor();
    const exported = page.waitForEvent("download");
    await press(page, "Export CSV");
    const csv = Deno.readTextFileSync(await (await exported).path());
    assertMatch(csv, /^name,state,.*\r\nweb-2,failing,.*,\d+\.\d\d,.*,web\r\n/);
    await audit(page);
    const file = cluster.writeChecks("job.json", { root: { type: "file_exists", path: "/" } });
    const timing = ["-job", "-cron=0 3 29 2 *", "-nodes=web-2"];
    await gcheck("schedule", "add", "rare", ...timing, `-file=${file}`);
    await open("", "1 member waiting");
    for (const text of ["none yet", "Next run", "No receiver is set"]) await see(page, text);
    await gcheck("schedule", "remove", "rare");
  });

  await step(
    "a schedule's roll-out is one event, and planned maintenance is cancelled",
    async () => {
      for (const [path, ...flags] of [["/"], ["/etc", "-batch-size=2"]]) {
        const file = cluster.writeChecks("staged.json", { root: { type: "file_exists", path } });
        await gcheck("schedule", "add", "site", "-every=1h", ...flags, `-file=${file}`);
      }
      await gcheck("schedule", "remove", "site");
      const from = new Date(Date.now() + 6 * 3_600_000).toISOString();
      await gcheck("maintenance", "start", "-nodes=web-2", `-from=${from}`, "-for=1h");
      await open("", "Silences");
      await press(page, "Cancel");
      await press(page, "Remove the plan", "dialog");
      await open("history", "maintenance cancelled");
      for (const text of ["maintenance planned", "in 2 stages"]) await see(page, text);
      assertEquals(await page.getByText("schedule staged").count(), 0);
    },
  );

  await step(
    "a deploy is followed to its rollback, and the diff of its change is shown",
    async () => {
      const [path, gate] = [cluster.path("conf-{{node.name}}"), cluster.path("deploy-gate")];
      const write = (content: string, action?: string) =>
        cluster.writeChecks("conf.json", {
          conf: { type: "file_equals", path, content, mode: "0644", repair: true, action },
        });
      await gcheck("deploy", write("good\n"), "-nodes=web-*", "-every=1h");
      const failing = `until test -e ${gate}; do sleep 0.1; done; exit 1`;
      const deployed = cluster.origin.gcheck(["deploy", write("bad\n", failing)], {
        timeoutMs: 4 * TIMEOUT_MS,
      });
      await open("", "0 of 2 members changed, 1 in progress");
      await page.locator(".tile").getByText("changing").waitFor();
      await page.locator(".tile").getByText("waiting").waitFor();
      Deno.writeTextFileSync(gate, "");
      assertEquals((await deployed).code, 1);
      await page.locator(".card", { hasText: "Failed deployment" }).locator(".badge").getByText(
        "rolled back, ",
      ).waitFor();
      await open("changes", "rolled back");
      await page.locator("details", { hasText: "rolled back" }).getByText("+ bad").first()
        .waitFor();
      await open("deployments", "conf/conf failed on web-");
      await audit(page);
      await page.locator(".summary a").first().click();
      await page.locator("p", { hasText: "Canary" }).getByText("failed, rolled back").waitFor();
      await page.getByText("1 of 2 members changed").waitFor();
      await page.getByText("Duration").waitFor();
      await page.getByText("+ bad").waitFor();
      await audit(page);
      await gcheck("schedule", "remove", "conf");
    },
  );

  await step("a member is killed and shows so", async () => {
    await open("grid", "3 members, 2 checks");
    await cluster.node(2).kill();
    await cell("data", ODD_NODE, "last known: passing").waitFor();
    for (
      const [route, text] of [
        ["", " is down"],
        ["members", "down or left"],
        ["schedules", "every 2s"],
        ["history", "member down"],
      ] as const
    ) {
      await open(route, text);
      await audit(page);
    }
    await open("", " is down");
    await page.locator(".columns .card").first().getByRole("heading", { name: ODD_NODE }).waitFor();
    await open(`members/${encodeURIComponent(ODD_NODE)}`, "Facts");
    await press(page, "Acknowledge");
    await see(page, "until it is resolved");
    await page.getByRole("button", { name: "Acknowledge" }).waitFor({ state: "detached" });
    assertStringIncludes(await gcheck("silence", "list"), "ack");
  });

  await step("the page is under 104 KB, and asks no other host", async () => {
    const other = await newPage();
    await other.goto(origin);
    await see(other, "gcheck ui");
    const sizes: number[] = await other.evaluate(
      "performance.getEntries().flatMap((entry) => entry.encodedBodySize ?? [])",
    );
    await other.close();
    const bytes = sizes.reduce((sum, size) => sum + size);
    assertLess(10_000, bytes);
    assertLess(bytes, 104_000);
    assertEquals(requested.filter((url) => !url.startsWith(origin)), []);
  });

  await step("the page says that its daemon hangs, and outlives its restart", async () => {
    const lost = page.getByRole("alert").getByText("The daemon on web-1 is unreachable.");
    await open("", "1 check fails on web-2");
    cluster.origin.signal("SIGSTOP");
    await lost.waitFor();
    await see(page, "The current state is unknown");
    await see(page, "Not current");
    await eventually(async () => assertStringIncludes(await page.title(), "Not connected"));
    cluster.origin.signal("SIGCONT");
    await page.locator(".stale").waitFor({ state: "detached" });
    await cluster.origin.leave();
    await lost.waitFor();

    await audit(page);
    await cluster.restart(0);
    await page.locator(".stale").waitFor({ state: "detached" });
    await see(page, "1 check fails on web-2");
  });

  await step("the theme is kept over a reload, and logging out ends the session", async () => {
    await page.goto(await newLink());
    const background = () => page.evaluate("getComputedStyle(document.body).backgroundColor");
    const light = await background();
    await press(page, "Change the theme", "header");
    await page.reload();
    await see(page, "Overview");
    assertNotEquals(await background(), light);
    await press(page, "Log out", "header");
    await see(page, "You have logged out.");
    await page.reload();
    await see(page, "gcheck ui");
    assertEquals(errors, []);
  });
});
