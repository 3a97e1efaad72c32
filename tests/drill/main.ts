/**
 * `deno task drill`: runs `trial.ts` in network, mount and process namespaces of its own. So drills
 * do not meet, no packet leaves, and the kernel ends all processes and mounts when the trial ends.
 */
import { existsSync } from "node:fs";
import { parseArgs } from "@std/cli/parse-args";
import { fromFileUrl, join } from "@std/path";
import { print } from "../../scripts/print.ts";
import { missingForNetwork } from "../support/hosts/namespaces.ts";
import { PROJECT } from "../support/programs.ts";
import { removeFolder } from "../support/temporary_folder.ts";
import { CpuQuotas } from "./cpu_quota.ts";

const USAGE = `usage: deno task drill [--seed N] [--minutes M] [--quota P] [--overload]
  --seed N     decides the failures and the faults; by default a random one
  --minutes M  the length of the faults, in rounds of about 40 s; 2 by default, which has each fault
  --quota P    also limits three daemons in each round to P % of a core, from 1 to 99
  --overload   no faults, but all daemons under the quota; by default 5 % for 5 minutes
It needs root, and runs the executables of GOSSIPCHECKD and GCHECK, or else those in dist/.
Exit status: 0 all assertions hold, 1 one does not, 2 the drill cannot run.`;

/** The shell is the first process of the namespace, which must collect the orphans. */
const INIT =
  `for own in /run/netns /run/systemd; do mkdir -p $own && mount -t tmpfs none $own || exit; done
  "$@"; exit $?`;

function refuse(text: string): never {
  print(text);
  Deno.exit(2);
}

function executable(variable: string, name: string): string {
  const path = Deno.env.get(variable) || join(PROJECT, "dist", name);
  try {
    return Deno.realPathSync(path);
  } catch {
    refuse(`the drill cannot find ${path}: run "deno task compile", or set ${variable}`);
  }
}

const flags = parseArgs(Deno.args, {
  string: ["seed", "minutes", "quota"],
  boolean: ["overload"],
  unknown: () => refuse(USAGE),
}) as { overload?: boolean; seed?: string; minutes?: string; quota?: string };
const {
  overload,
  seed = String(1 + Math.floor(Math.random() * 999_999)),
  minutes = overload ? "5" : "2",
  quota = overload ? "5" : undefined,
} = flags;
if (!/^\d+$/.test(seed) || !/^\d+(\.\d+)?$/.test(minutes)) refuse(USAGE);
if (quota !== undefined && !/^[1-9]\d?$/.test(quota)) refuse(USAGE);
const env = {
  GOSSIPCHECKD: executable("GOSSIPCHECKD", "gossipcheckd"),
  GCHECK: executable("GCHECK", "gcheck"),
};
const missing = await missingForNetwork();
if (missing !== undefined) refuse(`the drill needs ${missing}`);

const folder = Deno.makeTempDirSync({ prefix: "drill-" });
const quotas = quota === undefined ? undefined : new CpuQuotas(folder);
if (quotas?.isAvailable() === false) {
  Deno.removeSync(folder);
  refuse("a CPU quota needs a writable /sys/fs/cgroup with the cpu controller");
}
const program = fromFileUrl(new URL(overload ? "overload.ts" : "trial.ts", import.meta.url));
const trial = new Deno.Command("unshare", {
  args: [
    ...["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"],
    ...["sh", "-c", INIT, "init", Deno.execPath(), "run", "--quiet", "--allow-all"],
    ...[program, seed, minutes, folder, ...quota ? [quota] : []],
  ],
  // The trial ends with its stdin, also if this process is killed.
  stdin: "piped",
  env: { ...env, TMPDIR: folder },
  cwd: PROJECT,
}).spawn();
const interrupted = new AbortController();
for (const [signal, status] of [["SIGHUP", 129], ["SIGINT", 130], ["SIGTERM", 143]] as const) {
  Deno.addSignalListener(signal, () => {
    interrupted.abort(status);
    trial.stdin.close().catch(() => {});
  });
}
const { code } = await trial.status;
quotas?.remove();
if (code !== 0 && !interrupted.signal.aborted) {
  const again = [...flags.seed ? [] : ["--seed", seed], ...Deno.args].join(" ");
  print(`logs: ${folder}/logs\nagain: deno task drill ${again}`);
} else if (existsSync(folder)) await removeFolder(folder);
Deno.exit(interrupted.signal.reason ?? code);
