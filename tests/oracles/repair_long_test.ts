/** `repair: true` with the real tools. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { HARDEN_LOGIN_DEFS } from "../support/hosts/login_defs.ts";
import { assertRole, sshKey, startDaemon } from "../support/hosts/roles.ts";
import { eventually } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { SeededRandom } from "../sim/simulator/time.ts";
import { testPackageRepair } from "../support/hosts/package_repairs.ts";
import { seeds } from "../support/seeds.ts";

testPackageRepair("apt-get");

const UNIT = `unit() {
  printf '%s\\n' '[Service]' "\${2-ExecStart=/bin/sleep 600}" '[Install]' WantedBy=multi-user.target \\
    >/etc/systemd/system/$1.service
}`;

const ROLE = {
  group: { type: "group", name: "deploy", gid: 1600 },
  user: {
    type: "user",
    name: "app",
    uid: 1500,
    groups: ["deploy"],
    shell: "/bin/bash",
    ssh_keys: [sshKey(1), `from="10.0.0.0/8" ${sshKey(2)}`],
    only_these_keys: true,
    depends_on: "group",
  },
  folder: {
    type: "file_exists",
    path: "/srv/shop/it's -x",
    filetype: "directory",
    mode: "0750",
    owner: "app",
    group: "deploy",
    depends_on: "user",
  },
  link: { type: "file_exists", path: "/srv/now", linked_to: "shop/it's -x", depends_on: "folder" },
  parameter: { type: "kernel_param", name: "net.ipv4.ip_local_port_range", value: "20000\t50000" },
  service: { type: "service", name: "shop", running: true, enabled: true },
};
const FACTS =
  `id app; getent passwd app; stat -L -c '%a %U %G' /srv/now ~app/.ssh ~app/.ssh/authorized_keys
  grep -o 'key-.*' ~app/.ssh/authorized_keys | sort | xargs; sysctl -n net.ipv4.ip_local_port_range
  systemctl is-active shop; systemctl is-enabled shop`;
const SET_UP =
  /^uid=1500\(app\) gid=\d+\(app\) groups=.*1600\(deploy\).*\n.*:\/home\/app:\/bin\/bash\n750 app deploy\n700 app app\n600 app app\nkey-1 key-2\n20000\t50000\nactive\nenabled$/;

containerTest("repairs set up a host, fix it, and then change nothing", async (host) => {
  await startDaemon(host);
  await host.sh(`${UNIT}; unit shop`);
  const role = Object.fromEntries(
    Object.entries(ROLE).map((
      [name, fields],
    ) => [name, { ...fields, action: `echo ${name} >>/ran` }]),
  );
  await assertRole(host, ROLE, {
    group: "would create group deploy (gid 1600)",
    user:
      /^would create user app \(uid 1500, shell \/bin\/bash, in group deploy\), add key SHA256:/,
    folder: /^would create the directory .*, set mode 0750 and owner app and group deploy of /,
    link: "would link /srv/now to shop/it's -x",
    parameter: /^would set net.ipv4.ip_local_port_range to 20000 50000, keep .* for the next boot$/,
    service: "would enable shop, start shop",
  }, ["-dry-run"]);
  await host.sh("! getent group deploy && [ ! -e /srv/shop ] && ! systemctl is-enabled shop");
  await assertRole(host, role, /^repaired: .*, ran the action$/);
  assertMatch(await host.sh(FACTS), SET_UP);
  await assertRole(host, role, "pass");
  assertEquals(await host.sh("wc -l </ran"), "6");

  await host.sh(`groupmod -g 1700 deploy; usermod -s /bin/sh -G adm app; chmod 2777 /srv/now
    ln -sfn /tmp /srv/now; systemctl disable -q --now shop; systemctl start shop; systemctl stop shop
    printf '%s\\n' '# kept' '${sshKey(2)}' '${sshKey(3, "anna")}' >~app/.ssh/authorized_keys
    echo '${sshKey(4)}' >~app/.ssh/authorized_keys2; chmod 666 ~app/.ssh/authorized_keys
    echo 'net.ipv4.ip_local_port_range = 30000 40000' >/etc/sysctl.d/99-other.conf
    rm /etc/sysctl.d/zz-*`);
  const { user } = await assertRole(host, ROLE, /^would /, ["-dry-run"]);
  assertMatch(user, /remove key SHA256:\S+ "anna" of app, remove key SHA256:\S+ "key-4" of app/);
  await assertRole(host, ROLE, /^repaired/);
  assertMatch(await host.sh(FACTS), SET_UP);
  assertMatch(
    await host.sh("id -Gn app; cat ~app/.ssh/*2; head -1 ~app/.ssh/*s"),
    /adm.*\n# kept$/,
  );
  await host.reboot();
  await startDaemon(host);
  assertMatch(await host.sh(FACTS), SET_UP);

  await host.sh(
    `${UNIT}; systemctl stop shop; unit broken 'ExecStartPre=/bin/false\nExecStart=/bin/true'
    unit masked; mv /etc/systemd/system/masked.service /lib/systemd/system; systemctl mask -q masked
    unit dies 'ExecStart=/bin/timeout 1 sleep 600'
    unit gossipcheck; unit edited; systemctl enable -q edited gossipcheck; unit edited 'ExecStart=/bin/sleep 7777'`,
  );
  const service = (name: string, fields = {}) => ({ type: "service", name, ...fields });
  await assertRole(host, {
    edited: service("edited"),
    broken: service("broken"),
    dies: service("dies", { recheck: "1s" }),
    masked: service("masked"),
    own: service("gossipcheck", { enabled: false }),
    invalid: { type: "kernel_param", name: "net.ipv4.ip_default_ttl", value: 999 },
    partly: { type: "kernel_param", name: "net.ipv4.tcp_wmem", value: "4096 77777 abc" },
    octal: { type: "kernel_param", name: "net.ipv4.tcp_keepalive_probes", value: "0100" },
  }, {
    edited: "repaired: reloaded the units of systemd, started edited",
    broken: /^fail: .*broken.service/,
    dies: "fail: started dies",
    masked: /^refused: masked.service is masked/,
    own: "refused: a repair never stops or disables gossipcheck",
    invalid: /^fail: .* was not set: Invalid argument$/,
    partly: /^fail: .* was not set: Invalid argument$/,
    octal: /^fail: the kernel shows the value as "64"; write it in that form$/,
  });
  await host.sh(
    "cd /proc/sys/net/ipv4 && ! grep -x -e 64 -e '.*77777.*' tcp_wmem tcp_keepalive_probes",
  );
  await host.sh("pgrep -f 'sleep 777[7]'; ! grep -r default_ttl /etc/sysctl.d");

  const absent = { absent: true };
  await assertRole(host, {
    service: service("edited", { running: false, enabled: false }),
    link: { type: "file_exists", path: "/srv/now", ...absent },
    folder: { type: "file_exists", path: ROLE.folder.path, ...absent },
    user: { type: "user", name: "app", ...absent },
    group: { type: "group", name: "deploy", ...absent },
  }, /^repaired: (removed|disabled edited, stopped edited)/);
  await host.sh("[ -s /home/app/.ssh/authorized_keys ] && [ -d /srv/shop ]");
}, { boot: true });

containerTest("a repair that is killed after any of its tools is finished later", async (host) => {
  await startDaemon(host);
  const tools = "groupadd useradd tee systemctl";
  await host.sh(`${UNIT}; unit shop; mkdir /killed
    for tool in ${tools}; do
      printf '%s\\n' '#!/bin/sh' "$(command -v $tool)"' "$@" || exit' \\
        'mark=/killed/$GOSSIPCHECK_CHECK-\${0##*/}-$#' \\
        '[ -z "$GOSSIPCHECK_CHECK" ] || [ -e $mark ] || { : >$mark; kill -s KILL 0; }' >/tmp/$tool
    done
    cd /tmp; install ${tools} /usr/local/bin`);
  let lines: string[] = [];
  for (let run = 0; run === 0 || lines.some((line) => line !== "pass"); run++) {
    assert(run < 30, lines.join("\n"));
    lines = Object.values(await assertRole(host, ROLE, /^(pass|repaired|skipped|fail: signaled)/));
  }
  assertMatch(await host.sh(FACTS), SET_UP);
  const killed = new Set((await host.sh("ls /killed")).match(/(?<=-)[a-z]+/g));
  assertEquals([...killed].sort(), tools.split(" ").sort());
}, { boot: true });

containerTest("the repair of a user passes only if its login is as wanted", async (host) => {
  await startDaemon(host);
  await host.sh(`useradd -m bob; useradd -m bert; install -d -o bert /home/anna; useradd -u 3000 app
    install -d -o 4000 /home/dora; install -d -o 4100 /home/emil
    setpriv --reuid=bob sleep 100 </dev/null >/dev/null 2>&1 &`);
  const user = (name: string, fields = {}) => ({ type: "user", name, ...fields });
  await assertRole(host, {
    busy: user("bob", { absent: true }),
    foreign: user("anna", { ssh_keys: sshKey(1) }),
    orphaned: user("dora", { uid: 4001, ssh_keys: sshKey(1) }),
    returned: user("emil", { uid: 4100, ssh_keys: sshKey(1) }),
    new: user("cleo", { ssh_keys: sshKey(1) }),
    homeless: user("shop", { home: "/nonexistent" }),
    renumbered: user("app", { uid: 2500 }),
  }, {
    busy: /^fail: userdel: user bob is currently used/,
    foreign: /^refused: sshd refuses the home .home.anna, which belongs to bert/,
    orphaned: /^refused: sshd refuses the home .home.dora, which belongs to the id 4000/,
    returned: /^repaired/,
    new: /^repaired/,
    homeless: /^repaired/,
    renumbered: /^repaired: .*files outside its home keep the id 3000/,
  });
  await host.sh("! su bob -c true && grep -q '^cleo:[*]:' /etc/shadow && [ ! -e /nonexistent ]");
});

containerTest("repairs refuse what would do harm", async (host) => {
  await startDaemon(host);
  await host.sh(`useradd -m eve; useradd -m ida; useradd -m hal; useradd -o -u 0 toor
    mkdir -p /private /full/of /var/lib/extrausers; echo secret >/private/file; chmod 600 /private/file
    ln -s /private /home/eve/.ssh; ln -s /private /home/eve/data; chown -h eve /home/eve/data
    ln /private/file /home/eve/hard; ln -s /private /tmp/planted; chown -h eve /tmp/planted
    mkdir /home/ida/.ssh; ln -s /private/file /home/ida/.ssh/authorized_keys
    mkdir /real; ln -s real /ours; ln -s /private /home/eve/old; echo x >/home/eve/own
    install -m 4755 /dev/null /tool; install -d -m 775 -g hal /team; ln -s /private /team/data
    ln -s /private/file /alternative; ln -s alternative /my.cnf
    echo 'remote:x:5000:5000::/:/bin/sh' >/var/lib/extrausers/passwd
    echo 'remote:x:5000:' >/var/lib/extrausers/group
    sed -i -E 's/^(passwd|group):.*/& extrausers/' /etc/nsswitch.conf
    mkdir -p /etc/sysctl.d; echo net/ipv4/ip_default_ttl=9 >/etc/sysctl.d/zzz.conf`);
  const path = (path: string, fields: object) => ({ type: "file_exists", path, ...fields });
  const planted = /^refused: .* is a link that another user could have planted/;
  const remote = /^refused: .* leaves accounts of a directory service alone/;
  const rows = [
    [path("/home/eve/data", { owner: "eve" }), planted],
    [path("/home/eve/data/new", { filetype: "directory" }), planted],
    [path("/team/data/new", { filetype: "directory" }), /let only root write to \/team$/],
    [{ type: "file_lines", path: "/my.cnf", lines: ["a"] }, /link to \/private\/file: name that/],
    [path("/tmp/planted/file", { absent: true }), planted],
    [path("/home/eve/hard", { owner: "eve" }), /^fail: .* is a hard link that another user/],
    [path("/home/eve/own", { owner: "eve", mode: "4700" }), /^repaired/],
    [path("/home/eve/old", { absent: true }), "repaired: removed the symlink /home/eve/old"],
    [path("/ours/new", { filetype: "directory" }), /^repaired/],
    [path("/.config/a", { home: "~hal", filetype: "directory", owner: "hal" }), /^repaired/],
    [path("/full", { absent: true }), /^refused: \/full is not empty/],
    [path("/etc/passwd", { filetype: "directory" }), /^refused: \/etc\/passwd is a file/],
    [path("/tool", { group: "hal" }), /^refused: \/tool has the mode 4755, .* add the "mode"/],
    [path("/nothing", { mode: "0644" }), /^refused: a repair creates only/],
    [path("/full/of", { owner: "nobody-here" }), "refused: no such user: nobody-here"],
    [{ type: "user", name: "eve", ssh_keys: sshKey(1) }, /^error: .*\.ssh is a symbolic link/],
    [{ type: "user", name: "ida", ssh_keys: sshKey(1) }, /^error: .*_keys is a symbolic link/],
    [{ type: "user", name: "toor", absent: true }, /^refused: .* with the id of root/],
    [{ type: "user", name: "remote", absent: true }, remote],
    [{ type: "user", name: "hal", groups: "remote" }, remote],
    [{ type: "group", name: "remote", gid: 5001 }, remote],
    [{ type: "kernel_param", name: "net.ipv4.ip_default_ttl", value: 70 }, /^refused: .*zzz.conf/],
    [{ type: "service", name: "dbus" }, /^error: .* systemd is installed but not running/],
  ] as const;
  const column = (at: 0 | 1) => Object.fromEntries(rows.map((row, index) => [index, row[at]]));
  await assertRole(host, column(0), column(1));
  assertEquals(
    await host.sh("stat -c '%U %a' /private /private/* ~hal/.config; cat /private/file"),
    "root 755\nroot 600\nhal 755\nsecret",
  );
  await host.sh("mv /usr/sbin/groupadd /");
  const group = { type: "group", name: "new" };
  await assertRole(host, { group }, /^error: .* the program groupadd is not installed/);
});

containerTest(
  "after its repair a check passes, from any state and for any fields",
  async (host) => {
    await startDaemon(host);
    const slots = [0, 1, 2, 3, 4, 5];
    await host.sh(`${UNIT}; for each in ${slots.join(" ")}; do unit s$each; done`);
    const parameters = ["ip_default_ttl", "tcp_retries1", "tcp_retries2", "tcp_fin_timeout"];
    // Each seed starts from what the one before has left. From the second on, login.defs is hardened.
    for (const seed of seeds(20)) {
      if (seed === 2) await host.sh(HARDEN_LOGIN_DEFS);
      const random = new SeededRandom(seed);
      const pick = <T>(...all: T[]) => all[random.below(all.length)];
      const some = <T>(...all: T[]) => all.filter(() => pick(true, false));
      const maybe = (fields: object) => Object.fromEntries(some(...Object.entries(fields)));
      const orAbsent = (fields: object) => pick(fields, fields, fields, { absent: true });
      const owners = () => ({
        ...pick({}, { owner: pick("root", "games") }, { uid: pick(0, 4242, "7") }),
        ...pick({}, { group: pick("root", "adm") }, { gid: pick(0, 4242) }),
      });
      const role = Object.fromEntries(slots.flatMap((slot) => {
        const id = 2000 + 100 * seed + slot;
        const keys = [sshKey(1), sshKey(2, "é ' $(x)"), `restrict,command="a \\" b" ${sshKey(3)}`];
        const members = some("games", "man", "mail");
        const text = pick("a b", "-rf", "it's", "é");
        return [
          {
            type: "user",
            name: `u${slot}`,
            ...orAbsent({
              ...maybe({ uid: id, gid: pick(4, 100), groups: pick("adm", ["users", "audio"]) }),
              ...maybe({
                shell: pick("/bin/sh", "/usr/sbin/nologin"),
                home: `/home/${seed}/${text}${slot}`,
              }),
              ...pick(
                {},
                {
                  ssh_keys: [pick(...keys), ...some(...keys)],
                  ...maybe({ only_these_keys: true }),
                },
              ),
            }),
          },
          {
            type: "group",
            name: `g${slot}`,
            ...orAbsent(
              maybe({ gid: id + 5000, members: pick(members, { "consist-of": members }) }),
            ),
          },
          {
            type: "file_exists",
            path: `${pick("/srv", "/tmp", "/var/run")}/${text}/d${slot}${pick("", "/")}`,
            ...orAbsent({
              filetype: "directory",
              ...owners(),
              ...maybe({ mode: pick("755", "2770", "0000", "1777") }),
            }),
          },
          {
            type: "file_exists",
            path: `/srv/l${slot}`,
            ...orAbsent(
              pick(
                { linked_to: pick("/etc", "..") },
                { linked_to: text, follow: false, ...owners() },
              ),
            ),
          },
          {
            type: "service",
            name: `s${slot}`,
            ...maybe({ running: pick(true, false), enabled: pick(true, false) }),
          },
          ...parameters.slice(slot, slot + 1).map((name) => ({
            type: "kernel_param",
            name: pick(`net.ipv4.${name}`, `net/ipv4/${name}`),
            value: pick(5, "6", 7),
          })),
        ].map((fields, index) => [`seed ${seed} ${slot}.${index}`, fields]);
      }));
      // A new id does not own the home of a removed user, and no repair changes that.
      for (const { type, name, uid } of Object.values(role)) {
        if (type === "user" && uid) await host.sh(`id ${name} || rm -rf /home/${name}`);
      }
      await assertRole(host, role, /^(pass|repaired)/);
      await assertRole(host, role, "pass");
    }
  },
  { boot: true },
);

