/**
 * A real HAProxy that balances HTTP by the health routes of daemons. Tests reach it by Unix sockets,
 * whatever its network.
 * @module
 */
import { eventually, runCommand, TestProcess } from "./process.ts";

/** Whether the package haproxy is installed. */
export async function hasHaproxy(): Promise<boolean> {
  return (await runCommand({ program: "sh", args: ["-c", "command -v haproxy"] })).code === 0;
}

/** Options of `Haproxy.start`. */
export interface HaproxyOptions {
  /** By name: `HOST:PORT` of a server, and the port of `-http` of the daemon on that host. */
  readonly servers: Readonly<Record<string, { address: string; healthPort: number }>>;
  /** Such as `/healthz/web`. */
  readonly healthPath: string;
  /** How it checks the health of a server. Default: `inter 250ms fall 1 rise 1`. */
  readonly checking?: string;
  /** Whether it has a network namespace of its own, without links. Default false. */
  readonly isolated?: boolean;
}

/** Options of `Haproxy.start` with a given configuration. */
export interface ConfiguredHaproxy extends Pick<HaproxyOptions, "isolated"> {
  /** It has the section `listen web`, with `bind :80`. */
  readonly configuration: string;
}

/** A running HAProxy. Disposing ends it. */
export class Haproxy implements AsyncDisposable {
  readonly #process: TestProcess;
  readonly #folder: string;

  /** Use `Haproxy.start`. */
  constructor(process: TestProcess, folder: string) {
    this.#process = process;
    this.#folder = folder;
  }

  /** Starts it, and waits until it answers. */
  static async start(options: HaproxyOptions | ConfiguredHaproxy): Promise<Haproxy> {
    const { isolated } = options;
    const folder = await Deno.makeTempDir();
    const sections = "configuration" in options
      ? options.configuration.replace("bind :80", `bind unix@${folder}/web\nretries 0`)
      : configure(options, folder);
    await Deno.writeTextFile(
      `${folder}/config`,
      `global\nstats socket ${folder}/stats level admin\nmaxconn 100\n${sections}\n`,
    );
    const args = [...(isolated ? ["unshare", "--net"] : []), "haproxy", "-f", `${folder}/config`];
    const proxy = new Haproxy(new TestProcess({ program: "env", args }), folder);
    await using starting = new AsyncDisposableStack();
    starting.use(proxy);
    await eventually(() => proxy.serving());
    starting.move();
    return proxy;
  }

  /** The id of its process. */
  get pid(): string {
    return String(this.#process.pid);
  }

  /** The names of the servers that get requests now. */
  async serving(): Promise<string[]> {
    const rows = (await this.#exchange("stats", "show stat web 4 -1\n")).split("\n");
    // Until its first health check, a server is `UP 1/3`, and already gets requests.
    return rows.map((row) => row.split(",")).filter((row) =>
      row[17]?.startsWith("UP") && row[18] !== "0"
    )
      .map((row) => row[1]!);
  }

  /** Sends a command to its stats socket, and returns the answer. */
  command(line: string): Promise<string> {
    return this.#exchange("stats", `${line}\n`);
  }

  /**
   * Sends one request through it, and returns the status of the answer. Only with `retries` does it try
   * another server if one fails, so that a test sees each request that is lost.
   */
  async request({ retries = false, cookie = "" } = {}): Promise<number> {
    const socket = retries ? "retrying" : "web";
    const request = `GET / HTTP/1.0\r\n${cookie && `Cookie: ${cookie}\r\n`}\r\n`;
    return Number((await this.#exchange(socket, request)).split(" ")[1]);
  }

  async #exchange(socket: string, request: string): Promise<string> {
    const connection = await Deno.connect({ transport: "unix", path: `${this.#folder}/${socket}` });
    await connection.write(new TextEncoder().encode(request));
    return await new Response(connection.readable).text();
  }

  /** Ends it. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
  }
}

function configure(options: HaproxyOptions, folder: string): string {
  const { servers, healthPath, checking = "inter 250ms fall 1 rise 1" } = options;
  const all = Object.entries(servers);
  const checked = all.map(([name, { address, healthPort }]) =>
    `server ${name} ${address} check port ${healthPort} ${checking}`
  );
  const tracked = all.map(([name, { address }]) => `server ${name} ${address} track web/${name}`);
  return `defaults
        mode http
        timeout connect 10s
        timeout check 10s
        timeout client 30s
        timeout server 30s
      listen web
        bind unix@${folder}/web
        retries 0
        option httpchk GET ${healthPath}
        ${checked.join("\n")}
      listen retrying
        bind unix@${folder}/retrying
        retry-on conn-failure empty-response
        option redispatch 1
        ${tracked.join("\n")}`;
}
