/**
 * Helpers for the plans of repairs: the description of a step, and the daemon's own ids.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { kernelText } from "../probes/kernel_text.ts";

const PAST = {
  add: "added",
  build: "built",
  change: "changed",
  create: "created",
  disable: "disabled",
  edit: "edited",
  downgrade: "downgraded",
  enable: "enabled",
  end: "ended",
  finish: "finished",
  hold: "held",
  install: "installed",
  keep: "kept",
  link: "linked",
  lock: "locked",
  mask: "masked",
  mount: "mounted",
  mark: "marked",
  purge: "purged",
  pull: "pulled",
  release: "released",
  reload: "reloaded",
  remount: "remounted",
  remove: "removed",
  replace: "replaced",
  restart: "restarted",
  restore: "restored",
  resume: "resumed",
  run: "ran",
  scale: "scaled",
  set: "set",
  shut: "shut",
  start: "started",
  stop: "stopped",
  unlock: "unlocked",
  unmask: "unmasked",
  unmount: "unmounted",
  upgrade: "upgraded",
} as const;

/** The description of a step in the imperative and in the past tense. */
export interface Wording {
  readonly words: string;
  readonly done: string;
}

/** The words of a step: `wording("install", "nginx 1.22")`. */
export function wording(verb: keyof typeof PAST, object: string): Wording {
  return { words: `${verb} ${object}`, done: `${PAST[verb]} ${object}` };
}

/** The real and effective ids of this program's user or group. Rejects with `HostError`. */
export async function ownIds(kind: "Uid" | "Gid", context: ProbeContext): Promise<number[]> {
  const status = await kernelText("/proc/self/status", context);
  const ids = new RegExp(`^${kind}:\\s*(\\d+)\\s+(\\d+)`, "m").exec(status);
  if (ids === null) throw new HostError("the daemon's own account is not known");
  return ids.slice(1).map(Number);
}
