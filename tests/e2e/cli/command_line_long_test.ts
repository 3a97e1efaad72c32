/**
 * The command lines of both programs, as processes: what a flag means if it is given more than
 * once.
 * @module
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { withCluster } from "../../support/cluster.ts";
import { FakeDaemon, gcheck } from "../../support/fakes/fake_daemon.ts";
import { commandOf } from "../../support/programs.ts";
import { runCommand } from "../../support/process.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const FILE = '{"hosts": {"type": "file_exists", "path": "/etc/hosts"}}';
const BATCH_ID = "01JGFJJZ00ABCDEFGHJKMNPQRS";

Deno.test("flags of gcheck that take a list add up; any other flag is refused if it is repeated", async () => {
  const member = {
    name: "a",
    address: { host: "127.0.0.1", port: 1 },
    state: "alive",
    tags: { role: "web", zone: "b" },
    runsGossipcheck: true,
    self: true,
  } as const;
  await using daemon = new FakeDaemon({
    replies: ({ type }) =>
      type === "members"
        ? [{ type, members: [member] }, { type: "settled" }]
        : [{ type: "accepted", batchId: BATCH_ID, nodes: ["a"] }],
  });
  const send = (...flags: string[]) =>
    runCommand(gcheck("-server", daemon.server, "-file=-", "-no-wait", ...flags, "check"), {
      input: FILE,
    });
  const targetOf = async (...flags: string[]) => {
    const { code, stderr } = await send(...flags);
    assertEquals([code, stderr], [0, ""], flags.join(" "));
    const request = daemon.requests.splice(0).pop();
    assert(request?.type === "check" && request.order.type === "unsigned");
    return request.order.target;
  };
  assertEquals(await targetOf("-target", "role=web or role=db", "-target=zone!=b"), {
    where: "role=web or role=db, zone!=b",
  });
  assertEquals(await targetOf("-nodes", "a", "--nodes=b,c", "-nodes", "d"), {
    nodes: ["a", "b", "c", "d"],
  });

  const repeated: [string[], string][] = [
    [["-server=h:1"], `-server is given twice ("${daemon.server}", "h:1")`],
    [["-no-wait"], "-no-wait is given twice"],
    [["-no-wait=false"], "-no-wait is given twice"],
    [["-limit=1", "-limit=2", "-limit=3"], '-limit is given 3 times ("1", "2", "3")'],
    [["-batch-size=1", "-batch-size=1"], '-batch-size is given twice ("1", "1")'],
    [["-timeout=1s", "-timeout=2s"], '-timeout is given twice ("1s", "2s")'],
    [["-output=json", "-output=text"], '-output is given twice ("json", "text")'],
  ];
  for (const [flags, message] of repeated) {
    const result = await send(...flags);
    assertEquals(result.stderr, `gcheck: flag ${message}: give it once\n`);
    assertEquals([result.code, result.stdout], [2, ""], flags.join(" "));
  }
  assertEquals(daemon.requests, [], "a refused command line sent a batch");
});

Deno.test("gossipcheckd refuses a repeated flag before it listens, and repeats no key", () =>
  inTemporaryFolder(async (folder) => {
    const start = (...flags: string[]) =>
      runCommand(commandOf("gossipcheckd", [`-state-dir=${folder}/state`, ...flags]));
    const cases: [string[], RegExp][] = [
      [["-bind=127.0.0.1:0", "-bind", "127.0.0.1:1"], /-bind is given twice \("127.0.0.1:0", /],
      [["-state-dir", "none"], /-state-dir is given twice/],
      [["-no-actions", "-no-actions=false"], /-no-actions is given twice: give it once/],
      [["-encrypt=c2VjcmV0", "-encrypt", "c2VjcmV0"], /-encrypt is given twice: give it once/],
      [["-tags=role=web", "-tags", "role=db"], /flag -tags: tag "role" is given twice/],
    ];
    for (const [flags, message] of cases) {
      const { code, stdout, stderr } = await start(...flags);
      assertMatch(stderr, message);
      assertEquals([code, stdout, stderr.split("\n").length], [2, "", 2], stderr);
      assert(!stderr.includes("c2VjcmV0"), stderr);
    }
    assertEquals([...Deno.readDirSync(folder)], [], "a refused daemon created state");
  }));

Deno.test("on a cluster, repeated targets select the members that all of them mean", () =>
  withCluster({ size: 1, flags: ["-tags=zone=a"] }, async (cluster) => {
    const flags = ["-tags=zone=a", "-tags=rack=1", "-peers=127.0.0.1:1"];
    await cluster.add("n01", { flags });
    await cluster.together();
    const members = await cluster.origin.members();
    assertEquals(members.get("n01")?.tags, { zone: "a", rack: "1" });
    const file = cluster.writeStampCheck();
    const one = await cluster.check(file, ["-target=rack=1", "-target=zone=a"]);
    assertEquals([one.states, cluster.stamps()], [{ done: ["n01"] }, ["n01"]]);
    const both = await cluster.check(file, ["-nodes=n01", "-nodes=n00"]);
    assertEquals(both.states, { done: ["n00", "n01"] });
  }));
