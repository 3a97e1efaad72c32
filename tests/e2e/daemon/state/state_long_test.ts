/** What daemons remember over restarts, and what they do where they cannot. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { dirname, join } from "@std/path";
import type { ReportRecord } from "../../../../lib/model/views/records/json_types.ts";
import { PATIENCE_MS, type TestCluster, withCluster } from "../../../support/cluster.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { OTHER_USER_ID } from "../../../support/hosts/other_user.ts";
import { eventually, isRunning } from "../../../support/process.ts";
import { canMount, onReadOnlyDisk, SmallDisk } from "../../../support/faults/small_disk.ts";

/** Peers tell of what they have so often that a second run would show soon. */
const EAGER = ["-advertise-interval=300ms"];
const MIB = 1024 * 1024;

/** Sends a check file to the first node and does not wait; the batch's id. */
async function send(cluster: TestCluster, file: string): Promise<string> {
  const args = [`-file=${file}`, "-no-wait", "-output=json", "check"];
  const { code, stdout, stderr } = await cluster.origin.gcheck(args);
  assertEquals(code, 0, stderr);
  return (JSON.parse(stdout) as { batch: string }).batch;
}

/** Waits for one line of a node's log. */
async function logged(node: GossipcheckNode, event: string): Promise<Record<string, unknown>> {
  const what = `"${event}" at ${node.name}`;
  const line = await node.events.wait((seen) => seen.event === event, {
    what,
    timeoutMs: PATIENCE_MS,
  });
  return line.fields;
}

/** Waits until the stamps are these. */
async function stamped(cluster: TestCluster, expected: readonly string[]): Promise<void> {
  await eventually(() => assertEquals(cluster.stamps(), [...expected].sort()), {
    timeoutMs: PATIENCE_MS,
  });
}

/** Waits until each of these sees all the others alive. */
async function allMeet(nodes: readonly GossipcheckNode[]): Promise<void> {
  const names = nodes.map(({ name }) => name).sort();
  for (const node of nodes) {
    await eventually(async () => {
      const alive = [...await node.members()].filter(([, { state }]) => state === "alive");
      assertEquals(alive.map(([name]) => name).sort(), names);
    }, { timeoutMs: PATIENCE_MS });
  }
}

/** The error with which another daemon does not start. */
async function refusal(starting: Promise<GossipcheckNode>): Promise<string> {
  const error = await starting.then(() => "it started", (reason: unknown) => String(reason));
  assertStringIncludes(error, "ended with 1");
  return error.split("\n").at(-1) ?? "";
}

Deno.test("a node killed in the middle starts nothing of a batch again, and says how far it came", async () => {
  await withCluster({ size: 3, flags: [...EAGER, "-max-parallel=1"] }, async (cluster) => {
    const victim = cluster.node(1);
    const pidFile = cluster.path("pid");
    const stamp = `echo "$GOSSIPCHECK_NODE" >> '${cluster.path("runs")}'`;
    const never = cluster.path("never-there");
    const file = cluster.writeChecks("three.json", {
      ended: { type: "file_exists", path: cluster.directory },
      started: {
        type: "file_exists",
        path: never,
        action: `${stamp}; if [ "$GOSSIPCHECK_NODE" = ${victim.name} ]; then ` +
          `setsid sh -c 'echo $$ > "$1.new"; mv "$1.new" "$1"; exec sleep 3600' sh '${pidFile}'; fi`,
        recheck: "0",
      },
      waiting: { type: "file_exists", path: never, action: stamp, recheck: "0" },
    });
    const batch = await send(cluster, file);
    const pid = await eventually(() => Number(Deno.readTextFileSync(pidFile)), {
      timeoutMs: PATIENCE_MS,
    });
    await victim.kill();
    assert(isRunning(pid), "the action outlives a daemon that is killed");
    const restarted = await cluster.restart(1);
    assertEquals((await logged(restarted, "batches_interrupted"))["batches"], 1);
    const answer = await cluster.results(
      batch,
      ({ states }) => assertEquals(states, { done: cluster.names }),
    );
    const results = ["ended", "started", "waiting"].map((check) =>
      answer.result(victim.name, check)
    );
    assertEquals(results.map((result) => result?.status), ["pass", "fail", "skipped"]);
    assertEquals(results.map((result) => result?.action?.end), [
      undefined,
      "interrupted",
      undefined,
    ]);
    assertStringIncludes(results[2]?.reason ?? "", "it is not run again");
    assert(!isRunning(pid), "the next session of the daemon ends it, and then reports");
    await allMeet(cluster.nodes);
    // By the end of another batch its peers have told it of the first one several times.
    assertEquals((await cluster.check(cluster.writeStampCheck())).states, { done: cluster.names });
    await new Promise((resolve) => setTimeout(resolve, 1_500));
    const others = cluster.names.filter((name) => name !== victim.name);
    const expected = [...others, ...others, victim.name, ...cluster.names];
    assertEquals(cluster.stamps(), expected.sort());
    const taken = restarted.events.all.filter(({ fields }) =>
      String(fields["message"]).includes(batch)
    );
    assertEquals(taken, []);
  });
});

