/**
 * Copies a large file and a folder of small files from one host to all hosts, beside `scp` and `rsync`.
 * @module
 */
import { assertEquals } from "@std/assert";
import { pause } from "../support/faults/soak_batches.ts";
import { missingForNetwork } from "../support/hosts/namespaces.ts";
import { type SlowHosts, startSlowHosts } from "../support/hosts/slow_hosts.ts";
import { mustRun, runCommand, TestProcess } from "../support/process.ts";
import { describeTree, put, randomBytes } from "../support/trees.ts";
import { SETTLE_MS } from "./bursts.ts";
import { type Figure, median, type Section } from "./figure.ts";
import { meanProcessorMs } from "./programs.ts";

const [MBITS, RELEASE_BYTES, PAGE_BYTES] = [100, 50e6, 2_000];
const LATER_CHANGES = 3;
/** Longer than a writer and the thread for folders stay, so each change has to start them. */
const REST_MS = 6_000;
const TIMEOUT_MS = 600_000;

/** The size of a section. */
export interface SpreadSize {
  readonly hosts: number | undefined;
  readonly files: number;
}

/** What one copy to all hosts took. */
interface Cost {
  readonly ms: number;
  readonly sentBytes: number;
  /** Of a daemon, without its helpers. */
  readonly processorMs: number;
}

type Tell = (figure: Figure) => void;
type Costs = readonly { readonly ours: Cost; readonly theirs: Cost }[];

/** The section `spread`: a large file and a folder, on slow links. */
export function spread({ hosts: size = 16, files }: SpreadSize): Section {
  return {
    name: "spread",
    missing,
    async measure(tell) {
      await using stack = new AsyncDisposableStack();
      const copies = await startCopies(stack, { size, mbits: MBITS, files });
      put(copies.path("release"), randomBytes(RELEASE_BYTES));
      const what = `50 MB, of which one copy takes ${RELEASE_BYTES * 8 / MBITS / 1e6} s`;
      report(tell, `${what}, ${size} hosts`, "scp", [await copies.compare("release")]);
      report(tell, `${files} files of 2 kB, ${size} hosts`, "rsync", [
        await copies.compare("site"),
      ]);
    },
  };
}

/** The section `folders`: a folder and changes of one of its files, on links without a limit. */
export function folders({ hosts: size = 8, files }: SpreadSize): Section {
  return {
    name: "folders",
    missing,
    async measure(tell) {
      await using stack = new AsyncDisposableStack();
      const copies = await startCopies(stack, { size, files });
      report(tell, `${files} files of 2 kB, ${size} hosts`, "rsync", [
        await copies.compare("site"),
      ]);
      const changes = [];
      while (changes.length <= LATER_CHANGES) {
        put(copies.path("site/7/7"), randomBytes(PAGE_BYTES + 1 + changes.length));
        changes.push(await copies.compare("site"));
      }
      report(tell, "the first change of one of them", "rsync", changes.slice(0, 1));
      report(tell, `a later change, median of ${LATER_CHANGES}`, "rsync", changes.slice(1));
    },
  };
}

async function missing(): Promise<string | undefined> {
  const script = "command -v sshd && command -v rsync && command -v tc";
  const { code } = await runCommand({ program: "sh", args: ["-c", script] });
  return code === 0 ? await missingForNetwork() : "sshd, rsync or tc";
}

function report(tell: Tell, what: string, tool: string, costs: Costs): void {
  const beside = (of: (cost: Cost) => number) => ({
    value: median(costs.map(({ ours }) => of(ours))),
    floor: { what: `${tool} to all at once`, value: median(costs.map(({ theirs }) => of(theirs))) },
  });
  tell({ what, unit: "ms", ...beside(({ ms }) => ms) });
  tell({ what: "  sent by the first host", unit: "MB", ...beside((cost) => cost.sentBytes / 1e6) });
  const { value } = beside(({ processorMs }) => processorMs);
  const note = "without its helpers; all hosts share this machine";
  tell({ what: "  processor time of a daemon", value, unit: "ms", note });
}

