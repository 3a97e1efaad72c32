/**
 * Shows that an upgrade changes nothing. The last release sets hosts up, and then only the programs are
 * replaced: no file changes, no action runs, nobody is notified, and each check keeps its outcome.
 * @module
 */
import { assert, assertEquals, assertGreater } from "@std/assert";
import { print } from "../../../scripts/print.ts";
import { rolesRoot } from "../../roles/roles_root.ts";
import type { Container } from "../../support/hosts/container.ts";
import { cachedRoot } from "../../support/hosts/debian_root.ts";
import { eventually } from "../../support/process.ts";
import { CURRENT, type Programs } from "../programs.ts";
import { listDifferences } from "./exceptions.ts";

/** Options of `eventually` for what the hosts do. */
export const WAIT = { timeoutMs: 420_000, intervalMs: 3_000 };
/** The address of the receiver on each host, which appends each notification to /heard. */
export const WEBHOOK = "http://127.0.0.1:9099/";

/** Creates the files that `fields.yaml` checks, and a folder for repairs. */
export const FIXTURE = `mkdir /fixture /srv/repaired; cd /fixture
  printf 'Port 22\\n# comment\\n' >text; chmod 640 text; touch -d 2001-01-01 old
  ln -s text link; ln -s nothing dangling; echo '{"a": [1, 2], "b": "8.0"}' >data
  echo 'a = 1' >toml; ln -s / root`;

const RECEIVER = `
import http.server
class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("/heard", "ab") as file: file.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\\n")
        self.send_response(204); self.end_headers()
http.server.HTTPServer(("127.0.0.1", 9099), Receiver).serve_forever()
`;

/** Each line is a name, a tab, and what must stay as it is. */
const PICTURE = `
  find /etc /srv /opt /usr/local /home /root/.ssh /var/www /var/lib/dpkg/status ! -type d ! -name gcheck \\
    ! -name gossipcheckd -printf 'file %p\\t%i %m %u:%g %s %T@\\n' 2>/dev/null || :
  systemctl show -p Id,InvocationID,ExecReload '*.service' |
    awk -v RS= '!/Id=(gossipcheck|systemd-)/ { gsub("\\n", " "); match($0, /Id=[^ ]+/); print substr($0, RSTART, RLENGTH) "\\t" $0 }'
  grep '"action_started"' /var/lib/gossipcheck/*/audit.log | awk '{ print "action " NR "\\t" $0 }'
  awk '{ print "notification " NR "\\t" $0 }' /heard`;

/** The root of the roles, whose repository also has HAProxy. */
export async function silentRoot(): Promise<string> {
  const build = `
set -eu
cp -a '${await rolesRoot()}' "$1"
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m 1 '/debian/$')
echo "deb $mirror bookworm main" >"$1/etc/apt/sources.list"
cp -L --remove-destination /etc/resolv.conf "$1/etc/"
unset TMPDIR
chroot "$1" sh -euc '
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends --download-only haproxy
  cd /opt/debs && find /var/cache/apt/archives -name "*.deb" -exec mv -t . {} +
  apt-ftparchive packages . >Packages
  rm -rf /var/lib/apt/lists/*
  echo "deb [trusted=yes] file:/opt/debs ./" >/etc/apt/sources.list
'`;
  return await cachedRoot("silent", build);
}

/** Writes a file of a host. */
export async function save(host: Container, path: string, text: string, mode = 644): Promise<void> {
  const args = ["-D", `-m${mode}`, "/dev/stdin", path];
  assertEquals((await host.run({ program: "install", args }, text)).stderr, "");
}

/** Installs a release with these settings, and starts its daemon. */
export async function setUp(host: Container, release: Programs, settings: object): Promise<void> {
  await install(host, release);
  const config = JSON.stringify({ "notify-wait": "1s", ...settings });
  await save(host, "/etc/gossipcheck/config.yaml", config, 600);
  await save(host, "/receiver.py", RECEIVER);
  await save(
    host,
    "/etc/systemd/system/gossipcheck.service",
    `[Service]
    Type=notify
    TimeoutStartSec=5min
    Environment=DENO_DIR=/var/cache/deno
    ExecStart=/usr/local/bin/gossipcheckd -config /etc/gossipcheck -state-dir /var/lib/gossipcheck
    ExecReload=/bin/kill -s HUP $MAINPID`,
  );
  await host.sh(`echo "127.0.0.1 localhost $(hostname)" >/etc/hosts
    mkdir -p /etc/gossipcheck/config.d; touch /heard
    systemd-run --quiet python3 /receiver.py
    systemctl start gossipcheck`);
}

/** Replaces the programs of a host, and nothing else. */
async function upgrade(host: Container, programs: Programs): Promise<void> {
  await install(host, programs);
  await host.sh("systemctl restart gossipcheck");
}

