/**
 * Critical checks without a repair, which the drill breaks and fixes.
 * @module
 */
import { sample } from "../../../lib/gossip/batches/sample.ts";
import type { Feature } from "../feature.ts";
import type { Failure } from "../judge/evidence.ts";
import type { Lab } from "../lab.ts";
import type { Member } from "../member.ts";
import { addSchedule } from "./trust.ts";

/** Each round takes the next one: an alert that returns soon is held as flapping. */
const CHECKS = Array.from({ length: 12 }, (_, index) => `service_${index}`);

/** A check fails on three members, so on at least one that is up at the next calm. */
export function shop(lab: Lab): Feature {
  let broken: { member: Member; name: string; failure: Failure }[] = [];
  const fix = (chosen: typeof broken) => {
    for (const { member, name, failure } of chosen) {
      Deno.writeTextFileSync(member.file(name), "");
      failure.untilMs ??= Date.now();
    }
    broken = broken.filter((each) => !chosen.includes(each));
    for (const [name, group] of Map.groupBy(chosen, ({ name }) => name)) {
      lab.note(`shop/${name} is fixed on ${group.map(({ member }) => member.name).join(", ")}`);
    }
  };
  return {
    prepare() {
      lab.provisions.push((member) => {
        for (const name of CHECKS) Deno.writeTextFileSync(member.file(name), "");
      });
    },
    start() {
      const checks = CHECKS.map((
        name,
      ) => [name, { type: "file_exists", path: lab.path("host", name) }]);
      return addSchedule(lab, "shop", "-every 2s", Object.fromEntries(checks));
    },
    disturb(round, random) {
      const name = CHECKS[round % CHECKS.length]!;
      fix(broken.filter((each) => each.name === name || random.chance(0.8)));
      const members = sample(lab.members, 3, random);
      lab.note(`shop/${name} breaks on ${members.map((member) => member.name).join(", ")}`);
      for (const member of members) {
        broken.push({
          member,
          name,
          failure: member.fails({ check: `shop/${name}`, critical: true }),
        });
        Deno.removeSync(member.file(name));
      }
    },
    fix: () => fix(broken),
  };
}
