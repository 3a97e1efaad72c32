/**
 * What a wall clock that jumps does to real daemons.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { FakeClock, missingForClocks } from "../../../support/faults/fake_clock.ts";

const DAY_MS = 24 * 3_600_000;

const OLD = new Uint8Array(16).fill(1);
const NEW = new Uint8Array(16).fill(2);

const missing = missingForClocks();
const options = { ignore: missing !== undefined };
const because = missing === undefined ? "" : ` (skipped, this machine lacks ${missing})`;

Deno.test(
  `a batch sent under a clock that is a year ahead deletes no older results${because}`,
  options,
  async () => {
    await using cluster = new TestCluster();
    using clock = new FakeClock();
    await cluster.add("n1", { wrap: clock.wrap });
    const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
    const ids: string[] = [];
    for (const days of [0, 400, -400]) {
      clock.set(days * DAY_MS);
      ids.push((await cluster.check(file)).report.batch ?? "");
      await cluster.origin.leave();
      await cluster.restart(0);
    }
    for (const id of ids) {
      const { code, stderr } = await cluster.origin.gcheck(["results", id]);
      assertEquals(code, 0, stderr);
    }
  },
);

Deno.test(
  `a node that was suspended runs nothing that has expired meanwhile${because}`,
  options,
  async () => {
    await using cluster = new TestCluster();
    // The hours pass for the origin too: a member that is in doubt asks it for the age of the batch.
    using clock = new FakeClock();
    await cluster.add("n1", { wrap: clock.wrap });
    const suspended = await cluster.add("n2", { wrap: clock.wrap });
    await cluster.together();
    const stamp = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
    suspended.signal("SIGSTOP");
    // The exit code depends on whether the suspended node is a suspect already.
    const { stdout } = await cluster.origin.gcheck([`-file=${stamp}`, "-no-wait", "check"]);
    // What n1 sent waits in the buffers of n2's machine.
    await cluster.origin.events.wait(({ event }) => event === "batch_done", { what: "batch_done" });
    clock.set(2 * 3_600_000);
    suspended.signal("SIGCONT");
    await cluster.together();
    const { report } = await cluster.check(stamp);
    const first = await suspended.events.wait(
      ({ event }) => event === "batch_accepted",
      { what: "a batch at n2" },
    );
    assertEquals(first.fields.message, `accepted batch ${report.batch}`, `sent before: ${stdout}`);
  },
);

Deno.test(
  `a key operation sent under a clock that is ahead holds back no later one${because}`,
  options,
  async () => {
    await using cluster = new TestCluster();
    using clock = new FakeClock();
    clock.set(400 * DAY_MS);
    const start = (name: string, wrap = {}) => {
      const file = cluster.path(`${name}.keys`);
      Deno.writeTextFileSync(file, JSON.stringify([OLD.toBase64()]), { mode: 0o600 });
      return cluster.add(name, { flags: [`-keyring-file=${file}`], ...wrap });
    };
    const ahead = await start("n1", { wrap: clock.wrap });
    const right = await start("n2");
    await cluster.together();
    const checks = cluster.writeChecks("clock.json", { clock: { type: "clock" } });
    const { result } = await cluster.check(checks);
    assertEquals(["n1", "n2"].map((name) => result(name, "clock")?.status), ["pass", "fail"]);
    assertMatch(
      result("n2", "clock")?.reason ?? "",
      /^clock: offset is \d+h.* \(behind n1\)/,
    );
    const file = cluster.path("new.key");
    Deno.writeTextFileSync(file, NEW.toBase64(), { mode: 0o600 });
    for (
      const [node, step] of [[ahead, "install"], [right, "remove"], [right, "install"]] as const
    ) {
      const { code, stdout, stderr } = await node.gcheck(["keys", step, `-key-file=${file}`]);
      assertEquals(code, 0, `${step} through ${node.name}: ${stdout}${stderr}`);
    }
  },
);
