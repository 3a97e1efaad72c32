/**
 * `deno run -A scripts/docs/screenshot.ts`
 *
 * Writes the README's picture of the page, from the fleet of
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
} from "../demo/fleet.ts";
import { print } from "../print.ts";

const PATH = "docs/page.png";

/** The steps of a schedule's bar in which a share of its time has failed. */
const OUTAGES: Readonly<Record<string, Readonly<Record<number, number>>>> = {
  shop: { 6: 0.03, 15: 0.1 },
  database: { 10: 0.2 },
};

/** The demo is a minute old, so the picture gets a made-up day before the present step. */
function withPast(record: AvailabilityRecord): AvailabilityRecord {
  const seconds = record.step_ms / 1_000;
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
    await page.screenshot({ path: PATH });
    // A repair that still runs would write to the folder while it is removed.
    await page.getByText("A repair is running").waitFor({ state: "detached" });
    await page.unrouteAll({ behavior: "ignoreErrors" });
  },
);
const args = ["--force", "--strip", "--nofs", `--output=${PATH}`, "128", PATH];
const { success } = await new Deno.Command("pngquant", { args, stderr: "inherit" }).output();
if (!success) throw new Error(`pngquant cannot reduce ${PATH}`);
print(`${PATH}: ${Math.round(Deno.statSync(PATH).size / 1000)} KB`);
