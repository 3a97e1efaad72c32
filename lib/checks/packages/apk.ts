/**
 * The package manager apk. It is only queried, never used to change packages.
 * @module
 */
import { programError, runScript } from "../probes/programs.ts";
import { listFiles, repositoryOf } from "./lists.ts";
import { captures, type PackageManager } from "./manager.ts";

/** apk, of Alpine Linux. */
export const APK: PackageManager = {
  name: "apk",

  async repositories(context) {
    // The name of an index file has only a hash of its repository, so all repositories count as one.
    const files = await listFiles(["/var/cache/apk", "/etc/apk/cache"], context);
    const lists = files.filter(({ path }) => path.includes("/APKINDEX."));
    return [repositoryOf("/etc/apk/repositories", lists)];
  },

  async pending(_, context) {
    const output = await runScript("apk --no-network version -l '<'", [], context);
    // apk only warns of a repository without a list.
    if (output.code !== 0 || output.stderr.includes("WARNING:")) {
      throw programError("apk cannot list the pending updates", output);
    }
    return captures(output.stdout, /^(\S+)-\d\S* *< /gm);
  },
};
