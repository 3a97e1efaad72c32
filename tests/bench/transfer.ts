/**
 * What large data costs two daemons on loopback: the memory of a member, and the processor time.
 * @module
 */
import { assertEquals } from "@std/assert";
import { formatKeyringFile } from "../../lib/gossip/wire/keyring.ts";
import { startCluster, type TestCluster } from "../support/cluster.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { type CommandLine, mustRun } from "../support/process.ts";
import { put, randomBytes } from "../support/trees.ts";
import { SETTLE_MS } from "./bursts.ts";
import { median, type Section } from "./figure.ts";
import { ofRelease } from "./release.ts";

const SIZES = { "20 MB": 20e6, "1 GiB": 2 ** 30 };
const [FETCHED_BYTES, ROUNDS] = [100e6, 5];
const [SAMPLE_MS, TICK_MS, TIMEOUT_MS] = [20, 10, 900_000];

/** The section `transfer`. `release`: the folder with the executables of an earlier release. */
export function transfer(release: string | undefined): Section {
  return {
    name: "transfer",
    async measure(tell) {
      await using stack = new AsyncDisposableStack();
      const folder = Deno.makeTempDirSync();
      stack.defer(() => Deno.remove(folder, { recursive: true }));
      const start = async (wrap = (line: CommandLine) => line) => {
        const key = `${Deno.makeTempDirSync({ dir: folder })}/key`;
        put(key, formatKeyringFile([randomBytes(32)]), 0o600);
        const flags = [`-keyring-file=${key}`];
        return stack.use(await startCluster({ size: 2, flags, wrap: () => wrap }));
      };
      const write = (path: string, bytes: number) => {
        put(path, "");
        const args = ["-c", `head -c ${bytes} /dev/urandom >"$0"`, path];
        return mustRun({ program: "sh", args });
      };
      // A daemon for each figure, since memory that one step has freed would serve the next.
      const commands = {
        "copy of a file": (from: string, to: string) => ["copy", `${from}/file`, to],
        "copy of a folder": (from: string, to: string) => ["copy", from, to],
        "fetch": (from: string, to: string) => ["fetch", `${from}/file`, to],
      };
      const cases = [];
      for (const [size, bytes] of Object.entries(SIZES)) {
        await write(`${folder}/${bytes}/file`, bytes);
        for (const [name, words] of Object.entries(commands)) {
          const args = words(`${folder}/${bytes}`, `${folder}/out`);
          cases.push({ what: `${name} of ${size}`, args, bytes, cluster: await start() });
        }
      }
      const sides = [await start(), ...release ? [await start(ofRelease(release))] : []];
      await pause(SETTLE_MS);

      for (const { what, args, bytes, cluster } of cases) {
        const { riseMb, processorMs } = await measure(cluster, args);
        const note = `${(processorMs / bytes * 1e6).toFixed(1)} ms of processor time for each MB`;
        tell({ what: `${what}: rise of the member's own memory`, value: riseMb, unit: "MB", note });
        await Promise.all(cluster.nodes.map((node) => node.kill()));
        await Deno.remove(cluster.path("state"), { recursive: true });
        await Deno.remove(`${folder}/out`, { recursive: true });
      }

      await write(`${folder}/log`, FETCHED_BYTES);
      const times = sides.map((): number[] => []);
      for (let round = 0; round < ROUNDS; round++) {
        for (const [index, cluster] of sides.entries()) {
          const { processorMs } = await measure(cluster, [
            "fetch",
            `${folder}/log`,
            `${folder}/out`,
          ]);
          times[index]!.push(processorMs);
          await Deno.remove(`${folder}/out`, { recursive: true });
        }
      }
      const [value = NaN, released] = times.map(median);
      tell({
        what: `fetch of 100 MB: processor time of all processes, median of ${ROUNDS}`,
        value,
        unit: "ms",
        ...(released !== undefined && { floor: { what: "the release", value: released } }),
      });
    },
  };
}

/** Runs a command for the second member. The time is that of `gcheck`, both daemons and their helpers. */
async function measure(cluster: TestCluster, args: readonly string[]) {
  const { name, pid } = cluster.node(1);
  const pids = cluster.nodes.map((node) => node.pid);
  const spentMs = () =>
    pids.reduce((sum, pid) => sum + sumTicks(pid, [11, 12, 13, 14]), sumTicks(Deno.pid, [13, 14])) *
    TICK_MS;
  const [beforeMb, beforeMs] = [ownMb(pid), spentMs()];
  let peakMb = beforeMb;
  const sampling = setInterval(() => {
    peakMb = Math.max(peakMb, ownMb(pid));
  }, SAMPLE_MS);
  const { code, stdout, stderr } = await cluster.origin
    .gcheck(["-nodes", name, ...args], { timeoutMs: TIMEOUT_MS })
    .finally(() => clearInterval(sampling));
  assertEquals(code, 0, stdout + stderr);
  return { riseMb: peakMb - beforeMb, processorMs: spentMs() - beforeMs };
}

function ownMb(pid: number): number {
  return Number(/RssAnon:\s+(\d+)/.exec(Deno.readTextFileSync(`/proc/${pid}/status`))![1]) / 1024;
}

/** Adds fields of `/proc/PID/stat`, counted from the state: 11 and 12 are its times, 13 and 14 its children's. */
function sumTicks(pid: number, places: readonly number[]): number {
  const fields = Deno.readTextFileSync(`/proc/${pid}/stat`).replace(/.*\) /s, "").split(" ");
  return places.reduce((sum, place) => sum + Number(fields[place]), 0);
}
