/** Roles with parameters and values by target, on real daemons. */
import { assertEquals, assertMatch } from "@std/assert";
import { TestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/process.ts";

Deno.test("members pick their values, and gcheck names what they would leave out", async () => {
  await using cluster = new TestCluster();
  const live = await cluster.add("live", { tags: { env: "live", tls: "off" } });
  await cluster.add("test", { tags: { env: "test", tls: "false" } });
  await cluster.together();
  const write = (name, text) => Deno.writeTextFileSync(cluster.path(name), text);
  const read = (name) => Deno.readTextFileSync(cluster.path(name));
  const gcheck = (line) => live.gcheck(line.replaceAll("@/", `${cluster.directory}/`).split(" "));
  const site = { type: "file_equals", template: "t", mode: "0644", repair: true };
  cluster.writeChecks("site.json", {
    defaults: { port: 80 },
    "site {{vars.name}}": { ...site, path: cluster.path("{{vars.name}}.{{vars.end}}") },
    never: { type: "file_exists", path: "/", only_if: "evn=live" },
  });
  cluster.writeChecks("c.json", {
    include: [{ file: "site.json", for: ["a", "b"], with: { name: "{{item}}" } }],
  });
  write("t", "{{vars.name}}:{{vars.port}}{{if tags.tls}} tls{{end}}");
  write("v.yaml", "end: com\ntarget env=test: { end: test, port: 81 }");

  for (const command of ["check", "schedule add web -every=1h"]) {
    const line = `${command} -file=@/c.json -vars=@/v.yaml`;
    const refused = await gcheck(line);
    assertEquals(refused.code, 2, refused.stderr);
    assertMatch(refused.stderr, /t: line 1: the template treats the string "off" of tags.tls as/);
    const { code, stderr } = await gcheck(`${line} -force`);
    assertEquals(code, 0, stderr);
    assertMatch(stderr, /-force accepts this: .*only_if "evn=live": .*nearest known one is "env"/);
  }
  assertEquals(["a.com", "b.com", "b.test"].map(read), ["a:80 tls", "b:80 tls", "b:81"]);
  assertEquals((await gcheck("schedule export @/exported")).code, 0);

  // A schedule holds a quarter of this.
  const large = crypto.randomUUID().repeat(29_000);
  write("large", `{{node.name}}${large}`);
  const path = cluster.path("of-{{node.name}}");
  cluster.writeChecks("large.json", { it: { ...site, template: "large", path } });
  const added = await gcheck("schedule add large -file=@/large.json -every=1s");
  assertEquals(added.code, 0, added.stderr);
  await eventually(() => assertEquals(read("of-test") === `test${large}`, true));
  assertMatch((await gcheck("render -nodes=test large/it")).stderr, /give -file/);
});

Deno.test("a check waits for whichever step of an include applies, and a skipped one is named", async () => {
  await using cluster = new TestCluster();
  const deb = await cluster.add("deb", { tags: { family: "deb" } });
  await cluster.add("rpm", { tags: { family: "rpm" } });
  await cluster.together();
  const makes = (name, more) => {
    const path = cluster.path(`${name}-{{node.name}}`);
    return { type: "file_exists", path, action: `touch ${path}`, ...more };
  };
  const run = async (steps, checks) => {
    cluster.writeChecks("steps.json", steps);
    cluster.writeChecks("c.json", { include: [{ file: "steps.json", name: "steps" }], ...checks });
    return await deb.gcheck(["check", `-file=${cluster.path("c.json")}`]);
  };
  const made = (name) =>
    Array.from(Deno.readDirSync(cluster.directory), (entry) => entry.name)
      .filter((each) => each.startsWith(`${name}-`)).sort();
  const isThere = { type: "file_exists", path: "/" };
  const steps = {
    apt: makes("apt", { only_if: ["family=deb", isThere] }),
    dnf: makes("dnf", { only_if: "family=rpm" }),
  };

  const { code, stderr } = await run(steps, {
    conf: makes("conf", { depends_on: "steps" }),
    never: makes("never", { depends_on: ["apt", "dnf"] }),
  });
  assertEquals([code, made("apt"), made("conf")], [0, ["apt-deb"], ["conf-deb", "conf-rpm"]]);
  assertMatch(
    stderr,
    /check "never" was skipped on every member; on \w+, it depends on "(apt|dnf)"/,
  );

  const broken = { ...steps, dnf: makes("broken", { only_if: "family=rpm", action: "false" }) };
  const failed = await run(broken, { later: makes("later", { depends_on: "steps" }) });
  assertEquals([failed.code, made("later")], [1, ["later-deb"]]);
});
