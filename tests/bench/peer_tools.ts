/**
 * Starts the tools that the section `peers` compares with, each in its fastest ordinary setup.
 * @module
 */
import { join } from "@std/path";
import { type CommandLine, mustRun, TestProcess } from "../support/process.ts";

/** The issuing host, and the others, which share one network namespace. */
export interface Site {
  /** Their names, that of the issuing host first. */
  readonly hosts: readonly string[];
  /** For keys, settings and state; also the home of the clients and of SSH sessions. */
  readonly folder: string;
  /** Returns the command line that runs `line` on the issuing host. */
  readonly inside: (line: CommandLine) => CommandLine;
  /** The other hosts: their address, and how to run a command there. */
  readonly far: Pick<Site, "inside"> & { readonly address: string };
}

/** Starts an sshd on the issuing host, and one for all others. They end with the namespaces. */
export async function startSshd({ hosts, folder, inside, far }: Site): Promise<TestProcess[]> {
  const names = `Host ${hosts[0]}\nHostName 127.0.0.1\nHost *\nHostName ${far.address}\n`;
  Deno.writeTextFileSync(join(folder, "ssh_config"), names);
  for (const key of ["host_key", "user_key"]) {
    const args = ["-q", "-t", "ed25519", "-N", "", "-f", join(folder, key)];
    await mustRun({ program: "ssh-keygen", args });
  }
  const settings = [
    `HostKey=${join(folder, "host_key")}`,
    `AuthorizedKeysFile=${join(folder, "user_key.pub")}`,
    "StrictModes=no",
    "PidFile=none",
    "MaxStartups=1000",
    // The shell of a session then reads no start-up file of root.
    `SetEnv=HOME=${folder}`,
  ].flatMap((setting) => ["-o", setting]);
  // sshd needs /run/sshd. The mount is private to the command.
  const script = 'mount -t tmpfs none /run && mkdir /run/sshd && exec "$(command -v sshd)" "$@"';
  const args = ["-c", script, "sh", "-D", "-e", "-f", "/dev/null", ...settings];
  return [inside, far.inside].map((on) => new TestProcess(on({ program: "sh", args })));
}

function sshFlags({ folder }: Site, { keepsOpen }: { keepsOpen: boolean }): string {
  const settings = [
    `IdentityFile=${join(folder, "user_key")}`,
    `UserKnownHostsFile=${join(folder, "known_hosts")}`,
    "StrictHostKeyChecking=accept-new",
    "LogLevel=error",
    ...(keepsOpen ? ["ControlMaster=auto", "ControlPersist=600", `ControlPath=${folder}/%n`] : []),
  ];
  return [`-F ${join(folder, "ssh_config")}`, ...settings.map((setting) => `-o ${setting}`)].join(
    " ",
  );
}

/** Runs `command` on all hosts at once with pdsh; `keepsOpen`: over connections that stay open. */
export function pdsh(site: Site, command: string, options: { keepsOpen: boolean }): CommandLine {
  return {
    program: "pdsh",
    args: ["-R", "ssh", "-f", `${site.hosts.length}`, "-w", site.hosts.join(","), command],
    environment: { PDSH_SSH_ARGS_APPEND: sshFlags(site, options) },
  };
}

/** Runs `command` on all hosts at once with Ansible: open connections, pipelining, no discovery. */
export function ansible(site: Site, command: string): CommandLine {
  return ansibleTool(site, "ansible", ["all", "-m", "shell", "-a", command]);
}

/** Runs a program of Ansible with the settings of `ansible`. */
export function ansibleTool(site: Site, program: string, args: readonly string[]): CommandLine {
  return {
    program,
    args: ["-i", `${site.hosts.join(",")},`, "-f", `${site.hosts.length}`, ...args],
    environment: {
      HOME: site.folder,
      LC_ALL: "C.UTF-8",
      ANSIBLE_PIPELINING: "1",
      ANSIBLE_PYTHON_INTERPRETER: "/usr/bin/python3",
      ANSIBLE_REMOTE_TMP: join(site.folder, "ansible"),
      ANSIBLE_SSH_ARGS: sshFlags(site, { keepsOpen: true }),
    },
  };
}

/** Starts a Salt master, and a minion for each host, all in the namespace of the issuing host. Their children end with it. */
export function startSalt({ hosts, folder, inside }: Site): { minionPids: readonly number[] } {
  const start = (kind: string, name: string, settings: object) => {
    const root = join(folder, name);
    Deno.mkdirSync(root);
    Deno.writeTextFileSync(join(root, kind), JSON.stringify({ root_dir: root, ...settings }));
    return new TestProcess(inside({ program: `salt-${kind}`, args: ["-c", root] })).pid;
  };
  start("master", "master", { interface: "127.0.0.1", auto_accept: true, ...FEW_GRAINS });
  const settings = { master: "127.0.0.1", acceptance_wait_time: 2, ...FEW_GRAINS };
  // With a longer name of its folder, the path of a minion's socket would exceed Linux's limit.
  return { minionPids: hosts.map((id, at) => start("minion", `m${at}`, { id, ...settings })) };
}

/** Leaves out the facts that Salt would ask the network for. */
const FEW_GRAINS = { enable_fqdns_grains: false, metadata_server_grains: false };

/** Runs `command` on all minions of `startSalt`. */
export function salt({ folder }: Site, command: string): CommandLine {
  return {
    program: "salt",
    args: ["-c", join(folder, "master"), "-t", "20", "*", "cmd.run", command],
  };
}
