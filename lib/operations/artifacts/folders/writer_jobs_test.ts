import { assertEquals } from "@std/assert";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { MemoryFolders } from "../../../../tests/support/fakes/memory_folders.ts";
import { VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import { HostError } from "../../../base/errors.ts";
import { carryOut } from "../../../checks/writer/writer.ts";
import { NodeArtifacts } from "../node_artifacts.ts";
import { WriterJobs } from "./writer_jobs.ts";

/** Returns a function that compares a large folder, and resolves with who has done it. */
function prepare(runWriter) {
  const access = new NodeArtifacts({
    clock: new VirtualTime(),
    artifacts: { index: () => ({ parts: [{ digest: "a", size: 1e6 }] }), pull() {} },
    readList: () => new Uint8Array(),
    thread: { run: () => "thread" },
    writer: new WriterJobs({ host: { runWriter }, random: new SeededRandom(1) }),
  });
  return (path: string) =>
    access.compareFolder({ path, exclude: [] }, new AbortController().signal);
}

Deno.test("a thread compares the folder if the writer is older, or cannot start", async () => {
  const older = async (order) => ({
    end: {},
    answer: await carryOut(order, new MemoryFolders().system()),
  });
  const absent = () => Promise.reject(new HostError("cannot fork"));
  for (const runWriter of [older, absent]) {
    assertEquals(await prepare(runWriter)("/site"), "thread");
  }
});

Deno.test("writers compare three folders at once, and none twice at once or after a hang", async () => {
  const [time, started, ends] = [new VirtualTime(), [], []];
  const compare = prepare(({ job }) => {
    started.push(job.wanted.path);
    return new Promise((end) => ends.push(end));
  });
  const results = ["/a", "/a", "/b", "/c", "/d"].map(compare);
  await time.pass(1);
  assertEquals(started, ["/a", "/b", "/c"]);
  ends[0]({ end: { type: "aborted", survivors: "gcheck-writer" } });
  await time.pass(1);
  for (const end of ends) end({ end: {}, answer: { result: "writer" } });
  assertEquals(await Promise.all(results), ["thread", "thread", "writer", "writer", "writer"]);
});
