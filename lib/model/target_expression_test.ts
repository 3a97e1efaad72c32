import { assertEquals, assertThrows } from "@std/assert";
import { UsageError } from "../base/errors.ts";
import { TARGET_MAX_BYTES } from "../base/limits.ts";
import { parseExpression, type TargetExpression } from "./target_expression.ts";

/** An expression with all its parentheses. */
function shown(expression: TargetExpression): string {
  switch (expression.type) {
    case "condition":
      return `${expression.name}${expression.operator}${expression.value}`;
    case "not":
      return `not ${shown(expression.of)}`;
    default:
      return `(${expression.of.map(shown).join(expression.type === "all" ? " & " : " | ")})`;
  }
}

Deno.test("targets: what belongs together, and where a value ends", () => {
  const cases: [string, string][] = [
    ["role=web", "role=web"],
    ["role=web, zone!=b,v=1=2", "(role=web & zone!=b & v=1=2)"],
    ["a=1 or b=2, c=3 or d=4 and e=5", "((a=1 | b=2) & (c=3 | (d=4 & e=5)))"],
    ["NOT (a=1 OR not b=2) And c=3", "(not (a=1 | not b=2) & c=3)"],
    ["rack=", "rack="],
    ["(rack=, a=1)", "(rack= & a=1)"],
    ["os=Red Hat (old), a=order", "(os=Red Hat (old) & a=order)"],
    ["a~^(x|y)$ or b=band", "(a~^(x|y)$ | b=band)"],
    [`a="x, y) or z" and 'my tag'='"'`, '(a=x, y) or z & my tag=")'],
    ["a=not (b)", "a=not (b)"],
    ["größe=süß, nothing=1", "(größe=süß & nothing=1)"],
    ["a !=  b", "a!=b"],
    ["a=>5,a>=5,a>5", "(a=>5 & a>=5 & a>5)"],
  ];
  for (const [text, expected] of cases) {
    assertEquals(shown(parseExpression(text)), expected, text);
  }
});

Deno.test("targets: an error says what was expected, and where", () => {
  const condition = "expected a condition such as role=web or memory>=4G";
  const operator = "expected =, !=, <, <=, >, >=, ~ or !~";
  const number = "expected a number, a version or a size, such as 8, 12.5 or 4G,";
  const cases: [string, string][] = [
    ["", `${condition} at the end of the target ""`],
    ["role", `${operator} at the end of the target "role"`],
    ["role=web,", `${condition} at the end`],
    ["role=web,,a=b", `${condition} at character 10 of the target "role=web,,a=b"`],
    ["=web", `${condition} at character 1`],
    ["role=web or", `${condition} at the end`],
    ["role=web or db", `${operator} at the end`],
    ["role=web && a=b", 'expected ",", and, or at character 10'],
    ["role=web)", 'expected ",", and, or at character 9'],
    ["(role=web", 'expected ")", ",", and, or at the end'],
    ["a='b' c=d", 'expected ",", and, or at character 7'],
    ["a='b", "an unterminated quote at character 3"],
    ["a=(b,c=d", 'a value whose "(" is not closed: put the value in quotes at character 3'],
    ["memory>=much", `${number} at character 9`],
    ["kernel>6.1.0-18", `${number} at character 8`],
    ["memory>", `${number} at the end`],
    ["not", `${operator} at the end`],
    ["a~b,".repeat(8) + "a~b", "the target has over 8 regular expressions"],
    ["a=b,".repeat(64) + "a=b", "the target has over 64 conditions"],
    ["(".repeat(17) + "a=b" + ")".repeat(17), "the target is nested over 16 levels deep"],
    ["not ".repeat(5_000) + "a=b", "the target is nested over 16 levels deep"],
    [`a=${"b".repeat(TARGET_MAX_BYTES)}`, "the target is 32770 bytes long; maximum 32768"],
  ];
  for (const [text, expected] of cases) {
    assertThrows(() => parseExpression(text), UsageError, expected);
  }
  parseExpression("(".repeat(15) + "a=b" + ")".repeat(15));
});