Deno.test("with -state-dir none a node says what that costs, and asks the origin what it ran", async () => {
  await withCluster({ size: 2, flags: EAGER }, async (cluster) => {
    const forgetful = await cluster.add("forgetful", { stateDirectory: "none" });
    const warning = await logged(forgetful, "state_not_kept");
    assertEquals(warning["level"], "warn");
    assertMatch(
      String(warning["message"]),
      /-state-dir none.*skips the commands that it has missed.*-peers/,
    );
    await allMeet(cluster.nodes);
    await cluster.check(cluster.writeStampCheck());
    assertEquals(cluster.stamps(), cluster.names);
    await forgetful.kill();
    await cluster.restart(2, { join: [cluster.origin.address] });
    await logged(cluster.node(2), "batch_done");
    assertEquals(cluster.stamps(), cluster.names);
  });
});

Deno.test("results come home to an origin that was down, from a reporter that was too, and stay", async () => {
  await withCluster({ size: 3, flags: EAGER }, async (cluster) => {
    const [origin, reporter] = [cluster.origin, cluster.node(1)];
    const goOn = cluster.path("go-on");
    const wait = `while [ -e '${dirname(goOn)}' ] && ! [ -e '${goOn}' ]; do sleep 0.05; done`;
    const file = cluster.writeStampCheck({
      before: `if [ "$GOSSIPCHECK_NODE" != ${origin.name} ]; then ${wait}; fi`,
    });
    const batch = await send(cluster, file);
    await Promise.all(cluster.nodes.map((node) => logged(node, "batch_accepted")));
    await stamped(cluster, [origin.name]);
    await cluster.results(batch, (answer) => assertEquals(answer.states["done"], [origin.name]));
    await origin.kill();
    Deno.writeTextFileSync(goOn, "");
    await Promise.all([1, 2].map((index) => logged(cluster.node(index), "batch_done")));
    await reporter.kill();
    await cluster.restart(1);
    await cluster.restart(0);
    const all = { done: cluster.names };
    await cluster.results(batch, ({ states }) => assertEquals(states, all));
    await cluster.origin.leave();
    // Whoever could send them again is away: what it shows now it has kept.
    await Promise.all([1, 2].map((index) => cluster.node(index).kill()));
    await cluster.restart(0);
    const answer = await cluster.results(batch, ({ states }) => assertEquals(states, all));
    for (const name of cluster.names) {
      assertEquals(answer.result(name, "stamp")?.action?.code, 0, name);
    }
    assertEquals(cluster.stamps(), cluster.names);
  });
});

Deno.test("nodes find each other again without -peers: one that left, and all after a power cut", async () => {
  await withCluster({ size: 4, flags: [] }, async (cluster) => {
    await allMeet(cluster.nodes);
    const leaver = cluster.node(2);
    await leaver.leave();
    await cluster.origin.waitFor("left", { name: leaver.name, timeoutMs: PATIENCE_MS });
    const back = await cluster.restart(2);
    assertEquals((await logged(back, "rejoining"))["known"], 3);
    const through = (await logged(back, "join_succeeded"))["through"];
    assert(cluster.nodes.some(({ address }) => address === through), String(through));
    await allMeet(cluster.nodes);
    // What changed in the membership is written a fifth of a second later.
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    for (const index of cluster.nodes.keys()) await cluster.restart(index);
    await allMeet(cluster.nodes);
  });
});

