/** The web UI of a member that requires signatures, in Debian's Chromium. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { print } from "../../scripts/print.ts";
import { hasChromium, startBrowser } from "../support/browser.ts";
import { audit, press, see, TIMEOUT_MS } from "../support/page_steps.ts";
import { SignedCluster } from "../support/signed_cluster.ts";

if (!hasChromium()) print("skipped: the web UI with signatures: chromium is not installed");

const name = "the web UI names members without signatures, and shows commands to copy";

Deno.test({ name, ignore: !hasChromium() }, async () => {
  await using cluster = new SignedCluster();
  await cluster.add("web-1", { flags: ["-http=127.0.0.1:0", ...cluster.trusting] });
  await cluster.add("web-2");
  await cluster.together();
  const gcheck = async (...args: string[]) => {
    const { code, stdout, stderr } = await cluster.origin.gcheck(args);
    assertEquals(code, 0, stdout + stderr);
    return stdout;
  };
  const sign = `-sign=${cluster.alice.keyFile}`;
  const file = cluster.writeChecks("checks.json", { root: { type: "file_exists", path: "/" } });
  await gcheck("schedule", "add", "base", "-every=1m", `-file=${file}`, sign);

  await using chromium = await startBrowser();
  const page = await chromium.browser.newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  const { url } = JSON.parse(await gcheck("-output=json", "ui"));
  const open = (route: string) => page.goto(`${new URL(url).origin}/#/${route}`);
  await page.goto(url);
  await see(page, /signatures are not required, unlike on other members \(1\): web-2/);
  await open("members/web-2");
  await see(page, "optional");

  await open("schedules/base");
  await press(page, "Pause");
  await see(page, "gcheck schedule pause base -sign KEYFILE");
  await press(page, "Close", "dialog");
  await press(page, "Silence");
  await page.getByLabel("Comment").fill("it's work");
  await see(page, "-comment");
  await audit(page);
  const command = await page.locator("dialog pre").textContent();
  assertStringIncludes(
    command,
    "gcheck silence add -schedule base -for 2h -comment 'it'\\''s work'",
  );
  assertEquals(await gcheck("silence", "list"), "no silences\n");

  await gcheck("maintenance", "start", "-nodes=web-1", sign);
  await open("members/web-1");
  await press(page, "End maintenance");
  await see(page, "gcheck maintenance end -nodes web-1 -sign KEYFILE");
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await press(page, "Copy command", "dialog");
  await see(page, "The command is copied.");
  assertStringIncludes(await page.evaluate("navigator.clipboard.readText()"), "maintenance end");
});
