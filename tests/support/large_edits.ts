/**
 * Large files with many items, for the tests and the benchmark of the cost of an edit.
 * @module
 */

const list = <T>(count: number, make: (at: number) => T) =>
  Array.from({ length: count }, (_, at) => make(at));
const repeat = (count: number, text: string) =>
  list(count, (at) => text.replaceAll("@", `${at}`)).join("");
const edit = (text: string, lines: unknown[], format?: string) => ({
  text,
  fields: { type: "file_lines", lines, ...format && { format } },
});
const hosts = (lines: number) => repeat(lines, "0.0.0.0 ads@.example.com\n");
const added = (items: number) => list(items, (at) => `10.0.0.1 host-${at}`);

/** Adds, replaces and removes in turn. The file has the keys `key0`, `key1` and so on. */
const mixed = (items: number, more = {}) =>
  list(items, (at) => ({
    ...[
      { line: `new${at} = 1` },
      { line: `key${at} = 2`, replaces: `^#?key${at} *=` },
      { absent: `^key${at} *=` },
    ][at % 3],
    ...more,
  }));

/** Each function returns a file of about so many lines, and a check of which so many items differ. */
export const LARGE_EDITS: Record<
  string,
  (lines: number, items: number) => { text: string; fields: object }
> = {
  "new lines, plain": (lines, items) => edit(hosts(lines), added(items), "plain"),
  "new lines, no format": (lines, items) => edit(hosts(lines), added(items)),
  "marked blocks": (lines, items) =>
    edit(hosts(lines), list(items, (at) => ({ marker: `# {mark} ${at}`, block: "a" }))),
  "one section, no format": (lines, items) =>
    edit(`[s]\n${repeat(lines, "key@ = 1\n")}`, mixed(items, { section: "s" })),
  "one section, ini": (lines, items) =>
    edit(`[s]\n${repeat(lines, "key@ = 1\n")}`, mixed(items, { section: "s" }), "ini"),
  "one key of many sections, ini": (lines, items) =>
    edit(
      repeat(lines / 3, "[s@]\nkey = 1\nother = 1\n"),
      list(items, (at) => ({ section: `s${at}`, line: "key = 2", replaces: "^key " })),
      "ini",
    ),
  "one backend, indented": (lines, items) =>
    edit(
      `backend a\n${repeat(lines, "  server old@\n")}`,
      list(items, (at) => ({ section: "backend a", line: `server new${at}` })),
      "indented",
    ),
  "many blocks, braces": (lines, items) =>
    edit(
      repeat(lines / 4, "server {\n  server_name s@;\n  root /a;\n}\n"),
      list(
        items,
        (at) => ({ section: `server[server_name s${at}]`, line: "root /b;", replaces: "root " }),
      ),
      "braces",
    ),
  "values of json": (lines, items) => ({
    text: `{\n${repeat(lines, '  "key@": 1,\n')}  "last": 1\n}\n`,
    fields: {
      type: "json",
      values: Object.fromEntries(list(items, (at) => [`${at % 2 ? "new" : "key"}${at}`, 2])),
    },
  }),
};
