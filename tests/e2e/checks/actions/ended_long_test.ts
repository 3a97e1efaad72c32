/** All that an action started ends with an action that is ended, shown with real programs. */
import { assertEquals, assertGreaterOrEqual } from "@std/assert";
import { type Answer, TestCluster } from "../../../support/cluster.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { type CommandLine, eventually } from "../../../support/process.ts";

/** Ways in which a program leaves the process group of the action that started it. */
const WAYS: Readonly<Record<string, (program: string) => string>> = {
  background: (program) => `${program} & wait`,
  group: (program) => `timeout 600 ${program}`,
  session: (program) => `setsid -w ${program}`,
  double_fork: (program) => `(setsid ${program} >/dev/null 2>&1 &); sleep 600`,
  environment: (program) => `env -i setsid -f ${program} >/dev/null 2>&1; sleep 600`,
  other_user: (program) => `setsid -f setpriv --reuid 65534 ${program} >/dev/null 2>&1; sleep 600`,
  ignores: (program) => `(trap '' TERM HUP; setsid -f ${program}); sleep 600`,
  forks: (program) => `setsid -f sh -c 'while :; do ${program} & sleep 0.02; done'; sleep 600`,
};

/** A program whose command line nothing else has, and a function that counts its processes. */
function uniqueProgram() {
  const seconds = `600.${crypto.getRandomValues(new Uint32Array(1))[0]}`;
  const running = (): string[] => {
    const found: string[] = [];
    for (const { name } of Deno.readDirSync("/proc")) {
      if (!/^\d+$/.test(name)) continue;
      try {
        const line = Deno.readTextFileSync(`/proc/${name}/cmdline`);
        if (line.includes(seconds) && !line.includes("gossipcheck")) found.push(line);
      } catch {
        // It has ended.
      }
    }
    return found;
  };
  return { program: `sleep ${seconds}`, running };
}

/** Checks that fail, each with an action that starts the program in one of `WAYS`. */
function checksOf(options: { program: string; path: string; timeout: string }) {
  const { program, path, timeout } = options;
  return Object.fromEntries(
    Object.entries(WAYS).map(([name, way]) => [name, {
      type: "file_exists",
      path,
      recheck: "0",
      action_timeout: timeout,
      action: way(program),
    }]),
  );
}

function endsOf(answer: Answer): Record<string, unknown> {
  return Object.fromEntries(
    Object.keys(WAYS).map((name) => {
      const { end, survivors } = answer.result("one", name)?.action ?? {};
      return [name, survivors === undefined ? end : `${end}, but ${survivors}`];
    }),
  );
}

function allOf(end: string): Record<string, unknown> {
  return Object.fromEntries(Object.keys(WAYS).map((name) => [name, end]));
}

/** Sends a batch without waiting for its results, and returns its id. */
async function send(node: GossipcheckNode, args: readonly string[]): Promise<string> {
  const sent = await node.gcheck([...args, "-no-wait", "-output=jsonl", "check"]);
  return JSON.parse(sent.stdout).batch;
}

Deno.test("a timeout and a cancellation end all that an action started, or say what runs", async () => {
  await using cluster = new TestCluster({ flags: ["-max-parallel=20"] });
  const node = await cluster.add("one");
  // A daemon that may not signal processes of other users.
  const wrap = ({ program, args, ...line }: CommandLine) => ({
    ...line,
    program: "setpriv",
    args: ["--bounding-set=-kill", "--inh-caps=-kill", program, ...args],
  });
  await cluster.add("weak", { wrap });
  await cluster.together();
  const { program, running } = uniqueProgram();
  const other = uniqueProgram();
  const path = cluster.path("never-there");
  const { other_user } = checksOf({ program: other.program, path, timeout: "10m" });
  const weak = cluster.writeChecks("weak.json", { other_user });
  const unended = await send(node, [`-file=${weak}`, "-nodes=weak"]);
  await eventually(() => assertEquals(other.running().length, 1));
  await node.gcheck(["cancel", unended]);

  const timed = cluster.writeChecks("timed.json", checksOf({ program, path, timeout: "1s" }));
  assertEquals(endsOf(await cluster.check(timed, ["-nodes=one"])), allOf("timed_out"));
  assertEquals(running(), []);

  const long = cluster.writeChecks("long.json", checksOf({ program, path, timeout: "10m" }));
  const batch = await send(node, [`-file=${long}`, "-nodes=one"]);
  await eventually(() => assertGreaterOrEqual(running().length, Object.keys(WAYS).length));
  await node.gcheck(["cancel", batch]);
  const done = (name: string) => ({ states }: Answer) => assertEquals(states["done"], [name]);
  assertEquals(endsOf(await cluster.results(batch, done("one"))), allOf("aborted"));
  assertEquals(running(), []);

  const survived = (await cluster.results(unended, done("weak"))).result("weak", "other_user");
  const pid = /^sleep \(pid (\d+)\)$/.exec(survived?.action?.survivors ?? "")?.[1];
  assertEquals([survived?.action?.end, other.running().length], ["aborted", 1]);
  Deno.kill(Number(pid), "SIGKILL");
});
