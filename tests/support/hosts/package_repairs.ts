/**
 * The trial of `repair: true` of `package`, with the real apt, dnf or zypper.
 * @module
 */
import { assertEquals, assertRejects } from "@std/assert";
import type { ContainerOptions } from "./container.ts";
import { containerTest, USE_PACMAN, USE_RPM } from "./container_checks.ts";
import { MAKE_DEBS } from "./packages.ts";
import { setUpPackages, type Tool } from "./difference/world.ts";
import { assertRole, startDaemon } from "./roles.ts";

/** Kills the package manager and the repair, the first time. */
const KILL = "[ -e /killed ] || { : >/killed; kill -s KILL 0; }";

/** apt then installs a phased update, and its policy shows the phase. */
const INCLUDE_PHASED =
  `echo 'APT::Get::Always-Include-Phased-Updates "true";' >/etc/apt/apt.conf.d/phased`;

const RPMS = `${USE_RPM} echo '%_pkgverify_level digest' >/etc/rpm/macros.verify
  mkdir -p /repos /etc/yum.repos.d /etc/zypp/repos.d /etc/dnf/vars; cd /repos
  make() {
    printf '%s\\n' "Name: $1" "Version: $2" 'Release: 1' 'Summary: x' 'License: MIT' \${3:+"$3"} \${4:+"$4"} \\
      %description x %files >/tmp/spec
    rpmbuild -bb --quiet --target noarch --define '_rpmdir /repos' \\
      --define '__spec_install_post %nil' --define '__check_files %nil' /tmp/spec
  }
  install_now() { rpm -i /repos/noarch/$1-1-1.noarch.rpm; }
  finish() {
    createrepo_c -q /repos; echo 1 >/etc/dnf/vars/releasever
    printf '%s\\n' '[local]' name=local baseurl=file:///repos gpgcheck=0 enabled=1 |
      tee /etc/yum.repos.d/local.repo >/etc/zypp/repos.d/local.repo
  }
`;

/** By tool: shell commands that define `make NAME VERSION [LINE]`, `install_now NAME` and `finish`. */
export const MANAGERS = {
  "apt-get": `${MAKE_DEBS}
    make() {
      set -- $1 $2 "$(echo "\${3-}" | sed s/^Requires/Depends/)" "\${4-}"
      mkdir -p /packages/$1/DEBIAN /packages/$1/etc; echo $2 >/packages/$1/etc/$1.conf
      echo /etc/$1.conf >/packages/$1/DEBIAN/conffiles
      postinst=$([ $1 != slow ] || echo '${KILL}') make_deb $1 $2-1 \${3:+"$3"} \${4:+"$4"}
      mv /repository/$name.deb /repository/$name-$2.deb
    }
    install_now() { dpkg -i /repository/$1-1.deb; }
    finish() { publish; echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list; }`,
  dnf: `${RPMS} rm -f /usr/bin/zypper`,
  zypper: RPMS,
};

