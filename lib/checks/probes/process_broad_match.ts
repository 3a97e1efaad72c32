/**
 * Finds out whether the `path` of a `process_running` check has matched only other programs than it names, or
 * whether a title hides a process from its `comm`. That gives a warning, and never changes the outcome.
 * @module
 */
import { dirname } from "@std/path";
import type { ProcessEntry } from "../../base/platform/host.ts";
import type { ProbeContext } from "../probe_context.ts";
import { fileName, inWorkingDirectory, isInterpreter } from "./interpreters.ts";
import { pidsOf, ProcessSearch, type WantedProcess } from "./process_search.ts";
import type { ProcessView } from "./process_view.ts";

/** The directories that every `PATH` has, so that their programs are called by name. */
const STANDARD_DIRECTORY = /^(?:\/usr(?:\/local)?)?\/s?bin$/;

/** The warning about the processes that a check has `found`, if it needs one. Rejects with `HostError`. */
export async function describeBroadMatch(
  wanted: WantedProcess,
  { found, hasPassed }: { readonly found: readonly ProcessEntry[]; readonly hasPassed: boolean },
  { view, context }: { readonly view: ProcessView; readonly context: ProbeContext },
): Promise<string | undefined> {
  const { path, exact, comm } = wanted;
  if (comm !== undefined && found.length === 0) return describeTitles(comm, wanted, view);
  if (!path?.startsWith("/") || path.endsWith("/")) return undefined;
  const names = new ProcessSearch(wanted, view.listed).nameOtherPrograms(found);
  if (names === undefined) return undefined;
  const resolved = await view.resolve();
  const whole = exact
    ? found
    : (await new ProcessSearch({ ...wanted, exact: true }, resolved).findAll(context)).found;
  if (whole.length === 0) {
    if ((await context.host.fileStatus(path, context))?.type !== "file") return undefined;
    return `only other programs match ${path}: ${names}; add "exact: true" to compare the whole path`;
  }
  const { real = path } = resolved;
  if (!hasPassed || !isInterpreter(fileName(real))) return undefined;
  for (const process of whole) if (await isStartedBy(path, process, context)) return undefined;
  const link = await context.host.fileStatus(path, { ...context, follow: false });
  if (link?.type !== "symlink") return undefined;
  return `only processes that were started by another path match ${path}, a link to ${real}: ` +
    `pid ${pidsOf(whole)}; give the path of the script instead`;
}

/** Names the processes that would match, if a title such as `gunicorn: worker` had not replaced their name. */
function describeTitles(
  comm: string,
  wanted: WantedProcess,
  view: ProcessView,
): string | undefined {
  const titled = new ProcessSearch({ ...wanted, comm: undefined }, view.listed).findCertain()
    .filter(({ name }) => name.startsWith(`${comm}: `) || name.startsWith(`${comm} `));
  if (titled.length === 0) return undefined;
  return `"comm" does not match pid ${pidsOf(titled)}, whose name is the title ` +
    `${JSON.stringify(titled[0]!.name)}; use "check" instead`;
}

/** Whether the first argument of a process names the link at `path`. */
async function isStartedBy(
  path: string,
  process: ProcessEntry,
  context: ProbeContext,
): Promise<boolean> {
  const called = (process.arguments[0] ?? "").replace(/^-|^(?:\.\.?\/)+/, "");
  if (fileName(called) !== fileName(path)) return false;
  const given = process.arguments[0]!;
  if (!given.includes("/")) return STANDARD_DIRECTORY.test(dirname(path));
  // The process may have left the directory to which its path is relative.
  if (called === path || path.endsWith(`/${called}`)) return true;
  const [own, wanted] = await Promise.all(
    [inWorkingDirectory(given, process), path].map((each) =>
      each.startsWith("/") ? context.host.realPath(dirname(each), context) : undefined
    ),
  );
  return own === wanted;
}
