import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { utf8Length } from "../../../base/utf8.ts";
import {
  composeNotification,
  escapeForChat,
  listForms,
  makeSubjectLine,
  withThreads,
} from "./notification.ts";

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
    failure("web", "site", {
      count: 2,
      reasons: ["n1", "n2"].map((node) => ({ reason: node, count: 1, nodes: [node] })),
    }),
  ];
  const forms = listForms(composeNotification(alerts, 1, ENVELOPE));
  assertEquals(forms.map(({ alerts, omitted, shortened }) => [alerts.length, omitted, shortened]), [
    [402, undefined, undefined],
    [402, undefined, true],
    [10, 392, true],
  ]);
  for (const [index, { text }] of forms.entries()) {
    assert(utf8Length(escapeForChat(text)) <= [4_000, 2_000, 500][index]);
    assertMatch(text, /^\[CRITICAL] audit\/rule_0 fails on n1: .* \(cluster prod\)\n/);
    assertMatch(
      text,
      /\n {2}and 399 more checks of audit on n1; "gcheck status audit" lists them\n/,
    );
    assertMatch(
      text,
      /\n\[CRITICAL] web\/site fails on (n1, n2|2 members): .*\n\[RESOLVED] a\/gone .*$/,
    );
  }
  assert(!JSON.stringify(forms[2]).includes("é"));
  assertEquals(
    makeSubjectLine(forms[2]),
    "[CRITICAL] 10 checks fail on at least 2 members, and 392 more (cluster prod)",
  );
});

Deno.test("a subject names a few members, and a recovery says where and after how long", () => {
  const started_at = new Date(0).toISOString();
  const over = { state: "resolved", reasons: [], nodes: ["n1"], started_at };
  const many = { count: 9, reasons: [{ reason: "no", count: 9, nodes: ["n[1-9]"] }] };
  const cases = [
    [many, "[CRITICAL] a/b fails on 9 members"],
    [over, "[RESOLVED] a/b no longer fails on n1, 12m after it began"],
    [
      { ...over, nodes: undefined, count: 9 },
      "[RESOLVED] a/b no longer fails on 9 members, 12m after it began",
    ],
    [
      { ...over, kind: "member_failed", schedule: undefined, check: undefined },
      "[RESOLVED] n1 answers again after 12m",
    ],
    [{ ...over, kind: "member_left" }, "[RESOLVED] n1 runs again after 12m"],
    [
      { ...over, kind: "member_drained", nodes: ["n1", "n2"], count: 2 },
      "[RESOLVED] n1, n2 are in service again after 12m",
    ],
    [
      { ...over, kind: "brake" },
      "[RESOLVED] a/b no longer waits for a repair on n1, 12m after it began",
    ],
    [
      { ...over, kind: "brake", check: undefined },
      "[RESOLVED] a may run repairs again, 12m after it began",
    ],
  ];
  for (const [fields, subject] of cases) {
    const sent = composeNotification([failure("a", "b", fields)], 1, {
      ...ENVELOPE,
      wallMs: 725_000,
    });
    assertEquals(makeSubjectLine(sent), `${subject} (cluster prod)`);
    assert(sent.text.startsWith(subject), sent.text);
  }
});

Deno.test("a subject sums up as the status does, and a line has its members and its cause first", () => {
  const absent = (kind, node, reason) => failure(undefined, undefined, { kind, node, reason });
  const audit = Array.from(
    { length: 300 },
    (_, index) => failure("audit", `rule_${index}`, { severity: "warning" }),
  );
  const lag = failure("db", "lag", { reason: '"lag.sh": status is 1 (340 s behind), expected 0' });
  const on = (check, nodes, count) =>
    failure("db", check, { count, reasons: [{ reason: "no", count, nodes: [nodes] }] });
  const down = absent("member_failed", "n2", "failed");
  const cases = [
    [[lag], "db/lag fails on n1", 'db/lag fails on n1: 340 s behind (exit 1 of "lag.sh")'],
    [[down], "n2 has failed", "n2 has failed"],
    [
      [absent("member_drained", "n3", "why")],
      "n3 stays drained",
      'n3 stays drained: why; "gcheck maintenance end -nodes n3" ends the drain',
    ],
    [[...audit, lag, down], "db/lag fails on n1; n2 has failed; 300 warnings"],
    [[on("a", "n[1-9]", 9), on("b", "n[1-9]", 9)], "2 checks fail on 9 members"],
    [[on("a", "n[1-9]", 9), on("b", "m[1-9]", 9)], "2 checks fail on at least 9 members"],
    [[lag, down, { ...lag, kind: "repair" }], "db/lag fails on n1; n2 has failed, and 1 more"],
  ];
  for (const [alerts, subject, line] of cases) {
    const sent = composeNotification(alerts, 1, ENVELOPE);
    assertEquals(makeSubjectLine(sent), `[CRITICAL] ${subject} (cluster prod)`);
    if (line) assertEquals(sent.text, `[CRITICAL] ${line} (cluster prod)`);
  }
  const subject = makeSubjectLine(composeNotification(audit, 1, ENVELOPE));
  assertEquals(subject, "[WARNING] 300 warnings on n1 (cluster prod)");
});

Deno.test("a flapping alert says when its recovery is sent", () => {
  const { text } = composeNotification([failure("a", "b", { state: "flapping" })], 1, ENVELOPE);
  assertMatch(
    text,
    /is flapping on n1: .*; its recovery is sent after 10 minutes without a failure/,
  );
});

Deno.test("alerts beyond the lines of a text are counted", () => {
  const alerts = Array.from({ length: 35 }, (_, index) => failure(`s${index}`, "up"));
  assertMatch(composeNotification(alerts, 1, ENVELOPE).text, /\nand 5 more; /);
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

Deno.test("no recovery or warning heads a notification with a critical reminder", () => {
  const reminder = failure("db", "lag", { state: "reminder" });
  for (const fields of [{ state: "resolved", reasons: [] }, { severity: "warning" }]) {
    const notification = composeNotification([failure("a", "b", fields), reminder], 1, ENVELOPE);
    assertMatch(makeSubjectLine(notification), /^\[CRITICAL, REMINDER] db\/lag .*, and 1 more/);
    assertMatch(notification.text, /^\[CRITICAL, REMINDER]/);
  }
});

Deno.test("a mail replies to the first mail of each of its alerts, the most urgent first", () => {
  const alerts = [
    failure("a", "ended", { state: "resolved", reasons: [] }),
    failure("a", "new"),
    failure("a", "old", { state: "reminder" }),
    failure("a", "older", { state: "reminder" }),
  ];
  const notification = composeNotification(alerts, 1, ENVELOPE);
  const mail = withThreads(notification, ["1", undefined, "2", "2"]);
  for (const form of listForms(mail)) assertEquals(form.threads, ["2", "1"]);
});
