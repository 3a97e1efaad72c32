/**
 * Pretends to be another machine: a mount namespace in which changes below /etc, /run, /usr and /var
 * are seen by one command line alone, and are gone after it.
 * @module
 */
import type { CommandLine } from "../process.ts";

/** What differs from this machine. */
export interface OtherMachine {
  /** Scripts of `/bin/sh`, by the name of the program in /usr/bin. */
  readonly programs?: Readonly<Record<string, string>>;
  /** Shell commands that make further changes. */
  readonly prepare?: string;
}

const SCRIPT = `
  mount -t tmpfs machine /mnt || exit
  for each in etc run usr var; do
    mkdir /mnt/$each /mnt/work-$each &&
      mount -t overlay -o lowerdir=/$each,upperdir=/mnt/$each,workdir=/mnt/work-$each machine /$each ||
      exit
  done
  prepare=$1
  shift
  while [ "$1" != -- ]; do
    printf '#!/bin/sh\\n%s\\n' "$2" >"/usr/bin/$1" && chmod 755 "/usr/bin/$1" || exit
    shift 2
  done
  shift
  eval "$prepare"
  exec "$@"
`;

/** The command line that runs another one on that machine. Needs root. */
export function onMachine(machine: OtherMachine, line: CommandLine): CommandLine {
  const { programs = {}, prepare = "" } = machine;
  const files = Object.entries(programs).flat();
  const args = ["-m", "sh", "-c", SCRIPT, "sh", prepare, ...files, "--", line.program];
  return { ...line, program: "unshare", args: [...args, ...line.args] };
}

/** Whether this user may make such a machine here. */
export function canMakeMachine(): boolean {
  if (Deno.build.os !== "linux") return false;
  const { program, args } = onMachine({}, { program: "true", args: [] });
  return new Deno.Command(program, { args: [...args], stderr: "null" }).outputSync().success;
}
