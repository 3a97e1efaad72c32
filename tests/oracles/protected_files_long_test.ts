/** Repairs that remove a last key, replace a file by a link, or meet an immutable file or a full /tmp, on a real host. */
import { assertEquals, assertMatch } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { assertRole, sshKey, startDaemon } from "../support/hosts/roles.ts";
import { commandOf } from "../support/programs.ts";

const file = (path) => ({ type: "file_equals", path, content: "new\n", mode: "0644" });

containerTest("repairs of keys, links and immutable files", async (host, test) => {
  await startDaemon(host);
  const gcheck = async (line, expected = 0) => {
    const { code, stdout, stderr } = await host.run(commandOf("gcheck", line.split(" ")));
    assertEquals(code, expected, stdout + stderr);
    return stdout + stderr;
  };
  const writeRole = (name, role) => {
    const checks = Object.entries(role).map(([key, fields]) => [key, { repair: true, ...fields }]);
    return host.run(
      { program: "tee", args: [`/${name}.json`] },
      JSON.stringify(Object.fromEntries(checks)),
    );
  };
  const deploy = (name, expected) =>
    gcheck(`deploy /${name}.json -nodes * -yes -stage-delay 0s`, expected);

  await test.step("an empty list removes the last key, but not that of root", async () => {
    const user = (name, ...ssh_keys) => ({ type: "user", name, ssh_keys, only_these_keys: true });
    await assertRole(host, { a: user("anna", sshKey(1)), b: user("bert", sshKey(2)) }, /^repaired/);
    await host.sh(`mv ~bert/.ssh/authorized_keys ~bert/.ssh/authorized_keys2; useradd -M carl
      useradd -o -u 0 -m toor; cp -r ~anna/.ssh ~toor`);
    const role = { anna: user("anna"), bert: user("bert"), carl: user("carl") };
    await writeRole("keys", role);
    const plan = await gcheck("plan /keys.json -nodes *");
    assertEquals([...new Set(plan.match(/\w+(?= without any SSH key)/g))], ["anna", "bert"], plan);
    await assertRole(
      host,
      { ...role, toor: user("toor") },
      {
        anna: /^repaired: left anna without any SSH key, removed key SHA256/,
        bert: /^repaired: left bert/,
        carl: "pass",
        toor: "refused: a repair never removes the last key of a user with the id of root",
      },
    );
    assertEquals(await host.sh("cd /home; grep -rl ssh-ed25519 ."), "./toor/.ssh/authorized_keys");
  });

  await test.step("a file becomes a link on request, and a rollback brings it back", async () => {
    await host.sh(`cd /srv; echo old >conf; chmod 640 conf; chown anna conf; echo stub >stub
      ln -s conf loop; mkdir folder`);
    const describe = () => host.sh("stat -c '%F %a %U' /srv/conf; cat /srv/conf");
    const original = await describe();
    const link = (more) => ({
      type: "file_exists",
      path: "/srv/conf",
      linked_to: "stub",
      replace_file: true,
      ...more,
    });
    const refuse = (more, reason) => assertRole(host, { link: link(more) }, reason);
    await refuse({ replace_file: undefined }, /^refused: .*add "replace_file: true"/);
    await refuse({ linked_to: "missing" }, /^refused: missing does not exist/);
    await refuse({ linked_to: "loop" }, /^refused: .*would point to itself/);
    await refuse({ path: "/srv/folder" }, /^refused: .* is a directory/);

    const base = { type: "file_exists", path: "/srv", filetype: "directory" };
    await writeRole("app", { base });
    await deploy("app");
    const late = {
      type: "command",
      command: "test ! -L /srv/conf",
      repair: undefined,
      after: "link",
    };
    await writeRole("app", { base, link: link(), late });
    await deploy("app", 1);
    assertEquals(await describe(), original);
    await writeRole("app", { base, link: link() });
    await deploy("app");
    assertEquals(await host.sh("readlink /srv/conf"), "stub");
    await gcheck("rollback app -yes -stage-delay 0s");
    assertEquals([await describe(), await host.sh("cat /srv/stub")], [original, "stub"]);
  });

  await test.step("a script can free a full /tmp", async () => {
    await host.sh("echo 'rm -v /tmp/fill' >/clean.sh; mount -t tmpfs -o size=8k full /tmp");
    try {
      await host.sh("! cat /dev/zero >/tmp/fill");
      assertMatch(await gcheck("run -script /clean.sh"), /removed .\/tmp\/fill/);
    } finally {
      await host.sh("umount -l /tmp");
    }
  });

  await test.step("an immutable file is named, and its rollback succeeds", async () => {
    await host.sh("cd /srv; mkdir sealed; for name in a b c d; do echo old >$name; done");
    await host.sh("cd /srv; chattr +i a b c sealed; chattr +a d");
    try {
      const named = /: it is immutable; remove that attribute with chattr -i/;
      await assertRole(host, {
        write: file("/srv/a"),
        mode: { type: "file_exists", path: "/srv/b", mode: "0600" },
        remove: { type: "file_exists", path: "/srv/c", absent: true },
        append: file("/srv/d"),
        inside: file("/srv/sealed/a"),
      }, {
        write: named,
        mode: named,
        remove: named,
        append: /it is append-only.*chattr -a/,
        inside: /the directory is immutable/,
      });
      await writeRole("sealed", { inside: file("/srv/sealed/a") });
      assertMatch(await gcheck("check /sealed.json -dry-run", 1), /it may be immutable/);
      await host.sh("systemd-run -q --unit=web sleep 1d");
      const web = { type: "service", name: "web", restart_after: ["first", "write"] };
      const write = { ...file("/srv/a"), depends_on: "first" };
      await writeRole("fixed", { first: file("/srv/first"), write, web });
      const output = await gcheck("check /fixed.json", 1);
      assertMatch(output, named);
      assertMatch(output, /the change of "first", "write" was undone: /);
      await host.sh("test ! -e /srv/first");
    } finally {
      await host.sh("cd /srv; chattr -ia a b c d sealed");
    }
  });
}, { boot: true });
