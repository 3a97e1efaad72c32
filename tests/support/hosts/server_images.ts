/**
 * Images with a real Caddy, PostgreSQL and MariaDB, for Docker hosts that reach no public registry. They read the
 * same variables as the official images. One CA signs the certificates of all sites and of the registry.
 * @module
 */
import { eventually, runCommand } from "../process.ts";
import type { Container } from "./container.ts";
import { cachedRoot } from "./debian_root.ts";
import { extendDockerRoot, quoteWord, writeFile } from "./docker_host.ts";

const found = await runCommand({ program: "sh", args: ["-c", "command -v micromamba"] });

/** What is missing to build the images; `undefined` if nothing is. */
export const MISSING_FOR_IMAGES: string | undefined = found.code === 0 ? undefined : "micromamba";

/** `pack NAME PATH...` writes a root with busybox, these paths and their libraries to `/images/NAME.tar`. */
const PACK = String.raw`set -eu
pack() {
  root=/packed/$1 archive=/images/$1.tar; shift
  mkdir -p $root/usr/bin $root/usr/lib $root/usr/lib64 $root/etc; mkdir -m 1777 $root/tmp
  ln -s usr/bin usr/lib usr/lib64 $root
  cp /etc/passwd /etc/group $root/etc; cp /bin/busybox $root/bin
  chroot $root /bin/busybox --install -s /bin
  for library in $(find "$@" -type f \( -executable -o -name '*.so' \) -exec ldd {} + 2>/dev/null |
    grep '^[[:space:]]' | grep -o '/[^ ]*' | sort -u); do install -D $library $root$library; done
  cp /lib64/ld-linux* $root/lib64
  cp -a --parents "$@" $root
  tar cf $archive -C $root .
}
mkdir /images; cd /images
new_key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650'
openssl req -x509 $new_key -subj /CN=tests -keyout root.key -out root.crt
openssl req -x509 $new_key -subj /CN=registry -keyout registry.key -out registry.crt -CA root.crt -CAkey root.key \
  -addext subjectAltName=DNS:registry.example.com -addext basicConstraints=CA:FALSE
install -D -t /data/caddy/pki/authorities/local root.crt root.key
pack caddy /usr/bin/caddy /data
rm -rf /usr/lib/postgresql/17/lib/bitcode /usr/lib/postgresql/17/lib/llvmjit*
pack postgres /usr/lib/postgresql /usr/share/postgresql /usr/share/zoneinfo
pack psql /usr/lib/postgresql/17/bin/psql
pack mariadb /usr/sbin/mariadbd /usr/share/mariadb /usr/bin/mariadb /usr/bin/mariadb-dump \
  /usr/bin/mariadb-install-db /usr/bin/my_print_defaults /usr/bin/resolveip`;

/** The folder with the archives of the images, `root.crt`, `registry.crt` and `registry.key`. */
export async function imageFolder(): Promise<string> {
  const root = await cachedRoot(
    "images",
    `${await extendDockerRoot("postgresql-17 mariadb-server openssl")}
    micromamba create -qy -r "$1/mamba" -p "$1/conda" --override-channels -c conda-forge caddy=2.11
    cp "$1/conda/bin/caddy" "$1/usr/bin"
    chroot "$1" sh -c ${quoteWord(PACK)}
    umount "$1/proc"
    find "$1" -mindepth 1 -maxdepth 1 ! -name images -exec rm -rf --one-file-system {} +`,
  );
  return `${root}/images`;
}

/** The folder of PostgreSQL's programs in the images. */
export const POSTGRES_PATH = "ENV PATH=/usr/lib/postgresql/17/bin:/usr/sbin:/bin";

const START_POSTGRES = String.raw`set -e
export PGDATA=/var/lib/postgresql/data user=${"${POSTGRES_USER:-postgres}"}
install -d -o postgres -m 700 $PGDATA; install -d -o postgres /var/run/postgresql
as_postgres='start-stop-daemon -S -c postgres -p /none -x'
if [ ! -e $PGDATA/PG_VERSION ]; then
  printf '%s\n' "$POSTGRES_PASSWORD" >/tmp/password
  $as_postgres initdb -- --no-sync --auth=trust --encoding=UTF8 --username=$user --pwfile=/tmp/password
  echo 'host all all all scram-sha-256' >>$PGDATA/pg_hba.conf
  echo "CREATE DATABASE ${"${POSTGRES_DB:-$user}"}" | $as_postgres postgres -- --single postgres
fi
exec $as_postgres postgres -- -h '*' -c shared_buffers=16MB`;

