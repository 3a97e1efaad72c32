/** The check type `updates` beside apt, dnf, zypper and pacman, on repositories in the container. */
import { assertEquals } from "@std/assert";
import type { Container } from "../support/hosts/container.ts";
import {
  assertRows,
  containerTest,
  MAKE_PACKAGES,
  type Row,
  USE_PACMAN,
  USE_RPM,
} from "../support/hosts/container_checks.ts";

const updates = (fields: Record<string, string | number>) => ({ type: "updates", ...fields });
const PREVIEW = { ...updates({ pending: 0 }), preview: true };

/** Rows that hold if exactly these packages or patches are counted. */
function counts(field: "pending" | "security", names: readonly string[]): Row[] {
  const each = names.map((name) => `(?=.*[( ]${name}[,)])`).join("");
  return [
    [updates({ [field]: names.length }), "pass"],
    [updates({ [field]: 0 }), new RegExp(`^fail: ${each}.* ${field} is ${names.length} `)],
  ];
}

async function lines(container: Container, script: string): Promise<string[]> {
  return (await container.sh(script)).split("\n").sort();
}

/** Serves /repos on the container's loopback interface, with If-Modified-Since. */
const SERVE = `
  python3 -m http.server --bind 127.0.0.1 --directory /repos 80 </dev/null >/dev/null 2>&1 &
  for _ in $(seq 600); do ! grep -q ':0050 .* 0A ' /proc/net/tcp || break; sleep 0.1; done
`;

/**
 * Asserts that the age is that of a repository which fails while the others are refreshed, though
 * they have not changed.
 */
async function assertOldestCounts(container: Container, name: string, refresh: string) {
  // Its lists become the newest, so it is the oldest only if the refresh renews all others.
  await container.sh(`sleep 1
    find /var/cache /var/lib/apt -path '*${name}*' -exec touch -ah {} +
    sleep 1; ${refresh} || true`);
  await assertRows(container, [
    [
      updates({ security: ">=0", pending: ">=0", list_age: "<1s" }),
      new RegExp(`^fail: .* list_age is \\w+ \\(\\S* ?${name}\\)`),
    ],
  ]);
}

/** Installed versions, and the versions in each suite. */
const APT_PACKAGES = {
  current: { installed: "2", "one-security": "2" },
  plain: { installed: "1", "one-updates": "2" },
  fixed: { installed: "1", "one-security": "2" },
  superseded: { installed: "1", "one-security": "2", "one-updates": "3" },
  "after-fix": { installed: "2", "one-security": "2", "one-updates": "3" },
  held: { installed: "1", "one-security": "2" },
  pinned: { installed: "1", "one-security": "2" },
  newer: { installed: "3", "one-security": "2" },
  "next-release": { installed: "1", "two-security": "2" },
  "not-installed": { "one-security": "2" },
} as Record<string, Record<string, string>>;

function stanzas(place: string, more: string): string {
  return Object.entries(APT_PACKAGES).filter(([, versions]) => place in versions).map((
    [name, versions],
  ) =>
    `Package: ${name}\nVersion: ${versions[place]}\nArchitecture: all\nMaintainer: x\n` +
    `Description: x\n${more}\n`
  ).join("\n");
}

