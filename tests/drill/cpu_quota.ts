/**
 * CPU quotas for the daemons of a drill. Each member gets a new cgroup, of version 1 or 2.
 * @module
 */
import { existsSync } from "node:fs";
import { basename, join } from "@std/path";

const V1_ROOT = "/sys/fs/cgroup/cpu";
const V2_ROOT = "/sys/fs/cgroup";
/** The kernel's default period. */
const PERIOD_US = 100_000;

/** The cgroups of one drill. */
export class CpuQuotas {
  readonly #root = existsSync(join(V1_ROOT, "cpu.cfs_quota_us")) ? V1_ROOT : V2_ROOT;
  readonly #prefix: string;

  /** The names of the cgroups begin with the name of the drill's folder. */
  constructor(folder: string) {
    this.#prefix = `${basename(folder)}.`;
  }

  /** Whether this process can create a cgroup with a CPU quota. */
  isAvailable(): boolean {
    try {
      this.set("test", 100);
      return true;
    } catch {
      return false;
    } finally {
      this.remove();
    }
  }

  /** Moves a process, and so its later children, into the cgroup of a member. */
  add(member: string, pid: number): void {
    this.#write(member, "cgroup.procs", String(pid));
  }

  /** Limits a member to a percentage of one core. `undefined` removes the limit. */
  set(member: string, percent: number | undefined): void {
    const quotaUs = percent && percent * PERIOD_US / 100;
    if (this.#root === V1_ROOT) this.#write(member, "cpu.cfs_quota_us", String(quotaUs ?? -1));
    else this.#write(member, "cpu.max", String(quotaUs ?? "max"));
  }

  /** Removes all cgroups. Their processes must have ended. */
  remove(): void {
    for (const { name } of existsSync(this.#root) ? Deno.readDirSync(this.#root) : []) {
      if (name.startsWith(this.#prefix)) Deno.removeSync(join(this.#root, name));
    }
  }

  #write(member: string, file: string, value: string): void {
    const group = join(this.#root, this.#prefix + member);
    Deno.mkdirSync(group, { recursive: true });
    Deno.writeTextFileSync(join(group, file), value, { create: false });
  }
}
