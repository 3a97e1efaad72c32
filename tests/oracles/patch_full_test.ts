/** `gcheck patch` with the real apt, dnf and zypper, each on repositories in its own container. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import {
  assertRows,
  containerTest,
  USE_PACMAN,
  USE_RPM,
} from "../support/hosts/container_checks.ts";
import { MAKE_DEBS } from "../support/hosts/packages.ts";
import { startDaemon } from "../support/hosts/patching.ts";
import { USE_BASH } from "../support/hosts/container.ts";

const PENDING = { type: "updates", pending: 0 };

containerTest("patch works with apt, and refuses pacman", async (container) => {
  const sh = (script: string) => container.sh(`${MAKE_DEBS} ${script}`);
  const versions = () =>
    sh("dpkg-query -W -f '${Package}=${Version} ' 'app' 'fixed' 'held' 'kern*'");
  await sh(`
    mkdir -p /packages/app/etc /packages/app/DEBIAN
    echo 1 >/packages/app/etc/app.conf; echo /etc/app.conf >/packages/app/DEBIAN/conffiles
    for name in app fixed held kernel; do make_deb $name 1; done
    dpkg -i /repository/*.deb; apt-mark hold held; apt-mark auto fixed; echo mine >/etc/app.conf
    rm /repository/*; make_deb fixed 2; publish stable-security; mv /repository /security
    echo 2 >/packages/app/etc/app.conf
    make_deb app 2; make_deb held 2; make_deb kernel-2 1; make_deb kernel 2 'Depends: kernel-2'; publish
    printf 'deb [trusted=yes] file:%s ./\\n' /repository /security >/etc/apt/sources.list`);
  const patch = await startDaemon(container);

  assertMatch(
    await patch("-dry-run", 1),
    /would install all updates\n[^]*app\n.*fixed\n.*kernel\n/,
  );
  assertEquals(await versions(), "app=1 fixed=1 held=1 kernel=1");
  assertMatch(await patch("-security"), /host:\n.* fixed 1 -> 2\n.* 1 package changed\n/);
  assertEquals(await sh("apt-mark showauto fixed"), "fixed");

  await sh(`python3 -c 'import fcntl, os, time
fcntl.lockf(os.open("/var/lib/dpkg/lock-frontend", os.O_RDWR), fcntl.LOCK_EX)
open("/locked", "w"); time.sleep(5)' </dev/null >/dev/null 2>&1 &
    until [ -e /locked ]; do sleep 0.1; done`);
  const report = await patch("");
  assertMatch(report, /host: waiting for the package manager's lock, which python3 \(pid/);
  assertMatch(
    report,
    /app 1 -> 2\n.*kernel 1 -> 2\n.*kernel-2 1 \(new\)\n.*file \/etc\/app.conf\n/,
  );
  assertEquals(await versions(), "app=2 fixed=2 held=1 kernel=2 kernel-2=1");
  assertEquals(await sh("cat /etc/app.conf"), "mine");

  await sh("postinst='test -e /fixed' make_deb app 3; publish");
  assertMatch(await patch("", 1), /exit 100: dpkg: error processing package app .* exit status 1/);
  await assertRows(container, [[PENDING, /^fail: .* interrupted: app is half-configured$/]]);
  await sh("touch /fixed");
  assertMatch(await patch(""), /app 3\(half-configured\) -> 3\n/);

  await sh("make_deb app 4 'Conflicts: fixed'; publish");
  assertMatch(await patch("", 1), /left out, since they would remove fixed\n/);
  await sh("echo 'deb [trusted=yes] http://127.0.0.1:1/ ./' >>/etc/apt/sources.list");
  await sh("echo 'Acquire::Retries 0;' >/etc/apt/apt.conf.d/retries");
  assertMatch(await patch("", 1), /error +cannot refresh the package index: E: Failed to fetch/);

  await sh(`${USE_PACMAN} mkdir -p /var/lib/pacman/local/some-1-1`);
  assertMatch(await patch("", 1), /error .* expected apt, dnf or zypper, but this host has pacman/);
});

/** `make_rpm NAME VERSION [LINE…]` builds a package with the file /etc/NAME.conf into /repos. */
const RPM_HOST = `${USE_RPM}
  mkdir -p /repos && cd /repos
  make_rpm() {
    name=$1 version=$2 && shift 2
    printf '%s\\n' "Name: $name" "Version: $version" 'Release: 1' 'Summary: x' 'License: MIT' "$@" \\
      %description x %install "mkdir -p %{buildroot}/etc; echo $version >%{buildroot}/etc/$name.conf" \\
      %files "%config /etc/$name.conf" >/tmp/spec
    rpmbuild -bb --quiet --target noarch --define '_rpmdir /repos' --define '__os_install_post %nil' /tmp/spec
  }
  for name in app fixed tool; do make_rpm $name 1; done
  rpm -i noarch/*; echo mine >/etc/app.conf
  make_rpm app 2; make_rpm fixed 2; make_rpm tool 2 'Requires: firmware'; make_rpm firmware 1
  echo '<updates><update from="x" status="stable" type="security" version="1"><id>FIX</id>
    <title>x</title><issued date="1700000000"/><description>x</description><pkglist><collection>
    <package name="fixed" epoch="0" version="2" release="1" arch="noarch">
    <filename>fixed-2-1.noarch.rpm</filename></package></collection></pkglist></update></updates>' \\
    >/tmp/updateinfo.xml
  createrepo_c . && modifyrepo_c /tmp/updateinfo.xml repodata
  printf '%s\\n' '[local]' name=local baseurl=file:///repos gpgcheck=0 enabled=1 >/tmp/local.repo
`;

const RPM_MANAGERS = {
  dnf: `rm /usr/bin/zypper
    mkdir -p /etc/yum.repos.d /etc/dnf/vars; cp /tmp/local.repo /etc/yum.repos.d
    echo 1 >/etc/dnf/vars/releasever
    printf '%s\\n' '[main]' skip_if_unavailable=True >/etc/dnf/dnf.conf`,
  zypper: "mkdir -p /etc/zypp/repos.d; cp /tmp/local.repo /etc/zypp/repos.d",
};

for (const [manager, setup] of Object.entries(RPM_MANAGERS)) {
  containerTest(`patch works with ${manager}`, async (container) => {
    await container.sh(`${RPM_HOST} ${setup}`);
    await container.sh(USE_BASH);
    const patch = await startDaemon(container);
    const first = await patch("-security");
    assertMatch(first, /fixed 1-1 -> 2-1\n/);
    assertNotMatch(first, /app/);
    assertMatch(await patch(""), /app 1-1 -> 2-1\n.*firmware 1-1 \(new\)\n.*tool .*2-1/);
    assertEquals(await container.sh("cat /etc/app.conf /etc/app.conf.rpmnew"), "mine\n2");

    if (manager === "dnf") {
      await container.sh("rpm -i --force /repos/noarch/fixed-1-1.noarch.rpm");
      assertMatch(await patch(""), /repaired .* interrupted: fixed is installed twice/);
      assertEquals(await container.sh("rpm -q fixed"), "fixed-2-1.noarch");
    }
    await container.sh("mv /repos /moved");
    assertMatch(await patch("", 1), /error +cannot refresh the package index: .*(local|repos)/);
  });
}
