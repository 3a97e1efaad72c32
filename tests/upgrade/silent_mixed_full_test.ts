/** A silent upgrade of checks that fail, of the repairs that depend on them, and of `same` in a mixed cluster. */
import { assert, assertEquals, assertGreater } from "@std/assert";
import { CHECK_TYPES } from "../../lib/checks/registry.ts";
import { BASIC_FACTS } from "../../lib/model/facts.ts";
import { missingForContainer } from "../support/hosts/container.ts";
import { bootHosts } from "../support/hosts/service_hosts.ts";
import { eventually } from "../support/process.ts";
import { testLastRelease } from "./programs.ts";
import {
  assertSilentRestarts,
  FIXTURE,
  readStatus,
  save,
  setUp,
  silentRoot,
  WAIT,
  WEBHOOK,
} from "./silent/hosts.ts";

const missing = await missingForContainer();
const because = missing === undefined ? "" : ` (needs ${missing})`;
const options = { ignore: missing !== undefined };

const command = (command, fields = {}) => ({ type: "command", command, ...fields });

/** Values that are equal on both hosts, in each form in which members compare them. */
const SAME = {
  file: { type: "file_exists", path: "/fixture/text" },
  link: { type: "file_exists", path: "/fixture/link" },
  target: { type: "file_exists", path: "/fixture/link", follow: true },
  package: { type: "package", name: "curl" },
  packages: { type: "package", name: ["bash", "systemd*"] },
  parameter: { type: "kernel_param", name: "net.ipv4.ip_local_port_range" },
  line: command("echo ' a '"),
  trimmed: command("echo ' a '", { trim: true }),
  long: command("seq 20000"),
  bytes: command("printf '\\357\\273\\277\\303\\244\\377\\r\\n'"),
  secret: command("echo a", { secret: true }),
  // Under `deno run`, 0.10.0 has Deno's stand-in for `node` on the PATH. The release notes announce its removal.
  environment: command(
    "echo $PATH | tr : '\\n' | grep -v node_compat_bin; echo $HOME $LANG $LC_ALL $PWD; umask; id",
  ),
  facts: command(`echo ${BASIC_FACTS.map((fact) => `{{facts.${fact}}}`).join(" ")}`),
};

const managed = (name, fields) => ({
  type: "file_equals",
  path: `/srv/repaired/${name}`,
  content: "a",
  mode: "0644",
  repair: true,
  ...fields,
});

Deno.test("each type with the field same is compared in a mixed cluster", () => {
  assertEquals(
    new Set(Object.values(SAME).map(({ type }) => type)),
    new Set(CHECK_TYPES.filter(({ fields }) => fields.same).map(({ name }) => name)),
  );
});

testLastRelease(
  `failures, repairs and comparisons of %s are upgraded silently${because}`,
  async (release) => {
    await using hosts = await bootHosts(["mixed-1", "mixed-2"], [release.directory], silentRoot);
    const [first] = hosts.all;
    await Promise.all(hosts.all.map(async (host, index) => {
      await host.sh(FIXTURE);
      await save(host, "/key", new Uint8Array(32).fill(1).toBase64(), 600);
      await setUp(host, release, {
        "bind": `192.0.2.${index + 1}:3505`,
        "peers": ["192.0.2.1:3505"],
        "keyring-file": "/key",
        "notify": [{ name: "all", webhook: WEBHOOK }],
      });
    }));
    await eventually(() => first.sh("gcheck list-members | grep '2 alive'"), WAIT);

    await save(
      first,
      "/fields.yaml",
      Deno.readTextFileSync(new URL("silent/fields.yaml", import.meta.url)),
    );
    const { nodes: [{ results }] } = JSON.parse(
      await first.sh("gcheck local-check /fields.yaml -output json || :"),
    );
    const failing = results.filter(({ status }) => status !== "pass").map(({ check }) => check);
    assertGreater(failing.length, 40);
    const files = {
      dependents: Object.fromEntries([
        ["include", "fields.yaml"],
        ...failing.map((check, index) => [`needs ${check}`, managed(index, { depends_on: check })]),
      ]),
      drift: {
        facts: managed("facts", { content: SAME.facts.command }),
        condition: managed("condition", { only_if: "memory>1M" }),
      },
      same: Object.fromEntries(
        Object.entries({ ...SAME, different: command("hostname") })
          .map(([name, check]) => [name, { ...check, same: true }]),
      ),
    };
    const schedules = {};
    for (const [name, checks] of Object.entries(files)) {
      await save(first, `/${name}.json`, JSON.stringify(checks));
      schedules[name] = { "file": `${name}.json`, "every": "10s", "alert-after": 1 };
    }
    await save(first, "/fleet.json", JSON.stringify({ schedules }));
    await first.sh("gcheck apply /fleet.json >&2");
    const awaitRepairs = (host) =>
      eventually(() => host.sh("cd /srv/repaired; ls facts condition"), WAIT);
    await Promise.all(hosts.all.map(awaitRepairs));
    await eventually(async () => {
      for (const { results } of (await readStatus(first, "same")).nodes) {
        assertEquals(results.filter(({ status }) => status !== "pass").map(({ check }) => check), [
          "different",
        ]);
      }
      const heard = await Promise.all(hosts.all.map((host) => host.sh("cat /heard")));
      assert(heard.join().includes("different"), "the difference has raised no alert yet");
    }, WAIT);

    await assertSilentRestarts(hosts.all, { comparesMixed: true });
    // The schedules were not sent again, and must still correct drift.
    await first.sh("cd /srv/repaired; rm facts condition");
    await awaitRepairs(first);
  },
  options,
);
