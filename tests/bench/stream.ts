/**
 * A steady stream of commands through two daemons, as cron or a pipeline sends them. Each command takes longer
 * than their interval, and one member is frozen for a while after the first quarter.
 * @module
 */
import { join } from "@std/path";
import { startCluster, type TestCluster } from "../support/cluster.ts";
import { pause } from "../support/faults/soak_batches.ts";
import type { CommandResult } from "../support/process.ts";
import { type Figure, median, type Section } from "./figure.ts";
import { meanProcessorMs } from "./programs.ts";
import { missingExecutables } from "./release.ts";

const MEMBERS = 4;
const ORIGINS = 2;
const COMMANDS_A_QUARTER = 60;
const COMMANDS = 4 * COMMANDS_A_QUARTER;
const INTERVAL_MS = 250;
const COMMAND_SECONDS = 1;
const FREEZE_MS = 4_000;
/** After the last command was sent, the members have this long to start the rest. */
const GRACE_MS = 10_000;
const LAG_GOAL_MS = 2_000;
/** With more clients waiting, each further one would only take CPU time from the daemons. */
const WAITING_CLIENTS_MAX = 20;

/** What a stream has cost. */
interface StreamCost {
  /** The error of each client that has failed. */
  readonly errors: readonly string[];
  /** For each quarter: the CPU time of a daemon for one command. */
  readonly processorMs: readonly number[];
}

/** The section `stream`. Only the executable's client starts fast enough for it. */
export const STREAM: Section = {
  name: "stream",
  missing: missingExecutables,
  async measure(tell) {
    // The slots must not limit a member that replays what it has missed.
    await using cluster = await startCluster({ size: MEMBERS, flags: ["-max-parallel=32"] });
    const stamps = cluster.path("starts");
    Deno.mkdirSync(stamps);
    const { errors, processorMs } = await sendStream(cluster, stamps);
    const expected = MEMBERS * (COMMANDS - errors.length);
    const countStarts = () => [...Deno.readDirSync(stamps)].length;
    const deadlineMs = performance.now() + GRACE_MS;
    while (countStarts() < expected && performance.now() < deadlineMs) await pause(INTERVAL_MS);

    tell({
      what: `commands that have started, of ${COMMANDS} on each of ${MEMBERS} members`,
      value: 100 * countStarts() / (MEMBERS * COMMANDS),
      unit: "%",
      note: `${errors.length} clients have failed`,
    });
    if (errors.length > 0) {
      // The other figures would describe a shorter stream.
      throw new Error(`the stream is incomplete; the first error: ${errors[0]}`);
    }
    tell(measureLag(cluster, stamps));
    tell({
      what: "processor time of a daemon for a command, last quarter",
      value: processorMs[3]!,
      unit: "ms",
      floor: { what: "the second quarter", value: processorMs[1]! },
    });
  },
};

async function sendStream(cluster: TestCluster, stamps: string): Promise<StreamCost> {
  const frozen = cluster.node(MEMBERS - 1);
  const clients: Promise<CommandResult>[] = [];
  const processorMs: number[] = [];
  const startMs = performance.now();
  let ended = 0;
  for (let quarter = 0; quarter < 4; quarter++) {
    const beforeMs = meanProcessorMs(cluster);
    if (quarter === 1) {
      frozen.signal("SIGSTOP");
      setTimeout(() => frozen.signal("SIGCONT"), FREEZE_MS);
    }
    while (clients.length < (quarter + 1) * COMMANDS_A_QUARTER) {
      const number = clients.length;
      if (number - ended > WAITING_CLIENTS_MAX) {
        throw new Error(`the daemons fell behind after ${number} commands: use an idle machine`);
      }
      const command = `: >'${stamps}'/${number}-$GOSSIPCHECK_NODE; sleep ${COMMAND_SECONDS}`;
      // With `-timeout`, the client also waits that long for a busy daemon to answer.
      const args = ["run", "-no-wait", "-timeout=1m", command];
      clients.push(cluster.node(number % ORIGINS).gcheck(args).finally(() => ended++));
      await pause(Math.max(0, startMs + clients.length * INTERVAL_MS - performance.now()));
    }
    processorMs.push((meanProcessorMs(cluster) - beforeMs) / COMMANDS_A_QUARTER);
  }
  // The exit code is 3 if a member was down when the command was accepted.
  const failed = (await Promise.all(clients)).filter(({ code }) => code !== 0 && code !== 3);
  return { errors: failed.map(({ stderr }) => stderr.trim()), processorMs };
}

/** A command that has not started counts as starting now. */
function measureLag(cluster: TestCluster, stamps: string): Figure {
  const started = new Set(Array.from(Deno.readDirSync(stamps), ({ name }) => name));
  const readStartMs = (number: number, member: number) => {
    const name = `${number}-${cluster.node(member).name}`;
    return started.has(name) ? Deno.statSync(join(stamps, name)).mtime!.getTime() : Date.now();
  };
  const lagsMs = Array.from({ length: COMMANDS_A_QUARTER }, (_, index) => {
    const number = COMMANDS - 1 - index;
    return readStartMs(number, MEMBERS - 1) - readStartMs(number, 0);
  });
  return {
    what: "lag of the member that was frozen, last quarter, median",
    value: median(lagsMs),
    unit: "ms",
    floor: { what: "the goal", value: LAG_GOAL_MS },
  };
}
