/** What actions find in their environment, shown with real programs. */
import { assertEquals, assertMatch } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import type { CommandLine } from "../../../support/process.ts";

Deno.test("an action has a small, defined environment, whatever that of its daemon is", async () => {
  await using cluster = new TestCluster();
  const environment = {
    PATH: "/usr/bin:/bin",
    HOME: "/root",
    LANG: "C.UTF-8",
    TZ: "UTC",
    SECRET: "x",
    LD_LIBRARY_PATH: "/nonexistent",
    DYLD_INSERT_LIBRARIES: "/nonexistent",
  };
  const wrap = (line: CommandLine) => ({ ...line, environment });
  const node = await cluster.add("one", { wrap, flags: ["-action-env=TZ,NOT_SET"] });
  const path = cluster.path("never-there");
  const check = { type: "file_exists", path, action: "env", recheck: "0" };
  const checks = { plain: check, detached: { ...check, detach: true } };
  const answer = await cluster.check(cluster.writeChecks("environment.json", checks));
  for (const [name, more] of [["plain", []], ["detached", ["GOSSIPCHECK_PID"]]] as const) {
    const { output = "" } = answer.result("one", name)?.action ?? {};
    const variables = new Map(
      output.trim().split("\n").map((line) => line.split("=", 2) as [string, string]),
    );
    const ours = ["BATCH", "CHECK", "MARK", "MESSAGE", "NODE", "VERSION"].map((each) =>
      `GOSSIPCHECK_${each}`
    );
    const expected = ["HOME", "LANG", "PATH", "TZ", ...ours, ...more].sort();
    assertEquals([...variables.keys()].filter((each) => !each.endsWith("PWD")).sort(), expected);
    assertEquals(variables.get("PATH"), environment.PATH);
  }
  const warning = node.events.all.find(({ event }) => event === "environment_not_passed");
  assertMatch(String(warning?.fields["message"]), /DYLD_INSERT_LIBRARIES, LD_LIBRARY_PATH/);
});
