/**
 * Finds the lists and maps that a template turns into text. Go writes them as `[a b]` and `map[a:b]`, which no
 * configuration format reads. `toString` asks for that notation, and is therefore not reported.
 * @module
 */
import { ENCODINGS } from "../../base/go_templates/functions/encodings.ts";
import { isList, isMap, textOf, UnknownValue, type Value } from "../../base/go_templates/values.ts";

/** A value that has other values in it. */
export type CollectionKind = "list" | "map";

/** What to write instead. */
export const COLLECTION_ADVICE = 'write toJson, join "," or range';

/** The functions that write each argument as text. */
const WRITES_ARGUMENTS = new Set(
  "json url envfile dotenv quote squote cat print println printf html js urlquery".split(" "),
);

/** The functions whose result is a list or a map, whatever their arguments are. */
const RESULTS: Readonly<Record<CollectionKind, ReadonlySet<string>>> = {
  list: new Set(
    ("list splitList regexSplit regexFindAll toStrings keys values pluck sortAlpha uniq compact " +
      "reverse rest initial append prepend concat without until untilStep").split(" "),
  ),
  map: new Set("dict split splitn pick omit merge mergeOverwrite".split(" ")),
};

/** A list or a map whose items a trial run does not know. */
export class UnknownCollection extends UnknownValue {
  readonly kind: CollectionKind;

  constructor(kind: CollectionKind, item: Value = new UnknownValue()) {
    super({ item });
    this.kind = kind;
  }
}

/** The result of a function that has got an unknown argument. */
export function describeUnknownResult(name: string): UnknownValue {
  const kind = (["list", "map"] as const).find((each) => RESULTS[each].has(name));
  return kind === undefined ? new UnknownValue() : new UnknownCollection(kind);
}

/** Undefined if the value is neither a list nor a map. */
export function findCollectionKind(value: Value): CollectionKind | undefined {
  if (value instanceof UnknownCollection) return value.kind;
  return isList(value) ? "list" : isMap(value) ? "map" : undefined;
}

/** The first list or map that a call writes in Go's notation. */
export function findWrittenCollection(
  name: string,
  values: readonly Value[],
): Value {
  const written = name === "join" ? listItems(values[1]) : WRITES_ARGUMENTS.has(name) ? values : [];
  return written.find(findCollectionKind);
}

/** Whether Go's notation of a value is also its JSON, as with `[]` and `[80]`. */
export function isWrittenAsJson(value: Value): boolean {
  return textOf(value) === ENCODINGS.toJson!("toJson", [value]);
}

/** What `join` writes: the items of a list, or any other value itself. */
function listItems(value: Value): readonly Value[] {
  if (isList(value)) return value;
  return value instanceof UnknownCollection && value.kind === "list" ? [value.item] : [value];
}
