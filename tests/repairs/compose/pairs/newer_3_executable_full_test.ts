/** A newer Compose than Debian's judges the releases of generated projects, which also have hooks. */
import { makeOracleTrials } from "../oracle/oracle.ts";
import { testNewerCompose } from "../run_trials.ts";

await testNewerCompose("Compose 5.5 as the oracle", makeOracleTrials("151-175"));
