/**
 * A log on every member, which gets one error on two of them just before the first faults.
 * @module
 */
import { sample } from "../../../lib/gossip/batches/sample.ts";
import type { Feature } from "../feature.ts";
import type { Lab } from "../lab.ts";
import { addSchedule } from "./trust.ts";

/** The line counts for the whole drill: no restart may lose it, and no other member may fail. */
export function logs(lab: Lab): Feature {
  return {
    prepare() {
      lab.provisions.push((member) =>
        Deno.writeTextFileSync(member.file("app.log"), "ERROR old\n")
      );
    },
    start: () =>
      addSchedule(lab, "app", "-every 3s", {
        errors: { type: "log", path: lab.path("host", "app.log"), regex: "ERROR", within: "24h" },
      }),
    disturb(round, random) {
      if (round > 1) return;
      for (const member of sample(lab.members, 2, random)) {
        lab.note(`app/errors gets a line on ${member.name}`);
        member.fails({ check: "app/errors", critical: true });
        Deno.writeTextFileSync(member.file("app.log"), "ERROR new\n", { append: true });
      }
    },
  };
}
