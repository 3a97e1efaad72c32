/** All trials of the check type `compose`, with a newer Compose than Debian's. */
import { MAIN_ONE_SHOT_TRIALS, ONE_SHOT_TRIALS } from "./one_shot_trials.ts";
import { HOOK_TRIALS, MAIN_PLAN_TRIALS, PLAN_TRIALS } from "./plan_trials.ts";
import { PROJECT_TRIALS } from "./project_trials.ts";
import { START_FIRST_TRIALS } from "./start_first_trials.ts";
import { testNewerCompose } from "./run_trials.ts";
import { FURTHER_TRIALS, MAIN_TRIALS } from "./trials.ts";

await testNewerCompose("Compose 5.5", {
  ...{ ...MAIN_TRIALS, ...MAIN_ONE_SHOT_TRIALS, ...MAIN_PLAN_TRIALS },
  ...{ ...FURTHER_TRIALS, ...ONE_SHOT_TRIALS, ...PLAN_TRIALS, ...HOOK_TRIALS },
  ...{ ...PROJECT_TRIALS, ...START_FIRST_TRIALS },
});
