/** A value of a template stays one value in a command: random values and places, read by real shells. */
import { assert, assertEquals } from "@std/assert";
import { COMMAND } from "../../lib/checks/fields/kinds.ts";
import { fillIn, type Names } from "../../lib/checks/variables/fill.ts";
import { exists } from "../../lib/base/deno/storage/exists.ts";
import { UsageError } from "../../lib/base/errors.ts";
import { seeds } from "../support/seeds.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { SeededRandom } from "../sim/simulator/time.ts";

const SHELLS = [["/usr/bin/dash"], ["/usr/bin/bash"], ["/usr/bin/bash", "--posix"]] as const;

/** Commands with `@` for each value, and what they print. The variable `f` is `F`. */
const PLACES: readonly (readonly [string, string])[] = [
  ["printf '[%s]' @", "[@]"],
  ["printf '[%s]' @@ x@y", "[@@][x@y]"],
  [`printf '[%s]' "@" '@' "a'@" 'a"@'`, `[@][@][a'@][a"@]`],
  [`printf '[%s]' $f@ "$f@" "$f@x" '$f@' \\$f@ "\${f}@"`, "[F@][F@][F@x][$f@][$f@][F@]"],
  [`printf '[%s]' "$f@@" $1@`, "[F@@][@]"],
  ["printf '[%s]' @>out; cat out", "[@]"],
  ["printf '[%s]' 1@</dev/null", "[1@]"],
  ["printf '[%s]' @1>out; cat out", "[@1]"],
  ["printf '[%s]' @@>out; cat out", "[@@]"],
  ["printf '[%s]' {@} x{@}y", "[{@}][x{@}y]"],
  ["v=@; printf '[%s]' \"$v\"", "[@]"],
  ["for v in @; do printf '[%s]' \"$v\"; done", "[@]"],
  ["case x@ in x@) printf '[%s]' @;; esac", "[@]"],
  [`printf '[%s]' "$(printf %s. @ "@" '@')"`, "[@.@.@.]"],
  ["printf '[%s]' \"`printf %s. @`\"", "[@.]"],
  ["printf '[%s]' \"${u:-@}\"", "[@]"],
  ["printf a # @\nprintf b", "ab"],
  ["cat <<EOF\n@\nEOF", "@\n"],
  ["cat <<EOF\n'@' \"@\" $f@ \\$f@\nE@\nEOF\nprintf %s @", "'@' \"@\" F@ $f@\nE@\n@"],
  ["cat <<'EOF' | cat\n$f@ \\@ `\n@F\nEOF\nprintf %s \"@\"", "$f@ \\@ `\n@F\n@"],
  ["cat <<-EOF\n\t@\n\tEOF\nprintf %s '@'", "@\n@"],
  ["cat <<A; cat <<\\EOF; printf %s @ # it's\n@\nA\n@\nEOF", "@\n@\n@"],
  ["cat <<EOF\n$(printf %s. @) @\nEOF", "@. @\n"],
];

/** Commands that print nothing, and that the reader must get through. */
const BEFORE = [
  ":",
  ': `echo \\`echo a\\`` "`echo b`"',
  ": $((1 + (2 * 3) )) $(( $(echo 1) << 2 ))",
  ': ${u:-a b} "${#f}" $# $$',
  "# don't \"",
  ": <<END\ndon't $(echo \"'\")\nEND",
  ": <<'END'\n\" $( `\nEND",
  "(: '\"' \"'\" \\')",
  ": a#b",
  ": \\\n a",
];

const FRAGMENTS = [
  ..."ab_F012 \t\n'\"`\\$#;&|<>(){}[]*?~!=,-/%ü",
  ...["EOF", "EO", "OF", "A", "..", "$f", "$(echo no)", "\nEOF\n", "\\\n", "esac", "{{vars.x}}"],
];

/** Fills in a command as the client does, or as the client and then a node do. */
function fill(command: string, values: readonly string[], random: SeededRandom): string {
  let index = 0;
  const template = command.replaceAll(
    "@",
    () => `{{${random.below(3) ? "vars" : "tags"}.${index++}}}`,
  );
  const known: Names = (name) => ({ type: "value", value: values[Number(name.slice(5))]! });
  const names: Names = (name) => name.startsWith("tags") ? { type: "later" } : known(name);
  const { value, later } = fillIn(template, { names, kind: COMMAND });
  return String(later === undefined ? value : fillIn(value, { names: known, kind: COMMAND }).value);
}

function casesOf(seed: number): { script: string; expected: string }[] {
  const random = new SeededRandom(seed);
  const pick = <T>(list: readonly T[]) => list[random.below(list.length)]!;
  return PLACES.flatMap(([command, printed]) => {
    const value = Array.from({ length: random.below(4) }, () => pick(FRAGMENTS)).join("");
    try {
      const script = fill(`${pick(BEFORE)}\n${command}`, Array(9).fill(value), random);
      return [{ script, expected: printed.replaceAll("@", () => value) }];
    } catch (error) {
      if (error instanceof UsageError) return [];
      throw error;
    }
  });
}

for (const [shell, ...flags] of SHELLS) {
  Deno.test({
    name: `${[shell, ...flags].join(" ")} reads each value as the text that it is`,
    ignore: !exists(shell),
    fn: () =>
      inTemporaryFolder((cwd) => {
        // A syntax error in one case must not hide the others.
        const each = 'f=F; for case in "$@"; do (set --; eval "$case") 2>&1; printf "\\0"; done';
        for (const seed of seeds(20)) {
          const cases = casesOf(seed);
          assert(cases.length > PLACES.length / 2, `too many were refused with seed ${seed}`);
          const args = [...flags, "-c", each, "sh", ...cases.map(({ script }) => script)];
          const { stdout } = new Deno.Command(shell, { args, cwd, stdin: "null" }).outputSync();
          const printed = new TextDecoder().decode(stdout).split("\0");
          for (const [index, { script, expected }] of cases.entries()) {
            assertEquals(printed[index], expected, script);
          }
        }
      }),
  });
}
