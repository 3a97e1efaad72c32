/** `purge` on a real daemon: what it removes, what it spares, and what it keeps. */
import { assertEquals, assertMatch } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { mustRun } from "../../../support/process.ts";

Deno.test("purge removes only what nothing manages", async (test) => {
  await using cluster = new TestCluster();
  const node = await cluster.add("web", { tags: { app: "tagged" } });
  const sh = async (script) =>
    (await mustRun({ program: "sh", args: ["-ec", script], directory: cluster.directory })).trim();
  const file = (name, more = {}) => ({
    ...{ type: "file_equals", path: cluster.path(name), content: "x", mode: "0644", repair: true },
    ...more,
  });
  const purge = { type: "file_exists", path: cluster.path("sites"), purge: "*.conf", repair: true };
  const gcheck = (words, checks) => {
    cluster.writeChecks("role.json", checks);
    return node.gcheck([...words.split(" "), `-file=${cluster.path("role.json")}`]);
  };
  const listed = () => sh("LC_ALL=C ls -A sites | paste -s -d ' '");
  const watches = (name) => ({ it: { type: "file_exists", path: cluster.path(`sites/${name}`) } });
  await sh(`mkdir -p sites/folder.conf; ln -s sites alias; echo target >target; cd sites
    touch README .hidden.conf a.conf skipped.conf linked.conf tagged.conf lost-1.conf paused.conf db.conf
    echo old >"it's old.conf"; touch staging.conf; ln -s ../target link.conf`);
  const role = {
    purge,
    a: file("sites/a.conf"),
    skipped: file("sites/skipped.conf", { only_if: "role=none" }),
    linked: file("alias/linked.conf"),
    tagged: file("sites/{{tags.app}}.conf"),
  };
  await gcheck("schedule add paused -every=1h", watches("paused.conf"));
  await node.gcheck(["schedule", "pause", "paused"]);
  await gcheck("schedule add db -every=1h -target=role=db", {
    ...watches("db.conf"),
    lost: file("sites/lost-{{tags.lost}}.conf"),
  });
  await gcheck("schedule add staging -every=1h -target=env=x", {
    purge,
    ...watches("staging.conf"),
  });
  const before = await listed();

  await test.step("a role without a matching file only warns", async () => {
    const { stdout } = await gcheck("check -v", { purge, other: file("sites/README") });
    assertMatch(stdout, /warning .*names no matching file there, so nothing is removed/);
    assertEquals(await listed(), before);
  });

  await test.step("a dry run lists each file", async () => {
    const { stdout } = await gcheck("check -dry-run -output=jsonl", role);
    assertMatch(
      stdout,
      /remove the file \S+it's old.conf, remove the symlink \S+link.conf, remove the file \S+staging.conf"/,
    );
    assertEquals(await listed(), before);
  });

  await test.step("the removed files are kept, and old copies are not", async () => {
    const { code, stdout, stderr } = await gcheck("check", role);
    assertEquals(code, 0, stdout + stderr);
    assertEquals(
      await listed(),
      ".hidden.conf README a.conf db.conf folder.conf linked.conf lost-1.conf paused.conf " +
        "skipped.conf tagged.conf",
    );
    assertEquals(await sh("cat target"), "target");
    const archive = await sh("find . -name purged");
    assertEquals(
      await sh(`stat -c %a ${archive}; cat ${archive}/*/"$PWD/sites/it's old.conf"`),
      "700\nold",
    );

    await sh(`touch -d '32 days ago' ${archive}/*; touch sites/new.conf`);
    await gcheck("check", role);
    assertEquals(await sh(`find ${archive} -name '*.conf' -printf '%f\\n'`), "new.conf");
  });

  await test.step("a renamed file stays until its replacement is in place", async () => {
    const renamed = (validate) => ({ ...role, a: file("sites/b.conf", { validate }) });
    const before = await listed();
    const { stdout } = await gcheck("check -v", renamed('grep y "$GOSSIPCHECK_FILE"'));
    assertMatch(stdout, /purge removes nothing until "a" is in place/);
    assertEquals(await listed(), before);
    await gcheck("check", renamed('grep x "$GOSSIPCHECK_FILE"'));
    assertEquals(await listed(), before.replace("a.conf", "b.conf"));
  });

  await test.step("a file that waits for the purge does not block it", async () => {
    const { code, stdout } = await gcheck("check", { ...role, a: { ...role.a, after: "purge" } });
    assertEquals(code, 0, stdout);
  });

  await test.step("a system directory and a wrong pattern are refused", async () => {
    const etc = await gcheck("check -dry-run", { purge: { ...purge, path: "/etc" } });
    assertMatch(etc.stdout, /error .*\/etc is a system directory/);
    const { code, stderr } = await gcheck("check", { purge: { ...purge, purge: "../*" } });
    assertEquals(code, 2);
    assertMatch(stderr, /"purge": is "..\/\*"; expected names with the wildcards/);
  });
});
