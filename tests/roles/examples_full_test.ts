/** The roles of examples/roles on bare hosts, judged by their clients: curl, ssh and psql. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { containerTest, succeeds } from "../support/hosts/container_checks.ts";
import { serve } from "../support/hosts/service_hosts.ts";
import { eventually } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { BECOME_RED_HAT } from "./red_hat.ts";
import { assertSetsUp, ROLES, run, SECRETS, startMember } from "./role_runs.ts";
import { rolesRoot } from "./roles_root.ts";

const BARE = { boot: true, root: rolesRoot };

Deno.test("the roles for nginx and for a program have no shell command beside validate", () => {
  for (const role of ["nginx", "nginx_service", "program"]) {
    assertNotMatch(Deno.readTextFileSync(`${ROLES}/${role}.yaml`), /\b(action|command|script):/);
  }
});

const MANAGERS = { apt: "", dnf: BECOME_RED_HAT };

for (const [manager, preparation] of Object.entries(MANAGERS)) {
  containerTest(`nginx serves two sites with TLS, with ${manager}`, async (host) => {
    await host.sh(`${preparation}
      install -d -m 700 ${SECRETS}; cd ${SECRETS}; umask 077
      new() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "$@" 2>/dev/null; }
      new -subj /CN=ca -keyout /ca.key -out /ca.crt
      for name in shop blog; do
        new -subj /CN=$name -keyout $name -out /$name.crt -CA /ca.crt -CAkey /ca.key \\
          -addext subjectAltName=DNS:$name.test -addext basicConstraints=CA:FALSE
        (umask 022; mkdir /$name; echo page of $name >/$name/index.html)
      done`);
    await startMember(host);
    const [shop, blog] = ["shop", "blog"].map((name) => ({
      name,
      domain: `${name}.test`,
      certificate: `/${name}.crt`,
      key: `{{secrets.${name}}}`,
      ca_file: "/ca.crt",
      site: `/${name}`,
    }));
    await assertSetsUp(host, "nginx", [shop, blog]);
    const request = (name: string) =>
      `curl -fsSL --cacert /ca.crt --connect-to ::127.0.0.1: https://${name}.test/`;
    const get = (name: string) => host.sh(request(name).replace("https:", "http:"));
    assertEquals([await get("shop"), await get("blog")], ["page of shop", "page of blog"]);

    const mixed = await run(host, "nginx", [{ ...shop, key: blog.key }, blog]);
    assertEquals(mixed.code, 1, mixed.printed);
    await host.sh(`cmp ${SECRETS}/shop /etc/nginx/tls/shop.key; nginx -t`);
    assertEquals(await get("shop"), "page of shop");

    await serve(host, "/shop");
    const busy = await run(host, "nginx", [{ ...shop, http_port: 8000 }, blog]);
    assertMatch(busy.printed, /Address already in use/);
    await host.sh("systemctl restart nginx; mv /shop/index.html /shop/indx.html");
    assertMatch(
      (await run(host, "nginx", [shop, blog])).printed,
      /(has its page|serves its files).*403/,
    );
    assertEquals(await get("shop"), "page of shop");

    const include = JSON.stringify([
      { file: `${ROLES}/nginx.yaml`, with: blog },
      `${ROLES}/nginx_purge.yaml`,
    ]);
    const args = ["check", "-file=-", "-format=yaml", "-timeout=170s"];
    const removal = await host.run(commandOf("gcheck", args), `include: ${include}`);
    assertEquals(removal.code, 0, removal.stdout + removal.stderr);
    await eventually(async () => assertEquals(await succeeds(host, request("shop")), false));
    assertEquals(await get("blog"), "page of blog");
    assertEquals(await host.sh("ls /etc/nginx/tls"), "blog.crt\nblog.key");
  }, BARE);

  containerTest(`sshd lets in only its administrators, with ${manager}`, async (host) => {
    await host.sh(`${preparation}
      useradd -m -p '*' eve
      for name in ada bob eve root; do
        ssh-keygen -q -t ed25519 -N '' -f /$name.key
        if home=$(getent passwd $name); then
          install -D -o $name /$name.key.pub $(echo $home | cut -d : -f 6)/.ssh/authorized_keys
        fi
      done`);
    await startMember(host);
    const [ada, bob] = await Promise.all(["ada", "bob"].map(async (name) => ({
      name,
      keys: [await host.sh(`cat /${name}.key.pub`)],
    })));
    await assertSetsUp(host, "sshd", [{ administrators: [ada, bob] }]);
    if (manager === "apt") {
      await host.sh("systemctl disable --now ssh.service; systemctl enable --now ssh.socket");
    }
    const ssh = (name: string) =>
      `ssh -o BatchMode=yes -o StrictHostKeyChecking=no -i /${name}.key ${name}@127.0.0.1`;
    assertEquals(await host.sh(`${ssh("bob")} sudo id -un`), "root");
    for (const name of ["eve", "root"]) {
      assertMatch(await host.sh(`${ssh(name)} : 2>&1 || :`), /Permission denied \(publickey\)/);
    }

    await host.sh(
      `cp -r ${ROLES} /typo; sed -i 's/^AllowGroups /&x/' /typo/templates/hardening.conf`,
    );
    const typo = await run(host, "/typo/sshd.yaml", [{ administrators: [ada, bob] }]);
    assertMatch(typo.printed, /not allowed because none of user's groups/);
    await host.sh(`${ssh("bob")} :`);

    const removal = await run(host, "sshd", [{ administrators: [ada] }]);
    assertEquals(removal.code, 0, removal.printed);
    assertEquals(
      [await succeeds(host, `${ssh("ada")} :`), await succeeds(host, `${ssh("bob")} :`)],
      [true, false],
    );
    const former = await run(host, "sshd", [{ administrators: [ada], former: ["bob"] }]);
    assertEquals(former.ends.repaired, ["former administrator bob"], former.printed);
    await host.sh(
      "for try in 1 2 3 4 5 6 7 8; do ssh-keyscan 127.0.0.1 || :; done >/dev/null 2>&1",
    );
    const penalized = await run(host, "sshd", [{ administrators: [ada] }]);
    assertEquals(penalized.code, 0, penalized.printed);
    await host.sh("systemctl restart ssh.service || systemctl restart sshd.service");

    if (manager === "apt") {
      await host.sh(
        "sed -i 's/^AllowGroups x/Port 2200\\nAllowGroups /' /typo/templates/hardening.conf",
      );
      const ignored = await run(host, "/typo/sshd.yaml", [{ administrators: [ada] }]);
      assertMatch(ignored.printed, /was undone.*does not answer on its port 2200/);
    }
    const moved = await run(host, "sshd", [{ administrators: [ada], ssh_port: 2222 }]);
    assertEquals(moved.code, 0, moved.printed);
    assertEquals(
      [await succeeds(host, `${ssh("ada")} -p 2222 :`), await succeeds(host, `${ssh("ada")} :`)],
      [true, false],
    );
  }, BARE);
}

containerTest(
  "a program runs from its archive, and a broken version is taken back",
  async (host) => {
    await host.sh(`mkdir /www; cd /www
    release() {
      printf '#!/bin/sh\\n%s\\n' "$2" | install -D /dev/stdin pong-$1/bin/pong
      tar czf pong-$1.tar.gz pong-$1
    }
    for version in 1 2; do
      release $version "echo $version \\$USER \\$WORD \\"\\$2\\" >index.html; exec python3 -m http.server -b 127.0.0.1 \\$1"
    done
    release 3 'exec sleep infinity'`);
    await serve(host, "/www");
    const password = 'it\'s `a` \\ "$word"\n\t# é';
    await host.run(
      { program: "install", args: ["-D", "-m600", "/dev/stdin", `${SECRETS}/db`] },
      password,
    );
    await startMember(host);
    const version = async (number: number) => [{
      name: "pong",
      url: `http://127.0.0.1:8000/pong-${number}.tar.gz`,
      sha256: await host.sh(`sha256sum /www/pong-${number}.tar.gz | cut -c -64`),
      arguments: [9100, '5% "of" $HOME'],
      ports: [9100],
      health: ["http://127.0.0.1:9100/"],
      environment: "WORD=says",
      variables: { PGPORT: 5432, PGPASSWORD: "{{secrets.db}}" },
    }];
    const get = () => host.sh("curl -fsS 127.0.0.1:9100");
    await assertSetsUp(host, "program", await version(1));
    assertEquals(await get(), '1 pong says 5% "of" $HOME');
    const environ = "/proc/$(systemctl show -P MainPID pong)/environ";
    assertEquals(
      await host.sh(`grep -z ^PG ${environ} | sort -z | tr '\\0' '\\n'`),
      `PGPASSWORD=${password}\nPGPORT=5432`,
    );
    assertMatch(await host.sh("getent passwd pong; usermod -s /bin/dash pong"), /nologin$/);
    for (const [number, status] of [[2, 0], [3, 1]]) {
      const { code, printed } = await run(host, "program", await version(number));
      assertEquals(code, status, printed);
      assertMatch(await get(), /^2 pong/);
    }
    assertMatch(await host.sh("getent passwd pong"), /dash$/);
  },
  BARE,
);

containerTest(
  "a failed deploy says that its rollback has added a removed user again",
  async (host) => {
    await startMember(host);
    const deploy = (role: object) =>
      host.run(
        commandOf("gcheck", ["deploy", "-", "-name=users", "-nodes=*", "-stage-delay=0s"]),
        JSON.stringify(role),
      );
    const bob = { type: "user", name: "bob", repair: true };
    assertEquals((await deploy({ present: bob })).code, 0);
    const { code, stdout, stderr } = await deploy({
      former: { ...bob, absent: true },
      breaks: { type: "command", command: "id bob", after: "former" },
    });
    assertEquals(code, 1, stdout + stderr);
    assertMatch(stdout, /remove user bob; but then check "present" of the old version added back/);
    await host.sh("id bob");
  },
  BARE,
);

containerTest("PostgreSQL has two databases with their logins", async (host) => {
  const setPassword = (name: string, password: string) =>
    host.run(
      { program: "install", args: ["-D", "-m600", "/dev/stdin", `${SECRETS}/${name}`] },
      password,
    );
  const query = async (name: string, password: string, sql = "SELECT current_user") => {
    const args = ["-XwtA", "-h", "127.0.0.1", "-U", name, "-c", sql];
    return (await host.run({ program: "psql", args, environment: { PGPASSWORD: password } })).stdout
      .trim();
  };
  const odd = 'it\'s `a` \\ "$word"';
  await setPassword("shop", odd);
  await setPassword("wiki", "first");
  await startMember(host);
  const uses = [
    { name: "shop", password: "{{secrets.shop}}", clients: ["192.0.2.0/24"] },
    { name: "wiki", password: "{{secrets.wiki}}" },
  ].map((each) => ({ ...each, postgresql_listen: "*" }));
  await assertSetsUp(host, "postgresql", uses);
  assertEquals([await query("shop", odd), await query("wiki", odd)], ["shop", ""]);
  assertMatch(await query("shop", odd, "SHOW shared_buffers"), /^(?!128MB)\d+[MG]B$/);

  await setPassword("wiki", "second");
  assertEquals((await run(host, "postgresql", uses)).ends.repaired, ["wiki can log in"]);
  assertEquals([await query("wiki", "first"), await query("wiki", "second")], ["", "wiki"]);

  const withoutMask = await run(host, "postgresql", [{ ...uses[0], clients: ["192.0.2.5"] }]);
  assertEquals(withoutMask.code, 1, withoutMask.printed);
  assertMatch(withoutMask.printed, /pg_hba.conf, line \d+: invalid IP mask/);
  await host.sh("! grep 192.0.2.5 /etc/postgresql/*/main/pg_hba.conf");
  assertEquals(await query("shop", odd, "SHOW listen_addresses"), "*");
}, BARE);
