/** The check type `compose`, with Debian's Docker and Compose. */
import { dockerTest } from "../../support/hosts/docker_host.ts";
import { MAIN_ONE_SHOT_TRIALS } from "./one_shot_trials.ts";
import { makeOracleTrials } from "./oracle/oracle.ts";
import { MAIN_PLAN_TRIALS } from "./plan_trials.ts";
import { runTrials } from "./run_trials.ts";
import { MAIN_TRIALS } from "./trials.ts";

dockerTest("a Compose project is deployed and repaired", (test) =>
  runTrials(test, {
    ...{ ...MAIN_TRIALS, ...MAIN_ONE_SHOT_TRIALS, ...MAIN_PLAN_TRIALS },
    ...makeOracleTrials("0-2,25,27,75"),
  }));