containerTest(
  "a repair needs its own line in a policy, is audited, and owes its action",
  async (host) => {
    const action = "[ -e /go ] || kill -s KILL $(cat /daemon.pid) $$; echo >>/ran";
    const group = { type: "group", name: "deploy", action };
    await host.sh(`printf '%s\\n' : '${action}' 'groupadd -- deploy' >/allowed`);
    const flags = ["-allow-actions=/allowed"];
    await startDaemon(host, ...flags);
    await assertRole(
      host,
      { group },
      /^refused: .*-allow-actions.* its line: builtin:group name=deploy$/,
    );
    await host.sh("echo builtin:group name=deploy >>/allowed; kill -s HUP $(cat /daemon.pid)");
    await eventually(() =>
      assertRole(host, { group }, /^would create group deploy, then run: /, ["-dry-run"])
    );

    const input = JSON.stringify({ group: { ...group, repair: true } });
    await host.run(commandOf("gcheck", ["-no-wait", "check", "-"]), input);
    await eventually(() =>
      host.sh("getent group deploy && ! grep -qs '^State:.[RSD]' /proc/$(cat /daemon.pid)/status")
    );
    await host.sh("touch /go");
    await startDaemon(host, ...flags);
    await assertRole(host, { group }, /^repaired/);
    await assertRole(host, { group }, "pass");
    assertEquals(await host.sh("wc -l </ran"), "1");
    assertMatch(
      await host.sh("cat /var/lib/node/*/audit.log"),
      /builtin:group name=deploy && .*groupadd -- deploy/,
    );
  },
);

