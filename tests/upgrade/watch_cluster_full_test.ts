/**
 * Two nodes of a release and two of this version share schedules, status, repair limits, silences,
 * tokens and receivers. Of their three collectors, at least one is of each version.
 */
import { assert, assertEquals } from "@std/assert";
import type { Json } from "../support/http_client.ts";
import { eventually } from "../support/process.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, type Programs, testEachRelease } from "./programs.ts";
import { inMixedClusters, releasesSince } from "./releases.ts";
import { callHttp, findingsOf, Inbox, Switches } from "./watching.ts";

const ALL = ["new1", "new2", "old1", "old2"];
/** Each pair is a node that an operator asks, and a node of the other version. */
const SIDES = [["old1", "new2"], ["new1", "old2"]] as const;
const FAILING = ["new2 base/on_new fail", "old2 base/on_old fail"];
/** More than a summary of 0.2.0 lists. */
const FINDINGS = 300;
const WITH_SCHEDULES = { releases: inMixedClusters(releasesSince("0.2.0")) };

testEachRelease("nodes of %s and of this version watch together", async (release, test) => {
  await using inbox = new Inbox();
  await using fleet = await Fleet.create(release, { signed: true });
  const switches = new Switches(fleet);
  const step = async (name: string, body: () => Promise<void>) => {
    if (!await test.step(name, body)) throw new Error("the further steps build on this one");
  };
  const told = async (expected: Record<string, string[]>) => {
    for (const receiver of ["all", "old", "new"]) await inbox.told(receiver, expected);
  };
  const firing = { "check on_old": ["firing"], "check on_new": ["firing"] };
  const add = async (side: string, programs: Programs) => {
    const flags = inbox.flags({ all: "webhook", [side]: "webhook" });
    for (const number of [1, 2]) await fleet.add(side + number, programs, {}, flags);
    await fleet.converged();
  };

  await step("a new node gets the schedule that only old nodes have", async () => {
    await add("old", release);
    const file = switches.file("base", ["on_old", "on_new", "silenced"]);
    await fleet.change("old1", `schedule add base ${file} -every=1s`);
    await add("new", CURRENT);
    await assertStatus(fleet, release, []);
  });
  await step("each version shows and tells the failures of both", async () => {
    switches.break("on_old", "old2");
    switches.break("on_new", "new2");
    await assertStatus(fleet, release, FAILING);
    await told(firing);
    for (const [node] of SIDES) {
      const { events, unanswered } = await fleet.json(node, ["history", "base"]);
      const failed = events.map(({ node, check }: Json) => `${node} base/${check} fail`);
      assertEquals([failed.sort(), unanswered], [FAILING, []]);
    }
  });
  for (const [node, other] of SIDES) {
    await step(`a token of ${node} works at ${other}`, () => token(fleet, node, other));
    await step(`a silence of ${node} holds for ${other}`, async () => {
      const { id } = await fleet.change(node, `silence add -check=silenced -for=1h`);
      switches.break("silenced", other);
      await assertStatus(fleet, release, [...FAILING, `${other} base/silenced fail`].sort());
      const series = 'gcheck_check_silenced{schedule="base",check="silenced"} 1';
      assert((await callHttp(fleet, other, "GET /metrics")).body.includes(series));
      switches.fix("silenced", other);
      await assertStatus(fleet, release, FAILING);
      await fleet.change(other, `silence remove ${id}`);
    });
  }
  await step("the nodes are upgraded, and no notification is repeated or lost", async () => {
    await told(firing);
    fleet.assertAllRead();
    for (const name of ["old1", "old2"]) {
      await fleet.node(name).leave();
      if (name === "old2") switches.fix("on_new", "new2");
      await fleet.restart(name, CURRENT);
      await fleet.converged();
    }
    const ended = ["firing", "resolved"];
    await told({ ...firing, "check on_new": ended });
    switches.fix("on_old", "old2");
    await told({ "check on_old": ended, "check on_new": ended });
  });
}, WITH_SCHEDULES);

