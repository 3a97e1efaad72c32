/**
 * Plans the `up` of new files. A project whose keys are all known to be safe comes up in phases: the one-shot services
 * with what they need, each service with `start-first`, and the rest. Any other project gets one whole `up`.
 *
 * Each call of Compose names only the services that its words name. Compose adds their dependencies, which are up to
 * date by then.
 * @module
 */
import { listJoined, listNeeded, listOneShots, mayBeSetUp } from "../../probes/compose/config.ts";
import {
  isOutdated,
  type Project,
  type ProjectService,
  type ServiceContainer,
} from "../../probes/compose/project.ts";
import { replacesDependents } from "../../probes/compose/version.ts";
import { type Wording, wording } from "../steps.ts";
import {
  composeProgram,
  dockerProgram,
  finishProgram,
  type ProjectStep,
  upProgram,
} from "./programs.ts";
import {
  describeParts,
  forServices,
  isRunning,
  isStopped,
  lacksContainer,
  listNames,
  listRestartCauses,
  listTies,
  pick,
  planOverlap,
  planRemoval,
  planStart,
  type ServiceSteps,
  withNeeded,
  withRelated,
} from "./services.ts";
import { hasTwoGenerations, planSwitch, startsFirst } from "./start_first.ts";

type Services = readonly ProjectService[];

const FORCE = "--no-start --force-recreate";

/** What one call of `up` does to the services that it reaches. */
type Effects = Record<"created" | "replaced" | "scaled" | "restarted" | "started", Services>;

/** Whether a change replaces a container, or may do so. */
function isStale(container: ServiceContainer): boolean {
  const { hasMovedTag, lacksDependency, lacksVolume, difference } = container;
  return isOutdated(container) || hasMovedTag || lacksDependency || lacksVolume ||
    difference === "unknown";
}

/**
 * Plans the steps. They replace the networks among the project's `changedResources`. The `skipped` services do not
 * run, and their containers are removed. They are none, or include all one-shot services.
 */
export function planUp(project: Project, skipped: Services): ServiceSteps {
  return new UpPlanner(project, skipped).plan();
}

class UpPlanner {
  readonly #project: Project;
  /** The one-shot services that run, and the services whose containers are removed instead. */
  readonly #oneShots: Services;
  readonly #skipped: Services;
  readonly #lasting: Services;
  /** The users of the networks that are replaced. */
  readonly #cut: Services;
  readonly #steps: ProjectStep[] = [];
  readonly #done = new Set<ProjectService>();
  readonly #replaced: ProjectService[] = [];
  readonly #started: ProjectService[] = [];

  constructor(project: Project, skipped: Services) {
    const { config, services } = project;
    this.#project = project;
    this.#oneShots = pick(project, listOneShots(config)).filter((it) => !skipped.includes(it));
    this.#skipped = skipped;
    this.#lasting = services.filter((it) => ![...this.#oneShots, ...this.#skipped].includes(it));
    this.#cut = pick(project, this.#listNetworks().flatMap(({ users }) => users));
  }

