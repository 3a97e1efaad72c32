/**
 * Detects directories that overlap the daemon's own files.
 * @module
 */
import { isWithin } from "../../base/paths.ts";
import type { Host } from "../../base/platform/host.ts";

/** Whether a real path contains, or is inside, one of the daemon's paths or their link targets. */
export async function overlapsOwnFiles(
  path: string,
  ownPaths: readonly string[],
  { host, signal }: { readonly host: Pick<Host, "realPath">; readonly signal: AbortSignal },
): Promise<boolean> {
  for (const own of ownPaths) {
    const real = await host.realPath(own, { signal }).catch(() => undefined) ?? own;
    if ([own, real].some((each) => isWithin(each, path) || isWithin(path, each))) return true;
  }
  return false;
}
