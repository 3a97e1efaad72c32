/** The files of the page, from a bundle and from the sources. tests/oracles/ has the page in a browser. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { PAGE_TYPES } from "../../../../lib/base/platform/page.ts";
import { TestCluster } from "../../../support/cluster.ts";
import { freePort } from "../../../support/free_port.ts";
import { fromSources, PROJECT } from "../../../support/programs.ts";

Deno.test("a daemon from the sources, under its permission set, serves the page of a bundle", async () => {
  await using cluster = new TestCluster();
  const addresses = [freePort(), freePort()].map((port) => `127.0.0.1:${port}`);
  await cluster.add("bundle", { flags: [`-http=${addresses[0]}`] });
  await cluster.add("sources", {
    flags: [`-http=${addresses[1]}`],
    wrap: (line) => fromSources(line, PROJECT),
  });
  for (const [name, type] of Object.entries(PAGE_TYPES)) {
    const path = name === "index.html" ? "" : `assets/${name}`;
    const texts = [];
    for (const [index, encoding] of ["gzip", "identity"].entries()) {
      const headers = { "accept-encoding": encoding };
      const answer = await fetch(`http://${addresses[index]}/${path}`, { headers });
      assertEquals([answer.status, answer.headers.get("content-type")], [200, type], name);
      assertStringIncludes(answer.headers.get("content-security-policy")!, "default-src 'none'");
      texts.push(await answer.text());
    }
    // Another version of Deno may have made the bundle, and minifies differently.
    if (name !== "page.js") assertEquals(texts[0], texts[1], name);
    else for (const text of texts) assertStringIncludes(text, "In maintenance");
  }
});
