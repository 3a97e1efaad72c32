/**
 * Random templates of Goss files, for comparison with Go: texts, actions and nested function calls
 * over the same variables.
 * @module
 */
import type { SeededRandom } from "../../sim/simulator/time.ts";

/** What the random templates read as `.Vars`. */
export const TEMPLATE_VARS = {
  name: "Web-1 é",
  empty: "",
  few: 4,
  ratio: 0.25,
  large: 1234567.5,
  on: true,
  none: null,
  users: ["bob", "ann", "Bob", ""],
  mixed: ["a", 2, null, [true]],
  packages: { vim: "9.1", curl: "8.5.0", nginx: "" },
  deep: { list: [1, 2], map: { k: "v" } },
};

type Kind = "text" | "count" | "float" | "boolean" | "list" | "map" | "any";

/** Expressions without a call, by what they give. */
const ATOMS: Readonly<Record<Exclude<Kind, "any">, readonly string[]>> = {
  text: [
    ".Vars.name",
    ".Vars.empty",
    '"a-b_c"',
    "`x\\d+`",
    '"é\\t\\"q\\""',
    ".Env.GOSSIPCHECK_OS",
    '"42"',
    '"0x1F"',
  ],
  count: ["0", "1", "2", "-1", "3", ".Vars.few", "017", "'a'"],
  float: [".Vars.ratio", ".Vars.large", "0.00001", "-123456.0"],
  boolean: ["true", "false", ".Vars.on"],
  list: [".Vars.users", ".Vars.mixed", ".Vars.deep.list"],
  map: [".Vars.packages", ".Vars.deep", "$.Vars"],
};

/** Arguments and result of the functions that both sides know. `...` repeats the one before it. */
const FUNCTIONS: readonly (readonly [name: string, takes: string, gives: Kind])[] = [
  ["and", "any any ...", "any"],
  ["or", "any any ...", "any"],
  ["not", "any", "boolean"],
  ["eq", "text text ...", "boolean"],
  ["eq", "boolean boolean", "boolean"],
  ["ne", "count count", "boolean"],
  ["lt", "text text", "boolean"],
  ["le", "count count", "boolean"],
  ["gt", "count count", "boolean"],
  ["ge", "count count", "boolean"],
  ["index", "list count", "any"],
  ["index", "map text", "any"],
  ["index", "text count", "any"],
  ["len", "any", "count"],
  ["print", "any any ...", "text"],
  ["println", "any ...", "text"],
  ["mkSlice", "any any ...", "list"],
  ["toLower", "text", "text"],
  ["toUpper", "text", "text"],
  ["getEnv", "text text", "text"],
  ["regexMatch", "text text", "boolean"],
  ["findStringSubmatch", "text text", "map"],
  ["upper", "text", "text"],
  ["lower", "text", "text"],
  ["trim", "text", "text"],
  ["trimAll", "text text", "text"],
  ["trimPrefix", "text text", "text"],
  ["trimSuffix", "text text", "text"],
  ["repeat", "count text", "text"],
  ["replace", "text text text", "text"],
  ["contains", "text text", "boolean"],
  ["hasPrefix", "text text", "boolean"],
  ["hasSuffix", "text text", "boolean"],
  ["quote", "any any ...", "text"],
  ["squote", "any any ...", "text"],
  ["cat", "any any ...", "text"],
  ["indent", "count text", "text"],
  ["nindent", "count text", "text"],
  ["toString", "any", "text"],
  ["toJson", "any", "text"],
  ["fromJson", "text", "any"],
  ["splitList", "text text", "list"],
  ["split", "text text", "any"],
  ["join", "text any", "text"],
  ["default", "any any", "any"],
  ["empty", "any", "boolean"],
  ["coalesce", "any any ...", "any"],
  ["ternary", "any any boolean", "any"],
  ["int", "any", "any"],
  ["atoi", "text", "any"],
  ["add1", "any", "any"],
  ["add", "any any ...", "any"],
  ["sub", "any any", "any"],
  ["mul", "any any ...", "any"],
  ["div", "any any", "any"],
  ["mod", "any any", "any"],
  ["max", "any any ...", "any"],
  ["min", "any any ...", "any"],
  ["list", "any any ...", "list"],
  ["until", "count", "list"],
  ["untilStep", "count count count", "list"],
  ["first", "list", "any"],
  ["last", "list", "any"],
  ["rest", "list", "list"],
  ["initial", "list", "list"],
  ["append", "list any", "list"],
  ["prepend", "list any", "list"],
  ["concat", "list list ...", "list"],
  ["reverse", "list", "list"],
  ["compact", "list", "list"],
  ["sortAlpha", "list", "list"],
  ["uniq", "list", "list"],
  ["without", "list text", "list"],
  ["has", "text list", "boolean"],
  ["dict", "text any text any", "map"],
  ["get", "map text", "any"],
  ["hasKey", "map text", "boolean"],
];

