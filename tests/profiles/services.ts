/**
 * Trials of the roles that serve clients. `isInUse` first sets the service up by hand.
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { askFromOutside, install, NETWORKS } from "../roles/profiles.ts";
import { assertPasses, assertRefuses, run, save, SECRETS } from "../roles/role_runs.ts";
import type { Container } from "../support/hosts/container.ts";
import { serve } from "../support/hosts/service_hosts.ts";

/** The value of the secret `odd`. */
export const ODD = 'it\'s `a` \\n "$word"\n\t/ 5% # é\\';

/** The arguments of a web server that serves the variable KEY, after a delay. */
const serveKey = (port: number, seconds: number) => [
  ...["sh", "-c"],
  `printf %s "$KEY" >index.html; sleep ${seconds}; exec busybox httpd -f -p ${port}`,
];

async function assertAnswers(host: Container, command: string, answer: string): Promise<void> {
  assertEquals(await askFromOutside(host, command), [answer, answer]);
}

/** A program that gets a secret. As a replacement, it starts too slowly for the default start time. */
export async function tryProgram(host: Container, isInUse: boolean): Promise<void> {
  const sha256 = await host.sh(`printf '#!/bin/sh\\nexec "$@"\\n' | install -D /dev/stdin /www/app
    cd /www; tar czf app.tgz app; sha256sum app.tgz | cut -c -64`);
  await serve(host, "/www");
  if (isInUse) await startByHand(host, "app", 9000);
  await assertPasses(host, "program", {
    ...{ name: "app", url: "http://127.0.0.1:8000/app.tgz", sha256, ports: [9000] },
    ...{ arguments: serveKey(9000, isInUse ? 25 : 0), start_time: "1m" },
    variables: { KEY: "{{secrets.odd}}" },
  });
  await assertAnswers(host, 'curl -fsS "$host:9000"', ODD);
}

async function startByHand(host: Container, name: string, port: number): Promise<void> {
  await host.sh(
    `printf '[Service]\\nExecStart=busybox httpd -f -p ${port}\\n' >/etc/systemd/system/${name}.service
    systemctl start ${name}`,
  );
}

/** A reverse proxy for the program of `tryProgram`. */
export async function tryNginx(host: Container, isInUse: boolean): Promise<void> {
  await host.sh(
    `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop \\
    -keyout ${SECRETS}/shop -out /shop.crt -addext subjectAltName=DNS:shop.test \\
    -addext basicConstraints=CA:FALSE`,
  );
  if (isInUse) {
    await host.sh(`${install("nginx")}
      echo 'server { listen 80; listen [::]:80; server_name old.test; return 200 old; }' >/etc/nginx/conf.d/old.conf
      systemctl restart nginx`);
  }
  const site = {
    ...{ name: "shop", domain: "shop.test", proxy: "http://127.0.0.1:9000", ipv6: true },
    ...{ certificate: "/shop.crt", ca_file: "/shop.crt", key: "{{secrets.shop}}" },
    max_body: "2m",
  };
  const curl = 'curl -fsSL --cacert /shop.crt --connect-to "::$host:"';
  await assertPasses(host, "nginx", site);
  if (isInUse) {
    await assertAnswers(host, `${curl} old.test`, "old");
    const { printed } = await run(host, "nginx", [{ ...site, proxy: "http://127.0.0.1:9" }]);
    assertMatch(printed, /was undone.*502/);
  } else await assertRefuses(host, "nginx", site, [{ proxy: `${site.proxy};\nreturn 200 "a"` }]);
  await assertAnswers(host, `${curl} shop.test`, ODD);
  const large = `${curl} -H 'Content-Length: 2000000' https://shop.test/.alive`;
  await assertAnswers(host, large, "shop");
}

/** A container that gets a secret. It needs `INSTALL_PODMAN`. */
export async function tryContainer(host: Container, isInUse: boolean): Promise<void> {
  await host.sh(`install -D /bin/busybox /image/bin/busybox
    tar c -C /image . | podman import -q - localhost/web:1`);
  if (isInUse) await startByHand(host, "web", 9001);
  await assertPasses(host, "container", {
    ...{ name: "web", image: "localhost/web:1", health: ["http://127.0.0.1:9001/"] },
    options: ["--network=host", "--cgroups=disabled", "--stop-signal=KILL"],
    arguments: ["/bin/busybox", ...serveKey(9001, 0)],
    variables: { KEY: "{{secrets.odd}}" },
  });
  await assertAnswers(host, 'curl -fsS "$host:9001"', ODD);
  const visible = "{ systemctl cat web; systemctl show web; ps axww; cat /etc/containers/*.env; }";
  await host.sh(`! runuser -u nobody -- sh -c '${visible}' | grep '5[%] #'`);
}

