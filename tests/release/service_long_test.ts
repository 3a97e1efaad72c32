/** The life of three hosts with the .deb of `dist/release/`, on real systemd. */
import {
  assertEquals,
  assertMatch,
  assertNotEquals,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { UNIT_TEXT } from "../../lib/cli/service_unit.ts";
import { basename } from "@std/path";
import { formatJoinToken, parseJoinToken } from "../../lib/cli/join_token.ts";
import { print } from "../../scripts/print.ts";
import {
  awaitMembers,
  bootHosts,
  connect,
  gcheck,
  property,
  RELEASE,
  releaseFile,
  serve,
  testRelease,
  WAIT,
} from "../support/hosts/service_hosts.ts";
import { eventually } from "../support/process.ts";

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

testRelease("three hosts with the .deb become a cluster of services", async (test) => {
  await using hosts = await bootHosts(["web-1", "db-1", "web-2"]);
  const [web, db, spare] = hosts.all;
  const name = basename(releaseFile(".deb"));
  const install = `dpkg --install /${name}`;
  await serve(web, RELEASE);

  const startedMs = performance.now();
  const download = `curl -fsSO http://192.0.2.1:8000/${name}; apt install ./${name}`;
  const installed = await Promise.all(hosts.all.map((host) => host.sh(download)));
  assertStringIncludes(
    await web.sh("gcheck init -label prod -cluster-name shop -tags role=web"),
    "the cluster shop",
  );
  const token = await web.sh("gcheck join-token");
  const joined = await gcheck(db, "join -tags role=db", token);
  await spare.sh(`echo ${token} | gcheck join`);
  await awaitMembers(web, 3);
  const first = await web.sh("gcheck run hostname");
  const seconds = (performance.now() - startedMs) / 1_000;
  print(`from the download on three hosts to the first result: ${seconds.toFixed(1)} s`);
  const batch = first.match(/^batch (\w+)/)?.[1];

  await test.step("the package starts nothing; join waits for the cluster", () => {
    assertStringIncludes(installed[0]!, 'start a cluster with "gcheck init"');
    assertEquals(
      joined.stdout + joined.stderr,
      "db-1 has joined the cluster: 2 members are alive\n",
    );
    assertStringIncludes(first, "PASS  3 nodes answered");
  });

  await test.step("the token brings the id and the name of the cluster to each host", async () => {
    const { id } = parseJoinToken(token);
    assertMatch(id, /^[0-9a-f]{16}$/);
    for (const host of hosts.all) {
      assertStringIncludes(
        await host.sh("cat /etc/gossipcheck/config.d/cluster.yaml"),
        `cluster-id: "${id}"\ncluster-name: "shop"`,
      );
    }
  });

  await test.step("init and join can be repeated, and refuse what differs", async () => {
    const pids = () => Promise.all([web, db].map((host) => property(host, "MainPID")));
    const before = await pids();
    const changed = (changes: object) => formatJoinToken({ ...parseJoinToken(token), ...changes });
    for (
      const [host, line, input, code, text] of [
        [web, "init -label prod -tags role=web", "", 0, "nothing was changed"],
        [web, "join", token, 0, "nothing was changed"],
        [db, "join -tags role=db", token, 0, "nothing was changed"],
        [db, "join -node-name db-1", token, 0, "nothing was changed"],
        [web, "init", "", 2, 'its label is different: to stay in it, give -label "prod"'],
        [web, "init -label prod -cluster-name other", "", 2, "-cluster-name differs"],
        [db, "init -label prod", "", 2, "it has joined one"],
        [db, "join -tags role=web", token, 2, "-tags differs"],
        [db, "join", changed({ id: undefined }), 0, "nothing was changed"],
        [db, "join", changed({ keys: [new Uint8Array(32)] }), 2, "is from another cluster"],
        [db, "join", changed({ id: "1".repeat(16) }), 2, "is from another cluster"],
      ]
    ) {
      const result = await gcheck(host, line, input);
      assertStringIncludes(result.stdout + result.stderr, text);
      assertEquals(result.code, code, line);
    }
    assertEquals(await pids(), before);
    await db.sh("systemctl disable --now gossipcheck");
    assertStringIncludes((await gcheck(db, "join", token)).stdout, "now runs, and is enabled");
    assertEquals(await property(db, "UnitFileState"), "enabled");
  });

  await test.step("needrestart, run by the daemon, lists it and does not restart it", async () => {
    const pid = await property(db, "MainPID");
    const said = await db.sh(`library=$(grep -m1 -o '/.*libgcc_s.*' /proc/${pid}/maps)
      cp $library $library.new; mv $library.new $library
      gcheck -nodes db-1 run 'needrestart -l -r a'`);
    assertMatch(said, /deferred:[^]*gossipcheck\.service/);
    assertEquals(await property(db, "MainPID"), pid);
  });

  await test.step("a host that leaves is forgotten, and can join again", async () => {
    await awaitMembers(web, 3);
    const sent = await gcheck(web, "-nodes web-2 run gcheck leave");
    assertStringIncludes(sent.stdout, "the daemon runs this command");
    const other = await spare.sh(
      `systemd-run -q -u other "$(command -v gossipcheckd)" -config none \
        -insecure -name other -bind 127.0.0.1:6001 -cli-bind 127.0.0.1:6002 -state-dir none
      for try in $(seq 240); do gcheck -server 127.0.0.1:6002 list-members && break; sleep 0.5; done
      gcheck leave -server 127.0.0.1:6002 2>&1 || echo "exit $?"
      systemctl stop other`,
    );
    assertMatch(other, /is the daemon other, .* web-2: .*nothing was changed\nexit 2/);
    assertStringIncludes(await spare.sh("gcheck leave"), "web-2 forgotten");
    assertEquals(await property(spare, "ActiveState"), "inactive");
    assertEquals(await property(spare, "UnitFileState"), "disabled");
    assertEquals(await spare.sh("find /etc/gossipcheck -type f"), "");
    for (const host of [web, db]) {
      await eventually(
        async () => assertNotMatch(await host.sh("gcheck list-members"), /web-2/),
        WAIT,
      );
    }
    assertStringIncludes(await spare.sh("gcheck leave"), "has left already");
    await spare.sh(`echo ${token} | gcheck join`);
    await awaitMembers(web, 3);
  });

  await test.step("-trusted-keys takes only usable keys, and its absence is noticed", async () => {
    await spare.sh(`gcheck leave; cd /root
      for name in ada bob; do gcheck keygen -sign -name $name -out $name >$name.pub; done`);
    const assertJoins = async (flag: string, code: number, text: string) => {
      const result = await gcheck(spare, `join -trusted-keys /root/${flag}`, token);
      assertStringIncludes(result.stdout + result.stderr, text);
      assertEquals(result.code, code, flag);
    };
    await assertJoins("ada", 2, "is a private key");
    await assertJoins("none.pub", 2, "ssh-keygen -t ed25519");
    assertEquals(await spare.sh("find /etc/gossipcheck -type f"), "");
    await assertJoins("ada.pub", 0, "has joined");
    await assertJoins("ada.pub", 0, "nothing was changed");
    await assertJoins("bob.pub", 2, "add the keys to /etc/gossipcheck/trusted-keys");
    await spare.sh("rm /root/ada.pub; systemctl restart gossipcheck");
    assertStringIncludes((await gcheck(spare, "-nodes web-2 run true")).stderr, "give -sign");
    await spare.sh("gcheck -sign /root/ada -nodes web-2 run true");
    await eventually(
      async () =>
        assertMatch((await gcheck(db, "join", token)).stderr, /web-2 requires signatures/),
      WAIT,
    );
    const signedToken = await web.sh("gcheck join-token");
    await gcheck(spare, "leave -sign /root/ada");
    const refused = await gcheck(spare, "join", signedToken);
    assertMatch(`${refused.code} ${refused.stderr}`, /^2 .*-no-signatures/);
    assertEquals(await spare.sh("find /etc/gossipcheck -type f"), "");
    await spare.sh(`echo ${signedToken} | gcheck join -no-signatures`);
  });

  await test.step("a host with state starts a cluster without an id, and moves back", async () => {
    await spare.sh("gcheck leave");
    assertStringIncludes((await gcheck(spare, "init")).stderr, "no cluster-id is written");
    assertEquals(parseJoinToken(await spare.sh("gcheck join-token")).id, undefined);
    await spare.sh(`gcheck leave; echo ${token} | gcheck join`);
    await awaitMembers(web, 3);
    const moves = "journalctl -u gossipcheck -o cat | grep -c 'was moved to another cluster'";
    assertEquals(await spare.sh(moves), "2");
  });

  await test.step("an account of the group repairs all hosts, and no other account", async () => {
    await web.sh(`groupadd operators; useradd --groups operators deployer; useradd guest
      echo 'token-group: operators' >/etc/gossipcheck/config.yaml; systemctl restart gossipcheck`);
    await awaitMembers(web, 3);
    const motd = { type: "file_exists", path: "/etc/motd.new", action: "touch /etc/motd.new" };
    const as = (user: string) => {
      const args = `-u ${user} -- gcheck -file - -timeout 90s check`.split(" ");
      return web.run({ program: "runuser", args }, JSON.stringify({ motd }));
    };
    assertEquals((await as("guest")).code, 4);
    const { stdout, stderr } = await as("deployer");
    assertStringIncludes(stdout, "3 repaired", stderr);
    assertEquals(await db.sh("stat -c %U /etc/motd.new"), "root");
  });

  await test.step("a reload applies tags and the log level, and fails on a bad file", async () => {
    const reload = (text: string) =>
      db.sh(`echo '${text}' >/etc/gossipcheck/config.yaml
        systemctl reload gossipcheck 2>/dev/null || echo failed`);
    // A node logs the new tags of a member at the level debug.
    const debugLinesAfter = async (tag: string) => {
      await web.sh(`gcheck tags set ${tag}`);
      await eventually(
        async () => assertStringIncludes(await db.sh("gcheck list-members"), tag),
        WAIT,
      );
      return await db.sh("journalctl -u gossipcheck -o cat | grep -c 'Z debug' || true");
    };
    const pid = await property(db, "MainPID");
    assertEquals(await reload("tag: {zone: b}"), "failed");
    assertEquals(await debugLinesAfter("round=1"), "0");
    assertEquals(await reload("{tags: {zone: b}, log-level: debug}"), "");
    await eventually(async () => assertMatch(await web.sh("gcheck list-members"), /zone=b/), WAIT);
    await eventually(
      async () => assertNotEquals(await debugLinesAfter(`round=${Date.now()}`), "0"),
      WAIT,
    );
    assertEquals(await property(db, "MainPID"), pid);
  });

  await test.step("what a repair has started outlives a restart and the watchdog", async () => {
    const action = "sleep 999 >/dev/null 2>&1 & echo $! >/run/repaired";
    const checks = JSON.stringify({ up: { type: "file_exists", path: "/run/repaired", action } });
    assertEquals((await gcheck(web, "-file - -nodes db-1 check", checks)).code, 0);
    await db.sh(`mkdir ${DROP_INS}
      printf '[Service]\\nWatchdogSec=4\\n' >${DROP_INS}/watchdog.conf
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
    await db.sh("systemctl daemon-reload");
  });

  await test.step("a daemon that ends with status 5 is not restarted", async () => {
    await spare.sh(`systemctl set-environment GOSSIPCHECK_NAME=web-1 GOSSIPCHECK_STATE_DIR=none
      systemctl restart gossipcheck || true`);
    await eventually(
      async () => assertEquals(await property(spare, "ActiveState"), "failed"),
      WAIT,
    );
    assertEquals(await property(spare, "ExecMainStatus"), "5");
    assertEquals(await property(spare, "NRestarts"), "0");
    await spare.sh(`systemctl unset-environment GOSSIPCHECK_NAME GOSSIPCHECK_STATE_DIR
      systemctl start gossipcheck`);
  });

  await test.step("after a reboot the daemon starts before its network, and rejoins", async () => {
    await spare.reboot();
    await connect(hosts.all, spare);
    await Promise.all([awaitMembers(web, 3), awaitMembers(spare, 3)]);
    assertStringIncludes(await web.sh("gcheck -timeout 90s run true"), "PASS  3 nodes answered");
  });

  await test.step("an upgrade restarts a running daemon, and keeps its files", async () => {
    const configuration = () => web.sh("find /etc/gossipcheck -type f | sort | xargs cat");
    const [before, pid] = [await configuration(), await property(web, "MainPID")];
    await web.sh(install);
    const next = await property(web, "MainPID");
    assertNotEquals(next, pid);
    assertEquals(await web.sh(`readlink /proc/${next}/exe`), "/usr/bin/gossipcheck");
    assertEquals(await configuration(), before);
    assertStringIncludes(await web.sh(`gcheck results ${batch}`), "PASS  3 nodes answered");
  });

  await test.step("a command of the daemon upgrades without a restart, and cannot remove", async () => {
    const pid = await property(spare, "MainPID");
    assertStringIncludes(await spare.sh(`gcheck -nodes web-2 run ${install}`), "was not restarted");
    const { stdout } = await gcheck(spare, "-nodes web-2 run dpkg --remove gossipcheck");
    assertStringIncludes(stdout, "in a detached action");
    assertEquals(await property(spare, "MainPID"), pid);
  });

  await test.step("an upgrade does not start a stopped daemon", async () => {
    await spare.sh(`systemctl stop gossipcheck; ${install}`);
    assertEquals(await property(spare, "ActiveState"), "inactive");
  });

  await test.step("a removal stops the daemon and keeps its state", async () => {
    const pid = await property(web, "MainPID");
    await web.sh(`dpkg --remove gossipcheck; test ! -e /proc/${pid}; test ! -e /usr/bin/gcheck`);
    assertEquals(await web.sh("find /etc/systemd -name 'gossipcheck*'"), "");
    assertStringIncludes(await web.sh(install), "systemctl enable --now gossipcheck");
    await web.sh("systemctl enable --now gossipcheck");
    assertStringIncludes(await web.sh(`gcheck results ${batch}`), "PASS  3 nodes answered");
  });

  await test.step("a purge deletes state, configuration and key", async () => {
    // As "gcheck init" writes it if the programs were first installed without the package.
    await spare.run(
      { program: "tee", args: ["/etc/systemd/system/gossipcheck.service"] },
      UNIT_TEXT,
    );
    await spare.sh("dpkg --purge gossipcheck");
    assertEquals(await spare.sh("find /etc /var/lib /usr -name '*gossipcheck*' -prune"), "");
    await spare.sh(install);
  });

  await test.step("a join that fails says why, and leaves no configuration", async () => {
    // At its earlier address the members would find it by themselves.
    await spare.sh("systemctl set-environment GOSSIPCHECK_BIND=192.0.2.3:4000");
    const changed = (changes: object) => formatJoinToken({ ...parseJoinToken(token), ...changes });
    for (
      const [flags, input, reason] of [
        ["-timeout 3s", changed({ keys: [new Uint8Array(32)] }), /cluster key/],
        ["-timeout 3s", changed({ peers: ["192.0.2.1:9"] }), /refused|listens/],
        ["-node-name hidden -advertise 192.0.2.3:9", token, /do not reach it at 192.0.2.3:9/],
        ["-node-name web-1 -timeout 60s", token, /"web-1" is in use .* -node-name/],
      ] as const
    ) {
      const { code, stderr } = await gcheck(spare, `join ${flags}`, input);
      assertMatch(stderr, reason);
      assertEquals([code, await spare.sh("find /etc/gossipcheck -type f")], [1, ""]);
    }
  });

  await test.step("a copy of the first host, which has no peers, has not joined", async () => {
    await spare.sh(`rm -r /var/lib/gossipcheck; umask 077
      echo '${await web.sh(
        "cat /etc/gossipcheck/keys/keyring.json",
      )}' >/etc/gossipcheck/keys/keyring.json
      printf 'keyring-file: ../keys/keyring.json\nlabel: prod\nbind: 192.0.2.3:4001\nname: copy' \\
        >/etc/gossipcheck/config.d/cluster.yaml
      systemctl unset-environment GOSSIPCHECK_BIND`);
    const joined = await gcheck(spare, "join", token);
    assertStringIncludes(joined.stderr, `add 'peers: ["192.0.2.1:3505"]'`);
    await spare.sh("systemctl stop gossipcheck");
    const left = await gcheck(spare, "leave");
    assertStringIncludes(left.stderr, '"gcheck forget copy"');
    assertEquals([joined.code, left.code], [1, 3]);
  });

  await test.step("a node finds its peers by SRV records", async () => {
    await db.sh(`rm -f /etc/resolv.conf; echo nameserver 127.0.0.1 >/etc/resolv.conf
      systemd-run --quiet python3 -c '${NAME_SERVER}'
      systemd-run --quiet gossipcheckd -name found -bind 192.0.2.2:4000 -no-cli \\
        -state-dir none -peers srv:_gossipcheck._tcp.example.com`);
    await eventually(async () => assertMatch(await web.sh("gcheck list-members"), /found/), WAIT);
  });

  await test.step("with the drop-in a node checks without privileges, and runs no action", async () => {
    await db.sh(`useradd --system gossipcheck
      systemctl stop gossipcheck
      chown -R gossipcheck /etc/gossipcheck/keys
      cp /usr/share/gossipcheck/check-only.conf ${DROP_INS}/
      printf '[Service]\\nSupplementaryGroups=users\\n' >${DROP_INS}/group.conf
      echo 'token-group: users' >/etc/gossipcheck/config.yaml
      systemctl daemon-reload; systemctl start gossipcheck; systemctl reload gossipcheck`);
    assertMatch(await db.sh(`ps -o user:20= ${await property(db, "MainPID")}`), /^gossipcheck$/);
    const checks = JSON.stringify({
      init: { type: "file_exists", path: "/etc/passwd" },
      absent: { type: "file_exists", path: "/tmp/made", action: "touch /tmp/made" },
    });
    const { stdout } = await gcheck(db, "-file - -nodes db-1 check", checks);
    assertStringIncludes(stdout, "runs no actions");
    assertMatch(await db.sh("runuser -u nobody -g users -- gcheck list-members"), /db-1/);
    assertEquals(parseJoinToken(await db.sh("gcheck join-token")).keys, parseJoinToken(token).keys);
  });
});
