/** The further roles of examples/roles, and the recipes of the manual, on bare hosts with the real programs. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import {
  assertPasses,
  assertSetsUp,
  ROLES,
  run,
  save,
  SECRETS,
  startMember,
} from "../roles/role_runs.ts";
import { furtherRolesRoot } from "../roles/roles_root.ts";
import { containerTest, succeeds } from "../support/hosts/container_checks.ts";
import { stepsOf } from "../support/hosts/document.ts";
import { WAIT } from "../support/hosts/service_hosts.ts";
import { eventually } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { addClient, ADDRESSES, install, INSTALL_PODMAN, PROFILES } from "../roles/profiles.ts";
import { assertOpen, trySshd } from "../roles/access.ts";

const BARE = { boot: true, root: furtherRolesRoot };
const RECIPES = stepsOf(Deno.readTextFileSync(`${PROJECT}docs/guide/recipes.md`));
const ODD = 'it\'s `a` \\ "$word"';

/** Copies a recipe and the roles to /recipe, and starts the daemon. Returns the path of the recipe. */
async function prepare(host, name) {
  await save(host, `/recipe/${name}`, RECIPES.find((step) => step.name === name).content);
  await host.sh(`cp -r ${ROLES} /recipe/roles`);
  await startMember(host);
  return `/recipe/${name}`;
}

containerTest(
  "the recipes for sshd and a firewall work while a socket listens for sshd",
  async (host) => {
    await host.sh(`${PROFILES.Ubuntu}\n${install("openssh-server")}; test ! -e /run/sshd`);
    await assertPasses(host, await prepare(host, "ssh.yaml"));
    const { content } = RECIPES.find(({ name }) => name === "firewall.yaml");
    await save(host, "/recipe/firewall.yaml", content);
    await assertPasses(host, "/recipe/firewall.yaml");
    await addClient(host);
    await assertOpen(host, "22 80", "22 80 5432");
  },
  BARE,
);

containerTest("sshd may listen only on some addresses", async (host) => {
  await startMember(host);
  await addClient(host);
  await host.sh(`${install("openssh-server")}
    printf 'ListenAddress %s\\n' ${
      ADDRESSES.join(" ")
    } >>/etc/ssh/sshd_config; systemctl restart ssh`);
  await trySshd(host, {});
}, BARE);

containerTest(
  "each migration runs once and in order, and one with an error changes nothing",
  async (host) => {
    await save(host, `${SECRETS}/shop`, ODD);
    const recipe = await prepare(host, "migrations.yaml");
    await assertPasses(host, "postgresql", { name: "shop", password: "{{secrets.shop}}" });
    const write = (name, sql) =>
      host.sh(`mkdir -p /recipe/migrations; echo "${sql}" >"/recipe/migrations/${name}"`);
    const query = (sql) => host.sh(`cd /; runuser -u postgres -- psql -XAtc "${sql}" shop`);
    await write("1 it's.sql", "CREATE TABLE orders (id int);");
    await write("2.sql", "INSERT INTO orders VALUES (1);");
    await assertPasses(host, recipe);
    await write("3.sql", "INSERT INTO orders VALUES (2); INSRET;");
    await write("4.sql", "INSERT INTO orders VALUES (3);");
    assertEquals((await run(host, recipe, [{}])).code, 1);
    assertEquals(await query("SELECT id FROM orders"), "1");
    await write("3.sql", "INSERT INTO orders VALUES (2);");
    await assertPasses(host, recipe);
    await host.sh("rm /recipe/migrations/4.sql");
    await assertPasses(host, recipe);
    assertEquals(await query("SELECT id FROM orders"), "1\n2\n3");
    assertEquals(
      await query("SELECT tableowner FROM pg_tables WHERE tablename = 'orders'"),
      "shop",
    );
  },
  BARE,
);

