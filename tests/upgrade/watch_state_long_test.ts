/**
 * Schedules, repair limits, history, silences, tokens, tags and what receivers were told outlast an upgrade
 * of all nodes at once.
 */
import { assertEquals } from "@std/assert";
import { eventually } from "../support/process.ts";
import type { Fleet } from "./fleet.ts";
import { CURRENT, type Programs } from "./programs.ts";
import { type Scene, testState } from "./records.ts";
import { releasesSince } from "./releases.ts";
import { assertStillStated, statementsOf } from "./statements.ts";
import { callHttp, findingsOf, silencesAt, Switches } from "./watching.ts";

const BOTH = ["a", "b"];
/** All that is stored stays as it is, also times and texts. */
const NEXT_RUN = /\.(nextRunAt|next_run_at)$/;
const TOLD = {
  "check lasts": ["firing"],
  "check recovers": ["firing"],
  "check braked": ["firing"],
  "repair braked": ["firing"],
  "brake braked": ["firing"],
};

async function produce(release: Programs, { fleet, inbox }: Scene) {
  const switches = new Switches(fleet);
  for (const name of BOTH) await fleet.add(name, release, {}, inbox.flags({ ops: "webhook" }));
  await fleet.converged();
  await fill(fleet, switches);
  await inbox.told("ops", TOLD);
  const before = await storedAt(fleet, "a");
  const since = await failingSince(fleet);
  await Promise.all(BOTH.map((name) => fleet.node(name).kill()));
  return { before, since };
}

testState("what %s stored of schedules and alerts opens whole", {
  id: "schedules",
  releases: releasesSince("0.2.0"),
  signed: true,
  produce,
}, async ({ fleet, inbox, version }, { before, since }, test) => {
  const switches = new Switches(fleet);
  switches.fix("recovers", "b");
  switches.break("begins", "a");

  await Promise.all(BOTH.map((name) => fleet.restart(name, CURRENT)));
  await fleet.converged();
  await test.step("schedules, history, silences, tokens and tags are the same", async () => {
    for (const name of BOTH) {
      const after = await storedAt(fleet, name);
      assertStillStated({ version, subject: "stored entries", before, after });
    }
  });
  await test.step("the schedule runs, and a failure keeps its beginning", async () => {
    const failing = ["a base/begins", "a base/silenced", "b base/lasts", "b brakes/braked"];
    await eventually(async () => {
      assertEquals(
        findingsOf(await fleet.json("b", ["status"])),
        failing.map((it) => `${it} fail`),
      );
    });
    assertEquals(await failingSince(fleet), since);
  });
  await test.step("a token works, and a revoked one does not", async () => {
    const statusWith = async (token: string) =>
      (await callHttp(fleet, "b", "GET /api/v1/status", { tokenFile: fleet.path(token) })).status;
    assertEquals([await statusWith("kept"), await statusWith("revoked")], [200, 401]);
  });
  await test.step("no notification is repeated or lost", async () => {
    const ended = ["firing", "resolved"];
    const meanwhile = { ...TOLD, "check recovers": ended, "check begins": ["firing"] };
    await inbox.told("ops", meanwhile);
    switches.fix("lasts", "b");
    await inbox.told("ops", { ...meanwhile, "check lasts": ended });
  });
  await test.step("no repair passes its limit, or runs for a paused or removed schedule", () => {
    assertEquals(["braked", "idle"].map((name) => fleet.runs(name)), [["b"], []]);
  });
});

async function fill(fleet: Fleet, switches: Switches): Promise<void> {
  switches.break("lasts", "b");
  switches.break("recovers", "b");
  switches.break("silenced", "a");
  const base = switches.file("base", ["lasts", "recovers", "begins", "silenced"]);
  const braked = fleet.repair("braked", { fields: { recheck: "0" } });
  const idle = `${fleet.repair("idle")} -every=1s -target=role=late`;
  for (
    const line of [
      "silence add -check=silenced -for=1h -comment=maintenance",
      `schedule add base ${base} -every=1s`,
      `schedule add brakes ${braked} -every=1s -nodes=b -max-repairs=1 -max-repairing=1`,
      `schedule add nightly ${
        switches.file("nightly", ["passes"])
      } -cron=@daily -time-zone=Asia/Tokyo`,
      `schedule add paused ${idle}`,
      "schedule pause paused",
      `schedule add removed ${idle}`,
      "schedule remove removed",
      "tags set role=late",
      `token create kept -role=view -out=${fleet.path("kept")}`,
      `token create revoked -role=admin -out=${fleet.path("revoked")}`,
      "token revoke revoked",
    ]
  ) await fleet.change("a", line);
}

/** What a node says of all that is stored. */
async function storedAt(fleet: Fleet, name: string): Promise<string[]> {
  const documents: Record<string, unknown> = { silences: await silencesAt(fleet, name) };
  for (
    const line of ["schedule list", "schedule show brakes", "token list", "history"]
  ) {
    documents[line] = await fleet.json(name, line.split(" "));
  }
  documents.tags = (await fleet.node(name).members()).get("a")?.tags;
  documents.names = (await fleet.json(name, ["schedule", "list"])).schedules.length;
  return statementsOf(documents, NEXT_RUN);
}

async function failingSince(fleet: Fleet): Promise<string> {
  const { nodes: [{ results }] } = await fleet.json("a", ["status", "-nodes=b"]);
  return results.find(({ check }: { check: string }) => check === "lasts").since;
}
