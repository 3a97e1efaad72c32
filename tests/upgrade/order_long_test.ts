/** Members of the last release and of this version keep the order of signed batches from origins of both. */
import { assertEquals } from "@std/assert";
import { eventually } from "../support/process.ts";
import { Fleet, PATIENT } from "./fleet.ts";
import { CURRENT, testLastRelease } from "./programs.ts";

const LATE = ["late-new", "late-old"];

testLastRelease("late members of %s and of this version keep the order", async (release) => {
  await using fleet = await Fleet.create(release, { signed: true });
  await fleet.add("old", release);
  await fleet.add("new", CURRENT);
  await fleet.add("late-old", release);
  await fleet.add("late-new", CURRENT);
  await fleet.converged();
  const log = fleet.path("$GOSSIPCHECK_NODE.log");
  const read = (name: string) =>
    Deno.readTextFileSync(fleet.path(`${name}.log`)).trim().split("\n");
  const step = (index: number, work = "sleep 0.3") =>
    `echo begin${index} >>${log}; ${work}; echo end${index} >>${log}`;
  const hang = `case $GOSSIPCHECK_NODE in late*) while [ -e ${log} ]; do sleep 0.2; done; esac`;

  // Each command has ended on the others before the next is sent, by clients and origins of both releases.
  for (const name of LATE) await fleet.node(name).leave();
  const senders = [
    { origin: "new", client: CURRENT, command: step(0, hang) },
    { origin: "old", client: release, command: step(1) },
    { origin: "old", client: CURRENT, command: step(2) },
    { origin: "new", client: release, command: step(3) },
    { origin: "new", client: CURRENT, command: step(4) },
  ];
  for (const { origin, client, command } of senders) {
    await fleet.gcheck(origin, [...fleet.signing, PATIENT, "run", "-expires=1h", command], client);
  }
  const inOrder = senders.flatMap((_, index) => [`begin${index}`, `end${index}`]);
  assertEquals([read("old"), read("new")], [inOrder, inOrder]);

  // The first command has ended for good, although its origin now sees it run on alive members.
  await fleet.restart("late-old", release);
  await fleet.restart("late-new", CURRENT);
  await fleet.converged();
  await fleet.gcheck("old", [...fleet.signing, "run", "-no-wait", step(5)]);
  for (const name of LATE) {
    await eventually(() => {
      const waiting = fleet.node(name).events.all.filter(({ event }) => event === "batch_waiting");
      assertEquals([waiting.length >= senders.length, read(name)], [true, ["begin0"]], name);
    });
  }

  // The other release finds the waiting batches in the journal.
  for (const name of LATE) await fleet.node(name).kill();
  await fleet.restart("late-old", CURRENT);
  await fleet.restart("late-new", release);
  const expected = [...inOrder.filter((line) => line !== "end0"), "begin5", "end5"];
  for (const name of LATE) await eventually(() => assertEquals(read(name), expected, name));
  fleet.assertAllRead();
});
