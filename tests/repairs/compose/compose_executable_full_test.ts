/** The further trials of the check type `compose`, with Debian's Compose. */
import { dockerTest } from "../../support/hosts/docker_host.ts";
import { ONE_SHOT_TRIALS } from "./one_shot_trials.ts";
import { MISTAKE_TRIALS } from "./mistake_trials.ts";
import { PLAN_TRIALS } from "./plan_trials.ts";
import { PROJECT_TRIALS } from "./project_trials.ts";
import { START_FIRST_TRIALS } from "./start_first_trials.ts";
import { runTrials } from "./run_trials.ts";
import { FURTHER_TRIALS, tryBuild, trySharedImage } from "./trials.ts";

dockerTest(
  "Compose 2.26",
  (test) =>
    runTrials(test, {
      ...FURTHER_TRIALS,
      ...ONE_SHOT_TRIALS,
      ...PLAN_TRIALS,
      ...MISTAKE_TRIALS,
      ...PROJECT_TRIALS,
      ...START_FIRST_TRIALS,
      "a changed recipe is built again": tryBuild,
      "an image that another service builds is not pulled": trySharedImage,
    }),
);
