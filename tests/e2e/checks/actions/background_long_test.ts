/** What an action leaves in the background, shown with real programs. */
import { assert, assertEquals, assertLess, assertNotEquals } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { eventually, isRunning } from "../../../support/process.ts";

/** Number of open descriptors of a process. */
function descriptorsOf(pid: number): number {
  return [...Deno.readDirSync(`/proc/${pid}/fd`)].length;
}

/** The bytes that a background program says it has written, in a file. */
function written(path: string): number {
  try {
    return Number(Deno.readTextFileSync(path).trim().split("\n").at(-1));
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return 0;
    throw error;
  }
}

/**
 * A command that starts `writer` in the background and ends. `writer` may use `$count`, the file
 * where it counts what it wrote.
 */
function leaving(options: { readonly writer: string; readonly count: string }): string {
  const { writer, count } = options;
  return `count='${count}'; (${writer}) & echo $! > "$count.pid"`;
}

/** Writes a line every 20 ms to both streams, and counts the lines. */
const SLOW =
  'n=0; while :; do echo "late $n"; echo late >&2; n=$((n + 1)); echo $n > "$count.new"' +
  ' && mv "$count.new" "$count"; sleep 0.02; done';
/** Writes without a pause, 64 KiB at a time. */
const FAST = "n=0; while :; do head -c 65536 /dev/zero || exit; n=$((n + 1));" +
  ' echo $n > "$count.new" && mv "$count.new" "$count"; done';

Deno.test("a program that an action starts in the background lives on, whatever it writes", async () => {
  await using cluster = new TestCluster();
  const node = await cluster.add("one");
  const never = cluster.path("never-there");
  const writers = { slow: SLOW, fast: FAST };
  const checks = Object.fromEntries(
    Object.entries(writers).map(([name, writer]) => [name, {
      type: "file_exists",
      path: never,
      action: leaving({ writer, count: cluster.path(`count-${name}`) }),
      recheck: "0",
    }]),
  );
  // The writers never end, so the answer comes while they run.
  const answer = await cluster.check(cluster.writeChecks("background.json", checks));
  const pids = Object.keys(writers).map((name) => {
    assertEquals(answer.result("one", name)?.action?.code, 0);
    return Number(Deno.readTextFileSync(cluster.path(`count-${name}.pid`)));
  });
  const sessions = pids.map(sessionOf);
  try {
    assertNotEquals(shellsOf(sessions), []);
    await grow(cluster, Object.keys(writers));
    // They also outlive the daemon, and a daemon that is killed.
    await node.kill();
    await grow(cluster, Object.keys(writers));
    assert(pids.every(isRunning));
  } finally {
    for (const pid of pids) Deno.kill(pid, "SIGKILL");
  }
  // Nothing of gossipcheck stays when they have ended.
  await eventually(() => assertEquals(shellsOf(sessions), []));
});

/** Waits until each background program has written more than the 64 KiB of a pipe since the call. */
async function grow(cluster: TestCluster, names: readonly string[]): Promise<void> {
  const counts = names.map((name) => cluster.path(`count-${name}`));
  const before = counts.map(written);
  await eventually(() => {
    for (const [index, count] of counts.entries()) {
      assertLess((before[index] ?? 0) + 20, written(count));
    }
  });
}

function sessionOf(pid: number | string): string | undefined {
  return Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ").at(-1)?.split(" ")[3];
}

/** The ids of the processes of these sessions that are the shell of an action or of its drain. */
function shellsOf(sessions: readonly (string | undefined)[]): string[] {
  const found: string[] = [];
  for (const { name } of Deno.readDirSync("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    try {
      const line = Deno.readTextFileSync(`/proc/${name}/cmdline`);
      if (line.includes("gossipcheck-action") && sessions.includes(sessionOf(name))) {
        found.push(name);
      }
    } catch {
      // It has ended.
    }
  }
  return found;
}

Deno.test("an action that writes lives on if its daemon is killed", async () => {
  await using cluster = new TestCluster();
  const node = await cluster.add("one");
  const count = cluster.path("count-fast");
  const file = cluster.writeStampCheck({
    before: `count='${count}'; echo $$ >"$count.pid"; ${FAST}`,
  });
  const client = node.gcheck([`-file=${file}`, "check"]);
  await grow(cluster, ["fast"]);
  try {
    await node.kill();
    await grow(cluster, ["fast"]);
  } finally {
    Deno.kill(-Number(Deno.readTextFileSync(`${count}.pid`)), "SIGKILL");
    await client;
  }
});

Deno.test("programs in the background cost the daemon no descriptor", async () => {
  await using cluster = new TestCluster();
  const node = await cluster.add("one");
  const never = cluster.path("never-there");
  const action = "sleep 300 & echo $!";
  const check = { type: "file_exists", path: never, action, recheck: "0" };
  const checks = Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`c${index}`, check]));
  const file = cluster.writeChecks("many.json", checks);
  const pids: number[] = [];
  try {
    const send = async () => {
      const answer = await cluster.check(file);
      for (const name of Object.keys(checks)) {
        pids.push(Number(answer.result("one", name)?.action?.output));
      }
    };
    await send();
    const before = descriptorsOf(node.pid);
    await send();
    await send();
    assertNotEquals(pids.length, 0);
    assert(pids.every(isRunning));
    await eventually(() => assertLess(descriptorsOf(node.pid), before + 5));
  } finally {
    for (const pid of pids) Deno.kill(pid, "SIGKILL");
  }
});

Deno.test("the last output of an action is never cut, and wait waits for its own children only", async () => {
  await using cluster = new TestCluster();
  await cluster.add("one");
  const checks = Object.fromEntries(Array.from({ length: 8 }, (_, index) => [`c${index}`, {
    type: "file_exists",
    path: cluster.path("never-there"),
    action: "head -c 60000 /dev/zero | tr '\\0' x; sleep 0.1 & wait; echo the end",
    recheck: "0",
  }]));
  const answer = await cluster.check(cluster.writeChecks("output.json", checks));
  for (const name of Object.keys(checks)) {
    const action = answer.result("one", name)?.action;
    assertEquals(action?.output.length, 60_008);
    assert(action?.output.endsWith("the end\n"));
  }
});
