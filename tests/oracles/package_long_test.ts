/** The check type `package` beside dpkg-query, rpm and pacman. */
import { assertEquals } from "@std/assert";
import type { Container } from "../support/hosts/container.ts";
import {
  assertRows,
  containerTest,
  MAKE_PACKAGES,
  passIf,
  type Row,
  succeeds,
  USE_PACMAN,
  USE_RPM,
} from "../support/hosts/container_checks.ts";

const named = (name: string, more = {}) => ({ type: "package", name, ...more });

/** Rows for the presence and absence of each name, by a command that exits with 0 if it is there. */
async function presenceRows(
  container: Container,
  names: readonly string[],
  query: (name: string) => string,
): Promise<Row[]> {
  const rows: Row[] = [];
  for (const name of names) {
    const isThere = await succeeds(container, query(name));
    rows.push([named(name), passIf(isThere)], [named(name, { absent: true }), passIf(!isThere)]);
  }
  assertEquals(new Set(rows.filter((_, at) => at % 2 === 0).map((row) => row[1])).size, 2);
  return rows;
}

/** Versions in full, in which each manager has its own order. */
const VERSIONS = ["1.0-1", "1.0-10", "1.0~rc1-1", "1.0a-1", "1.0+git-1", "1.00-1", "1:0.9-1"];

/** Rows that compare the packages `v0`, `v1`, … with all `VERSIONS`; `order` prints a number. */
async function orderRows(
  container: Container,
  order: (one: string, other: string) => string,
): Promise<Row[]> {
  const pairs = VERSIONS.flatMap((one, index) =>
    VERSIONS.map((other) => [`v${index}`, one, other.includes(":") ? other : `0:${other}`] as const)
  );
  const script = pairs.map(([, one, other]) => order(one, other)).join("\n");
  const orders = (await container.sh(script)).split("\n").map(Number);
  assertEquals(orders.length, pairs.length);
  return pairs.flatMap(([name, , other], index): Row[] => [
    [named(name, { version: `<${other}` }), passIf(orders[index]! < 0)],
    [named(name, { version: other }), passIf(orders[index] === 0)],
  ]);
}

/** The package `server` has the version 1:9.2p1-2, `php8.1` has 8.1-1 and `php8.2` has 8.2-1. */
const SHORT_VERSIONS: readonly Row[] = [
  [named("server", { version: ">=9.8" }), /^fail: .*version is 1:9\.2p1-2, expected >=9\.8$/],
  [named("server", { version: ">=9,<10" }), "pass"],
  [named("server", { version: "9.2p1" }), "pass"],
  [named("server", { version: ">9.2p1" }), "fail"],
  [named("server", { version: "<=9.2p1" }), "pass"],
  [named("server", { version: ">9.2p1-1" }), "pass"],
  [named("server", { version: "1:9.2p1" }), "pass"],
  [named("server", { version: ">=2:1" }), "fail"],
  [named("server", { version: "<9.8", absent: true }), /^fail: .* exists: 1:9\.2p1-2$/],
  [named("server", { version: "<9", absent: true }), "pass"],
  [named("php8.*", { version: ">=8.1" }), "pass"],
  [named("php8.*", { version: ">=8.2" }), /^fail: .*version is php8\.1 8\.1-1, expected >=8\.2$/],
  [named("php*", { absent: true }), /^fail: .* exists: php8\.\d 8\.\d-1, php8/],
  [named("virtual-server"), "fail"],
];

const PACKAGES = [
  ...VERSIONS.map((version, index) => [`v${index}`, version] as const),
  ...[["server", "1:9.2p1-2"], ["php8.1", "8.1-1"], ["php8.2", "8.2-1"]] as const,
];
const PATTERNS = ["php*", "php8.[2-5]", "p*p*1", "serve", "x*"];

/** Each status of dpkg(1), and the outcomes for a present and for an absent package. */
const DPKG_STATES = [
  ["install ok installed", "pass", "fail"],
  ["hold ok installed", "pass", "fail"],
  ["deinstall ok installed", "pass", "fail"],
  ["install ok triggers-pending\nTriggers-Pending: x", "pass", "fail"],
  ["install ok triggers-awaited\nTriggers-Awaited: state3", "pass", "fail"],
  ["deinstall ok config-files", "fail", "pass"],
  ["purge ok not-installed", "fail", "pass"],
  ["install ok unpacked", "fail", "fail"],
  ["install ok half-configured", "fail", "fail"],
  ["install reinstreq half-installed", "fail", "fail"],
  ["install reinstreq installed", "fail", "fail"],
] as const;

