/**
 * A job, whose work is due on every member in each round.
 * @module
 */
import type { Feature } from "../feature.ts";
import type { Failure } from "../judge/evidence.ts";
import type { Lab } from "../lab.ts";
import { loggedAction } from "./action_log.ts";
import { noticeRepairs } from "./repairs.ts";
import { addSchedule } from "./trust.ts";

/** Each round takes the next one, so that none is flapping. */
const CHECKS = Array.from({ length: 12 }, (_, index) => `chore_${index}`);

/** The members take turns, and at each calm all have done the work, once. */
export function job(lab: Lab): Feature {
  const open = new Map<Failure, string>();
  return {
    prepare() {
      lab.provisions.push((member) => {
        for (const name of CHECKS) Deno.writeTextFileSync(member.file(name), "");
      });
      const bound = { maxRepairing: 2, maxRepairs: 1000, windowMs: 3_600_000 };
      lab.evidence.bounds.push({ schedule: "chores", ...bound });
      setInterval(() => noticeRepairs(open), 250);
    },
    start() {
      const checks = CHECKS.map((name) => {
        const path = lab.path("host", name);
        const action = loggedAction(lab, "repair", `chores/${name}`, `touch '${path}'`);
        return [name, { type: "file_exists", path, action, action_timeout: "10s", timeout: "15s" }];
      });
      const flags = "-job -every 10s -max-repairing 2 -max-repairs 1000 -max-failures 1000";
      return addSchedule(lab, "chores", flags, Object.fromEntries(checks));
    },
    disturb(round) {
      const name = CHECKS[round % CHECKS.length]!;
      lab.note(`chores/${name} is due on all`);
      for (const member of lab.members) {
        const failure = member.fails({ check: `chores/${name}`, critical: true, repairable: true });
        open.set(failure, member.file(name));
        Deno.removeSync(member.file(name));
      }
    },
  };
}
