/** Actions that must not run together, shown with real programs. */
import { assertEquals, assertMatch } from "@std/assert";
import { PATIENCE_MS, TestCluster } from "../../../support/cluster.ts";
import { eventually } from "../../../support/process.ts";

/** Lines of the file that actions append to. */
function lines(cluster: TestCluster): string[] {
  try {
    return Deno.readTextFileSync(cluster.path("log")).split("\n").slice(0, -1);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return [];
    throw error;
  }
}

/** A check that fails, whose action writes when it begins and when it ends. */
function logging(
  cluster: TestCluster,
  options: Record<string, string> & { readonly name: string },
) {
  const { name, ...more } = options;
  const log = `>> '${cluster.path("log")}'`;
  return {
    type: "file_exists",
    path: cluster.path("never-there"),
    action: `echo begin ${name} ${log}; sleep 0.3; echo end ${name} ${log}`,
    serial: "package manager",
    recheck: "0",
    ...more,
  };
}

/** A check file with these checks, by their names. */
function fileOf(cluster: TestCluster, names: readonly string[]): string {
  return cluster.writeChecks(
    `${names[0]}.json`,
    Object.fromEntries(names.map((name) => [name, logging(cluster, { name })])),
  );
}

async function send(cluster: TestCluster, file: string): Promise<string> {
  const args = [`-file=${file}`, "-no-wait", "-output=json", "check"];
  const { code, stdout, stderr } = await cluster.origin.gcheck(args);
  assertEquals(code, 0, stderr);
  return (JSON.parse(stdout) as { batch: string }).batch;
}

Deno.test("actions with one serial never run together, in the order of the file and of the batches", async () => {
  await using cluster = new TestCluster();
  await cluster.add("one", { flags: ["-max-parallel=2"] });
  await send(cluster, fileOf(cluster, ["a1", "a2", "a3"]));
  const answer = await cluster.check(fileOf(cluster, ["b1", "b2"]));
  const expected = ["a1", "a2", "a3", "b1", "b2"].flatMap((
    name,
  ) => [`begin ${name}`, `end ${name}`]);
  assertEquals(lines(cluster), expected);
  assertEquals(answer.result("one", "b2")?.action?.code, 0);
});

Deno.test("clients on two daemons share the queue of each node; other serials do not wait", async () => {
  await using cluster = new TestCluster();
  await cluster.add("one");
  const two = await cluster.add("two");
  await cluster.together();
  const blocker = cluster.writeChecks("blocker.json", {
    blocker: logging(cluster, {
      name: "blocker",
      action: `echo begin blocker >> '${cluster.path("log")}'; until [ -e '${
        cluster.path("go")
      }' ]; do [ -e '${cluster.path("log")}' ] || exit; sleep 0.1; done`,
    }),
  });
  const target = ["-nodes=one", "-no-wait"];
  await cluster.origin.gcheck([`-file=${blocker}`, ...target, "check"]);
  await eventually(() => assertEquals(lines(cluster), ["begin blocker"]));
  const later = fileOf(cluster, ["later"]);
  const { stdout } = await two.gcheck([`-file=${later}`, ...target, "-output=json", "check"]);
  const { batch } = JSON.parse(stdout) as { batch: string };
  const free = cluster.writeChecks("free.json", {
    free: logging(cluster, { name: "free", serial: "x" }),
  });
  assertEquals((await cluster.check(free, ["-nodes=one"])).result("one", "free")?.action?.code, 0);
  assertEquals(lines(cluster), ["begin blocker", "begin free", "end free"]);
  Deno.writeTextFileSync(cluster.path("go"), "");
  await eventually(async () => {
    const shown = await two.gcheck(["-output=json", "results", batch]);
    assertMatch(shown.stdout, /"state":\s*"done"/);
  }, { timeoutMs: PATIENCE_MS });
  assertEquals(lines(cluster).slice(3), ["begin later", "end later"]);
});

Deno.test("what waited and never started says so: cancelled, stopped or after a crash; and nothing hangs", async () => {
  await using cluster = new TestCluster();
  const node = await cluster.add("one");
  const pidFile = cluster.path("pid");
  const hold = `echo $$ > '${pidFile}.new'; mv '${pidFile}.new' '${pidFile}'; exec sleep 3600`;
  const held = (name: string) =>
    cluster.writeChecks(`${name}.json`, {
      holder: logging(cluster, { name: "holder", action: hold, action_timeout: "24h" }),
      waiter: logging(cluster, { name: "waiter", action_timeout: "100ms" }),
    });
  const cancelled = await send(cluster, held("cancelled"));
  const holderPid = () => eventually(() => Number(Deno.readTextFileSync(pidFile)));
  await holderPid();
  await cluster.origin.gcheck(["cancel", cancelled]);
  const waiter = async (batch: string) => {
    const answer = await cluster.results(batch, ({ states }) => {
      assertEquals(states, { done: ["one"] });
    });
    const { action, status } = answer.result("one", "waiter") ?? {};
    assertEquals([status, action?.end, action?.duration_ms], ["fail", "refused", 0]);
    return String(action?.reason);
  };
  const suffix = '; it was waiting for its turn (serial "package manager")';
  assertEquals(await waiter(cancelled), `not started: the batch was cancelled${suffix}`);

  Deno.removeSync(pidFile);
  const crashed = await send(cluster, held("crashed"));
  const pid = await holderPid();
  await new Promise((resolve) => setTimeout(resolve, 500));
  await node.kill();
  Deno.kill(pid, "SIGKILL");
  await cluster.restart(0);
  assertEquals(await waiter(crashed), `not started: the node went down${suffix}`);

  Deno.removeSync(pidFile);
  const stopped = await send(cluster, held("stopped"));
  await holderPid();
  await cluster.origin.leave();
  await cluster.restart(0);
  assertEquals(await waiter(stopped), `not started: this node is stopping${suffix}`);
  assertEquals(lines(cluster), []);
});

Deno.test("a serial that says nothing is refused before anything is sent", async () => {
  await using cluster = new TestCluster();
  await cluster.add("one");
  const { serial, type, path } = logging(cluster, { name: "x" });
  const file = cluster.writeChecks("bad.json", {
    none: { type, path, serial },
    blank: logging(cluster, { name: "x", serial: " " }),
  });
  for (const command of ["validate", "check"]) {
    const { code, stdout, stderr } = await cluster.origin.gcheck([`-file=${file}`, command]);
    assertEquals(code, 2);
    assertMatch(stdout + stderr, /check "none", field "serial": has no effect without an action/);
    assertMatch(stdout + stderr, /check "blank", field "serial": must not be blank/);
  }
});
