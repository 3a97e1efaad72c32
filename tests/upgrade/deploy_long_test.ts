/** `deploy` beside members of the last release. */
import { assertEquals, assertMatch } from "@std/assert";
import { eventually, TestProcess } from "../support/process.ts";
import { NAMES, operate } from "./deploying.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testLastRelease } from "./programs.ts";

testLastRelease(
  "a cluster of %s upgrades member by member, and deploys and rolls back meanwhile",
  async (release) => {
    await using fleet = await Fleet.create(release);
    for (const name of NAMES) await fleet.add(name, release);
    await fleet.converged();
    const { manage, texts, deploy, run, upgrade } = operate(fleet);
    for (const node of NAMES) Deno.writeTextFileSync(fleet.path(`own-${node}`), "by hand");
    await run(deploy("good first"), 0, release);
    await upgrade("a");
    for (const [client, through] of [[CURRENT, "a"], [CURRENT, "b"], [release, "a"]]) {
      const good = `good ${client.version} ${through}`;
      await run(deploy(good), 0, client, through);
      await run(
        [...deploy("bad", { own: manage("own", "managed") }), "-batch-size=100%"],
        1,
        client,
        through,
      );
      assertEquals([texts(), texts("own")], [[good, good], ["by hand", "by hand"]]);
    }
    await run([...deploy("good last", { own: manage("own", "managed") }), "-batch-size=100%"]);
    const text = await run(["rollback", "app"], 0, CURRENT, "b");
    assertEquals(texts("own"), ["by hand", "by hand"], text);
    const before = texts();
    await run([...deploy("good mixed"), "-batch-size=100%"]);
    await upgrade("b");
    assertEquals(texts(), ["good mixed", "good mixed"]);
    await run(["rollback", "app"]);
    assertEquals(texts(), before);
    fleet.assertAllRead();
  },
);

testLastRelease("an action is watched beside members and clients of %s", async (release) => {
  await using fleet = await Fleet.create(release);
  for (const name of NAMES) await fleet.add(name, release);
  await fleet.converged();
  const { deploy, run, upgrade } = operate(fleet);
  let count = 0;
  // With -stage-delay, only the watch of the last stage depends on what has run.
  const assertWatches = async (client, through: string) => {
    const path = fleet.path(`installed-${++count}-{{node.name}}`);
    const installed = { type: "file_exists", path, action: `touch ${path}` };
    const text = await run(
      [...deploy("good", { installed }), "-stage-delay=1s"],
      0,
      client,
      through,
    );
    assertEquals(text.match(/watching \w for 1s/g)?.length, 2, text);
  };
  await assertWatches(CURRENT, "a");
  await upgrade("a");
  await assertWatches(CURRENT, "b");
  await upgrade("b");
  await assertWatches(release, "a");
  fleet.assertAllRead();
});

testLastRelease(
  "a deploy that %s has left unfinished fails rightly, and is finished",
  async (release) => {
    await using fleet = await Fleet.create(release);
    for (const name of NAMES) await fleet.add(name, release);
    await fleet.converged();
    const { texts, deploy, run, upgrade } = operate(fleet);
    const [conf, list] = ["conf", "works"].map((name) => fleet.path(`${name}-{{node.name}}`));
    const works = { type: "command", command: `grep -qxFf ${conf} ${list}`, depends_on: "conf" };
    const send = (text: string) => deploy(`good-${text}`, { works });
    const allow = (node: string, ...versions: string[]) =>
      Deno.writeTextFileSync(
        fleet.path(`works-${node}`),
        versions.map((it) => `good-${it}\n`).join(""),
      );
    for (const node of NAMES) allow(node, "one");
    await run(send("one"), 0, release);
    allow("a", "fix");
    assertMatch(await run(send("fix"), 1, release), /stays on a,/);
    await upgrade("a");
    assertMatch(await run(send("fix"), 1), /stays on a,/);
    assertEquals(texts(), ["good-fix", "good-one"]);
    for (const node of NAMES) allow(node, "one", "fix", "two");
    await run(send("fix"));
    assertEquals(texts(), ["good-fix", "good-fix"]);

    const args = [`-server=${fleet.node("b").clientAddress}`, ...send("two"), "-stage-delay=10m"];
    await using client = new TestProcess(release.command("gcheck", args));
    await eventually(() => assertEquals(texts().sort(), ["good-fix", "good-two"]));
    await client.stop("SIGINT");
    const before = texts();
    assertMatch(await run([...send("bad"), "-batch-size=100%"], 1, CURRENT, "b"), /unfinished/);
    assertEquals(texts(), before);
    await run(send("two"));
    assertEquals(texts(), ["good-two", "good-two"]);
    fleet.assertAllRead();
  },
);
