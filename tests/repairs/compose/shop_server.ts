/**
 * The server of the guide to Compose of 0.14.0, whose project has its own proxy. It has a real Caddy and a private
 * registry. Images of busybox stand in for the database and the application.
 * @module
 */
import type { Container } from "../../support/hosts/container.ts";
import { stepsOf } from "../../support/hosts/document.ts";
import {
  bootDockerHost,
  makeImage,
  publishImage,
  REGISTRY,
  startMembers,
  startRegistry,
  writeFile,
} from "../../support/hosts/docker_host.ts";
import { type CommandResult, runCommand } from "../../support/process.ts";
import { PROJECT } from "../../support/programs.ts";
import { sourcesOf } from "../../upgrade/programs.ts";

const CADDY = (await runCommand({ program: "sh", args: ["-c", "command -v caddy"] })).stdout.trim();

/** What is missing for such a server; `undefined` if nothing is. */
export const MISSING_FOR_SHOP = CADDY ? undefined : "caddy";
/** The password of the database, and that of the registry. */
export const PASSWORD = "a$b#c d\"e\\f'g`h";

/** The steps of the guide, with the registry of this server. */
export const GUIDE = stepsOf(
  Deno.readTextFileSync(`${(await sourcesOf("0.14.0")).directory}/docs/guide/compose.md`)
    .replaceAll("registry.example.com", REGISTRY),
);

/** This Caddy signs with a CA of its own, which the host trusts. */
const MAKE_PROXY = `
  root=/var/tmp/proxy
  for path in ${CADDY} $(ldd ${CADDY} | grep -o '/[^ ]*'); do install -D $path $root$path; done
  install -D /bin/busybox $root/bin/sh; ln -s sh $root/bin/cat
  ${writeFile("/var/tmp/proxy/options", "{\nlocal_certs\nskip_install_trust\n}\n")}
  { cat $root/options; echo shop.example.com; } >$root/Caddyfile
  XDG_DATA_HOME=$root/data ${CADDY} validate --config $root/Caddyfile >&2
  install -d /etc/ssl/certs
  cat $root/data/caddy/pki/authorities/local/root.crt >>/etc/ssl/certs/ca-certificates.crt
  tar c -C $root . | docker import -c 'ENV XDG_DATA_HOME=/data' -c 'CMD ["/bin/sh", "-c", \\
    "cat /options /etc/caddy/Caddyfile >/Caddyfile; exec ${CADDY} run --config /Caddyfile"]' - caddy:2.10
  echo '127.0.0.1 shop.example.com' >>/etc/hosts`;

/** Boots the server. `/site` has the example roles, and the files of the secrets. */
export async function bootShopServer(): Promise<Container> {
  await using starting = new AsyncDisposableStack();
  const host = starting.use(await bootDockerHost([CADDY]));
  await host.sh(`${makeImage("base:1")}
    echo '#!/bin/sh' | install /dev/stdin /var/tmp/image/bin/pg_isready
    ${makeImage("postgres:17.6")}
    ${MAKE_PROXY}
    ${writeFile("/site/db.txt", PASSWORD)}
    cd /site; cp db.txt registry.txt; cp -r ${PROJECT}examples/roles .; gcheck keygen -out /key
    python3 -Wignore -c 'import ctypes, sys; crypt = ctypes.CDLL("libcrypt.so.1").crypt
crypt.restype = ctypes.c_char_p
print("shop:" + crypt(sys.stdin.buffer.read(), b"$2b$04$" + 22 * b".").decode())' <db.txt >/etc/registry.users`);
  await startRegistry(host, "/etc/registry.users");
  await startMembers([host], "-keyring-file /key -tags role=web");
  starting.move();
  return host;
}

/**
 * Pushes a release. It runs the shell code `before`, and listens two seconds later. `/cgi-bin/slow` takes two
 * seconds, and is still answered after SIGTERM.
 */
export async function pushRelease(host: Container, tag, { before = "", migration = "" } = {}) {
  const serve = `${before}
    sleep 2; httpd -f -p 8000 -h /www & server=$!
    trap 'kill $server; while pidof httpd sleep >/dev/null; do usleep 100000; done; exit 0' TERM
    echo listening; wait; exit`;
  await host.sh(`export DOCKER_CONFIG=/var/tmp/ci; cd /var/tmp/image
    docker login -u shop --password-stdin ${REGISTRY} </site/registry.txt
    ${writeFile("bin/migrate", `#!/bin/sh\n${migration}`)}
    ${writeFile("www/cgi-bin/slow", "#!/bin/sh\nsleep 2; printf 'Status: 200\\r\\n\\r\\nslow'")}
    chmod +x bin/migrate www/cgi-bin/slow
    ${publishImage(`${REGISTRY}/shop:${tag}`, { page: `shop ${tag}`, before: serve })}`);
}

/** Runs a script in `/site`, which may fail and take minutes. Its `stdout` has its errors too. */
export function typeCommand(host: Container, script: string): Promise<CommandResult> {
  const args = ["-c", `exec 2>&1; cd /site; curl() { command curl -sS "$@"; }\n${script}`];
  return runCommand(host.inside({ program: "/bin/sh", args }), { timeoutMs: 600_000 });
}

/** Writes the files that the guide shows. */
export async function writeGuideFiles(host: Container): Promise<void> {
  const files = GUIDE.filter(({ type }) => type === "file");
  await host.sh(files.map(({ name, content }) => writeFile(`/site/${name}`, content)).join(""));
}
