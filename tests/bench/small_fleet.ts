/**
 * Writes a fleet file whose schedules have nothing to repair.
 * @module
 */
import type { TestCluster } from "../support/cluster.ts";

const FILES = 5;

/** Returns the path of a fleet file with `size` schedules, each of which manages some files on all members. */
export function writeSmallFleet(cluster: TestCluster, size: number): string {
  const schedules = Array.from({ length: size }, (_, schedule) => {
    const checks = Array.from({ length: FILES }, (_, index) => {
      const [path, content] = [cluster.path(`${schedule}-${index}.conf`), `option = ${index}\n`];
      Deno.writeTextFileSync(path, content, { mode: 0o600 });
      return [`c${index}`, { type: "file_equals", path, content, mode: "0600", repair: true }];
    });
    const file = cluster.writeChecks(`role${schedule}.json`, Object.fromEntries(checks));
    return [`s${schedule}`, { file, every: "1h", nodes: "*" }];
  });
  return cluster.writeChecks("fleet.json", { schedules: Object.fromEntries(schedules) });
}
