/** The files of `dist/release/`: their contents, lintian, the .rpm, the tarball and install.sh. */
import { assertEquals, assertNotEquals, assertNotMatch, assertStringIncludes } from "@std/assert";
import { exists } from "../../lib/base/deno/storage/exists.ts";
import {
  bootHosts,
  gcheck,
  property,
  RELEASE,
  releaseFile,
  serve,
  testRelease,
} from "../support/hosts/service_hosts.ts";
import { mustRun, runCommand } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";

const INSTALL = "curl -fsS http://127.0.0.1:8000/install.sh | " +
  "GOSSIPCHECK_BASE_URL=http://127.0.0.1:8000 sh";

testRelease("lintian finds no error in the .deb", async () => {
  const line = { program: "lintian", args: ["--fail-on=error", releaseFile(".deb")] };
  // It leaves files in the temporary folder.
  const { code, stdout, stderr } = await inTemporaryFolder((TMPDIR) =>
    runCommand({ ...line, environment: { TMPDIR } }, { timeoutMs: 400_000 })
  );
  assertEquals(code, 0, stdout + stderr);
}, exists("/usr/bin/lintian") ? undefined : "lintian");

testRelease("SHA256SUMS covers the release", async () => {
  const checked = await mustRun({
    program: "sha256sum",
    args: ["--check", "SHA256SUMS"],
    directory: RELEASE,
  });
  for (const { name } of Deno.readDirSync(RELEASE)) {
    if (name === "SHA256SUMS") continue;
    assertStringIncludes(checked, `${name}: OK`);
  }
});

testRelease("the notices name what the executable contains, and nothing else", async () => {
  const licences = await Deno.readTextFile(`${RELEASE}/third-party-licences`);
  // Of the runtime, of a library, of a library's library, and of the page.
  for (const owner of ["the Deno authors", "V8", "Vitaly Puzrin", "Fabio Spampinato", "preact"]) {
    assertStringIncludes(licences, owner);
  }
  // Only tests use the first two; the bundler leaves out the third.
  assertNotMatch(licences, /^(ajv|playwright-core|argparse) \d/m);
});

testRelease("the .rpm, the tarball and install.sh each end with a service", async (test) => {
  await using hosts = await bootHosts(["web-1"]);
  const [host] = hosts.all;
  // The server has exactly the files that the workflow uploads.
  const workflow = Deno.readTextFileSync(`${PROJECT}.github/workflows/release.yml`);
  const [, find] = /^ *(find dist\/release .*) \|\n *xargs -0 gh release create/m.exec(workflow)!;
  await host.sh(`mkdir /srv/assets
    ${find.replace("dist/release", RELEASE)} | xargs -0 ln -s -t /srv/assets`);
  await serve(host, "/srv/assets");
  const runsBatch = async () => {
    const said = await host.sh("gcheck init 2>&1");
    assertStringIncludes(await host.sh("gcheck run hostname"), "PASS  1 node answered");
    return said;
  };
  const hasFiles = async (prefix: string) => {
    await host.sh(`cd ${prefix}/share
      gzip -t man/man1/gcheck.1.gz man/man5/gossipcheck-checks.5.gz man/man8/gossipcheckd.8.gz
      test -s bash-completion/completions/gossipcheckd
      test -s zsh/site-functions/_gcheck
      test -s fish/vendor_completions.d/gcheck.fish
      for file in doc/gossipcheck/examples/*.yaml; do gcheck validate $file || exit; done
      test -s doc/gossipcheck/examples/fleet/checks/web.yaml
      test -s doc/gossipcheck/docs/guide/tutorial.md
      test "$(ls doc/gossipcheck/docs/design | xargs)" = "performance.md threat-model.md"`);
    for (const [name, beside] of [["third-party-licences"], ["copyright", "LICENSE"]]) {
      await host.sh(`cmp ${prefix}/share/doc/gossipcheck/${name} /srv/assets/${beside ?? name}`);
    }
  };
  const reset = "rm -rf /etc/gossipcheck /var/lib/gossipcheck";

  await test.step("rpm installs, upgrades with a restart, and removes all but the state", async () => {
    // The database of rpm does not know the packages of Debian.
    await host.sh(`printf '%s\\n' 'Name: base' 'Version: 1' 'Release: 1' 'Summary: base' \\
        'License: MIT' 'Provides: /bin/sh glibc = 2.36 libgcc_s.so.1()(64bit)' \\
        %description %files >/tmp/base.spec
      rpmbuild --quiet -bb /tmp/base.spec
      rpm --install /root/rpmbuild/RPMS/*/base-*.rpm ${releaseFile(".rpm")}
      rpm --verify gossipcheck`);
    await hasFiles("/usr");
    await runsBatch();
    const pid = await property(host, "MainPID");
    await host.sh(`${INSTALL}; test ! -e /usr/local/bin/gcheck`);
    assertNotEquals(await property(host, "MainPID"), pid);
    assertEquals(await property(host, "SubState"), "running");
    await host.sh("rpm --erase gossipcheck; test -s /var/lib/gossipcheck/web-1/state.db");
    assertEquals(await property(host, "MainPID"), "0");
    assertEquals(await host.sh("find /usr /etc/systemd -name '*gossipcheck*'"), "");
  });

  await test.step("the tarball unpacks into /usr/local", async () => {
    await host.sh(
      `${reset}; tar -xzf ${releaseFile(".tar.gz")} -C /usr/local --strip-components=1`,
    );
    await hasFiles("/usr/local");
    await runsBatch();
    assertStringIncludes(await property(host, "FragmentPath"), "/usr/local/lib/");
  });

  await test.step("init says if the service would not find the program, or is masked", async () => {
    await host.sh(`systemctl disable --now gossipcheck; ${reset}
      mv /usr/local/bin /opt/; rm -r /usr/local/lib/systemd; systemctl daemon-reload`);
    const { code, stderr } = await host.run({ program: "/opt/bin/gcheck", args: ["init"] });
    assertStringIncludes(stderr, "needs gossipcheckd in /usr/local/bin or /usr/bin");
    assertEquals(code, 2);
    await host.sh(`${INSTALL}; systemctl mask gossipcheck`);
    assertStringIncludes((await gcheck(host, "init")).stderr, "run systemctl unmask");
    await host.sh("systemctl unmask gossipcheck; test ! -e /etc/gossipcheck");
  });

  await test.step("after install.sh, init installs the unit", async () => {
    assertStringIncludes(await runsBatch(), "installed /etc/systemd/system/gossipcheck.service");
    // The secure_path of Red Hat.
    await host.sh("env PATH=/sbin:/bin:/usr/sbin:/usr/bin gcheck list-members");
  });

  await test.step("the steps for a node that only checks work with secrets in its files", async () => {
    const [, steps] = /^## Run the daemon without root$[^]*?```console\n([^]*?)```/m
      .exec(Deno.readTextFileSync(`${PROJECT}docs/reference/membership.md`))!;
    await host.sh(`cd /usr/local/share/gossipcheck; umask 077
      echo 'notify: [{name: ops, webhook: "http://127.0.0.1:9/x"}]' >/etc/gossipcheck/config.yaml
      echo 'tags: {zone: b}' >/etc/gossipcheck/config.d/zone.yaml
      ${steps.replaceAll("$ sudo ", "")}
      systemctl reload gossipcheck`);
    const pid = await property(host, "MainPID");
    assertEquals(await host.sh(`stat -c %U /proc/${pid}`), "gossipcheck");
    assertStringIncludes(await host.sh("gcheck list-members"), "zone=b");
    await host.sh("gcheck join-token");
  });
});
