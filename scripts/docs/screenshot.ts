/**
 * `deno run -A scripts/docs/screenshot.ts`
 *
 * Writes the pictures of the overview and of a graph, from the fleet of
 * `deno task demo -serve`. Needs Debian's `chromium`, `pngquant` and `fonts-inter`.
 * @module
 */
import type { AvailabilityRecord } from "../../lib/model/views/availability.ts";
import { startBrowser } from "../../tests/support/browser.ts";
import { withDemoCluster } from "../demo/cluster.ts";
import {
  addChanges,
  addSchedules,
  addTrouble,
  crashApplication,
  FLEET_NODES,
  loginLink,
  varyValues,
} from "../demo/fleet.ts";
import { print } from "../print.ts";

const OVERVIEW_PATH = "docs/page.png";
const GRAPH_PATH = "docs/graph.png";
/** How long the demo goes on measuring, so that the lines fill the graph. */
const MEASURING_MS = 100_000;

/** The steps of a schedule's bar in which a share of its time has failed. */
const OUTAGES: Readonly<Record<string, Readonly<Record<number, number>>>> = {
  shop: { 6: 0.03, 15: 0.1 },
  database: { 10: 0.2 },
};

/** The demo is a minute old, so the picture gets a made-up day before the present step. */
function withPast(record: AvailabilityRecord): AvailabilityRecord {
  const seconds = FLEET_NODES.length * record.step_ms / 1_000;
  const schedules = record.schedules.map(({ schedule, bar: real }) => {
    const past = real.slice(0, -1).map((_, step) => {
      const failing = seconds * (OUTAGES[schedule]?.[step] ?? 0);
      return schedule === "audit" ? [0, seconds, 0, 0] : [seconds - failing, 0, failing, 0];
    });
    const bar = [...past, real.at(-1)!];
    const sum = (kinds: number) =>
      bar.flatMap((step) => step.slice(0, kinds)).reduce((a, b) => a + b);
    return { schedule, bar, availability: sum(2) / sum(4) };
  });
  return { ...record, schedules };
}

await withDemoCluster(
  { nodes: FLEET_NODES, interrupted: new AbortController().signal },
  async (demo) => {
    await addSchedules(demo);
    using _varying = varyValues(demo);
    await addChanges(demo);
    await addTrouble(demo);
    await using chromium = await startBrowser();
    const page = await chromium.browser.newPage({
      viewport: { width: 1280, height: 900 },
    });
    page.setDefaultTimeout(120_000);
    await page.route(/\/availability\?/, async (route) => {
      await route.fulfill({ json: withPast(await (await route.fetch()).json()) });
    });
    // The folder of each member stands for its root.
    await page.route(/\/status\?/, async (route) => {
      const body = (await (await route.fetch()).text()).replaceAll(demo.directory, "@demo")
        .replaceAll(/@demo\/[\w-]+(?=\/)/g, "");
      await route.fulfill({ body, contentType: "application/json" });
    });
    await page.goto(await loginLink(demo));
    for (const text of [/ (is down|has left);/, /^repaired/, "20 findings", "replica is over"]) {
      await page.getByText(text).first().waitFor();
    }
    // The page reads the availability only once a minute.
    await page.reload();
    await page.getByText(/^99\.\d+\s%$/).first().waitFor();
    crashApplication(demo, "web-5");
    await page.getByText("A repair is running").waitFor();
    await page.screenshot({ path: OVERVIEW_PATH });
    // A repair that still runs would write to the folder while it is removed.
    await page.getByText("A repair is running").waitFor({ state: "detached" });
    await page.waitForTimeout(MEASURING_MS);
    await page.getByRole("link", { name: "app", exact: true }).first().click();
    await page.locator(".plot canvas").waitFor();
    await page.locator(".plot").hover();
    await page.locator(".card", { hasText: "Measured values" }).screenshot({ path: GRAPH_PATH });
    await page.unrouteAll({ behavior: "ignoreErrors" });
  },
);
for (const path of [OVERVIEW_PATH, GRAPH_PATH]) {
  const args = ["--force", "--strip", "--nofs", `--output=${path}`, "128", path];
  const { success } = await new Deno.Command("pngquant", { args, stderr: "inherit" }).output();
  if (!success) throw new Error(`pngquant cannot reduce ${path}`);
  print(`${path}: ${Math.round(Deno.statSync(path).size / 1000)} KB`);
}
