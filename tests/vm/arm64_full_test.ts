/** An emulated ARM64 member in a cluster that is encrypted and requires signatures. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { addLogs } from "../support/cluster.ts";
import { mustRun } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { SignedCluster } from "../support/signed_cluster.ts";
import { emulateArm64, missingForArm64 } from "./arm64.ts";

const missing = await missingForArm64();

Deno.test(`an ARM64 daemon joins a cluster${missing ? ` (needs ${missing})` : ""}`, {
  ignore: missing !== undefined,
}, async (test) => {
  await using cluster = new SignedCluster();
  const onArm64 = await emulateArm64(cluster.directory);
  const signed = `-sign=${cluster.alice.keyFile}`;
  // Only the native member, which sends the batches, also trusts bob.
  const both = cluster.path("both-keys");
  Deno.writeTextFileSync(both, `${cluster.alice.trustedLine}\n${cluster.bob.trustedLine}\n`);
  await cluster.add("native", { flags: [...cluster.keyed, `-trusted-keys=${both}`] });
  const runtimeArgs = commandOf("gossipcheckd", []).args;
  const arm = await cluster.add("arm", {
    flags: [...cluster.keyed, ...cluster.trusting],
    wrap: ({ args }) => onArm64(["daemon", ...args.slice(runtimeArgs.length)]),
  });
  await cluster.together();
  const step = (name, work) =>
    test.step(name, () => work().catch((error) => Promise.reject(addLogs(error, cluster, 8))));
  // The emulator can stall the daemon until it counts as failed. Its result then comes late.
  const run = async (checks, ...more) => {
    const file = cluster.writeChecks("checks.json", checks);
    const { report } = await cluster.check(file, ["-nodes=arm", ...more]);
    return await cluster.results(report.batch, ({ states }) => {
      assertEquals(states.done ?? states.refused, ["arm"], JSON.stringify(states));
    });
  };
  const listStatuses = ({ report }) => report.nodes[0].results.map(({ status }) => status);

  await step("it runs the basic checks of a signed batch", async () => {
    const answer = await run({
      exists: { type: "file_exists", path: "/etc/passwd" },
      missing: { type: "file_exists", path: cluster.path("missing") },
      pattern: { type: "file_contains", path: "/etc/passwd", regex: "^ro+t:", timeout: "2m" },
      process: { type: "process_running", check: "qemu-aarch64", timeout: "2m" },
    }, signed);
    const statuses = ["pass", "fail", "pass", "pass"];
    assertEquals(listStatuses(answer), statuses, JSON.stringify(answer.report.nodes));
  });

  await step("it refuses the signature of another key", async () => {
    const stamp = { type: "command", command: cluster.stamp };
    const { states } = await run({ stamp }, `-sign=${cluster.bob.keyFile}`);
    assertEquals([states, cluster.stamps()], [{ refused: ["arm"] }, []]);
  });

  await step("it repairs a file", async () => {
    const path = cluster.path("motd");
    const motd = { type: "file_equals", path, content: "hello\n", mode: "0640", repair: true };
    const answer = await run({ motd: { ...motd, action_timeout: "3m" } }, signed);
    assertEquals(listStatuses(answer), ["repaired"], JSON.stringify(answer.report.nodes));
    assertEquals(
      [Deno.readTextFileSync(path), Deno.statSync(path).mode & 0o777],
      ["hello\n", 0o640],
    );
  });

  await step("its client signs a batch for the other member, and it leaves", async () => {
    const args = [`-server=${arm.clientAddress}`, signed, "-nodes=native", "-timeout=2m"];
    assertStringIncludes(await mustRun(onArm64([...args, "run", "true"])), "1 passed");
    await arm.leave();
    await cluster.origin.waitFor("left", { name: "arm" });
  });
});
