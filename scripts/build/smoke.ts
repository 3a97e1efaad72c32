/**
 * The smoke test of a build: two members, a repair and the web UI; on macOS, only the client. A build contains the runtime of whichever
 * Deno made it, so it is tried before it is installed or packaged. The test uses only loopback and a temporary
 * folder, and reads no configuration of this host.
 * @module
 */
import { join, resolve } from "@std/path";
import { TextLineStream } from "@std/streams/text-line-stream";
import { IS_LINUX } from "../../lib/base/deno/startup/system.ts";
import { errorText } from "../../lib/base/errors.ts";
import { BuildError } from "./steps.ts";

/** For the whole test, which takes a few seconds on an idle machine. */
const TIMEOUT_MS = 180_000;
const POLL_MS = 200;
const ANY_PORT = "127.0.0.1:0";
const NAMES = ["one", "two"] as const;
const CONTENT = "repaired\n";

/** Tries an executable or a launcher. Raises `BuildError` that names the step that has failed. */
export async function smokeTest(program: string): Promise<void> {
  await using trial = new SmokeTrial(resolve(program));
  const steps = !IS_LINUX ? { "validate a role": () => trial.validateRole() } : {
    "start two members": () => trial.startMembers(),
    "repair a file": () => trial.repairFile(),
    "serve the web UI": () => trial.loadWebUi(),
  };
  for (const [step, run] of Object.entries(steps)) {
    await run().catch((cause: unknown) => {
      throw new BuildError(
        `the build of Deno ${Deno.version.deno} cannot ${step}: ${errorText(cause)}; ` +
          'try a version under "Tested runtimes" in docs/reference/install.md',
        { cause },
      );
    });
  }
}

/** The addresses that a daemon logs when it is up. */
type StartLine = { readonly bind?: string; readonly clients?: string };

class SmokeTrial {
  readonly #program: string;
  readonly #folder = Deno.realPathSync(Deno.makeTempDirSync({ prefix: "gossipcheck-smoke-" }));
  readonly #stop = new AbortController();
  readonly #signal = AbortSignal.any([this.#stop.signal, AbortSignal.timeout(TIMEOUT_MS)]);
  readonly #exits: Promise<unknown>[] = [];
  #first: StartLine = {};

  constructor(program: string) {
    this.#program = program;
  }

  async startMembers(): Promise<void> {
    const key = await this.#outputOf(["keygen"]);
    await Deno.writeTextFile(join(this.#folder, "key"), key, { mode: 0o600 });
    this.#first = await this.#startDaemon(NAMES[0], [`-cli-bind=${ANY_PORT}`, `-http=${ANY_PORT}`]);
    await this.#startDaemon(NAMES[1], ["-no-cli", `-peers=${this.#first.bind}`]);
    while (JSON.parse(await this.#ask("list-members", "-output=json")).members.length < 2) {
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }

  async validateRole(): Promise<void> {
    await this.#outputOf(["keygen", "-sign"]);
    const role = 'valid: { type: file_contains, path: /etc/hosts, regex: "^[0-9]+" }\n';
    await Deno.writeTextFile(join(this.#folder, "role.yaml"), role);
    await this.#outputOf(["validate", "role.yaml"]);
  }

  /** The second check needs the worker thread. */
  async repairFile(): Promise<void> {
    const path = join(this.#folder, "{{node.name}}.conf");
    const checks = {
      conf: { type: "file_equals", path, content: CONTENT, mode: "0600", repair: true },
      valid: { type: "file_contains", path, regex: "^rep[a-z]+$", depends_on: "conf" },
    };
    await Deno.writeTextFile(join(this.#folder, "checks.json"), JSON.stringify(checks));
    await this.#ask("check", "-file=checks.json");
    for (const name of NAMES) {
      const content = await Deno.readTextFile(join(this.#folder, `${name}.conf`));
      if (content !== CONTENT) throw new Error(`${name} has written ${JSON.stringify(content)}`);
    }
  }

  async loadWebUi(): Promise<void> {
    const page = new URL((await this.#ask("ui")).trim());
    const script = /<script[^>]* src="([^"]+)"/.exec(await this.#load(page))?.[1];
    if (script === undefined) throw new Error("its HTML names no script");
    await this.#load(new URL(script, page));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#exits);
    await Deno.remove(this.#folder, { recursive: true });
  }

  async #load(url: URL): Promise<string> {
    // Connect directly, whatever HTTP_PROXY says.
    const proxy = { transport: "tcp", hostname: url.hostname, port: Number(url.port) } as const;
    using client = Deno.createHttpClient({ proxy });
    const response = await fetch(url, { client, signal: this.#signal });
    const text = await response.text();
    if (response.ok && text !== "") return text;
    throw new Error(`${url.pathname} has status ${response.status}, and ${text.length} characters`);
  }

  async #startDaemon(name: string, flags: readonly string[]): Promise<StartLine> {
    const daemon = this.#spawn([
      ...["daemon", "-config=none", "-state-dir=state", "-secrets-dir=secrets"],
      ...["-keyring-file=key", "-log-format=json", `-name=${name}`, `-bind=${ANY_PORT}`, ...flags],
    ]);
    void daemon.stdout.cancel();
    const lines = daemon.stderr.pipeThrough(new TextDecoderStream()).pipeThrough(
      new TextLineStream(),
    );
    let last = "";
    let started: StartLine | undefined;
    for await (last of lines.values({ preventCancel: true })) {
      if (!last.startsWith("{") || JSON.parse(last).event !== "daemon_started") continue;
      started = JSON.parse(last);
      break;
    }
    void lines.pipeTo(new WritableStream());
    this.#signal.throwIfAborted();
    if (started === undefined) throw new Error(`the daemon has ended: ${last}`);
    return started;
  }

  #ask(...args: string[]): Promise<string> {
    return this.#outputOf([...args, `-server=${this.#first.clients}`, "-timeout=1m"]);
  }

  async #outputOf(args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.#spawn(args).output();
    this.#signal.throwIfAborted();
    const decoder = new TextDecoder();
    if (code === 0) return decoder.decode(stdout);
    const output = (decoder.decode(stdout) + decoder.decode(stderr)).trim();
    throw new Error(`gcheck ${args[0]} has exited with ${code}: ${output}`);
  }

  #spawn(args: string[]): Deno.ChildProcess {
    this.#signal.throwIfAborted();
    const child = new Deno.Command(this.#program, {
      args,
      cwd: this.#folder,
      clearEnv: true,
      env: { PATH: Deno.env.get("PATH") ?? "", HOME: this.#folder },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    // A daemon that hangs would not handle SIGTERM.
    const kill = () => child.kill("SIGKILL");
    this.#signal.addEventListener("abort", kill);
    this.#exits.push(child.status.finally(() => this.#signal.removeEventListener("abort", kill)));
    return child;
  }
}