containerTest(
  "updates agrees with apt, and finds the fixes that apt holds back",
  async (container) => {
    const suites = ["one-updates", "one-security", "two-security"];
    await container.sh(`
    echo '${stanzas("installed", "Status: install ok installed")}' >/var/lib/dpkg/status
    export GNUPGHOME=/tmp/keys && mkdir -m 700 $GNUPGHOME
    gpg -q --batch --passphrase '' --quick-generate-key test ed25519
    gpg --export >/etc/apt/trusted.gpg.d/test.gpg
    architecture=$(dpkg --print-architecture)
    suite() {
      list=main/binary-$architecture/Packages
      mkdir -p /repos/dists/$1/\${list%/*} && cd /repos/dists/$1 && echo "$2" >$list
      printf '%s\\n' "Suite: $1" "Codename: $1" "Date: $(date -Ru)" "Architectures: $architecture" \\
        'Components: main' SHA256: " $(sha256sum <$list | cut -c -64) $(wc -c <$list) $list" |
        gpg --clearsign >InRelease
      echo "deb http://127.0.0.1/ $1 main" >>/etc/apt/sources.list
    }
    ${
      suites.map((suite) => `suite ${suite} '${stanzas(suite, "Filename: x\nSize: 1")}'`).join(
        "\n",
      )
    }
    mkdir /repos/flat_1 && cd /repos/flat_1 && cp /repos/dists/one-updates/main/*/Packages .
    printf '%s\\n' SHA256: " $(sha256sum <Packages | cut -c -64) $(wc -c <Packages) Packages" >Release
    cp -r . ../bare && rm ../bare/Release
    printf 'deb [trusted=yes] %s ./\\n' file:/repos/flat_1 file:/repos/bare http://127.0.0.1/flat_1 \\
      http://127.0.0.1/bare >>/etc/apt/sources.list
    printf '%s\\n' 'Package: pinned' 'Pin: version 1' 'Pin-Priority: 1001' '' \\
      'Package: *' 'Pin: release n=two-security' 'Pin-Priority: 50' >/etc/apt/preferences
    ${SERVE}`);
    await assertRows(container, [[
      updates({ pending: 0 }),
      /^error: apt has no package index/,
    ]]);

    await container.sh("apt-get update && apt-mark hold held");
    const pending = await lines(container, "apt-get -s upgrade | awk '/^Inst/ { print $2 }'");
    assertEquals(pending, ["after-fix", "fixed", "plain", "superseded"]);
    // What apt would install from the security archive alone, without holds and pins.
    const security = await lines(
      container,
      `grep one-security /etc/apt/sources.list >/tmp/security.list
    apt-get -s --ignore-hold -o Dir::Etc::SourceList=/tmp/security.list -o Dir::Etc::Preferences=- \\
      upgrade | awk '/^Inst/ { print $2 }'`,
    );
    assertEquals(security, ["fixed", "held", "pinned", "superseded"]);
    await assertRows(container, [...counts("pending", pending), ...counts("security", security), [
      PREVIEW,
      "fail",
      "superseded 1 -> 3",
    ]]);

    await container.sh("mv /repos/dists/two-security /repos/dists/moved");
    await assertOldestCounts(container, "two-security", "apt-get update");

    await container.sh("echo 'deb http://127.0.0.1/ other main' >>/etc/apt/sources.list");
    await assertRows(container, [
      [updates({ pending: 4 }), /^error: apt has no index of the repository http:\S+ other;/],
      [updates({ pending: 0 }), "fail"],
      [updates({ security: 4 }), "pass"],
    ]);
    await container.sh("rm /var/lib/apt/lists/*one-security*Packages*");
    await assertRows(container, [[
      updates({ security: 0 }),
      /^error: .* no index .* one-security;/,
    ]]);
    await container.sh("sed -i /security/d /etc/apt/sources.list");
    await assertRows(container, [[
      updates({ security: 0 }),
      /^error: .* which updates are for sec/,
    ]]);
  },
);

/** An advisory for version 2-1 of a package. */
function advisory(name: string, type: string): string {
  return `<update from="x" status="stable" type="${type}" version="1"><id>FIX-${name}</id>
    <title>x</title><issued date="1700000000"/><description>x</description><pkglist><collection>
    <package name="${name}" epoch="0" version="2" release="1" arch="noarch">
    <filename>${name}-2-1.noarch.rpm</filename></package></collection></pkglist></update>`;
}

/** Installs packages, and makes the repositories `fixes`, of the distribution, and `extra`. */
const RPM_REPOSITORIES = `${USE_RPM} ${MAKE_PACKAGES}
  mkdir fixes extra
  for name in fixed superseded held bugfix; do
    make_rpm $name 1-1 >>list && mv $(make_rpm $name 2-1) fixes
  done
  mv $(make_rpm system-release 1-1) fixes
  make_rpm current 2-1 >>list && cp $(tail -n 1 list) fixes
  make_rpm plain 1-1 >>list && mv $(make_rpm plain 2-1) $(make_rpm superseded 3-1) extra
  rpm -i $(cat list)
  echo '<updates>${
    ["fixed", "superseded", "held", "current"].map((name) => advisory(name, "security")).join("")
  }${advisory("bugfix", "bugfix")}</updates>' >updateinfo.xml
  createrepo_c fixes && createrepo_c extra && modifyrepo_c updateinfo.xml fixes/repodata
  repository() { printf '%s\\n' "[$1]" name=$1 baseurl=$2/$1 gpgcheck=0 enabled=$3; }
  cp -r extra local
  {
    repository fixes http://127.0.0.1 1
    repository extra http://127.0.0.1 1
    repository local file:///repos 1
    repository disabled http://127.0.0.1 0
  } >test.repo
  ${SERVE}
`;

