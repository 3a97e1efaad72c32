/** Finds the strings that name something on the wire or on disk. @module */
import { MAP_ORDER } from "../../../lib/daemon/map_order.ts";
import { findAll, type SourceModule } from "./sources.ts";

const PATTERNS: readonly RegExp[] = [
  // Calls and streams.
  /\bname: "([a-z]+\.[a-z_]+)"/g,
  /\bname: `\$\{[\w.]+\}(\.[a-z_]+)`/g,
  /\bdefineBulkMethod\(\s*"([^"]+)"/g,
  // Collections and replicated maps.
  /\b(?:records|rules)\(\s*["`]([\w.]+)/g,
  /\bname: "([^"]+)",\s+maxKeys\b/g,
  /\bopenMap\([^,]+,\s+"([^"]+)"/g,
  // Tables.
  /\bCREATE TABLE ([a-z_]+)/g,
  // Files and folders.
  /(?<!\.)\bjoin\(.*, "([\w.-]+)"\)/g,
  // Any of these may be a constant, so take every constant that is one lower-case name or path.
  /^(?:export )?const \w+ = "([./-]*[a-z][a-z\d_./-]*)";/gm,
];

/** The names, each once. */
export function listNames(sources: readonly SourceModule[]): string[] {
  const names = sources.flatMap(({ text }) => PATTERNS.flatMap((each) => findAll(text, each)));
  return [...new Set([...names, ...MAP_ORDER])];
}
