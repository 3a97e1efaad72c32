/**
 * Generates a pair of Compose projects from a seed: a release, and the one that follows it.
 * @module
 */
import { SeededRandom } from "../../../sim/simulator/time.ts";
import { DEPLOY_KEYS, NETWORK_KEYS, SERVICE_KEYS, VOLUME_KEYS } from "./keys.ts";

/** The images of the pairs. Their registry refuses each connection, so any pull fails. */
export const IMAGE = "127.0.0.1:9/app";

/** It runs once for each start, which saves CPU time. */
const HEALTH = { test: ["CMD", "true"], interval: "1h", start_period: "1m", start_interval: "1s" };

const NAMES = ["alpha", "bravo", "coral", "delta", "ember"];

/** How a service relates to an earlier, lasting one. */
const RELATIONS = {
  started: (on) => ({ depends_on: { [on]: { condition: "service_started" } } }),
  healthy: (on) => ({ depends_on: { [on]: { condition: "service_healthy" } } }),
  restart: (on) => ({ depends_on: { [on]: { condition: "service_healthy", restart: true } } }),
  optional: (on) => ({ depends_on: { [on]: { condition: "service_started", required: false } } }),
  links: (on) => ({ links: [on] }),
  network: (on) => ({ network_mode: `service:${on}` }),
  ipc: (on) => ({ ipc: `service:${on}` }),
  pid: (on) => ({ pid: `service:${on}` }),
  volumes: (on) => ({ volumes_from: [on] }),
};

/** The keys that affect the order of the steps are chosen more often. */
const LIKELY = ["post_start", "pre_stop", "networks", "volumes", "configs"];

/** By key: the number of its value. */
type Choices = Record<string, number>;

interface Service {
  role: "lasting" | "one-shot" | "set-up";
  release: number;
  replicas: number;
  startsFirst: boolean;
  keys: Choices;
  deploy: Choices;
  /** By the name of an earlier service. */
  relations: Record<string, keyof typeof RELATIONS>;
}

interface Draft {
  services: Record<string, Service>;
  networks: Record<string, Choices>;
  volume: Choices;
  inline: number;
}

/** A project in which two services have each safe key, with different values. */
function makeFull(choice: number, isNew: boolean): Draft {
  const all = (table, value) =>
    Object.fromEntries(
      Object.keys(table).filter((key) => key !== "pre_start" && (isNew || !table[key].isNew))
        .map((key) => [key, value]),
    );
  const make = (value): Service => ({
    ...{ role: "lasting", release: 1, replicas: 1, startsFirst: false, relations: {} },
    ...{ keys: all(SERVICE_KEYS, value), deploy: all(DEPLOY_KEYS, value) },
  });
  return {
    services: { alpha: make(choice), bravo: make(1 - choice) },
    networks: { default: {}, back: { ...all(NETWORK_KEYS, choice), name: 0 } },
    ...{ volume: all(VOLUME_KEYS, choice), inline: choice },
  };
}

/**
 * The two Compose files of a seed. With the seed 0, each key changes. `isNew` allows the keys that Debian's Compose
 * rejects.
 */
export function generatePair(seed: number, isNew: boolean) {
  if (seed === 0) return { before: render(makeFull(0, isNew)), after: render(makeFull(1, isNew)) };
  const random = new SeededRandom(`compose ${seed}`);
  const [below, pick] = [(bound) => random.below(bound), (all) => random.pick(all)];
  const pickKey = (table) => pick(Object.keys(table).filter((key) => isNew || !table[key].isNew));
  const choose = (table, count) =>
    Object.fromEntries(Array.from({ length: count }, () => [pickKey(table), below(2)]));
  const alter = (choices: Choices, table) => {
    const present = Object.keys(choices);
    const key = present.length > 0 && below(3) > 0 ? pick(present) : pickKey(table);
    if (key in choices && below(2) === 0) delete choices[key];
    else choices[key] = 1 - (choices[key] ?? below(2));
  };
  const relate = (service: Service, name: string) => {
    const on = pick(NAMES.slice(0, NAMES.indexOf(name)));
    if (on) service.relations[on] = pick(Object.keys(RELATIONS));
  };
  const makeService = (name: string): Service => {
    const likely = [...LIKELY.filter(() => below(3) === 0), ...below(12) === 0 ? ["pre_start"] : []]
      .filter((key) => isNew || !SERVICE_KEYS[key].isNew);
    const service = {
      role: pick(["lasting", "lasting", "lasting", "lasting", "one-shot", "one-shot", "set-up"]),
      ...{ release: 1, replicas: pick([1, 1, 1, 2]), startsFirst: below(4) === 0 },
      keys: {
        ...choose(SERVICE_KEYS, 6),
        ...Object.fromEntries(likely.map((it) => [it, below(2)])),
      },
      deploy: choose(DEPLOY_KEYS, below(2)),
      relations: {},
    };
    for (let count = 1 + below(2); count > 0; count--) relate(service, name);
    return service;
  };
  const names = NAMES.slice(0, 3 + below(2));
  const draft: Draft = {
    services: Object.fromEntries(names.map((name) => [name, makeService(name)])),
    networks: { default: choose(NETWORK_KEYS, below(2)), back: choose(NETWORK_KEYS, below(3)) },
    volume: choose(VOLUME_KEYS, below(2)),
    inline: 0,
  };
  draft.services[names.at(-1)].role = "lasting";
  const before = render(draft);
  const changes: ((service: Service, name: string) => unknown)[] = [
    (service) => advance(service, 1),
    (service) => advance(service, 1),
    () => Object.values(draft.services).forEach((each) => advance(each, below(2))),
    (service) => alter(service.keys, SERVICE_KEYS),
    (service) => alter(service.keys, SERVICE_KEYS),
    (service) => alter(service.deploy, DEPLOY_KEYS),
    (service) => Object.assign(service, { replicas: 3 - service.replicas }),
    (service) => Object.assign(service, { startsFirst: !service.startsFirst }),
    (service, name) => relate(service, name),
    (service) => Object.assign(service, { relations: {} }),
    () => alter(draft.networks[pick(["default", "back"])], NETWORK_KEYS),
    () => alter(draft.volume, VOLUME_KEYS),
    () => Object.assign(draft, { inline: 1 }),
    () => Object.assign(draft.services, { ember: { ...makeService("ember"), role: "lasting" } }),
    (_, name) => name === names.at(-1) || delete draft.services[name],
  ];
  const hasChanged = () => JSON.stringify(render(draft)) !== JSON.stringify(before);
  for (let count = 2 + below(3); count > 0 || !hasChanged(); count--) {
    const name = pick(Object.keys(draft.services));
    pick(changes)(draft.services[name], name);
  }
  return { before, after: render(draft) };
}

