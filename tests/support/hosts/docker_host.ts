/**
 * Booted containers of Debian 13 with a real systemd, Docker and Compose. They reach no public
 * registry, so their images are made from busybox.
 * @module
 */
import { type CommandResult, eventually } from "../process.ts";
import { commandOf } from "../programs.ts";
import { Container, missingForContainer } from "./container.ts";
import { cachedRoot } from "./debian_root.ts";
import { connect, type Hosts } from "./service_hosts.ts";

const PACKAGES = [
  ...["systemd", "systemd-sysv", "dbus", "procps", "iproute2", "iptables", "nftables", "curl"],
  ...["docker.io", "docker-cli", "docker-compose", "docker-registry", "busybox-static"],
  ...["git", "python3-venv"], // other ways to install a release
];

const BUILD = `
set -eu
debootstrap --variant=minbase trixie "$1"
mount -t proc proc "$1/proc"
printf '%s\\n' force-unsafe-io 'path-exclude=/usr/share/doc/*' 'path-exclude=/usr/share/locale/*' \\
  >"$1/etc/dpkg/dpkg.cfg.d/tests"
printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d"
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
unset TMPDIR
chroot "$1" sh -euc '
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends ${PACKAGES.join(" ")}
  systemctl disable docker-registry
  apt-get clean
  rm -rf /var/lib/apt/lists/* /etc/apt/sources.list /usr/sbin/policy-rc.d
'`;

/** The path of a root in which Docker starts at the boot. The first call takes some minutes. */
export function dockerRoot(): Promise<string> {
  return cachedRoot("docker", BUILD);
}

/** A script that copies the root of a Docker host to `$1`, and installs packages there. */
export async function extendDockerRoot(packages: string): Promise<string> {
  return `set -eu
    cp -a '${await dockerRoot()}' "$1"
    mount -t proc proc "$1/proc"
    mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m 1 '/debian/$')
    echo "deb $mirror trixie main" >"$1/etc/apt/sources.list"
    printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d"
    DEBIAN_FRONTEND=noninteractive LC_ALL=C chroot "$1" sh -euc '
      apt-get update -qq
      apt-get install -y -qq --no-install-recommends ${packages}
      apt-get clean
      rm -rf /var/lib/apt/lists/* /etc/apt/sources.list /usr/sbin/policy-rc.d'
  `;
}

/** The path of the root of a Docker host with sshd, sudo and rclone. */
export async function dockerSshRoot(): Promise<string> {
  return cachedRoot("docker-ssh", await extendDockerRoot("openssh-server sudo rclone"));
}

/** What is missing to start a Docker host here; `undefined` if nothing is. */
export const MISSING_FOR_DOCKER: string | undefined = await missingForContainer();

/** Registers a test that needs Docker hosts, and perhaps `lacking`. */
export function dockerTest(
  name: string,
  test: (context: Deno.TestContext) => Promise<void>,
  lacking?: string,
): void {
  const missing = MISSING_FOR_DOCKER ?? lacking;
  const because = missing === undefined ? "" : ` (skipped: needs ${missing})`;
  Deno.test(name + because, { ignore: missing !== undefined }, test);
}

/** Quotes a word for the shell. */
export function quoteWord(word: string): string {
  return `'${word.replaceAll("'", `'\\''`)}'`;
}

/** Shell commands that write a file, and create its folder. */
export function writeFile(path: string, content: string): string {
  return `printf %s ${quoteWord(content)} | install -D -m 644 /dev/stdin ${quoteWord(path)}\n`;
}

/** Shell commands that put the programs under test into the PATH. */
function installPrograms(): string {
  return (["gcheck", "gossipcheckd"] as const).map((name) => {
    const { program, args, directory } = commandOf(name, []);
    const words = args.length === 0 ? [program] : [
      ...["env", "DENO_DIR=/var/cache/deno", program, "run", `--config=${directory}deno.json`],
      ...args.slice(1).map((arg) => /^[^/-].*\.[jt]s$/.test(arg) ? directory + arg : arg),
    ];
    const path = `/usr/local/bin/${name}`;
    // The executable goes by the name that it is called as.
    if (words.length === 1) return `ln -s ${quoteWord(program)} ${path}\n`;
    const script = `#!/bin/sh\nexec ${words.map(quoteWord).join(" ")} "$@"\n`;
    return `${writeFile(path, script)}chmod +x ${path}\n`;
  }).join("");
}

/** Boots a host whose Docker runs. `gcheck` and `gossipcheckd` are in its PATH. It can read `shared`. */
export async function bootDockerHost(shared: readonly string[] = []): Promise<Container> {
  await using starting = new AsyncDisposableStack();
  const host = starting.use(
    await Container.start({
      boot: true,
      docker: true,
      root: dockerRoot,
      shared: [commandOf("gossipcheckd", []).program, ...shared],
    }),
  );
  await host.sh(`${installPrograms()}systemctl start docker`);
  starting.move();
  return host;
}

