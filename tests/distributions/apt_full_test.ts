/** The flags of `gcheck patch` with the apt of Debian 12 and 13, and with its new solver. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { testApt } from "../support/hosts/apt_trials.ts";
import { assertRows, containerTest } from "../support/hosts/container_checks.ts";
import { debianRoot } from "../support/hosts/debian_root.ts";
import { debian13Root, unstableRoot } from "../support/hosts/distribution_roots.ts";
import { MAKE_DEBS } from "../support/hosts/packages.ts";
import { KERNELS, makeKernel, startDaemon } from "../support/hosts/patching.ts";

const ROOTS = {
  "Debian 12": debianRoot,
  "Debian 13": debian13Root,
  "the new solver": unstableRoot,
};

for (const [name, root] of Object.entries(ROOTS)) {
  containerTest(`patch works with apt: ${name}`, async (container) => {
    const sh = (script) => container.sh(`${MAKE_DEBS} ${script}`);
    const versions = (names) => sh(`dpkg-query -W -f '\${Package}=\${Version} ' ${names}`);
    await sh(`
      for name in db-server db-tool fixed held needy web; do make_deb $name 1; done
      dpkg -i /repository/*.deb; apt-mark hold held; rm /repository/*
      make_deb fixed 2; make_deb db-server 2; make_deb held 2; make_deb needy 2 'Depends: held (>= 2)'
      publish stable-security; mv /repository /security
      make_deb web 2; make_deb db-tool 2 'Depends: db-server (>= 2)'; publish
      printf 'deb [trusted=yes] %s ./\\n' copy:/repository copy:/security http://127.0.0.1:1/vendor \\
        >/etc/apt/sources.list
      echo 'Acquire::Retries 0;' >/etc/apt/apt.conf.d/retries`);
    const patch = await startDaemon(container);

    assertMatch(
      await patch("-output json", 1),
      /Failed to fetch.*a proxy, set Acquire::http::Proxy/,
    );
    const held = await patch("-security -skip-unavailable -exclude db-s*", 1);
    assertMatch(held, /fixed 1 -> 2/);
    assertMatch(held, /security is 2 \(held, needy\)/);
    assertEquals(await versions("db-server fixed"), "db-server=1 fixed=2");

    const skipped = await patch("-skip-unavailable -exclude db-s*", 1);
    assertMatch(skipped, /warning .*unavailable repository http:\/\/127.0.0.1:1\/vendor/);
    assertMatch(skipped, /web 1 -> 2\n[^]*left out: db-server, db-tool\n/);
    assertNotMatch(await patch("-skip-unavailable -exclude db-s*", 1), /changed/);
    assertEquals(await versions("db-server db-tool"), "db-server=1 db-tool=1");
    await assertRows(container, [
      [{ type: "updates", pending: "<9" }, /^error: apt has no index of the repository http/],
      [{ type: "updates", pending: "<9", skip_unavailable: true }, /^warning: .*vendor/],
    ]);

    await sh(`sed -i /vendor/d /etc/apt/sources.list; ${makeKernel(1)}; publish
      apt-get update; apt-get -y install linux-image-mock`);
    let report = "";
    for (const version of [2, 3, 4]) {
      await sh(`${makeKernel(version)}; publish`);
      report = await patch("");
    }
    assertMatch(report, /4 kernels are installed; -autoremove removes/);
    assertEquals(await sh(KERNELS), "1 2 3 4");

    // Without apt's own protection of kernels, and without the package that needs the newest.
    await sh(`echo 'APT::Protect-Kernels false;' >/etc/apt/apt.conf.d/kernels
      running=linux-image-$(uname -r | tr A-Z_ a-z-); make_deb $running 1; dpkg -i /repository/$running.deb
      make_deb linux-image-999-mock 1; dpkg -i /repository/linux-image-999-mock.deb
      apt-mark auto $running linux-image-999-mock web`);
    assertMatch(await patch("-autoremove -dry-run", 1), /web \(unneeded\)/);
    const removed = await patch("-autoremove -exclude linux-image-1.0.2-*");
    assertEquals(
      removed.match(/\S+(?= \S+ \(removed\))/g)?.filter((name) => !name.includes("1.0.3")),
      ["linux-image-1.0.1-mock", "web"],
    );

    await sh("make_deb db-tool 3 'Conflicts: fixed'; publish");
    assertMatch(await patch("", 1), /pending is 1 \(db-tool\)/);
  }, { root });
}

testApt("the apt of Debian 13", { root: debian13Root });
testApt("the new solver", { root: unstableRoot });

containerTest("-autoremove needs a line of its own in a policy", async (container) => {
  await container.sh(`${MAKE_DEBS}
    make_deb web 1; dpkg -i /repository/web.deb; apt-mark auto web; make_deb web 2; publish
    echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list; echo builtin:patch >/allowed`);
  const patch = await startDaemon(container, "-allow-actions", "/allowed");
  assertMatch(await patch("-autoremove", 1), /its line: builtin:autoremove/);
  assertMatch(await patch("-exclude other -skip-unavailable"), /web 1 -> 2/);
});
