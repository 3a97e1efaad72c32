/** The check type `compose`, with Debian's Docker and Compose. */
import { dockerTest } from "../../support/hosts/docker_host.ts";
import { runTrials } from "./run_trials.ts";
import { MAIN_TRIALS } from "./trials.ts";

dockerTest("a Compose project is deployed and repaired", (test) => runTrials(test, MAIN_TRIALS));