async function install(host: Container, programs: Programs): Promise<void> {
  for (const name of ["gcheck", "gossipcheckd"] as const) {
    const { program, args, directory } = programs.command(name, []);
    // Deno gets the configuration and the module by their whole paths, so that any folder can be the present one.
    const words = args.length === 0 ? [] : [
      args[0],
      `--config=${directory}/deno.json`,
      ...args.slice(1, -1),
      `${directory}/${args.at(-1)}`,
    ];
    const line = [program, ...words].map((word) => `'${word}'`).join(" ");
    await save(host, `/usr/local/bin/${name}`, `#!/bin/sh\nexec ${line} "$@"\n`, 755);
  }
}

/** The JSON of the status. The client of 0.7.0 gives up on a busy daemon, so this asks again. */
export function readStatus(host: Container, flags = "") {
  return eventually(
    async () => JSON.parse(await host.sh(`gcheck status -output json ${flags} || :`)),
    WAIT,
  );
}

/** Waits until each host has had a new run of its schedules with an interval, and no repair runs. */
async function awaitRuns(hosts: readonly Container[]): Promise<void> {
  const sinceMs = Date.now();
  for (const host of hosts) {
    await eventually(async () => {
      // The collectors learn of a run without news only after minutes.
      const { schedules, nodes } = await readStatus(host, "-nodes $(hostname)");
      const [{ node, schedules: own, runs, repairing }] = nodes;
      assertEquals(repairing, []);
      for (const { name } of schedules.filter((it) => it.every_ms && own.includes(it.name))) {
        const ranAt = runs.find(({ schedule }) => schedule === name)?.ran_at ?? 0;
        assertGreater(new Date(ranAt).getTime(), sinceMs, `${name} has not run on ${node}`);
      }
    }, WAIT);
  }
}

/** The files, services, actions and notifications of the hosts, the outcome of each check, and the holds. */
async function takePicture(hosts: readonly Container[]): Promise<Map<string, string>> {
  const picture = new Map<string, string>();
  for (const [index, host] of hosts.entries()) {
    for (const line of (await host.sh(PICTURE)).split("\n")) {
      const [name, value] = line.split("\t", 2);
      picture.set(`host ${index + 1}: ${name}`, value);
    }
  }
  // Without -nodes, the status may leave out checks.
  const { nodes, silences = [] } = await readStatus(hosts[0], "-nodes '*'");
  for (const { node, results } of nodes) {
    for (const { schedule, check, status, held } of results) {
      picture.set(`${node}: ${schedule}/${check}`, [status, ...held ? [held] : []].join(", "));
    }
  }
  for (const { id, kind } of silences) picture.set(`silence ${id}`, String(kind));
  return picture;
}

/** What differs between two pictures, also what is only in the second. */
function comparePictures(before: Map<string, string>, after: Map<string, string>): string[] {
  const added = [...after.keys()].filter((key) => !before.has(key));
  return listDifferences(
    new Map([...before, ...added.map((key) => [key, "none"] as const)]),
    after,
  );
}

/** Waits until a further run of all schedules changes nothing, and returns the picture. */
async function settle(hosts: readonly Container[]): Promise<Map<string, string>> {
  let picture = await takePicture(hosts);
  await eventually(async () => {
    const before = picture;
    await awaitRuns(hosts);
    picture = await takePicture(hosts);
    assertEquals(comparePictures(before, picture), []);
  }, { ...WAIT, intervalMs: 1 });
  return picture;
}

async function assertUnchanged(
  hosts: readonly Container[],
  before: Map<string, string>,
): Promise<void> {
  await awaitRuns(hosts);
  assertEquals(comparePictures(before, await takePicture(hosts)), []);
}

/**
 * Upgrades one host after the other, and returns the picture that they have kept. With `comparesMixed`,
 * all schedules also run between two hosts.
 */
export async function assertSilentRestarts(
  hosts: readonly Container[],
  { comparesMixed = false } = {},
): Promise<Map<string, string>> {
  const before = await settle(hosts);
  for (const part of ["file /etc/passwd", "Id=dbus.service", "action 1", "notification 1"]) {
    assert(before.keys().some((key) => key.endsWith(`: ${part}`)), `the picture lacks ${part}`);
  }
  for (const host of hosts) {
    await upgrade(host, CURRENT);
    if (comparesMixed && host !== hosts.at(-1)) await assertUnchanged(hosts, before);
  }
  // An alert needs up to two runs.
  await awaitRuns(hosts);
  await assertUnchanged(hosts, before);
  return before;
}

/** Upgrades one host after the other, and then sends the same fleet file again. */
export async function assertSilentUpgrade(
  hosts: readonly Container[],
  fleet: string,
): Promise<void> {
  const before = await assertSilentRestarts(hosts);
  await hosts[0].sh(`gcheck apply ${fleet} -dry-run -strict >&2`);
  const { schedules } = JSON.parse(await hosts[0].sh(`gcheck apply ${fleet} -output json`));
  assertEquals(schedules.filter(({ change }) => change !== "unchanged"), []);
  await assertUnchanged(hosts, before);
  const outcomes = [...before].filter(([key]) => !/^(host|silence) /.test(key));
  const counts = Map.groupBy(outcomes, ([, value]) => value);
  print(Array.from(counts, ([outcome, { length }]) => `${length} ${outcome}`).join("; "));
}
