import { assertEquals } from "@std/assert";
import { ChangeRecords } from "./records.ts";

Deno.test("a change that ended on a full disk is not undone after a later one", async () => {
  const stored = new Map();
  let [isFull, steps] = [false, 0];
  const options = {
    host: {
      runShell: () => (steps++, Promise.resolve({ end: { type: "exited", code: 0 }, output: "" })),
    },
    serviceChanges: {
      list: () => [...stored],
      put(key, bytes) {
        if (isFull) return Promise.resolve(new Error("disk is full"));
        if (bytes === undefined) stored.delete(key);
        else stored.set(key, bytes);
        return Promise.resolve(undefined);
      },
    },
  };
  const [first, second] = ["first", "second"].map((id) => (
    { id, state: "open", active: [], restarted: [], changesUnits: false, timeoutMs: 1000 }
  ));
  const changes = new ChangeRecords(options);
  await changes.enter(first);
  isFull = true;
  await changes.endOrPostpone(first);
  isFull = false;
  await changes.enter(second);
  await changes.end(second);

  steps = 0;
  await new ChangeRecords(options).recovered;
  assertEquals([steps, [...stored.keys()]], [0, []]);
});
