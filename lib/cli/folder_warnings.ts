/**
 * Warns of what a folder picks up on a laptop: permissions that let the group write, the files of macOS's Finder,
 * and scripts with the line ends of Windows.
 * @module
 */
import { basename, join } from "@std/path";
import type { Warning } from "../base/errors.ts";
import { listSome } from "../base/lists.ts";
import { decodeLatin1 } from "../base/latin1.ts";
import { judgeScriptHeader } from "../model/interpreter_line.ts";
import type { SourceListing } from "../operations/artifacts/source_listing.ts";

/** The files that cron, logrotate and sshd ignore if their group may write to them. */
const STRICT_PATH = /^\/etc\/(?:crontab$|(?:cron|logrotate)\.d\/)|\/\.ssh\/authorized_keys$/;
const FINDER_FILE = ".DS_Store";

/** The remedies, as flags of `copy` and as fields of a check. */
const REMEDIES = {
  flags: {
    modes: "give -file-mode 0644X -directory-mode 0755",
    exclude: `give -exclude ${FINDER_FILE}`,
  },
  fields: {
    modes: 'set file_mode: "0644X" and directory_mode: "0755"',
    exclude: `add ${FINDER_FILE} to exclude`,
  },
} as const;

/** The warnings about a folder that is sent to `destination`. */
export function listFolderWarnings(
  listing: Pick<SourceListing, "writable" | "paths" | "tree" | "readHeaders">,
  destination: string,
  syntax: keyof typeof REMEDIES,
): Warning[] {
  const { writable, paths, tree: { top } } = listing;
  const { modes, exclude } = REMEDIES[syntax];
  const name = (found: readonly string[]) => listSome(found.map((path) => join(top, path)), 1);
  const ignored = writable.filter(({ path }) => STRICT_PATH.test(join(destination, path)))
    .map(({ path }) => path);
  const litter = paths.filter((path) => basename(path) === FINDER_FILE);
  const warnings: Warning[] = [];
  if (ignored.length > 0) {
    warnings.push({
      // Debian's sshd accepts a group that has only the user.
      isCertain: ignored.some((path) => !path.endsWith("authorized_keys")),
      message: `the group may write to ${
        name(ignored)
      }, and such a file is ignored in ${destination}: ${modes}`,
    });
  }
  if (litter.length > 0) {
    warnings.push({ message: `${name(litter)} from macOS would be sent too: ${exclude}` });
  }
  // Only a guess, since a folder may bring along scripts that nothing runs.
  const scripts = listing.readHeaders()
    .map(({ path, bytes }) => ({ path, fault: judgeScriptHeader(decodeLatin1(bytes)) }));
  for (const [fault, same] of Map.groupBy(scripts, ({ fault }) => fault)) {
    if (fault) warnings.push({ message: `${name(same.map(({ path }) => path))} ${fault}` });
  }
  return warnings;
}
