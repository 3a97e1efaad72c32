/** Debian's Compose judges the releases of generated projects. */
import { dockerTest } from "../../../support/hosts/docker_host.ts";
import { makeOracleTrials } from "../oracle/oracle.ts";
import { runTrials } from "../run_trials.ts";

dockerTest("Compose 2.26 as the oracle", (test) => runTrials(test, makeOracleTrials("26-50")));
