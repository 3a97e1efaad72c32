/** Holds, and what `gcheck patch` does to the packages of a schedule, with each real package manager. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { containerTest, USE_RPM } from "../support/hosts/container_checks.ts";
import { debianRoot, unpack } from "../support/hosts/debian_root.ts";
import { unstableRoot } from "../support/hosts/distribution_roots.ts";
import { MANAGERS } from "../support/hosts/package_repairs.ts";
import { startDaemon } from "../support/hosts/patching.ts";
import { assertRole } from "../support/hosts/roles.ts";
import { commandOf } from "../support/programs.ts";

const APT = {
  make: MANAGERS["apt-get"],
  install: "apt-get update; apt-get -y install",
  hold: "apt-mark hold",
  holds: "apt-mark showhold",
};
const DNF = {
  make: MANAGERS.dnf,
  install: "dnf -y install",
  hold: "dnf versionlock add",
  holds: "dnf -q versionlock list",
};
const ZYPPER = {
  make: MANAGERS.zypper,
  install: "rm -f /etc/zypp/systemCheck; zypper -n install",
  hold: "zypper addlock",
  holds: "zypper locks",
};
const TOOLS = {
  "apt 2": { ...APT, root: debianRoot },
  "apt 3": { ...APT, root: unstableRoot },
  "dnf 4": { ...DNF, root: debianRoot },
  "dnf 5": { ...DNF, root: unstableRoot },
  "zypper of Debian 12": { ...ZYPPER, root: debianRoot },
  "the newest zypper": { ...ZYPPER, root: unstableRoot },
};

const named = (name, fields = {}) => ({ type: "package", name, ...fields });

for (const [tool, { make, install, hold, holds, root }] of Object.entries(TOOLS)) {
  containerTest(`a role holds and moves a package with ${tool}`, async (host) => {
    await host.sh(`${make}
      make broken 1 'Requires: nothing'; make base 1; for version in 1 2 3; do make my-agent $version; done
      make my-agent 2.5 'Requires: base ${
        tool.startsWith("apt") ? "(>= 2)" : ">= 2"
      }'; finish; ${install} base; make base 2; finish`);
    const patch = await startDaemon(host);
    const agent = (fields, expected, ...flags) =>
      assertRole(host, { agent: named("my-agent", fields) }, expected, flags);
    const held = (version) => ({ version, hold: true });
    if (tool === "dnf 4") {
      await agent(held("1"), /install python3-dnf-plugin-versionlock/);
      await host.sh(`${unpack("dnf-plugins-core")} rm /etc/dnf/plugins/local.conf`);
    }

    await agent(held("1"), "repaired: installed my-agent 1-1, held my-agent");
    await assertRole(host, { base: named("base", { hold: true }) }, "repaired: held base");
    await patch("");
    const isHeld = /my-agent is on hold; to change it, set "hold" in its check/;
    await agent({ version: "2" }, isHeld);
    await agent({ absent: true }, isHeld, "-dry-run");
    await agent({ absent: true }, isHeld);
    await agent(held("2"), "would upgrade my-agent from 1-1 to 2-1, hold my-agent", "-dry-run");
    await agent(held("2.5"), /base is on hold/);
    await agent({ version: "2.5", hold: false }, /refuses/);
    await agent(held("1"), "pass");
    await agent(held("2"), "repaired: upgraded my-agent from 1-1 to 2-1, held my-agent");
    assertMatch(await host.sh(holds), /my-agent/);

    await agent({ latest: true, hold: false }, /^repaired: upgraded .* to 3-1, released the hold/);
    await agent({ hold: true }, "repaired: held my-agent");
    await agent({ absent: true, hold: false }, /^repaired: released .*, removed my-agent/);
    assertNotMatch(await host.sh(holds), /my-agent/);

    if (tool.startsWith("dnf")) {
      await agent({ absent: true, hold: true }, /^error: .* add the name to excludepkgs/);
      await host.sh("dnf versionlock add my-agent-2-1");
    } else {
      await agent({}, /^repaired/);
      await agent({ absent: true, hold: true }, /^repaired: removed my-agent .*, held my-agent/);
      await agent({ absent: true, hold: true }, "pass");
      await agent({}, /^(fail|refused)/);
    }
    // The failed repair must put the hold back.
    await assertRole(host, { both: named(["my-agent", "broken"], { hold: false }) }, /refuses/);
    await agent({ absent: true, hold: false }, "repaired: released the hold on my-agent");
    assertNotMatch(await host.sh(holds), /my-agent/);
    await host.sh(`${hold} my-agent`);
    await agent({ hold: false }, /^repaired: installed my-agent.*, released the hold/);
    assertNotMatch(await host.sh(holds), /my-agent/);
  }, { root });

  containerTest(`patch keeps the packages of a schedule with ${tool}`, async (host) => {
    await host.sh(`${make}
      for name in lib spare pinned; do make $name 1; done; make used 1 'Requires: lib'
      make app 1 'Requires: used, spare'; finish; ${install} app pinned
      make app 2; make pinned 2; make used 2 'Requires: lib'; finish`);
    const patch = await startDaemon(host, "-tags=tool=used");
    const role = {
      used: named("{{tags.tool}}"),
      pinned: named("pinned", { version: "1" }),
      elsewhere: named("spare", { only_if: "role=db" }),
    };
    const add = commandOf("gcheck", "schedule add app -every=1h -file=-".split(" "));
    const added = await host.run(add, JSON.stringify(role));
    assertMatch(added.stdout, /app/, added.stderr);

    assertMatch(await patch("-dry-run", 1), /warning: pinned would be upgraded to 2-1, but sch/);
    const report = await patch("-autoremove");
    assertEquals(report.match(/\S+(?= \S+ \(removed\))/g), ["spare"]);
    assertMatch(
      report,
      /used 1-1 -> 2-1[^]*warning: pinned is now 2-1, but schedule app expects 1/,
    );

    if (tool.startsWith("apt")) return;
    await host.sh(`${make.replace(USE_RPM, "")}
      make next 3 'Obsoletes: used < 3' 'Provides: used = 3'; make app 3; finish`);
    const { stdout } = await host.run(commandOf("gcheck", ["patch", "-nodes=*"]));
    assertMatch(stdout, /app 2-1 -> 3-1[^]*warning: kept used/);
    await host.sh("rpm -q used");
  }, { root });
}

containerTest(
  "patch -exclude keeps the vendor's settings and the drop-ins of zypper",
  async (host) => {
    await host.sh(`${MANAGERS.zypper}
    mkdir -p /etc/zypp/zypp.conf.d; rm -f /etc/zypp/zypp.conf
    printf '[main]\\nmultiversion = kernel' >/usr/share/zypp/zypp.conf
    printf '[main]\\nlocksfile.path = /etc/own-locks' >/etc/zypp/zypp.conf.d/locks.conf
    for name in kernel db locked; do make $name 1; make $name 2; install_now $name; done
    finish; zypper addlock locked; test -s /etc/own-locks`);
    const patch = await startDaemon(host);
    await patch("-exclude db");
    assertEquals(
      await host.sh("rpm -qa --qf '%{NAME}-%{VERSION}\\n' | sort | xargs"),
      "db-1 kernel-1 kernel-2 locked-1",
    );
  },
  { root: unstableRoot },
);
