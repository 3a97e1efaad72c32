import { assertEquals } from "@std/assert";
import { batchRecord } from "./json_records.ts";

Deno.test("target.tags lists the conditions whenever they are only = and != joined by and", () => {
  const cases: [string | undefined, string[] | undefined][] = [
    [undefined, []],
    ["role=web", ["role=web"]],
    ["role = web, zone != b", ["role=web", "zone!=b"]],
    ["(role=web and zone='a b'), rack=", ["role=web", "zone=a b", "rack="]],
    ["role=web or role=db", undefined],
    ["role=web, not zone=a", undefined],
    ["role=web, memory>=4G", undefined],
    ["role~web", undefined],
    ["'a=b'=c", undefined],
  ];
  for (const [where, tags] of cases) {
    const { target } = batchRecord({
      batchId: "01JGFJJZ00ABCDEFGHJKMNPQRS",
      issuedAtMs: 0,
      origin: "a",
      summary: { type: "unreadable" },
      target: where === undefined ? {} : { where },
      cancelled: false,
    });
    assertEquals(target, { where: where ?? "", tags, nodes: [] });
  }
});
