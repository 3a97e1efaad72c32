/**
 * `deno task site`: builds the manual as a static site in `dist/site/`, with VitePress. Needs Node
 * and npm, and tar. `SITE_BASE` is the path at which the site is served, by default `/`.
 *
 * VitePress is installed into `dist/.site/`, so that no other task depends on it. The pages are
 * copied there too, and keep their paths in the project, so their relative links work unchanged.
 * @module
 */
import { dirname, fromFileUrl, join } from "@std/path";
import { outputOf, runTask } from "../build/steps.ts";
import { filesBelow, pagesIn } from "../docs/pages.ts";
import { print } from "../print.ts";
import { EXAMPLES_ARCHIVE, renderExamples } from "./examples.ts";

const VITEPRESS = "vitepress@1.6.4";
const ROOT = fromFileUrl(new URL("../../", import.meta.url));
const WORK = join(ROOT, "dist/.site");
const SOURCE = join(WORK, "source");

const PAGES = [
  ...pagesIn(ROOT),
  "ARCHITECTURE.md",
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  "SECURITY.md",
  "tests/drill/README.md",
  "tests/sim/README.md",
];

/** The files that are served as they are: schemas, pictures, examples and unit files. */
const FILES = [
  "LICENSE",
  ...["docs", "examples", "packaging", "tests/sim/charts"].flatMap((folder) =>
    filesBelow(ROOT, folder)
  ),
].filter((path) => !path.endsWith(".md"));

/** Copies a file of the project to a path in the source folder of VitePress. */
function copy(from: string, to: string): void {
  Deno.mkdirSync(dirname(join(SOURCE, to)), { recursive: true });
  Deno.copyFileSync(join(ROOT, from), join(SOURCE, to));
}

/** Writes the pages that show the examples, and the archive with all of them. */
async function addExamples(): Promise<void> {
  const paths = FILES.filter((path) => path.startsWith("examples/"));
  const files = new Map(paths.map((path) => [path, Deno.readTextFileSync(join(ROOT, path))]));
  for (const [path, page] of renderExamples(files)) {
    Deno.mkdirSync(dirname(join(SOURCE, path)), { recursive: true });
    Deno.writeTextFileSync(join(SOURCE, path), page);
  }
  await outputOf("tar", ["-czf", join(SOURCE, "public", EXAMPLES_ARCHIVE), "-C", ROOT, ...paths]);
}

await runTask("site", async () => {
  Deno.mkdirSync(SOURCE, { recursive: true });
  Deno.removeSync(SOURCE, { recursive: true });
  for (const path of PAGES) copy(path, path.replace(/README\.md$/, "index.md"));
  for (const path of FILES) {
    copy(path, `public/${path}`);
    // Vite looks for a picture beside the page that shows it.
    if (/\.(png|svg)$/.test(path)) copy(path, path);
  }
  await addExamples();
  copy("scripts/site/config.mjs", ".vitepress/config.mjs");

  const flags = ["--save-exact", "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund"];
  await outputOf("npm", ["install", "--prefix", WORK, ...flags, VITEPRESS]);
  const vitepress = join(WORK, "node_modules/vitepress/bin/vitepress.js");
  await outputOf("node", [vitepress, "build", SOURCE, "--outDir", join(ROOT, "dist/site")]);
  print(`wrote ${PAGES.length} pages to dist/site/`);
});
