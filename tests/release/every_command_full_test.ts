/** Each command and subcommand of the executable, and `add` for each type, on a host with systemd. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { ADDED_TYPES } from "../../lib/checks/present_state.ts";
import { COMMANDS } from "../../lib/cli/definitions/groups.ts";
import { rolesRoot } from "../roles/roles_root.ts";
import { missingForContainer } from "../support/hosts/container.ts";
import { bootHosts, serve } from "../support/hosts/service_hosts.ts";
import { commandOf } from "../support/programs.ts";

const missing = Deno.env.get("GCHECK") ? await missingForContainer() : "an executable in GCHECK";
const because = missing === undefined ? "" : ` (skipped: needs ${missing})`;

const ALL_COMMANDS = Object.entries(COMMANDS).flatMap(([name, { steps }]) =>
  steps ? Object.keys(steps).map((step) => `${name} ${step}`) : [name]
);

/** Answers every question with the address 127.0.0.1. It goes into the background once it listens. */
const NAME_SERVER = `
import os, socket
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("127.0.0.1", 53))
if os.fork(): os._exit(0)
while True:
    query, client = server.recvfrom(512)
    head = query[:2] + bytes.fromhex("8580 0001 0001 0000 0000") + query[12:query.index(0, 12) + 5]
    server.sendto(head + bytes.fromhex("c00c 0001 0001 0000003c 0004 7f000001"), client)`;

const FIXTURE = `mkdir /lab; cd /lab; useradd -r homeless
  echo '127.0.0.1 localhost web-1' >/etc/hosts
  rm -f /etc/resolv.conf; echo 'nameserver 127.0.0.1' >/etc/resolv.conf
  python3 -c '${NAME_SERVER}' >/dev/null 2>&1
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=a.test -addext subjectAltName=DNS:a.test -out cert.pem
  echo 'on {{node.name}}' >motd
  echo 'motd: { type: file_equals, path: /srv/motd, template: motd, mode: "0644", repair: true }' >web.yaml
  echo 'gone: { type: file_exists, path: /gone }' >bad.yaml
  echo 'schedules: { web: { file: web.yaml, every: 1h } }' >fleet.yaml
  printf 'schedules:\\n  web: { file: web.yaml\\n' >broken.yaml
  echo 'file: { /etc: { exists: true } }' >goss.yaml`;

/** For each type, something that exists; and something that does not, if `add` takes that. */
const THINGS = {
  file: "/etc/passwd /gone",
  process: "systemd gone",
  kernel_param: "net.ipv4.ip_default_ttl",
  mount: "/proc /gone",
  user: "root gone",
  group: "root gone",
  package: "bash gone",
  service: "dbus gone",
  listening: "8000 8001",
  interface: "lo gone",
  port: "8000 8001",
  http: "http://127.0.0.1:8000/",
  cert_file: "/lab/cert.pem",
  dns: "a.test",
  command: "true",
};

const BATCH = `$(grep -Eom1 '[0-9A-Z]{26}' batch)`;

