/**
 * A simulated cluster with a member that measures values, for the tests of its last hour.
 * @module
 */
import { DaemonWorld, notifying } from "../../simulator/daemons.ts";

/** The checks of a disk, the memory and the load. */
export const HOST = {
  disk: { type: "disk", path: "/var", free: ">5%" },
  memory: { type: "memory", available: ">5%" },
  load: { type: "load", load5: "<4", load15: "<4", per_core: false },
};

/** Sets the free share of the disk `/var`. */
export function setFree(member, percent) {
  const free = { freeBytes: percent * 1e6, availableBytes: percent * 1e6 };
  const inodes = { totalInodes: 0, freeInodes: 0 };
  member.machine.fileSystems.set("/var", {
    mountPoint: "/var",
    totalBytes: 1e8,
    ...free,
    ...inodes,
  });
}

/** A cluster whose member `n1` measures its host. */
export async function measuring(size, checks: object = HOST, every = "20s") {
  const http = { hostname: "127.0.0.1", port: 8080 };
  const world = await DaemonWorld.of(size, { settings: { ...notifying(), http } });
  const [n0, n1] = world.daemons;
  setFree(n1, 40);
  n1.machine.kernelTexts.set("/proc/meminfo", "MemTotal: 1000 kB\nMemAvailable: 590 kB\n");
  n1.machine.kernelTexts.set("/proc/loadavg", "3.00 0.52 0.10 1/100 1\n");
  setPrinted(n1, 0, "OK | queue_length=7\n");
  await n0.addSchedule("base", `-every ${every} -nodes n1`, checks);
  await world.pass(30_000);
  return Object.assign(world, {
    async get(path, reader = world.running[0], token = reader.token.toHex()) {
      const headers = { authorization: `Bearer ${token}` };
      return await (await world.until(reader.http(`/api/v1/${path}`, { headers }), 20_000)).json();
    },
    listKeepers: () =>
      world.running.filter((each) =>
        each.stored("fleet.copies").records > 0 && each.dumpState().includes('"n1"000')
      ),
  });
}

/** The distinct values of the line of the free share of the disk. */
export function listFree({ graphs }) {
  const { segments = [] } = graphs.find(({ label }) => label === "free_percent")?.lines[0] ?? {};
  return [...new Set(segments.flatMap(({ values }) => values))];
}

/** Sets the exit code and the output of all commands of a member. */
export function setPrinted(member, code, output) {
  member.machine.runShell = (_, { id, onOutput }) => {
    onOutput?.(new TextEncoder().encode(`${id}\n`), "stderr");
    onOutput?.(new TextEncoder().encode(output), "stdout");
    const errors = { output: `${id}\n`, droppedBytes: 0 };
    return Promise.resolve({ end: { type: "exited", code }, output, errors, droppedBytes: 0 });
  };
}