testEachRelease("nodes of %s and of this version keep brakes and counts", async (release, test) => {
  await using fleet = await Fleet.create(release);
  for (const name of ALL) await fleet.add(name, name.startsWith("old") ? release : CURRENT);
  await fleet.converged();
  for (const [node, other] of SIDES) {
    await test.step(`one member repairs at a time for a schedule of ${node}`, () =>
      bound(fleet, node));
    await test.step(`${other} pauses, resumes and removes it`, async () => {
      for (
        const [step, states] of [["pause", ["paused"]], ["resume", ["active"]], ["remove", []]]
      ) {
        await fleet.change(other, `schedule ${step} ${node}`);
        const { schedules } = await fleet.json(node, ["schedule", "list"]);
        assertEquals(schedules.map(({ state }: Json) => state), states);
      }
    });
  }
  await test.step("all findings of a large audit count", async () => {
    const checks = Array.from({ length: FINDINGS }, (_, number) => [
      `finding_${number}`,
      { type: "file_exists", path: fleet.path(`never-${number}`) },
    ]);
    const file = fleet.file("audit", Object.fromEntries(checks));
    await fleet.change("new1", `schedule add audit ${file} -every=168h`);
    for (const [node] of SIDES) {
      await eventually(async () => {
        const { exit_status, summary } = await fleet.json(node, ["status"]);
        assertEquals(
          [exit_status, summary.failed],
          [1, ALL.length * FINDINGS],
          `status at ${node}`,
        );
      });
    }
  });
  fleet.assertAllRead();
}, WITH_SCHEDULES);

/** Waits until a node of each version shows these findings to both clients, and by HTTP. */
async function assertStatus(fleet: Fleet, release: Programs, findings: string[]): Promise<void> {
  const expected = [findings.length > 0 ? 1 : 0, ALL.length, findings];
  const shown = (status: Json) => [status.exit_status, status.summary.answered, findingsOf(status)];
  for (const [node] of SIDES) {
    await eventually(async () => {
      assertEquals(shown((await callHttp(fleet, node, "GET /api/v1/status")).body), expected, node);
    });
    for (const client of [release, CURRENT]) {
      const { stdout } = await fleet.gcheck(node, ["-output=json", "status"], client);
      assertEquals(shown(JSON.parse(stdout)), expected, `${node}, client ${client.version}`);
    }
  }
}

async function token(fleet: Fleet, node: string, other: string): Promise<void> {
  const tokenFile = fleet.path(`${node}.token`);
  const tried = async () => [
    (await fleet.gcheck(other, [`-token-file=${tokenFile}`, "schedule", "list"])).code,
    (await callHttp(fleet, other, "GET /api/v1/schedules", { tokenFile })).status,
  ];
  await fleet.change(node, `token create ${node} -role=view -out=${tokenFile}`);
  assertEquals(await tried(), [0, 200]);
  await fleet.change(node, `token revoke ${node}`);
  assertEquals(await tried(), [4, 401]);
}

/** All members need the repair at once. Most voters are of the version of `node`. */
async function bound(fleet: Fleet, node: string): Promise<void> {
  const [log, mended] = [fleet.path(`${node}.log`), fleet.path(`${node}-mended-{{node.name}}`)];
  const action = `echo start >> ${log}; sleep 0.3; echo end >> ${log}; touch ${mended}`;
  const file = fleet.file(node, { mended: { type: "file_exists", path: mended, action } });
  const arbiters = ["old1", "new1", node.replace("1", "2")].join();
  await fleet.change(
    node,
    `schedule add ${node} ${file} -every=1s -max-repairing=1 -arbiters=${arbiters}`,
  );
  await eventually(async () => assertEquals((await fleet.gcheck(node, ["status"])).code, 0));
  assertEquals(Deno.readTextFileSync(log), "start\nend\n".repeat(ALL.length));
}
