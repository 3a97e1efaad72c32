/** The further trials of the check type `compose`, with Debian's Compose. */
import { dockerTest } from "../../support/hosts/docker_host.ts";
import { runTrials } from "./run_trials.ts";
import { FURTHER_TRIALS, tryBuild } from "./trials.ts";

dockerTest(
  "Compose 2.26",
  (test) => runTrials(test, { ...FURTHER_TRIALS, "a changed recipe is built again": tryBuild }),
);
