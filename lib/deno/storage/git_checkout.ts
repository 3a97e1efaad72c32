/**
 * Finds a file's place in its git checkout.
 * @module
 */
import { basename, dirname, resolve } from "@std/path";
import { HostError } from "../../base/errors.ts";
import { runHelper } from "../host/helper.ts";

/** git reads only a checkout of this user, or of the one who has called sudo. It writes nothing. */
const SCRIPT = `export GIT_OPTIONAL_LOCKS=0 SUDO_UID="$2"; cd "$1" || exit
git rev-parse --show-prefix --short HEAD || exit
git cat-file -e "HEAD:./$3" 2>/dev/null || echo untracked
git -c core.fsmonitor= status --porcelain --untracked-files=no | head -n 1`;

/** The path within the checkout, and the commit. Outside one, or without git, the absolute path. */
export async function locateFile(
  typed: string,
  sudoUserId = "",
): Promise<{ path: string; commit?: string }> {
  if (typed === "-") return { path: "stdin" };
  const path = resolve(typed);
  try {
    const { code, stdout } = await runHelper(SCRIPT, {
      args: [dirname(path), sudoUserId, basename(path)],
      outputLimitBytes: 16_384,
    });
    const [prefix, commit = "", changed] = new TextDecoder().decode(stdout).split("\n");
    if (code !== 0 || !/^[0-9a-f]+$/.test(commit)) return { path };
    return { path: prefix + basename(path), commit: changed ? `${commit}-dirty` : commit };
  } catch (error) {
    if (error instanceof HostError) return { path };
    throw error;
  }
}
