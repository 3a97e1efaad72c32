/** What `docs/design/protocol.md` says in its own words is held against the codecs. */
import { assertEquals } from "@std/assert";
import { testId } from "../../tests/support/samples/batches.ts";
import { encodeBatchContent } from "../../lib/model/batch.ts";
import {
  encodeLinkHeader,
  LINK_KINDS,
  linkHeaderBytes,
} from "../../lib/gossip/transport/header.ts";
import { decode } from "../../lib/base/npm/msgpack_decode.ts";
import { interfacesIn, sourceOf } from "./references.ts";

const PAGE = sourceOf("docs/design/protocol.md");

Deno.test("the link header has the documented parts, and its kinds their numbers", () => {
  const [header = ""] = PAGE.split("\n## Link\n")[1]!.split("\n## ");
  const lengths = Array.from(header.matchAll(/^\| (\d+) /gm), ([, bytes]) => Number(bytes));
  assertEquals(lengths.reduce((sum, bytes) => sum + bytes, 0), linkHeaderBytes(""));
  const session = "00".repeat(8);
  const numbers = Object.keys(LINK_KINDS).map((kind) => {
    const sessions = { toSession: session, fromSession: session };
    return `${encodeLinkHeader({ kind, ...sessions, from: "a", sequence: 1 })[1]} \`${kind}\``;
  });
  assertEquals(/kind: (.+?) +\|/.exec(header)?.[1], numbers.join(", "));
});

Deno.test("the content of a batch has its fields in the documented order", () => {
  const content = {
    id: testId(1),
    originName: "a",
    issuedAtMs: 1,
    expiresAtMs: 2,
    target: {},
    held: true,
    body: new Uint8Array(1),
    hasDeadline: true,
  };
  const [context, id, ...others] = decode(encodeBatchContent(content)) as readonly unknown[];
  const declared = interfacesIn("lib/model/batch.ts").find(({ name }) => name === "BatchContent");
  const [first, ...names] = declared?.properties.map(({ name }) => name) ?? [];
  assertEquals([first, (id as Uint8Array).length], ["id", 16]);
  assertEquals(others, names.map((name) => content[name as keyof typeof content] ?? null));
  assertEquals(PAGE.includes(`\`${context}\``), true);
});