function advance(service: Service, releases: number): void {
  service.release += releases;
}

function fill(choices: Choices, table, name: string, at: number) {
  return Object.fromEntries(
    Object.entries(choices).map(([key, choice]) => {
      const value = table[key].values[choice];
      return [key, typeof value === "function" ? value(name, at) : value];
    }),
  );
}

function render(draft: Draft) {
  const names = Object.keys(draft.services);
  const networks = Object.entries(draft.networks)
    .map(([key, choices], at) => [key, fill(choices, NETWORK_KEYS, key, at)]);
  return {
    services: Object.fromEntries(names.map((name) => [name, renderService(name, draft)])),
    networks: Object.fromEntries(networks),
    volumes: { data: fill(draft.volume, VOLUME_KEYS, "data", 0) },
    configs: { page: { file: "./page" }, inline: { content: `text ${draft.inline}` } },
    secrets: { key: { file: "./page" } },
  };
}

/** Leaves out what Docker or Compose would reject beside the other keys. */
function renderService(name: string, { services }: Draft) {
  const { role, release, keys, deploy, relations } = services[name];
  const isLasting = role === "lasting";
  const [replicas, startsFirst] = isLasting
    ? [services[name].replicas, services[name].startsFirst]
    : [1, false];
  const lasting = Object.entries(relations).filter(([on]) => services[on]?.role === "lasting");
  const joins = lasting.some(([, kind]) => kind === "network");
  // Compose alone may fail to replace a service that Docker restarts after the end of its PID namespace.
  const sharesPid = lasting.some(([, kind]) => kind === "pid");
  const related = lasting.map(([on, kind]) =>
    RELATIONS[joins && kind === "links" ? "started" : kind](on)
  );
  const isAllowed = ([key]) => {
    const { needsNetwork, isExclusive } = SERVICE_KEYS[key];
    return !(needsNetwork && joins) && !(isExclusive && (replicas > 1 || startsFirst)) &&
      (isLasting || !/^(pre_|post_|ports)/.test(key));
  };
  const allowed = Object.fromEntries(Object.entries(keys).filter(isAllowed));
  const own = fill(allowed, SERVICE_KEYS, name, NAMES.indexOf(name));
  const isLast = name === Object.keys(services).at(-1);
  const awaited = Object.keys(services)
    .filter((on) => services[on].role === "one-shot" && (isLast || on in relations))
    .map((on) => [on, { condition: "service_completed_successfully" }]);
  const depends_on = Object.assign(
    Object.fromEntries(awaited),
    ...related.map((it) => it.depends_on),
  );
  return {
    image: `${IMAGE}:${1 + release % 2}`,
    ...own,
    volumes: ["/srv/runs:/runs", ...own.volumes ?? []],
    ipc: "shareable",
    ...Object.assign({}, ...related),
    depends_on,
    deploy: {
      ...!sharesPid && fill(deploy, DEPLOY_KEYS, name, 0),
      ...startsFirst && !joins && { update_config: { order: "start-first" } },
      ...name === "bravo" && { replicas },
    },
    ...name !== "bravo" && { scale: replicas },
    ...role === "set-up" && { restart: "no" },
    ...isLasting
      ? {
        command: ["sh", "/start"],
        restart: sharesPid ? "no" : "unless-stopped",
        healthcheck: HEALTH,
      }
      : { command: ["sh", "-c", `echo ${name} run >>/runs/hooks`] },
  };
}
