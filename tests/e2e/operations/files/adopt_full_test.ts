/** A server that was set up by hand: its role, its original files, and the way back over large releases. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { mustRun } from "../../../support/process.ts";

Deno.test("a hand-made server is adopted, changed and rolled back", async (test) => {
  await using cluster = new TestCluster();
  const sh = async (script) =>
    (await mustRun({ program: "sh", args: ["-ec", script], directory: cluster.directory })).trim();
  await sh(`(umask 077; head -c 32 /dev/urandom | base64 >key); mkdir etc role; cd etc
    echo 'listen 80' >site; ln -s site link; printf 'PORT=1\\nDB_PASSWORD=k7Qm2xVb91Lp\\n' >env
    printf '\\000\\377' >keytab; chmod 644 site env; chmod 600 keytab; echo by hand >app`);
  const node = await cluster.add("web", { flags: [`-keyring-file=${cluster.path("key")}`] });
  const gcheck = async (line, expected = 0) => {
    const { code, stdout, stderr } = await node.gcheck(
      line.replaceAll("@", `${cluster.directory}/`).split(" "),
    );
    assertEquals(code, expected, stdout + stderr);
    return stdout + stderr;
  };

  await test.step("its role has no password, and plans no repair", async () => {
    const add = "add -repair -nodes web -file @role/web.yaml file";
    await gcheck(`${add} @etc/site @etc/missing`, 1);
    assertEquals(await sh("ls role"), "");
    const printed = await gcheck(`${add} @etc @etc/site @etc/link @etc/env @etc/keytab`);
    assertNotMatch(printed + await sh("cat role/web.yaml $(find role/files -type f)"), /k7Qm/);
    assertEquals(await sh("stat -c %a role/secrets/*"), "600\n600");
    for (const line of printed.match(/secret set .*/g)!) await gcheck(line);
    assertMatch(await gcheck("plan @role/web.yaml -nodes web"), /^Plan: 1 schedule to add\.$/m);
  });

  const release = async (word) => {
    await sh(`cd role; (echo ${word}; head -c 400000 /dev/urandom) >app; git init -q; git add app
      git -c user.name=tests -c user.email=tests@localhost commit -qm ${word}`);
    const app = {
      type: "file_equals",
      path: cluster.path("etc/app"),
      source: "app",
      mode: "0644",
      repair: true,
    };
    return await gcheck(`deploy ${cluster.writeChecks("role/app.json", { app })} -nodes web`);
  };

  await test.step("only the first deploy saves the original", async () => {
    const [, folder] = /keeps the original .* below (\S+)/.exec(await release("one"))!;
    assertEquals(await sh(`stat -c %a ${folder}; cat $(find ${folder} -type f)`), "700\nby hand");
    for (const word of ["two", "three", "four"]) assertNotMatch(await release(word), /original/);
  });

  await test.step("a view token sees the deployments, but no diff", async () => {
    await gcheck("token create viewer -role=view -out=@view.token");
    const read = async (words) => JSON.parse(await gcheck(`deployments -o=json ${words}`));
    const { deployments: [{ id, commit }] } = await read("-token-file=@view.token");
    // The role itself is not committed.
    assertEquals(commit, `${await sh("git -C role rev-parse --short HEAD")}-dirty`);
    assertEquals((await read(`${id} -token-file=@view.token`)).schedules[0].diff, []);
    assertMatch((await read(id)).schedules[0].diff.join(), /it is large/);
    await gcheck("rollback app -token-file=@view.token", 4);
  });

  await test.step("a rollback needs no local file", async () => {
    await sh("rm -r role");
    for (const word of ["three", "two", "one"]) {
      await gcheck("rollback app");
      assertEquals(await sh("head -n 1 etc/app"), word);
    }
  });

  await test.step("a rollback runs the old action of a file with a secret or a template", async () => {
    await sh("echo a-password >password");
    await gcheck("secret set db -nodes web -file @password");
    const deploy = async (word, code) => {
      await sh(`echo '${word} {{node.name}}' >page.tmpl`);
      const file = (name, fields) => ({
        ...{ type: "file_equals", mode: "0600", repair: true, ...fields },
        path: cluster.path(`${name}-{{node.name}}`),
        action: `cat ${cluster.path(`${name}-web`)} >>${cluster.path(`${name}.live`)}`,
      });
      const checks = {
        conf: file("conf", { content: `${word} {{node.name}} {{secrets.db}}\n` }),
        page: file("page", { template: "page.tmpl" }),
        works: { type: "command", command: `exit ${code}`, depends_on: ["conf", "page"] },
      };
      return await gcheck(`deploy ${cluster.writeChecks("live.json", checks)} -nodes web`, code);
    };
    await deploy("old", 0);
    assertNotMatch(await deploy("new", 1), /original|not recovered|not rolled back/);
    assertEquals(await sh("cut -c 1-3 conf.live page.live | xargs"), "old new old old new old");
  });
});
