/** Every field of a JSON record, a notification and the audit log is in `tests/data/visibility.txt`. */
import { assert } from "@std/assert";
import { jsonRecords } from "../../scripts/docs/json_records.ts";
import { declaredFields } from "../support/declared_fields.ts";

const ROOT = new URL("../../", import.meta.url);

/** The fields of a type, and of all the types of these folders that it names. */
function fieldsOfType(root: string, folders: readonly string[]): string[] {
  const source = folders.flatMap((folder) =>
    [...Deno.readDirSync(new URL(folder, ROOT))].filter(({ name }) => /(?<!_test)\.ts$/.test(name))
      .map(({ name }) => Deno.readTextFileSync(new URL(folder + name, ROOT)))
  ).join("\n").replace(/\/\*\*[^]*?\*\//g, "x");
  const bodies = new Map(
    source.matchAll(/^(?:export )?(?:interface|type) (\w+)([^]*?)\n\n/gm)
      .map(([, name, body]) => [name, body]),
  );
  assert(bodies.has(root), `${folders} have no type ${root}`);
  const [names, fields] = [new Set([root]), new Set<string>()];
  for (const name of names) {
    const body = bodies.get(name) ?? "";
    for (const [, field] of body.matchAll(/readonly (\w+)\??:/g)) fields.add(field);
    for (const [other] of body.matchAll(/\b[A-Z]\w+/g)) names.add(other);
  }
  return [...fields];
}

Deno.test("every published field is declared as open or as for admin only", () => {
  const actual = new Map([
    ...jsonRecords().map((
      { title, fields },
    ) => [title, fields.filter(({ from }) => !from).map(({ name }) => name)]),
    ["Notification", fieldsOfType("Notification", ["lib/monitoring/alerts/"])],
    ["AuditLog", fieldsOfType("AuditRecord", ["lib/operations/security/", "lib/checks/runner/"])],
  ]);
  const declared = declaredFields();
  const lines = [...actual].flatMap(([title, fields]) => {
    const known = declared.get(title) ?? new Map();
    if (fields.length === known.size && fields.every((field) => known.has(field))) return [];
    const isAdmin = (field: string) => title === "AuditLog" || known.get(field) === "admin";
    return `${title}: ${fields.map((field) => field + (isAdmin(field) ? "*" : "")).join(" ")}`;
  });
  const gone = [...declared.keys()].filter((title) => !actual.has(title));
  const advice = "in tests/data/visibility.txt, write these lines, with a * after each new field " +
    "that is for admin only:";
  assert(lines.length === 0, [advice, ...lines].join("\n"));
  assert(gone.length === 0, `in tests/data/visibility.txt, remove the lines of ${gone}`);
});
