/**
 * The parts from which repairs make their plans: the words of a step, and questions about the host.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { kernelText } from "../probes/kernel_text.ts";
import { runScript } from "../probes/programs.ts";
import { TOOL_ENVIRONMENT } from "./plan_text.ts";
import type { RepairStep } from "./repair.ts";

const PAST = {
  add: "added",
  change: "changed",
  create: "created",
  disable: "disabled",
  enable: "enabled",
  finish: "finished",
  install: "installed",
  keep: "kept",
  link: "linked",
  reload: "reloaded",
  remove: "removed",
  set: "set",
  start: "started",
  stop: "stopped",
  upgrade: "upgraded",
} as const;

/** The words of a step before and after it. */
export type Wording = Required<Pick<RepairStep, "words" | "done">>;

/** The words of a step: `wording("install", "nginx 1.22")`. */
export function wording(verb: keyof typeof PAST, object: string): Wording {
  return { words: `${verb} ${object}`, done: `${PAST[verb]} ${object}` };
}

/** Rejects with `HostError` unless the host has the programs of these steps. */
export async function requirePrograms(
  steps: readonly RepairStep[],
  context: ProbeContext,
): Promise<void> {
  const programs = steps.flatMap(({ script, command }) => script ? [] : command.slice(0, 1));
  if (programs.length === 0) return;
  const script =
    `${TOOL_ENVIRONMENT}; for each; do command -v "$each" >/dev/null || echo "$each"; done`;
  const [missing] = (await runScript(script, programs, context)).stdout.split("\n");
  if (missing) throw new HostError(`the program ${missing} is not installed`);
}

/** The real and effective ids of this program's user or group. Rejects with `HostError`. */
export async function ownIds(kind: "Uid" | "Gid", context: ProbeContext): Promise<number[]> {
  const status = await kernelText("/proc/self/status", context);
  const ids = new RegExp(`^${kind}:\\s*(\\d+)\\s+(\\d+)`, "m").exec(status);
  if (ids === null) throw new HostError("the daemon's own account is not known");
  return ids.slice(1).map(Number);
}