  plan(): ServiceSteps {
    const project = this.#project;
    const { services, unknownKey } = project;
    const isWhole = unknownKey !== undefined && this.#skipped.length === 0;
    const first = withNeeded(project, this.#oneShots);
    // A service that has left the files may hold the port or the data of a new one.
    const removesFirst = isWhole || this.#cut.length > 0 ||
      first.some((each) => this.#lasting.includes(each) && lacksContainer(each));
    // Otherwise Compose would replace their containers, and some releases those of their dependents too.
    this.#discard(this.#skipped);
    if (removesFirst) this.#steps.push(...planRemoval(project));
    this.#removeNetworks();
    if (isWhole) this.#bringUpWhole(unknownKey);
    else {
      this.#bringUp(first);
      if (!removesFirst) this.#steps.push(...planRemoval(project));
      this.#bringUp(services);
      this.#converge(services);
    }
    // Compose has created those that are dependencies. A container that uses one's volumes refers to it.
    const needed = withNeeded(project, [...this.#replaced, ...this.#started]);
    const tied = this.#lasting.flatMap(listTies);
    this.#discard(this.#skipped.filter((it) => needed.includes(it) && !tied.includes(it.name)));
    const causes = listNames([...this.#replaced, ...this.#oneShots.filter(this.#isStale, this)]);
    const unrestarted = this.#lasting.filter((each) =>
      ![...this.#replaced, ...this.#started].includes(each) &&
      listRestartCauses(each).some((on) => causes.includes(on))
    );
    const steps = this.#steps;
    return {
      created: services,
      replaced: this.#replaced,
      started: this.#started,
      unrestarted,
      steps,
    };
  }

  #listNetworks(): Project["changedResources"] {
    return this.#project.changedResources.filter(({ kind }) => kind === "network");
  }

  #removeNetworks(): void {
    const networks = this.#listNetworks();
    if (networks.length === 0) return;
    this.#steps.push(...forServices(this.#project, "stop", "stop", this.#cut), {
      ...dockerProgram(this.#project, ["network", "rm", "--", ...networks.map(({ name }) => name)]),
      ...wording("replace", `the network ${networks.map(({ key }) => key).join(" and ")}`),
    });
  }

  #discard(some: Services): void {
    if (some.length === 0) return;
    this.#steps.push(composeProgram(this.#project, "rm --force --stop", listNames(some)));
  }

  /** The pull of a missing image may bring another one than the containers run. */
  #isStale(service: ProjectService): boolean {
    return service.containers.length > 0 &&
      (service.containers.some(isStale) || !service.hasImage || this.#cut.includes(service));
  }

  /** Whether Compose would not notice by itself that it must replace a service. */
  #isForced(service: ProjectService, replaced: Services): boolean {
    const { config, containers, joined } = service;
    return this.#cut.includes(service) ||
      containers.some(({ difference, lacksVolume }) => difference === "unnoticed" || lacksVolume) ||
      (listJoined(config, "container").length > 0 &&
        [...this.#replaced, ...replaced].some(({ name }) => joined.includes(name)));
  }

  /** Those of the `open` services that one call replaces. */
  #listReplaced(open: Services): Services {
    const renewed = [...this.#replaced, ...this.#oneShots, ...this.#skipped];
    const listCauses = (service: ProjectService) => [
      ...listTies(service),
      ...service.containers.some(({ version }) => replacesDependents(version))
        ? listNames(open).filter((on) => service.config.depends_on?.[on])
        : [],
    ];
    return withRelated(open, [...renewed, ...open.filter(this.#isStale, this)], listCauses);
  }

  /** What `up` does to the `open` services. It restarts those that ask for it with one of `causes`, too. */
  #listEffects(open: Services, causes: Services = []): Effects {
    const replaced = this.#listReplaced(open);
    const kept = open.filter((each) => !replaced.includes(each));
    const created = kept.filter(lacksContainer);
    const scaled = kept.filter(({ containers, replicas }) => containers.length > replicas);
    const names = listNames([...replaced, ...causes]);
    const restarted = kept.filter((it) => listRestartCauses(it).some((on) => names.includes(on)));
    const started = kept.filter((each) =>
      isStopped(each) && ![...created, ...scaled, ...restarted].includes(each)
    );
    return { created, replaced, scaled, restarted, started };
  }

  /** Adds the calls for some effects. The last one has the words. */
  #add(calls: readonly ProjectStep[], { replaced, ...others }: Effects, words: Wording): void {
    this.#steps.push(...calls.slice(0, -1), { ...calls.at(-1)!, ...words });
    this.#replaced.push(...replaced);
    const created = others.created.filter(({ containers }) => containers.length === 0);
    this.#started.push(...created, ...others.restarted, ...others.started);
  }

  #bringUpWhole(unknownKey: string): void {
    const project = this.#project;
    const all = this.#listEffects(this.#lasting, this.#oneShots.filter(this.#isStale, this));
    const forced = [...this.#oneShots, ...all.replaced]
      .filter((each) => each.containers.length > 0 && this.#isForced(each, all.replaced));
    // The first call does not reach the dependents of the services that it replaces.
    const early = withNeeded(project, forced);
    const late = listNames([...this.#oneShots.filter(this.#isStale, this), ...all.replaced])
      .filter((name) => !listNames(early).includes(name));
    const restarted = all.restarted.filter((each) =>
      early.includes(each) || listRestartCauses(each).some((on) => late.includes(on))
    );
    const effects = { ...all, restarted };
    const lacking = listNames(project.services.filter((it) => !it.hasHelperImages));
    const unstable = listNames(listUnstable(project).filter((it) => !all.replaced.includes(it)));
    const parts = [
      ...lacking.map((name) => wording("pull", `a further image of ${name}`)),
      describeParts([["run", this.#oneShots]]),
      describeEffects(effects),
      ...unstable.map((name) => ({ words: `perhaps replace ${name}`, done: "" })),
    ];
    const describe = (tense: keyof Wording) => {
      const details = parts.map((it) => it[tense]).filter(Boolean).join(", ");
      const whole = wording("run", `"up" for the whole project because ${unknownKey}`)[tense];
      return details ? `${whole} (${details})` : whole;
    };
    const calls = [
      ...forced.length > 0 ? [upProgram(project, FORCE, listNames(forced))] : [],
      { ...upProgram(project, "--detach"), runsOneShots: "its one-shot services and hooks" },
    ];
    this.#add(calls, effects, { words: describe("words"), done: describe("done") });
  }

  /** Takes the phases of their own among `some` services, which include all that they need. */
  #bringUp(some: Services): void {
    const project = this.#project;
    for (const name of listNeeded(project.config, listNames(some))) {
      const service = pick(project, [name])[0]!;
      const isLeftOver = this.#lasting.includes(service) && !this.#cut.includes(service) &&
        hasTwoGenerations(project, service, isStale);
      const maySwitch = startsFirst(project, service) && !this.#cut.includes(service) &&
        !diesWith(service, this.#listReplaced(this.#lasting));
      // Some releases of Compose replace a container whose dependency they replace in the same call.
      const hasOwnNeeds = isLeftOver || maySwitch || !this.#lasting.includes(service);
      if (this.#done.has(service) || !hasOwnNeeds) continue;
      this.#converge(withNeeded(project, [service]).filter((each) => each !== service));
      const isReplaced = maySwitch && this.#listReplaced([service]).length > 0;
      if (this.#oneShots.includes(service)) this.#steps.push(...planRun(project, service));
      else if (isReplaced || isLeftOver) {
        const isOld = isLeftOver || service.containers.some(isStale) ? isStale : () => true;
        this.#steps.push(...planSwitch(project, service, { isStale: isOld, verb: "replace" }));
        if (isReplaced || service.containers.some(isStale)) this.#replaced.push(service);
      } else continue;
      this.#done.add(service);
    }
  }

  /** Brings up the lasting services among `some`, which include all that they need. */
  #converge(some: Services): void {
    const project = this.#project;
    const open = some.filter((each) => this.#lasting.includes(each) && !this.#done.has(each));
    for (const each of open) this.#done.add(each);
    const all = this.#listEffects(open);
    const { created, replaced, scaled, started } = all;
    const isForced = replaced.some((each) => this.#isForced(each, replaced));
    // Compose forces all services of a call, so those that keep a container stay out of it.
    const resized = [...created, ...scaled].filter((it) => isForced && it.containers.length > 0);
    const named = open.filter((each) =>
      [...created, ...replaced, ...scaled, ...isForced ? [] : all.restarted].includes(each) &&
      !resized.includes(each)
    );
    const reached = withNeeded(project, named);
    const effects = { ...all, restarted: all.restarted.filter((it) => reached.includes(it)) };
    const starting = open.filter((each) =>
      [...named, ...resized, ...effects.restarted, ...started].includes(each) && each.replicas > 0
    );
    if (named.length + starting.length === 0) return;
    const flags = isForced ? FORCE : "--no-start";
    const calls = planEarlyStop(project, replaced);
    if (resized.length > 0) {
      calls.push(upProgram(project, "--no-start --no-recreate", listNames(resized)));
    }
    const everyone = [...new Set([...named, ...starting])];
    // `up` with its dependencies would start those that have ended again. Without them, some releases of Compose
    // would give the containers another hash.
    const hasEnded = (it: ProjectService) =>
      !open.includes(it) && (it.run || mayBeSetUp(it.config));
    if (replaced.some(isRunning) && [...replaced, ...scaled].filter(isRunning).length > 1) {
      // A container that is up to date stays, unless it follows another service.
      const old = replaced.flatMap(({ containers }) =>
        isForced || !containers.some(isStale) ? containers : containers.filter(isStale)
      );
      calls.push(planOverlap(project, { flags, named, starting, old }));
    } else if (named.length > 0 && !isForced && !withNeeded(project, everyone).some(hasEnded)) {
      calls.push(upProgram(project, "--detach", listNames(everyone)));
    } else {
      if (named.length > 0) calls.push(upProgram(project, flags, listNames(named)));
      if (starting.length > 0) calls.push(planStart(project, starting));
    }
    this.#add(calls, effects, describeEffects(effects));
  }
}

function describeEffects({ created, replaced, scaled, restarted, started }: Effects): Wording {
  return describeParts([
    ["create", created],
    ["replace", replaced],
    ["scale", scaled],
    ["restart", restarted],
    ["start", started],
  ]);
}

/** The services that refer to one of several replicas, and those that follow them. Each `up` may choose another replica. */
function listUnstable(project: Project): Services {
  const tied = project.services.filter((each) =>
    pick(project, listTies(each)).some(({ replicas }) => replicas > 1)
  );
  return withRelated(project.services, tied, (it) => [...listTies(it), ...listRestartCauses(it)]);
}

/** Whether a service is killed with one of the `replaced` ones, because it shares a PID namespace. */
function diesWith({ config, joined }: ProjectService, replaced: Services): boolean {
  return !!config.pid?.includes(":") && replaced.some(({ name }) => joined.includes(name));
}

/** The restart policy of such a service would race with its replacement, which fails in Docker, so it stops first. */
function planEarlyStop(project: Project, replaced: Services): ProjectStep[] {
  const ids = replaced.filter((each) => diesWith(each, replaced)).flatMap(({ containers }) =>
    containers.map(({ id }) => id)
  );
  return ids.length === 0 ? [] : [dockerProgram(project, ["stop", ...ids])];
}

/** Plans the run of a one-shot service, whose dependencies are up, in a new container. */
function planRun(project: Project, service: ProjectService): ProjectStep[] {
  const { name } = service;
  return [
    upProgram(project, FORCE, [name]),
    planStart(project, [service]),
    { ...finishProgram(project, [name]), ...wording("run", name) },
  ].map((step) => ({ ...step, runsOneShots: name }));
}
