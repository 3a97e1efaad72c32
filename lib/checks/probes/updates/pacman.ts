/**
 * The pending updates of pacman.
 * @module
 */
import { linesOf, programError, runScript } from "../programs.ts";
import { ask, captures, listFiles, repositoryOf, type UpdateManager } from "./manager.ts";

/** pacman, of Arch Linux. */
export const PACMAN: UpdateManager = {
  name: "pacman",

  async repositories(context) {
    const names = linesOf(await ask("pacman", "pacman-conf --repo-list", [], context));
    const files = await listFiles(["/var/lib/pacman/sync"], context);
    // pacman does not touch a list that has not changed, so only the newest shows the last refresh.
    return names.map((name) =>
      repositoryOf(name, files.some(({ path }) => path.endsWith(`/${name}.db`)) ? files : [])
    );
  },

  async pending(_, context) {
    const output = await runScript("pacman -Qu", [], context);
    // Its exit status is 1 also if there are no updates.
    if (output.code > 1 || output.stderr.includes("error:")) {
      throw programError("pacman cannot list the pending updates", output);
    }
    return captures(output.stdout, /^(\S+) \S+ -> \S+$/gm);
  },
};
