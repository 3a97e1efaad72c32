/** A used, signed cluster is upgraded member by member. That changes no host, even if a verdict differs. */
import { assertEquals, assertMatch } from "@std/assert";
import { eventually } from "../support/process.ts";
import { NAMES, operate } from "./deploying.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testLastRelease } from "./programs.ts";
import { callHttp, findingsOf, Inbox } from "./watching.ts";

testLastRelease(
  "an upgrade from %s holds a new verdict's repair until a deploy",
  async (release) => {
    await using inbox = new Inbox();
    await using fleet = await Fleet.create(release, { signed: true });
    for (const name of NAMES) await fleet.add(name, release, {}, inbox.flags({ ops: "webhook" }));
    await fleet.converged();
    const { manage, texts, deploy, run, upgrade } = operate(fleet);
    const fast = [...fleet.signing, "-every=2s", "-canary-watch=0s"];
    const repaired = fleet.path("repaired-$GOSSIPCHECK_NODE");
    const role = fleet.file("base", {
      motd: manage("motd", "welcome\n"),
      // Only on b does the verdict depend on the version.
      verdict: {
        type: "command",
        command:
          `test $GOSSIPCHECK_NODE = a -o $GOSSIPCHECK_VERSION = ${release.version} -o -e ${repaired}`,
        action: `touch ${repaired}`,
      },
    }).replace("-file=", "");
    const listFindings = async () => findingsOf(await fleet.json("a", ["status"]));
    const listStamps = () => NAMES.map((node) => Deno.statSync(fleet.path(`motd-${node}`)).ctime);
    await run(["deploy", role, "-nodes=*", ...fast], 0, release);
    await run([...deploy("good 0"), ...fast], 0, release);
    const stamps = listStamps();

    await upgrade("a");
    await run([...deploy("good 1"), ...fast], 0, release, "b");
    await run([...deploy("good 2"), ...fast], 0, CURRENT, "a");
    await run(["deploy", role, ...fast], 0, release, "a");
    await eventually(async () => assertEquals(await listFindings(), []));
    assertEquals(inbox.bodies("ops").flatMap(({ alerts }) => alerts.filter(isProblem)), []);

    await upgrade("b");
    await eventually(() => assertEquals(inbox.states("ops")["check verdict"], ["firing"]));
    assertMatch(await run(["status"], 1), /found by an upgrade, and held until "gcheck deploy"/);
    await run([...deploy("good 3"), ...fast], 0, CURRENT, "b");
    assertEquals(await listFindings(), ["b base/verdict fail"]);
    assertEquals((await callHttp(fleet, "b", "GET /healthz/base")).status, 200);
    assertEquals([texts(), listStamps()], [["good 3", "good 3"], stamps]);

    await run(["deploy", role, ...fast]);
    assertEquals(Deno.statSync(fleet.path("repaired-b")).isFile, true);
    await eventually(async () => assertEquals(await listFindings(), []));
    fleet.assertAllRead();
  },
);

function isProblem({ kind }) {
  return kind !== "repair";
}
