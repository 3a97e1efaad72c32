/**
 * One host of a drill with its daemon: own network, files, resolver and disk.
 * @module
 */
import { SmallDisk } from "../support/faults/small_disk.ts";
import type { NetworkHost } from "../support/hosts/namespaces.ts";
import {
  type CommandLine,
  eventually,
  mustRun,
  runCommand,
  TestProcess,
} from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import type { Failure, Outage, Session } from "./judge/evidence.ts";
import type { Lab } from "./lab.ts";

const DISK_BYTES = 64 << 20;
/** An exit code of `gcheck`. */
const UNREACHABLE = 4;

/** What makes a member. */
export interface MemberOptions {
  readonly name: string;
  readonly host: NetworkHost;
  /** Called if its daemon ends by itself. */
  readonly onCrash: () => void;
}

/** A host. Its methods write to the evidence what they do. */
export class Member {
  readonly #lab: Lab;
  readonly #onCrash: () => void;
  #daemon: { readonly process: TestProcess; readonly session: Session } | undefined;
  readonly name: string;
  readonly host: NetworkHost;
  /** Holds its state directory and its audit log. */
  disk!: SmallDisk;

  constructor(lab: Lab, { name, host, onCrash }: MemberOptions) {
    this.#lab = lab;
    this.#onCrash = onCrash;
    this.name = name;
    this.host = host;
  }

  /** Makes its disk and its files. */
  async provision(): Promise<void> {
    const lab = this.#lab;
    Deno.mkdirSync(lab.path(this.name));
    this.disk = await SmallDisk.mount(lab.path("state"), DISK_BYTES);
    const resolver = lab.write(`${this.name}.resolv`, `nameserver ${lab.outside.address}\n`);
    const input = `mount --bind '${lab.path(this.name)}' '${lab.path("host")}'
      mount --bind '${resolver}' /etc/resolv.conf`;
    await mustRun(this.disk.on({ program: "sh", args: ["-eu"] }), { input });
    for (const provision of lab.provisions) provision(this);
  }

  /** Whether its daemon has come up and has not been ended. */
  get isUp(): boolean {
    return this.#daemon?.session.upMs !== undefined;
  }

  /** The process of its daemon. */
  get pid(): number | undefined {
    return this.#daemon?.process.pid;
  }

  /** Where this process sees the file that the member sees as `host/NAME`. */
  file(name: string): string {
    return this.#lab.path(this.name, name);
  }

  /** Writes its configuration file, and returns the path. */
  configure(): string {
    const lab = this.#lab;
    const settings: Record<string, unknown> = {
      "name": this.name,
      "peers": lab.members.filter((each) => each !== this).map(({ host }) => host.address),
      "state-dir": lab.path("state"),
      "log-format": "json",
      "notify-wait": "1s",
      "alert-left-after": "10s",
    };
    for (const [key, value] of lab.settings.flatMap((each) => Object.entries(each(this)))) {
      const known = settings[key];
      settings[key] = Array.isArray(known) ? known.concat(value) : value;
    }
    return lab.write(`${this.name}.json`, settings);
  }

  /** Starts its daemon, and does not wait for it. */
  start(): void {
    const session: Session = { node: this.name, startMs: Date.now() };
    const { program, args, ...rest } = commandOf("gossipcheckd", ["-config", this.configure()]);
    // In a session of its own, as under a service manager.
    const process = new TestProcess(
      this.#on({ ...rest, program: "setsid", args: [program, ...args] }),
    );
    this.#lab.quota?.groups.add(this.name, process.pid);
    this.#daemon = { process, session };
    this.#lab.evidence.sessions.push(session);
    process.stderr.follow((line) => {
      this.#lab.log(this.name, line);
      if (line.includes('"event":"daemon_started"')) session.upMs = Date.now();
    });
    void process.status.then(async ({ code }) => {
      if (this.#daemon?.process !== process) return;
      await process[Symbol.asyncDispose]();
      const last = process.stderr.all.findLast((line) => !/^\s+at /.test(line)) ?? "";
      session.crash = `status ${code}, ${last.slice(0, 400)}`;
      session.crashMs = Date.now();
      this.#onCrash();
    });
  }

  /** Ends its daemon. Rejects if SIGTERM does not end a running one with status 0. */
  async stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const { process } = this.#daemon!;
    const mustSucceed = signal === "SIGTERM" && this.isUp;
    this.#daemon = undefined;
    const { code } = await process.stop(signal);
    if (mustSucceed && code !== 0) throw new Error(`${this.name} ended with ${code} on SIGTERM`);
  }

  /** Gives the host a new boot id. */
  async newBoot(): Promise<void> {
    const id = this.#lab.write(`boot-${crypto.randomUUID()}`, `${crypto.randomUUID()}\n`);
    const args = ["--bind", id, "/proc/sys/kernel/random/boot_id"];
    await mustRun(this.disk.on({ program: "mount", args }));
  }

  /** Sends a signal to its daemon. */
  signal(signal: Deno.Signal): void {
    this.#daemon?.process.signal(signal);
  }

  /** Runs `gcheck` on this host, and returns its output. Rejects on any other exit code. */
  async gcheck(args: readonly string[], statuses: readonly number[] = [0]): Promise<string> {
    const line = commandOf("gcheck", ["-timeout=3m", ...args]);
    const { code, stdout, stderr } = await eventually(async () => {
      const result = await runCommand(this.#on(line));
      // A daemon that starts, or lacks processor time, does not greet. Nothing was sent to it then.
      if (result.code === UNREACHABLE) throw new Error(`${this.name}: ${result.stderr}`);
      return result;
    }, { intervalMs: 1000 });
    const summary = `${this.name}: gcheck ${args.join(" ")}: status ${code}`;
    this.#lab.log(
      "gcheck",
      `${new Date().toISOString()} ${summary}\n${stdout.slice(0, 2000)}${stderr}`,
    );
    if (!statuses.includes(code)) throw new Error(`${summary}: ${stderr}${stdout.slice(0, 500)}`);
    return stdout;
  }

  /** Starts `gcheck` on this host, and does not wait for it. */
  startClient(args: readonly string[], timeout = "3m"): TestProcess {
    return new TestProcess(this.#on(commandOf("gcheck", [`-timeout=${timeout}`, ...args])));
  }

  /** Records that a check fails from now on. */
  fails(failure: Omit<Failure, "node" | "fromMs">): Failure {
    const { failures } = this.#lab.evidence;
    failures.push({ ...failure, node: this.name, fromMs: Date.now() });
    return failures.at(-1)!;
  }

  /** Records an outage from now until the returned function is called. */
  outage(
    kind: Outage["kind"],
    cut: Pick<Outage, "side" | "isIsolated" | "isStarved"> = {},
  ): () => void {
    const outage: Outage = { node: this.name, kind, fromMs: Date.now(), ...cut };
    this.#lab.evidence.outages.push(outage);
    return () => {
      outage.untilMs ??= Date.now();
    };
  }

  #on(line: CommandLine): CommandLine {
    return this.#lab.network.on(this.host, this.disk.on(line));
  }
}
