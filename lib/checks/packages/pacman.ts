/**
 * The package manager pacman. It is only queried, never used to change packages.
 * @module
 */
import { nonBlankLines, programError, runScript } from "../probes/programs.ts";
import { listFiles, repositoryOf } from "./lists.ts";
import { ask, captures, type PackageManager } from "./manager.ts";

/** pacman, of Arch Linux. */
export const PACMAN: PackageManager = {
  name: "pacman",

  async repositories(context) {
    const names = nonBlankLines(await ask("pacman", "pacman-conf --repo-list", [], context));
    const files = await listFiles(["/var/lib/pacman/sync"], context);
    // pacman does not touch a list that has not changed, so only the newest shows the last refresh.
    return names.map((name) =>
      repositoryOf(name, files.some(({ path }) => path.endsWith(`/${name}.db`)) ? files : [])
    );
  },

  async pending(_, context) {
    const output = await runScript("pacman -Qu", [], context);
    // Its exit code is 1 also if there are no updates.
    if (output.code > 1 || output.stderr.includes("error:")) {
      throw programError("pacman cannot list the pending updates", output);
    }
    return captures(output.stdout, /^(\S+) \S+ -> \S+$/gm);
  },
};
