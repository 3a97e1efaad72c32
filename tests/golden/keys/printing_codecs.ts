/** The real codecs, which also print their keys when they are built. @module */
import * as real from "../../../lib/base/msgpack_codec.ts";

export * from "../../../lib/base/msgpack_codec.ts";

function print(kind: string, keys: readonly string[]): void {
  Deno.stdout.writeSync(new TextEncoder().encode(`${[`${kind}:`, ...keys].join(" ")}\n`));
}

function listKeys(fields: object): string[] {
  return Object.entries(fields).map(([name, codec]) => codec.mapKey ?? name);
}

function printVariants(kind: string, variants: object): void {
  for (const [tag, fields] of Object.entries(variants)) {
    print(`${kind}=${tag}`, listKeys(fields));
  }
}

/** Prints the keys in their order, on which hashes and signatures depend. */
export const record: typeof real.record = (fields) => {
  print("record", listKeys(fields));
  return real.record(fields);
};

/** Prints the names of the items. Only their order is encoded. */
export const row: typeof real.row = (fields) => {
  print("row", Object.keys(fields));
  return real.row(fields);
};

/** Prints a line for each variant. */
export const tagged: typeof real.tagged = (key, variants) => {
  printVariants(`record ${key}`, variants);
  return real.tagged(key, variants);
};

/** Prints a line for each variant. */
export const taggedRow: typeof real.taggedRow = (key, variants) => {
  printVariants(`row ${key}`, variants);
  return real.taggedRow(key, variants);
};

/** Prints the choices. */
export const oneOf: typeof real.oneOf = (choices) => {
  print("one of", choices);
  return real.oneOf(choices);
};
