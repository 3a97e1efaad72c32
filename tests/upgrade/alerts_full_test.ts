/**
 * A cluster of the last release is upgraded node by node while alerts are open, begin and end. The test
 * reads only what receivers get. A notification may be repeated, since delivery is at least once.
 */
import { assertEquals } from "@std/assert";
import type { Json } from "../support/http_client.ts";
import { eventually } from "../support/process.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testLastRelease } from "./programs.ts";
import { anonymous, assertStillStated, statementsOf } from "./statements.ts";
import { Inbox, Switches } from "./watching.ts";

const NODES = ["a", "b", "c"];
/** All nodes send to `all`. Only the first to be upgraded sends to `first`, and only the last to `last`. */
const RECEIVERS = { a: ["all", "first"], b: ["all"], c: ["all", "last"] };
/**
 * By check: the member on which it fails, and the steps at which that begins and ends. Step 0 is before
 * the upgrade, steps 1 to 3 are while `a`, `b` and `c` are down, and step 4 is after the upgrade.
 */
const FAILURES = [
  { check: "lasts_on_first", node: "a", begins: 0, ends: 4 },
  { check: "lasts_on_last", node: "c", begins: 0, ends: 4 },
  { check: "ends_while_down", node: "a", begins: 0, ends: 1 },
  { check: "ends_on_old", node: "c", begins: 0, ends: 2 },
  { check: "ends_on_new", node: "a", begins: 0, ends: 3 },
  { check: "passes_on_old", node: "c", begins: 1, ends: 2 },
  { check: "spans_own_upgrade", node: "b", begins: 1, ends: 3 },
  { check: "begins_on_new", node: "a", begins: 2, ends: 4 },
  { check: "begins_while_down", node: "c", begins: 3, ends: 4 },
  // One alert of two members, which ends with the second.
  { check: "shared", node: "a", begins: 0, ends: 2 },
  { check: "shared", node: "c", begins: 0, ends: 4 },
];
const CHECKS = [...new Set(FAILURES.map(({ check }) => check))];

testLastRelease("no alert of %s is lost or left open by an upgrade", async (release, test) => {
  await using inbox = new Inbox();
  await using fleet = await Fleet.create(release);
  const switches = new Switches(fleet);
  for (const [name, receivers] of Object.entries(RECEIVERS)) {
    const kinds = Object.fromEntries(receivers.map((each) => [each, "webhook" as const]));
    await fleet.add(name, release, {}, inbox.flags({ ...kinds, pager: "alertmanager" }));
  }
  await fleet.converged();
  const change = (step: number) => {
    for (const { check, node, begins, ends } of FAILURES) {
      if (begins === step) switches.break(check, node);
      if (ends === step) switches.fix(check, node);
    }
  };
  const notified = (step: number) =>
    eventually(() => {
      for (const receiver of ["all", "first", "last"]) {
        assertEquals(
          transitions(inbox.states(receiver)),
          expected(step),
          `${receiver}, step ${step}`,
        );
      }
    });

  change(0);
  await fleet.change("a", `schedule add base ${switches.file("base", CHECKS)} -every=1s`);
  await notified(0);
  const firedBefore = inbox.bodies("all");
  let endedBefore: Json[] = [];
  for (const [index, name] of NODES.entries()) {
    const isDone = await test.step(`${name} is upgraded`, async () => {
      // The node that sends to `last` still runs the release.
      if (name === "c") endedBefore = inbox.bodies("last");
      await fleet.node(name).leave();
      change(index + 1);
      await fleet.restart(name, CURRENT);
      await fleet.converged();
      await notified(index + 1);
    });
    if (!isDone) return;
  }
  await test.step("what still fails ends after the upgrade", async () => {
    change(4);
    await notified(4);
  });
  await test.step("Alertmanager has got each incident, and last its end", () =>
    eventually(() => {
      const posted = inbox.bodies("pager").flat().filter(({ labels }) => labels.check);
      const last = new Map(
        posted.map(({ labels, endsAt }) => [`${labels.check} ${labels.node}`, !!endsAt]),
      );
      assertEquals(last, new Map(FAILURES.map(({ check, node }) => [`${check} ${node}`, true])));
    }));
  await test.step("notifications keep their fields, and name the same cluster", () => {
    const after = inbox.bodies("last").slice(endedBefore.length);
    const before = [...firedBefore, ...endedBefore];
    assertStillStated({
      version: release.version,
      subject: "notifications",
      before: fieldsByState(before),
      after: fieldsByState(after),
    });
    const clusters = [...before, ...after].map((body) => `${body.cluster} ${body.cluster_id}`);
    assertEquals(new Set(clusters).size, 1);
  });
  fleet.assertAllRead();
});

testLastRelease("what a sender of %s has only counted gets its end", async (release) => {
  await using inbox = new Inbox();
  await using fleet = await Fleet.create(release);
  const switches = new Switches(fleet);
  for (const name of ["a", "b"]) {
    await fleet.add(name, release, {}, inbox.flags({ all: "webhook" }));
  }
  await fleet.converged();
  const checks = Array.from({ length: 410 }, (_, index) => `c${index}`);
  const hasGot = (...states: string[]) =>
    eventually(() => {
      const { overflow, ...others } = transitions(inbox.states("all"));
      const listed = Object.entries(others).filter(([alert]) => alert.startsWith("check"));
      assertEquals([overflow, ...listed.map(([, each]) => each)], Array(401).fill(states));
    });
  for (const check of checks) switches.break(check, "a");
  await fleet.change("a", `schedule add base ${switches.file("base", checks)} -every=2s`);
  await hasGot("firing");
  for (const name of ["b", "a"]) {
    await fleet.node(name).leave();
    await fleet.restart(name, CURRENT);
    await fleet.converged();
  }
  for (const check of checks) switches.fix(check, "a");
  await hasGot("firing", "resolved");
  fleet.assertAllRead();
});

/** What a receiver must have got by the end of a step, as `transitions` gives it. */
function expected(step: number): Record<string, string[]> {
  return Object.fromEntries(CHECKS.flatMap((name) => {
    const begun = FAILURES.filter(({ check, begins }) => check === name && begins <= step);
    if (begun.length === 0) return [];
    const isOver = begun.every(({ ends }) => ends <= step);
    return [[`check ${name}`, isOver ? ["firing", "resolved"] : ["firing"]]];
  }));
}

/** The states of each alert without updates and repetitions. */
function transitions(states: Record<string, string[]>): Record<string, string[]> {
  return Object.fromEntries(
    Object.entries(states).map(([alert, all]) => [
      alert,
      all.filter((state) => state !== "update").filter((state, index, rest) =>
        state !== rest[index - 1]
      ),
    ]),
  );
}

/** The fields and types of notifications, and those of their alerts that are `firing` or `resolved`. */
function fieldsByState(bodies: readonly Json[]): string[] {
  return bodies.flatMap(({ alerts, ...notification }) => [
    { notification },
    ...alerts.filter(({ state }: Json) => state !== "update").map((alert: Json) => ({
      [alert.state]: alert,
    })),
  ]).flatMap((value) => anonymous(statementsOf(value, /./)));
}
