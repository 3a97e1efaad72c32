/** The fields of a notification in the manual, beside the table of those that a template gets. */
import { assert, assertEquals } from "@std/assert";
import { OPTIONAL_FIELDS, renderBody } from "../../lib/monitoring/alerts/receivers/body.ts";
import { composeNotification } from "../../lib/monitoring/alerts/text/notification.ts";

Deno.test("a template reads each documented field, also of an alert that lacks it", () => {
  const manual = Deno.readTextFileSync(
    new URL("../../docs/reference/receivers.md", import.meta.url),
  );
  const example = JSON.parse(
    manual.split("## The JSON of a notification")[1].split(/```(?:json)?/)[1],
  );
  const optional = Object.values(OPTIONAL_FIELDS).flatMap(Object.keys);
  assertEquals(optional.filter((name) => !new RegExp(`[\`"]${name}[\`"]`).test(manual)), []);
  const bare = composeNotification(
    [{ kind: "member_failed", state: "resolved", severity: "critical", count: 9, reasons: [] }],
    0,
    { cluster: { id: "0", name: "c" }, receiver: { name: "ops" }, sender: "n0", wallMs: 0 },
  );
  const paths = [
    ...Object.keys({ ...example, ...OPTIONAL_FIELDS.notification }).map((name) => `.${name}`),
    ...Object.keys({ ...example.alerts[0], ...OPTIONAL_FIELDS.alert })
      .map((name) => `(first .alerts).${name}`),
  ];
  for (const path of paths) assert(renderBody({ body: `{{ ${path} | toJson }}` }, bare), path);
});
