/**
 * `validate` of a fleet file: all that `apply` can refuse without asking a daemon.
 * @module
 */
import { type Problem, UsageError } from "../../base/errors.ts";
import { LineError, withSource } from "../../base/flag_errors.ts";
import { shownPath } from "../../base/paths.ts";
import type { SourceText } from "../../base/data_formats/source.ts";
import { SharedVariables } from "../../checks/language/variables/near_misses.ts";
import { adviseForce } from "../../checks/language/problems.ts";
import { mustCompile } from "../../model/target.ts";
import { parseFleetFile, parseFleetSecrets } from "../fleet_file.ts";
import { sharedPathWarnings } from "../managed_files.ts";
import { warn } from "../safety_checks.ts";
import { printWarning, readCheckFiles } from "./check_file.ts";
import type { ContextWith } from "./context.ts";
import { deriveContext } from "./derived_context.ts";
import { draftOf } from "./schedules/schedule_draft.ts";
import type { Draft } from "./schedules/schedule_plan.ts";
import { findSizeProblem } from "./schedules/schedule_size.ts";

/** What a fleet file has. */
export interface FleetValidation {
  readonly schedules: readonly string[];
  /** As `SCHEDULE/CHECK`. */
  readonly checks: readonly string[];
  readonly problems: readonly Problem[];
}

/** Finds the errors of a fleet file and of the check files that it names. */
export async function validateFleet(
  context: ContextWith<"forces">,
  path: string,
  source: SourceText,
): Promise<FleetValidation> {
  const file = shownPath(path);
  const problems: Problem[] = [];
  const note = (error: unknown): never[] => {
    if (!(error instanceof UsageError)) throw error;
    problems.push(
      error instanceof LineError && error.file === file
        ? { file, line: error.line, message: error.problem }
        : { file, message: error.message },
    );
    return [];
  };
  const listed = await parseFleetFile(file, source, (text) => warn(context, text)).catch(note);
  await parseFleetSecrets(file, source, (text) => warn(context, text)).catch(note);
  const drafts: Draft[] = [];
  const sharedVariables = new SharedVariables();
  for (const { name, place, settings } of listed) {
    const own = deriveContext(context, {
      settings: { ...context.settings, ...settings, command: "apply" },
    });
    await withSource(place, async () => {
      mustCompile(own.settings.target);
      const { file, found, problems: errors } = await readCheckFiles(
        own,
        (options) => own.loadChecks({ ...options, isOffline: true, sharedVariables }),
      );
      problems.push(...errors.map((each) => ({ file, ...each })));
      const tooLarge = findSizeProblem(found ?? []);
      if (tooLarge) warn(context, `schedule ${name} is ${tooLarge}`);
      const loaded = deriveContext(own, { loadChecks: () => Promise.resolve(found ?? []) });
      drafts.push((await draftOf(loaded, name))!);
    }).catch(note);
  }
  for (
    const { isCertain, ...found } of problems.length === 0 ? sharedVariables.listWarnings() : []
  ) {
    if (isCertain && !context.settings.forces) {
      problems.push({ file, ...found, message: adviseForce(found.message) });
    } else printWarning(context, file, found);
  }
  for (const { message, isCertain } of sharedPathWarnings(drafts, [])) {
    if (isCertain && !context.settings.forces) {
      problems.push({ file, message: adviseForce(message) });
    } else warn(context, message);
  }
  return {
    schedules: drafts.map(({ name }) => name),
    checks: drafts.flatMap(({ name, checks }) => checks.map((check) => `${name}/${check.name}`)),
    // Several schedules may name one file.
    problems: [...new Map(problems.map((each) => [JSON.stringify(each), each])).values()],
  };
}
