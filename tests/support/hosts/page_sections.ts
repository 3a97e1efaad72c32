/**
 * The sections of a page of the manual, for tests that do something between them.
 * @module
 */
import { PROJECT } from "../programs.ts";
import { type DocumentCommand, type DocumentFile, stepsOf } from "./document.ts";

/** What a section shows. */
export interface PageSection {
  /** Also those that the page marks as not run. */
  readonly commands: readonly DocumentCommand[];
  readonly files: readonly DocumentFile[];
  /** Its blocks marked `yml`, indented as further `schedules` of a fleet file. */
  readonly schedules: string;
}

/** Returns a function that finds a section by its heading. `rewrite` adapts the text of the page to the test. */
export function readSections(
  path: string,
  rewrite: (page: string) => string = (page) => page,
): (heading: string) => PageSection {
  const page = rewrite(Deno.readTextFileSync(path.startsWith("/") ? path : PROJECT + path));
  const sections = page.replaceAll(/<!-- not run: .*-->/g, "").split(/^#{2,3} /m);
  return (heading) => {
    const text = sections.find((it) => it.startsWith(`${heading}\n`));
    if (text === undefined) throw new Error(`${path} has no section "${heading}"`);
    const steps = stepsOf(text);
    const blocks = Array.from(text.matchAll(/^```yml\n(.*?)^```/gms), ([, block]) => block);
    return {
      commands: steps.filter((it) => it.type === "command"),
      files: steps.filter((it) => it.type === "file"),
      schedules: blocks.join("").replaceAll(/^(?=.)/gm, "  "),
    };
  };
}
