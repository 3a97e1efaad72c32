/**
 * Trials of pinned versions, and of a repository with a new codename, with the real apt.
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import type { ContainerOptions } from "./container.ts";
import { containerTest } from "./container_checks.ts";
import { MANAGERS } from "./package_repairs.ts";
import { MAKE_DEBS } from "./packages.ts";
import { startDaemon } from "./patching.ts";
import { assertRole } from "./roles.ts";

/** `store` needs `tools`, which needs `lib`. `sentinel` needs `tools` too, and any `other` will do. */
const FAMILY = `${MANAGERS["apt-get"]}
  for v in 1 2 3; do
    make store $v "Requires: tools (= $v-1), other"; make sentinel $v "Requires: tools (= $v-1)"
    make tools $v "Requires: lib (>= $v-1), lib (<< $v-1.1~)"; make lib $v; make other $v
  done
  # With an empty database, the host would count as one of rpm.
  make base 1; install_now base; finish`;

/** Defines the test for one release of apt. */
export function testApt(name: string, options: ContainerOptions = {}): void {
  containerTest(`pinned versions and changed codenames with ${name}`, async (host, test) => {
    await host.sh(`${FAMILY}; apt-get update`);
    const patch = await startDaemon(host);
    const versions = () =>
      host.sh("dpkg-query -W -f '${Version} ' lib other sentinel store tools || :");
    const store = (fields, expected, ...flags) =>
      assertRole(host, { store: { type: "package", name: "store", ...fields } }, expected, flags);

    await test.step("a version brings its siblings, unless the host forbids one", async () => {
      await host.sh(
        "printf 'Package: lib\\nPin: version 1-1\\nPin-Priority: -1\\n' >/etc/apt/preferences",
      );
      await store({ version: "1" }, /apt refuses/, "-dry-run");
      await host.sh("rm /etc/apt/preferences");
      await store(
        { version: "1" },
        "would install store 1-1 with lib 1-1, other 3-1, tools 1-1",
        "-dry-run",
      );
      await store({ version: "1" }, /^repaired: installed store 1-1 with/);
      assertEquals(await host.sh("apt-mark showauto lib tools store | xargs"), "lib tools");
    });

    await test.step("installed siblings move with it, unless they are on hold", async () => {
      await host.sh("apt-get -y install sentinel=1-1; apt-mark hold sentinel");
      await store({ version: "2" }, /refuses|also remove/);
      await host.sh("apt-mark unhold sentinel; apt-mark hold lib");
      await store({ version: "2", hold: true }, /refuses/);
      assertEquals(await versions(), "1-1 3-1 1-1 1-1 1-1");
      await host.sh("apt-mark unhold lib");
      await store({ version: "2", hold: true }, /^repaired: upgraded store/);
      assertEquals(await versions(), "2-1 3-1 2-1 2-1 2-1");
    });

    await test.step("siblings are downgraded only with allow_downgrade", async () => {
      await host.sh("apt-mark unhold store; dpkg -P store");
      await store({ version: "1" }, /DOWNGRADED|allow_downgrade/);
      await store({ version: "1", allow_downgrade: true }, /^repaired: installed store 1-1/);
      assertEquals(await versions(), "1-1 3-1 1-1 1-1 1-1");
    });

    await test.step("a service that cannot start yet fails only its own package", async () => {
      const policy = "/usr/sbin/policy-rc.d";
      await host.sh(`${MAKE_DEBS} make_deb bystander 1
        postinst='${policy} builder start || exit 0; echo Job for builder.service failed; exit 1'
        make_deb builder 1; publish; cp /etc/apt/sources.list /sources
        echo 'deb [trusted=yes] copy:/repository ./' >/etc/apt/sources.list
        printf '#!/bin/sh\\nexit 0\\n' | install /dev/stdin ${policy}`);
      const install = (name, expected, fields = {}) =>
        assertRole(host, { [name]: { type: "package", name, ...fields } }, expected);
      await install("builder", /^fail: .*set start_services: false$/);
      await install("bystander", /^repaired: installed bystander 1/);
      await install("builder", /^fail: /);
      await install("builder", /^repaired: /, { start_services: false });
      assertEquals(await host.sh(`cat ${policy}*`), "#!/bin/sh\nexit 0");
      await host.sh(`rm ${policy}; mv /sources /etc/apt/sources.list; apt-get update`);
    });

    await test.step("an interrupted installation is finished, without a forbidden start", async () => {
      await host.sh(`${MAKE_DEBS} cp /etc/apt/sources.list /sources; mkdir -p /packages/cut/DEBIAN
        printf '#!/bin/sh\\n[ ! -e /die ] || kill -9 $PPID\\n' | install /dev/stdin /packages/cut/DEBIAN/preinst
        postinst='p=/usr/sbin/policy-rc.d; [ -e $p ] && ! $p x start || echo $DPKG_MAINTSCRIPT_PACKAGE >>/started'
        for name in cut quiet plain; do make_deb $name 1; done; publish
        echo 'deb [trusted=yes] copy:/repository ./' >/etc/apt/sources.list; apt-get update
        dpkg --unpack /repository/quiet.deb; touch /die; dpkg -i /repository/cut.deb || rm /die`);
      const plain = { type: "package", name: "plain", repair: true };
      const quiet = { ...plain, name: "quiet", start_services: false, depends_on: "plain" };
      await assertRole(host, { plain, quiet }, { plain: /^repaired: /, quiet: "pass" });
      assertEquals(await host.sh("sort /started | xargs; dpkg --audit"), "cut plain");
      await host.sh("mv /sources /etc/apt/sources.list; apt-get update");
    });

    await test.step("patch -skip-unavailable skips a repository with a new codename", async () => {
      await host.sh(`${MAKE_DEBS} echo 'Codename: one' >>/repository/Release; mv /repository /vendor
        make_deb web 1; dpkg -i /repository/web.deb; make_deb web 2; publish
        printf 'deb [trusted=yes] copy:/%s ./\\n' repository vendor >/etc/apt/sources.list
        apt-get update; sed -i 's/^Codename: one/Codename: second/' /vendor/Release`);
      const advice = "to accept the change, run (apt-get update --allow-releaseinfo-change)";
      assertMatch(await patch("-output json", 1), new RegExp(`'Codename'.*${advice}`));
      const skipped = await patch("-skip-unavailable -output json", 1);
      assertMatch(skipped, /web 1 -> 2/);
      const [, command] = new RegExp(`skipped .* copy:/vendor .*${advice}`).exec(skipped) ?? [];
      assertEquals([await versions(), typeof command], ["1-1 3-1 1-1 1-1 1-1", "string"], skipped);
      await host.sh(command);
      assertMatch(await patch("-skip-unavailable"), /store 1-1 -> 3-1/);
    });
  }, options);
}
