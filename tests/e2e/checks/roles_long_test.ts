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
    const { code, stderr } = await gcheck(`${command} -file=@/c.json -vars=@/v.yaml`);
    assertEquals(code, 0, stderr);
    assertMatch(stderr, /check "never" is left out on every member: .*nearest known one is "env"/);
    assertMatch(stderr, /t: line 1: the template takes the text "off" of tags.tls as true/);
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
