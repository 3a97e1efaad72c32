/**
 * A fleet file, silences of all kinds, a drain, roles, and receivers with `match` and templates keep
 * their effect while a cluster is upgraded: node by node, or from a record all at once. Nodes of both
 * versions work on them together.
 */
import { assert, assertEquals } from "@std/assert";
import type { Json } from "../support/http_client.ts";
import { eventually } from "../support/process.ts";
import { Fleet, onEach, outcomesOf, PATIENT } from "./fleet.ts";
import { CURRENT, type Programs, testEachRelease } from "./programs.ts";
import { type Scene, testState } from "./records.ts";
import { inMixedClusters, releasesSince } from "./releases.ts";
import { assertStillStated, statementsOf } from "./statements.ts";
import { callHttp, findingsOf, type Inbox, silencesAt, Switches } from "./watching.ts";

/** Each node is named after its part. */
const NODES = ["drained", "maintained", "serving"];
const CHECKS = ["accepted", "acknowledged", "silenced", "in_maintenance"];
const ROUTED = {
  match: { check: "acknowledged", target: "part=serving" },
  split: true,
  body: '{"templated": true, "alerts": {{ toJson .alerts }}}',
};
const FIRING = { "check acknowledged": ["firing"], "member_drained": ["firing"] };
const ENDED = ["firing", "resolved"];

async function produce(release: Programs, { fleet, inbox }: Scene): Promise<string[]> {
  const flags = inbox.flags({ all: "webhook", routed: "webhook" }, { routed: ROUTED });
  for (const name of NODES) await fleet.add(name, release, { part: name }, flags);
  await fleet.converged();
  await fill(fleet, new Switches(fleet), inbox);
  await assertInEffect(fleet, inbox);
  return await storedAt(fleet, "serving");
}

testState(
  "holds, roles and the fleet file of %s outlast an upgrade",
  { id: "holds", releases: releasesSince("0.3.0"), signed: true, produce },
  async ({ fleet, inbox, version, isRecorded }, before, test) => {
    const switches = new Switches(fleet);
    const step = async (name: string, body: () => Promise<void>) => {
      if (!await test.step(name, body)) throw new Error("the further steps build on this one");
    };
    for (const names of isRecorded ? [NODES] : NODES.map((name) => [name])) {
      await step(`all is kept after the upgrade of ${names.join(", ")}`, async () => {
        if (!isRecorded) await fleet.node(names[0]!).leave();
        await Promise.all(names.map((name) => fleet.restart(name, CURRENT)));
        await fleet.converged();
        for (const name of names) {
          const after = await storedAt(fleet, name);
          assertStillStated({ version, subject: "stored entries", before, after });
        }
        await assertInEffect(fleet, inbox);
      });
    }
    await step("the fleet file has no drift, and the version before it comes back", async () => {
      await fleet.change("serving", `apply ${fleet.path("fleet.json")} -dry-run -strict`);
      await fleet.change("serving", "schedule rollback web");
      const { checks } = await fleet.json("drained", ["schedule", "show", "web"]);
      assert(JSON.stringify(checks).includes("first_version"), JSON.stringify(checks));
    });
    await step("each hold can end, and only then its problem alerts", async () => {
      const kinds = async () =>
        (await fleet.json("serving", ["silence", "list"])).silences.map(({ kind }: Json) => kind);
      assert((await kinds()).includes("ack"));
      switches.fix("acknowledged", "serving");
      await fleet.change("serving", "maintenance end -nodes=drained,maintained");
      await inbox.told("all", {
        "check acknowledged": ENDED,
        "member_drained": ENDED,
        "check in_maintenance": ["firing"],
      });
      await inbox.told("routed", { "check acknowledged": ENDED });
      assertEquals(inbox.bodies("routed").map(({ templated }) => templated), [true, true]);
      await eventually(async () => assert(!(await kinds()).includes("ack")));
      assertEquals(await readiness(fleet), onEach(NODES, "200"));
    });
    fleet.assertAllRead();
  },
);

