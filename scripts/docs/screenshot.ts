/**
 * `deno task screenshot`: writes the README's picture of the page, from the fleet of
 * `deno task demo -serve`. Needs Debian's `chromium`, `pngquant` and `fonts-inter`.
 * @module
 */
import { startBrowser } from "../../tests/support/browser.ts";
import { withDemoCluster } from "../demo/cluster.ts";
import {
  addSchedules,
  addTrouble,
  crashApplication,
  FLEET_NODES,
  loginLink,
} from "../demo/fleet.ts";
import { print } from "../print.ts";

const PATH = "docs/page.png";

await withDemoCluster(
  { nodes: FLEET_NODES, interrupted: new AbortController().signal },
  async (demo) => {
    await addSchedules(demo);
    await addTrouble(demo);
    await using chromium = await startBrowser();
    const page = await chromium.browser.newPage({
      viewport: { width: 1200, height: 800 },
      deviceScaleFactor: 1.5,
    });
    page.setDefaultTimeout(120_000);
    await page.goto(await loginLink(demo));
    for (const text of [/ has (failed|left);/, "Repaired", "20 findings", "replica is over"]) {
      await page.getByText(text).waitFor();
    }
    // The page reads the availability only once a minute.
    await page.reload();
    crashApplication(demo, "web-5");
    await page.getByText("A repair is under way").waitFor();
    await page.screenshot({ path: PATH, fullPage: true });
  },
);
const args = ["--force", "--strip", "--nofs", `--output=${PATH}`, "128", PATH];
const { success } = await new Deno.Command("pngquant", { args, stderr: "inherit" }).output();
if (!success) throw new Error(`pngquant cannot reduce ${PATH}`);
print(`${PATH}: ${Math.round(Deno.statSync(PATH).size / 1000)} KB`);