/** Starts the hosts, and writes the folder `site`. Both tools copy to all hosts, the first one included. */
async function startCopies(
  stack: AsyncDisposableStack,
  { size, mbits, files }: { size: number; mbits?: number; files: number },
) {
  const hosts = await startSlowHosts(stack, { size, mbits });
  const { cluster, sentBytes } = hosts;
  const toAll = await startSsh(stack, hosts);
  for (let page = 0; page < files; page++) {
    put(cluster.path(`site/${page % 100}/${page}`), randomBytes(PAGE_BYTES));
  }
  await pause(SETTLE_MS);
  const copy = async (name: string) => {
    const args = ["copy", cluster.path(name), cluster.path(`{{node.name}}/${name}`)];
    const { code, stdout, stderr } = await cluster.origin.gcheck(args, { timeoutMs: TIMEOUT_MS });
    assertEquals(code, 0, stdout + stderr);
  };
  const timed = async (name: string, copied: string, work: () => Promise<unknown>) => {
    // Neither tool pays for what the other has left in the page cache.
    await Promise.all([
      mustRun({ program: "sync", args: [] }, { timeoutMs: TIMEOUT_MS }),
      pause(REST_MS),
    ]);
    const [bytes, processorMs] = [await sentBytes(), meanProcessorMs(cluster)];
    const startMs = performance.now();
    await work();
    const cost = {
      ms: performance.now() - startMs,
      sentBytes: await sentBytes() - bytes,
      processorMs: meanProcessorMs(cluster) - processorMs,
    };
    const last = cluster.path(`${cluster.names.at(-1)}/${copied}`);
    assertEquals(describeTree(last), describeTree(cluster.path(name)));
    return cost;
  };
  // A member flushes its copy to disk, so `rsync` does too: once for its file system, which is the fastest way.
  const flushing =
    `--rsync-path='flushed() { rsync "$@" && sync -f ${cluster.directory}; }; flushed'`;
  const lines = {
    release: "scp -q $SSH release",
    site: `rsync -a -e "ssh $SSH" ${flushing} site/`,
  };
  return {
    path: (name: string) => cluster.path(name),
    compare: async (name: keyof typeof lines) => ({
      ours: await timed(name, name, () => copy(name)),
      theirs: await timed(name, `${name}.2`, () => toAll(lines[name], `${name}.2`)),
    }),
  };
}

/** Starts sshd on all hosts. Returns the function that runs a tool for each host, all at once. */
async function startSsh(stack: AsyncDisposableStack, { cluster, network, on }: SlowHosts) {
  for (const key of ["host_key", "user_key"]) {
    const args = ["-q", "-t", "ed25519", "-N", "", "-f", cluster.path(key)];
    await mustRun({ program: "ssh-keygen", args });
  }
  const settings = [
    `HostKey=${cluster.path("host_key")}`,
    `AuthorizedKeysFile=${cluster.path("user_key.pub")}`,
    "StrictModes=no",
    "PidFile=none",
    `SetEnv=HOME=${cluster.directory}`,
    "Subsystem=sftp internal-sftp",
  ].flatMap((setting) => ["-o", setting]);
  // sshd needs /run/sshd. The mount is private to the command.
  const script = 'mount -t tmpfs none /run && mkdir /run/sshd && exec "$(command -v sshd)" "$@"';
  const args = ["-c", script, "sh", "-D", "-e", "-f", "/dev/null", ...settings];
  for (let index = 0; index < cluster.names.length; index++) {
    stack.use(new TestProcess(on(index, { program: "sh", args })));
  }
  const SSH =
    "-F /dev/null -i user_key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null";
  return (line: string, to: string) =>
    Promise.all(
      cluster.names.map((name, index) => {
        const command = `${line} ${network.host(index).address}:${cluster.path(`${name}/${to}`)}`;
        const tool = {
          program: "sh",
          args: ["-c", command],
          environment: { SSH },
          directory: cluster.directory,
        };
        return runCommand(on(0, tool), { timeoutMs: TIMEOUT_MS })
          .then(({ code, stderr }) => assertEquals(code, 0, stderr));
      }),
    );
}
