/**
 * `deno task bench`: what gossipcheck takes on this machine, beside the least that it can be there.
 * Nothing else should run meanwhile.
 *
 *     deno task bench [SECTION…]
 *
 * With executables in `GOSSIPCHECKD` and `GCHECK` it measures those, otherwise the bundles.
 * `DENO_COMPILE` names the Deno that made the executables, if it is not the one that runs this.
 * @module
 */
import { print, printError } from "../../scripts/print.ts";
import { BURSTS } from "./bursts.ts";
import { CHECKS } from "./checks.ts";
import { lineOf } from "./figure.ts";
import { FILES } from "./files.ts";
import { NETWORKS } from "./networks.ts";
import { PROGRAMS } from "./programs.ts";
import { REPAIR } from "./repair.ts";

const SECTIONS = [PROGRAMS, BURSTS, NETWORKS, REPAIR, FILES, CHECKS];

const wanted = Deno.args.length === 0 ? SECTIONS.map(({ name }) => name) : Deno.args;
for (const name of wanted) {
  if (SECTIONS.some((section) => section.name === name)) continue;
  printError(
    `bench: there is no section ${name}; there are ${SECTIONS.map((s) => s.name).join(", ")}`,
  );
  Deno.exit(2);
}
for (const { name, missing, measure } of SECTIONS) {
  if (!wanted.includes(name)) continue;
  const lack = await missing?.();
  print(lack === undefined ? name : `${name}: left out, this machine lacks ${lack}`);
  if (lack === undefined) await measure((figure) => print(lineOf(figure)));
}
