/**
 * One command on many hosts, beside pdsh, Ansible and Salt if they are on the PATH: the time until
 * the client has all answers. `gcheck` and the other tool take turns, so that a change in the speed
 * of the machine affects both alike. pdsh with open connections is also compared over slow links.
 * @module
 */
import { join } from "@std/path";
import { print } from "../../scripts/print.ts";
import { nodeName, startAll, TestCluster } from "../support/cluster.ts";
import { missingForGo } from "../support/go_tools.ts";
import { missingForNetwork, TestNetwork } from "../support/hosts/namespaces.ts";
import { hasPrograms } from "../support/hosts/service_servers.ts";
import { type CommandLine, eventually, mustRun } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { REST_MS, SETTLE_MS } from "./bursts.ts";
import { type Figure, median, type Section } from "./figure.ts";
import { ansible, pdsh, salt, type Site, startSalt, startSshd } from "./peer_tools.ts";
import { memoryMb } from "./programs.ts";

/** The quotes keep a tool that repeats the command from printing an answer. */
const COMMAND = 'echo host-ans""wer';
const ANSWER = "host-answer";
/** Minions need minutes to start on a small machine. */
const READY_MS = 300_000;

/** Round-trip times between the issuing host and the others. */
const LATENCIES_MS = [40, 150];

/** The tools that `--tools` can select. */
export const PEER_TOOLS = ["pdsh", "ansible", "salt"];

/** Options of the section `peers`. */
export interface PeersOptions {
  /** The number of hosts, the issuing one included. */
  readonly size: number;
  /** Some of `PEER_TOOLS`. */
  readonly tools: readonly string[];
  readonly rounds: number;
}

/** The section `peers`. */
export function peers(options: PeersOptions): Section {
  return { name: "peers", missing: missingForNetwork, measure: (tell) => measure(options, tell) };
}

async function measure(
  { size, tools, rounds }: PeersOptions,
  tell: (figure: Figure) => void,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const { site, network, cluster, server } = await startSite(stack, size);
  const gcheck = commandOf("gcheck", [server, "-output=jsonl", "run", COMMAND]);

  const compare = async (what: string, line: CommandLine, apart = "") => {
    await eventually(() => timeOfAnswers(site, line), { timeoutMs: READY_MS, intervalMs: 1_000 });
    const [ours, theirs]: [number[], number[]] = [[], []];
    for (let round = 0; round < rounds; round++) {
      ours.push(await timeOfAnswers(site, gcheck));
      theirs.push(await timeOfAnswers(site, line));
    }
    const floor = { what, value: median(theirs) };
    tell({ what: `all answers of ${size} hosts${apart}`, value: median(ours), unit: "ms", floor });
  };
  const has = (tool: string, ...others: string[]) =>
    tools.includes(tool) && hasPrograms(tool, ...others);
  const [hasPdsh, hasAnsible] = ["pdsh", "ansible"].map((tool) => has(tool, "sshd", "ssh"));
  const overOpen = pdsh(site, COMMAND, { keepsOpen: true });
  if (hasPdsh || hasAnsible) await startSshd(site);
  if (hasPdsh) {
    await compare("pdsh", pdsh(site, COMMAND, { keepsOpen: false }));
    await compare("pdsh with open connections", overOpen);
  }
  if (hasAnsible) await compare("Ansible", ansible(site, COMMAND));
  let [minionRss, minionOwn]: Figure["floor"][] = [];
  if (has("salt", "salt-master", "salt-minion")) {
    const minions = startSalt(site).minionPids;
    await compare("Salt", salt(site, COMMAND));
    minionRss = { what: "a Salt minion", value: familyMemoryMb(minions, "Rss") };
    minionOwn = { what: "a Salt minion", value: familyMemoryMb(minions, "Pss_Anon") };
  }
  const [rss, own] = [memoryMb(cluster, "Rss"), memoryMb(cluster, "Pss_Anon")];
  tell({ what: "resident memory of a daemon", value: rss, unit: "MB", floor: minionRss });
  tell({ what: "own memory of a daemon", value: own, unit: "MB", floor: minionOwn });
  if (!hasPdsh) return;
  const lack = await missingForGo();
  if (lack !== undefined) return print(`  slow links: left out, this machine lacks ${lack}`);
  for (const latencyMs of LATENCIES_MS) {
    await network.setDelay({ delayMs: latencyMs / 2 });
    await compare("pdsh with open connections", overOpen, `, ${latencyMs} ms away`);
  }
}

/** Starts a settled cluster in two network namespaces. `server` is the flag of its client. */
export async function startSite(
  stack: AsyncDisposableStack,
  size: number,
): Promise<{ site: Site; network: TestNetwork; cluster: TestCluster; server: string }> {
  const folder = Deno.makeTempDirSync({ prefix: "gossipcheck-peers-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const network = stack.use(await TestNetwork.create(2));
  const [near, far] = [await placeOn(network, 0), await placeOn(network, 1)];
  const hosts = Array.from({ length: size }, (_, index) => nodeName(index));
  const site: Site = { hosts, folder, inside: near.inside, far };

  const key = join(folder, "cluster_key");
  await mustRun(commandOf("gcheck", ["keygen", `-out=${key}`]));
  const cluster = stack.use(new TestCluster({ flags: [`-keyring-file=${key}`] }));
  await startAll(hosts, (name) => {
    const { address, inside } = name === hosts[0] ? near : far;
    return cluster.add(name, { bind: `${address}:${7946 + hosts.indexOf(name)}`, wrap: inside });
  });
  await cluster.together();
  await pause(SETTLE_MS);
  const server = `-server=${cluster.origin.clientAddress}`;
  return { site, network, cluster, server };
}

/** A host of the network that has a route only to the other one. */
async function placeOn(network: TestNetwork, index: number): Promise<Site["far"]> {
  const host = network.host(index);
  const inside = (line: CommandLine) => network.on(host, line);
  // Without a default route, name lookups fail at once; Salt would wait 10 s for each.
  const script =
    'ip route add "$1" $(ip route show default | cut -d " " -f 2-3) && ip route del default';
  const other = network.host(1 - index).address;
  await mustRun(inside({ program: "sh", args: ["-c", script, "sh", other] }));
  return { address: host.address, inside };
}

/** Runs a client after a rest, and returns its time. Rejects unless it prints each host's answer. */
async function timeOfAnswers({ hosts, inside }: Site, line: CommandLine): Promise<number> {
  await pause(REST_MS);
  const startedAtMs = performance.now();
  const output = await mustRun(inside(line), { timeoutMs: READY_MS });
  const tookMs = performance.now() - startedAtMs;
  const answers = output.split(ANSWER).length - 1;
  if (answers >= hosts.length) return tookMs;
  throw new Error(`${line.program} printed ${answers} of ${hosts.length} answers: ${output}`);
}

/** The median memory of these processes, each together with its descendants. */
function familyMemoryMb(pids: readonly number[], field: "Rss" | "Pss_Anon"): number {
  const totalMb = (pid: number): number =>
    Deno.readTextFileSync(`/proc/${pid}/task/${pid}/children`).split(" ").filter(Boolean)
      .reduce((sum, child) => sum + totalMb(Number(child)), memoryMb({ nodes: [{ pid }] }, field));
  return median(pids.map(totalMb));
}
