/**
 * Runs the `action` of a managed file on a simulated host.
 * @module
 */
import type { DetachedStart } from "../../../../lib/base/platform/host.ts";
import type { DaemonWorld, WorldDaemon } from "../../simulator/daemons.ts";
import type { SimulatedLinux } from "../../simulator/linux/linux.ts";
import { isArchiving } from "../../simulator/machine.ts";

/** Makes a member carry out its detached repairs: the order for the writer, and then the rest of the script. */
export function serveFileActions(
  { machine, detached }: WorldDaemon,
  linux: SimulatedLinux,
  world: DaemonWorld,
): void {
  // The simulated shell has no descriptors beyond 2.
  const run = (script: string) =>
    isArchiving(script) ? 0 : linux.run(script.replaceAll(" 6<&-", ""));
  linux.programs["/bin/sh"] = linux.programs.sh!;
  machine.writerPrograms.run = async (script) => ({ status: await run(script), isStopped: false });

  async function carryOut(id: string, { command, inputs }: DetachedStart): Promise<void> {
    const order = inputs?.[6] && JSON.parse(new TextDecoder().decode(inputs[6]));
    const written = order && await machine.runWriter(order, {});
    const rest = order ? command.split("\n").slice(2).join("\n") : command;
    const code = written?.answer.status || await run(rest || "true");
    detached.end(id, { ...written, end: { type: "exited", code } });
  }
  detached.start = (id, start) => {
    carryOut(id, start).catch((error) => world.fail(error));
    return Promise.resolve();
  };
}
