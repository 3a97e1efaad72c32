/**
 * Throwaway containers of the Debian root (`debian_root.ts`), with or without a booted systemd. A
 * container has only a loopback interface, and its changes are lost when it ends.
 * @module
 */
import { assertGreater, assertMatch, assertNotMatch } from "@std/assert";
import { debianRoot } from "./debian_root.ts";
import {
  type CommandLine,
  type CommandResult,
  eventually,
  mustRun,
  runCommand,
  TestProcess,
} from "../process.ts";
import { commandOf, PROJECT } from "../programs.ts";

const TIMEOUT_MS = 180_000;

/**
 * Runs systemd-nspawn on an overlay of the root in `$1` until stdin ends, so also until the test's
 * process dies. Prints its pid at each boot; status 133 asks for another one. Each container gets a
 * cgroup of its own: two systemds in one would stop each other's units.
 */
const SUPERVISOR = `
  mount -t tmpfs run /run && mkdir /run/upper /run/work /run/root /run/docker || exit
  mount -t overlay -o "lowerdir=$1,upperdir=/run/upper,workdir=/run/work" root /run/root || exit
  shift
  groups=$(findmnt -rn -t cgroup2 -o TARGET | head -n 1)$(sed -n 's/^0:://p' /proc/self/cgroup)
  [ ! -d /sys/fs/cgroup/systemd ] ||
    groups="$groups /sys/fs/cgroup/systemd$(sed -n 's/^[0-9]*:name=systemd://p' /proc/self/cgroup)"
  remove_groups() {
    for group in $groups; do find "$group/test-$$" -depth -type d -exec rmdir {} +; done
  }
  (
    while :; do
      (
        for group in $groups; do mkdir -p "$group/test-$$" && echo 0 >"$group/test-$$/cgroup.procs"; done
        SYSTEMD_NSPAWN_LOCK=0 exec systemd-nspawn --quiet --directory=/run/root --private-network \\
          --register=no --keep-unit --console=passive --link-journal=no --machine=test "$@"
      ) &
      echo # A crash leaves the last line of the console unfinished.
      echo $! | tee /run/nspawn.pid
      wait $!
      [ $? = 133 ] && [ ! -e /run/ending ] || exit
      remove_groups
    done
  ) &
  cat >/dev/null
  touch /run/ending
  nspawn=$(cat /run/nspawn.pid)
  kill -s KILL $(cat /proc/$nspawn/task/$nspawn/children)
  wait
  remove_groups
`;

/** What Docker needs of systemd-nspawn. Its storage driver overlay2 does not work on an overlay. */
const FOR_DOCKER = ["--system-call-filter=@keyring bpf", "--bind=/run/docker:/var/lib/docker"];

/** What is missing to start a container here; `undefined` if nothing is. */
export async function missingForContainer(): Promise<string | undefined> {
  if (Deno.build.os !== "linux" || Deno.uid() !== 0) return "root on Linux";
  const script = "command -v debootstrap && command -v systemd-nspawn";
  const { code } = await runCommand({ program: "sh", args: ["-c", script] });
  return code === 0 ? undefined : "the Debian packages debootstrap and systemd-container";
}

/** Makes bash the `/bin/sh` of a container, as on Red Hat and SUSE. */
export const USE_BASH = "ln -sf bash /bin/sh";

/** How a container starts. */
export interface ContainerOptions {
  /** Whether systemd is its first process. Default false. */
  readonly boot?: boolean;
  /** Further files and folders of this machine that it can read, at the same paths. */
  readonly shared?: readonly string[];
  /** Gives the path of its root. Default: `debianRoot`. */
  readonly root?: () => Promise<string>;
  /** Whether Docker can run in it (`docker_host.ts`). Default false. */
  readonly docker?: boolean;
}

/** A running container, in which the command lines of `programs.ts` work. Disposing ends it. */
export class Container implements AsyncDisposable {
  readonly #supervisor: TestProcess;
  #firstPid = "";

  /** Use `Container.start`. */
  constructor(supervisor: TestProcess) {
    this.#supervisor = supervisor;
  }

