/**
 * Members with the service `shop`, and an operator with files, for the tests of `plan` and `deploy`.
 * @module
 */
import { loadChecks } from "../../../../lib/checks/language/files/load.ts";
import { SourceFiles } from "../../../../lib/cli/source_files.ts";
import { formatKeyringFile } from "../../../../lib/gossip/wire/keyring.ts";
import { MemoryFolders } from "../../../support/fakes/memory_folders.ts";
import { check, DaemonWorld, WorldDaemon } from "../../simulator/daemons.ts";
import { shopRole, WorldService } from "../../simulator/service.ts";

/** The texts with which the service runs at first. */
export const OLD = { a: "one", b: "one" };

/** A check that manages a file. */
export function managed(path: string, content: string, fields: object = {}): object {
  return { type: "file_equals", path, content, mode: "0644", repair: true, ...fields };
}

/** A fleet file whose schedules run every hour, each from the role of its name. */
export function fleetOf(schedules: Record<string, object>, secrets?: object): object {
  const entries = Object.entries(schedules).map(([name, keys]) => [
    name,
    { file: `${name}.json`, ...!("cron" in keys) && { every: "1h" }, ...keys },
  ]);
  return { schedules: Object.fromEntries(entries), secrets };
}

/** Lets a command read the operator's `files`, by name: objects as JSON, and texts as they are. */
export function makeFileContext(
  files: Record<string, object | string>,
  folders = new MemoryFolders(),
): object {
  const read = (path: string) => {
    const content = files[path.split("/").at(-1)!];
    const text = typeof content === "string" ? content : JSON.stringify(content);
    return Promise.resolve(content === undefined ? undefined : new TextEncoder().encode(text));
  };
  const sources = new SourceFiles(folders, () => Promise.resolve({ code: 1, output: "" }));
  const access = {
    read,
    list: () => Promise.resolve(undefined),
    readArtifact: (path, wanted) => Promise.resolve(sources.readForCheck(path, wanted)),
  };
  return {
    loadChecks: (options) => loadChecks(options, access),
    checkFile: { read, extend() {} },
    readInput: async (path) => ({ bytes: await read(path) }),
    sourceFiles: () => Promise.resolve(sources),
  };
}

/** Starts the members. `files` are as in `makeFileContext`. */
export async function startLab(
  size: number,
  { isKeyed = false, hasService = true, settings = {} } = {},
) {
  const world = new DaemonWorld({
    settings: { ...settings, ...isKeyed && { keyringFile: "keys" } },
  });
  for (let index = 0; index < size; index++) {
    const daemon = new WorldDaemon(world, `n${index}`);
    daemon.files.set("keys", formatKeyringFile([new Uint8Array(32).fill(1)]));
    world.daemons.push(daemon);
    await daemon.start();
  }
  await world.pass(5_000);
  const services = hasService
    ? world.daemons.map((member) => new WorldService(member, world, OLD))
    : [];
  const files: Record<string, object | string> = {};
  const folders = new MemoryFolders();
  const gcheck = (line: string, { context = {}, ...options } = {}) =>
    world.daemons[0].gcheck(line, {
      ...options,
      context: { ...makeFileContext(files, folders), ...context },
    });
  return {
    world,
    services,
    files,
    folders,
    /** Runs a command, and rejects unless it has this exit code. Resolves with all that it has printed. */
    async run(line: string, expected = 0, options = {}): Promise<string> {
      const { status, stdout, stderr } = await gcheck(line, options);
      if (status === expected) return line.includes("-o json") ? stdout : stdout + stderr;
      throw new Error(`${line} exits with ${status}, expected ${expected}:\n${stdout}${stderr}`);
    },
    /** Starts a command, and lets no time pass. */
    start: (line: string, { context = {} } = {}) =>
      world.daemons[0].startGcheck(line, {
        context: { ...makeFileContext(files, folders), ...context },
      }),
    /** The text of a file on each member. */
    texts: (path: string) =>
      world.daemons.map(({ machine }) => {
        const bytes = machine.folders.status(path)?.bytes;
        return bytes && new TextDecoder().decode(bytes);
      }),
    [Symbol.dispose]: () => world[Symbol.dispose](),
  };
}

/** Members that serve the old files under the schedule `shop`. */
export async function shop(size, keys = {}) {
  const lab = await startLab(size);
  lab.files["fleet.json"] = fleetOf({ shop: keys });
  lab.files["shop.json"] = shopRole(OLD);
  await lab.run("apply fleet.json -wait");
  return lab;
}

/** For each member: the files of its service, and what that has loaded. */
export const states = ({ services }) => services.map(({ files, loaded }) => `${files}/${loaded}`);

/** The services that were started or restarted. */
export const touched = ({ services }) => services.filter(({ starts }) => starts.length > 0);

/** Two schedules of the file and one outside it write the secret `db`, each to a file of its name. */
export async function withSecret() {
  const lab = await startLab(2, { isKeyed: true });
  const { files, run } = lab;
  for (const name of ["db", "app", "outside"]) {
    files[`${name}.json`] = { env: managed(`/srv/${name}`, "{{secrets.db}}") };
  }
  files["other.json"] = check("other");
  files["fleet.json"] = fleetOf(
    { db: {}, other: {}, app: {} },
    { db: { nodes: "n*", file: "password" } },
  );
  files.password = "first-password";
  await run("deploy fleet.json");
  await run("deploy outside.json -nodes n*");
  const values = () =>
    ["db", "app", "outside"].map((name) => [...new Set(lab.texts(`/srv/${name}`))].join());
  return Object.assign(lab, { values });
}

/** Members on which the check `late` fails, and `purge` works. */
export async function startHosts(size) {
  const lab = await startLab(size);
  for (const member of lab.world.daemons) {
    member.break("late");
    member.machine.allowPurge();
  }
  return lab;
}

/** The folders in which a member has saved old files. */
export const listRetained = ({ machine: { folders } }) =>
  [...folders.entries.keys()].filter((path) => path.includes(".gcheck-staged.kept."));
