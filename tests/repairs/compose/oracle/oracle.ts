/**
 * Compose itself judges a release. For each generated pair of projects, the first is up, and the second is deployed:
 *
 * - No container has stopped that the plan has not named.
 * - `docker compose up -d` then changes nothing.
 * - Each hook and each one-shot service has run as often as with Compose alone, and not at all if Compose reads the
 *   same project from both files, and can compute the hash of each service.
 *
 * `COMPOSE_SEEDS=7,20-30` selects other pairs, and `COMPOSE_PLUGIN` the program of another Compose.
 * @module
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { makeImage, writeFile } from "../../../support/hosts/docker_host.ts";
import type { TestProject } from "../project.ts";
import { generatePair, IMAGE } from "./pairs.ts";

const IDLE = { before: "trap 'exit 0' TERM USR1; sleep 9999 & wait; exit" };
const BASE = { services: { one: { labels: { base: "1" } }, two: { labels: { base: "2" } } } };
const FILES = {
  "page": "text",
  "one.env": "A=1\n",
  "two.env": "B=2\n",
  "base.yaml": JSON.stringify(BASE),
};
const UP = "--profile on up -d";

/** One trial for each of the seeds, such as `1-3,7`. */
export function makeOracleTrials(seeds: string) {
  const all = (Deno.env.get("COMPOSE_SEEDS") ?? seeds).split(",").flatMap((range) => {
    const [first, last = first] = range.split("-").map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => first + at);
  });
  return Object.fromEntries(
    all.map((seed) => [`Compose agrees on pair ${seed}`, (project) => judgePair(project, seed)]),
  );
}

async function judgePair(project: TestProject, seed: number): Promise<void> {
  const version = await project.host.sh(`
    docker image inspect ${IMAGE}:2 >/dev/null 2>&1 || {
      ${[1, 2].map((tag) => makeImage(`${IMAGE}:${tag}`, { ...IDLE, page: tag })).join("")}
    }
    docker compose version --short`);
  const pair = generatePair(seed, !/^v?2\./.test(version));
  const seen = {};
  try {
    await judge(project, pair, seen);
  } catch (error) {
    error.message += `\n${JSON.stringify({ ...seen, ...pair })}`;
    throw error;
  }
}