/** Formats of `printf`, and what they show. */
const FORMATS: readonly (readonly [format: string, shows: Kind])[] = [
  ["%v|", "any"],
  ["%6v|", "any"],
  ["%-6v|", "count"],
  ["%s", "text"],
  ["%-9s|", "text"],
  ["%.1s", "text"],
  ["%q", "text"],
  ["%x", "text"],
  ["%d%%", "count"],
  ["%05d", "count"],
  ["%+d", "count"],
  ["%X", "count"],
  ["%t", "boolean"],
];
const KINDS = ["text", "count", "float", "boolean", "list", "map"] as const;

/** Makes a random template; `depth` bounds how deep its actions are nested. */
export function randomTemplate(random: SeededRandom, depth = 2): string {
  const length = 1 + random.below(3);
  return Array.from({ length }, () => randomPart(random, depth)).join("");
}

function randomPart(random: SeededRandom, depth: number): string {
  const show = (kind: Kind) =>
    `{{${random.pick([" ", "- "])}${expression(random, kind)}${random.pick([" ", " -"])}}}`;
  if (depth === 0 || random.chance(0.5)) {
    return random.pick(["a\n  b ", " ", "x: ", "- é"]) + show("any");
  }
  const inner = () => randomTemplate(random, depth - 1);
  return random.pick([
    () => `{{if ${expression(random, "any")}}}${inner()}{{else}}${inner()}{{end}}`,
    () =>
      `{{if ${expression(random, "boolean")}}}a{{else if ${expression(random, "any")}}}b{{end}}`,
    () => `{{with ${expression(random, "any")}}}<{{.}}>${inner()}{{else}}none{{end}}`,
    () => `{{range ${expression(random, "list")}}}[{{.}}]{{else}}none{{end}}`,
    () =>
      `{{range $k, $v := ${
        expression(random, random.pick(["map", "list"]))
      }}}{{$k}}={{$v}};{{end}}`,
    () => `{{$x := ${expression(random, "any")}}}{{if true}}{{$x = 5}}{{end}}{{$x}}`,
    () => {
      const [format, shows] = random.pick(FORMATS);
      return `{{printf "${format}" ${nested(random, { kind: shows, depth: 0 })}}}`;
    },
    () => `{{printf "%.${random.below(4)}f" ${random.below(1000) / 8}}}`,
  ])();
}

function expression(random: SeededRandom, kind: Kind): string {
  return nested(random, { kind, depth: 2 });
}

function nested(
  random: SeededRandom,
  { kind, depth }: { readonly kind: Kind; readonly depth: number },
): string {
  // Now and then something that the function does not take.
  const isWrong = depth > 0 && random.chance(0.02);
  const wanted = kind === "any" || isWrong ? random.pick(KINDS) : kind;
  const functions = FUNCTIONS.filter(([, , gives]) => gives === wanted || gives === kind);
  if (depth === 0 || random.chance(0.4)) return random.pick(ATOMS[wanted]);
  const [name, takes] = random.pick(functions);
  const kinds = takes.split(" ").filter((each) => each !== "...") as Kind[];
  if (takes.endsWith("...") && random.chance(0.3)) kinds.push(kinds.at(-1)!);
  const given = kinds.map((each) => nested(random, { kind: each, depth: depth - 1 }));
  // `and` and `or` do not always look at all arguments.
  if (name.length > 3 && random.chance(0.3)) {
    return `(${given.pop()} | ${[name, ...given].join(" ")})`;
  }
  return `(${[name, ...given].join(" ")})`;
}
