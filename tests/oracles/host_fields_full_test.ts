/** The repairs of accounts, services, paths and mounts, field by field, with the real tools. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { HARDEN_LOGIN_DEFS } from "../support/hosts/login_defs.ts";
import { assertRole, sshKey, startDaemon } from "../support/hosts/roles.ts";
import { commandOf } from "../support/programs.ts";

const HASH = `$6$salt$${"h".repeat(86)}`;
const user = (name: string, fields = {}) => ({ type: "user", name, ...fields });

containerTest(
  "the repairs of accounts set each field, and take access away first",
  async (host) => {
    await host.sh(`install -d -m 700 /secrets; umask 077; echo '${HASH}' >/secrets/hash; umask 022
    for name in anna bert cleo dora emil fred gina; do useradd -m -G adm,users $name; done
    usermod -p '!$6$old' cleo; usermod -e 1 dora; rm -r /home/emil; useradd -m -u 1800 back; userdel back
    mkdir ~gina/.ssh; echo '${sshKey(2)}' >~gina/.ssh/authorized_keys; chmod 777 ~gina
    setpriv --reuid=fred sh -c 'trap "" TERM; sleep 100' </dev/null >/dev/null 2>&1 &`);
    await startDaemon(host, "-secrets-dir=/secrets");
    const password_hash = "{{secrets.hash}}";
    const action = 'echo "$(id -un) $GOSSIPCHECK_CHECK" >>/tmp/ran';
    const role = {
      group: { type: "group", name: "web", system: true },
      shop: user("shop", {
        system: true,
        group: "web",
        create_home: false,
        depends_on: "group",
        action,
        action_user: "shop",
      }),
      anna: user("anna", {
        group: "users",
        groups: [],
        only_these_groups: true,
        password_hash,
        ssh_keys: sshKey(1),
      }),
      bert: user("bert", { locked: true, password_hash }),
      dora: user("dora", { locked: false }),
      emil: user("emil", {
        home: "/home/emil",
        group: "adm",
        groups: ["adm", "users"],
        only_these_groups: true,
      }),
      fred: user("fred", { absent: true, end_processes: true }),
      back: user("back", { password_hash }),
    };
    const planned = await assertRole(host, role, /^would /, ["-dry-run"]);
    assertMatch(
      planned.shop,
      /^would create system user shop \(group web\), then run: as shop: echo/,
    );
    assertMatch(
      planned.fred,
      /^would shut the account fred, end its processes \(sh \d+.*remove user fred$/,
    );
    await assertRole(host, role, /^repaired/);
    await assertRole(host, role, "pass");
    assertMatch(
      await host.sh(
        `id shop; id -Gn anna; id -u back; stat -c %U /home/emil; cat /tmp/ran; ! ls /home/shop
      grep -E '^(anna|bert|dora|back):' /etc/shadow | cut -d: -f1,2,8 | sed 's/hhh*/h/' | xargs`,
      ),
      /^uid=\d{3}\(shop\) gid=\d{3}\(web\).*\nusers\n1800\nemil\nshop shop\nanna:\$6\$salt\$h: bert:!\$6\$salt\$h:1 dora:\*: back:\$6\$salt\$h:$/,
    );
    assertNotMatch(await host.sh("cat /var/lib/node/*/audit.log /daemon.log"), /hhhh/);

    await assertRole(host, {
      cleo: user("cleo", { password_hash }),
      bert: user("bert", { ssh_keys: sshKey(1) }),
      gina: user("gina", {
        ssh_keys: sshKey(1),
        only_these_keys: true,
        groups: ["no-such"],
        only_these_groups: true,
      }),
    }, {
      cleo: /^fail: set the password of cleo, but its password is locked/,
      bert: /^refused: the account has expired, so it cannot log in; add "locked: false"/,
      gina: /^fail: removed gina from group adm, .*removed key .* but sshd refuses the home/,
    });
    assertEquals(
      await host.sh("id -Gn gina; ! grep key-2 ~gina/.ssh/*; grep -c '^cleo:!.6.salt' /etc/shadow"),
      "gina\n1",
    );

    await host.sh(`for name in hugo ida jan kim; do useradd -G adm $name; done
      chage -d 2020-01-01 -M 90 -I 30 hugo; usermod -s /bin/gone kim`);
    await assertRole(host, {
      hugo: user("hugo", { locked: false }),
      ida: user("ida", { groups: ["sudoo"], only_these_groups: true }),
      jan: user("jan", { uid: 1800, groups: [], only_these_groups: true }),
      kim: user("kim", { shell: "/bin/gone" }),
      lea: user("lea", { shell: "/bin/bsah" }),
    }, {
      hugo: "repaired: unlocked the account hugo (its password counts as changed today)",
      ida: "fail: removed ida from group adm, but no such group: sudoo",
      jan: /^fail: removed jan from group adm, but usermod: UID '1800' already exists/,
      kim: "pass",
      lea: /^refused: the shell \/bin\/bsah does not exist/,
    });

    await host.sh("useradd -m left; userdel left");
    const input = JSON.stringify({
      heir: user("heir", { repair: true }),
      plain: { type: "command", command: "true", user: "shop", action: "true" },
    });
    const { stdout, stderr } = await host.run(
      commandOf("gcheck", ["check", "-", "-format", "json"]),
      input,
    );
    assertMatch(stdout, /its new id \d+ also owns \/home\/left/);
    assertMatch(stderr, /"plain", field "action": warning: runs as root, .* add action_user/);
  },
);