  /** Starts a container and waits until it is ready. */
  static async start(
    { boot = false, shared = [], root = debianRoot, docker = false }: ContainerOptions = {},
  ): Promise<Container> {
    const programs = [Deno.execPath(), commandOf("gcheck", []).program];
    const args = [
      await root(),
      ...[...new Set([PROJECT, ...programs, ...shared])].map((path) => `--bind-ro=${path}`),
      `--bind=${await denoCache()}:/var/cache/deno`,
      ...(docker ? FOR_DOCKER : []),
      ...(boot ? ["--boot"] : ["--as-pid2", "sleep", "infinity"]),
    ];
    const supervisor = new TestProcess({
      program: "unshare",
      args: ["--mount", "sh", "-c", SUPERVISOR, "sh", ...args],
      environment: docker ? { SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: "1" } : {},
    });
    const container = new Container(supervisor);
    try {
      await eventually(() => container.#connect(boot), { timeoutMs: TIMEOUT_MS });
      if (Deno.env.has("GOSSIPCHECK_WITH_BASH")) await container.sh(USE_BASH);
      return container;
    } catch (cause) {
      await container[Symbol.asyncDispose]();
      throw new Error(`the container did not start: ${supervisor.stderr.all.join(" ")}`, { cause });
    }
  }

  async #connect(boot: boolean): Promise<void> {
    const pid = this.#pids.at(-1);
    this.#firstPid = (await Deno.readTextFile(`/proc/${pid}/task/${pid}/children`)).trim();
    // Until the process has namespaces and a root of its own, a command would run on this machine.
    assertMatch(await Deno.readTextFile(`/proc/${this.#firstPid}/status`), /^NSpid:.*\t1$/m);
    await Deno.stat(`/proc/${this.#firstPid}/root/etc/dpkg/dpkg.cfg.d/tests`);
    assertNotMatch(await Deno.readTextFile(`/proc/${this.#firstPid}/comm`), /nspawn/);
    if (boot) await this.sh("systemctl is-system-running --wait | grep -x -e running -e degraded");
  }

  /** Reboots its systemd and waits until it is ready. Files are kept; network interfaces are not. */
  async reboot(): Promise<void> {
    const { boots } = this;
    // The shutdown may end the command itself.
    await this.run({ program: "systemctl", args: ["--no-block", "reboot"] });
    await this.rebooted(boots);
  }

  /** How often it has begun to boot. */
  get boots(): number {
    return this.#pids.length;
  }

  /** The pid of systemd-nspawn in each boot; a shutdown prints other lines. */
  get #pids(): string[] {
    return this.#supervisor.stdout.all.filter((line) => /^\d+$/.test(line));
  }

  /** Waits until it is ready after more boots than these. */
  async rebooted(boots: number): Promise<void> {
    await eventually(async () => {
      assertGreater(this.boots, boots);
      await this.#connect(true);
    }, { timeoutMs: TIMEOUT_MS });
  }

  /** The id of its first process, on this machine. */
  get pid(): string {
    return this.#firstPid;
  }

  /** The command line that runs another one in the container, with an environment of its own. */
  inside({ program, args, environment, directory = "/" }: CommandLine): CommandLine {
    const variables = Object.entries({
      PATH: "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
      HOME: "/root",
      DENO_DIR: "/var/cache/deno",
      ...environment,
    }).map(([name, value]) => `${name}=${value}`);
    const enter = ["--target", this.#firstPid, "--all", "/usr/bin/env", "-i", "-C", directory];
    return { program: "nsenter", args: [...enter, ...variables, program, ...args] };
  }

  /** Runs a script of `sh -e` and returns its trimmed stdout. Rejects if it fails. */
  async sh(script: string): Promise<string> {
    const line = this.inside({ program: "/bin/sh", args: ["-ec", script] });
    return (await mustRun(line, { timeoutMs: TIMEOUT_MS })).trim();
  }

  /** Runs a command line, which may fail. */
  run(line: CommandLine, input?: string): Promise<CommandResult> {
    const options = { timeoutMs: TIMEOUT_MS, ...(input !== undefined && { input }) };
    return runCommand(this.inside(line), options);
  }

  /** Kills all processes of the container. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#supervisor.endInput();
    await this.#supervisor.status;
    await this.#supervisor[Symbol.asyncDispose]();
  }
}

async function denoCache(): Promise<string> {
  return JSON.parse(await mustRun({ program: Deno.execPath(), args: ["info", "--json"] })).denoDir;
}