containerTest("MariaDB has a database whose logins follow the secret", async (host) => {
  await save(host, `${SECRETS}/shop`, ODD);
  await startMember(host);
  const shop = { name: "my_shop", password: "{{secrets.shop}}", clients: ["192.0.2.%"] };
  const parameters = { ...shop, mariadb_listen: "0.0.0.0" };
  const query = async (password) => {
    const args = ["-NB", "-h192.0.2.1", "-umy_shop", "-e", "SELECT CURRENT_USER()", "my_shop"];
    const environment = { MYSQL_PWD: password };
    return (await host.run({ program: "mariadb", args, environment })).stdout.trim();
  };
  await host.sh("ip address add 192.0.2.1/32 dev lo");
  await assertSetsUp(host, "mariadb", [parameters]);
  assertEquals(await query(ODD), "my_shop@192.0.2.%");

  await save(host, `${SECRETS}/shop`, "second");
  await assertPasses(host, "mariadb", parameters);
  assertEquals([await query(ODD), await query("second")], ["", "my_shop@192.0.2.%"]);

  const tooFew = await run(host, "mariadb", [{ ...parameters, mariadb_connections: 1 }]);
  assertEquals(tooFew.code, 1, tooFew.printed);
  assertEquals(await host.sh("mariadb -NBe 'SELECT @@max_connections'"), "150");
}, BARE);

containerTest("a checkout follows its revision, and loses edits", async (host) => {
  const second = await host.sh(`useradd -m app; git init -q /origin; cd /origin
    commit() { echo $1 >file; git add file; git -c user.name=a -c user.email=a@b commit -qm $1; }
    commit one; git tag v1; commit two; git rev-parse HEAD; chown -R app /origin`);
  await startMember(host);
  const checkout = { path: "/srv/app", url: "/origin", owner: "app" };
  const read = () => host.sh("cat /srv/app/file; stat -c %U /srv/app/file");
  await assertSetsUp(host, "git", [{ ...checkout, revision: "v1" }]);
  assertEquals(await read(), "one\napp");
  await assertPasses(host, "git", { ...checkout, revision: second });
  await host.sh("echo edited >/srv/app/file");
  await assertPasses(host, "git", { ...checkout, revision: second });
  assertEquals((await run(host, "git", [{ ...checkout, revision: "v9" }])).code, 1);
  assertEquals(await read(), "two\napp");
}, BARE);

containerTest(
  "a checkout follows moved tags, submodules, a new URL and a new owner",
  async (host) => {
    const git = (script) =>
      host.sh(
        `commit() { echo $1 >file; git add .; git commit -qm $1; git tag -f latest; }; ${script}`,
      );
    await git(`useradd -m app
    for each in user.name=a user.email=a@b protocol.file.allow=always 'safe.directory=*'; do
      git config --system "\${each%=*}" "\${each#*=}"
    done
    for name in inner lib app; do
      git init -q -b trunk /old/$name; cd /old/$name
      [ -z "$last" ] || git submodule -q add ../$last
      commit $name-1; last=$name
    done
    git branch fix`);
    await startMember(host);
    const checkout = { path: "/srv/app", url: "/old/app", revision: "latest", submodules: true };
    const assertHas = async (change, files) => {
      await assertPasses(host, "git", Object.assign(checkout, change));
      assertEquals(await host.sh("cd /srv/app; cat file lib/file lib/inner/file | xargs"), files);
    };
    await assertHas({}, "app-1 lib-1 inner-1");
    await git("cd /old/app; commit app-2; git branch -m fix fix/x; echo >/srv/app/lib/inner/file");
    await assertHas({}, "app-1 lib-1 inner-1");
    await git("cd /srv/app/lib; commit local");
    await assertHas({ follow_tag: true }, "app-2 lib-1 inner-1");
    await git(`cd /old/lib; commit lib-2; cd ../app; git -C lib pull -q; commit app-3
    mv /old "/it's \\"new\\""`);
    await assertHas({ follow_tag: false, url: `/it's "new"/app` }, "app-3 lib-2 inner-1");
    await host.sh("install -o nobody /dev/null /srv/app/upload; echo >/srv/app/file");
    await assertHas({ owner: "app" }, "app-3 lib-2 inner-1");
    assertEquals(await host.sh("find /srv/app ! -user app"), "/srv/app/upload");
  },
  BARE,
);

containerTest("a container runs its image, and a broken image is rolled back", async (host) => {
  await host.sh(`${INSTALL_PODMAN}
    for version in 1 2 3; do
      install -D /bin/busybox /image/busybox; mkdir -p /image/www; rm -f /image/www/*
      [ $version = 3 ] || echo version $version >/image/www/index.html
      tar c -C /image . | podman import -q - localhost/web:$version
    done`);
  await startMember(host);
  const version = (number) => ({
    name: "web",
    image: `localhost/web:${number}`,
    options: ["--network=host", "--cgroups=disabled", "--stop-signal=KILL"],
    arguments: ["/busybox", "httpd", "-f", "-p", 8080, "-h", "/www"],
    health: ["http://127.0.0.1:8080/"],
  });
  for (const [number, status, page] of [[1, 0, 1], [2, 0, 2], [3, 1, 2], [4, 1, 2]]) {
    const { code, printed } = await run(host, "container", [version(number)]);
    assertEquals(code, status, printed);
    assertEquals(await host.sh("curl -fsS 127.0.0.1:8080"), `version ${page}`);
  }
}, BARE);

