/**
 * Schedules with repairs, each of which meets another limit.
 * @module
 */
import { statSync } from "node:fs";
import { sample } from "../../../lib/gossip/batches/sample.ts";
import type { Feature } from "../feature.ts";
import type { Failure } from "../judge/evidence.ts";
import type { Lab } from "../lab.ts";
import type { Member } from "../member.ts";
import { loggedAction } from "./action_log.ts";
import { addSchedule } from "./trust.ts";

/** Each round takes the next one, so that none is flapping. */
const HEALED = Array.from({ length: 12 }, (_, index) => `worker_${index}`);
const WINDOW_MS = 3_600_000;

/**
 * The repairs of `heal` help, one member at a time. Those of `stubborn` do not, and end at
 * `-max-repairs`. Those of `harmful` fail, and are halted on all members.
 */
export function repairs(lab: Lab): Feature {
  const open = new Map<Failure, string>();
  const check = (schedule: string, name: string, effect: string) => ({
    [name]: {
      type: "file_exists",
      path: lab.path("host", name),
      action: loggedAction(lab, "repair", `${schedule}/${name}`, effect),
      // The lease of a member that is down blocks the others for as long as these allow.
      action_timeout: "10s",
      timeout: "15s",
    },
  });
  const breakOn = (member: Member, schedule: string, name: string) => {
    const path = member.file(name);
    if (!statSync(path, { throwIfNoEntry: false })) return;
    const repairable = schedule === "heal";
    open.set(member.fails({ check: `${schedule}/${name}`, critical: true, repairable }), path);
    Deno.removeSync(path);
  };
  return {
    prepare() {
      lab.provisions.push((member) => {
        for (const name of [...HEALED, "stuck", "fragile"]) {
          Deno.writeTextFileSync(member.file(name), "");
        }
      });
      lab.evidence.bounds.push(
        { schedule: "heal", maxRepairing: 1, maxRepairs: 1000, windowMs: WINDOW_MS },
        { schedule: "stubborn", maxRepairs: 2, windowMs: WINDOW_MS },
        { schedule: "harmful", maxRepairing: 1, maxRepairs: 3, windowMs: WINDOW_MS, maxMembers: 2 },
      );
      setInterval(() => noticeRepairs(open), 250);
    },
    async start() {
      const healed = HEALED.map((name) => check("heal", name, `touch '${lab.path("host", name)}'`));
      await addSchedule(
        lab,
        "heal",
        "-every 3s -max-repairing 1 -max-repairs 1000",
        Object.assign({}, ...healed),
      );
      await addSchedule(
        lab,
        "stubborn",
        "-every 3s -max-repairs 2",
        check("stubborn", "stuck", ":"),
      );
      await addSchedule(
        lab,
        "harmful",
        "-every 3s -max-repairing 1 -max-failures 2",
        check("harmful", "fragile", "false"),
      );
    },
    disturb(round, random) {
      const name = HEALED[round % HEALED.length]!;
      const members = sample(lab.members, 4, random);
      for (const member of members) breakOn(member, "heal", name);
      lab.note(`heal/${name} breaks on ${members.map((member) => member.name).join(", ")}`);
      if (round > 1) return;
      lab.note("stubborn/stuck and harmful/fragile break on all");
      for (const member of lab.members) {
        breakOn(member, "stubborn", "stuck");
        breakOn(member, "harmful", "fragile");
      }
    },
  };
}

/** Ends the failures whose files are there again. */
export function noticeRepairs(open: Map<Failure, string>): void {
  for (const [failure, path] of open) {
    const file = statSync(path, { throwIfNoEntry: false });
    if (file && open.delete(failure)) failure.untilMs ??= file.mtimeMs;
  }
}