Deno.test("a second daemon on the same state ends with one line; a corrupt one is not used", async () => {
  await withCluster({ size: 1, flags: [] }, async (cluster) => {
    const { name } = cluster.origin;
    const directory = cluster.path("state");
    const database = join(directory, name, "state.db");
    const locked = await refusal(cluster.add(name));
    assertEquals(
      locked,
      `gossipcheckd: state database ${database}: database is locked; another daemon uses it: stop ` +
        "that one, or give this one another -name or -state-dir",
    );
    // A killed one would find all that it needs in the write-ahead log.
    await cluster.origin.leave();
    const { size } = Deno.statSync(database);
    Deno.writeFileSync(database, new Uint8Array(size).fill(0x5a));
    assertMatch(
      await refusal(cluster.restart(0)),
      /^gossipcheckd: state database .*: file is not a database; restore it .* joins as a new member$/,
    );
  });
});

Deno.test("state that another user could have changed is refused in one line, and left as it is", async () => {
  await withCluster({ size: 1, flags: [] }, async (cluster) => {
    const root = cluster.path("state");
    const directory = join(root, cluster.origin.name);
    await cluster.origin.leave();
    const [database, audit, elsewhere] = [
      join(directory, "state.db"),
      join(directory, "audit.log"),
      cluster.path("elsewhere"),
    ];
    Deno.writeTextFileSync(elsewhere, "precious\n", { mode: 0o600 });
    const linked = (path: string) => () => {
      Deno.renameSync(path, `${elsewhere}.moved`);
      Deno.symlinkSync(elsewhere, path);
      return () => Deno.renameSync(`${elsewhere}.moved`, path);
    };
    const withMode = (path: string, mode: number) => () => {
      const before = Deno.statSync(path).mode! & 0o777;
      Deno.chmodSync(path, mode);
      return () => Deno.chmodSync(path, before);
    };
    const ofStranger = (path: string) => () => {
      Deno.chownSync(path, OTHER_USER_ID, null);
      return () => Deno.chownSync(path, Deno.uid(), null);
    };
    const faults: [() => () => void, string][] = [
      [withMode(root, 0o777), `others can replace what is in ${root} (mode 0777)`],
      [withMode(directory, 0o777), `${directory} can be written by others (mode 0777)`],
      [withMode(database, 0o666), `${database} can be read or written by others (mode 0666)`],
      [linked(database), `${database} is a symbolic link`],
      [linked(audit), `${audit} is a symbolic link`],
    ];
    if (Deno.uid() === 0) {
      for (const path of [root, directory, database]) {
        faults.push([ofStranger(path), `${path} belongs to another user (uid ${OTHER_USER_ID})`]);
      }
    }
    for (const [make, expected] of faults) {
      const undo = make();
      const line = await refusal(cluster.restart(0));
      assertStringIncludes(line, `gossipcheckd: state directory ${directory}: ${expected}`);
      undo();
    }
    assertEquals(Deno.readTextFileSync(elsewhere), "precious\n");
    await cluster.restart(0);
  });
});

Deno.test({
  name: "where state cannot be written at start, the daemon does not start",
  ignore: !canMount(),
  fn: async () => {
    await withCluster({ size: 1, flags: [] }, async (cluster) => {
      const stateDirectory = cluster.path("read only");
      Deno.mkdirSync(stateDirectory);
      const wrap = onReadOnlyDisk(stateDirectory);
      assertMatch(
        await refusal(cluster.add("new", { stateDirectory, wrap })),
        /^gossipcheckd: state directory .*read only\/new cannot be created: Read-only file system/,
      );
      const old = await cluster.add("old", { stateDirectory });
      await old.leave();
      assertMatch(
        await refusal(cluster.add("old", { stateDirectory, wrap })),
        /^gossipcheckd: state database .*cannot be written: Read-only file system .*-state-dir$/,
      );
    });
  },
});

