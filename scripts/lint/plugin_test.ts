import { assertEquals } from "@std/assert";
import { plugin } from "./plugin.ts";

interface Case {
  readonly rule: string;
  /** Path of the source. Default `lib/a.ts`. */
  readonly path?: string;
  readonly source: string;
  readonly findings: number;
}

const CASES: readonly Case[] = [
  { rule: "private-fields", source: "class A { private a = 1; }", findings: 1 },
  { rule: "private-fields", source: "class A { private m() {} }", findings: 1 },
  { rule: "private-fields", source: "class A { constructor(private a: number) {} }", findings: 1 },
  { rule: "private-fields", source: "class A { #a = 1; readonly b = 2; m() {} }", findings: 0 },

  { rule: "positional-parameters", source: "function f(a, b, c, d, e) {}", findings: 1 },
  { rule: "positional-parameters", source: "const f = (a, b, c, d, e) => a;", findings: 1 },
  { rule: "positional-parameters", source: "class A { m(a, b, c, d, ...e) {} }", findings: 1 },
  { rule: "positional-parameters", source: "function f(a, b, c, ...d) {}", findings: 0 },
  { rule: "positional-parameters", source: "function f(this: A, a, b, c, d) {}", findings: 0 },
  { rule: "positional-parameters", source: "s.replace(r, (a, b, c, d, e) => a);", findings: 0 },

  { rule: "documented-exports", source: "export const a = 1;", findings: 1 },
  { rule: "documented-exports", source: "/** One. */\nexport const a = 1;", findings: 0 },
  { rule: "documented-exports", path: "tests/a.ts", source: "export const a = 1;", findings: 0 },
  { rule: "documented-exports", source: "export interface RunOptions {}", findings: 0 },
  { rule: "documented-exports", source: "export interface OptionsFile {}", findings: 1 },

  { rule: "no-default-export", source: "export default 1;", findings: 1 },
  { rule: "no-default-export", source: "export const a = 1;", findings: 0 },

  { rule: "no-mixed-logic", source: "a || b && c;", findings: 1 },
  { rule: "no-mixed-logic", source: "a && b || c;", findings: 1 },
  { rule: "no-mixed-logic", source: "a && b || c && d || e;", findings: 2 },
  { rule: "no-mixed-logic", source: "f((a) && b || c && (d));", findings: 2 },
  { rule: "no-mixed-logic", source: "if (a || b && c) f();", findings: 1 },
  { rule: "no-mixed-logic", source: "(a && b) || (c && d);", findings: 0 },
  { rule: "no-mixed-logic", source: "a && (b || c);", findings: 0 },
  { rule: "no-mixed-logic", source: "a || b || c;", findings: 0 },

  { rule: "no-effect-as-value", source: "const a = this.a = f();", findings: 1 },
  { rule: "no-effect-as-value", source: "function f() { return a ??= 1; }", findings: 1 },
  { rule: "no-effect-as-value", source: "while ((a = f())) g();", findings: 1 },
  { rule: "no-effect-as-value", source: "for (; a = f();) g();", findings: 1 },
  { rule: "no-effect-as-value", source: "f(() => a = 1);", findings: 1 },
  { rule: "no-effect-as-value", source: "const a = (f(), 1);", findings: 1 },
  { rule: "no-effect-as-value", source: "f(), g();", findings: 1 },
  {
    rule: "no-effect-as-value",
    source: "a = 1; a += 1; ({ a } = b); f(() => { a = 1; });",
    findings: 0,
  },
  {
    rule: "no-effect-as-value",
    source: "for (a = 0, b = 0; a < 1; a += 1, b += 1) f();",
    findings: 0,
  },
  { rule: "no-effect-as-value", source: "function f(a = 1, { b = 2 }) {}", findings: 0 },

  { rule: "no-module-state", source: "let a = 1;", findings: 1 },
  { rule: "no-module-state", source: "export let a = 1;", findings: 1 },
  { rule: "no-module-state", source: "const a = 1; function f() { let b = 1; }", findings: 0 },

  { rule: "no-platform", source: "Deno.exit(1);", findings: 1 },
  { rule: "no-platform", path: "lib/denominator/a.ts", source: "Deno.exit(1);", findings: 1 },
  { rule: "no-platform", path: "lib/base/deno/host/host.ts", source: "Deno.exit(1);", findings: 0 },
  { rule: "no-platform", path: "main.ts", source: "Deno.exit(1);", findings: 0 },
  { rule: "no-platform", path: "lib/cluster/swim/a_test.ts", source: "Deno.test(f);", findings: 0 },
  { rule: "no-platform", source: "host.exit(1);", findings: 0 },

  { rule: "error-wording", source: 'new UsageError("-bind: no port");', findings: 0 },
  { rule: "error-wording", source: "new UsageError(`${flag}: no port`);", findings: 0 },
  { rule: "error-wording", source: 'new WireError("malformed", "a part too many");', findings: 0 },
  { rule: "error-wording", source: 'new WireError("malformed", "TCP frame cut");', findings: 0 },
  { rule: "error-wording", source: 'new UsageError("no port: " +\n "give one");', findings: 0 },
  { rule: "error-wording", source: 'new UsageError("no port: " + reason);', findings: 0 },
  { rule: "error-wording", source: 'new UsageError("no port.");', findings: 1 },
  { rule: "error-wording", source: 'new UsageError("No port");', findings: 1 },
  { rule: "error-wording", source: 'new UsageError("error: no port");', findings: 1 },
  { rule: "error-wording", source: 'new UsageError("no\\nport");', findings: 1 },
  { rule: "error-wording", source: 'new UsageError("a " + b + "!");', findings: 1 },
  { rule: "error-wording", source: "new UsageError(`a ${b}.`);", findings: 1 },
  { rule: "error-wording", path: "lib/a_test.ts", source: 'new HostError("No.");', findings: 0 },
  { rule: "error-wording", source: "new Sentence(`A ${b}.`);", findings: 0 },
];

Deno.test("each rule has the expected number of findings in each case", () => {
  for (const { rule, path, source, findings } of CASES) {
    const found = Deno.lint.runPlugin(plugin, path ?? "lib/a.ts", source)
      .filter((diagnostic) => diagnostic.id === `gossipcheck/${rule}`);
    assertEquals(found.length, findings, `${rule}: ${source.slice(0, 80)}`);
  }
});

Deno.test("each rule has a case with findings", () => {
  const found = new Set(CASES.filter((one) => one.findings > 0).map((one) => one.rule));
  assertEquals([...found].sort(), Object.keys(plugin.rules).sort());
});
