/**
 * Runs 2,000 mixed checks of a Goss file on this machine, beside Goss itself. The programs run in
 * turn, so that whatever else the machine does delays all alike.
 * @module
 */
import { join } from "@std/path";
import { buildGoss, missingForGo } from "../support/go_tools.ts";
import { mustRun } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import type { Section } from "./figure.ts";
import { mixedGossFile } from "./mixed_goss_file.ts";
import { timeInTurn } from "./timing.ts";

const ROUNDS = 9;
/** Files, users, ports and kernel parameters: so many of each. */
const RESOURCES = 500;

/** The section `checks`. */
export const CHECKS: Section = {
  name: "checks",
  missing: missingForGo,
  measure: async (tell) => {
    const program = await buildGoss();
    await inTemporaryFolder(async (folder) => {
      const [file, converted] = [join(folder, "goss.yaml"), join(folder, "checks.yaml")];
      Deno.writeTextFileSync(file, mixedGossFile(RESOURCES));
      const convert = commandOf("gcheck", [`-file=${file}`, "convert"]);
      Deno.writeTextFileSync(converted, await mustRun(convert));
      const goss = { program, args: [`--gossfile=${file}`, "validate"] };
      const local = (path: string) => commandOf("gcheck", [`-file=${path}`, "local-check"]);
      const jobs = [goss, local(file), local(converted)].map((line) => () => mustRun(line));
      const [gossMs, fileMs, convertedMs] = await timeInTurn(jobs, ROUNDS);
      const floor = { what: "goss validate", value: gossMs ?? NaN };
      const what = `${4 * RESOURCES} mixed checks`;
      tell({ what: `${what} of a Goss file`, value: fileMs ?? NaN, unit: "ms", floor });
      tell({ what: `${what}, converted`, value: convertedMs ?? NaN, unit: "ms", floor });
    });
  },
};
