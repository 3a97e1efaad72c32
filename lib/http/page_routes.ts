/**
 * Serves the files of the page. They hold no data of the fleet, so they need no token.
 * @module
 */
import { gunzipSync } from "node:zlib";
import { errorText } from "../base/errors.ts";
import { PAGE_TYPES } from "../runtime/page.ts";
import { acceptsGzip } from "./answers.ts";
import type { App, HttpContext } from "./context.ts";

/** Adds `/` and `/assets/NAME`. If the files cannot be read, they answer with 500 and the log has the reason. */
export function mountPage(app: App, { page, log }: HttpContext): void {
  if (page === undefined) return;
  page.catch((error) => log.write("error", "page_failed", errorText(error)));
  for (const [name, type] of Object.entries(PAGE_TYPES)) {
    app.get(name === "index.html" ? "/" : `/assets/${name}`, async (c) => {
      const gzipped = (await page).get(name)!;
      const headers = { "content-type": type, vary: "accept-encoding" };
      if (!acceptsGzip(c)) return c.body(new Uint8Array(gunzipSync(gzipped)), 200, headers);
      return c.body(gzipped, 200, { ...headers, "content-encoding": "gzip" });
    });
  }
}
