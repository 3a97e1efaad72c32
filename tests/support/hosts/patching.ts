/**
 * A daemon in a container, for the tests of `gcheck patch`.
 * @module
 */
import { assertEquals } from "@std/assert";
import { eventually } from "../process.ts";
import { commandOf } from "../programs.ts";
import type { Container } from "./container.ts";

/** Starts a daemon. The result runs `patch`, asserts its exit code, and returns what it printed. */
export async function startDaemon(container: Container, ...further: string[]) {
  const flags = ["-insecure", "-name", "host", "-state-dir", "/var/lib/node", ...further];
  const { program, args, ...rest } = commandOf("gossipcheckd", flags);
  const inBackground = ["-c", '"$@" </dev/null >/daemon.log 2>&1 &', "sh", program, ...args];
  await container.run({ ...rest, program: "sh", args: inBackground });
  const gcheck = (line: string) => container.run(commandOf("gcheck", line.split(" ")));
  await eventually(async () => {
    assertEquals((await gcheck("list-members")).code, 0, await container.sh("cat /daemon.log"));
  }, { timeoutMs: 60_000, intervalMs: 500 });
  return async (flags: string, expected = 0) => {
    const { code, stdout, stderr } = await gcheck(`patch -nodes=* ${flags}`.trim());
    assertEquals(code, expected, stdout + stderr);
    return stdout + stderr;
  };
}

/**
 * Publishes a version of the library /usr/lib/libNAME.so. Needs `MAKE_DEBS` before it, and `publish`
 * after it.
 */
export function makeLibrary(name: string, version: number): string {
  return `mkdir -p /packages/lib${name}/usr/lib
    cp /usr/lib/*/libm.so.6 /packages/lib${name}/usr/lib/lib${name}.so; make_deb lib${name} ${version}`;
}

/** Makes a service load the library of `makeLibrary` from its next start on. */
export function preload(service: string, name: string): string {
  const folder = `/etc/systemd/system/${service}.service.d`;
  return `mkdir -p ${folder}
    printf '[Service]\\nEnvironment=LD_PRELOAD=/usr/lib/lib${name}.so\\n' >${folder}/${name}.conf`;
}

/** Prints the processes that run a replaced library of `makeLibrary`. */
export const OLD_CODE = "grep -ls ' /usr/lib/lib[a-z]*\\.so.* (deleted)' /proc/[0-9]*/maps || :";

/** Publishes a kernel, which asks for a reboot, and the package that depends on the newest one. */
export function makeKernel(version: number): string {
  return `make_deb linux-image-mock ${version} 'Depends: linux-image-1.0.${version}-mock'
    (postinst='touch /run/reboot-required'; make_deb linux-image-1.0.${version}-mock 1.0.${version})`;
}

/** Prints the installed kernels of `makeKernel`, by their last number. */
export const KERNELS = `dpkg-query -W -f '\${db:Status-Status} \${Package}\\n' |
  sed -n 's/^installed linux-image-1.0.\\(.*\\)-mock/\\1/p' | xargs`;