/** Defines the test of one tool. */
export function testPackageRepair(
  tool: keyof typeof MANAGERS,
  name: string = tool,
  options: ContainerOptions = {},
): void {
  containerTest(`package is repaired with ${name}`, async (host) => {
    await startDaemon(host);
    await host.sh(`${MANAGERS[tool]}
      for name in lib old gone gossipcheck one two.0 slow pinned; do make $name 1; done
      for name in extra more; do make $name 1; done; make lean 1 'Recommends: extra'
      make app 1 'Requires: lib'; make old 2; make old 10; make pinned 2
      for name in lib app old gone gossipcheck; do install_now $name; done; finish
      printf '%s\\n' '#!/bin/sh' 'echo "$*" >>/calls' 'exec /usr/bin/${tool} "$@"' | install -D /dev/stdin /usr/local/bin/${tool}`);
    const named = (name: string, fields = {}) => ({ type: "package", name, ...fields });
    const role = {
      one: named("one"),
      two: named("two.0"),
      old: named("old", { version: ">=2" }),
      pinned: named("pinned", { version: "1" }),
      gone: named("gone", { absent: true }),
    };
    await assertRole(host, role, {
      one: "repaired: installed one" + (tool === "apt-get" ? " 1-1" : ""),
      two: /^repaired: installed two.0/,
      old: "repaired: upgraded old from 1-1 to 10-1",
      pinned: "repaired: installed pinned 1-1",
      gone: "repaired: removed gone 1-1",
    });
    const installations = "grep ' install\\( .*\\)\\? \\(one\\|two\\|old\\|pinned\\)' /calls";
    assertEquals(
      await host.sh(`${installations} | grep -cvE -e '(^| )(-s|--assumeno|--dry-run)( |$)'`),
      "1",
    );
    await assertRole(host, role, "pass");
    await assertRole(host, { slow: named("slow") }, "would install slow 1-1", ["-dry-run"]);

    await host.sh(`${MANAGERS[tool].replace(USE_RPM, "")}
      make one 2 ${
        tool === "apt-get" ? `'Phased-Update-Percentage: 90'; ${INCLUDE_PHASED}` : ""
      }; finish`);
    const fields = {
      list: { type: "package", name: ["lean", "more", "lib"], recommends: false },
      latest: named("one", { latest: true }),
      purged: { type: "package", name: ["gone", "pinned"], absent: true, purge: true },
      none: { type: "package", name: [] },
      extra: named("extra", { absent: true, depends_on: "list" }),
    };
    await assertRole(host, fields, {
      list: /^repaired: installed lean( 1-1)?, more( 1-1)?$/,
      latest: "repaired: upgraded one from 1-1 to 2-1",
      purged: `repaired: purged ${tool === "apt-get" ? "gone 1-1, " : ""}pinned 1-1`,
      none: "pass",
      extra: "pass",
    });
    await assertRole(host, fields, "pass");
    await host.sh("[ ! -e /etc/gone.conf ] && [ ! -e /etc/pinned.conf ]");

    // A package from a file gets its dependencies from the repository.
    await host.sh(`${MANAGERS[tool].replace(USE_RPM, "")}
      make runtime 1; make agent 2; make agent 3 'Requires: runtime'
      for n in 2 3; do mv /repo*/agent-$n* /agent$n || mv /repos/noarch/agent-$n* /agent$n; done; finish`);
    const agent = (version: string, source = `/agent${version}`) => ({
      agent: named("agent", { version, source }),
    });
    await assertRole(host, agent("3"), "would install agent 3-1", ["-dry-run"]);
    await assertRole(host, agent("3"), "repaired: installed agent 3-1");
    await assertRole(host, { ...agent("3"), runtime: named("runtime") }, "pass");
    await assertRole(host, agent("2"), /^refused: 2-1 would be a downgrade.*allow_downgrade/);
    const older = { agent: { ...agent("2").agent, allow_downgrade: true } };
    await assertRole(host, older, "repaired: downgraded agent from 3-1 to 2-1");
    await assertRole(host, agent("3"), "repaired: upgraded agent from 2-1 to 3-1");
    for (
      const [source, message] of [
        ["/agent2", 'is the package "agent 2-1"; expected "agent 3"'],
        ["/bin/sh", "not a .deb or .rpm"],
      ]
    ) {
      await assertRejects(() => assertRole(host, agent("3", source), "pass"), Error, message);
    }
    assertEquals(await host.sh("ls -A /var/cache/gossipcheck"), "");

    await assertRole(host, {
      needed: named("lib", { absent: true }),
      unneeded: named("one", { absent: true }),
      own: named("gossipcheck", { absent: true }),
      unknown: named("unknown"),
      future: named("app", { version: ">=5" }),
      older: named("old", { version: "2" }),
    }, {
      needed: /^fail: .*(dependenc|needed by)/i,
      unneeded: "repaired: removed one 2-1",
      own: "refused: a repair never removes gossipcheck",
      unknown: "refused: no repository offers unknown",
      future: "refused: no repository offers app >=5, only 1-1",
      older: /^refused: 2-1 would be a downgrade/,
    });
    await assertRole(
      host,
      { older: named("old", { version: "2", allow_downgrade: true }) },
      /^repaired: downgraded old from .* to 2-1/,
    );

    if (tool !== "apt-get") {
      // It is killed when rpm has taken its lock.
      await host.sh(`printf '%s\\n' '#!/bin/bash' 'case "$*" in *install*) [ -e /killed ] || {' \\
        '  (for _ in {1..20000}; do ! grep -q ":$(stat -c %i /var/lib/rpm/.rpm.lock) " /proc/locks || break; done; ${KILL}) &' \\
        '  /usr/bin/${tool} "$@"; ${KILL}; } ;; esac' 'exec /usr/bin/${tool} "$@"' >/usr/local/bin/${tool}`);
    }
    await assertRole(host, { slow: named("slow") }, "fail: signaled");
    await assertRole(
      host,
      { slow: named("slow"), app: named("app"), lib: named("lib") },
      {
        slow: tool === "apt-get"
          ? "repaired: finished the installation of slow 1-1"
          : /^(repaired|pass)/,
        app: "pass",
        lib: "pass",
      },
    );
    if (tool !== "apt-get") return;
    await host.sh(`${USE_PACMAN} mkdir -p /var/lib/pacman/local/a-1-1
      printf '%s\\n' %NAME% a %VERSION% 1-1 %ARCH% any >/var/lib/pacman/local/a-1-1/desc`);
    await assertRole(host, { one: named("one") }, /^error: .* but this host has pacman$/);
  }, options);
}

