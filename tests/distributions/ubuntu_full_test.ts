/** Checks, repairs, commands and roles with uutils, sudo-rs and `ssh.socket`. */
import { assertEquals, assertMatch } from "@std/assert";
import { tryFirewall, trySshd } from "../roles/access.ts";
import { addClient } from "../roles/profiles.ts";
import { assertPasses, ROLES, save, SECRETS, startMember } from "../roles/role_runs.ts";
import { assertRows, containerTest } from "../support/hosts/container_checks.ts";
import { MAKE_DEBS } from "../support/hosts/packages.ts";
import { assertRole } from "../support/hosts/roles.ts";
import { commandOf } from "../support/programs.ts";
import { ubuntuRoot } from "./roots.ts";

containerTest("a host with the defaults of Ubuntu 26.04", async (host, test) => {
  assertMatch(await host.sh("dd --version; sudo --version 2>&1"), /uutils[^]*sudo-rs/);
  await addClient(host);
  await startMember(host);
  const gcheck = async (...args) => (await host.run(commandOf("gcheck", args))).stdout;

  await test.step("an idle service names its socket", () =>
    assertRows(host, [
      [{ type: "service", name: "ssh" }, /^fail: .*inactive until ssh.socket gets a connection/],
      [{ type: "service", name: "ssh.socket" }, "pass"],
    ]));

  await test.step("a detached command counts all of its output", async () => {
    const command = "echo first; sleep 1; seq 200000";
    const { nodes } = JSON.parse(await gcheck("run", "-output=json", "-detach", command));
    const [{ output, dropped_bytes }] = nodes[0].results;
    assertMatch(output, /^first\n1\n2\n/);
    assertEquals(dropped_bytes, Number(await host.sh(`(${command}) | wc -c`)) - 65_536);
  });

  await test.step("packages are installed, held and patched", async () => {
    await host.sh(`${MAKE_DEBS} make_deb agent 1; make_deb web 1; publish
      echo 'deb [trusted=yes] copy:/repository ./' >/etc/apt/sources.list`);
    await assertRole(host, {
      agent: { type: "package", name: "agent", hold: true },
      web: { type: "package", name: "web" },
    }, /^repaired/);
    await host.sh(`${MAKE_DEBS} rm -r /packages; make_deb agent 2; make_deb web 2; publish`);
    assertMatch(await gcheck("patch", "-nodes=*"), /web 1 -> 2\n.*1 package changed/);
  });

  await test.step("the firewall role", () => tryFirewall(host));
  await test.step("the sshd role", () => trySshd(host));

  await test.step("the PostgreSQL roles leave another cluster on port 5432 alone", async () => {
    await host.sh(`pg_conftool 17 main set port 5433
      pg_createcluster 17 other --port=5432 --start -- --no-sync`);
    await save(host, `${SECRETS}/db`, "for-a-test");
    const password = "{{secrets.db}}";
    const include = [
      {
        file: `${ROLES}/postgresql.yaml`,
        with: { name: "shop", password, postgresql_version: 17 },
      },
      {
        file: `${ROLES}/postgresql_login.yaml`,
        with: { name: "shop_a", password, database: "shop" },
      },
    ];
    await save(host, "/db.json", JSON.stringify({ include }));
    await assertPasses(host, "/db.json");
    const query = "SELECT count(*) FROM pg_roles WHERE rolname LIKE 'shop%'";
    const count = (port) => host.sh(`runuser -u postgres -- psql -p ${port} -XAtc "${query}"`);
    assertEquals([await count(5432), await count(5433)], ["0", "2"]);
  });
}, { boot: true, root: ubuntuRoot });