containerTest("updates agrees with dnf", async (container) => {
  await container.sh(`${RPM_REPOSITORIES}
    rm /usr/bin/zypper
    mkdir -p /etc/yum.repos.d /etc/dnf/vars && cp test.repo /etc/yum.repos.d
    echo 1 >/etc/dnf/vars/releasever
    printf '%s\\n' '[main]' skip_if_unavailable=True >/etc/dnf/dnf.conf
    dnf makecache`);
  const security = await lines(
    container,
    "dnf -q -C updateinfo list --security | sed 's/^FIX-//; s/ .*//'",
  );
  assertEquals(security, ["fixed", "held", "superseded"]);
  await container.sh("echo exclude=held >>/etc/dnf/dnf.conf");
  const pending = await lines(container, "dnf -q -C repoquery --upgrades --qf '%{name}'");
  assertEquals(pending, ["bugfix", "fixed", "plain", "superseded"]);
  await assertRows(container, [...counts("pending", pending), ...counts("security", security), [
    PREVIEW,
    "fail",
    "superseded -> 3-1",
  ]]);

  await container.sh("mv /repos/fixes /repos/moved");
  await assertOldestCounts(container, "fixes", "dnf makecache --refresh");

  await container.sh("cd /var/cache/dnf; rm *.solv*; echo >$(echo fixes-*/repodata/*primary.xml*)");
  await assertRows(container, [[updates({ security: 0 }), /^error: dnf cannot list .*: Error/]]);
  await container.sh("rm -r /var/cache/dnf/fixes*");
  await assertRows(container, [
    [updates({ security: 0 }), /^error: dnf has no index of the repository fixes;/],
    [updates({ pending: 0 }), "fail"],
  ]);
});

containerTest("updates agrees with zypper", async (container) => {
  await container.sh(`${RPM_REPOSITORIES}
    mkdir -p /etc/zypp/repos.d && cp test.repo /etc/zypp/repos.d
    zypper -n refresh`);
  const column = (command: string, number: number) =>
    lines(
      container,
      `zypper -q --no-refresh ${command} | awk -F ' *[|] *' '/^(v|fixes) / { print $${number} }'`,
    );
  const security = await column("list-patches --category security", 2);
  assertEquals(security, ["FIX-fixed", "FIX-held", "FIX-superseded"]);
  await container.sh("zypper addlock held && zypper addlock -t patch FIX-held");
  const pending = await column("list-updates", 3);
  assertEquals(pending, ["bugfix", "fixed", "plain", "superseded"]);
  await assertRows(container, [...counts("pending", pending), ...counts("security", security), [
    PREVIEW,
    "fail",
    "superseded 1-1 -> 3-1",
  ]]);

  await container.sh("mv /repos/fixes /repos/moved");
  await assertOldestCounts(container, "fixes", "zypper -n refresh");

  await container.sh("mv /repos/moved /repos/fixes; rm -r /var/cache/zypp/*/fixes");
  await assertRows(container, [
    [updates({ security: 0 }), /^error: zypper has no index of the repository fixes;/],
    [updates({ pending: 0 }), "fail"],
  ]);
  assertEquals(
    await container.sh("ls /var/cache/zypp/raw"),
    "extra\nlocal",
    "a check downloads nothing",
  );

  await container.sh("sleep 600 </dev/null >/dev/null 2>&1 & echo $! >/run/zypp.pid");
  const impatient = updates({ pending: 0, timeout: "40s" });
  await assertRows(container, [[impatient, /^error: zypper cannot list .* locked/]]);
  await container.sh("(sleep 10; : >/run/zypp.pid) </dev/null >/dev/null 2>&1 &");
  await assertRows(container, [[updates({ pending: 0 }), /^(?!.* locked)/]]);
});

containerTest("updates agrees with pacman", async (container) => {
  await container.sh(`${USE_PACMAN} ${MAKE_PACKAGES}
    for name in plain held current; do
      make_pacman $name 1-1 >>list
      version=2-1 && [ $name != current ] || version=1-1
      mkdir -p core/$name-$version
      printf '%s\\n' %FILENAME% x '' %NAME% $name '' %VERSION% $version '' %ARCH% any '' \\
        >core/$name-$version/desc
    done
    pacman -U --noconfirm $(cat list)
    (cd core && tar czf ../core.db *)
    printf '%s\\n' 'IgnorePkg = held' '[core]' 'Server = file:///repos' >>/etc/pacman.conf
    pacman -Sy`);
  const pending = await lines(container, "pacman -Sup --print-format %n");
  assertEquals(pending, ["plain"]);
  await assertRows(container, [
    ...counts("pending", pending),
    [updates({ security: 0 }), /^error: the repositories of pacman do not say/],
  ]);
  await container.sh(`sed -i 's/^IgnorePkg.*/& plain/' /etc/pacman.conf
    printf '%s\\n' '[extra]' 'Server = file:///none' >>/etc/pacman.conf`);
  await assertRows(container, [[updates({ pending: 0 }), /^error: .* the repository extra;/]]);
});