containerTest("accounts work on a host with a hardened login.defs", async (host) => {
  await host.sh(`${HARDEN_LOGIN_DEFS} useradd -M -p '*' old; chage -d 2020-01-01 old`);
  await startDaemon(host);
  const role = {
    fresh: user("fresh", { ssh_keys: sshKey(1) }),
    old: user("old", { ssh_keys: sshKey(1) }),
    shop: user("shop", { system: true, locked: true }),
  };
  await assertRole(host, role, /^repaired/);
  await host.sh("chage -d 2020-01-01 fresh");
  await assertRole(host, role, "pass");
  // PAM decides about su as it does about sshd.
  assertEquals(
    await host.sh("su fresh -c whoami </dev/null; su old -c whoami </dev/null; stat -c %a ~old"),
    "fresh\nold\n700",
  );

  await host.sh("useradd -M -p '$6$a' due; chage -d 2020-01-01 due");
  await assertRole(
    host,
    { due: user("due", { create_home: true }) },
    /^repaired: created the home/,
  );
  const due = user("due", { locked: false, ssh_keys: sshKey(1) });
  await assertRole(host, { due }, /^warning: added key/);
  await assertRole(host, { due }, /^warning: .* its keys work only to change that/);
  await host.sh("! su due -c true </dev/null");
});

