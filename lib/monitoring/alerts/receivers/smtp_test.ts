import { assertEquals, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import { toFailure } from "./attempt.ts";
import { SmtpDialogue } from "./smtp.ts";

/** A dialogue with a server that sends these lines; `sent` has those of the client. */
function dialogue(...replies) {
  const sent = [];
  const stream = {
    read: () => Promise.resolve(replies.length ? Buffer.from(`${replies.shift()}\r\n`) : undefined),
    write: (bytes) => Promise.resolve(void sent.push(new TextDecoder().decode(bytes).trimEnd())),
  };
  return { smtp: new SmtpDialogue(stream, "mail.test:25"), sent };
}

Deno.test("the login follows the mechanism that the server offers", async () => {
  // The example of RFC 2195.
  const challenge = btoa("<1896.697170952@postoffice.reston.mci.net>");
  const cases = [
    ["AUTH LOGIN PLAIN", [], [`AUTH PLAIN ${btoa("\0tim\0tanstaaftanstaaf")}`]],
    ["AUTH=login", ["334 a", "334 b"], ["AUTH LOGIN", btoa("tim"), btoa("tanstaaftanstaaf")]],
    [
      "AUTH CRAM-MD5",
      [`334 ${challenge}`],
      ["AUTH CRAM-MD5", btoa("tim b913a602c7eda7a495b4e6e7334d3890")],
    ],
  ];
  for (const [offer, replies, expected] of cases) {
    const { smtp, sent } = dialogue("250-mail.test", `250 ${offer}`, ...replies, "235 ok");
    await smtp.hello("a.test");
    await smtp.logIn("tim", "tanstaaftanstaaf");
    assertEquals(sent.slice(1), expected);
  }
});

Deno.test("a server without EHLO is greeted with HELO", async () => {
  const { smtp, sent } = dialogue("502 unknown", "250 ok");
  await smtp.hello("a.test");
  assertEquals(sent, ["EHLO a.test", "HELO a.test"]);
});

Deno.test("only a permanent reply about the mail is a refusal", async () => {
  const typeOf = async (reply, step = (smtp) => smtp.demand("DATA", "the mail", 3)) =>
    toFailure(await assertRejects(() => step(dialogue(reply).smtp))).type;
  assertEquals(await typeOf("552 too large"), "refusal");
  for (const reply of ["451 later", "530 log in", "HTTP/1.1 400"]) {
    assertEquals(await typeOf(reply), "outage");
  }
  assertEquals(await typeOf("554 no service", (smtp) => smtp.open()), "outage");
});