function stanza(name: string, version: string, status: string, architecture = "all"): string {
  return `Package: ${name}\nStatus: ${status}\nVersion: ${version}\nArchitecture: ${architecture}\n` +
    `${architecture === "all" ? "" : "Multi-Arch: same\n"}Provides: virtual-${name}\n` +
    "Maintainer: x\nDescription: x\n";
}

containerTest("package agrees with dpkg on states, names and versions", async (container) => {
  const ok = "install ok installed";
  const stanzas = [
    ...PACKAGES.map(([name, version]) => stanza(name, version, ok)),
    ...DPKG_STATES.map(([status], index) => stanza(`state${index}`, "1", status)),
    ...["i386", "mips"].map((architecture) => stanza("libtwo", "1", ok, architecture)),
    stanza("g++", "1", ok),
  ];
  await container.sh(`echo '${stanzas.join("\n")}' >/var/lib/dpkg/status`);
  const names = [
    ...PATTERNS,
    ..."libtwo libtwo:i386 libtwo:s390x libtwo:* lib*:mips server:all server:i386".split(" "),
    ...["g++", "g+*", "Server", "*8.?", "php?", "php8.[!12]", "php8.[!1]"],
  ];
  const query = (name: string) => `dpkg-query -W -f '\${Status}\\n' '${name}' | grep ' installed'`;
  const order = (
    one: string,
    other: string,
  ) => `if dpkg --compare-versions ${one} lt ${other}; then echo -1
    elif dpkg --compare-versions ${one} eq ${other}; then echo 0; else echo 1; fi`;
  const audit = await container.sh("dpkg --audit || true");
  await assertRows(container, [
    ...DPKG_STATES.flatMap(([, present, absent], index): Row[] => {
      if (present === absent) assertEquals(audit.includes(`state${index} `), true);
      const name = `state${index}`;
      return [[named(name), present], [named(name, { absent: true }), absent]];
    }),
    ...await presenceRows(container, names, query),
    ...await orderRows(container, order),
    ...SHORT_VERSIONS,
    [named("server", { version: "<v10" }), /^error: dpkg cannot compare .* start with digit/],
    [named("server", { version: ">1:" }), /^error: dpkg cannot compare/],
  ]);

  await container.sh("echo 'no database' >>/var/lib/dpkg/status");
  await assertRows(container, [[named("x", { absent: true }), /^error: dpkg cannot list .*: \w/]]);
});

containerTest("package agrees with rpm on names and versions", async (container) => {
  await container.sh(`${USE_RPM} ${MAKE_PACKAGES}
    ${PACKAGES.map(([name, version]) => `make_rpm ${name} ${version} >>list`).join("\n")}
    { make_rpm libtwo 1-1 i686; make_rpm kernel 6.1-1; make_rpm kernel 6.12-1; } >>list
    rpm -i --force --ignorearch $(cat list)`);
  const labels = [
    ..."libtwo libtwo.i686 libtwo.s390x libtwo-1 libtwo-1-1.i686 libtwo-1-2 libtwo-2".split(" "),
    ...["server-9.2p1", "server-1:9.2p1-2", "server-2:9.2p1", "php8.1", "php8", "Server"],
  ];
  const order = (one: string, other: string) =>
    `rpm --eval "%{lua: print(rpm.vercmp('${one}', '${other}'))}"`;
  await assertRows(container, [
    ...await presenceRows(container, labels, (name) => `rpm -q '${name}'`),
    ...await presenceRows(container, PATTERNS, (name) => `rpm -qa '${name}' | grep .`),
    ...await orderRows(container, order),
    ...SHORT_VERSIONS,
    [named("libtwo:i686"), "pass"],
    [named("kernel", { version: ">6.5", versions: { "consist-of": ["6.1-1", "6.12-1"] } }), "pass"],
  ]);

  await container.sh("cd /var/lib/rpm; rm -f *-wal *-shm; yes | head -c 9000 >rpmdb.sqlite");
  await assertRows(container, [[
    named("x", { absent: true }),
    /^error: rpm cannot list .*: error/,
  ]]);
});

containerTest("package agrees with pacman on names and versions", async (container) => {
  await container.sh(`${USE_PACMAN} ${MAKE_PACKAGES}
    ${PACKAGES.map(([name, version]) => `make_pacman ${name} ${version} >>list`).join("\n")}
    pacman -U --noconfirm $(cat list)`);
  await assertRows(container, [
    ...await presenceRows(container, ["server", "serve", "Server"], (name) => `pacman -Q ${name}`),
    ...await orderRows(container, (one, other) => `vercmp ${one} ${other}`),
    ...SHORT_VERSIONS,
    [named("server:any"), "pass"],
  ]);
});
