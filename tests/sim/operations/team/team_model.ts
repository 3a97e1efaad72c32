/**
 * A model of a team's repository. It has two fleet files, each with a database, a proxy, an application and at times
 * a worker. Operators make right commits and revert them. CI has a limited key, deploys the commits that it may, and
 * releases with `-var`. After each command:
 * - it has succeeded without `-force`;
 * - the members have the files of the model, with the last release unless the repository's tag has changed since;
 * - no other schedule has a new version, and exactly those exist that were last listed.
 * @module
 */
import { assertEquals } from "@std/assert";
import { SeededRandom } from "../../simulator/time.ts";
import { fleetOf, managed } from "../deploys/deploy_lab.ts";
import { as, startTeam } from "./team_lab.ts";

const SITES = ["production", "staging"];
const STEPS = 20;

/** What the repository has of one site. `tagIn` says which of its files has the `tag`. */
const FIRST = { db: 0, proxy: 0, app: 0, hasWorker: false, tagIn: "defaults", tag: "base" };

const COMMITS = [
  (site) => ({ db: site.db + 1 }),
  (site) => ({ proxy: site.proxy + 1 }),
  (site) => ({ app: site.app + 1 }),
  (site) => ({ hasWorker: !site.hasWorker }),
  (site, step) => ({ workers: site.workers ? undefined : step + 2 }),
  (_, step) => ({ tag: `pinned-${step}` }),
  (_, step) => ({ tagIn: ["defaults", "var", "vars"][step % 3] }),
];

function writeSite(files, name, site) {
  const inFile = (place) => site.tagIn === place ? { tag: site.tag } : {};
  const write = (part, text, defaults) => {
    files[`${name}-${part}.json`] = { defaults, conf: managed(`/srv/${name}-${part}`, text) };
  };
  write("db", `${site.db}`);
  write("proxy", `${site.proxy}`);
  write("worker", "worker");
  write("app", `${site.app} {{vars.tag}} {{vars.workers}}`, { workers: 1, ...inFile("defaults") });
  files[`${name}-values.json`] = { workers: site.workers, ...inFile("vars") };
  const web = { target: "role=web" };
  files[`${name}.json`] = {
    name,
    ...fleetOf({
      [`${name}-db`]: { target: "role=db" },
      [`${name}-app`]: {
        ...web,
        vars: `${name}-values.json`,
        ...site.tagIn === "var" && { var: inFile("var") },
      },
      [`${name}-proxy`]: web,
      ...site.hasWorker && { [`${name}-worker`]: web },
    }),
  };
}

/** By schedule: the text of its file, and all that decides its version. */
function listExpected({ name, site, release }) {
  const text = `${site.app} ${release ?? site.tag} ${site.workers ?? 1}`;
  return [
    [`${name}-db`, { text: `${site.db}` }],
    [`${name}-proxy`, { text: `${site.proxy}` }],
    [`${name}-app`, { text, release }],
    ...site.hasWorker ? [[`${name}-worker`, { text: "worker" }]] : [],
  ];
}

/** Plays one seed. Resolves with the kinds of its steps. */
export async function playTeam(seed) {
  using team = await startTeam({ seed });
  const random = new SeededRandom(`team ${seed}`);
  const pick = (all) => all[Math.floor(random.next() * all.length)];
  const states = [];
  const story = [];
  const listAll = () => new Map(states.flatMap(listExpected));
  let expected = listAll();

  async function send(state, line) {
    story.push(`${line} with ${JSON.stringify(state)}`);
    const context = `seed ${seed}:\n${story.join("\n")}`;
    const before = new Map(expected.keys().map((name) => [name, team.findEntry(name).hash]));
    writeSite(team.files, state.name, state.site);
    await team.run(line).catch((cause) => {
      throw new Error(context, { cause });
    });
    const [earlier, now] = [expected, listAll()];
    for (const [name, wanted] of now) {
      assertEquals(team.read(`/srv/${name}`), wanted.text, `${name}, ${context}`);
      if (JSON.stringify(wanted) !== JSON.stringify(earlier.get(name))) continue;
      assertEquals(
        team.findEntry(name).hash,
        before.get(name),
        `${name} has a new version, ${context}`,
      );
    }
    const stored = team.world.daemons[0].daemon.schedules.list().map(({ name }) => name);
    assertEquals(stored.sort(), [...now.keys()].sort(), context);
    expected = now;
  }

  /** Deploys the repository after it has changed to `site`, at times together with a release. */
  function commit(state, site, step) {
    const isOfDatabase = site.db !== state.site.db;
    if (site.tag !== state.site.tag) state.release = undefined;
    state.site = site;
    const releases = random.next() < 0.2;
    if (releases) state.release = `r${step}`;
    const command = pick(["deploy", "deploy", "apply -wait"]);
    const key = pick(isOfDatabase ? ["ada", "bo"] : ["ci", "ci", "bo"]);
    const flag = releases ? ` -var tag=r${step}` : "";
    return send(state, `${command} ${state.name}.json -prune${flag} ${as(key)}`);
  }

  const steps = {
    commit(state, step) {
      const change = pick(COMMITS)(state.site, step);
      const undo = Object.keys(change).map((key) => [key, state.site[key]]);
      state.reverts.push(Object.fromEntries(undo));
      return commit(state, { ...state.site, ...change }, step);
    },
    revert: (state, step) => commit(state, { ...state.site, ...state.reverts.pop() }, step),
    release(state, step) {
      state.release = `r${step}`;
      const part = pick(["-prune", `-only ${state.name}-app`]);
      return send(state, `deploy ${state.name}.json ${part} -var tag=r${step} ${as("ci")}`);
    },
    async rollback(state, step) {
      const { release } = state;
      await steps.release(state, step);
      state.release = release;
      await send(state, `rollback ${state.name}-app ${as(pick(["ci", "ada"]))}`);
    },
    unset(state) {
      state.release = undefined;
      return send(state, `deploy ${state.name}.json -unset-var tag ${as("bo")}`);
    },
  };

  for (const name of SITES) {
    states.push({ name, site: FIRST, reverts: [] });
    await send(states.at(-1), `deploy ${name}.json -prune ${as("ada")}`);
  }
  const kinds = [];
  for (let step = 0; step < STEPS; step++) {
    kinds.push(pick(["commit", "commit", "commit", "revert", "release", ...Object.keys(steps)]));
    await steps[kinds.at(-1)](pick(states), step);
  }
  return kinds;
}
