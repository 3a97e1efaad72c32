/**
 * A real sshd on loopback, and a laptop whose `ssh` logs in to it as root.
 * @module
 */
import { quoteWord } from "../../lib/base/quote.ts";
import { freePort } from "./free_port.ts";
import { type CommandLine, mustRun, runCommand, TestProcess } from "./process.ts";
import { commandOf, elsewhere } from "./programs.ts";

const SSHD = "/usr/sbin/sshd";

/** What this machine lacks for `SshServer`; undefined if nothing. */
export function missingForSshd(): string | undefined {
  if (Deno.uid() !== 0) return "root";
  return Deno.readDirSync("/usr/sbin").some(({ name }) => name === "sshd") ? undefined : "sshd";
}

/** Hides this machine's own gcheck, and gives sshd the folder that it needs. */
const START = `mount -t tmpfs none /run; mkdir /run/sshd
[ ! -e /usr/local/bin/gcheck ] || mount --bind /dev/null "$(readlink -f /usr/local/bin/gcheck)"
exec ${SSHD} -D -e -f "$0"`;

/** The server allows no forwarding of ports. Disposing of it kills it. */
export class SshServer implements AsyncDisposable {
  readonly #sshd: TestProcess;
  readonly folder: string;
  readonly port: number;

  /** Writes the keys `id` and `host`, and the configuration, into `folder`. */
  static async start(folder: string): Promise<SshServer> {
    for (const name of ["id", "host"]) {
      const args = ["-qt", "ed25519", "-N", "", "-C", "operator", "-f", `${folder}/${name}`];
      await mustRun({ program: "ssh-keygen", args });
    }
    const server = new SshServer(folder);
    await server.#sshd.stderr.wait((line) => line.includes("listening"), { what: "sshd" });
    return server;
  }

  /** Use `start`. */
  constructor(folder: string) {
    this.folder = folder;
    this.port = freePort();
    this.write(
      "sshd_config",
      `ListenAddress 127.0.0.1:${this.port}\nHostKey ${folder}/host\nPidFile none\n` +
        `AuthorizedKeysFile ${folder}/id.pub\nStrictModes no\nAcceptEnv *\nAllowTcpForwarding no\n` +
        // Root's own start-up files may be slow.
        `SetEnv HOME=${folder}\n` +
        "PasswordAuthentication no\nKbdInteractiveAuthentication no\n" +
        "Subsystem sftp /usr/lib/openssh/sftp-server\n" +
        'ForceCommand HOME=$HOST_FOLDER PATH=$HOST_FOLDER:/usr/bin:/bin sh -c "$SSH_ORIGINAL_COMMAND"\n',
    );
    this.write("known_hosts", `* ${Deno.readTextFileSync(`${folder}/host.pub`)}`);
    this.write("ssh_config", "");
    this.write(
      "laptop/ssh",
      `#!/bin/sh\n[ "$1" = -G ] || echo $$ >>${folder}/pids\n` +
        `exec /usr/bin/ssh -F ${folder}/ssh_config "$@"\n`,
    );
    const args = ["-m", "sh", "-ec", START, `${folder}/sshd_config`];
    this.#sshd = new TestProcess({ program: "unshare", args });
  }

  /** Writes an executable file below the folder. */
  write(name: string, text: string): void {
    const path = `${this.folder}/${name}`;
    Deno.mkdirSync(path.slice(0, path.lastIndexOf("/")), { recursive: true });
    Deno.writeTextFileSync(path, text, { mode: 0o700 });
  }

  /**
   * Adds an alias to the laptop's configuration. Its logins have the folder `NAME` first in their PATH, and
   * `daemon` as GOSSIPCHECK_SERVER. `gcheck` is the script of that name, in which `$REAL` runs the program.
   */
  addHost(
    name: string,
    { daemon = "", gcheck = 'exec $REAL "$@"', options = [] }: {
      readonly daemon?: string;
      readonly gcheck?: string | false;
      readonly options?: readonly string[];
    },
  ): void {
    const { folder } = this;
    const { program, args } = elsewhere(commandOf("gcheck", []), folder);
    const real = [program, ...args].map(quoteWord).join(" ");
    const cache = Deno.env.get("DENO_DIR") ?? `${Deno.env.get("HOME")}/.cache/deno`;
    if (gcheck) {
      const script = gcheck.replaceAll("$REAL", real);
      this.write(`${name}/gcheck`, `#!/bin/sh\nexport DENO_DIR=${quoteWord(cache)}\n${script}\n`);
    }
    const lines = [
      ...options,
      `SetEnv HOST_FOLDER=${folder}/${name} GOSSIPCHECK_SERVER=${daemon}`,
      ...["HostName 127.0.0.1", `Port ${this.port}`, "User root", "IdentitiesOnly yes"],
      ...[`IdentityFile ${folder}/id`, `UserKnownHostsFile ${folder}/known_hosts`],
    ];
    const text = `Host ${name}\n${lines.join("\n")}\n`;
    Deno.writeTextFileSync(`${folder}/ssh_config`, text, { append: true });
  }

  /** The command line of `gcheck` on the laptop. It shares no connection unasked, unless `variables` clear `CI`. */
  gcheck(args: readonly string[], variables: Readonly<Record<string, string>> = {}): CommandLine {
    const line = commandOf("gcheck", args);
    const PATH = `${this.folder}/laptop:${Deno.env.get("PATH")}`;
    return { ...line, environment: { ...line.environment, PATH, CI: "1", ...variables } };
  }

  /** The variables with which `gcheck` shares connections on a terminal. The sockets are in the folder. */
  get sharing(): Record<string, string> {
    return { CI: "", HOME: this.folder, XDG_RUNTIME_DIR: this.folder, SSH_AUTH_SOCK: "" };
  }

  /** The sockets of those connections. */
  listMasters(): string[] {
    const folder = `${this.folder}/gcheck-0`;
    Deno.mkdirSync(folder, { recursive: true, mode: 0o700 });
    return Array.from(Deno.readDirSync(folder), ({ name }) => `${folder}/${name}`);
  }

  /** Ends those connections. */
  async endMasters(): Promise<void> {
    for (const path of this.listMasters()) {
      await runCommand({ program: "ssh", args: ["-S", path, "-O", "exit", "any"] });
    }
  }

  /** The process ids of all runs of the laptop's `ssh`, the newest last. */
  listClients(): number[] {
    return Deno.readTextFileSync(`${this.folder}/pids`).trim().split("\n").map(Number);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.endMasters();
    await this.#sshd[Symbol.asyncDispose]();
  }
}
