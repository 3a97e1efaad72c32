/**
 * The everyday change, beside pyinfra: on three hosts, one after another, a file changes, its service restarts,
 * and a health check runs. The hosts are three daemons and three units in one container.
 * @module
 */
import { assertEquals } from "@std/assert";
import { SETTLE_MS } from "../../lib/checks/runner/change/units.ts";
import type { Container } from "../support/hosts/container.ts";
import { bootDockerHost, MISSING_FOR_DOCKER, writeFile } from "../support/hosts/docker_host.ts";
import { type CommandLine, eventually, mustRun, runCommand } from "../support/process.ts";
import { missingForSshd, SshServer } from "../support/ssh_server.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import type { Section } from "./figure.ts";
import { timeInTurn } from "./timing.ts";

const NAMES = ["n0", "n1", "n2"];
const UNIT = `[Unit]
StartLimitIntervalSec=0
[Service]
ExecStartPre=/bin/cp /srv/%i.conf /srv/%i.loaded
ExecStart=/bin/sleep infinity
`;

/** The section `change`. */
export function change(rounds: number): Section {
  return {
    name: "change",
    missing: async () => MISSING_FOR_DOCKER ?? missingForSshd() ?? await missingPyinfra(),
    measure: (tell) =>
      inTemporaryFolder(async (folder) => {
        await using host = await bootDockerHost();
        await using ssh = await SshServer.start(folder);
        await startHosts(host);
        const changeTo = async (text: string, work: (text: string) => Promise<unknown>) => {
          await work(text);
          assertEquals(await host.sh("cat /srv/*.loaded"), text.repeat(NAMES.length));
        };
        const deploy = (text: string) => host.sh(formatDeploy(text));
        const pyinfra = (text: string) => mustRun(preparePyinfra(host, ssh, text));
        await deploy("first");
        const time = (work: typeof deploy | typeof pyinfra) =>
          timeInTurn([(round) => changeTo(`${work.name}${round}`, work)], rounds);
        const [oursMs] = await time(deploy);
        await host.sh("systemctl stop 'member-*'");
        const [theirsMs] = await time(pyinfra);
        const floor = { what: "pyinfra", value: theirsMs! };
        tell({ what: "deploy -stage-delay 0s", value: oursMs!, unit: "ms", floor });
        const value = oursMs! - NAMES.length * SETTLE_MS;
        tell({ what: "the same without the waits for a crash", value, unit: "ms", floor });
      }),
  };
}

async function missingPyinfra(): Promise<string | undefined> {
  const { code } = await runCommand({ program: "sh", args: ["-c", "command -v pyinfra"] });
  return code === 0 ? undefined : "pyinfra";
}

async function startHosts(host: Container): Promise<void> {
  await host.sh(`systemctl stop docker.socket docker containerd; rm /usr/bin/docker
    ${writeFile("/etc/systemd/system/shop@.service", UNIT)}systemctl daemon-reload`);
  for (const [index, name] of NAMES.entries()) {
    const more = index === 0 ? "" : "-peers 127.0.0.10:3505 -no-cli";
    await host.sh(`${writeFile(`/srv/${name}.conf`, "")}systemctl start shop@${name}
      systemd-run --quiet --unit member-${name} gossipcheckd -insecure -name ${name} \\
        -bind 127.0.0.1${index}:3505 -state-dir /var/lib/${name} ${more}`);
  }
  const script = `[ "$(gcheck list-members | grep -c ' alive ')" = ${NAMES.length} ]`;
  await eventually(() => host.sh(script), { timeoutMs: 120_000, intervalMs: 1_000 });
}

function formatDeploy(content: string): string {
  const path = "/srv/{{node.name}}";
  const role = {
    conf: { type: "file_equals", path: `${path}.conf`, content, mode: "0644", repair: true },
    runs: { type: "service", name: "shop@{{node.name}}", repair: true, restart_after: "conf" },
    answers: {
      ...{ type: "file_contains", path: `${path}.loaded`, check: "bad", absent: true },
      depends_on: "runs",
    },
  };
  return `${writeFile("/root/shop.json", JSON.stringify(role))}
    gcheck deploy /root/shop.json -nodes '*' -yes -stage-delay 0s`;
}

/** Writes the inventory and the deploy. The logins are on this machine, and reach into the container. */
function preparePyinfra({ pid }: Container, ssh: SshServer, text: string): CommandLine {
  const login = {
    ...{ ssh_hostname: "127.0.0.1", ssh_port: ssh.port, ssh_key: `${ssh.folder}/id` },
    ...{ ssh_strict_host_key_checking: "no", ssh_known_hosts_file: "/dev/null" },
  };
  const hosts = NAMES.map((name) => `("${name}", ${JSON.stringify(login)})`);
  ssh.write("inventory.py", `web = [${hosts.join()}]\n`);
  ssh.write(
    "deploy.py",
    `import io
from pyinfra import host
from pyinfra.operations import files, server
path = f"/proc/${pid}/root/srv/{host.name}"
conf = files.put(io.StringIO("${text}"), f"{path}.conf", mode="644")
server.shell(f"nsenter -t ${pid} -a systemctl restart shop@{host.name}", _if=conf.did_change)
server.shell(f"! grep bad {path}.loaded")
`,
  );
  const args = ["-y", "--serial", "inventory.py", "deploy.py"];
  return { program: "pyinfra", args, directory: ssh.folder, environment: { HOME: ssh.folder } };
}
