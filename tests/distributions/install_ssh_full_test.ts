/**
 * `scripts/install-ssh.sh` against the real sshd, sudo, sudo-rs and tcsh of Debian's unstable suite. The
 * build is a stand-in that shows what has arrived; `quick_start_full_test.ts` installs the real one.
 */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { VERSION } from "../../lib/base/version.ts";
import { containerTest } from "../support/hosts/container_checks.ts";
import { unstableServerRoot } from "../support/hosts/distribution_roots.ts";
import { PROJECT } from "../support/programs.ts";
import { TerminalSession } from "../support/terminal.ts";

const PASSWORD = "it's $ecret!";
const FLAG = String.raw`note=it's !1 \\ $HOME`;

const SET_UP = String.raw`
mkdir -p /clone/scripts /clone/dist/servers /build /usr/local/bin /etc/sudoers.d ~/.ssh
cp ${PROJECT}scripts/install-ssh.sh /clone/scripts/
cd /build
head -c 300000 /dev/urandom >build
cat >install.sh <<'END'
cmp "$GOSSIPCHECK_BUILD" /build/build && install /build/gcheck /usr/local/bin/ && echo installed
END
cat >gcheck <<'END'
#!/bin/sh
[ "$1" != join-token ] || exec echo token
cmp "$3" /root/.ssh/id_ed25519.pub
printf '%s|' "$(id -u)" "$(cat)" "$1" "$2" "$4"; echo refused >&2; exit 3
END
tar -czf "/clone/dist/servers/$(uname -m)-unknown-linux-gnu.tar.gz" install.sh build

echo '127.0.0.1 localhost' "$(uname -n)" >/etc/hosts
cp /etc/pam.d/common-session /etc/pam.d/common-session-noninteractive
chmod u+s /usr/bin/sudo-rs
useradd --create-home admin; mkdir ~admin/.ssh
ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
cp ~/.ssh/id_ed25519.pub ~admin/.ssh/authorized_keys
echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >~/.ssh/known_hosts
echo 'echo Authorized use only; printf Welcome' | tee ~admin/.tcshrc >~admin/.bashrc
`;

/** What differs between servers. */
interface Server {
  readonly shell?: string;
  readonly sudo?: string;
  readonly defaults?: string;
  readonly needsPassword?: boolean;
}

containerTest("install-ssh.sh copes with the shells and sudos of servers", async (host) => {
  await host.sh(SET_UP);
  await host.run({ program: "chpasswd", args: ["-c", "SHA512"] }, `admin:${PASSWORD}\n`);
  const configure = ({ shell = "bash", sudo = "sudo", defaults, needsPassword }: Server) =>
    host.sh(`usermod --shell /usr/bin/${shell} admin; rm -f /usr/local/bin/gcheck
      ln -sf /usr/bin/${sudo} /usr/local/bin/sudo
      echo 'Defaults ${defaults ?? "use_pty"}
        admin ALL=(ALL) ${
          needsPassword ? "" : "NOPASSWD:"
        } ALL' | install -m 440 /dev/stdin /etc/sudoers`);
  const command = `/clone/scripts/install-ssh.sh admin@localhost join admin@localhost "$FLAG" ` +
    "-trusted-keys /root/.ssh/id_ed25519.pub";

  /** Runs the script at a terminal, and types a password at each prompt. */
  const install = async (passwords: readonly string[]) => {
    await host.sh("install /build/gcheck /usr/local/bin/");
    await using terminal = new TerminalSession(host.inside({
      program: "sh",
      args: ["-c", `${command} >/out 2>/err`],
      environment: { FLAG },
    }));
    for (const [index, password] of passwords.entries()) {
      await terminal.waitFor(new RegExp(`(password for sudo[^]*){${index + 1}}`));
      await terminal.type(`${password}\n`);
    }
    const { code, screen } = await terminal.ended();
    assertNotMatch(screen, /ecret/);
    // The container also sees the project's folder, which may be below /tmp.
    assertEquals(await host.sh("find /tmp -xdev -name 'tmp.*' -o -name 'gossipcheck*'"), "");
    return [code, await host.sh("cat /out"), await host.sh("cat /err")];
  };

  for (
    const server of [
      {},
      { shell: "tcsh", defaults: "requiretty" },
      { shell: "tcsh", defaults: "requiretty, use_pty", needsPassword: true },
      { sudo: "sudo-rs" },
      { sudo: "sudo-rs", needsPassword: true },
    ]
  ) {
    await configure(server);
    assertEquals(
      await install(server.needsPassword ? [PASSWORD, PASSWORD] : []),
      [3, `installed\n0|token|join|-trusted-keys|${FLAG}|`, "refused"],
      JSON.stringify(server),
    );
  }

  // A server that has the package gets the package of the clone's version.
  await configure({ shell: "tcsh" });
  const buildPackage = (version) =>
    host.sh(`mkdir -p /package/DEBIAN /clone/dist/release; cpu=$(dpkg --print-architecture)
      printf '%s\\n' 'Package: gossipcheck' 'Version: ${version}-1' "Architecture: $cpu" \\
        'Maintainer: test' 'Description: test' >/package/DEBIAN/control
      dpkg-deb --build /package /clone/dist/release/gossipcheck_${version}-1_$cpu.deb`);
  const upgrade = () =>
    host.sh(`/clone/scripts/install-ssh.sh admin@localhost 2>&1 || :; dpkg-query -W gossipcheck`);
  await buildPackage("0.1.0");
  await host.sh(`cp ${PROJECT}deno.json /clone/; dpkg --install /clone/dist/release/*.deb`);
  assertMatch(await upgrade(), /run "deno task release".*nothing was installed\n.*\t0\.1\.0-1$/);
  await buildPackage(VERSION);
  assertStringIncludes(await upgrade(), `gossipcheck\t${VERSION}-1`);
  await host.sh("dpkg --purge gossipcheck");
  await configure({ sudo: "sudo-rs", needsPassword: true });

  const assertFails = async (reason: RegExp, ...passwords: string[]) => {
    const [code, stdout, stderr] = await install(passwords);
    assertMatch(stderr, reason);
    assertEquals([code, stdout], [1, ""]);
  };
  await assertFails(/has refused the password/, "wrong");
  await configure({ defaults: "requiretty" });
  await host.sh("sed -i 's/^/no-pty /' ~admin/.ssh/authorized_keys");
  await assertFails(/needs a terminal \(requiretty\), which its sshd refuses/);
  // Cloud images answer a login as root in this way.
  await host.sh(`sed -i 's/^no-pty/command="echo Log in as debian"/' ~admin/.ssh/authorized_keys`);
  await assertFails(/Log in as debian\n.*cannot log in/);
}, { boot: true, root: unstableServerRoot });
