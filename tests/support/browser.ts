/**
 * Debian's Chromium, driven by Playwright, for the tests, the benchmark and the screenshot of the page.
 * @module
 */
import { type Browser, chromium } from "npm:playwright-core@1.66.1";
import { removeFolder } from "./temporary_folder.ts";

export type { Browser, Page } from "npm:playwright-core@1.66.1";

const CHROMIUM = "/usr/bin/chromium";

/** Whether Chromium is installed. */
export function hasChromium(): boolean {
  try {
    return Deno.statSync(CHROMIUM).isFile;
  } catch {
    return false;
  }
}

/** Starts a browser that resolves no name and reaches only 127.0.0.1. Disposing of it removes its files. */
export async function startBrowser(): Promise<{ browser: Browser } & AsyncDisposable> {
  const folder = Deno.makeTempDirSync({ prefix: "chromium-" });
  const browser = await chromium.launch({
    executablePath: CHROMIUM,
    env: { HOME: folder, TMPDIR: folder, PATH: "/usr/bin:/bin" },
    args: [
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
      "--disable-quic",
      "--no-proxy-server",
      "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    ],
  });
  return {
    browser,
    async [Symbol.asyncDispose]() {
      await browser.close();
      await removeFolder(folder);
    },
  };
}