async function judge(project: TestProject, { before, after }, seen): Promise<void> {
  await install(project, before);
  const old = await listContainers(project);
  const release = (flags) => project.release(after, { fields: { profiles: "*" }, flags });
  const plan = (await release("-dry-run")).all;
  seen.plan = /update compose [^:]*(.*?)(?: \((?:warning|a rollback)|"[,}])/.exec(plan)?.[1] ??
    plan;
  const result = await release("");
  const [deployed, runs] = [await listContainers(project), await countRuns(project)];
  const stopped = old.filter(({ start, isRunning }) =>
    isRunning && !deployed.some((it) => it.start === start && it.isRunning)
  );
  if (/ would stop, because start-first is not possible/.test(plan)) {
    assertMatch(result.file, /was undone: \w+ would stop/);
    return assertEquals(stopped, []);
  }
  assertMatch(result.file, /^repaired/, result.all);
  assertMatch(result.shop, /^pass|^warning: [^;]* Compose cannot say/);
  const named = [...seen.plan.matchAll(/(?:stop|replace|restart|remove|scale) ([\w ]+)/g)]
    .flatMap(([, names]) => names.split(" "));
  assertEquals(stopped.filter(({ service }) => !named.includes(service)), [], "not in the plan");

  await project.compose(UP);
  // `up` starts a container again that has ended.
  const identify = ({ service, id, start }) => [
    service,
    after.services[service]?.healthcheck ? start : id,
  ];
  const listStable = (all) => all.filter((it) => !isUnstable(after, it.service)).map(identify);
  assertEquals(listStable(await listContainers(project)), listStable(deployed), "up differs");

  if (!/ >>\/runs\/hooks/.test(JSON.stringify(after))) return;
  await project.reset();
  await install(project, before);
  const readConfig = () => project.compose("--profile on config");
  const first = await readConfig();
  await project.write(withRenamesNoticed(before, after));
  // Compose alone repeats the one-shot services at each `up`, even of the same project.
  const isSame = await readConfig() === first;
  // Without a hash, nothing shows from which files a container of Compose alone comes.
  const lacksHash = Object.values(after.services).some((it) => it.use_api_socket || it.label_file);
  if (isSame && (!lacksHash || runs.size === 0)) {
    return assertEquals([...runs], [], "nothing has changed");
  }
  await project.compose(`${UP} --remove-orphans`);
  await awaitEnds(project);
  const alone = await countRuns(project);
  for (const hook of new Set([...runs.keys(), ...alone.keys()])) {
    const [service, kind] = hook.split(" ");
    const [ours, theirs] = [runs.get(hook) ?? 0, alone.get(hook) ?? 0];
    // Compose alone misses some restarts, such as that for a new inline config, and runs no `pre_stop` in an `up`.
    const isOnlyOurs = theirs === 0 && kind !== "run" && named.includes(service);
    const most = Math.max(
      ...[old, deployed].map((all) => all.filter((it) => it.service === service).length),
    );
    assert(isOnlyOurs ? ours <= most : ours === theirs, `${hook}: ${ours} runs, alone ${theirs}`);
  }
}

/**
 * Whether Compose may replace a service at any `up`, also after its own. Of several replicas, it gives a service the
 * namespaces or volumes of any one. It then replaces the service, and what follows that, if it chooses another one.
 */
function isUnstable(file, name: string): boolean {
  const { network_mode, ipc, pid, volumes_from = [], links = [], depends_on } = file.services[name];
  const joined = [network_mode, ipc, pid].flatMap((it) => /^service:(.+)/.exec(it)?.[1] ?? []);
  const owners = [...joined, ...volumes_from];
  const hasReplicas = ({ scale, deploy }) => (scale ?? deploy.replicas) > 1;
  return owners.some((it) => hasReplicas(file.services[it])) ||
    [...owners, ...links, ...Object.keys(depends_on)].some((it) => isUnstable(file, it));
}

/**
 * Compose 5.5 alone keeps a container whose first network gets another name, and then fails to start it. An annotation
 * makes it replace the services of such a network, as earlier releases do.
 */
function withRenamesNoticed(before, after) {
  const isRenamed = (key) => before.networks[key].name !== after.networks[key].name;
  const services = Object.entries(after.services).map(([name, service]) => {
    const { networks = service.network_mode ? [] : ["default"], annotations } = service;
    const keys = Array.isArray(networks) ? networks : Object.keys(networks);
    const mark = keys.some(isRenamed) && { annotations: { ...annotations, renamed: "1" } };
    return [name, { ...service, ...mark }];
  });
  return { ...after, services: Object.fromEntries(services) };
}

/** Lets Compose alone bring up a project, and empties the log of the hooks. */
async function install(project: TestProject, file): Promise<void> {
  const files = Object.entries({ ...FILES, "compose.yaml": JSON.stringify(file) });
  await project.host.sh(
    `${files.map(([name, text]) => writeFile(`/srv/shop/${name}`, text)).join("")}
    install -m 666 /dev/null /srv/runs/hooks`,
  );
  await project.compose(UP);
  await awaitEnds(project);
  await project.host.sh(": >/srv/runs/hooks");
}

/** Waits for the set-up services. */
function awaitEnds({ host }: TestProject) {
  return host.sh(`docker ps --no-trunc --format '{{.ID}} {{.Command}}' |
    awk '/ run >>/ { print $1 }' | xargs -r docker wait`);
}

async function listContainers({ host }: TestProject) {
  const format =
    '{{index .Config.Labels "com.docker.compose.service"}} {{.Id}} {{.State.Running}} {{.State.StartedAt}}';
  const lines = await host.sh(`docker ps -aq -f label=com.docker.compose.oneoff=False |
    xargs docker inspect -f '${format}' | sort`);
  return lines.split("\n").map((line) => {
    const [service, id, running, time] = line.split(" ");
    return { service, id, isRunning: running === "true", start: `${id.slice(0, 12)} ${time}` };
  });
}

/** How often each line, such as `alpha post_start`, is in the log of the hooks. */
async function countRuns({ host }: TestProject): Promise<Map<string, number>> {
  const lines = (await host.sh("cat /srv/runs/hooks")).split("\n").filter(Boolean);
  return new Map(Map.groupBy(lines, String).entries().map(([line, all]) => [line, all.length]));
}
