/**
 * The text of `deno task bench --help`.
 * @module
 */

const USAGE = `usage: deno task bench [OPTION...] [SECTION...]

Measures gcheck and the daemon on this machine, which should be idle otherwise. Each figure has a
reference from the same run: another tool, a minimal daemon, or an earlier release. All sections
together take over half an hour.

GOSSIPCHECKD and GCHECK name the executables; without them, the programs are bundled first.
DENO_COMPILE names the Deno that made the executables, if it is not the one that runs this.

options:
  --release=FOLDER  the executables of another release, to compare with
  --nodes=N         limits bursts to the clusters of that size; the size of release (5)
  --hosts=N         the size of peers (20), spread (16) and folders (8)
  --tools=A,B       limits peers to some of pdsh, ansible and salt
  --rounds=N        how often a job and its reference take turns (3, 9 or 31)
  --members=N       the size of scale (10000)
  --roles=N         the size of company (40)
  --files=N         the size of the folder in spread, folders and soak (10000)
`;

/** What each section measures. */
const SUBJECTS: Readonly<Record<string, string>> = {
  answers: "how long a daemon takes to answer while costly checks run",
  "anti-entropy": "the background traffic with which members detect missed batches (anti-entropy)",
  applications:
    "a release with the role app beside 1 and 20 applications; needs root and deno task build",
  bursts:
    "a one-off check whose repair command runs on every member; with --release, in a cluster with a key",
  change:
    "a changed line and a restart on three hosts, compared with pyinfra; needs root and pyinfra",
  checks: "2,000 checks, compared with Goss; needs Go",
  company:
    "plan, deploy and the scheduled runs of a fleet file with 40 roles; 11 minutes for each release",
  compose: "a Compose check and release with 3 and 50 services; needs root",
  edits: "the CPU time of file_lines and json repairs of a file of 30,000 lines",
  files: "searches in large files, compared with grep",
  "first-deploy":
    "the CPU time of a daemon for the first deploy of 100 schedules, compared with 10",
  folders:
    "copying a folder to 8 hosts and then changing one file, compared with rsync; needs root",
  graphs:
    "memory and CPU time with 200 measured values, compared with another release; the time to draw them",
  "graphs-disk": "the size of these values on disk",
  http: "the cost of open web UI tabs, of Prometheus scrapes, and of a large status",
  keyless: "the CPU time of a batch without a key, compared with another release",
  keys: "keys trust and keys sign with 3 and 100 schedules",
  "large-failure": "the cost of gathering results and sending alerts when all members fail",
  latency:
    "the time to the last action of 20 members that are 0, 40 and 150 ms apart; needs root and Go",
  logs: "the check type log, compared with grep",
  networks: "one command under packet loss, and the bytes of a large batch; needs root",
  "on-call":
    "the history with 10 and 10,000 crashes, and the page of a dead member; needs Chromium",
  once:
    "the CPU time of file checks, run and status, compared with another release and Goss; needs Go",
  outages:
    "how long a bad deploy takes a site down, on real systemd; needs root and deno task build",
  page: "the web UI with 5,000 members; needs Chromium",
  peers: "one command on 20 hosts, compared with pdsh, Ansible and Salt; needs root",
  plan:
    "gcheck plan for 10 members and 100 checks, compared with plain dry runs of the same checks",
  processes:
    "the CPU time of process_running among many processes, compared with pgrep, Goss and another release; needs Go",
  programs: "start-up time, and the memory and CPU time of an idle daemon",
  release: "private memory and common commands, compared with another release",
  remote: "commands over ssh://, compared with the same on a member; needs root",
  roles:
    "a role that has nothing to change on 10 hosts, compared with ansible-playbook; needs root",
  same: "the cost of comparing members with each other",
  scale: "one daemon among 10,000 mock members",
  schedules: "the cost of a schedule",
  sharing: "notify set and secret send with 3 and 20 members",
  sites: "gcheck -cluster all status over a million mock members; needs GNU time",
  soak: "private memory after 5,000 file changes, and after a large copy; 10 minutes",
  spread:
    "copying a large file and a folder to 16 hosts on slow links, compared with scp and rsync; needs root",
  start:
    "the CPU time of short commands, compared with another release; without GCHECK, of the bundle on this Deno",
  status: "the time until a failure appears in gcheck status",
  stream: "how far a frozen member lags behind a steady stream of commands",
  transfer: "the memory and CPU time of copy and fetch",
  watch: "the watch of a deploy beside 200 services or containers; needs root",
  writes: "a role that writes 50 files, compared with the same role with nothing to do",
};

/** The help, with a line for each of these sections. */
export function formatHelp(sections: readonly string[]): string {
  const lines = sections.map((name) => `  ${name.padEnd(18)}${SUBJECTS[name] ?? ""}`.trimEnd());
  return `${USAGE}\nsections:\n${lines.join("\n")}`;
}
