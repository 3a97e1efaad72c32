/**
 * A cluster with signatures, and a repository from which a team deploys to it.
 * @module
 */
import { assertEquals } from "@std/assert";
import { decodeVersions } from "../../../../lib/operations/schedules/versions.ts";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
import { roleFlags } from "../../../support/role_flags.ts";
import { makeFileContext } from "../deploys/deploy_lab.ts";
import { formatKeys, onLaptop, startCluster } from "../security/operators.ts";

const KEYS = "ada+bo+ci@web";

/** The flags with which a key signs. `ci` is limited to the web servers. */
export const as = (key) => `-sign ${key} -trusted-keys operators`;

/** Starts one member for each role. `files` are as in `makeFileContext`, and serve as the environment too. */
export async function startTeam({ seed = 1, roles = ["db", "web"] } = {}) {
  const world = await startCluster(roles.map(() => KEYS), { seed, roles });
  const [first] = world.daemons;
  const files = { operators: formatKeys(KEYS) };
  const makeOptions = ({ context, ...options } = {}) => ({
    ...options,
    context: {
      ...onLaptop().context,
      ...makeFileContext(files),
      variable: (name) => files[name],
      ...context,
    },
  });
  const findEntry = (name) => first.daemon.replication.find("schedules").get(name);
  const run = async (line, status = 0, options = {}) => {
    const result = await first.gcheck(line, makeOptions(options));
    const text = result.stdout + result.stderr;
    assertEquals(result.status, status, `${line}:\n${text}`);
    return line.includes("-o json") ? JSON.parse(result.stdout) : text;
  };
  return {
    world,
    files,
    /** Runs a command, and asserts its exit code. Resolves with its text, or its JSON. */
    run,
    /** Starts a command, and lets no time pass. */
    start: (line, options = {}) => first.startGcheck(line, makeOptions(options)),
    findEntry,
    findDefinition: (name) => decodeVersions(findEntry(name).value).present,
    /** The text of a file on the first member that has it. */
    read: (path) =>
      world.daemons.flatMap(({ machine }) => {
        const bytes = machine.folders.status(path)?.bytes;
        return bytes ? new TextDecoder().decode(bytes) : [];
      })[0],
    /** The options of a command with a new token. */
    async withToken(role) {
      const line = `token create ${role} ${roleFlags(role)} -sign ada`;
      return { token: parseNamedToken((await first.gcheck(line, makeOptions())).stdout.trim()) };
    },
    [Symbol.dispose]: () => world[Symbol.dispose](),
  };
}
