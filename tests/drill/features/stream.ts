/**
 * In each round a stream of commands through random members, which goes on during the faults. Each command
 * takes longer than their interval, and the sender waits for none.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { SeededRandom } from "../../sim/simulator/time.ts";
import type { Feature } from "../feature.ts";
import { overlaps } from "../judge/evidence.ts";
import type { Lab } from "../lab.ts";
import type { Member } from "../member.ts";
import { loggedAction } from "./action_log.ts";
import { signed } from "./trust.ts";

const COMMANDS_A_ROUND = 30;
const INTERVAL_MS = 700;
/** The exit codes of a command that was accepted; 3 while a member is down. */
const ACCEPTED = [0, 3];

/** A command that its origin has accepted. */
interface StreamCommand {
  readonly name: string;
  readonly atMs: number;
  readonly origin: string;
  readonly nodes: readonly string[];
}

/** A member must run each command unless it or the origin has an outage. The judge verifies "at most once". */
export function stream(lab: Lab): Feature {
  let accepted: StreamCommand[] = [];
  let isSending = false;

  // One attempt only: a daemon that dies may have accepted the command.
  const send = async (origin: Member, name: string) => {
    const atMs = Date.now();
    const nodes = lab.running.map((member) => member.name);
    const run = signed(lab, "run", "-no-wait", loggedAction(lab, "batch", name));
    const { code } = await origin.startClient(run, "30s").status;
    if (ACCEPTED.includes(code)) accepted.push({ name, atMs, origin: origin.name, nodes });
  };
  const sendAll = async (round: number, random: SeededRandom) => {
    accepted = [];
    isSending = true;
    const clients: Promise<void>[] = [];
    for (let number = 0; number < COMMANDS_A_ROUND; number++) {
      const { running } = lab;
      if (running.length > 0) clients.push(send(random.pick(running), `stream-${round}-${number}`));
      await sleep(INTERVAL_MS);
    }
    await Promise.all(clients);
    lab.note(`the stream had ${accepted.length} of ${COMMANDS_A_ROUND} commands accepted`);
    isSending = false;
  };
  const listOwing = ({ name, atMs, origin, nodes }: StreamCommand) => {
    const { actions, outages } = lab.evidence;
    const exempt = outages.filter((it) => overlaps(it, atMs, Infinity)).map(({ node }) => node);
    if (exempt.includes(origin)) return [];
    const ran = actions.filter((action) => action.name === name).map(({ node }) => node);
    return nodes.filter((node) => !exempt.includes(node) && !ran.includes(node));
  };

  return {
    disturb: (round, random) => void sendAll(round, random),
    lacks() {
      if (isSending) return ["the stream has not ended"];
      return accepted.flatMap((command) =>
        listOwing(command).map((node) => `${node} has not run ${command.name}`)
      );
    },
  };
}
