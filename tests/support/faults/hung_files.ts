/**
 * File systems that do not answer, without NFS: files whose open blocks, since another process
 * holds a write lease on them (`fcntl(2)`, `F_SETLEASE`), and a FUSE mount that nobody serves.
 * @module
 */
import { type CommandLine, runCommand, TestProcess } from "../process.ts";

/** How long the kernel waits for the holder of a lease, in seconds. */
const BREAK_TIME_PATH = "/proc/sys/fs/lease-break-time";
const LONG_BREAK_TIME = "300";

/** Takes write leases on its arguments, ignores their breaking, and gives them up with its end. */
const LEASE_SCRIPT = `
  use Fcntl;
  $SIG{IO} = "IGNORE";
  my @held;
  for my $path (@ARGV) {
    open(my $file, "+<", $path) or die "$path: $!";
    fcntl($file, 1024, 1) or die "lease on $path: $!";
    push @held, $file;
  }
  $| = 1;
  print "held\\n";
  <STDIN>;
`;

/** What is missing to make files whose open blocks; `undefined` if nothing is. */
export async function missingForLeases(): Promise<string | undefined> {
  if (Deno.build.os !== "linux") return "Linux file leases";
  if (Deno.uid() !== 0) return "root, to raise the time until a lease is broken";
  const perl = await runCommand({ program: "perl", args: ["-e", "1"] }).catch(() => undefined);
  return perl?.code === 0 ? undefined : "perl";
}

/** Files whose open blocks until `release`. */
export class LeasedFiles implements AsyncDisposable {
  readonly #holder: TestProcess;
  readonly #breakTime: string;

  /** Takes a process that holds the leases. */
  constructor({ holder, breakTime }: { holder: TestProcess; breakTime: string }) {
    this.#holder = holder;
    this.#breakTime = breakTime;
  }

  /** Takes write leases on files that nobody has open. */
  static async hold(paths: readonly string[]): Promise<LeasedFiles> {
    const breakTime = await Deno.readTextFile(BREAK_TIME_PATH);
    await Deno.writeTextFile(BREAK_TIME_PATH, LONG_BREAK_TIME);
    const holder = new TestProcess({ program: "perl", args: ["-e", LEASE_SCRIPT, ...paths] });
    const files = new LeasedFiles({ holder, breakTime });
    try {
      await holder.stdout.wait((line) => line === "held", { what: "leases on the files" });
      return files;
    } catch (error) {
      await files[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Gives up the leases: whatever waits for the files goes on. */
  async release(): Promise<void> {
    await this.#holder.stop("SIGKILL");
  }

  /** Gives up the leases and restores the settings of the host. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#holder[Symbol.asyncDispose]();
    await Deno.writeTextFile(BREAK_TIME_PATH, this.#breakTime);
  }
}

/** Mounts a file system at `$1` that answers nothing, as long as the program holds descriptor 9. */
export const HUNG_MOUNT_SCRIPT = `
  exec 9<>/dev/fuse
  mount -i -t fuse -o fd=9,rootmode=40000,user_id=0,group_id=0 hung "$1" || exit 1
  shift
  exec "$@"
`;

/** What is missing to mount a file system that does not answer; `undefined` if nothing is. */
export async function missingForHungMount(): Promise<string | undefined> {
  if (Deno.build.os !== "linux") return "FUSE of Linux";
  if (Deno.uid() !== 0) return "root, to mount a file system";
  const line = withHungMount({ program: "true", args: [] }, { directory: "/mnt" });
  const { code } = await runCommand(line);
  return code === 0 ? undefined : "FUSE";
}

/**
 * Returns the command line that runs a program which finds a file system that does not answer at
 * `directory`, in a mount namespace of its own.
 */
export function withHungMount(
  line: CommandLine,
  { directory }: { directory: string },
): CommandLine {
  const args = ["-m", "sh", "-c", HUNG_MOUNT_SCRIPT, "sh", directory, line.program, ...line.args];
  return { ...line, program: "unshare", args };
}
