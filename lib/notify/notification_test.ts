import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { utf8Length } from "../base/utf8.ts";
import { composeNotification, escapeForChat, listForms, makeSubjectLine } from "./notification.ts";

const ENVELOPE = {
  cluster: { id: "0123456789abcdef", name: "prod" },
  receiver: { name: "ops", kind: "webhook" },
  sender: "n0",
  wallMs: 0,
};

function failure(schedule, check, { reason = "it is missing", node = "n1", ...fields } = {}) {
  const reasons = [{ reason, count: 1, nodes: [node] }];
  const state = { state: "firing", severity: "critical", count: 1 };
  return { kind: "check", schedule, check, ...state, reasons, ...fields };
}

Deno.test("an id depends on the cluster and on all that is told, but not on the sender", () => {
  const idOf = (news, changes = {}, serial = 1) =>
    composeNotification([news], serial, { ...ENVELOPE, ...changes }).id;
  const news = failure("base", "motd");
  assertEquals(idOf(news, { sender: "n1", wallMs: 9 }), idOf(news));
  const others = [
    idOf(news, { cluster: { id: "f".repeat(16), name: "prod" } }),
    idOf(news, {}, 2),
    idOf(failure("base", "motd", { node: "n2" })),
    idOf(failure("base", "motd", { severity: "warning" })),
  ];
  for (const other of others) assertNotEquals(other, idOf(news));
});

Deno.test("each form fits its limit, and an audit does not crowd out another schedule", () => {
  const reason = "<é&@>".repeat(50);
  const alerts = [
    failure("a", "gone", { state: "resolved", reasons: [] }),
    ...Array.from({ length: 400 }, (_, index) => failure("audit", `rule_${index}`, { reason })),
    failure("web", "site"),
  ];
  const forms = listForms(composeNotification(alerts, 1, ENVELOPE));
  assertEquals(forms.map(({ alerts, omitted, shortened }) => [alerts.length, omitted, shortened]), [
    [402, undefined, undefined],
    [402, undefined, true],
    [10, 392, true],
  ]);
  for (const [index, { text }] of forms.entries()) {
    assert(utf8Length(escapeForChat(text)) <= [4_000, 2_000, 500][index]);
    assertMatch(text, /^\[CRITICAL] audit\/rule_0 fails on 1 member: n1: .* \(cluster prod\)\n/);
    assertMatch(text, /\n\[CRITICAL] web\/site fails on 1 member: n1: .*\nand \d+ more; /);
  }
  assert(!JSON.stringify(forms[2]).includes("é"));
  assertEquals(
    makeSubjectLine(forms[2]),
    "[CRITICAL] audit/rule_0 fails on 1 member, and 401 more (cluster prod)",
  );
});

Deno.test("a single line that is too long is cut", () => {
  const { text } = composeNotification(
    [failure("a", "b", { title: "&".repeat(5_000) })],
    1,
    ENVELOPE,
  );
  assert(escapeForChat(text).length <= 4_000);
});

Deno.test("a text mentions nobody, and keeps addresses and units", () => {
  assertEquals(
    escapeForChat("@channel x@everyone (@ann) <!here> ops@example.com getty@tty1")
      .replaceAll("\u200b", "|"),
    "@|channel x@|everyone (@|ann) &lt;!here&gt; ops@example.com getty@tty1",
  );
});
