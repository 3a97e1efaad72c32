/**
 * Runs `scripts/install.sh` against a local HTTP server, in folders of its own.
 * @module
 */
import { fromFileUrl, join } from "@std/path";
import { createHash } from "node:crypto";
import { removeFolder } from "../temporary_folder.ts";

/** The path of the script. */
export const SCRIPT: string = fromFileUrl(import.meta.resolve("../../../scripts/install.sh"));
/** The name of this platform. */
export const TARGET: string = `${Deno.build.arch}-unknown-linux-gnu`;
/** The names of the programs, which are links to one file. */
export const NAMES = ["gossipcheckd", "gcheck"] as const;

/** What the server has, by path; a path that it lacks is answered with 404. */
export type Files = Map<string, string>;

/** A release whose executable prints its name and version, or does what `body` says. */
export function release(
  text: string,
  body = `#!/bin/sh\necho "\${0##*/}" ${text}\n`,
): Files {
  const sum = createHash("sha256").update(body).digest("hex");
  return new Map([
    [`/gossipcheck-${TARGET}`, body],
    ["/SHA256SUMS", `${sum}  gossipcheck-${TARGET}\n`],
  ]);
}

/** A server with a release, and a directory to install to. */
export interface World {
  readonly directory: string;
  readonly installDirectory: string;
  /** Runs the installer, or a script with its path; `environment` overrides what it is given. */
  install(
    environment?: Record<string, string>,
    wrapper?: readonly string[],
  ): Promise<{ code: number; output: string }>;
  /** What is in the install directory, by name. */
  installed(): Record<string, string>;
}

/** Runs `body` with a server of these files; removes all after it. */
export async function inWorld(files: Files, body: (world: World) => Promise<void>): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "gossipcheck-install-" });
  const installDirectory = join(directory, "bin");
  const server = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen: () => {} }, (request) => {
    const content = files.get(new URL(request.url).pathname);
    return content === undefined ? new Response("no", { status: 404 }) : new Response(content);
  });
  try {
    await body({
      directory,
      installDirectory,
      async install(environment = {}, wrapper = []) {
        const { code, stdout, stderr } = await new Deno.Command("/bin/sh", {
          args: [...wrapper, SCRIPT],
          clearEnv: true,
          env: {
            PATH: "/usr/bin:/bin",
            HOME: directory,
            GOSSIPCHECK_BASE_URL: `http://127.0.0.1:${server.addr.port}`,
            GOSSIPCHECK_INSTALL_DIR: installDirectory,
            ...environment,
          },
        }).output();
        return {
          code,
          output: new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr),
        };
      },
      installed() {
        try {
          return Object.fromEntries(
            [...Deno.readDirSync(installDirectory)].map(({ name }) =>
              [name, Deno.readTextFileSync(join(installDirectory, name))] as const
            ),
          );
        } catch (error) {
          if (error instanceof Deno.errors.NotFound) return {};
          throw error;
        }
      },
    });
  } finally {
    await server.shutdown();
    await removeFolder(directory);
  }
}

/** A folder with programs of that name in front of the PATH. */
export async function pathWith(
  directory: string,
  programs: Record<string, string>,
): Promise<string> {
  const folder = join(directory, "fake");
  await Deno.mkdir(folder, { recursive: true });
  for (const [name, body] of Object.entries(programs)) {
    await Deno.writeTextFile(join(folder, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  }
  return folder;
}