Deno.test({
  name: "on a full disk no action starts, running ones can be cancelled, and what ended is kept",
  ignore: !canMount(),
  fn: async () => {
    await withCluster({ size: 1, flags: EAGER }, async (cluster) => {
      const stateDirectory = cluster.path("small");
      Deno.mkdirSync(stateDirectory);
      await using disk = await SmallDisk.mount(stateDirectory, 16 * MIB);
      // gcheck does not see the small disk.
      const token = cluster.path("token");
      Deno.writeTextFileSync(token, "0f".repeat(32), { mode: 0o600 });
      const flags = [`-token-file=${token}`];
      const node = await cluster.add("full", { stateDirectory, wrap: disk.on, flags });
      await cluster.together();
      const [cancelled, ended] = await Promise.all(["cancelled", "ended"].map(async (name) => {
        const pipe = cluster.path(`${name}-pipe`);
        const batch = await send(
          cluster,
          cluster.writeChecks(`${name}.json`, {
            waits: {
              type: "file_exists",
              path: cluster.path("never-there"),
              action: `[ "$GOSSIPCHECK_NODE" = full ] || exit 0; ` +
                `mkfifo '${pipe}'; read -r line < '${pipe}'`,
              recheck: "0",
            },
          }),
        );
        await eventually(() => Deno.statSync(pipe), { timeoutMs: PATIENCE_MS });
        return { batch, pipe };
      }));
      disk.fill();
      const refused = await startsNothing(cluster, node);

      // Stopping needs no disk, and the end of what has started is stored in reserved space.
      assertEquals((await node.gcheck(["cancel", cancelled!.batch])).code, 0);
      const aborted = await cluster.results(
        cancelled!.batch,
        ({ states }) => assertEquals(states, { done: cluster.names }),
      );
      assertEquals(aborted.result("full", "waits")?.action?.end, "aborted");
      const leaving = node.leave();
      await logged(node, "daemon_stopping");
      Deno.writeTextFileSync(ended!.pipe, "go on\n");
      await leaving;
      disk.free();
      const again = await cluster.restart(1);
      for (const [{ batch }, end] of [[cancelled!, "aborted"], [ended!, "exited"]] as const) {
        await eventually(async () => {
          const { stdout } = await again.gcheck(["-output=json", "results", batch, "-nodes=full"]);
          const [own] = (JSON.parse(stdout) as ReportRecord).nodes;
          // A result that is not provisional is one that the node has stored.
          assertEquals([own?.results?.[0]?.action?.end, own?.provisional], [end, undefined]);
        }, { timeoutMs: PATIENCE_MS });
      }
      // The refusal is final: a later command finds that the action has not run.
      assertEquals((await cluster.origin.gcheck(["run", "true"])).code, 0);
      const answer = await cluster.results(refused, ({ code }) => assertEquals(code, 1));
      assertEquals(answer.result("full", "stamp")?.action?.end, "refused");
      assertEquals(cluster.stamps(), [cluster.origin.name]);
    });
  },
});

/** Sends a batch from another node, whose id it returns, and from the one whose disk is full. */
async function startsNothing(cluster: TestCluster, node: GossipcheckNode): Promise<string> {
  const file = cluster.writeStampCheck();
  const answer = await cluster.check(file);
  assertEquals([answer.code, answer.states], [1, { done: cluster.names }]);
  const { action, status } = answer.result("full", "stamp") ?? {};
  assertEquals([status, action?.end], ["fail", "refused"]);
  assertMatch(action?.reason ?? "", /^not started: .* disk is full; free some space|No space left/);
  const full = answer.report.nodes.find(({ node }) => node === "full");
  assertEquals(full?.provisional, undefined);
  assertStringIncludes(String((await logged(node, "store_failed"))["message"]), "disk is full");
  assertEquals(cluster.stamps(), [cluster.origin.name]);
  // As an origin it does not issue what it could not keep results of.
  const refused = await node.gcheck([`-file=${file}`, "check"]);
  assertMatch(refused.stderr, /not sent: .*disk is full; free some space.*another member can send/);
  assert(refused.code !== 0);
  return answer.report.batch ?? "";
}
