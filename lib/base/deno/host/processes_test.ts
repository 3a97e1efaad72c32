import { assert, assertEquals } from "@std/assert";
import { listProcesses } from "./processes.ts";

Deno.test("the process list has this program as it is", async () => {
  const { processes, ownPid } = await listProcesses();
  const own = processes.find(({ pid }) => pid === Deno.pid);
  assertEquals([ownPid, own?.parentPid, own?.userId], [Deno.pid, Deno.ppid, Deno.uid()]);
  assertEquals([own?.executable, own?.workingDirectory], [Deno.execPath(), Deno.cwd()]);
  assert(own?.arguments.includes("test"));
});
