/**
 * Reads `fleet.yaml`: schedules by name, whose keys are the flags of `schedule add`.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { withSource } from "../base/flag_errors.ts";
import { nearWord } from "../base/near_word.ts";
import { quote } from "../base/quote.ts";
import type { SourceNode, SourceText } from "../checks/files/source.ts";
import { parseDocument, settingsIn } from "../config/config_file.ts";
import { resolveSettings, type ValueKind } from "../config/flag_table.ts";
import { schemaOfTable } from "../config/schema.ts";
import { SCHEDULES_MAX } from "../schedules/definition.ts";
import { nameProblem } from "../model/schedule_codec.ts";
import { CLIENT_FLAGS, type ClientSettings } from "./client_flags.ts";
import { checkScheduleFlags, SCHEDULE_FLAGS } from "./definitions/schedules.ts";
import { failureCount, rolloutOptions } from "./flag_values.ts";

/** One schedule of the file. */
export interface ListedSchedule {
  readonly name: string;
  /** For messages: `fleet.yaml:3: schedule web`. */
  readonly place: string;
  /** What its keys would set as flags. */
  readonly settings: Partial<ClientSettings>;
}

function writtenAs<F extends { readonly value: ValueKind<unknown> }>(
  inFile: ValueKind<unknown>["inFile"],
  flag: F,
): F {
  return { ...flag, value: { ...flag.value, inFile } };
}

const FLEET_KEYS = {
  file: writtenAs("path", CLIENT_FLAGS.file),
  format: CLIENT_FLAGS.format,
  var: writtenAs("map", CLIENT_FLAGS.var),
  vars: writtenAs("path", CLIENT_FLAGS.vars),
  "vars-inline": writtenAs("json", CLIENT_FLAGS["vars-inline"]),
  ...SCHEDULE_FLAGS,
} as const;

const EXAMPLE = "{ file: checks/web.yaml, every: 1m }";

/** Parses a file. Rejects with `UsageError` that names the file and the line. */
export async function parseFleetFile(
  path: string,
  source: SourceText,
  warn: (message: string) => void,
): Promise<ListedSchedule[]> {
  const root = await parseDocument(path, source);
  const at = ({ offset }: SourceNode) => `${path}:${source.line(offset)}`;
  const entriesOf = (node: SourceNode, expected: string) => {
    if (node.type !== "object") throw new UsageError(`${at(node)}: expected ${expected}`);
    const entries = new Map<string, { key: SourceNode; value: SourceNode }>();
    for (const { children: [key, value] = [] } of node.children ?? []) {
      const name = key!.written ?? String(key!.value);
      if (entries.has(name)) {
        throw new UsageError(`${at(key!)}: ${quote(name)} appears twice; remove one`);
      }
      entries.set(name, { key: key!, value: value ?? { ...key!, type: "null" } });
    }
    return entries;
  };
  const top = entriesOf(root, 'the key "schedules"');
  for (const [name, { key }] of top) {
    if (["schedules", "$schema"].includes(name)) continue;
    const hint = nearWord(name.toLowerCase(), ["schedules"]) ? "" : ", with the schedules under it";
    throw new UsageError(`${at(key)}: unknown key ${quote(name)}; expected "schedules"${hint}`);
  }
  const list = top.get("schedules")?.value;
  if (list === undefined) throw new UsageError(`${path}: expected the key "schedules"`);
  const schedules = entriesOf(list, `schedules by name, such as "web: ${EXAMPLE}", or {} for none`);
  if (schedules.size > SCHEDULES_MAX) {
    throw new UsageError(`${path} has ${schedules.size} schedules; maximum ${SCHEDULES_MAX}`);
  }
  return Array.from(schedules, ([name, { key, value }]) => {
    const problem = nameProblem(name);
    if (problem !== undefined) throw new UsageError(`${at(key)}: ${problem}`);
    const place = `${at(key)}: schedule ${name}`;
    if (value.type !== "object") throw new UsageError(`${place}: expected keys, as in ${EXAMPLE}`);
    const given = settingsIn(value, { path, source, table: FLEET_KEYS, warn, areFlags: true });
    const texts = new Map(given.map(({ name, texts }) => [name, texts]));
    const sourceOf = (flag: string) => given.find(({ name }) => name === flag)?.source ?? place;
    const { where, targetNodes, maxFailures, batchSize, stageDelayMs, ...others } = resolveSettings(
      FLEET_KEYS,
      texts,
      sourceOf,
    );
    const settings = withSource(place, () => {
      if (!texts.has("file") || texts.has("every") === texts.has("cron")) {
        throw new UsageError(`expected file, and either every or cron, as in ${EXAMPLE}`);
      }
      checkScheduleFlags(texts);
      return {
        ...others,
        target: { ...(where && { where }), ...(targetNodes && { nodes: targetNodes }) },
        ...(texts.has("max-failures") && { haltAfter: failureCount(maxFailures) }),
        ...(batchSize && { rollout: rolloutOptions(batchSize, 0, stageDelayMs) }),
      };
    });
    return { name, place, settings };
  });
}

/** The JSON Schema of the file, in draft 7. */
export function fleetSchema(): Record<string, unknown> {
  const schedule = {
    type: "object",
    properties: schemaOfTable(FLEET_KEYS),
    required: ["file"],
    oneOf: [{ required: ["every"] }, { required: ["cron"] }],
    additionalProperties: false,
  };
  return {
    $schema: "http://json-schema.org/draft-07/schema#",
    title: "Schedules for gcheck apply",
    type: "object",
    properties: {
      $schema: { type: "string" },
      schedules: { type: "object", maxProperties: SCHEDULES_MAX, additionalProperties: schedule },
    },
    required: ["schedules"],
    additionalProperties: false,
  };
}
