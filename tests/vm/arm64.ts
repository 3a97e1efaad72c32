/**
 * Runs the bundled programs on the ARM64 build of this Deno, under QEMU's user-mode emulation.
 * @module
 */
import { join } from "@std/path";
import { engineFlags } from "../../scripts/build/engine_flags.ts";
import { cachedRoot } from "../support/hosts/debian_root.ts";
import { type CommandLine, mustRun, runCommand } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";

const QEMU = "/usr/bin/qemu-aarch64";
/** Where Debian's packages for cross-compilers put the libraries of ARM64. */
const LIBRARIES = "/usr/aarch64-linux-gnu/lib";
/** The first bytes of an ELF file, up to its field `e_machine`, in the syntax of binfmt_misc. */
const MAGIC = `\\x7fELF${"\\x00".repeat(14)}\\xb7\\x00`;
const MASK = `\\xff\\xff\\xff\\xff${"\\x00".repeat(14)}\\xff\\xff`;
const MOUNT = "mount -t binfmt_misc none /proc/sys/fs/binfmt_misc";

/**
 * Writes to `$1` Deno, the libraries where an ARM64 Debian has them, and a script that starts QEMU.
 * Without `G_SLICE`, a child of QEMU can hang in the allocator of a GLib before 2.76.
 */
const BUILD = `
set -eu
mkdir -p "$1/lib"; cd "$1"
cp -a ${LIBRARIES} lib/aarch64-linux-gnu
ln -s aarch64-linux-gnu/ld-linux-aarch64.so.1 lib/
tar -xzf "$(npm pack --silent @deno/linux-arm64-glibc@${Deno.version.deno})" --strip-components=1 package/deno
rm ./*.tgz
printf '%s\\n' '#!/bin/sh' 'G_SLICE=always-malloc exec ${QEMU} "$@"' >emulate
chmod +x deno emulate`;

/** A script in a user namespace. From Linux 6.7, that has its own binfmt_misc, so the machine is not changed. */
function inNamespace(script: string, args: readonly string[] = []): CommandLine {
  const namespaces = ["--user", "--map-root-user", "--mount"];
  return { program: "unshare", args: [...namespaces, "sh", "-ec", script, "sh", ...args] };
}

/** What the emulation needs and this machine lacks; undefined if nothing. */
export async function missingForArm64(): Promise<string | undefined> {
  if (Deno.uid() !== 0) return "root";
  if (!Deno.env.get("GOSSIPCHECK_BUNDLE")) return "the bundle in GOSSIPCHECK_BUNDLE";
  const isInstalled = `test -x ${QEMU} && test -e ${LIBRARIES}/libgcc_s.so.1`;
  if ((await runCommand({ program: "sh", args: ["-c", isInstalled] })).code !== 0) {
    return "qemu-user and libgcc-s1-arm64-cross";
  }
  return (await runCommand(inNamespace(MOUNT))).code === 0
    ? undefined
    : "Linux 6.7 with binfmt_misc";
}

/** Returns a function that makes the command line of an emulated `gossipcheck`. `folder` gets its files. */
export async function emulateArm64(
  folder: string,
): Promise<(args: readonly string[]) => CommandLine> {
  const root = await cachedRoot("arm64", BUILD);
  const bundle = join(folder, "bundle");
  // The code caches are for this processor.
  const copy = 'cp -r "$GOSSIPCHECK_BUNDLE" "$1"; rm -f "$1"/*.cache';
  await mustRun({ program: "sh", args: ["-ec", copy, "sh", bundle], directory: PROJECT });
  // The kernel must start QEMU, because the daemon runs its own program as a helper. QEMU's flag for the
  // libraries would also replace the root directory, from which the writer opens each path.
  const script = `${MOUNT}
    printf %s ':arm64:M::${MAGIC}:${MASK}:${root}/emulate:' >/proc/sys/fs/binfmt_misc/register
    mount -t overlay -o lowerdir=${root}/lib:/lib/ overlay /lib/
    exec "$@"`;
  return (args) => ({
    ...inNamespace(script, [
      ...[`${root}/deno`, "run", "--quiet", `--config=${PROJECT}deno.json`, ...engineFlags()],
      ...["-P=gossipcheck", join(bundle, "gossipcheck.js"), ...args],
    ]),
    directory: folder,
    environment: { NO_COLOR: "1", DENO_DIR: join(folder, "deno") },
  });
}
