/** Every check file in examples/ is valid, names the JSON Schema, and can be decided on this host. */
import { assertEquals, assertNotEquals, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import { runCommand } from "../../support/process.ts";
import { commandOf, PROJECT } from "../../support/programs.ts";
import { sshKey } from "../../support/hosts/roles.ts";
import { hasPrograms } from "../../support/hosts/service_servers.ts";

const FOLDER = join(PROJECT, "examples");
/** Examples that ask servers on the internet, or need what is not here: they are only validated. */
const NEED_INTERNET = ["clock.yaml", "names.yaml", "updates.yaml"];
const NEED_PLUGINS = hasPrograms("/usr/lib/nagios/plugins/check_disk")
  ? []
  : ["nagios_plugins.yaml"];
const ONLY_VALIDATED = [...NEED_INTERNET, ...NEED_PLUGINS];

Deno.test("the examples run", async (test) => {
  for (const { name } of Array.from(Deno.readDirSync(FOLDER)).filter(({ isFile }) => isFile)) {
    const path = join(FOLDER, name);
    await test.step(name, async () => {
      assertStringIncludes(Deno.readTextFileSync(path), "../docs/checks.schema.json");
      const args = ONLY_VALIDATED.includes(name) ? ["validate"] : ["-output=jsonl", "local-check"];
      const line = commandOf("gcheck", ["-file", path, ...args]);
      const { stdout, stderr } = await runCommand(line);
      assertEquals(stderr, "");
      assertNotEquals(stdout, "");
      assertEquals(stdout.split("\n").filter((each) => /"status":\s*"error"/.test(each)), []);
    });
  }
});

Deno.test("the roles are valid together, and get no warning", async () => {
  const secret = "{{secrets.shop}}";
  const parameters = {
    nginx: { name: "shop", domain: "shop.test", certificate: "/dev/null", key: secret },
    sshd: { administrators: [{ name: "ada", keys: [sshKey(1)] }] },
    program: { name: "tool", url: "http://127.0.0.1/tool.zip", sha256: "a".repeat(64) },
    postgresql: { name: "shop", password: secret },
    postgresql_login: { name: "shop_a", database: "shop", password: secret },
    mariadb: { name: "shop", password: secret, clients: ["192.0.2.%"] },
    firewall: { cluster: ["192.0.2.0/24"] },
    git: { path: "/srv/app", url: "/srv/app.git", revision: "v1" },
    docker_login: { registry: "registry.test", user: "shop", password: secret },
    docker_images: { repository: "registry.test/shop" },
    container: { name: "web", image: "localhost/web:1" },
  };
  const include = Object.entries(parameters)
    .map(([role, given]) => ({ file: join(FOLDER, `roles/${role}.yaml`), with: given }));
  const { code, stdout, stderr } = await runCommand(commandOf("gcheck", ["validate", "-file=-"]), {
    input: JSON.stringify({ include }),
  });
  assertEquals([code, stderr], [0, ""], stdout);
});