testEachRelease(
  "nodes of %s and of this version hold and drain each other",
  async (release, test) => {
    await using fleet = await Fleet.create(release, { signed: true });
    const switches = new Switches(fleet);
    await fleet.add("old", release, {}, ["-http=127.0.0.1:0"]);
    await fleet.add("new", CURRENT, {}, ["-http=127.0.0.1:0"]);
    await fleet.converged();
    for (const [node, other] of [["old", "new"], ["new", "old"]] as const) {
      const isReady = (expected: string) =>
        eventually(async () =>
          assertEquals(await readiness(fleet), { [node]: "200", [other]: expected })
        );
      const run = (line: string) =>
        fleet.json(node, [
          ...fleet.signing,
          PATIENT,
          "-drain=0s",
          "-healthy=web",
          ...line.split(" "),
        ]);
      await test.step(`${node} rolls out a schedule in stages`, async () => {
        const file = switches.file("web", [`of_${node}`]);
        await fleet.change(node, `schedule add web ${file} -every=1s -batch-size=1`);
        await eventually(async () => assertEquals((await fleet.gcheck(node, ["status"])).code, 0));
      });
      await test.step(`${node} starts a maintenance of ${other}, which ends it`, async () => {
        await fleet.change(node, `maintenance start -nodes=${other}`);
        await isReady("503");
        await fleet.change(other, "maintenance end");
        await isReady("200");
      });
      await test.step(`a roll-out of ${node} drains ${other} until it passes`, async () => {
        await run(`-nodes=${other} run false`);
        await isReady("503");
        assertEquals(outcomesOf(await run(`-nodes=${other} run true`)), { [other]: "pass" });
        await isReady("200");
        assertEquals(outcomesOf(await run("run true")), onEach(fleet.names, "pass"));
      });
    }
    fleet.assertAllRead();
  },
  { releases: inMixedClusters(releasesSince("0.3.0")) },
);

async function fill(fleet: Fleet, switches: Switches, inbox: Inbox): Promise<void> {
  const change = (line: string) => fleet.change("serving", line);
  const schedules = {
    base: { file: "base.json", every: "1s" },
    web: { file: "web.json", every: "1s" },
  };
  Deno.writeTextFileSync(fleet.path("fleet.json"), JSON.stringify({ schedules }));
  switches.file("base", CHECKS);
  for (const check of ["first_version", "second_version"]) {
    switches.file("web", [check]);
    await change(`apply ${fleet.path("fleet.json")} -comment=${check}`);
  }
  await eventually(async () => assertEquals((await fleet.gcheck("serving", ["status"])).code, 0));
  const failing = ["-nodes=drained", "-drain=0s", "-healthy=web", PATIENT, "run", "false"];
  assertEquals((await fleet.gcheck("serving", [...fleet.signing, ...failing])).code, 1);
  const token = (role: string) => `token create ${role} -role=${role} -out=${fleet.path(role)}`;
  for (
    const line of [
      "maintenance start -nodes=maintained -comment=disks",
      "accept base/accepted -for=180d -comment=known",
      "silence add -target=part=serving -check=base/silenced -hold=alerts -for=1h",
      // These two would hold the alerts that the test expects, if they lost their time.
      "silence add -nodes=* -from=24h -for=1h",
      "silence add -nodes=* -cron=@yearly -time-zone=Asia/Tokyo -for=1s",
      token("metrics"),
      `${token("operator")} -expires=1h`,
      `${token("check")} -paths=/etc`,
    ]
  ) await change(line);
  for (const check of CHECKS) {
    switches.break(check, check === "in_maintenance" ? "maintained" : "serving");
  }
  await inbox.told("all", FIRING);
  await change("ack base/acknowledged -comment=seen");
}

async function assertInEffect(fleet: Fleet, inbox: Inbox): Promise<void> {
  await eventually(async () => {
    assertEquals(await readiness(fleet), { drained: "503", maintained: "503", serving: "200" });
    for (const name of NODES) {
      assertEquals(findingsOf((await callHttp(fleet, name, "GET /api/v1/status")).body), [
        "maintained base/in_maintenance fail",
        "serving base/accepted skipped",
        "serving base/acknowledged fail",
        "serving base/silenced fail",
      ], name);
    }
  });
  await inbox.told("all", FIRING);
  await inbox.told("routed", { "check acknowledged": ["firing"] });
  const status = async (role: string, route: string) =>
    (await callHttp(fleet, "drained", route, { tokenFile: fleet.path(role) })).status;
  assertEquals(
    [
      await status("metrics", "GET /metrics"),
      await status("metrics", "GET /api/v1/status"),
      await status("operator", "GET /api/v1/status"),
      await status("check", "POST /api/v1/schedules/web/pause"),
    ],
    [200, 403, 200, 403],
  );
}

/** The HTTP status of `/readyz` on each node. */
async function readiness(fleet: Fleet): Promise<Record<string, string>> {
  const statuses: Record<string, string> = {};
  for (const name of fleet.names) {
    statuses[name] = String((await callHttp(fleet, name, "GET /readyz")).status);
  }
  return statuses;
}

/** What a node says of all that is stored. Only times that each node computes may differ. */
async function storedAt(fleet: Fleet, name: string): Promise<string[]> {
  const documents: Record<string, unknown> = { silences: await silencesAt(fleet, name) };
  for (const line of ["schedule show web", "token list"]) {
    documents[line] = await fleet.json(name, line.split(" "));
  }
  return statementsOf(documents, /\.(nextRunAt|next_run_at)$/);
}