/** Defines the test of what the resolver of one tool is asked. */
export function testResolver(tool: Tool, name: string, options: ContainerOptions = {}): void {
  containerTest(`a plan for packages asks the resolver of ${name}`, async (host) => {
    await Promise.all([startDaemon(host), host.sh(setUpPackages(tool))]);
    const named = (name: string, fields = {}) => ({ type: "package", name, ...fields });
    const refusals = {
      "mail-b": "mail-a",
      "new-tools": "also remove tools",
      legacy: "lib",
      broken: "nothing",
      mailer: "provided by mail-a, mail-b",
    };
    const role = {
      ...Object.fromEntries(Object.keys(refusals).map((name) => [name, named(name)])),
      app: named("app"),
    };
    const expect = (start: string, app: RegExp) => ({
      ...Object.fromEntries(
        Object.entries(refusals).map(([name, why]) => [name, new RegExp(`^${start}: .*${why}`)]),
      ),
      app,
    });
    const absent = (name: string, fields = {}) => named(name, { absent: true, ...fields });
    await assertRole(host, { provided: absent("mailer") }, "pass");
    for (const flags of [["-dry-run"], []]) {
      await assertRole(
        host,
        { no: absent("data"), app: named("app", { depends_on: "no" }) },
        {
          no: "pass",
          app: /^(refused|fail): .*app would bring data, which another check wants absent/,
        },
        flags,
      );
    }
    const elsewhere = { only_if: { type: "file_exists", path: "/none" } };
    await assertRole(host, {
      no: absent("docs", { version: "1" }),
      newer: absent("data", { version: ">=2" }),
      other: absent("data", elsewhere),
      app: named("app"),
    }, {
      no: "pass",
      newer: "pass",
      other: /^skipped/,
      app: tool === "zypper" ? /^refused: app would bring docs,/ : /^would install .*, data 1-1$/,
    }, ["-dry-run"]);

    const dependencies = "with lib 2-1 -> 3-1, data 1-1, docs 1-1$";
    await assertRole(
      host,
      role,
      expect("refused", new RegExp(`^would install app 1-1 ${dependencies}`)),
      ["-dry-run"],
    );
    await assertRole(
      host,
      role,
      expect("(fail|refused)", new RegExp(`^repaired: installed app( 1-1)? ${dependencies}`)),
    );

    // The check that would make room is for other hosts.
    const [old, next] = [named("mail-a", { absent: true }), named("mail-b")];
    await assertRole(
      host,
      { old: { ...old, ...elsewhere }, next },
      { old: /^skipped/, next: /^fail: .*mail-a/ },
    );
    await assertRole(host, { old }, /^refused: it is needed by reports,/, ["-dry-run"]);
    await assertRole(host, { old, next }, /^would (remove mail-a|install mail-b) 1-1$/, [
      "-dry-run",
    ]);
    await assertRole(
      host,
      { old, next, bad: named("broken"), reports: named("reports") },
      {
        old: "repaired: removed mail-a 1-1",
        next: /^repaired: installed mail-b( 1-1)?$/,
        bad: /^fail: /,
        reports: "pass",
      },
    );
    await assertRole(host, { next, reports: named("reports") }, "pass");

    await host.sh("echo edited >/etc/app.conf");
    const native = tool === "apt" ? `:${await host.sh("dpkg --print-architecture")}` : "";
    if (tool !== "apt") {
      await assertRole(host, { app: absent("app-1") }, /^refused: app-1 is .* a version of app;/);
    }
    const purged = { app: absent(`app${native}`, { purge: true }), docs: absent("docs") };
    await assertRole(host, purged, /^repaired: (purged app|removed docs)/);
    await host.sh("! ls /etc/app.conf*");
    if (tool === "zypper") return;
    await assertRole(
      host,
      { app: named("app"), no: absent("doc?", { repair: false }) },
      { app: /^repaired: installed app( 1-1)?$/, no: "pass" },
    );
  }, options);
}
