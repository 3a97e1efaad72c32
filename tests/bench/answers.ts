/**
 * How long a daemon takes to answer while it runs costly checks, beside the same at rest.
 * @module
 */
import { join } from "@std/path";
import { clientOf, pause } from "../support/faults/soak_batches.ts";
import { GossipcheckNode } from "../support/gossipcheck_node.ts";
import { mustRun } from "../support/process.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import type { Section } from "./figure.ts";

const POLL_MS = 10;
const REST_MS = 3_000;
const LINE = "2026-01-01T00:00:00.438Z host sshd[1234]: Accepted publickey for deploy";

/** Writes the files that the checks read, and returns the checks of each figure. */
async function costlyChecks(folder: string): Promise<Record<string, object[]>> {
  const [log, data] = [join(folder, "log"), join(folder, "data.yaml")];
  const script = 'yes "$0" | head -c 60000000 >"$1"';
  await mustRun({ program: "/bin/sh", args: ["-c", script, LINE, log] });
  Deno.writeTextFileSync(
    data,
    Array.from({ length: 20_000 }, (_, id) => `k${id}: 7\n`).join(""),
  );
  const costly = Array.from({ length: 300 }, (_, index) => `[0-9][0-9.]{1,${200 + index}}x`);
  const timeout = "10s";
  return {
    "an expression on 60 MB": [
      { type: "file_contains", path: log, regex: "(?i)(error|fatal|panic).*\\d+" },
    ],
    "300 costly expressions": costly.map((regex) => (
      { type: "file_contains", path: data, regex, timeout }
    )),
    "a YAML file of 20,000 keys": [{ type: "yaml", path: data, values: { k7: 7 } }],
    "300 expressions on each package's version": [{
      type: "package",
      name: "*",
      version: { or: costly.map((each) => ({ "match-regexp": each })) },
      timeout,
    }],
  };
}

/** The section `answers`. */
export const ANSWERS: Section = {
  name: "answers",
  measure: (tell) =>
    inTemporaryFolder(async (folder) => {
      await using daemon = await GossipcheckNode.start({ name: "one" });
      const client = clientOf(daemon);
      /** The time of the slowest `list-members`, with its handshake, until `work` has ended. */
      const slowestDuring = async (work: Promise<unknown>) => {
        let [hasEnded, slowestMs] = [false, 0];
        const ended = work.finally(() => {
          hasEnded = true;
        });
        while (!hasEnded) {
          const startMs = performance.now();
          await client.members();
          slowestMs = Math.max(slowestMs, performance.now() - startMs);
          await pause(POLL_MS);
        }
        await ended;
        return slowestMs;
      };
      await client.members();
      const floor = { what: "at rest", value: await slowestDuring(pause(REST_MS)) };
      for (const [what, checks] of Object.entries(await costlyChecks(folder))) {
        const input = JSON.stringify(
          Object.fromEntries(checks.map((each, at) => [`c${at}`, each])),
        );
        const run = daemon.gcheck(["-file=-", "check"], { input }).then(
          ({ code, stdout, stderr }) => {
            const isDecided = code <= 1 && !/\berror {2}(?! *timed out)/.test(stdout);
            if (!isDecided) throw new Error(`gcheck exited with ${code}: ${stdout}${stderr}`);
          },
        );
        const value = await slowestDuring(run);
        tell({ what: `slowest answer during ${what}`, value, unit: "ms", floor });
      }
    }),
};
