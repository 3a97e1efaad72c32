/**
 * The machines on which the commands of a document run: each has a network, a host name and files
 * of its own, and both programs on its PATH.
 * @module
 */
import { join } from "@std/path";
import { type NetworkHost, TestNetwork } from "./namespaces.ts";
import { type CommandLine, runCommand, TestProcess } from "../process.ts";
import { commandOf, elsewhere, PROJECT } from "../programs.ts";
import { TerminalSession } from "../terminal.ts";

/** How long a command may take. */
const TIMEOUT_MS = 60_000;
const DENO_DIR = Deno.env.get("DENO_DIR") ?? `${Deno.env.get("HOME")}/.cache/deno`;
/** The home directory of all hosts. It is empty at first. */
const HOME = "/srv";

/**
 * Gives a process files of its own: nothing that it writes to the directories that documents name
 * reaches the real ones. Whiteouts hide the state and the configuration of a daemon of this machine.
 */
const PRIVATE_FILES = `mount -t tmpfs none ${HOME}
  for parent in etc/upper var/upper/lib; do
    mkdir -p ${HOME}/.layers/$parent; mknod ${HOME}/.layers/$parent/gossipcheck c 0 0
  done
  for folder in etc var usr/local; do
    layers=${HOME}/.layers/$folder; mkdir -p $layers/upper $layers/work
    mount -t overlay -o lowerdir=/$folder,upperdir=$layers/upper,workdir=$layers/work none /$folder
  done`;

/** Copies files to another host as scp does, for programs on the PATH of `tools`. */
const SCP = `#!/bin/sh -eu
for last; do :; done
host=\${last%%:*} path=\${last#*:}
while [ $# -gt 1 ]; do
  case $path in */ | "") to=$path\${1##*/} ;; *) to=$path ;; esac
  nsenter --mount=/proc/$(cat "$(dirname "$0")/$host.pid")/ns/mnt sh -c 'cd ${HOME}; umask 077; cat >"$1"' - "$to" <"$1"
  shift
done
`;

/** Waits until the daemon knows this number of alive members. */
const AWAIT_MEMBERS = `#!/bin/sh -eu
for _ in $(seq 300); do
  if [ "$(gcheck list-members | grep -c ' alive ')" = "$1" ]; then exit; fi
  sleep 0.1
done
gcheck list-members; exit 1
`;

/** Logs in to another host as ssh does. It has no configuration. */
const SSH = `#!/bin/sh -eu
# A tunnel needs the real program.
case " $* " in *" -N "*) exec /usr/bin/ssh "$@" ;; esac
[ "$1" != -G ] || exit 0
while [ "$1" != -- ]; do shift; done
unset GOSSIPCHECK_SERVER
exec nsenter -t "$(cat "$(dirname "$0")/$2.pid")" --mount --uts --net sh -c "cd ${HOME}; $3"
`;

/** Waits for this number of members, and then types the command of the README that saves the cluster. */
const CONNECT_LAPTOP = `#!/bin/sh -eu
GOSSIPCHECK_SERVER=ssh://web-1 await-members "$1"
export HOME=${HOME}
${/^\$ (gcheck connect .*)/m.exec(Deno.readTextFileSync(`${PROJECT}README.md`))![1]} >/dev/null
`;

/** Waits until a file contains a text. */
const AWAIT_TEXT = `#!/bin/sh -eu
for _ in $(seq 300); do
  if grep -qF -e "$1" "$2"; then exit; fi
  sleep 0.1
done
echo "$2 does not contain $1"; exit 1
`;

/** Gives the next daemon of this host a receiver, so that commands do not say that none is set. */
const ADD_RECEIVER = `#!/bin/sh -eu
echo 'notify: [{ name: ops, command: "cat >/dev/null" }]' | install -Dm600 /dev/stdin /etc/gossipcheck/config.yaml
`;

/** Kills the daemon of this host, as a crash does. */
const KILL_DAEMON = `#!/bin/sh -eu
kill -s KILL "$(cat ${HOME}/.daemon.pid)"
`;

/** Stops the daemon of this host, and waits until it has ended. */
const STOP_DAEMON = `#!/bin/sh -eu
pid=$(cat ${HOME}/.daemon.pid)
kill "$pid"
while kill -s 0 "$pid" 2>/dev/null; do sleep 0.05; done
`;

interface Host {
  readonly place: NetworkHost;
  readonly process: TestProcess;
}

/** The hosts of one page. Disposing of it kills all that runs on them, and removes their files. */
export class DocumentHosts implements AsyncDisposable {
  readonly #network: TestNetwork;
  readonly #tools: string;
  readonly #hosts = new Map<string, Host>();
  readonly #daemons: TestProcess[] = [];

  /** Takes what `start` has made. */
  constructor(options: { readonly network: TestNetwork; readonly tools: string }) {
    this.#network = options.network;
    this.#tools = options.tools;
  }

  /** Starts a host for each name. They know each other by these names. */
  static async start(
    names: readonly string[],
    { network, tools }: { readonly network: TestNetwork; readonly tools: string },
  ): Promise<DocumentHosts> {
    const hosts = new DocumentHosts({ network, tools });
    const known = names.map((name, index) => `${network.host(index).address} ${name}`);
    await Deno.writeTextFile(
      join(tools, "hosts"),
      ["127.0.0.1 localhost", ...known, ""].join("\n"),
    );
    for (const [index, name] of names.entries()) await hosts.#add(name, network.host(index));
    return hosts;
  }