const START_MARIADB = String.raw`set -e
mkdir -p /run/mysqld
options='--user=root --datadir=/var/lib/mysql --innodb-log-file-size=8M --innodb-use-native-aio=0'
[ -d /var/lib/mysql/mysql ] || mariadb-install-db $options --force --skip-test-db
echo "ALTER USER root@localhost IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';
  CREATE DATABASE IF NOT EXISTS $MARIADB_DATABASE;" >/tmp/start.sql
exec mariadbd $options --init-file=/tmp/start.sql`;

/** By the name of an image: its archive, and the instructions of its Dockerfile. */
const IMAGES = {
  "caddy:2.11": ["caddy", [
    "ENV XDG_DATA_HOME=/data XDG_CONFIG_HOME=/config",
    'CMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile"]',
  ]],
  "postgres:17.6": ["postgres", [
    ...[POSTGRES_PATH, "STOPSIGNAL SIGINT", "VOLUME /var/lib/postgresql/data"],
    `CMD ${JSON.stringify(["sh", "-c", START_POSTGRES])}`,
  ]],
  "mariadb:11.8": ["mariadb", [`CMD ${JSON.stringify(["sh", "-c", START_MARIADB])}`]],
} as const;

/** Shell commands that give a host these images. It must be able to read the `folder`. */
export function importImages(folder: string, names: readonly (keyof typeof IMAGES)[]): string {
  return names.map((name) => {
    const [archive, instructions] = IMAGES[name];
    const changes = instructions.map((it) => `-c ${quoteWord(it)}`).join(" ");
    return `docker import ${changes} ${folder}/${archive}.tar ${name} >/dev/null\n`;
  }).join("");
}

/** Shell commands that make a host trust the CA. Docker reads that at its start. */
export function trustImageCa(folder: string): string {
  return `mkdir -p /etc/ssl/certs; cat ${folder}/root.crt >>/etc/ssl/certs/ca-certificates.crt\n`;
}

/** The address of `startPrivateRegistry`. Its name must be in the `/etc/hosts` of each host. */
export const PRIVATE_REGISTRY = "registry.example.com:5000";

/** Gives a page the address of the registry, and for its sites hostnames for which Caddy uses its own CA. */
export function withTestHosts(page: string): string {
  return page.replaceAll(/\b(shop|blog|staging)\.example\.com/g, "$1.example.internal")
    .replaceAll(/registry\.example\.com(?=[,/])/g, PRIVATE_REGISTRY)
    .replaceAll(/(host|registry): (registry\.example\.com:5000)/g, '$1: "$2"')
    .replace("logged in to registry.example.com", `logged in to ${PRIVATE_REGISTRY}`);
}

/** The password of the user `shop` of the registry. It needs quoting in every format. */
export const PASSWORD = "a$b#c d\"e\\f'g`h";

/** Starts a registry with TLS and a password on a host, which logs in to it for `pushRelease`. */
export async function startPrivateRegistry(host: Container, folder: string): Promise<void> {
  const config = {
    version: "0.1",
    storage: { filesystem: { rootdirectory: "/var/tmp/registry" } },
    auth: { htpasswd: { realm: "test", path: "/etc/registry.users" } },
    http: {
      addr: ":5000",
      tls: { certificate: `${folder}/registry.crt`, key: `${folder}/registry.key` },
    },
  };
  await host.sh(`${writeFile("/etc/registry.yml", JSON.stringify(config))}
    printf %s ${
      quoteWord(PASSWORD)
    } | python3 -Wignore -c 'import ctypes, sys; crypt = ctypes.CDLL("libcrypt.so.1").crypt
crypt.restype = ctypes.c_char_p
print("shop:" + crypt(sys.stdin.buffer.read(), b"$2b$04$" + 22 * b".").decode())' >/etc/registry.users
    systemd-run --quiet --unit registry docker-registry serve /etc/registry.yml`);
  const login = `printf %s ${quoteWord(PASSWORD)} |
    docker --config /var/tmp/ci login -u shop --password-stdin ${PRIVATE_REGISTRY}`;
  await eventually(() => host.sh(login), { timeoutMs: 60_000, intervalMs: 1_000 });
}
