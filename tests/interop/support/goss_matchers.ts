/**
 * Random values and matchers of Goss, of which about half match.
 * @module
 */
import type { FieldValue } from "../../../lib/model/check.ts";
import type { SeededRandom } from "../../sim/simulator/time.ts";

type Fields = Readonly<Record<string, FieldValue>>;

const WORDS = ["nginx", "ng", "1.24.0", "8080", "Ünicode", "a b", "", "x\ny", "-3", "0.5", "true"];
const NUMBERS = [0, 1, 2, 3, 5, 80, 8080, -3, 0.5];
const EXPRESSIONS = ["^n", "x$", "[0-9]+", "(?i)NGINX", "\\s", "^$", "."];
const CONSTRAINTS = [">=1.0.0", "<1.24.0", "1.x", ">1.0.0 <2.0.0 || 8.0.0", "!=1.24.0"];

/** A random value that a resource could have. */
export function randomValue(random: SeededRandom, depth = 1): FieldValue {
  const kind = random.below(depth === 0 ? 5 : 9);
  if (kind < 3) return random.pick(WORDS);
  if (kind === 3) return random.pick(NUMBERS);
  if (kind === 4) return random.chance(0.5);
  const length = random.below(4);
  if (kind < 7) return Array.from({ length }, () => random.pick(WORDS));
  if (kind === 7) return Array.from({ length }, () => randomValue(random, 0));
  const entries = Array.from(
    { length },
    () => [random.pick(["a", "b", "c"]), randomValue(random, 0)],
  );
  return Object.fromEntries(entries);
}

/** A random matcher for a value; it may be one that Goss refuses. */
export function randomMatcher(random: SeededRandom, value: FieldValue): FieldValue {
  return matcherFor(random, { value, depth: 2 });
}

/** What a matcher is for, and how deep others may be nested in it. */
interface Subject {
  readonly value: FieldValue;
  readonly depth: number;
}

function matcherFor(random: SeededRandom, { value, depth }: Subject): FieldValue {
  const near = random.chance(0.6) ? value : randomValue(random, Array.isArray(value) ? 1 : 0);
  if (depth > 0 && random.chance(0.25)) return combined(random, { value, depth: depth - 1 });
  if (random.chance(0.25)) return itself(near);
  return named(random, { value, near, depth: depth - 1 });
}

/** The matcher of a value itself. */
function itself(value: FieldValue): FieldValue {
  if (Array.isArray(value)) return value.map(itself);
  return typeof value === "object" ? { equal: value } : value;
}

function combined(random: SeededRandom, { value, depth }: Subject): Fields {
  const inner = () => matcherFor(random, { value, depth });
  return random.pick<() => Fields>([
    // The real Goss crashes if a negated and or or fails.
    () => ({ not: matcherFor(random, { value, depth: 0 }) }),
    () => ({ and: [inner(), inner()] }),
    () => ({ or: [inner(), inner()] }),
  ])();
}

function named(
  random: SeededRandom,
  { value, near, depth }: Subject & { readonly near: FieldValue },
): Fields {
  const text = typeof near === "string" ? near : String(random.pick(WORDS));
  const items = Array.isArray(value) ? value : typeof value === "string" ? value.split("\n") : [];
  const item = () =>
    items.length > 0 && random.chance(0.7) ? random.pick(items) : random.pick(WORDS);
  const element = () =>
    depth > 0 ? matcherFor(random, { value: item(), depth: depth - 1 }) : itself(item());
  const elements = () => random.chance(0.5) ? items.map(itself) : [element(), element()];
  const general: readonly (() => Fields)[] = [
    () => ({ equal: near }),
    () => ({ "have-len": random.chance(0.5) ? items.length : random.below(6) }),
    () => ({ "have-key": random.pick(["a", "b"]) }),
    () => ({ gjson: { [random.pick(["a", "b"])]: random.pick(WORDS) } }),
  ];
  // The text of an object is JSON here, and Go's own notation there.
  if (typeof value === "object" && !Array.isArray(value)) return random.pick(general)();
  return random.pick([
    ...general,
    () => ({ "have-prefix": text.slice(0, 2) }),
    () => ({ "have-suffix": text.slice(-2) }),
    () => ({ "contain-substring": text.slice(1, 3) }),
    () => ({ "match-regexp": random.pick(EXPRESSIONS) }),
    () => ({ "have-patterns": [text, `/${random.pick(EXPRESSIONS)}/`, `!${random.pick(WORDS)}`] }),
    () => ({ "contain-element": element() }),
    () => ({ "contain-elements": elements() }),
    // Goss reads a text as lines for the two above alone.
    () => ({ [Array.isArray(value) ? "consist-of" : "contain-elements"]: elements() }),
    () => ({ [random.pick(["gt", "ge", "lt", "le"])]: random.pick(NUMBERS) }),
    () => ({ "semver-constraint": random.pick(CONSTRAINTS) }),
  ])();
}
