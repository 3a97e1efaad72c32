/**
 * A `gcheck` on a host of its own, which a story can kill. It asks `n0`, which has no faults.
 * @module
 */
import { Client } from "../../../../lib/daemon/api/client.ts";
import { tryDecode } from "../../../../lib/base/msgpack_codec.ts";
import { DEPLOYMENT, DEPLOYMENTS } from "../../../../lib/operations/deployments/record.ts";
import { makeFileContext } from "../deploys/deploy_lab.ts";
import { toOldStage } from "../deploys/old_stage.ts";
import { CLIENT_PORT } from "../../simulator/daemons.ts";
import { startCommand } from "../../simulator/gcheck.ts";
import { SeededRandom } from "../../simulator/time.ts";
import { renderSource } from "./fleet.ts";
import type { Player } from "./play.ts";
import type { Command } from "./trace.ts";

const ANSWER_MS = 45_000;

/** A command that has been started. */
export interface RunningClient {
  readonly command: Command;
  kill(): void;
  interrupt(): void;
}

/** Starts a command, and fills in its output and its end. `number` is unique in the story. */
export async function startClient(
  player: Player,
  command: Command,
  number: number,
): Promise<RunningClient> {
  const { world, world: { daemons: [member] } } = player;
  const { line, user, source } = command;
  const host = world.network.addHost({ host: `10.9.1.${number}`, port: 1 });
  const random = new SeededRandom(`client ${number} ${world.seed}`);
  const parts = { timers: host.start(), clock: host.clock, random };
  const server = { host: member!.host.address.host, port: CLIENT_PORT };
  const client = new Client({
    ...parts,
    network: parts.timers,
    server,
    timeoutMs: 5_000,
    token: member!.token,
  });
  const print = (printed: string, isStderr = false) => {
    const lines = command.end ? [] : printed.split("\n").filter(Boolean);
    command.output.push(...lines.map((text) => ({ atMs: world.nowMs, text, isStderr })));
  };
  const end = (code?: number) => {
    command.end ??= { ...player.snapshot, code };
    host.end();
  };
  async function* request(asked, options) {
    if (asked.type === "put_entry") player.reach("entry");
    if (asked.type === "put_entry" && command.hasCommitted) player.reach("commit");
    const isCommit = new TextDecoder().decode(asked.entry?.content).includes("committed");
    if (isCommit && !player.mayCommit()) await new Promise(() => {});
    command.hasSentCommit ||= isCommit;
    if (isCommit) command.commitMs ??= world.nowMs;
    if (asked.type === "put_entry") noteTurns(command, asked.entry, world.nowMs);
    const sent = command.oldStageOf ? toOldStage(asked, command.oldStageOf) : asked;
    for await (const reply of client.request(sent, options)) {
      command.hasCommitted ||= isCommit;
      yield reply;
    }
  }
  // With a collector, one run gives both the progress of the text format and the JSON document.
  const collector = {
    output({ document, text }) {
      if (!command.end) command.record = JSON.parse(JSON.stringify(document));
      print(text({}));
    },
  };
  const interruption = new AbortController();
  const context = {
    ...makeFileContext(renderSource(source, player.story)),
    collector,
    print,
    printError: (text: string) => print(text, true),
    user: () => user,
    interrupted: interruption.signal,
    interactive: line.includes("-yes"),
    confirm(question: string) {
      print(question);
      return new Promise((resolve) => {
        parts.timers.after(ANSWER_MS, () => resolve(true));
        interruption.signal.addEventListener("abort", () => resolve(false));
      });
    },
  };
  const { ended } = await startCommand(line.split(" "), {
    ...parts,
    file: {},
    client: { request },
    context,
  });
  ended.then(({ status, stderr }) => {
    print(stderr, true);
    end(status);
  }, (error) => world.fail(error));
  return { command, kill: end, interrupt: () => interruption.abort() };
}

/** Notes the stages that the record of a deployment announces. */
function noteTurns(command: Command, entry, nowMs: number): void {
  const value = entry.collection === DEPLOYMENTS && entry.value;
  const { state, steps } = (value && tryDecode(DEPLOYMENT, value)) || {};
  // A client also writes the end of the deployment that it takes over.
  for (const { schedule, stages = [] } of state === "running" ? steps : []) {
    command.turns ??= {};
    for (const node of stages.flatMap(({ nodes }) => nodes)) {
      command.turns[`${schedule} ${node}`] ??= nowMs;
    }
  }
}
