/** The graphs and the card of a deploy in Debian's Chromium, with real daemons and a `view` token. */
import { assert, assertEquals, assertLess, assertMatch } from "@std/assert";
import { print } from "../../scripts/print.ts";
import { hasChromium, startBrowser } from "../support/browser.ts";
import { TestCluster } from "../support/cluster.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { freePort } from "../support/free_port.ts";
import { audit, press, see, TIMEOUT_MS } from "../support/page_steps.ts";
import { eventually, TestProcess } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";

const [BLUE, GREEN] = ["#3b82f6", "#1f9d63"];

/** Runs in the browser, and collects the texts that are drawn on a canvas. */
function recordLabels() {
  const { prototype, prototype: { fillText } } = CanvasRenderingContext2D;
  globalThis.labels = new Set();
  prototype.fillText = function (text, ...rest) {
    labels.add(text);
    fillText.call(this, text, ...rest);
  };
}

if (!hasChromium()) print("skipped: the graphs: chromium is not installed");

Deno.test({ name: "graphs and deploys in Chromium", ignore: !hasChromium() }, async (t) => {
  await using cluster = new TestCluster();
  const origin = `http://127.0.0.1:${freePort()}/`;
  await cluster.add("web-1", {
    flags: [`-http=${new URL(origin).host}`, "-check-env=PORT_LIMIT"],
    tags: { limit: "70" },
    wrap: (line) => ({ ...line, environment: { ...line.environment, PORT_LIMIT: "815" } }),
  });
  await cluster.add("web-2", { tags: { limit: "80" } });
  await cluster.together();
  const gcheck = async (...args: string[]) => {
    const { code, stdout, stderr } = await cluster.origin.gcheck(args);
    assertEquals(code, 0, stdout + stderr);
  };
  // The plugin prints the file `once` a single time.
  const once = cluster.path("once-$GOSSIPCHECK_NODE");
  const command =
    `line=$(cat ${once} 2>/dev/null) && rm ${once} || line='OK | <marquee>=12ms;200;300'
    echo "$line"; case $line in CRITICAL*) exit 2;; esac`;
  const printOnce = async (line: string) => {
    Deno.writeTextFileSync(cluster.path("next"), line);
    Deno.renameSync(cluster.path("next"), cluster.path("once-web-2"));
    await until(() =>
      assert(!Deno.readDirSync(cluster.directory).some((it) => /^once/.test(it.name)))
    );
  };
  const schedule = (secret: boolean) => {
    const file = cluster.writeChecks("base.json", {
      shop: { type: "command", plugin: true, command },
      queue: { type: "command", command: "echo 7", value: "<{{tags.limit}}" },
      ports: { type: "command", command: "echo 7", value: '<{{env.PORT_LIMIT | default "4711"}}' },
      balance: { type: "command", command: "echo 31337", value: ">0", secret },
      key: { type: "file_exists", path: "/etc/passwd", size: ">1B", content: ["root"], secret },
    });
    return gcheck("schedule", "add", "base", "-every=1s", `-file=${file}`);
  };
  const startMs = Date.now();
  await schedule(false);
  await gcheck("token", "create", "wall", "-role=view", `-out=${cluster.path("token")}`);
  const token = Deno.readTextFileSync(cluster.path("token")).trim();
  const get = (query: string, authorization = `Bearer ${token}`) =>
    fetch(`${origin}api/v1/graphs?schedule=base&${query}`, { headers: { authorization } });
  const readLines = async (check: string) =>
    (await (await get(`check=${check}`)).json()).graphs[0]?.lines ?? [];
  const until = (test: () => unknown) => eventually(test, { timeoutMs: TIMEOUT_MS });

  await using chromium = await startBrowser();
  const page = await chromium.browser.newPage({ hasTouch: true });
  page.setDefaultTimeout(TIMEOUT_MS);
  const readLegend = () =>
    page.locator(".graph-legend li").evaluateAll((all) =>
      all.map(({ children: [swatch, name, value] }) => [
        name.textContent,
        value.textContent,
        swatch.style.getPropertyValue("--tone"),
      ])
    );
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  page.on("console", (line) => /Security Policy/.test(line.text()) && errors.push(line.text()));

  await t.step("a peak of one run is read with the pointer, a finger and the keys", async () => {
    await until(async () => assertEquals((await readLines("shop")).length, 2));
    await printOnce("OK | <marquee>=187.125ms;200;300");
    await printOnce("OK without a value");
    const segments = await until(async () => {
      const { segments } = (await readLines("shop"))[1];
      assert(segments.slice(0, -1).some(({ values }) => values.includes(0.187125)));
      return segments;
    });
    await page.goto(`${origin}#/check/base/shop`);
    await page.getByLabel("Or paste a token").fill(token);
    await press(page, "Log in");
    await page.locator(".plot canvas").waitFor();
    for (const text of [/^Values since /, "warning above 200 ms", "critical above 300 ms"]) {
      await see(page, text);
    }
    // The gap is the widest run of columns without the colour of web-2, between two that have it.
    const gapPx = await page.locator(".plot canvas").evaluate((canvas) => {
      const { width, height } = canvas;
      const { data } = canvas.getContext("2d").getImageData(0, 0, width, height);
      const columns = Array(width).fill(" ");
      for (let at = 0; at < data.length; at += 4) {
        const [red, green, blue] = data.subarray(at, at + 3);
        if (green > red + 60 && green > blue - 40) columns[at / 4 % width] = "x";
      }
      return Math.max(...columns.join("").trim().split("x").map(({ length }) => length));
    });
    const [before, after] = segments.slice(-2).map(({ times_ms }) => times_ms);
    const spanMs = Math.max(60_000, Date.now() - startMs);
    const pxPerMs = (await page.locator(".u-over").boundingBox()).width / spanMs;
    assertLess(pxPerMs * (after[0] - before.at(-1)) - 7, gapPx);
    // The peak is the highest pixel in the colour of web-2.
    const findPeak = () =>
      page.locator(".plot canvas").evaluate((canvas) => {
        const { width, height } = canvas;
        const { data } = canvas.getContext("2d").getImageData(0, 0, width, height);
        const at = data.findIndex((red, at) =>
          at % 4 === 0 && data[at + 1] > red + 90 && data[at + 2] < 120
        );
        return { x: at / 4 % width, y: Math.floor(at / 4 / width) };
      });
    const plot = page.locator(".plot");
    const readout = async () => (await page.locator(".readout").allTextContents()).join();
    for (const act of ["hover", "tap"] as const) {
      await until(async () => {
        await plot[act]({ position: await findPeak() });
        assertMatch(await readout(), /^web-2: 187\.125 ms at /);
      });
      assertEquals(await page.locator(".graph-legend b").allTextContents(), [
        "12 ms",
        "187.125 ms",
      ]);
      if (act === "hover") await page.mouse.move(0, 0);
      await until(async () => assertEquals(await readout() === "", act === "hover"));
    }
    await plot.press("ArrowUp");
    await until(async () => assertMatch(await readout(), /^web-1: 12 ms at /));
    await plot.press("Home");
    const first = await readout();
    await plot.press("End");
    await until(async () => assert(await readout() !== first));
    await audit(page);
  });

  await t.step(
    "a view token gets no secret value, and no threshold of the environment",
    async () => {
      const readLimits = async (check: string) =>
        (await readLines(check)).map(({ thresholds }) => thresholds.map(({ high }) => high));
      assertEquals(
        [await readLimits("queue"), await readLimits("ports")],
        [[[70], [80]], [[], []]],
      );
      const count = async () => [
        (await readLines("balance")).length,
        (await readLines("key")).length,
      ];
      assertEquals(await count(), [2, 2]);
      await schedule(true);
      await until(async () => assertEquals(await count(), [0, 0]));
      const answers = [
        get("check=shop", ""),
        get(""),
        get("check=no"),
        get("check=shop&offset=-1"),
      ];
      const errors = await Promise.all(
        answers.map(async (each) => (await (await each).json()).code),
      );
      assertEquals(errors, ["unauthorized", "bad_request", "not_found", "bad_request"]);
    },
  );

  let deployedMs;
  await t.step("a deploy is one card below the failures, with its stages to come", async () => {
    const missing = cluster.writeChecks("disk.json", {
      gone: { type: "file_exists", path: "/gone" },
    });
    await gcheck("schedule", "add", "broken", "-every=1s", `-file=${missing}`);
    const [path, gate] = [cluster.path("done-{{node.name}}"), cluster.path("gate")];
    const action = `until test -e ${gate}; do sleep 0.1; done; touch ${path}`;
    const file = cluster.writeChecks("app.json", { done: { type: "file_exists", path, action } });
    const args = ["deploy", file, "-nodes=*", "-every=1h", "-stage-delay=0s"];
    const deployed = cluster.origin.gcheck(args, { timeoutMs: 2 * TIMEOUT_MS });
    try {
      await page.goto(`${origin}#/`);
      await see(page, "0 of 2 members changed, 1 in progress");
      await page.locator(".stages .ahead").getByText("Stage 2: 1 member").waitFor();
      await see(page, "/gone does not exist");
      const titles = await page.locator("main .card h2").allTextContents();
      const shown = titles.map((each) => /^(broken|Deploy|Roll-out)/.exec(each)?.[1]).filter(
        Boolean,
      );
      assertEquals(shown, ["broken", "Deploy"]);
      assertEquals(await page.getByText("rollback").count(), 0);
      await audit(page);
    } finally {
      Deno.writeTextFileSync(gate, "");
    }
    assertEquals((await deployed).code, 0);
    deployedMs = Date.now();
    await page.locator(".card", { hasText: "Deployment: " }).locator(".card-head .badge.pass")
      .waitFor();
  });

  await t.step("only an interrupted deploy gets the advice to roll back", async () => {
    const [path, gate] = [cluster.path("next-{{node.name}}"), cluster.path("next-gate")];
    const action =
      `for i in $(seq 600); do test -e ${gate} && break; sleep 0.1; done; touch ${path}`;
    const file = cluster.writeChecks("app.json", { done: { type: "file_exists", path, action } });
    const args = ["-server", cluster.origin.clientAddress, "deploy", file];
    await using client = new TestProcess(commandOf("gcheck", args));
    await see(page, "0 of 2 members changed, 1 in progress");
    await client.stop("SIGKILL");
    Deno.writeTextFileSync(gate, "");
    await see(page, "gcheck schedule rollback app");
    await page.goto(`${origin}#/schedules`);
    await see(page, "deploy abandoned");
  });

  await t.step("a member that does not answer keeps its last known line", async () => {
    // A crash may lose the last minute, and so the peak and the mark of the deploy.
    await pause(deployedMs + 60_000 - Date.now());
    await cluster.node(1).kill();
    await page.route(/\/status\?schedule=/, () => {});
    await page.goto(`${origin}#/check/base/shop`);
    await see(page, "On 2 members");
    await see(page, "web-2 does not answer.");
    await see(page, /Its lines are last known: its last hour, until \d\d:\d\d/);
    const [living, [name, value, color]] = await readLegend();
    assertEquals([living, name, color], [["web-1", "12 ms", BLUE], "web-2", GREEN]);
    assertEquals(value.endsWith(" ms"), true, value);
    await audit(page);
  });

  await t.step("its line returns with it, with the peak from before its crash", async () => {
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await cluster.restart(1);
    await until(async () =>
      assertEquals(await readLegend(), [["web-1", "12 ms", BLUE], ["web-2", "12 ms", GREEN]])
    );
    assert((await readLines("shop"))[1].segments.some(({ values }) => values.includes(0.187125)));
  });

  await t.step("a member's view has all its graphs on one axis, with their marks", async () => {
    await printOnce("CRITICAL | <marquee>=1234.5ms;200;300");
    await page.goto(`${origin}#/members/web-2`);
    await page.getByLabel("Graphs of the last").selectOption("30 days");
    // The graphs of the new range replace the list of marks.
    await page.locator(".graph-legend a[href$='since=30d']").first().waitFor();
    await see(page, "The number that the command prints");
    await page.locator(".graph-marks summary").click();
    await see(page, /^shop failing on web-2 /);
    await see(page, /^Deploy of app on web-2 at /);
    await see(page, /^gone failing on web-2 since /);
    // Each member has got this schedule twice within a minute.
    await see(page, /^Deploy of base on web-2 at /);
    const { marks } = await (await get("check=shop")).json();
    assertEquals(marks.filter((it) => it.kind === "deploy" && it.schedule === "base").length, 4);
    await until(async () => {
      const boxes = await page.locator(".u-over").evaluateAll((all) =>
        all.map((each) => `${each.offsetLeft} ${each.offsetWidth}`)
      );
      assertEquals([boxes.length, new Set(boxes).size], [3, 1]);
    });
    assertMatch(await page.locator(".graph-legend a").first().getAttribute("href"), /since=30d$/);
    await page.locator(".plot").first().hover();
    await until(async () => assertEquals(await page.locator(".cursor").count(), 3));
    await audit(page);
  });

  await t.step("a long range counts joined failures, and has no value in a gap", async () => {
    const [nowMs, hourMs] = [Date.now(), 3_600_000];
    const line = (...hours: number[]) => ({
      times_ms: hours.map((ago) => nowMs - ago * hourMs),
      values: hours.map((_, index) => 2 ** 30 + index * 2 ** 24),
    });
    const failure = { node: "web-1", kind: "failure", schedule: "base", check: "queue" };
    const marks = line(184, 180, 176).times_ms
      .map((from_ms) => ({ ...failure, from_ms, to_ms: from_ms + 60_000 }));
    const record = await (await get("check=queue")).json();
    const segments = [line(720, 719, 718, 368, 367), line(353, 352, 180, 1, 0)];
    const lines = [{ node: "web-1", current: true, thresholds: [], segments }];
    const json = { ...record, marks, graphs: [{ ...record.graphs[0], unit: "B", lines }] };
    await page.route(/\/graphs\?/, (route) => route.fulfill({ json }));
    await page.evaluate(recordLabels);
    await page.goto(`${origin}#/check/base/queue?since=30d`);
    const plot = page.locator(".u-over");
    const point = (hoursAgo: number, expected: RegExp) =>
      until(async () => {
        const { width } = await plot.boundingBox();
        await plot.hover({ position: { x: width * (1 - hoursAgo / 720), y: 2 } });
        assertMatch((await page.locator(".readout").allTextContents()).join(), expected);
      });
    await point(180, /3 failures of queue on web-1 between /);
    await point(360, /^No value/);
    assertMatch(await page.evaluate("[...labels].join()"), /1\.0\d GiB/);
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  await t.step("a member that has left, as for a reboot, stays in the legend too", async () => {
    await cluster.node(1).leave();
    await page.goto(`${origin}#/check/base/shop`);
    await see(page, "web-2 does not answer.");
    await until(async () => assertEquals((await readLegend())[1], ["web-2", "no answer", GREEN]));
    assertEquals(errors, []);
  });
});
