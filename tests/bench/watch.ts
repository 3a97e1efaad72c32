/**
 * A deploy on a host with many services or containers, beside the same deploy on a bare host. Its change has an
 * action, after which all of them are watched.
 * @module
 */
import type { Container } from "../support/hosts/container.ts";
import {
  bootDockerHost,
  makeImage,
  MISSING_FOR_DOCKER,
  startMembers,
  writeFile,
} from "../support/hosts/docker_host.ts";
import { splitTicks, sumCpuMs } from "./cpu_time.ts";
import type { Section } from "./figure.ts";
import { timeMs } from "./timing.ts";

const SIZES = [5, 200];
const WATCH_S = 6;
/** A transient unit would not be watched. */
const UNIT = "[Service]\nExecStart=/bin/sleep infinity\n";

/** Shell commands that start the workload with the number `$i`, and that end all of them. */
const KINDS = {
  services: {
    start: "systemctl start idle@$i",
    end: "systemctl stop 'idle@*'",
  },
  containers: { start: "docker run -d --network none idle:1 sleep 9999", end: ":" },
};

/** The section `watch`. */
export const WATCH: Section = {
  name: "watch",
  missing: () => Promise.resolve(MISSING_FOR_DOCKER),
  async measure(tell) {
    await using host = await bootDockerHost();
    await host.sh(makeImage("idle:1") + writeFile("/etc/systemd/system/idle@.service", UNIT));
    await startMembers([host]);
    // The first deploy also starts the helpers of the daemon.
    await deploy(host);
    const bare = await deploy(host);
    for (const [kind, { start, end }] of Object.entries(KINDS)) {
      for (const [index, size] of SIZES.entries()) {
        const numbers = `seq ${(SIZES[index - 1] ?? 0) + 1} ${size}`;
        await host.sh(`${numbers} | xargs -P 4 -n 1 sh -c 'i=$0; ${start}'`);
        const costs = await deploy(host);
        for (const what of Object.keys(costs)) {
          const floor = { what: "a bare host", value: bare[what]! };
          tell({ what: `${size} ${kind}: ${what}`, value: costs[what]!, unit: "ms", floor });
        }
      }
      await host.sh(end);
    }
  },
};

/** Deploys a new version, and resolves with its costs in milliseconds. */
async function deploy(host: Container): Promise<Record<string, number>> {
  const conf = {
    ...{ type: "file_equals", path: "/srv/app.conf", content: crypto.randomUUID(), mode: "0644" },
    ...{ repair: true, action: "touch /srv/loaded" },
  };
  await host.sh(writeFile("/root/app.json", JSON.stringify({ conf })));
  const readCpuMs = async () =>
    sumCpuMs(splitTicks(await host.sh("cat /proc/$(systemctl show -P MainPID member)/stat")));
  const beforeMs = await readCpuMs();
  const command = `gcheck deploy /root/app.json -nodes '*' -yes -canary-watch ${WATCH_S}s`;
  return {
    [`a deploy with a watch of ${WATCH_S} s`]: await timeMs(() => host.sh(command)),
    "the CPU time of the daemon and its helpers": await readCpuMs() - beforeMs,
  };
}
