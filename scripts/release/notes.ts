/**
 * `deno run -R scripts/release/notes.ts URL`
 *
 * Prints the notes of the current release for its page on GitHub. URL is that of the release's files, such as
 * `https://github.com/OWNER/REPOSITORY/blob/TAG`.
 * @module
 */
import { print, printError } from "../print.ts";

/**
 * The first release of a changelog, without its heading. A release's page resolves no relative link, and shows
 * each line break, so links begin with `filesUrl`, and each paragraph or item is one line.
 */
export function formatReleaseNotes(changelog: string, filesUrl: string): string {
  const [, notes = ""] = changelog.split(/^## .*\n/m);
  return notes.trim()
    .replaceAll(/(?<=.)\n(?!\n|- |\d+\. ) */g, " ")
    .replaceAll(/\]\((?!https?:|#)/g, () => `](${filesUrl}/`);
}

if (import.meta.main) {
  const [filesUrl] = Deno.args;
  if (filesUrl === undefined || !URL.canParse(filesUrl)) {
    printError("usage: deno run -R scripts/release/notes.ts URL");
    Deno.exit(2);
  }
  const changelog = Deno.readTextFileSync(new URL("../../CHANGELOG.md", import.meta.url));
  print(formatReleaseNotes(changelog, filesUrl));
}
