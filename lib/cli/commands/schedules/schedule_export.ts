/**
 * The command `schedule export`: writes the schedules as `fleet.yaml` and check files, and proves that
 * `apply` of these changes nothing.
 * @module
 */
import { join } from "@std/path";
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import { yamlOf } from "../../../checks/language/files/extend.ts";
import { SourceText } from "../../../base/data_formats/source.ts";
import { writtenCheck } from "../../../checks/language/files/written.ts";
import { writeYaml } from "../../../base/data_formats/yaml.ts";
import { isGossFile } from "../../../checks/language/goss/recognize.ts";
import { listDefaultFlags } from "../../../operations/schedules/default_flags.ts";
import type { Definition } from "../../../operations/schedules/definition.ts";
import { diffDefinitions, settingValues } from "../../../operations/schedules/difference.ts";
import { type ExportRecord, stageNotes } from "../../../model/views/records/schedule_records.ts";
import { plural } from "../../../model/views/text/counts.ts";
import { printOutput } from "../../output.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext } from "../context.ts";
import { planWanted } from "./fleet_comparison.ts";
import { listFleet, readFleet } from "./fleet_reader.ts";
import { type ClusterFacts, readCluster, readStored } from "./schedule_plan.ts";

/** Exports to a directory. Returns the exit code, which is 1 if a schedule could not be exported exactly. */
export async function exportSchedules(context: CommandContext, directory: string): Promise<number> {
  const texts = new Map<string, string>();
  const listed = new Map<string, object>();
  const cluster = await readCluster(context, { all: true });
  for (const info of cluster.schedules) {
    const { name } = info;
    const { current, versions: { present } } = await readStored(context, name, cluster);
    if (current.hidden) {
      throw new UsageError(
        `schedule ${name} has values that are hidden from this token: export it with an admin token`,
      );
    }
    for (const note of info.stage ? stageNotes(info) : []) {
      warn(context, `${note}; that version is not exported`);
    }
    if (present === undefined) continue;
    if (info.paused) warn(context, `schedule ${name} is paused, which the file does not say`);
    const file = `checks/${name}.yaml`;
    const text = await yamlOf(present.checks.map(writtenCheck));
    texts.set(join(directory, file), text);
    listed.set(name, {
      file,
      ...(isGossFile(text) && { format: "yaml" }),
      ...keysOf(name, present),
    });
  }
  const file = join(directory, "fleet.yaml");
  for (const path of [...texts.keys(), file]) {
    if (await context.checkFile.read(path) === undefined) continue;
    throw new UsageError(`${path} exists, and is not overwritten: name a new directory`);
  }
  context.createFolder(join(directory, "checks"));
  // A check may contain a password, so the files are readable only by their owner.
  for (const [path, text] of texts) context.createSecret(path, text);

  const inexact: string[] = [];
  for (const [name, keys] of listed) {
    try {
      const lost = await lostValues(context, { file, name, keys }, cluster);
      if (lost.length === 0) continue;
      warn(context, `the export of ${name} differs in ${lost.join(", ")}`);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      listed.delete(name);
      warn(
        context,
        `schedule ${name} is left out of ${file}, so "apply -prune" would remove it: ${error.message}`,
      );
    }
    inexact.push(name);
  }
  context.createSecret(file, writeYaml({ schedules: listed }));
  const effect = inexact.length === 0 ? "" : `; not exact: ${inexact.join(", ")}`;
  printOutput(context, {
    text: () => `${printable(`wrote ${plural(listed.size, "schedule")} to ${file}${effect}`)}\n`,
    document: { file, schedules: [...listed.keys()], inexact } satisfies ExportRecord,
  });
  return inexact.length === 0 ? EXIT_CODE.ok : EXIT_CODE.failed;
}

/**
 * The values of a schedule that `apply` of its export would change. Raises `UsageError` if `apply`
 * would refuse it, as it does some schedules that an earlier release has stored.
 */
async function lostValues(
  context: CommandContext,
  { file, name, keys }: { readonly file: string; readonly name: string; readonly keys: object },
  cluster: ClusterFacts,
): Promise<string[]> {
  const source = new SourceText(writeYaml({ schedules: new Map([[name, keys]]) }));
  const [wanted] = await readFleet(context, await listFleet(context, file, source)) ?? [];
  if (wanted === undefined) throw new UsageError("correct its check file, and add it again");
  const { versions, next } = await planWanted(wanted, cluster);
  return diffDefinitions(versions.present, next.present!)
    .map((each) => [each.check, each.name].filter(Boolean).join("/"));
}

/** The flags that differ from their defaults. */
function keysOf(name: string, definition: Definition): object {
  const defaults = listDefaultFlags(name, definition);
  // `settingValues` writes numbers, switches and strings that need quotes as JSON.
  const flags = Array.from(
    settingValues(definition),
    ([flag, text]) => [flag, /^"|^(?:\d+|true)$/.test(text) ? JSON.parse(text) : text],
  );
  return Object.fromEntries(flags.filter(([flag]) => !defaults.has(flag)));
}
