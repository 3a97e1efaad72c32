/** A used, signed cluster of the last release is upgraded member by member, and is operated meanwhile. */
import { assertEquals } from "@std/assert";
import { eventually } from "../support/process.ts";
import { operate } from "./deploying.ts";
import { Fleet, onEach, PATIENT } from "./fleet.ts";
import { CURRENT, testLastRelease } from "./programs.ts";

const NAMES = ["a", "b", "c"];

testLastRelease(
  "a signed cluster of %s ends maintenances and drains, and deploys, through each release",
  async (release, test) => {
    await using fleet = await Fleet.create(release, { signed: true });
    for (const name of NAMES) await fleet.add(name, release);
    await fleet.converged();
    const { deploy, upgrade } = operate(fleet);
    const step = async (name: string, body: () => Promise<void>) => {
      if (!await test.step(name, body)) throw new Error("the further steps build on this one");
    };
    const end = (through: string, nodes: string) =>
      fleet.change(through, `maintenance end -nodes=${nodes}`);
    const assertSeenByAll = (expected: { maintained?: string[]; drained?: string[] }) =>
      Promise.all(NAMES.map((name) =>
        eventually(async () => {
          const { silences = [], nodes } = await fleet.json(name, ["status"]);
          const seen = {
            maintained: silences.flatMap((each) => each.nodes).sort(),
            drained: nodes.filter(({ drain }) => drain).map(({ node }) => node),
          };
          assertEquals(seen, { maintained: [], drained: [], ...expected }, `as ${name} sees it`);
        })
      ));
    const deployThrough = async (through: string, text: string) => {
      const args = [...fleet.signing, ...deploy(text), "-batch-size=100%", "-stage-delay=0s"];
      const { code, stdout, stderr } = await fleet.gcheck(through, args);
      assertEquals(code, 0, stdout + stderr);
      const texts = NAMES.map((name) => [name, Deno.readTextFileSync(fleet.path(`conf-${name}`))]);
      assertEquals(Object.fromEntries(texts), onEach(NAMES, text));
    };
    const drain = async (through: string, node: string) => {
      const flags = [...fleet.signing, PATIENT, "-drain=0s", "-healthy=app", `-nodes=${node}`];
      await fleet.json(through, [...flags, "run", "false"]);
    };
    const endTogether = async (through: string[]) => {
      await fleet.change("c", "maintenance start -nodes=a,b,c");
      await Promise.all(["a", "c"].map((name, index) => end(through[index], name)));
      await assertSeenByAll({ maintained: ["b"] });
      await end("a", "b");
      await fleet.change("a", "maintenance start -nodes=*");
      await Promise.all(NAMES.map((name, index) => end(through[index % 2], name)));
      await assertSeenByAll({});
    };

    await deployThrough("a", "good first");
    await drain("a", "b");
    await drain("a", "c");
    await fleet.change("a", "maintenance start -nodes=a,gone-1,gone-2,gone-3 -force");
    await end("b", "gone-1");
    await upgrade("a");

    await step("each release ends what the last release has left on the other", async () => {
      await assertSeenByAll({ maintained: ["a", "gone-2", "gone-3"], drained: ["b", "c"] });
      await end("a", "c,gone-2");
      await assertSeenByAll({ maintained: ["a", "gone-3"], drained: ["b"] });
      await upgrade("b");
      await end("c", "a,b");
      await assertSeenByAll({ maintained: ["gone-3"] });
      await end("a", "gone-3");
      await assertSeenByAll({});
    });
    await step("each release deploys", async () => {
      for (const through of ["a", "c"]) await deployThrough(through, `good through ${through}`);
    });
    await step("an old member follows concurrent ends", () => endTogether(["a", "b"]));
    await step("a new client ends one member's maintenance through an old member", async () => {
      await fleet.change("a", "maintenance start -nodes=a,b,c");
      const args = [...fleet.signing, "maintenance", "end", "-nodes=c"];
      assertEquals((await fleet.gcheck("c", args, CURRENT)).code, 0);
      await assertSeenByAll({ maintained: ["a", "b"] });
    });
    await upgrade("c");
    await step("after the upgrade, a client of each release ends the rest", async () => {
      await end("c", "a");
      await assertSeenByAll({ maintained: ["b"] });
      const args = [...fleet.signing, "maintenance", "end", "-nodes=b"];
      assertEquals((await fleet.gcheck("c", args, release)).code, 0);
      await assertSeenByAll({});
    });
    fleet.assertAllRead();
  },
);
