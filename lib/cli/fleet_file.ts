/**
 * Reads `fleet.yaml`: schedules by name, whose keys are the flags of `schedule add`, and secrets.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { FileLine, LineError, withSource } from "../base/flag_errors.ts";
import { nearWord } from "../base/near_word.ts";
import { quote } from "../base/quote.ts";
import type { SourceNode, SourceText } from "../base/data_formats/source.ts";
import { parseDocument, settingsIn } from "../daemon/config/config_file.ts";
import { resolveSettings, type ValueKind } from "../base/flags/flag_table.ts";
import { schemaOfTable } from "../daemon/config/schema.ts";
import { SCHEDULES_MAX } from "../operations/schedules/definition.ts";
import { nameProblem } from "../model/schedule_codec.ts";
import { CLIENT_FLAGS, type ClientSettings } from "./client_flags.ts";
import { CANARY_WATCH, checkWatchFlags } from "./definitions/deploy.ts";
import { checkScheduleFlags, SCHEDULE_FLAGS } from "./definitions/schedules.ts";
import { failureCount, rolloutOptions } from "./flag_values.ts";
import { mustCompile, type Target } from "../model/target.ts";
import { isSecretName, SECRET_NAME_RULE, SECRETS_MAX } from "../operations/secrets/entry.ts";
import { FILE } from "../base/flags/value_kinds.ts";

/** One schedule of the file. */
export interface ListedSchedule {
  readonly name: string;
  /** For messages: `fleet.yaml:3: schedule web`. */
  readonly place: FileLine;
  /** The settings that its keys give, as if they had been flags. */
  readonly settings: Partial<ClientSettings>;
}

/** One secret of the file. It has `file` or `env`. */
export interface ListedSecret {
  readonly name: string;
  /** For messages: `fleet.yaml:3: secret db`. */
  readonly place: FileLine;
  readonly target: Target;
  /** The path of the file with its value. */
  readonly file?: string | undefined;
  /** The name of the environment variable with its value. */
  readonly env?: string | undefined;
  /** Whether the value keeps its exact bytes. */
  readonly isExact?: boolean;
}

/** The secrets of the file. */
export interface ListedSecrets {
  readonly secrets: readonly ListedSecret[];
  /** Whether the file has only secrets. Without the key `schedules`, `-prune` removes no schedules. */
  readonly areAlone: boolean;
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
  "canary-watch": CANARY_WATCH,
} as const;

const VARIABLE_NAME: ValueKind<string> = {
  placeholder: "NAME",
  isSecret: true,
  parse(text) {
    if (/^[A-Za-z_]\w*$/.test(text)) return text;
    throw new UsageError("expected the name of an environment variable, without $");
  },
};

const SECRET_KEYS = {
  target: SCHEDULE_FLAGS.target,
  nodes: SCHEDULE_FLAGS.nodes,
  file: writtenAs(
    "path",
    {
      field: "file",
      value: FILE,
      unset: "none",
      meaning: "File with the value. It may be a FIFO.",
    } as const,
  ),
  env: {
    field: "env",
    value: VARIABLE_NAME,
    unset: "none",
    meaning: "Environment variable of gcheck with the value.",
  },
  binary: {
    field: "isExact",
    on: true,
    off: false,
    meaning: "Keep the exact bytes of the value, as secret set -binary does.",
  },
} as const;

const EXAMPLE = "{ file: checks/web.yaml, every: 1m }";
const SECRET_EXAMPLE = "{ target: role=web, env: DB_PASSWORD }";

/** The sections of a fleet file, and helpers to read their entries. Rejects with `UsageError`. */
async function readSections(path: string, source: SourceText) {
  const root = await parseDocument(path, source);
  const at = ({ offset }: SourceNode) => new FileLine(path, source.line(offset));
  const entriesOf = (node: SourceNode, expected: string) => {
    if (node.type !== "object") throw new LineError(at(node), `expected ${expected}`);
    const entries = new Map<string, { key: SourceNode; value: SourceNode }>();
    for (const { children: [key, value] = [] } of node.children ?? []) {
      const name = key!.written ?? String(key!.value);
      if (entries.has(name)) {
        throw new LineError(at(key!), `${quote(name)} appears twice; remove one`);
      }
      entries.set(name, { key: key!, value: value ?? { ...key!, type: "null" } });
    }
    return entries;
  };
  const top = entriesOf(root, 'the key "schedules"');
  const isCheck = ({ value }: { readonly value: SourceNode }) =>
    value.type === "object" && value.children?.some((each) => each.children?.[0]?.value === "type");
  if (
    !top.has("schedules") && !top.has("secrets") &&
    (top.has("include") || top.values().some(isCheck))
  ) {
    throw new UsageError(
      `${path} is a check file, not a fleet file: "gcheck check" runs it once, and ` +
        '"gcheck deploy" makes it a schedule; see "gcheck help fleet"',
    );
  }
  for (const [name, { key }] of top) {
    if (["schedules", "secrets", "name", "$schema"].includes(name)) continue;
    if (nearWord(name.toLowerCase(), ["secrets"])) {
      throw new LineError(at(key), `unknown key ${quote(name)}; expected "secrets"`);
    }
    const hint = nearWord(name.toLowerCase(), ["schedules"]) ? "" : ", with the schedules under it";
    throw new LineError(at(key), `unknown key ${quote(name)}; expected "schedules"${hint}`);
  }
  if (!top.has("schedules") && !top.has("secrets")) {
    throw new UsageError(`${path}: expected the key "schedules"`);
  }
  const named = top.get("name");
  const name = named?.value.type === "string" ? String(named.value.value) : undefined;
  if (named && (name === undefined || nameProblem(name))) {
    throw new LineError(
      at(named.key),
      'bad name: expected letters, digits, "-" and "_", such as "production"',
    );
  }
  return {
    at,
    entriesOf,
    name,
    list: top.get("schedules")?.value,
    secrets: top.get("secrets")?.value,
  };
}

