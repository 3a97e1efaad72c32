/** The README, the release notes and the guides stay short enough to read. */
import { assertEquals, assertGreater, assertLessOrEqual, assertNotMatch } from "@std/assert";
import { filesBelow } from "../../scripts/docs/pages.ts";
import { formatReleaseNotes } from "../../scripts/release/notes.ts";
import { PROJECT } from "../support/programs.ts";

const read = (path: string) => Deno.readTextFileSync(PROJECT + path);
/** Counts as `wc -w` does. */
const countWords = (text: string) => text.match(/\S+/g)!.length;
const CHANGELOG = read("CHANGELOG.md");

Deno.test("the README has at most 220 lines", () => {
  assertLessOrEqual(read("README.md").trimEnd().split("\n").length, 220);
});

Deno.test("the guides have at most 30,000 words", () => {
  const pages = filesBelow(PROJECT, "docs/guide").filter((path) => path.endsWith(".md"));
  assertGreater(pages.length, 20);
  assertLessOrEqual(countWords(pages.map(read).join("\n")), 30_000);
});

Deno.test("the release notes have at most 2,500 words, and begin with highlights and the upgrade", () => {
  const { version } = JSON.parse(read("deno.json"));
  assertLessOrEqual(countWords(CHANGELOG), 2_500);
  assertEquals(CHANGELOG.match(/^## .*/gm), [`## ${version}`]);
  const [, highlights, upgrade] = CHANGELOG.split(/^### /m);
  assertEquals([highlights, upgrade].map((text) => text.split("\n")[0]), [
    "Highlights",
    `Upgrading to ${version}`,
  ]);
  assertLessOrEqual(highlights.match(/^- /gm).length, 5);
});

Deno.test("on a release's page, the notes have whole lines and absolute links", () => {
  const url = "https://example.com/blob/v1";
  const notes =
    "# A\n\n## 1\n\n### B\n\n- [c](docs/c.md#d)\n  e\n- [f](https://f/)\n\n1. g\n   h\n2. i\n";
  assertEquals(
    formatReleaseNotes(notes, url),
    `### B\n\n- [c](${url}/docs/c.md#d) e\n- [f](https://f/)\n\n1. g h\n2. i`,
  );
  assertNotMatch(formatReleaseNotes(CHANGELOG, url), /\]\((?!https:)/);
});
