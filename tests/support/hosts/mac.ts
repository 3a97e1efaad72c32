/**
 * An imitation of a Mac: a clone that takes itself for Apple's and finds no `/proc`, setsid or C library, with
 * BusyBox's tools, bsdtar, bash as `sh`, and a working folder behind a link.
 * @module
 */
import { exists } from "../../../lib/base/deno/storage/exists.ts";
import { type CommandLine, mustRun } from "../process.ts";
import { copySources, shell } from "../sources.ts";

/** What this machine lacks for the imitation; undefined if nothing. */
export function missingForMac(): string | undefined {
  if (Deno.uid() !== 0) return "root";
  return ["busybox", "bsdtar", "python3"].find((name) => !exists(`/usr/bin/${name}`));
}

const EDIT = String.raw`ln -s source clone; cd source
find lib/base/deno scripts main.ts deno.json -type f -exec sed -i \
  -e 's,/proc/,/no-proc/,g; s,bin/setsid,bin/no-setsid,g; s,libc\.so\.6,no-libc,g' \
  -e 's,Deno\.build\.target,"x86_64-apple-darwin",g' {} +
printf '#!/bin/sh\ncase $1 in -m) echo x86_64;; *) echo Darwin;; esac\n' >../uname; chmod +x ../uname`;

/** Replaces the tools, in a mount namespace. */
const ENTER = `for tool in awk cat cp cut grep head ln mktemp mv od readlink sed sort tail tr; do
  mount --bind /usr/bin/busybox "$(realpath "$(command -v $tool)")"
done
mount --bind /usr/bin/bsdtar /usr/bin/tar
mount --bind "$0/uname" /usr/bin/uname
mount --bind /bin/bash "$(realpath /bin/sh)"
cd "$0/clone"; exec "$@"`;

/** Makes the clone in `folder`. Resolves with the function that moves a command line to the Mac. */
export async function imitateMac(folder: string): Promise<(line: CommandLine) => CommandLine> {
  await copySources(folder);
  await mustRun(shell(folder, EDIT));
  return ({ program, args, environment }) => ({
    program: "unshare",
    args: ["-m", "bash", "-ec", ENTER, folder, program, ...args],
    environment,
  });
}
