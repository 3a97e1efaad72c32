/** Random edits of generated INI files by `file_lines`, judged by Python's configparser. */
import { assert, assertEquals } from "@std/assert";
import { edit } from "../../lib/checks/types/file_lines/edit.ts";
import { splitLines } from "../../lib/checks/types/file_lines/lines.ts";
import { SeededRandom } from "../sim/simulator/time.ts";
import { hasPrograms } from "../support/hosts/service_servers.ts";
import { mustRun } from "../support/process.ts";

const PARSE = `
import configparser, json, sys
def parse(text):
    parser = configparser.RawConfigParser(strict=False)
    parser.read_string(text)
    return {name: dict(parser[name]) for name in parser.sections()}
json.dump([[parse(text) for text in pair] for pair in json.load(sys.stdin)], sys.stdout)`;
const [SECTIONS, KEYS] = [["s", "t", "u"], ["a", "b", "c", "d"]];
const FOLLOWING = ["  10.0.0.0/8", "      mail", "\tban[a=1]", "  b = 1", "", "#a = 0", "  ; note"];
const SEEDS = 4_000;

function makeEdit(seed: number) {
  const random = new SeededRandom(seed);
  const some = (make) => Array.from({ length: random.below(4) }, make).flat();
  const setting = () => [
    random.pick(KEYS) + random.pick([" = 1", "=1", ": 1", " ="]),
    ...some(() => random.pick(FOLLOWING)),
  ];
  const before = some(() => [`[${random.pick(SECTIONS)}]`, ...some(setting)]).join("\n");
  const [section, key] = [random.pick(SECTIONS), random.pick(KEYS)];
  const format = random.pick([undefined, "ini", "indented"]);
  const pattern = `^#?${key} *[=:]`;
  const rule = random.pick([{ line: `${key} = new`, replaces: pattern }, { absent: pattern }]);
  const texts = [...splitLines(before).map(({ text }) => text), `${key} = new`];
  const matches = new Map([[pattern, new Set(texts.filter((text) => text.match(pattern)))]]);
  const { bytes: after, obstacle } = edit(
    [{ section, ...rule }],
    { bytes: before, matches },
    { format },
  );
  return { seed, format, before, after, obstacle, section, key, rule };
}

const ignore = !hasPrograms("python3");

Deno.test("an edit of an INI file changes only its key (needs python3)", { ignore }, async () => {
  const edits = Array.from({ length: SEEDS }, (_, seed) => makeEdit(seed))
    .filter(({ obstacle }) => obstacle === undefined);
  assert(edits.length > 0.9 * SEEDS, `only ${edits.length} edits were accepted`);
  const input = JSON.stringify(edits.map(({ before, after }) => [before, after]));
  const parsed = JSON.parse(await mustRun({ program: "python3", args: ["-c", PARSE] }, { input }));
  for (const [at, { section, key, rule }] of edits.entries()) {
    const [expected, found] = parsed[at];
    if (rule.absent) delete expected[section]?.[key];
    else expected[section] = { ...expected[section], [key]: "new" };
    assertEquals(found, expected, JSON.stringify(edits[at]));
  }
});