  /** Gives `laptop` an SSH key, and the other hosts the settings that the quick start writes. */
  async prepareQuickStart(): Promise<void> {
    const key = ".ssh/id_ed25519";
    const [trusted] = await this.run(
      `mkdir .ssh; ssh-keygen -qt ed25519 -N '' -C ada -f ${key}; cat ${key}.pub`,
      { host: "laptop" },
    );
    const script = `umask 077; mkdir -p /etc/gossipcheck/config.d; cd /etc/gossipcheck
      echo '${
        crypto.getRandomValues(new Uint8Array(32)).toBase64()
      }' >key; echo '${trusted}' >trusted-keys
      echo '{ keyring-file: ../key, trusted-keys: ../trusted-keys, allow-member-lists: true }' >config.d/cluster.yaml`;
    for (const host of this.#hosts.keys()) if (host !== "laptop") await this.run(script, { host });
  }

  /** Writes a file on all hosts, with the directories above it. */
  async write(name: string, content: string): Promise<void> {
    for (const host of this.#hosts.keys()) {
      await this.run(`mkdir -p "$(dirname '${name}')" && cat > '${name}'`, {
        host,
        input: content,
      });
    }
  }

  /** Runs a shell command on a host and returns the lines of its output. */
  async run(command: string, options: { host: string; input?: string }): Promise<string[]> {
    const line = this.#on(options.host, `{ ${command}\n} 2>&1`);
    const { stdout } = await runCommand(line, { timeoutMs: TIMEOUT_MS, ...options });
    return stdout.replace(/\n$/, "").split("\n").filter((text, _, all) => all.length > 1 || text);
  }

  /** Runs a shell command on a terminal of a host, and returns the lines that it shows at the end. */
  async type(command: string, { host }: { readonly host: string }): Promise<string[]> {
    await using session = new TerminalSession(this.#on(host, command));
    const { screen } = await session.ended(TIMEOUT_MS);
    return screen === "" ? [] : screen.trimEnd().split("\n");
  }

  /** Starts a daemon, and returns its log once it is up or has ended. */
  async startDaemon(command: string, { host }: { readonly host: string }): Promise<TestProcess> {
    const daemon = new TestProcess(this.#on(host, `exec ${command}`));
    this.#daemons.push(daemon);
    const up = daemon.stderr.wait((line) => line.includes("gossipcheckd is up"), {
      what: `start of "${command}"`,
    });
    await Promise.race([up.catch(() => {}), daemon.status]);
    return daemon;
  }

  /** Kills all that runs on the hosts. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const daemon of this.#daemons) await daemon[Symbol.asyncDispose]();
    for (const { process } of this.#hosts.values()) await process[Symbol.asyncDispose]();
  }

  /** A process holds the namespaces of a host open. */
  async #add(name: string, place: NetworkHost): Promise<void> {
    const script = `${PRIVATE_FILES}
      hostname '${name}'; cat "$1/hosts" > /etc/hosts; echo $$ > "$1/${name}.pid"; echo ready; read -r _`;
    const args = ["--mount", "--uts", "sh", "-euc", script, "host", this.#tools];
    const process = new TestProcess(this.#network.on(place, { program: "unshare", args }));
    this.#hosts.set(name, { place, process });
    await process.stdout.wait((line) => line === "ready", { what: `start of the host ${name}` });
  }

  #on(name: string, command: string): CommandLine {
    const host = this.#hosts.get(name);
    if (host === undefined) throw new Error(`there is no host "${name}"`);
    return {
      program: "nsenter",
      args: [
        ...["-t", String(host.process.pid), "--mount", "--uts", "--net"],
        ...["sh", "-c", `cd ${HOME}\n${command}`],
      ],
      environment: {
        PATH: `${this.#tools}:${Deno.env.get("PATH")}`,
        NO_COLOR: "1",
        SUDO_USER: "",
        XDG_CONFIG_HOME: `${HOME}/.config`,
      },
    };
  }
}

/** Writes the programs that documents use to a folder, which is to be on the PATH. */
export async function writeTools(folder: string): Promise<void> {
  const start = (name: "gossipcheckd" | "gcheck") => {
    const { program, args } = elsewhere(commandOf(name, []), "/");
    return `exec ${[program, ...args].map((word) => `'${word}'`).join(" ")} "$@"\n`;
  };
  const tools = {
    "gossipcheckd": `#!/bin/sh\necho $$ >${HOME}/.daemon.pid\n${start("gossipcheckd")}`,
    "gcheck": `#!/bin/sh\nexport DENO_DIR='${DENO_DIR}'\n${start("gcheck")}`,
    "scp": SCP,
    "ssh": SSH,
    "connect-laptop": CONNECT_LAPTOP,
    "add-receiver": ADD_RECEIVER,
    "await-members": AWAIT_MEMBERS,
    "await-text": AWAIT_TEXT,
    "kill-daemon": KILL_DAEMON,
    "stop-daemon": STOP_DAEMON,
  };
  for (const [name, text] of Object.entries(tools)) {
    await Deno.writeTextFile(join(folder, name), text, { mode: 0o755 });
  }
}
