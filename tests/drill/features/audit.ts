/**
 * A hardening audit with 400 open findings on every member, beside which all else must work.
 * @module
 */
import type { Feature } from "../feature.ts";
import type { Lab } from "../lab.ts";
import { addSchedule } from "./trust.ts";

const CONTROLS = Array.from({ length: 400 }, (_, index) => `control_${index}`);

/** Its findings are warnings, and are never fixed. */
export function audit(lab: Lab): Feature {
  const checks = CONTROLS.map((name) => [name, {
    type: "file_exists",
    path: lab.path("host", `${name}.conf`),
    severity: "warning",
    title: `Ensure that the hardening ${name} is configured`,
  }]);
  return {
    prepare() {
      lab.provisions.push((member) => {
        for (const name of CONTROLS) {
          member.fails({ check: `audit/${name}`, critical: false, joinsWithinMs: 60_000 });
        }
      });
    },
    start: () => addSchedule(lab, "audit", "-every 1m -alert-after 1", Object.fromEntries(checks)),
  };
}
