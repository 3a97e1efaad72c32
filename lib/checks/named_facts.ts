/**
 * Finds the facts that a check or a target depends on.
 * @module
 */
import type { Check } from "../model/check.ts";
import { FACT_NAMES, type FactName, findFact } from "../model/facts.ts";
import { listTemplates } from "./templates/packed.ts";

/** A fact as a value, `facts.os`, or as the subject of a condition, `os!=debian`. */
const FACT_USE =
  /\bfacts\.(\w+)|(?:^|["(,]|\b(?:target|not|and|or) ) *(\w+)(?:\\?")? *(?:!?[=~]|[<>])/g;

/** The facts in the variables of a check, in its `only_if`, and in the templates of its files. */
export function listNamedFacts(check: Check): FactName[] {
  const { fields, action, onlyIf, templates } = check;
  const inner = onlyIf?.type === "check" ? onlyIf.check.fields : undefined;
  return findFacts(JSON.stringify([
    templates && [fields, action, inner],
    onlyIf?.type === "target" && onlyIf.target,
    listTemplates(check),
  ]));
}

function findFacts(text: string): FactName[] {
  const named = new Set(
    text.matchAll(FACT_USE).map(([, value, subject]) => value ?? findFact(subject!)),
  );
  return FACT_NAMES.filter((name) => named.has(name));
}