containerTest("no account takes the id that another check names", async (container) => {
  await startDaemon(container);
  await assertRole(container, {
    alpha: { type: "user", name: "alpha" },
    team: { type: "group", name: "team" },
    shop: { type: "user", name: "shop", uid: 1000 },
    web: { type: "group", name: "web", gid: 1000 },
  }, /^repaired/);
  assertEquals(await container.sh("id -u shop; getent group web"), "1000\nweb:x:1000:");
});

containerTest(
  "a service restarts after an edit of JSON, and one that breaks it is rolled back",
  async (host) => {
    await host.sh(`${UNIT}; echo '{ "port" : 1 }' >/etc/shop.json
    unit shop "$(printf '%s\\n' 'ExecStartPre=grep -v bad /etc/shop.json' 'ExecStartPre=cp /etc/shop.json /loaded' 'ExecStart=sleep 600')"
    systemctl start shop`);
    await startDaemon(host);
    for (const [port, outcome] of [[2, /^repaired/], ["bad", /^fail/]]) {
      await assertRole(
        host,
        {
          file: { type: "json", path: "/etc/shop.json", values: { port } },
          runs: { type: "service", name: "shop", running: true, restart_after: "file" },
        },
        { file: outcome, runs: /./ },
      );
      assertEquals(
        await host.sh("cmp /loaded /etc/shop.json; cat /loaded; systemctl is-active shop"),
        '{ "port" : 2 }\nactive',
      );
    }
  },
  { boot: true },
);
