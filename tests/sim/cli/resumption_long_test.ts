/** Commands whose connection is lost once, as `ssh://` resumes them, against whole daemons. */
import { assertEquals, assertMatch } from "@std/assert";
import { UnreachableError } from "../../../lib/base/errors.ts";
import { VERSION } from "../../../lib/base/version.ts";
import { ResumableRequest } from "../../../lib/cli/ssh/resumption.ts";
import { unknownBatch } from "../../../lib/daemon/api/batch_results.ts";
import { onLaptop, startCluster } from "../operations/security/operators.ts";
import { repaired } from "../simulator/daemons.ts";

/** Loses the first request of a type after `cut` replies; with -1, before the daemon has got it. */
function runCut(daemon, line, { type, cut, isForgotten }) {
  let isLost = false;
  const wrap = (client) => ({
    async *request(source, options) {
      async function* send(each) {
        const identity = { node: daemon.name, release: VERSION };
        const request = typeof each === "function" ? await each(identity) : each;
        if (isLost && isForgotten) return yield unknownBatch(request.batchId);
        if (isLost || request.type !== type) return yield* client.request(request, options);
        isLost = true;
        let count = 0;
        for await (const reply of cut < 0 ? [] : client.request(request, options)) {
          if (count++ === cut) break;
          yield reply;
        }
        throw new UnreachableError("lost", { reason: "lost" });
      }
      const resumable = new ResumableRequest(source);
      try {
        yield* resumable.attempt(send);
      } catch (error) {
        if (!resumable.canResume) throw resumable.explain(error);
        yield* resumable.attempt(send);
      }
    },
  });
  return daemon.gcheck(line, onLaptop({ text: "hunter2", file: repaired("motd"), wrap }));
}

const countBatches = async (daemon) => (await daemon.ask({ type: "batches" }))[0].batches.length;

Deno.test("a signed batch runs once, wherever its connection is lost", async () => {
  using world = await startCluster(["ada", "ada"]);
  const [n0, n1] = world.daemons;
  let sent = 0;
  for (const cut of [-1, 0, 1, 2, 3]) {
    n1.break("motd");
    const line = "check -file app.json -sign ada -o json";
    const { status, stdout, stderr } = await runCut(n0, line, { type: "check", cut });
    assertEquals(status, 0, stderr);
    assertMatch(stdout, /repaired/);
    sent++;
    assertEquals([world.repairs.length, await world.until(countBatches(n0), 9_000)], [sent, sent]);
  }
  n1.kill();
  await world.pass(60_000);
  for (const cut of [-1, 0]) {
    const line = "check -file app.json -sign ada -no-wait";
    const { status, stderr } = await runCut(n0, line, { type: "check", cut });
    assertEquals([status, await world.until(countBatches(n0), 9_000)], [3, ++sent], stderr);
  }
});

Deno.test("a batch without a signature is followed again only if its id has arrived", async () => {
  using world = await startCluster(["", ""]);
  const [n0] = world.daemons;
  const line = "check -file app.json";
  assertEquals((await runCut(n0, line, { type: "check", cut: 1 })).status, 0);
  const { status, stderr } = await runCut(n0, line, { type: "check", cut: 0 });
  assertMatch(stderr, /before you repeat it, see with "gcheck results" whether it has run/);
  assertEquals([status, await world.until(countBatches(n0), 9_000)], [4, 2]);
});

Deno.test("a result is printed once, also if it arrives again", async () => {
  using world = await startCluster(["", ""]);
  const line = "check -file app.json -o jsonl";
  for (const cut of [3, 4, 5]) {
    const { stdout } = await runCut(world.daemons[0], line, { type: "check", cut });
    const nodes = stdout.trim().split("\n").flatMap((each) => JSON.parse(each).node ?? []);
    assertEquals(nodes.sort(), ["n0", "n1"], stdout);
  }
});

Deno.test("a batch that the daemon has accepted and then forgotten is no usage error", async () => {
  using world = await startCluster([""]);
  const loss = { type: "check", cut: 1, isForgotten: true };
  const { status, stderr } = await runCut(world.daemons[0], "check -file app.json", loss);
  assertEquals(status, 4, stderr);
  assertMatch(stderr, /was sent.*does not know batch/);
});

Deno.test("a secret gets one new version, wherever its connection is lost", async () => {
  using world = await startCluster(["ada", "ada"]);
  for (const cut of [-1, 0]) {
    const line = `secret set db${cut} -nodes * -sign ada`;
    const { status, stdout, stderr } = await runCut(world.daemons[0], line, {
      type: "put_secret",
      cut,
    });
    assertEquals(status, 0, stderr);
    assertMatch(stdout, /version 1\b.*2 of 2/);
  }
});
