/** A command of `gcheck run` is recorded, killed and stopped like an action, and can free a full disk. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { canMount, SmallDisk } from "../../../support/faults/small_disk.ts";
import { eventually } from "../../../support/process.ts";

const read = (path: string) => Deno.readTextFileSync(path);

function isRunning(pidFile: string): boolean {
  try {
    return !/\) Z /.test(read(`/proc/${read(pidFile).trim()}/stat`));
  } catch {
    return false;
  }
}

/** Sends a command without waiting, and resolves with its id once it has written its process id. */
async function begin(cluster: TestCluster, command: string, pidFile: string) {
  const { stdout } = await cluster.origin.gcheck(["run", "-no-wait", command]);
  await eventually(() => assert(isRunning(pidFile)));
  return stdout.trim();
}

Deno.test("after a crash, a running command is killed, and the program of an ended one is not", async () => {
  await using cluster = new TestCluster();
  const node = await cluster.add("a");
  const [server, stop] = [cluster.path("server"), cluster.path("stop")];
  await node.gcheck(["run", `sleep 120 >/dev/null 2>&1 & echo $! >${server}`]);
  try {
    const id = await begin(cluster, `setsid sleep 120 & echo $! >${stop}; wait`, stop);
    await node.kill();
    assert(isRunning(stop));
    const again = await cluster.restart(0);
    assertEquals([isRunning(stop), isRunning(server)], [false, true]);
    await eventually(async () =>
      assertStringIncludes((await again.gcheck(["results", id])).stdout, "interrupted")
    );
  } finally {
    for (const file of [server, stop].filter(isRunning)) Deno.kill(Number(read(file)));
  }
});

Deno.test("a stop of the daemon lets a command finish", async () => {
  await using cluster = new TestCluster();
  const node = await cluster.add("a");
  const [pid, go] = [cluster.path("pid"), cluster.path("go")];
  const command = `sleep 120 & echo $! >${pid}; until [ -e ${go} ]; do sleep 0.1; done; kill $!`;
  const id = await begin(cluster, command, pid);
  node.signal("SIGTERM");
  await eventually(() => assert(node.events.all.some(({ event }) => event === "daemon_stopping")));
  Deno.writeTextFileSync(go, "");
  await eventually(() => assert(node.events.all.some(({ event }) => event === "daemon_stopped")));
  await node.kill();
  const again = await cluster.restart(0);
  assertEquals((await again.gcheck(["results", id])).code, 0);
});

Deno.test("no command starts beside one that ignores the signal of its timeout", async () => {
  await using cluster = new TestCluster();
  const node = await cluster.add("a");
  const pid = cluster.path("pid");
  const stubborn = `trap '' TERM; sleep 120 & echo $! >${pid}; wait`;
  assertEquals((await node.gcheck(["run", "-kill-after", "2s", stubborn])).code, 1);
  const next = await node.gcheck(["run", `! grep -s ') [RS] ' /proc/$(cat ${pid})/stat`]);
  assertEquals(next.code, 0, next.stdout);
});

Deno.test("commands run once, and audited, on a disk that keeps filling up", {
  ignore: !canMount(),
}, async () => {
  await using cluster = new TestCluster();
  const origin = await cluster.add("a");
  const folder = cluster.path("state/b");
  Deno.mkdirSync(folder, { mode: 0o700 });
  await using disk = await SmallDisk.mount(folder, 12 * 1024 * 1024);
  const member = await cluster.add("b", { wrap: disk.on });
  const run = (...words: string[]) => origin.gcheck(["run", "-nodes", "b", ...words]);
  await eventually(async () => assertEquals((await run("true")).code, 0));
  const ledger = cluster.path("ledger");
  // Each line of the audit log needs a further block, and each command takes all space that was freed.
  const pay = `echo paid >>${ledger}; cat /dev/zero >>${folder}/log; : ${"x".repeat(5_000)}`;
  assertEquals((await run(`cat /dev/zero >${folder}/log; true`)).code, 0);
  for (let count = 0; count < 5; count++) assertEquals((await run(pay)).code, 0);
  assertEquals((await run("-batch-size", "1", pay)).code, 0);
  assertEquals(read(`${disk.path}/audit.log`).match(/"command_started".*echo paid/g)?.length, 6);

  await member.kill();
  await using _again = await cluster.restart(1);
  await eventually(async () => assertEquals((await run(`rm ${folder}/log`)).code, 0));
  assertEquals(read(ledger), "paid\n".repeat(6));

  const useUp = `rm ${folder}/audit.reserve; cat /dev/zero >${folder}/log; true`;
  assertEquals((await run(useUp)).code, 0);
  // The daemon may free some space meanwhile, which one more command then takes.
  let paid = 6;
  let last = await run(`rm -f ${folder}/audit.reserve; ${pay}`);
  for (; last.code === 0 && paid < 9; paid++) {
    last = await run(`rm -f ${folder}/audit.reserve; ${pay}`);
  }
  assertMatch(last.stdout, /audit log .*[Nn]o space/);
  assertEquals(read(ledger), "paid\n".repeat(paid));
  assertEquals(read(`${disk.path}/audit.log`).match(/"command_started".*echo paid/g)?.length, paid);
});