/** Boots such hosts with these names, at 192.0.2.1, 192.0.2.2 and so on. */
export async function bootDockerHosts<const Names extends readonly string[]>(
  names: Names,
  shared: readonly string[] = [],
): Promise<Hosts<Names>> {
  await using starting = new AsyncDisposableStack();
  const all: Container[] = [];
  for (const name of names) {
    const host = starting.use(await bootDockerHost(shared));
    await host.sh(`echo ${name} >/etc/hostname; hostname ${name}`);
    all.push(host);
    await connect(all, host);
  }
  const started = starting.move();
  return { all: all as Hosts<Names>["all"], [Symbol.asyncDispose]: () => started.disposeAsync() };
}

/**
 * Starts a daemon as the unit `member` on each host, and waits until they are one cluster. The
 * hosts are those of `bootDockerHosts` in their order, or a single one.
 */
export async function startMembers(hosts: readonly Container[], flags = ""): Promise<void> {
  for (const [index, host] of hosts.entries()) {
    const address = hosts.length === 1 ? "127.0.0.1" : `192.0.2.${index + 1}`;
    const security = flags.includes("-keyring-file") ? "" : "-insecure";
    const peers = index === 0 ? "" : "-peers 192.0.2.1:3505";
    await host.sh(`systemd-run --quiet --unit member -p KillMode=mixed gossipcheckd ${security} \\
      -name "$(hostname)" -bind ${address}:3505 -state-dir /var/lib/member ${peers} ${flags}`);
  }
  for (const host of hosts) {
    const script = `[ "$(gcheck list-members | grep -c ' alive ')" = ${hosts.length} ]`;
    await eventually(() => host.sh(script), { timeoutMs: 120_000, intervalMs: 1000 });
  }
}

/** Runs a script of `sh`, which may fail. */
export function tryShell(host: Container, script: string): Promise<CommandResult> {
  return host.run({ program: "/bin/sh", args: ["-c", script] });
}

/** What an image of `makeImage` does. */
export interface ImageOptions {
  /** The page that it serves on port 80. Default: its name. */
  readonly page?: string;
  /** Shell code that runs before the server starts, such as `echo broken >&2; exit 3`. */
  readonly before?: string;
}

/** Shell commands that make an image with all programs of busybox. Its server ends well on SIGTERM. */
export function makeImage(name: string, { page = name, before = "" }: ImageOptions = {}): string {
  const start = `${before}\ntrap 'exit 0' TERM\nhttpd -f -p 80 -h /www &\nwait $!\n`;
  return `
    if [ ! -d /var/tmp/image ]; then
      install -D /bin/busybox /var/tmp/image/bin/busybox
      mkdir -m 1777 /var/tmp/image/tmp
      chroot /var/tmp/image /bin/busybox --install /bin
    fi
    ${writeFile("/var/tmp/image/www/index.html", `${page}\n`)}
    ${writeFile("/var/tmp/image/start", start)}
    tar c -C /var/tmp/image . |
      docker import -c 'CMD ["/bin/sh", "/start"]' - ${quoteWord(name)} >/dev/null
  `;
}

/** The address of the registry of `startRegistry`. */
export const REGISTRY = "127.0.0.1:5000";

/** Starts a registry on the loopback interface of a host, and waits until it answers. `users` is a htpasswd file. */
export async function startRegistry(host: Container, users?: string): Promise<void> {
  const storage = { filesystem: { rootdirectory: "/var/tmp/registry" } };
  const auth = users && { htpasswd: { realm: "test", path: users } };
  const config = JSON.stringify({ version: "0.1", storage, auth, http: { addr: REGISTRY } });
  await host.sh(`${writeFile("/etc/registry.yml", config)}
    systemctl is-active --quiet registry ||
      systemd-run --quiet --unit registry docker-registry serve /etc/registry.yml`);
  await eventually(() => host.sh(`curl -sS http://${REGISTRY}/v2/`), { timeoutMs: 60_000 });
}

/** Shell commands that make an image, whose name begins with `REGISTRY`, in that registry only. */
export function publishImage(name: string, options: ImageOptions = {}): string {
  return `
    before=$(docker images -q --no-trunc ${quoteWord(name)})
    ${makeImage(name, options)}
    docker push -q ${quoteWord(name)} >/dev/null
    docker rmi ${quoteWord(name)} >/dev/null
    [ -z "$before" ] || docker tag "$before" ${quoteWord(name)}
  `;
}
