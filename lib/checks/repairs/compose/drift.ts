/**
 * Plans the repair of a Compose project whose files have not changed. It has commands for single services, because
 * `up` would also run the one-shot services again, and replace the containers whose tag has moved.
 * @module
 */
import { isOutdated, type Project, type ServiceContainer } from "../../probes/compose/project.ts";
import { START, upProgram } from "./programs.ts";
import {
  describeParts,
  isStopped,
  lacksContainer,
  listNames,
  listTies,
  planOverlap,
  planRemoval,
  type ServiceSteps,
  withRelated,
} from "./services.ts";
import { hasTwoGenerations, planSwitch, startsFirst } from "./start_first.ts";

const FORCE = "--no-deps --force-recreate";

/** Plans the steps for the containers that are wrong. */
export function planDrift(project: Project): ServiceSteps {
  const { services, isApplied } = project;
  const open = listNames(services.filter(({ run }) => run && run !== "done"));
  const unblocked = services.filter(({ run, config }) =>
    !run && !Object.keys(config.depends_on ?? {}).some((name) => open.includes(name))
  );
  // New files replace nothing before their one-shot services have succeeded.
  const isWaiting = !isApplied && open.length > 0;
  const isWrong = (each: ServiceContainer) =>
    (isOutdated(each) && !isWaiting) || each.status === "dead";
  const switched = unblocked.filter((each) =>
    (startsFirst(project, each) && each.containers.some(isWrong)) ||
    hasTwoGenerations(project, each, isWrong)
  );
  const ready = unblocked.filter((each) => !switched.includes(each));
  const wrong = ready.filter(({ containers }) => containers.some(isWrong));
  const missing = ready.filter((each) => lacksContainer(each) && !wrong.includes(each));
  const replaced = withRelated(ready, [...wrong, ...missing, ...switched], listTies)
    .filter((it) => !missing.includes(it));
  const others = ready.filter((each) => !replaced.includes(each) && !missing.includes(each));
  const surplus = others.filter(({ containers, replicas }) => containers.length > replicas);
  const stopped = others.filter((each) => isStopped(each) && !surplus.includes(each));
  const parts = [["create", missing], ["start", stopped], ["scale", surplus]] as const;
  const names = listNames(parts.flatMap(([, some]) => some));
  // In one call, so that Compose starts them in the order of their dependencies.
  const start = { ...upProgram(project, START, names), ...describeParts(parts) };
  const old = replaced.flatMap(({ containers }) => containers);
  const replace = replaced.length > 1
    ? planOverlap(project, {
      flags: `--no-start ${FORCE}`,
      named: replaced,
      starting: replaced,
      old,
    })
    : upProgram(project, `--detach ${FORCE}`, listNames(replaced));
  return {
    created: [...missing, ...replaced, ...switched],
    replaced: [...replaced, ...switched],
    started: stopped,
    unrestarted: [],
    steps: [
      ...isWaiting ? [] : planRemoval(project),
      ...names.length > 0 ? [start] : [],
      ...switched.flatMap((it) => planSwitch(project, it, { isStale: isWrong, verb: "replace" })),
      ...replaced.length > 0 ? [{ ...replace, ...describeParts([["replace", replaced]]) }] : [],
    ],
  };
}
