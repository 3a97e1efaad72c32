/**
 * Whole daemons in virtual time whose actions take time and are recorded, for tests of their order.
 * @module
 */
import type { Reply, Request } from "../../../lib/daemon/api/protocol.ts";
import { encodeBody } from "../../../lib/model/body.ts";
import { issueContent } from "../../../lib/model/order.ts";
import { signBatch } from "../../../lib/operations/security/batch_signature.ts";
import type { SigningKey } from "../../../lib/operations/security/signing.ts";
import type { Target } from "../../../lib/model/target.ts";
import { nodeResults } from "../../../lib/model/views/node_results.ts";
import { progressIn } from "../../support/fakes/handler_bench.ts";
import { DaemonWorld, type WorldDaemon } from "./daemons.ts";
import { isArchiving } from "./machine.ts";
import { SeededRandom } from "./time.ts";

/** One run of an action. */
export interface ActionRun {
  readonly command: string;
  readonly startMs: number;
  endMs: number;
}

/** A cluster whose action `NAME MS` takes MS milliseconds; one named `fix…` then creates `/NAME`. */
export class OrderWorld extends DaemonWorld {
  /** By node, in the order of their starts. */
  readonly runs = new Map<string, ActionRun[]>();

  static async named(seed: number, names: readonly string[]): Promise<OrderWorld> {
    const world = new OrderWorld({ seed });
    for (const name of names) await world.add(name);
    await world.pass(5_000);
    return world;
  }

  override async add(name: string): Promise<WorldDaemon> {
    const daemon = await super.add(name);
    const runs: ActionRun[] = [];
    this.runs.set(name, runs);
    const { machine } = daemon;
    const runShell = machine.runShell.bind(machine);
    machine.runShell = (command, options) => {
      if (isArchiving(command)) return runShell(command, options);
      const [action = "", ms] = (options.environment?.GOSSIPCHECK_COMMAND ?? command).split(" ");
      const run = { command: action, startMs: this.nowMs, endMs: Infinity };
      runs.push(run);
      const ended = runShell(command, options);
      const shell = machine.shells.at(-1)!;
      // The timer ends with the process, as the next session ends what is left of an action.
      daemon.host.process?.after(Number(ms), () => {
        if (action.startsWith("fix")) machine.files.set(`/${action}`, "");
        shell.end();
      });
      return ended.finally(() => {
        run.endMs = Math.min(run.endMs, this.nowMs);
      });
    };
    return daemon;
  }

  /** Kills a daemon with its actions. */
  crash(daemon: WorldDaemon): void {
    daemon.kill();
    for (const run of this.runs.get(daemon.name)!) run.endMs = Math.min(run.endMs, this.nowMs);
  }

  /** The names of the actions that a node has started. */
  started(name: string): string[] {
    return this.runs.get(name)!.map(({ command }) => command);
  }

  /** Sends a request and waits for its last reply. */
  async send(daemon: WorldDaemon, request: Request): Promise<Reply[]> {
    return await this.until(daemon.ask(request), 180_000);
  }
}

/** A batch with one action, such as `v1 500`, that runs unless `/v1` exists. `padBytes` make it larger. */
export function change(
  action: string,
  { target = {} as Target, expiresInMs = 900_000, wait = true, recheckMs = 0, padBytes = 0 } = {},
): Request & { type: "check" } {
  const fields = { path: `/${action.split(" ")[0]}` };
  const check = { name: "c", type: "file_exists", fields, action, actionTimeoutMs: 3_600_000 };
  const stdin = { base64: new SeededRandom("padding").bytes(padBytes).toBase64() };
  const padding = { name: "pad", type: "command", fields: { command: "pad", stdin }, skip: true };
  const checks = [{ ...check, recheckMs }, ...padBytes > 0 ? [{ ...check, ...padding }] : []];
  const body = encodeBody({ type: "checks", checks });
  return { type: "check", order: { type: "unsigned", body, target, expiresInMs }, wait };
}

/** Signs an unsigned request as `gcheck -sign` does. Resolves with `undefined` if the daemon does not answer. */
export async function signRequest(
  request: Request & { type: "check" },
  { origin, key, isChange = true }: { origin: WorldDaemon; key: SigningKey; isChange?: boolean },
): Promise<Request | undefined> {
  const [reply] = await origin.ask({ type: "precedence" }).catch(() => []);
  if (reply?.type !== "precedence" || request.order.type !== "unsigned") return undefined;
  const { precedence } = reply;
  const content = issueContent(request.order, {
    clock: origin.host.clock,
    random: new SeededRandom(`${origin.name} ${precedence?.rank}`),
    originName: origin.name,
    held: request.rollout !== undefined,
    precedence: isChange ? precedence : undefined,
  });
  return { ...request, order: { type: "signed", content, signature: signBatch(content, key) } };
}

/** The id of the batch that these replies are about. */
export function idIn(replies: readonly Reply[]): string {
  return replies.find((reply) => reply.type === "accepted")!.batchId;
}

/** The last progress of each member in these replies. */
export function partsIn(replies: readonly Reply[]): Map<string, ReturnType<typeof nodeResults>> {
  return new Map(progressIn(replies).map((progress) => [progress.node, nodeResults(progress)]));
}
