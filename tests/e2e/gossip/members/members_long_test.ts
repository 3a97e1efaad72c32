/** `gcheck forget` and `gcheck tags` through the real programs. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { eventually } from "../../../support/process.ts";
import { newSigner } from "../../../support/samples/signers.ts";

async function gcheck(node: GossipcheckNode, line: string, status = 0): Promise<string> {
  const { code, stdout, stderr } = await node.gcheck(line.split(" "));
  assertEquals(code, status, `${line}: ${stdout}${stderr}`);
  return stdout + stderr;
}

function audited(cluster: TestCluster, node: string, event: string): Record<string, unknown>[] {
  const text = Deno.readTextFileSync(cluster.path(`state/${node}/audit.log`));
  return text.trim().split("\n").map((line) => JSON.parse(line))
    .filter((record) => record.event === event);
}

function trusting(cluster: TestCluster): { flag: string; sign: string } {
  const signer = newSigner("operator", { folder: cluster.directory });
  Deno.writeTextFileSync(cluster.path("trusted"), signer.trustedLine, { mode: 0o600 });
  return { flag: `-trusted-keys=${cluster.path("trusted")}`, sign: `-sign=${signer.keyFile}` };
}

Deno.test("forget removes a member everywhere, ends its alert, and needs a signature if nodes do", async () => {
  await using cluster = new TestCluster();
  const { flag, sign } = trusting(cluster);
  const told = cluster.path("told");
  const notify = `-notify=${JSON.stringify([{ name: "file", command: `cat >> ${told}` }])}`;
  const open = await cluster.add("open", { flags: [notify, "-notify-wait=1s"] });
  const strict = await cluster.add("strict", { flags: [flag] });
  const lost = await cluster.add("lost");
  await cluster.together();
  await strict.waitFor("join", { name: "lost" });
  const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
  await gcheck(open, `schedule add base -file=${file} -every=1s -max-repairing=1 ${sign}`);

  assertStringIncludes(await gcheck(open, "forget lost", 2), '"lost" is alive');
  assertStringIncludes(await gcheck(open, "forget lots", 2), 'nearest known one is "lost"');
  assertStringIncludes(await gcheck(open, "forget l*", 2), "no member that is failed");
  await lost.kill();
  for (const node of [open, strict]) await node.waitFor("failed", { name: "lost" });
  await eventually(() => assertStringIncludes(Deno.readTextFileSync(told), "member_failed"));
  await gcheck(open, "status", 3);

  assertStringIncludes(await gcheck(strict, "forget lost", 2), "it is not signed");
  assertStringIncludes(await gcheck(open, "forget *", 1), "strict: refused: it is not signed");
  assertEquals((await strict.members()).get("lost")?.state, "failed");
  assertMatch(
    await gcheck(open, `forget lost ${sign}`),
    /^lost forgotten: on 2 of 2 members\n$/,
  );
  for (const node of [open, strict]) {
    assertEquals([...(await node.members()).keys()], ["open", "strict"]);
    await eventually(() => gcheck(node, "status"));
  }
  await gcheck(strict, `check -file=${file} ${sign}`);
  await eventually(() => assertStringIncludes(Deno.readTextFileSync(told), '"resolved"'));
  const records = audited(cluster, "strict", "member_forgotten");
  assertEquals(records.map((each) => [each.member, each.origin, each.signer]), [
    ["lost", "open", "operator"],
  ]);
});

Deno.test("a member that left keeps the status from green after a restart, until it is forgotten", async () => {
  await using cluster = new TestCluster();
  const [first, gone] = [await cluster.add("stays"), await cluster.add("gone")];
  await cluster.together();
  const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
  await gcheck(first, `schedule add base -file=${file} -every=1s`);
  await eventually(() => gcheck(first, "status"));
  await gone.leave();
  await first.waitFor("left", { name: "gone" });
  await first.leave();
  const restarted = await cluster.restart(0);
  assertMatch(await gcheck(restarted, "status", 3), /^left, .*: gone;/);
  await gcheck(restarted, "forget gone");
  await eventually(() => gcheck(restarted, "status"));
});

Deno.test("tags are changed by a batch", async (t) => {
  await using cluster = new TestCluster();
  const { flag, sign } = trusting(cluster);
  const config = cluster.path("config.yaml");
  const configure = (tags: string) =>
    Deno.writeTextFileSync(config, `tags: {${tags}}\n`, { mode: 0o600 });
  configure("role: db, zone: a");
  const first = await cluster.add("first");
  let web = await cluster.add("web", { flags: [`-config=${config}`, flag] });
  await cluster.add("passive", { flags: ["-no-actions"] });
  await cluster.together();
  const tagsOf = async (name: string, at = first) => (await at.members()).get(name)?.tags;

  await t.step("without -nodes, only the daemon's node changes", async () => {
    await gcheck(first, "tags set role=lb rack=1,note=a=b");
    await gcheck(first, "tags unset rack absent");
    assertEquals(await tagsOf("first"), { role: "lb", note: "a=b" });
    assertEquals(await tagsOf("passive"), {});
    assertStringIncludes(await gcheck(first, "results"), "tags -rack, -absent");
  });

  await t.step("a node's trusted keys and policy hold", async () => {
    const printed = await gcheck(first, "tags set role=web -nodes=web,passive -v", 1);
    assertMatch(printed, /passive.*not changed: this node runs no actions/);
    assertMatch(printed, /web.*not signed/);
    assertEquals([await tagsOf("web"), await tagsOf("passive")], [{ role: "db", zone: "a" }, {}]);
  });

  await t.step("bad tags change nothing", async () => {
    for (const line of ["put a=b", "set", "set a", "unset a=b", `set a=${"x".repeat(511)}`]) {
      await gcheck(first, `tags ${line}`, 2);
    }
    for (const tag of ["gossipcheck=1", "__proto__=1", `a=${"x".repeat(450)}`]) {
      assertStringIncludes(await gcheck(first, `tags set b=c ${tag} -v`, 1), "not changed: ");
    }
    assertEquals(await tagsOf("first"), { role: "lb", note: "a=b" });
  });

  await t.step("schedules and the next batch select by the new tags", async () => {
    const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
    await gcheck(first, `schedule add site -file=${file} -every=1s -target=role=web ${sign}`);
    await gcheck(first, `tags set role=web -nodes=w* ${sign}`);
    assertEquals((await cluster.check(file, ["-target=role=web", sign])).states, { done: ["web"] });
    await eventually(() => gcheck(first, "status -nodes=web"));
    const [record] = audited(cluster, "web", "tags_changed");
    assertEquals([record?.signer, record?.tags], ["operator", { role: "web", zone: "a" }]);
  });

  await t.step("they survive a crash, and last until the configuration changes them", async () => {
    await gcheck(web, `tags unset zone ${sign}`);
    await web.kill();
    configure("role: db, zone: a, rack: '1'");
    web = await cluster.restart(1);
    assertEquals(await tagsOf("web", web), { role: "web", rack: "1" });
    const reloaded = async (tags: string, expected: Record<string, string>) => {
      configure(tags);
      web.signal("SIGHUP");
      await eventually(async () => assertEquals(await tagsOf("web", web), expected));
    };
    await reloaded("role: cache, zone: a", { role: "cache" });
    await reloaded("role: db, zone: a", { role: "db" });
  });
});
