/** What `add -repair` decides and says about a folder, and the warnings about names that match too much. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { mustRun } from "../../../support/process.ts";

Deno.test("nothing is guessed in silence", async (test) => {
  await using cluster = new TestCluster();
  const sh = async (script) =>
    (await mustRun({ program: "sh", args: ["-ec", script], directory: cluster.directory })).trim();
  await sh(
    `(umask 077; head -c 32 /dev/urandom | base64 >key); umask 022; mkdir -p app/sub/empty role
    ln -s app current; cd app; chmod 750 sub; echo a >'sub/$a [1]*'; echo horse >word; echo x >a.log
    ln -s ../word sub/link; ln -s nowhere dangling; mkfifo pipe; echo 'auth_pass 1111' >sample
    head -c 5000000 /dev/zero >large; echo sample >.gitignore
    { seq -f '# {{{ note %g, which explains a setting of the store' 2000; echo '  requirepass k7Qm2xVb'; } >store`,
  );
  const node = await cluster.add("web", {
    flags: [`-keyring-file=${cluster.path("key")}`, "-tags=role=web"],
  });
  const gcheck = async (line, expected = 0) => {
    const { code, stdout, stderr } = await node.gcheck(
      line.replaceAll("@", `${cluster.directory}/`).split(" "),
    );
    assertEquals(code, expected, stdout + stderr);
    return stderr;
  };
  const add = "add -repair -nodes web -file @role/web.yaml";

  await test.step("a folder and a link say what they leave out", async () => {
    const printed = await gcheck(`${add} file @current @app/sub`);
    assertMatch(printed, /current: .*left out its content.*\n.*left out its files .*-recursive/);
    assertMatch(await gcheck(`${add} -secret @app/wrod file @app/word`, 2), /matches no new file/);
    assertMatch(await gcheck(`${add} -secret @app/sub/link file @app/sub/link`, 2), /its target/);
  });

  await test.step("the role of -recursive rebuilds the folder", async () => {
    await sh("rm role/web.yaml");
    const flags = "-recursive -exclude *.log -secret @app/word -plain @app/sample -target role=web";
    const printed = await gcheck(`${add} ${flags} file @current`);
    assertMatch(printed, /a\.log: left out.*\n.*pipe: left out/);
    assertMatch(printed, /store: saved as the template .* line 2001/);
    assertMatch(printed, /before you commit them\n$/);
    const tracked = await sh(
      "cd role; git init -q; git add .; git grep -h -e k7Qm -e horse -e auth_",
    );
    assertEquals(tracked, "auth_pass 1111");
    for (const line of printed.match(/secret set \S+ -target .*/g)!) {
      await gcheck(line.replaceAll("'", ""));
    }
    assertNotMatch(await gcheck(`${add} -recursive -exclude *.log file @app`), /: saved|became/);
    const list = "find app current -printf '%p %m %l\\n' -type f -exec cksum {} + | sort";
    const before = await sh(`rm app/pipe app/a.log; ${list}; rm -r app current`);
    await gcheck("deploy @role/web.yaml -target role=web");
    assertEquals(await sh(list), before);
  });

  await test.step("a secret gets a free name, and the target of the role's schedule", async () => {
    const printed = await gcheck("add -repair -nodes web -file @other/web.yaml file @app/store");
    assertMatch(printed, /secret set \w+_store_2 -target '?role=web/);
  });

  await test.step("of -plain and -secret, the longer path counts", async () => {
    await sh("mkdir etc; echo marked-key >etc/key; echo marked-rest >etc/rest");
    const choices = {
      rest: "-plain @etc -secret @etc/key",
      key: "-secret @etc -plain @etc/key",
    };
    for (const [tracked, flags] of Object.entries(choices)) {
      await gcheck(
        `add -repair -nodes web -file @with-${tracked}/a.yaml -recursive ${flags} file @etc`,
      );
      const found = await sh(
        `cd with-${tracked}; git init -q; git add .; git grep -ho 'marked-[a-z]*'`,
      );
      assertEquals(found, `marked-${tracked}`);
    }
  });

  await test.step("copy refuses a -max-size that cannot apply", async () => {
    assertMatch(await gcheck("copy -max-size 65G @app/word @copy", 2), /65G; maximum 64G/);
  });

  await test.step("three commands warn of an item that replaces another setting", async () => {
    await sh("printf 'max = 1\\nmax_per_hour = 5\\n' >my.cnf");
    const lines = [{ line: "max = 2", replaces: "^max" }];
    cluster.writeChecks("db.json", {
      db: { type: "file_lines", path: cluster.path("my.cnf"), lines, repair: true },
    });
    for (const [command, code] of [["local-check", 1], ["plan -nodes web", 0], ["check", 0]]) {
      assertMatch(
        await gcheck(`${command} @db.json`, code),
        /warning: check "db" .* key in line 2/,
      );
    }
  });
});
