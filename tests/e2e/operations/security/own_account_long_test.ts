/** Daemons without a cluster key trust their own account on their machine, and no other. */
import { assertEquals, assertMatch } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { asOtherUser, missingForOtherUser } from "../../../support/hosts/other_user.ts";
import { runCommand } from "../../../support/process.ts";
import { commandOf } from "../../../support/programs.ts";

const REMEDY = /needs -keyring-file or -insecure/;

Deno.test({
  name: "without a key, a daemon obeys the daemons and clients of its own account only",
  ignore: missingForOtherUser() !== undefined,
  fn: async () => {
    await using cluster = new TestCluster({ flags: ["-insecure=false"] });
    const wrap = await asOtherUser({ folder: cluster.directory });
    const first = await cluster.add("first", { stateDirectory: undefined });
    await cluster.add("second");
    const other = await cluster.add("other", { wrap, stateDirectory: undefined });
    await cluster.together();
    const mark = ["run", `echo "$GOSSIPCHECK_NODE" >> ${cluster.path("runs")}`];

    const forged = await other.gcheck(["-nodes=first", ...mark]);
    assertMatch(forged.stdout, REMEDY);
    const direct = await runCommand(
      wrap(commandOf("gcheck", ["-server", first.clientAddress, "-nodes=first", ...mark])),
    );
    assertMatch(direct.stderr, /serves only its own account and root/);
    const listed = await other.gcheck(["list-members"], { unwrapped: true });
    assertEquals(listed.code, 0, "root may use the daemon of another account");
    assertEquals(cluster.stamps(), []);

    assertEquals((await first.gcheck(["-nodes=second", ...mark])).code, 0);
    assertEquals(cluster.stamps(), ["second"]);
    const file = cluster.writeChecks("checks.json", { a: { type: "file_exists", path: "/" } });
    const added = await first.gcheck(["schedule", "add", "base", "-every=1h", `-file=${file}`]);
    assertMatch(added.stdout + added.stderr, REMEDY);
    assertMatch((await cluster.node(1).gcheck(["schedule", "list"])).stdout, /base/);
    assertEquals(
      (await first.gcheck(["-nodes=second", "fetch", file, cluster.path("out")])).code,
      0,
    );
  },
});
