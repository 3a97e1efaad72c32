/**
 * A site for the tests of the rules by which `deploy` judges: `n0` is the operator's member and has the database,
 * and the others are web servers.
 * @module
 */
import { fleetOf, managed, startLab } from "./deploy_lab.ts";

/** A check that runs one of the site's `programs`. */
export const ask = (command: string, fields = {}) => ({ type: "command", command, ...fields });

/** A role with one file. Its health check fails if that file says `bad`, or `health` is broken on the member. */
export const app = (text: string) => ({
  conf: managed("/srv/app", text),
  answers: ask("health", { depends_on: "conf" }),
});

/** Starts the members. A program gets its member and its arguments, and resolves with whether it succeeds. */
export async function startSite(webServers: number, options = {}) {
  const lab = await startLab(webServers + 1, options);
  const { world, files } = lab;
  const webs = world.daemons.slice(1);
  const read = (member, name = "app") => lab.texts(`/srv/${name}`)[world.daemons.indexOf(member)];
  const programs = {
    health: (member) => read(member) !== "bad" && !member.machine.broken.has("health"),
  };
  for (const member of world.daemons) {
    const runShell = member.machine.runShell.bind(member.machine);
    member.machine.runShell = async (command, options) => {
      const [name, ...args] = (options.environment?.GOSSIPCHECK_COMMAND ?? command).split(" ");
      if (!(name in programs)) return await runShell(command, options);
      const code = await programs[name](member, ...args) ? 0 : 2;
      // The shell of a check prints its id to show that the command has started.
      const errors = { output: `${options.id}\n`, droppedBytes: 0 };
      return { end: { type: "exited", code }, output: "", droppedBytes: 0, errors };
    };
  }
  /** Writes the fleet file. The schedule `db` runs on `n0`, and the others on the web servers. */
  const write = (roles: Record<string, object>, keys = {}) => {
    const schedules = {};
    for (const [name, role] of Object.entries(roles)) {
      files[`${name}.json`] = role;
      const nodes = name === "db" ? "n0" : webs.map((each) => each.name).join();
      schedules[name] = { nodes, ...keys[name] };
    }
    files["fleet.json"] = fleetOf(schedules);
  };
  /** Starts a command, beside which the test goes on. */
  const begin = async (line: string, context = {}) => {
    const interruption = new AbortController();
    let text = "";
    const print = (more: string) => {
      text += more;
    };
    const { ended } = await lab.start(line, {
      context: { print, printError: print, interrupted: interruption.signal, ...context },
    });
    const explain = (error) => Promise.reject(new Error(`${error.message}:\n${text}`));
    return {
      interrupt: () => interruption.abort(),
      /** Waits for a line. Resolves with the member that the pattern captures. */
      async printed(pattern: RegExp) {
        await world.passUntil(() => pattern.test(text), 300_000).catch(explain);
        return world.daemons.find(({ name }) => name === pattern.exec(text)![1]);
      },
      /** Rejects unless it ends with this exit code. Resolves with its output. */
      async end(expected: number): Promise<string> {
        let status;
        ended.then((result) => {
          status = result.status;
        });
        await world.passUntil(() => status !== undefined, 400_000, 250).catch(explain);
        return status === expected ? text : await explain(new Error(`exit code ${status}`));
      },
    };
  };
  return Object.assign(lab, {
    webs,
    programs,
    read,
    write,
    begin,
    /** The sorted texts of a file on the web servers. */
    versions: (name = "app") => webs.map((member) => read(member, name)).sort().join(" "),
    sleep: (ms: number) =>
      new Promise((resolve) => world.network.schedule.after(ms, () => resolve(true))),
    /** Sends the first version. */
    async install(roles: Record<string, object>, keys = {}) {
      write(roles, keys);
      await lab.run("apply fleet.json");
      await world.pass(2_000);
    },
    async deploy(roles: Record<string, object>, flags = "", context = {}) {
      write(roles);
      return await begin(`deploy fleet.json ${flags}`, context);
    },
  });
}
