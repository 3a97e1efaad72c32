/** A configured id in join tokens, and beside nodes of the last release that do not set it. */
import { assertEquals } from "@std/assert";
import { formatJoinToken, parseJoinToken } from "../../lib/cli/join_token.ts";
import type { Json } from "../support/http_client.ts";
import { eventually, mustRun } from "../support/process.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testLastRelease, testSources } from "./programs.ts";
import { onlyRelease } from "./releases.ts";
import { Inbox } from "./watching.ts";

const ID = "f".repeat(16);

testSources("join tokens of %s and of this version work with both", async (release) => {
  const token = { peers: ["192.0.2.1:3505"], label: "prod", keys: [new Uint8Array(32)] };
  // In its own process, because an import would add the release's packages to our lock file.
  const script = `import * as old from "./lib/cli/join_token.ts";
    console.log(old.formatJoinToken(old.parseJoinToken(Deno.args[0])));`;
  const args = ["eval", script, formatJoinToken({ ...token, id: ID })];
  const text = await mustRun({ program: Deno.execPath(), args, directory: release.directory });
  assertEquals(parseJoinToken(text.trim()), token);
}, { releases: onlyRelease("0.3.0") });

testLastRelease("nodes of %s learn a configured id, and keep it", async (release, test) => {
  await using inbox = new Inbox();
  await using fleet = await Fleet.create(release);
  await using staging = await Fleet.create(release);
  const flags = inbox.flags({ ops: "webhook" });
  const configuration = fleet.path("first.yaml");
  const configure = (text: string) => Deno.writeTextFileSync(configuration, text, { mode: 0o600 });
  const addSchedule = (to: Fleet, node: string) => {
    const file = to.file("root", { root: { type: "file_exists", path: "/" } });
    return to.change(node, `schedule add of-${node} ${file} -every=1h`);
  };
  const assertOneCluster = async (expected: string[]) => {
    await fleet.converged();
    for (const name of fleet.names) {
      await eventually(async () => {
        const { schedules } = await fleet.json(name, ["schedule", "list"]);
        await fleet.gcheck(name, ["notify", "test"]);
        const { sender, cluster_id } = inbox.bodies("ops").at(-1);
        assertEquals(
          [sender, cluster_id, schedules.map(({ name }: Json) => name)],
          [name, ID, expected],
        );
      });
    }
  };

  await test.step("an old node joins, and another is moved here", async () => {
    configure(`cluster-id: ${ID}`);
    await fleet.add("first", CURRENT, {}, [...flags, `-config=${configuration}`]);
    await addSchedule(fleet, "first");
    await fleet.add("old", release, {}, flags);
    await staging.add("moved", release);
    await addSchedule(staging, "moved");
    await staging.node("moved").leave();
    Deno.renameSync(staging.path("state-moved"), fleet.path("state-moved"));
    await fleet.add("moved", release, {}, flags);
    await assertOneCluster(["of-first"]);
  });
  await test.step("the first node goes back without the setting, and returns with it", async () => {
    for (const [programs, text] of [[release, ""], [CURRENT, `cluster-id: ${ID}`]] as const) {
      await fleet.node("first").leave();
      configure(text);
      await fleet.restart("first", programs);
      await assertOneCluster(["of-first"]);
    }
  });
  await test.step("a new node joins through an old one", async () => {
    await fleet.node("first").leave();
    const peers = `-peers=${fleet.node("old").address}`;
    await fleet.add("late", CURRENT, {}, [...flags, `-cluster-id=${ID}`, peers]);
    await eventually(async () => {
      assertEquals((await fleet.json("late", ["schedule", "list"])).schedules.length, 1);
    });
  });
});