/** The life of a cluster. A line that does not exit with 0 here has its exit code and its message. */
const SESSION = [
  "help",
  "version",
  "completion bash",
  "validate fleet.yaml",
  "convert -file goss.yaml",
  "add -file own.yaml user root",
  "local-check own.yaml",
  "keygen -out new.key",
  "init -advertise 127.0.0.1:3505 -http 127.0.0.1:3507",
  "join-token >token",
  "join <token",
  "connect lab -server 127.0.0.1",
  "list-members --json",
  "facts",
  "ui",
  ...["package bash", "service dbus", "user daemon homeless", "group daemon", "file /etc/hosts"]
    .map((
      thing,
    ) => `add -repair -nodes web-1 -file made.yaml ${thing}`),
  "plan made.yaml -nodes web-1 | grep -x 'Plan: 1 schedule to add.'",
  "tags set role=web",
  "tags unset role",
  "render -nodes web-1 -file web.yaml motd",
  ["plan broken.yaml", 2, /broken.yaml.* line \d/],
  ["deploy broken.yaml -prune", 2, /broken.yaml.* line \d/],
  "plan fleet.yaml",
  "deploy fleet.yaml -y -stage-delay 1s",
  "apply fleet.yaml",
  "schedule run web",
  "status web-1",
  "history",
  "check web.yaml",
  "copy -mode 644 motd /srv/copy",
  "fetch /srv/copy fetched",
  ["reboot -dry-run", 1, /would run: reboot/],
  "patch -dry-run",
  "results",
  "schedule add web -file web.yaml -every 2h",
  "schedule rollback web",
  "deploy web.yaml -every 3h",
  "deployments",
  "rollback web",
  "schedule list",
  "schedule show web",
  "schedule export backup",
  "schedule pause web",
  "schedule resume web",
  "schedule remove web",
  ["schedule add bad -file bad.yaml -every 1h -wait", 1, /gone/],
  "ack bad/gone",
  "accept bad/gone -for 1d -comment known",
  "silence add bad -for 1h >silence",
  "silence list",
  "silence remove $(grep -Eowm1 '[0-9a-f]{8,}' silence)",
  "maintenance start -for 1h",
  "maintenance end",
  ["notify test", 2, /receiver/],
  ["notify set fleet.yaml", 2, /unknown setting/],
  "notify list",
  ["notify remove ops", 2, /no receiver/],
  "secret send",
  "secret set db -nodes web-1 -file new.key",
  "secret set db -nodes web-1 -file cert.pem",
  ["secret send fleet.yaml", 2, /no key "secrets"/],
  "secret list",
  "secret rollback db",
  "secret remove db",
  "token create ci -role view -out ci.token",
  "token list",
  "token revoke ci",
  "keygen -sign -name ada -out ada.key >ada.pub",
  "keys sign -sign ada.key -force",
  ["keys trust ada.pub -sign ada.key -yes", 2, /no member requires signatures/],
  "keys list >keys",
  "keys install -key-file new.key",
  "keys use -key-file new.key",
  "keys remove $(grep -Eowm1 '[0-9a-f]{16}' keys)",
  "run -no-wait -batch-size 1 sleep 600 >batch",
  [`pause ${BATCH}`, 2, /no further stage/],
  `resume ${BATCH} -no-wait`,
  `cancel ${BATCH}`,
  ["forget web-2", 2, /web-2/],
  "leave",
].map((row) => [row].flat());

Deno.test("the session has each command and subcommand, and each type that can be added", () => {
  const isUsed = (command) => SESSION.some(([line]) => `${line} `.startsWith(`${command} `));
  assertEquals(ALL_COMMANDS.filter((command) => !isUsed(command)), []);
  // This host has no Docker. `tests/repairs/compose/` adds a project.
  assertEquals(new Set([...Object.keys(THINGS), "compose"]), new Set(ADDED_TYPES.keys()));
});

Deno.test(
  `no command ends in an internal error${because}`,
  { ignore: missing !== undefined },
  async (test) => {
    await using hosts = await bootHosts(["web-1"], [], rolesRoot);
    const [host] = hosts.all;
    await host.sh(`cp ${commandOf("gcheck", []).program} /usr/local/bin/gossipcheckd
    ln -s gossipcheckd /usr/local/bin/gcheck
    ${FIXTURE}`);
    await serve(host, "/srv");
    const gcheck = async (line) => {
      const args = ["-c", `gcheck ${line}`];
      const { code, stdout, stderr } = await host.run(
        { program: "sh", args, directory: "/lab" },
        "",
      );
      assertNotMatch(stdout + stderr, /internal error|Uncaught/, line);
      return { code, text: stdout + stderr };
    };
    const step = (line, expected = 0, message = /^/) =>
      test.step(line, async () => {
        const { code, text } = await gcheck(line);
        assertEquals(code, expected, text);
        assertMatch(text, message);
      });

    await test.step("without arguments and without a daemon", async () => {
      for (const command of ALL_COMMANDS) if (command !== "init") await gcheck(command);
    });
    for (const word in THINGS) await step(`add -file all.yaml ${word} ${THINGS[word]}`);
    await step("local-check all.yaml");
    assertMatch(await host.sh("cat /lab/all.yaml"), /name: bash\n +version: \d/);
    for (const row of SESSION) await step(...row);
  },
);
