/** The unit, `gcheck init` and `gcheck join` on real systemd, with the executable of `GCHECK`. */
import { assertEquals, assertMatch, assertNotEquals, assertStringIncludes } from "@std/assert";
import { formatJoinToken, parseJoinToken } from "../../lib/cli/join_token.ts";
import { Container, missingForContainer } from "../support/hosts/container.ts";
import { eventually, mustRun } from "../support/process.ts";
import { commandOf, PROJECT } from "../support/programs.ts";

const missing = Deno.env.get("GCHECK") ? await missingForContainer() : "the executable";
const WAIT = { timeoutMs: 90_000 };
const DROP_INS = "/etc/systemd/system/gossipcheck.service.d";

/** A name server that answers every question with the SRV record `0 0 3505 192.0.2.1`. */
const NAME_SERVER = `
import socket
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("127.0.0.1", 53))
record = bytes.fromhex("c00c 0021 0001 0000003c 0011 0000 0000 0db1 03313932 0130 0132 0131 00")
while True:
    query, client = server.recvfrom(512)
    question = query[12:query.index(0, 12) + 5]
    server.sendto(query[:2] + bytes.fromhex("8580 0001 0001 0000 0000") + question + record, client)
`;

function install(host: Container): Promise<string> {
  return host.sh(`
    cp '${commandOf("gcheck", []).program}' /usr/local/bin/gcheck
    ln -s gcheck /usr/local/bin/gossipcheckd
    ln -s /usr/local/bin/gcheck /usr/bin/
    cp '${PROJECT}packaging/gossipcheck.service' /etc/systemd/system/
    mkdir ${DROP_INS}
    systemctl daemon-reload`);
}

/** Connects two containers, as 192.0.2.1 and 192.0.2.2. */
async function connect(one: Container, two: Container): Promise<void> {
  const ip = (host: Container, command: string) =>
    mustRun({ program: "nsenter", args: ["-n", "-t", host.pid, "ip", ...command.split(" ")] });
  await ip(one, `link add eth0 type veth peer name eth0 netns ${two.pid}`);
  for (const [index, host] of [one, two].entries()) {
    await ip(host, `address add 192.0.2.${index + 1}/24 dev eth0`);
    await ip(host, "link set eth0 up");
  }
}

function gcheck(host: Container, args: string, input = "") {
  return host.run({ program: "/usr/local/bin/gcheck", args: args.split(" ") }, input);
}

function property(host: Container, name: string): Promise<string> {
  return host.sh(`systemctl show --value -p ${name} gossipcheck`);
}

Deno.test({
  name: `two hosts become a cluster of services${missing ? ` (skipped: needs ${missing})` : ""}`,
  ignore: missing !== undefined,
}, async (test) => {
  await using web = await Container.start({ boot: true });
  await using db = await Container.start({ boot: true });
  await Promise.all([install(web), install(db), connect(web, db)]);
  assertStringIncludes(await web.sh("gcheck init -node-name web -label prod"), "a new cluster");
  const token = await web.sh("gcheck join-token");

  await test.step("a join that fails says why, and leaves no configuration", async () => {
    const changed = (changes: object) => formatJoinToken({ ...parseJoinToken(token), ...changes });
    for (
      const [flags, input, reason] of [
        ["-node-name db -timeout 3s", changed({ keys: [new Uint8Array(32)] }), /cluster key/],
        ["-node-name db -timeout 3s", changed({ peers: ["192.0.2.1:9"] }), /refused|listens/],
        ["-node-name web -timeout 60s", token, /"web" is in use .* -node-name/],
      ] as const
    ) {
      const { code, stderr } = await gcheck(db, `join ${flags}`, input);
      assertMatch(stderr, reason);
      assertEquals([code, await db.sh("find /etc/gossipcheck -type f")], [1, ""]);
    }
  });

  await test.step("join waits for the cluster; neither command overwrites one", async () => {
    const { stdout, stderr } = await gcheck(db, "join -node-name db -tags role=db", token);
    assertEquals(stdout + stderr, "db has joined the cluster: 2 members are alive\n");
    assertEquals(await property(db, "UnitFileState"), "enabled");
    for (const command of ["init", "join"]) {
      assertStringIncludes((await gcheck(db, command)).stderr, "for a cluster already");
    }
  });

  await test.step("a reload applies tags, and fails on a bad configuration", async () => {
    const reload = (text: string) =>
      db.sh(`echo '${text}' >/etc/gossipcheck/config.yaml
        systemctl reload gossipcheck 2>/dev/null || echo failed`);
    assertEquals(await reload("tag: {zone: b}"), "failed");
    assertEquals(await reload("tags: {zone: b}"), "");
    await eventually(async () => assertMatch(await web.sh("gcheck list-members"), /zone=b/), WAIT);
  });

  await test.step("what a repair has started outlives a restart and the watchdog", async () => {
    const action = "sleep 999 >/dev/null 2>&1 & echo $! >/run/repaired";
    const checks = JSON.stringify({ up: { type: "file_exists", path: "/run/repaired", action } });
    assertEquals((await gcheck(web, "-file - -nodes db check", checks)).code, 0);
    await db.sh(`printf '[Service]\\nWatchdogSec=4\\n' >${DROP_INS}/watchdog.conf
      systemctl daemon-reload; systemctl restart gossipcheck`);
    const hung = await property(db, "MainPID");
    const watchdog = () => property(db, "WatchdogTimestampMonotonic");
    const first = await watchdog();
    await eventually(async () => assertNotEquals(await watchdog(), first), WAIT);
    assertEquals(await property(db, "MainPID"), hung);
    await db.sh(`kill -s STOP ${hung}; rm ${DROP_INS}/watchdog.conf`);
    await eventually(async () => {
      assertNotEquals(await property(db, "MainPID"), hung);
      assertEquals(await property(db, "SubState"), "running");
    }, WAIT);
    assertEquals(await db.sh("cat /proc/$(cat /run/repaired)/comm"), "sleep");
  });

  await test.step("a node finds its peers by SRV records", async () => {
    await db.sh(`rm -f /etc/resolv.conf; echo nameserver 127.0.0.1 >/etc/resolv.conf
      systemd-run --quiet python3 -c '${NAME_SERVER}'
      systemd-run --quiet /usr/local/bin/gossipcheckd -name found -bind 192.0.2.2:4000 -no-cli \\
        -state-dir none -peers srv:_gossipcheck._tcp.example.com`);
    await eventually(async () => assertMatch(await web.sh("gcheck list-members"), /found/), WAIT);
  });

  await test.step("with the drop-in a node checks without privileges, and runs no action", async () => {
    await db.sh(`useradd --system gossipcheck
      systemctl stop gossipcheck
      chown -R gossipcheck /etc/gossipcheck/keys
      cp '${PROJECT}packaging/check-only.conf' ${DROP_INS}/
      systemctl daemon-reload; systemctl start gossipcheck; systemctl reload gossipcheck`);
    assertMatch(await db.sh(`ps -o user:20= ${await property(db, "MainPID")}`), /^gossipcheck$/);
    const checks = JSON.stringify({
      init: { type: "file_exists", path: "/etc/passwd" },
      absent: { type: "file_exists", path: "/tmp/made", action: "touch /tmp/made" },
    });
    const { stdout } = await gcheck(db, "-file - -nodes db check", checks);
    assertStringIncludes(stdout, "runs no actions");
    assertEquals(parseJoinToken(await db.sh("gcheck join-token")).keys, parseJoinToken(token).keys);
  });
});
