/** All trials of the check type `compose`, with a newer Compose than Debian's. */
import { cachedRoot } from "../../support/hosts/debian_root.ts";
import { dockerTest } from "../../support/hosts/docker_host.ts";
import { runCommand } from "../../support/process.ts";
import { PROJECT_TRIALS } from "./project_trials.ts";
import { START_FIRST_TRIALS } from "./start_first_trials.ts";
import { runTrials } from "./run_trials.ts";
import { FURTHER_TRIALS, MAIN_TRIALS } from "./trials.ts";

const BUILD = `set -eu
micromamba create -qy -r "$1/mamba" -p "$1/compose" --override-channels -c conda-forge \\
  docker-compose=5.5
rm -rf "$1/mamba"`;

const found = await runCommand({ program: "sh", args: ["-c", "command -v micromamba"] });

dockerTest("Compose 5.5", async (test) => {
  const plugin = `${await cachedRoot("compose", BUILD)}/compose/bin/docker-compose`;
  await runTrials(test, {
    ...MAIN_TRIALS,
    ...FURTHER_TRIALS,
    ...PROJECT_TRIALS,
    ...START_FIRST_TRIALS,
  }, plugin);
}, found.code === 0 ? undefined : "micromamba");
