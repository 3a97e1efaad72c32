import { assertEquals } from "@std/assert";
import { reapOrphans } from "./reaper.ts";
import { recordChild } from "./own_children.ts";

Deno.test("orphans are reaped, and children of the program are left to the runtime", async () => {
  const status = Promise.withResolvers<Deno.CommandStatus>();
  recordChild({ pid: 12, status: status.promise } as Deno.ChildProcess);
  const ended = [10, 11, 12, 13];
  const calls = {
    endedChild: () => ended[0] ?? 0,
    wait: (pid: number) => void ended.splice(ended.indexOf(pid), 1),
  };
  assertEquals([reapOrphans(calls), ended], [2, [12, 13]]);
  assertEquals(reapOrphans(calls), 0);
  status.resolve({ success: true, code: 0, signal: null });
  await status.promise;
  ended.shift(); // The runtime has waited for it.
  assertEquals([reapOrphans(calls), ended], [1, []]);
  // The id may come again.
  ended.push(12);
  assertEquals([reapOrphans(calls), ended], [1, []]);
});
