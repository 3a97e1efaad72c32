/**
 * The CPU time of repairs that edit a large file, and how long the daemon takes to answer meanwhile.
 * @module
 */
import { assertEquals } from "@std/assert";
import { clientOf, pause } from "../support/faults/soak_batches.ts";
import { GossipcheckNode } from "../support/gossipcheck_node.ts";
import { LARGE_EDITS } from "../support/large_edits.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { readCpuMs } from "./cpu_time.ts";
import type { Section } from "./figure.ts";

const LINES = 30_000;
const ITEMS = 200;
const POLL_MS = 50;

/** The section `edits`. */
export const EDITS: Section = {
  name: "edits",
  measure: (tell) =>
    inTemporaryFolder(async (folder) => {
      await using daemon = await GossipcheckNode.start({ name: "one" });
      const path = `${folder}/file`;
      const repair = async ({ text, fields }) => {
        Deno.writeTextFileSync(path, text);
        const input = JSON.stringify({ edit: { ...fields, path, repair: true, timeout: "1m" } });
        const beforeMs = readCpuMs({ nodes: [daemon] });
        const { code, stdout, stderr } = await daemon.gcheck(["-file=-", "check"], { input });
        assertEquals(code, 0, stdout + stderr);
        return readCpuMs({ nodes: [daemon] }) - beforeMs;
      };
      const [first] = Object.values(LARGE_EDITS);
      // The first repair starts the worker and the writer.
      await repair(first(LINES, 1));
      for (const [what, make] of Object.entries(LARGE_EDITS)) {
        const floor = { what: "1 item", value: await repair(make(LINES, 1)) };
        const value = await repair(make(LINES, ITEMS));
        tell({
          what: `CPU time of ${ITEMS} items in ${LINES} lines: ${what}`,
          value,
          unit: "ms",
          floor,
        });
      }

      const client = clientOf(daemon);
      const slowestDuring = async (work: Promise<unknown>) => {
        const ended = work.then(() => true);
        let slowestMs = 0;
        do {
          const startMs = performance.now();
          await client.members();
          slowestMs = Math.max(slowestMs, performance.now() - startMs);
        } while (!await Promise.race([ended, pause(POLL_MS)]));
        return slowestMs;
      };
      await client.members();
      const floor = { what: "at rest", value: await slowestDuring(pause(2_000)) };
      const value = await slowestDuring(repair(first(LINES, ITEMS)));
      tell({ what: "slowest answer during the first of these edits", value, unit: "ms", floor });
    }),
};