containerTest("the repairs of services name all units that they change", async (host) => {
  await host.sh(`cd /lib/systemd/system; mkdir -p /opt/shop
    unit() { printf '%s\\n' '[Unit]' "$2" '[Service]' 'ExecStart=/bin/sleep 600' '[Install]' WantedBy=multi-user.target "$3" >$1.service; }
    unit db; unit web Requires=db.service; unit front BindsTo=web.service; unit printer '' Also=printer.socket
    unit /opt/shop/shop; unit old; unit new 'Conflicts=old.service\nWants=helper.service'; unit helper
    unit base; unit gossipcheck Requires=base.service; unit noisy '' Alias=loud.service; unit paused; unit cups; unit swap@
    for name in printer cups; do printf '%s\\n' '[Socket]' ListenStream=/run/$name '[Install]' WantedBy=sockets.target >$name.socket; done
    systemctl -q enable --now db web front printer /opt/shop/shop.service old gossipcheck noisy cups.socket
    systemctl start printer.socket || :; systemctl -q mask --runtime paused`);
  await startDaemon(host);
  const service = (name: string, fields = {}) => ({ type: "service", name, ...fields });
  const off = { running: false, enabled: false };
  const role = {
    db: service("db", { running: false }),
    printer: service("printer", { enabled: false }),
    shop: service("shop", off),
    loud: service("loud", { ...off, masked: true }),
    later: service("later", { masked: true, optional: true }),
    template: service("swap@", { masked: true }),
    paused: service("paused", { masked: false }),
  };
  const refused = { base: service("base", off), cups: service("cups", off) };
  await assertRole(
    host,
    { ...role, ...refused, new: service("new") },
    {
      db: "would stop db (and with it front.service, web.service)",
      printer: "would disable printer (and with it printer.socket)",
      shop: "would disable shop, stop shop",
      loud: "would disable loud, stop loud, mask loud",
      later: "would mask later",
      template: "would mask swap@",
      paused: "would unmask paused",
      base: /^refused: gossipcheck.service would stop with that/,
      cups: /^refused: cups.socket can start it again/,
      new: "would start new (and with it helper.service; which stops old.service)",
    },
    ["-dry-run"],
  );
  assertMatch((await assertRole(host, role, /^repaired/)).db, /stopped db \(and with it front/);
  await assertRole(host, role, "pass");
  await host.sh(
    "! systemctl start loud && ! systemctl start swap@a && ! systemctl is-active shop",
  );
  const on = { running: true, enabled: true, masked: false };
  await assertRole(host, { shop: service("shop", on), loud: service("loud", on) }, /^repaired/);
  assertEquals(
    await host.sh(
      "systemctl is-enabled shop noisy | xargs; systemctl is-active shop noisy | xargs",
    ),
    "enabled enabled\nactive active",
  );
}, { boot: true });

containerTest(
  "the repairs of paths and mounts change what they name, and no more",
  async (host) => {
    await host.sh(
      `mkdir -p /srv/tree/a/b /srv/tree/other /srv/odd /private /srv/full /srv/data /srv/old /srv/taken
    echo x | tee /private/file /srv/tree/a/b/c /srv/full/x /srv/data/x /srv/kept /srv/odd/plain
    ln -s /private /srv/tree/link; mount -t tmpfs other /srv/tree/other; mount -t tmpfs old /srv/old; mount -t ramfs x /srv/taken
    install -m 4755 /dev/null /srv/odd/tool; chmod 777 /srv/odd; ln /private/file /srv/odd/hard
    printf 'old /srv/old/ tmpfs defaults 0 0\\ntmpfs /srv/small tmpfs size=1m,noexec 0 0 # ours' >>/etc/fstab
    mkdir /srv/small; mount /srv/small; ln -s srv /alias`,
    );
    await startDaemon(host);
    const path = (path: string, fields: object) => ({ type: "file_exists", path, ...fields });
    const mount = (path: string, fields: object) => ({ type: "mount", path, ...fields });
    const memory = { source: "tmpfs", filesystem: "tmpfs" };
    const role = {
      tree: path("/srv/tree", { owner: "games", gid: 4, recursive: true }),
      empty: path("/srv/new/empty", { create: true, mode: "0640", owner: "games" }),
      kept: path("/srv/kept", { create: true, mode: "0600" }),
      cache: mount("/srv/my cache", {
        ...memory,
        options: ["size=2m", "nodev", "nofail", "mode=0750", "uid=1"],
      }),
      small: mount("/srv/small", { options: ["defaults", "size=3m"] }),
      bound: mount("/srv/view", { source: "/srv/data", options: ["bind", "ro"] }),
      self: mount("/srv/tree/a", {
        source: "/srv/tree/a",
        options: ["bind", "noexec"],
        depends_on: "tree",
      }),
      old: mount("/srv/old", { absent: true }),
    };
    await assertRole(host, role, /^would /, ["-dry-run"]);
    await assertRole(host, role, /^repaired/);
    await assertRole(host, role, "pass");
    await host.sh("mount -o remount,ro,size=50m /srv/small");
    await assertRole(host, { small: role.small }, "repaired: remounted /srv/small with rw,size=3m");
    await assertRole(host, {
      state: path("/var/lib/node", { owner: "games", recursive: true }),
      cache: mount("/srv/my cache", { options: ["mode=0700"] }),
      odd: path("/srv/odd", { owner: "games", recursive: true }),
      system: path("/usr", { owner: "games", recursive: true }),
      full: mount("/srv/full", memory),
      taken: mount("/srv/taken", memory),
      alias: mount("/alias/taken", { absent: true }),
      wrong: mount("/srv/wrong", { ...memory, options: ["no-such-option"] }),
    }, {
      state: /^refused: .* contains files of the daemon/,
      cache: /^refused: a tmpfs takes mode=0700 only when it is mounted/,
      odd: /^fail: .*1 more have kept their owner/,
      system: /^refused: \/usr is a system directory/,
      full: /^refused: .* which the mount would hide/,
      taken: /^refused: .* which a repair does not replace/,
      alias: "refused: /alias/taken leads to the mount /srv/taken; name that path",
      wrong: /^fail: mount: /,
    });
    assertEquals(
      await host.sh(
        `cd /srv; stat -c %U tree/a/b/c tree/link tree/other /private /private/file odd/tool odd/plain | xargs
      stat -c '%s %a' new/empty kept; ! touch view/y; touch data/y; ! mountpoint -q old
      findmnt -no OPTIONS small | grep -o -e noexec -e 'size=[0-9]*k'; grep -v '^#' /etc/fstab | sort`,
      ),
      [
        "games games root root root root games",
        "0 640",
        "2 600",
        "size=3072k",
        "/srv/data /srv/view none bind,ro 0 0",
        "/srv/tree/a /srv/tree/a none bind,noexec 0 0",
        "tmpfs /srv/my\\040cache tmpfs size=2m,nodev,nofail,mode=0750,uid=1 0 0",
        "tmpfs /srv/small tmpfs defaults,size=3m 0 0 # ours",
      ].join("\n"),
    );
  },
);
