import { assert, assertEquals, assertThrows } from "@std/assert";
import { UsageError } from "../base/errors.ts";
import { formatJoinToken, parseJoinToken } from "./join_token.ts";

const TOKEN = { peers: ["192.0.2.1:3505", "[::1]:7"], label: "prö", keys: [new Uint8Array(32)] };

Deno.test("a join token is found among the lines of a login", () => {
  assertEquals(parseJoinToken(`Welcome\r\n${formatJoinToken(TOKEN)}\r\n`), TOKEN);
});

Deno.test("a join token carries the id and the name of its cluster, if that has them", () => {
  const token = { ...TOKEN, id: "0123456789abcdef", name: "production" };
  assertEquals(parseJoinToken(formatJoinToken(token)), token);
  const withoutId = { peers: ["192.0.2.1:3505"], label: "", keys: [btoa("k".repeat(32))] };
  assertEquals(
    "id" in parseJoinToken(`gossipcheck-join-1.${btoa(JSON.stringify(withoutId))}`),
    false,
  );
});

Deno.test("a join token that is cut or incomplete is refused, and not repeated", () => {
  const line = formatJoinToken(TOKEN);
  const cut = Array.from(line, (_, length) => line.slice(0, length));
  const changes = [{ peers: [] }, { peers: ["no-port"] }, { keys: [] }, { id: "a\nb: c" }];
  for (const text of [...cut, ...changes.map((each) => formatJoinToken({ ...TOKEN, ...each }))]) {
    const { message } = assertThrows(() => parseJoinToken(text), UsageError);
    assert(!message.includes("AAAA") && !message.includes("eyJ"));
  }
});