/** Parses the secrets of a file; undefined if it lacks that key. Rejects as `parseFleetFile` does. */
export async function parseFleetSecrets(
  path: string,
  source: SourceText,
  warn: (message: string) => void,
): Promise<ListedSecrets | undefined> {
  const { at, entriesOf, list, secrets: section } = await readSections(path, source);
  if (section === undefined) return undefined;
  const all = entriesOf(
    section,
    `secrets by name, such as "db: ${SECRET_EXAMPLE}", or {} for none`,
  );
  if (all.size > SECRETS_MAX) {
    throw new UsageError(`${path} has ${all.size} secrets; maximum ${SECRETS_MAX}`);
  }
  const secrets = Array.from(all, ([name, { key, value }]): ListedSecret => {
    if (!isSecretName(name)) {
      throw new LineError(at(key), `bad name of a secret: expected ${SECRET_NAME_RULE}`);
    }
    const place = at(key).of(`secret ${name}`);
    if (value.type !== "object") {
      throw new LineError(place, `expected keys, not the secret itself, as in ${SECRET_EXAMPLE}`);
    }
    const given = settingsIn(value, { path, source, table: SECRET_KEYS, warn, areFlags: true });
    const texts = new Map(given.map(({ name, texts }) => [name, texts]));
    const sourceOf = (flag: string) => given.find(({ name }) => name === flag)?.place ?? place;
    const { where, targetNodes, file, env, isExact } = resolveSettings(
      SECRET_KEYS,
      texts,
      sourceOf,
    );
    if ((!where && !targetNodes) || (file === undefined) === (env === undefined)) {
      throw new LineError(
        place,
        `expected target or nodes, and either file or env, as in ${SECRET_EXAMPLE}`,
      );
    }
    const target = { ...(where && { where }), ...(targetNodes && { nodes: targetNodes }) };
    withSource(place, () => mustCompile(target));
    return { name, place, target, file, env, ...isExact && { isExact } };
  });
  return { secrets, areAlone: list === undefined };
}

/** The key `name` of a file. Rejects with `UsageError`. */
export async function parseFleetName(
  path: string,
  source: SourceText,
): Promise<string | undefined> {
  return (await readSections(path, source)).name;
}

/** Parses the schedules of a file. Rejects with `UsageError` that names the file and the line. */
export async function parseFleetFile(
  path: string,
  source: SourceText,
  warn: (message: string) => void,
): Promise<ListedSchedule[]> {
  const { at, entriesOf, list } = await readSections(path, source);
  if (list === undefined) return [];
  const schedules = entriesOf(list, `schedules by name, such as "web: ${EXAMPLE}", or {} for none`);
  if (schedules.size > SCHEDULES_MAX) {
    throw new UsageError(`${path} has ${schedules.size} schedules; maximum ${SCHEDULES_MAX}`);
  }
  return Array.from(schedules, ([name, { key, value }]) => {
    const problem = nameProblem(name);
    if (problem !== undefined) throw new LineError(at(key), problem);
    const place = at(key).of(`schedule ${name}`);
    if (value.type !== "object") throw new LineError(place, `expected keys, as in ${EXAMPLE}`);
    const given = settingsIn(value, { path, source, table: FLEET_KEYS, warn, areFlags: true });
    const texts = new Map(given.map(({ name, texts }) => [name, texts]));
    const sourceOf = (flag: string) => given.find(({ name }) => name === flag)?.place ?? place;
    const { where, targetNodes, maxFailures, batchSize, stageDelayMs, ...others } = resolveSettings(
      FLEET_KEYS,
      texts,
      sourceOf,
    );
    const settings = withSource(place, () => {
      if (!texts.has("file") || texts.has("every") === texts.has("cron")) {
        throw new UsageError(`expected file, and either every or cron, as in ${EXAMPLE}`);
      }
      checkScheduleFlags(texts, others);
      checkWatchFlags(texts);
      return {
        ...others,
        target: { ...(where && { where }), ...(targetNodes && { nodes: targetNodes }) },
        ...(texts.has("max-failures") && { haltAfter: failureCount(maxFailures) }),
        ...(texts.has("stage-delay") && { watchMs: stageDelayMs }),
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
  const secret = {
    type: "object",
    properties: schemaOfTable(SECRET_KEYS),
    anyOf: [{ required: ["target"] }, { required: ["nodes"] }],
    oneOf: [{ required: ["file"] }, { required: ["env"] }],
    additionalProperties: false,
  };
  return {
    $schema: "http://json-schema.org/draft-07/schema#",
    title: "Schedules and secrets for gcheck deploy and apply",
    type: "object",
    properties: {
      $schema: { type: "string" },
      name: { type: "string" },
      schedules: { type: "object", maxProperties: SCHEDULES_MAX, additionalProperties: schedule },
      secrets: { type: "object", maxProperties: SECRETS_MAX, additionalProperties: secret },
    },
    anyOf: [{ required: ["schedules"] }, { required: ["secrets"] }],
    additionalProperties: false,
  };
}
