/**
 * Runs the commands of `gcheck` with the sockets, files and processes of Deno. The first Control-C
 * ends the command, a second one ends the program at once with status 130.
 * @module
 */
import { Client } from "./lib/client/client.ts";
import { yamlOf } from "./lib/checks/files/extend.ts";
import { loadChecks, loadWritten, type Translator } from "./lib/checks/files/load.ts";
import { formatProblem } from "./lib/checks/parse.ts";
import type { CommandContext, LocalRunner } from "./lib/cli/commands/context.ts";
import { runCommand } from "./lib/cli/commands/run.ts";
import { takesFlag } from "./lib/cli/client_flags.ts";
import type { ClientSettings } from "./lib/cli/client_settings.ts";
import { configuredToken, TOKEN_VARIABLE, tokenNamedByDaemon } from "./lib/cli/find_token.ts";
import { exists } from "./lib/deno/exists.ts";
import { extendCheckFile, listCheckFiles, readCheckFile } from "./lib/deno/check_file.ts";
import { DenoNetwork } from "./lib/deno/network.ts";
import { revokePermissions } from "./lib/deno/permissions.ts";
import { createSecretFile, readSecretFile } from "./lib/deno/secret_file.ts";
import { DenoClock, DenoRandom, DenoTimers } from "./lib/deno/runtime.ts";
import { printMessage, printOut } from "./lib/deno/write_all.ts";
import { isGossFile } from "./lib/goss/recognize.ts";
import { EXIT_STATUS, UsageError } from "./lib/errors.ts";
import { CLIENT_HANDSHAKE_TIMEOUT_MS, PARALLEL_PER_CORE } from "./lib/limits.ts";

/** The check files that it reads. */
const FILES = { read: readCheckFile, list: listCheckFiles };

/** Translates Goss files, whose templates see `env`; the translation is loaded when one comes. */
function gossTranslator(env: Readonly<Record<string, string>>): Translator {
  return {
    recognizes: isGossFile,
    load: async (file, { access, variables }) => {
      const { loadGossFile } = await import("./lib/goss/load.ts");
      return await loadGossFile(file, { access, vars: variables, env });
    },
  };
}

/** Returns a signal that aborts at the first Control-C; a second one exits at once. */
function interruption(): AbortSignal {
  const first = new AbortController();
  Deno.addSignalListener("SIGINT", () => {
    if (first.signal.aborted) Deno.exit(EXIT_STATUS.interrupted);
    first.abort();
  });
  return first.signal;
}

/** Loads what looks at this host when it is used: most commands only ask a daemon. */
function localRunner(clock: DenoClock, timers: DenoTimers): LocalRunner {
  const on = async () => {
    const { DenoHost } = await import("./lib/deno/host.ts");
    return { host: new DenoHost({ environment: {} }), clock, timers };
  };
  return {
    async run(sent, options) {
      const { gatherFacts } = await import("./lib/checks/facts.ts");
      const { Runner } = await import("./lib/checks/runner.ts");
      const { fillChecks } = await import("./lib/checks/variables/node.ts");
      const looking = await on();
      const asksFacts = sent.some(({ templates }) => templates !== undefined);
      const checks = fillChecks(sent, asksFacts ? { facts: await gatherFacts(looking.host) } : {});
      const maxParallel = PARALLEL_PER_CORE * navigator.hardwareConcurrency;
      const runner = new Runner({ ...looking, maxParallel });
      return await runner.run({ checks, node: "", batchId: "", actions: false, ...options });
    },
    async describe(thing) {
      const { presentCheck } = await import("./lib/checks/present_state.ts");
      const { Prober } = await import("./lib/checks/probe.ts");
      return await presentCheck(thing, new Prober(await on()));
    },
  };
}

/** Reads a key, and then gives up the permission for processes, which looking at mounts needs. */
async function readSecret(path: string): Promise<string> {
  try {
    if (path === "-") return new TextDecoder().decode(await readCheckFile(path));
    const text = readSecretFile(path);
    if (text === undefined) throw new UsageError(`${path} does not exist`);
    return text;
  } finally {
    revokePermissions({ processes: false, files: false });
  }
}

function contextOf(settings: ClientSettings): CommandContext {
  const clock = new DenoClock();
  const timers = new DenoTimers();
  const isDumb = Deno.env.get("TERM") === "dumb";
  const timeoutMs = Math.min(settings.timeoutMs, CLIENT_HANDSHAKE_TIMEOUT_MS);
  const { command, server, tokenFile } = settings;
  const random = new DenoRandom();
  const paths = { flag: tokenFile, variable: Deno.env.get(TOKEN_VARIABLE) };
  const token = takesFlag(command, "server") ? configuredToken(paths, readTokenFile) : undefined;
  const goss = gossTranslator(Deno.env.toObject());
  let interrupted: AbortSignal | undefined;
  const writesFile = settings.outFile !== undefined || command === "add";
  const looks = command === "local-check" || command === "add";
  const readsKey = command !== "keygen" && (settings.signKeyFile ?? settings.keyFile) !== undefined;
  revokePermissions({ processes: looks || readsKey, files: writesFile });
  return {
    settings,
    print: printOut,
    printError: printMessage,
    terminal: Deno.stdout.isTerminal(),
    verbose: settings.verbose,
    color: Deno.stdout.isTerminal() && !Deno.noColor && !isDumb,
    live: Deno.stderr.isTerminal() && !isDumb,
    clock,
    timers,
    // Control-C ends the program until a command first asks: it reads its files before, and the
    // writer of a FIFO or of a terminal may never write.
    get interrupted() {
      return interrupted ??= interruption();
    },
    client: new Client({
      ...{ timers, random, server, timeoutMs },
      network: new DenoNetwork(),
      ...(token === undefined ? {} : { token }),
      findToken: (file) => tokenNamedByDaemon(file, readTokenFile),
    }),
    runner: localRunner(clock, timers),
    loadChecks: (options) => loadChecks({ ...options, goss }, FILES),
    convertChecks: async (options) => yamlOf(await loadWritten({ ...options, goss }, FILES)),
    checkFile: {
      read: async (path) => exists(path) ? await readCheckFile(path) : undefined,
      extend: extendCheckFile,
    },
    readSecret,
    createSecret: createSecretFile,
    random,
    formatProblem,
  };
}

/** Reads a token file; root may use the daemon of any user. */
function readTokenFile(path: string): string | undefined {
  return readSecretFile(path, { rootReadsAll: true });
}

/** Runs the command that the settings name. Returns the exit status; raises `GossipcheckError`. */
export function runClient(settings: ClientSettings): Promise<number> {
  return runCommand(contextOf(settings));
}
