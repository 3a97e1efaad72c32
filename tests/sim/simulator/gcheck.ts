/**
 * Runs the shipped commands of `gcheck` in virtual time.
 * @module
 */
import { GossipcheckError } from "../../../lib/base/errors.ts";
import { loadChecks } from "../../../lib/checks/language/files/load.ts";
import { parseClientArguments } from "../../../lib/cli/client_settings.ts";
import type { CommandContext, Requester } from "../../../lib/cli/commands/context.ts";
// Commands load these after their first request, while virtual time would pass.
import "../../../lib/cli/commands/batches/failed_of.ts";
import "../../../lib/cli/commands/guard.ts";
import "../../../lib/cli/commands/members/inventory.ts";
import { dispatchCommand } from "../../../lib/cli/dispatch.ts";
import type { DownloadFolder } from "../../../lib/base/platform/downloads.ts";
import "../../../lib/cli/commands/upload.ts";
import { INPUT_MAX_BYTES } from "../../../lib/base/limits.ts";
import { SourceFiles } from "../../../lib/cli/source_files.ts";
import { MemoryFolders } from "../../support/fakes/memory_folders.ts";

const RELEASE = new Uint8Array(INPUT_MAX_BYTES + 1);

/** What a command has printed, and its exit code. */
export interface CommandResult {
  readonly status: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** What a command needs of a world. */
export interface CommandParts
  extends
    Pick<CommandContext, "client" | "clock" | "timers" | "random">,
    Partial<Pick<CommandContext, "columns">> {
  /** The clients of several clusters, by their names. */
  readonly clusters?: ReadonlyMap<string, Requester>;
  /** The content of every check file, before it is written as JSON. */
  readonly file: object;
  /** The same for a fleet file, and for the source of `copy`. */
  readonly input?: object | undefined;
  /** Where `fetch` writes. */
  readonly folder?: DownloadFolder | undefined;
  /** Replaces parts of the context. */
  readonly context?: Partial<CommandContext>;
}

/**
 * Starts a command. Resolves when it has loaded its modules, which takes real time, and asks its
 * daemon: virtual time must pass then, until `ended` resolves.
 */
export async function startCommand(
  args: readonly string[],
  { file, input = {}, folder, client, clusters, context: replaced, ...parts }: CommandParts,
): Promise<{ readonly ended: Promise<CommandResult> }> {
  const asks = Promise.withResolvers<void>();
  const printed = { stdout: "", stderr: "" };
  const read = (content: object) =>
    Promise.resolve(new TextEncoder().encode(JSON.stringify(content)));
  const sources = new SourceFiles(
    makeSources(input),
    () => Promise.resolve({ code: 1, output: "" }),
  );
  const access = {
    read: () => read(file),
    list: () => Promise.resolve(undefined),
    readArtifact: (path, wanted) => Promise.resolve(sources.readForCheck(path, wanted)),
  };
  const noticed = (client: Requester): Requester => ({
    request: (request, options) => {
      asks.resolve();
      return client.request(request, options);
    },
  });
  const run = async () => {
    const settings = parseClientArguments(args);
    if ("help" in settings) throw new TypeError("the command line asks for help");
    const context: Partial<CommandContext> = {
      ...parts,
      settings,
      verbose: settings.verbose,
      print: (text) => {
        printed.stdout += text;
      },
      printError: (text) => {
        printed.stderr += text;
      },
      interrupted: new AbortController().signal,
      client: noticed(client),
      clusters: clusters && Array.from(clusters, ([cluster, client]) => (
        {
          settings: { ...settings, cluster, server: { ...settings.server, hostname: cluster } },
          client: noticed(client),
        }
      )),
      loadChecks: (options) => loadChecks(options, access),
      checkFile: { read: () => read(input), extend() {} },
      readInput: async () => ({ bytes: await read(input) }),
      openDownloadFolder: () => Promise.resolve(folder!),
      sourceFiles: () => Promise.resolve(sources),
      user: () => "ada",
      ...replaced,
    };
    return await dispatchCommand(context as CommandContext);
  };
  const ended = run().catch((error) => {
    if (!(error instanceof GossipcheckError)) throw error;
    printed.stderr += `gcheck: ${error.message}\n`;
    return error.exitCode;
  }).then((status) => ({ status, ...printed }));
  await Promise.race([asks.promise, ended]);
  return { ended };
}

/** The folder `/site` with a page that has `input`, and the large file `/release`. */
function makeSources(input: object): MemoryFolders {
  const disk = new MemoryFolders();
  disk.put("/site/page", JSON.stringify(input));
  disk.put("/release", RELEASE);
  return disk;
}
