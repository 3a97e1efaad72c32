/** Faults that users have reported of the package modules of other tools. */
import { assertEquals } from "@std/assert";
import { containerTest } from "../support/hosts/container_checks.ts";
import { setUpPackages } from "../support/hosts/difference/world.ts";
import { unstableRoot } from "../support/hosts/distribution_roots.ts";
import { assertRole, startDaemon } from "../support/hosts/roles.ts";

const named = (name: string | string[], fields = {}) => ({ type: "package", name, ...fields });

const MORE_RPMS = `
  make() {
    printf '%s\\n' "Name: $1" "Version: $2" 'Release: 1' 'Summary: x' 'License: MIT' "Epoch: $4" \\
      %description x %files >/tmp/spec
    rpmbuild -bb --quiet --target $3 --define '_rpmdir /repos' \\
      --define '__spec_install_post %nil' --define '__check_files %nil' /tmp/spec
  }
  make devel 1 x86_64 0; make devel 1 i686 0; make agent 1 noarch 1; make agent 2 noarch 1
  createrepo_c -q /repos; rpm -i /repos/x86_64/devel-1* /repos/noarch/agent-1*
`;

const MANAGERS = [
  ["apt", "apt", {}],
  ["dnf", "dnf 4", {}],
  ["dnf", "dnf 5", { root: unstableRoot }],
  ["zypper", "zypper", {}],
] as const;

for (const [tool, name, options] of MANAGERS) {
  containerTest(`faults of other tools do not show with ${name}`, async (host) => {
    await Promise.all([startDaemon(host), host.sh(setUpPackages(tool))]);

    // A package that came as a dependency would go with autoremove (ansible/ansible 28907).
    await assertRole(host, { app: named("app") }, /^repaired/);
    const kept = { kept: named(["data", "app"], { manual: true }) };
    await assertRole(host, kept, "would mark data as manually installed", ["-dry-run"]);
    await assertRole(host, kept, "repaired: marked data as manually installed");

    if (tool === "apt") {
      assertEquals(await host.sh("apt-mark showauto data docs"), "docs");
      // A hold is an error on each run (ansible/ansible 51218).
      await host.sh("apt-mark hold editor");
      await assertRole(host, {
        pinned: named("editor", { version: "1" }),
        latest: named("editor", { latest: true }),
        newer: named("editor", { version: "2" }),
      }, {
        pinned: "pass",
        latest: "pass",
        newer: /^fail: .*held packages will be changed: editor; editor is on hold; /,
      });
      // Nothing purges what was removed earlier (saltstack/salt 42306).
      await host.sh("dpkg --remove tools");
      await assertRole(
        host,
        { old: named("tools", { absent: true, purge: true }) },
        "repaired: purged tools 1-1",
      );
      await host.sh("[ ! -e /etc/tools.conf ]");
      return;
    }

    // A second architecture counts as installed (ansible/ansible 86156), and an epoch hides an update.
    await host.sh(MORE_RPMS);
    await assertRole(host, {
      ...tool === "dnf" && { devel: named("devel.i686") },
      agent: named("agent", { latest: true }),
    }, {
      devel: /^repaired: installed devel.i686$/,
      agent: "repaired: upgraded agent from 1:1-1 to 1:2-1",
    });
    if (tool !== "zypper") return;

    // zypper exits with 106 after its work if it has skipped a repository (ansible-modules-extras 2108).
    await host.sh(
      "printf '%s\\n' '[gone]' baseurl=file:///none enabled=1 >/etc/zypp/repos.d/gone.repo",
    );
    await assertRole(host, { editor: named("editor", { version: "2" }) }, /^repaired/);
    await assertRole(host, { editor: named("editor", { absent: true }) }, /^repaired/);
  }, options);
}
