/**
 * The roles that a seed gives to one host, one after another.
 * @module
 */
import { SeededRandom } from "../../../sim/simulator/time.ts";
import type { Role } from "../roles.ts";
import { SERVICES } from "./world.ts";

/** A role, and the services whose programs are replaced before it. */
export interface Chapter {
  readonly replaced: readonly string[];
  readonly role: Role;
}

const present = (name: string | string[], more = {}) => ({ type: "package", name, ...more });
const absent = (name: string | string[], more = {}) => present(name, { absent: true, ...more });

/** Each entry has the checks of one intent. */
function listPackageIntents(random: SeededRandom): object[][] {
  const [one, other] = random.chance(0.7) ? ["mail-a", "mail-b"] : ["mail-b", "mail-a"];
  return [
    [present("app", random.pick([{}, {}, { recommends: false }]))],
    [present(["data", "editor"], { latest: true })],
    [present("lib", { version: random.pick([">=3", "1", "2"]) })],
    [present("legacy")],
    [present("new-tools"), ...random.chance(0.4) ? [absent("tools")] : []],
    [present(random.pick(["broken", "mailer", "reports", other]))],
    [absent(one), present(other)],
    [absent(random.pick(["mailer", "lib", "reports", "data", one]))],
    [absent(random.pick([["app", "lib"], ["editor", "docs"]]), { purge: random.chance(0.5) })],
  ];
}

function makeAccountCheck(random: SeededRandom): object {
  const name = random.pick(["anna", "bert"]);
  return random.pick([
    { type: "user", name },
    { type: "user", name, shell: random.pick(["/bin/sh", "/bin/bash"]) },
    { type: "user", name, absent: true },
    { type: "group", name: "ops", absent: random.chance(0.3) },
  ]);
}

/** The chapters of a seed. Each intent about packages comes once before any comes again. */
export function makeStory(
  seed: number,
  { length, hasServices }: { readonly length: number; readonly hasServices: boolean },
): Chapter[] {
  const random = new SeededRandom(seed);
  let unused: object[][] = [];
  return Array.from({ length }, () => {
    const checks: object[] = [];
    for (let count = 1 + random.below(3); count > 0; count--) {
      if (unused.length === 0) unused = listPackageIntents(random);
      const [intent] = unused.splice(random.below(unused.length), 1);
      const names = (some: object[]) => some.flatMap(({ name }) => name);
      if (!names(intent).some((name) => names(checks).includes(name))) checks.push(...intent);
    }
    const role = Object.fromEntries(checks.map((check, index) => [`package-${index}`, check]));
    if (!hasServices) return { replaced: [], role };
    if (random.chance(0.6)) role.account = makeAccountCheck(random);
    const name = random.pick(SERVICES);
    if (random.chance(0.5)) {
      role.code = { type: "restart_required", ...random.chance(0.7) && { except: name } };
    } else {
      role.service = {
        type: "service",
        name,
        [random.pick(["running", "enabled"])]: random.chance(0.5),
      };
    }
    return { replaced: SERVICES.filter(() => random.chance(0.5)), role };
  });
}
