/**
 * Compares what two versions print in JSON: a later version may add fields, and nothing else.
 * @module
 */

/** The keys in `camelCase`, which the records up to 0.13.0 have beside their twins. A tag or a fact may have any name. */
const DROPPED = /(?<!\.tags|\.facts)\.[a-z]+[A-Z]\w*\b(?=[^"]*(: \w+$| = ))/;

/** Fields whose values differ from run to run, or are texts for people: only their types count. */
export const VARYING =
  /\.(batch|address|reason|message|key|fingerprint|trusted_key|file|owed_until|version|id|cluster|cluster_id|at|since|now|text|\w+_at|\w+[a-z]At|\w+_ms)$|\.(facts|performance\[\])\.\w+$/;

/**
 * What a document states, one text for each value: `.nodes[a].state = "done"`, or only its type if
 * its path matches `varying`: `.elapsed_ms: number`. An entry of a list is named by its node and its
 * check, so that the order does not count.
 */
export function statementsOf(value: unknown, varying: RegExp = VARYING, path = ""): string[] {
  // Whether this field is present depends on the load of the machine.
  if (path.endsWith(".daemon_slow")) return [];
  if (Array.isArray(value)) {
    const entries = value.flatMap((entry) =>
      statementsOf(entry, varying, `${path}[${labelOf(entry)}]`)
    );
    return [`${path}: list`, ...entries];
  }
  if (value === null) return [`${path} = null`];
  if (typeof value === "object") {
    const fields = Object.entries(value).flatMap(([key, field]) =>
      statementsOf(field, varying, `${path}.${key}`)
    );
    return [`${path}: object`, ...fields];
  }
  return [varying.test(path) ? `${path}: ${typeof value}` : `${path} = ${JSON.stringify(value)}`];
}

/** The statements without the names of the entries of lists. */
export function anonymous(statements: readonly string[]): string[] {
  return statements.map((text) => text.replaceAll(/\[[^\]]*\]/g, "[]"));
}

/** The document of `-output json`, or the list of the lines of `-output jsonl`. */
export function parseOutput(text: string, format: string): unknown {
  if (format === "json") return text === "" ? null : JSON.parse(text);
  return text.split("\n").filter((line) => line !== "").map((line) => JSON.parse(line));
}

/** Asserts that all that a release stated still holds. */
export function assertStillStated(
  { version, subject, before, after }: {
    readonly version: string;
    readonly subject: string;
    readonly before: readonly string[];
    readonly after: readonly string[];
  },
): void {
  const kept = new Set(after);
  const lost = [...new Set(before)].filter((text) => !kept.has(text) && !DROPPED.test(text));
  if (lost.length === 0) return;
  const added = [...kept.difference(new Set(before))].slice(0, 20);
  const lines = [...lost.map((text) => `- ${text}`), ...added.map((text) => `+ ${text}`)];
  throw new Error(`${subject}: this version differs from ${version}:\n${lines.join("\n")}`);
}

function labelOf(entry: unknown): string {
  const { node, name, check } = Object(entry);
  return [node ?? name, check].filter((part) => part !== undefined).join(" ");
}
