/**
 * Makes the pages on which the site shows the files of `examples/`. In the repository, a reader
 * browses that folder instead.
 * @module
 */

/** The archive of all examples, relative to the root of the site. */
export const EXAMPLES_ARCHIVE = "examples.tar.gz";

/** The titles of the pages, by their folder. A file is shown on the page of the first folder that has it. */
const TITLES: Readonly<Record<string, string>> = {
  "examples/fleet/": "Example: a small company",
  "examples/roles/": "Example roles",
  "examples/prometheus/": "Examples for Prometheus and Grafana",
  "examples/": "Example check files",
};

const LANGUAGES: Readonly<Record<string, string>> = {
  ".html": "html",
  ".json": "json",
  ".service": "ini",
  ".sh": "sh",
  ".yaml": "yaml",
  ".yml": "yaml",
};

/** Returns the Markdown of each page by its path. `files` has the text of each example by its path. */
export function renderExamples(files: ReadonlyMap<string, string>): Map<string, string> {
  const folders = Object.keys(TITLES);
  const byFolder = Map.groupBy(files, ([path]) => folders.find((it) => path.startsWith(it))!);
  return new Map(Array.from(byFolder, ([folder, own]) => {
    const root = "../".repeat(folder.split("/").length - 1);
    const others = folders.filter((other) => other !== folder)
      .map((other) => `- [${TITLES[other]}](${root}${other}index.md)`);
    const page = [
      // The search should lead to the manual, which links to these pages.
      "---\nsearch: false\n---",
      `# ${TITLES[folder]}`,
      `These are the files of \`${folder}\`. To use them, download ` +
      `[${EXAMPLES_ARCHIVE}](${root}${EXAMPLES_ARCHIVE}). It also contains:`,
      others.join("\n"),
      ...own.map(([path, text]) => renderFile(path.slice(folder.length), text)),
    ];
    return [`${folder}index.md`, page.join("\n\n")];
  }));
}

function renderFile(name: string, text: string): string {
  const fence = "````";
  return `## \`${name}\`\n\n${fence}${
    LANGUAGES[name.slice(name.lastIndexOf("."))] ?? "text"
  }\n${text}${fence}`;
}