/** A checkout, which may replace a clone. */
export async function tryGit(host: Container, isInUse: boolean): Promise<void> {
  await host.sh(`git init -q /origin; cd /origin
    commit() { echo $1 >file; git add file; git -c user.name=a -c user.email=a@b commit -qm $1; }
    commit one; ${isInUse ? "git clone -q . /srv/app;" : ""} commit two; git tag v2`);
  await assertPasses(host, "git", { path: "/srv/app", url: "/origin", revision: "v2" });
  assertEquals(await host.sh("cat /srv/app/file"), "two");
}

/** A database for the client. Wrong parameters must not restart a server that is in use. */
export async function tryPostgresql(host: Container, isInUse: boolean): Promise<void> {
  // The imitation of Ubuntu has Debian's packages, so the role's default version is not among them.
  const isImitation = !(await host.sh("cat /etc/os-release")).includes("bookworm");
  const version = isImitation && { postgresql_version: 15 };
  const local = { name: "shop", password: "{{secrets.odd}}", ...version };
  const shop = {
    ...local,
    clients: NETWORKS,
    postgresql_listen: "*",
    postgresql_connections: 200,
    postgresql_tune_memory: true,
  };
  if (isInUse) {
    await host.sh(`${install("postgresql")}
      pg_conftool set listen_addresses '*'
      printf '%s\\n' 'max_connections = 200' 'shared_buffers = 64MB' >>/etc/postgresql/15/main/postgresql.conf
      printf 'host all all %s reject\\n' 0.0.0.0/0 ::/0 >>/etc/postgresql/15/main/pg_hba.conf
      runuser -u postgres createdb shop
      systemctl restart postgresql@15-main`);
    const readPid = () => host.sh("systemctl show -P MainPID postgresql@15-main");
    const pid = await readPid();
    assertMatch((await run(host, "postgresql", [local])).printed, /set postgresql_listen/);
    const other = await run(host, "postgresql", [{ ...shop, postgresql_connections: 300 }]);
    assertMatch(other.printed, /max_connections is overridden in/);
    assertEquals(await readPid(), pid);
    const remedy = "ALTER DATABASE shop OWNER TO shop";
    assertMatch((await run(host, "postgresql", [shop])).printed, new RegExp(remedy));
    await host.sh(`cd /; runuser -u postgres -- psql -c '${remedy}'`);
  }
  await assertPasses(host, "postgresql", shop);
  if (!isInUse) {
    await assertPasses(host, "postgresql", { ...shop, name: `a'b"/c=d`, clients: [] });
    await assertRefuses(host, "postgresql", shop, [
      { postgresql_listen: "*'\nfsync = 'off" },
      { postgresql_listen: "localhost, 192.0.2.111" },
      { postgresql_listen: ["localhost", "192.0.2.1"] },
      { clients: ["0.0.0.0/0 trust #"] },
    ]);
    await host.sh("! grep 'trust #' /etc/postgresql/15/main/pg_hba.conf");
  }
  const psql = `env PGPASSWORD="$(cat ${SECRETS}/odd)" psql -XAtw -h $address -U shop`;
  await assertAnswers(host, `${psql} -c 'SELECT current_user'`, "shop");
}

/** A database for the client, with SQL syntax in its parameters. */
export async function tryMariadb(host: Container, isInUse: boolean): Promise<void> {
  const name = "a'b\"`/c_d";
  const local = { name, password: "{{secrets.odd}}" };
  if (isInUse) {
    await host.sh(`${install("mariadb-server")}
      sed -i 's/^bind-address.*/bind-address = */' /etc/mysql/mariadb.conf.d/50-server.cnf
      systemctl restart mariadb`);
    assertMatch((await run(host, "mariadb", [local])).printed, /set mariadb_listen/);
  }
  const shop = { ...local, clients: ["192.0.2.%", "2001:db8:2::%", "a'\"b"], mariadb_listen: "*" };
  await assertPasses(host, "mariadb", shop);
  await assertRefuses(host, "mariadb", shop, [{ mariadb_listen: "*\nskip-grant-tables" }]);
  await save(host, "/name", name);
  const mariadb = `env MYSQL_PWD="$(cat ${SECRETS}/odd)" mariadb -NB -h $address -u "$(cat /name)"`;
  await assertAnswers(host, `${mariadb} -e 'SELECT DATABASE()' "$(cat /name)"`, name);
  assertMatch(await host.sh("mariadb -NBre 'SELECT db FROM mysql.db'"), /c\\_d/);
}
