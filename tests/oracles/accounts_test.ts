/** The fields of `user` and `group`, and `action_user`, with the real shadow-utils and `su`. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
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
