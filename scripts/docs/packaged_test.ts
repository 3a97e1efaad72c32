/** A package holds the pages for users, and their links lead to files of the package. */
import { assertEquals } from "@std/assert";
import { dirname, fromFileUrl, join } from "@std/path";
import { packagedDocuments, withoutDeadLinks } from "./packaged.ts";

const ROOT = fromFileUrl(new URL("../../", import.meta.url));
const documents = packagedDocuments(ROOT);

Deno.test("a package has the figures and the threat model, and no other design note", () => {
  assertEquals(documents.filter((path) => path.includes("design/")), [
    "docs/design/performance.md",
    "docs/design/threat-model.md",
  ]);
});

Deno.test("no link of a packaged page is dead", () => {
  const dead = documents.filter((path) => path.endsWith(".md")).flatMap((path) => {
    const text = withoutDeadLinks(Deno.readTextFileSync(join(ROOT, path)), { path, documents });
    return Array.from(text.matchAll(/\]\((?!https?:|#)([^)#\s]+)/g), ([, target]) => target!)
      .filter((target) => !documents.includes(join(dirname(path), target)))
      .map((target) => `${path}: ${target}`);
  });
  assertEquals(dead, []);
});

Deno.test("a link out of the package names the file in the source", () => {
  assertEquals(
    withoutDeadLinks(
      "[The link](design/protocol.md#link), [LICENSE](../LICENSE), [Limits](reference/limits.md#sizes)",
      { path: "docs/README.md", documents },
    ),
    "The link (`docs/design/protocol.md` in the source), `LICENSE` (in the source), " +
      "[Limits](reference/limits.md#sizes)",
  );
});