containerTest(
  "two logins share a database, and one changes while the other works",
  async (host) => {
    for (const name of ["owner", "a", "b"]) await save(host, `${SECRETS}/db_${name}`, name);
    const recipe = await prepare(host, "database.yaml");
    const psql = (name, password, sql) =>
      `PGPASSWORD=${password} psql -Xw -h 127.0.0.1 -U shop_${name} -c '${sql}' shop`;
    await assertPasses(host, recipe);
    await host.sh(psql("a", "a", "CREATE TABLE orders (id int)"));
    await save(host, `${SECRETS}/db_b`, "new");
    assertEquals((await assertPasses(host, recipe)).repaired, ["shop_b can log in"]);
    const works = (...login) => succeeds(host, psql(...login, "INSERT INTO orders VALUES (1)"));
    assertEquals(
      [await works("a", "a"), await works("b", "b"), await works("b", "new")],
      [...[true, false, true]],
    );
  },
  BARE,
);

containerTest("certbot gets a certificate, and nginx serves the renewed one", async (host) => {
  const recipe = await prepare(host, "certificate.yaml");
  const pebble = {
    ...{ listenAddress: "127.0.0.1:14000", managementListenAddress: "127.0.0.1:15000" },
    ...{ certificate: "/acme.pem", privateKey: "/acme.pem", httpPort: 80, tlsPort: 443 },
  };
  await host.sh(`echo 127.0.0.1 shop.example.com >>/etc/hosts
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=acme -keyout - \\
      >/acme.pem 2>/dev/null
    echo '${JSON.stringify({ pebble })}' >/pebble.json
    printf '\\nserver = https://127.0.0.1:14000/dir\\nno-verify-ssl = true\\n' >>/etc/letsencrypt/cli.ini
    systemd-run -q -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 pebble -config /pebble.json`);
  await eventually(() => host.sh("curl -fksS https://127.0.0.1:15000/roots/0 >/ca.crt"), WAIT);
  const serial = () =>
    host.sh(
      "openssl s_client -connect shop.example.com:443 </dev/null | openssl x509 -noout -serial",
    );
  await assertPasses(host, recipe, { ca_file: "/ca.crt" });
  const first = await serial();
  await host.sh("certbot renew -q --force-renewal --no-random-sleep-on-renew");
  await eventually(async () => assertNotEquals(await serial(), first), WAIT);
  assertEquals(Object.keys(await assertPasses(host, recipe, { ca_file: "/ca.crt" })), ["pass"]);
}, BARE);

containerTest("cron runs the job, and a job that stops succeeding fails", async (host) => {
  const recipe = await prepare(host, "backup.yaml");
  await host.sh(`ln -s /bin/true /usr/local/bin/backup; sed -i 's/"17 3 /"* * /' ${recipe}`);
  const check = async () => (await run(host, recipe, [{}])).ends;
  assertEquals((await check()).skipped, ["job has succeeded"]);
  await eventually(() => host.sh("ls /var/lib/backup.done"), { ...WAIT, intervalMs: 2_000 });
  await host.sh("touch -d '2 days ago' /etc/cron.d/backup");
  assertEquals(Object.keys(await check()), ["pass"]);
  await host.sh("rm /usr/local/bin/backup; touch -d '2 days ago' /var/lib/backup.done");
  assertEquals((await check()).fail, ["job has succeeded"]);
}, BARE);

containerTest(
  "a playbook runs until it has succeeded, and then only after a change",
  async (host) => {
    const recipe = await prepare(host, "legacy.yaml");
    const tasks = [{ shell: "echo >>/runs; test -e /ready && echo Welcome >/etc/motd" }];
    const plays = [{ hosts: "all", gather_facts: false, tasks }];
    await save(host, "/recipe/playbook/site.yaml", JSON.stringify(plays));
    assertMatch((await run(host, recipe, [{}])).printed, /failed=1/);
    await host.sh("touch /ready");
    await assertPasses(host, recipe);
    await assertPasses(host, recipe);
    assertEquals(await host.sh("wc -l </runs"), "2");
  },
  BARE,
);
