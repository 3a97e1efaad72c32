/**
 * The section `company`: what `plan`, `deploy` and the scheduled runs of a large fleet file cost on four
 * members. The traffic is all that passes the loopback interface.
 * @module
 */
import { assertEquals } from "@std/assert";
import { TestCluster } from "../support/cluster.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { writeCompany, writeRole } from "./company_files.ts";
import { readChildrenCpuMs, readCpuMs } from "./cpu_time.ts";
import type { Figure, Section } from "./figure.ts";
import { memoryMb } from "./programs.ts";
import { missingExecutables, ofRelease } from "./release.ts";
import { formatKeyringFile } from "../../lib/gossip/wire/keyring.ts";

const MEMBERS = 4;
const COMMAND_MAX_MS = 30 * 60_000;
/** One interval of the schedules. A shorter time would have a random share of their runs. */
const REST_MS = 5 * 60_000;

/** `release`: the folder with the executables of an earlier release, which is measured first. */
export function company(
  { roles, release }: { readonly roles: number; readonly release: string | undefined },
): Section {
  return {
    name: "company",
    ...release && { missing: missingExecutables },
    async measure(tell) {
      const before = release ? await Array.fromAsync(measure(roles, release)) : [];
      for await (const figure of measure(roles)) {
        const { value } = before.find(({ what }) => what === figure.what) ?? {};
        tell({ ...figure, ...value !== undefined && { floor: { what: "the release", value } } });
      }
    },
  };
}

async function* measure(roles: number, release?: string): AsyncGenerator<Figure> {
  await using receiver = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(),
  );
  await using cluster = new TestCluster();
  const webhook = `http://127.0.0.1:${receiver.addr.port}/`;
  const config = cluster.writeChecks("config.json", {
    notify: [{ name: "pager", severity: "critical", webhook }],
  });
  const keys = cluster.path("keys");
  Deno.writeTextFileSync(keys, formatKeyringFile([crypto.getRandomValues(new Uint8Array(32))]));
  for (const path of [config, keys]) Deno.chmodSync(path, 0o600);
  const flags = [`-config=${config}`, `-keyring-file=${keys}`];
  for (let index = 0; index < MEMBERS; index++) {
    await cluster.add(`n${index}`, { flags, ...release && { wrap: ofRelease(release) } });
  }
  await cluster.together();
  const fleet = writeCompany(cluster, roles);

  const deploy = (file: string) => ["deploy", file, "-yes"];
  yield* measureCommand(cluster, `first deploy of ${roles} roles`, deploy(fleet));
  yield* measureCommand(cluster, "plan", ["plan", fleet]);
  writeRole(cluster, "base", { version: 2 });
  yield* measureCommand(cluster, "deploy with one changed line", deploy(fleet));
  const role = writeRole(cluster, "base", { version: 3 });
  yield* measureCommand(cluster, "deploy of one role", deploy(role));

  const usedMs = readCpuMs(cluster);
  await pause(REST_MS);
  const value = 100 * (readCpuMs(cluster) - usedMs) / MEMBERS / REST_MS;
  yield { what: "scheduled runs: CPU of a daemon", value, unit: "%" };
  yield { what: "scheduled runs: own memory", value: memoryMb(cluster, "Pss_Anon"), unit: "MB" };
}

async function* measureCommand(
  cluster: TestCluster,
  name: string,
  args: readonly string[],
): AsyncGenerator<Figure> {
  const read = (): Figure[] => [
    { what: `${name}: time`, value: performance.now(), unit: "ms" },
    { what: `${name}: CPU of all daemons`, value: readCpuMs(cluster), unit: "ms" },
    { what: `${name}: CPU of gcheck`, value: readChildrenCpuMs(), unit: "ms" },
    { what: `${name}: traffic`, value: readLoopbackBytes() / 1e6, unit: "MB" },
  ];
  const before = read();
  const { code, stdout, stderr } = await cluster.origin.gcheck([...args, "-timeout=5m"], {
    timeoutMs: COMMAND_MAX_MS,
  });
  assertEquals(code, 0, stdout.slice(-1_000) + stderr);
  yield* read().map((figure, at) => ({ ...figure, value: figure.value - before[at].value }));
}

function readLoopbackBytes(): number {
  return Number(/\blo: *(\d+)/.exec(Deno.readTextFileSync("/proc/net/dev"))![1]);
}
