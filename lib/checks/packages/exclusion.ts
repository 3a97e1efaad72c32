/**
 * Matches the patterns of `exclude` with the names of packages.
 * @module
 */
import { PACKAGE_NAME } from "../probes/package_names.ts";

/** Whether one of the patterns names a package, which apt may give with its architecture. */
export function isExcluded(name: string, patterns: readonly string[]): boolean {
  const installed = { name: name.replace(/:.*/, ""), version: "", architecture: "" };
  return patterns.some((pattern) => PACKAGE_NAME.read(pattern).matches(installed, ""));
}
