import { assertEquals, assertNotMatch } from "@std/assert";
import { decodeMessage, encodeMessage } from "../base/msgpack_codec.ts";
import { OUTCOME } from "./check_codec.ts";
import { editReason, embedReason, readPublicReason } from "./private_span.ts";

const quoting = (after: string) => (
  { status: "fail", reason: `${after}"1234", expected "x"`, privateSpan: { after, length: 6 } }
);
const FOUND = quoting("/é holds ");
const HIDDEN = '/é holds (hidden), expected "x"';
const send = (outcome) =>
  decodeMessage(encodeMessage(OUTCOME, outcome), { codec: OUTCOME, what: "it" });

Deno.test("a private span stays hidden after any prefix and any cut", () => {
  assertEquals([send(FOUND), readPublicReason(FOUND)], [FOUND, HIDDEN]);
  for (const prefix of ["", "still: ", "/é holds junk, says its owner: "]) {
    const whole = prefix + FOUND.reason;
    for (let length = 0; length <= whole.length; length++) {
      const cut = { ...FOUND, reason: whole.slice(0, length) };
      assertNotMatch(readPublicReason(cut) + readPublicReason(send(cut)), /\d/);
    }
  }
  assertEquals(readPublicReason({ ...FOUND, reason: "still: /é ho" }), "still: /é ho");
});

Deno.test("a private span stays hidden whichever part of its reason is redacted", () => {
  const { reason } = FOUND;
  const redact = (secret) =>
    readPublicReason(send(editReason(FOUND, (text) => text.replaceAll(secret, "{{secrets.A}}"))));
  for (let start = 0; start < reason.length; start++) {
    for (let end = start + 1; end <= reason.length; end++) {
      assertNotMatch(redact(reason.slice(start, end)), /\d/);
    }
  }
  assertEquals([redact("23"), redact("é")], [HIDDEN, HIDDEN.replace("é", "{{secrets.A}}")]);
});

Deno.test("a reason in which the private span is lost is hidden whole", () => {
  assertEquals(readPublicReason({ ...FOUND, reason: FOUND.reason.toUpperCase() }), "(hidden)");
});

Deno.test("a plain string gets a private span only in words that its readers hide", () => {
  const known = quoting("/é: content is ");
  assertEquals([embedReason(known), embedReason(FOUND)], [known.reason, HIDDEN]);
});

Deno.test("an outcome without a private span has the items of release 0.7.0", () => {
  assertEquals(OUTCOME.encode({ status: "fail", reason: "no" }), ["fail", "no", null]);
});

Deno.test("any positions give a span that stays the same when it is sent on", () => {
  for (const reason of ["", "abab cd"]) {
    for (let index = 0; index < 81; index++) {
      const outcome = OUTCOME.decode(
        ["fail", reason, null, [index % 9, Math.floor(index / 9)]],
        "it",
      );
      assertEquals(send(outcome), outcome);
    }
  }
  assertEquals(
    readPublicReason(OUTCOME.decode(["fail", "a 1234", null, [5, 2]], "it")),
    "(hidden)",
  );
});
