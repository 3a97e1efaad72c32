/** Redaction at ten times the secret, and at ten times the output. */
import { assertEquals, assertLessOrEqual } from "@std/assert";
import { createHash } from "node:crypto";
import { WorkCounter } from "./work.ts";

const GROWTH_MAX = 15;
/** In lines of about 40 bytes. */
const SMALL = 20;

// What is measured is imported behind this, not above.
const counter = await WorkCounter.start();
const { findSettingValues } = await import("../../lib/checks/secrets/parts.ts");
const { redact, Redacted, RedactedStream } = await import("../../lib/checks/secrets/redactor.ts");

const random = (seed) => createHash("sha1").update(`${seed}`).digest("base64");
const SECRETS = {
  settings: (n) => Array.from({ length: n }, (_, at) => `SHOP_KEY_${at}=${random(at)}\n`).join(""),
  "one letter": (n) => "a".repeat(40 * n),
  "one letter but the last": (n) => `${"a".repeat(40 * n)}b`,
  "a repeated line": (n) => '"discount": "25% & more", "a": "%25",\n'.repeat(n),
  backslashes: (n) => `a${"\\".repeat(4 * n)}b`,
};
const OUTPUTS = {
  literal: (secret) => secret,
  JSON: (secret) => JSON.stringify(secret),
  base64: (secret) => btoa(secret).replace(/.{76}/g, "$&\n"),
  "without its end": (secret) => secret.slice(0, -2).repeat(2),
  "among placeholders": (secret) => secret.replaceAll("\n", "\n{{secrets.a}}"),
};

/** Redacts a text at once, and as a stream of short chunks. */
function countSteps(secret, text) {
  return counter.count(() => {
    const values = [new Redacted(secret, "[x]", 8, findSettingValues(secret))];
    const bytes = new TextEncoder().encode(text);
    let passed = "";
    const stream = new RedactedStream(values, (chunk) => {
      passed += new TextDecoder().decode(chunk);
    });
    for (let at = 0; at < bytes.length; at += 50) stream.write(bytes.subarray(at, at + 50));
    stream.end();
    assertEquals(passed, redact(text, values, { isCut: true }));
    assertEquals(passed.endsWith(text.slice(-20)), false);
  });
}

for (const [name, make] of Object.entries(SECRETS)) {
  Deno.test(`redaction takes linear time in a secret of ${name}, and in its output`, async () => {
    const [short, long] = [make(SMALL), make(10 * SMALL)];
    for (const [form, print] of Object.entries(OUTPUTS)) {
      const steps = await countSteps(short, print(short));
      const bySecret = await countSteps(long, print(long)) / steps;
      const byOutput = await countSteps(short, print(short).repeat(10)) / steps;
      assertLessOrEqual(Math.max(bySecret, byOutput), GROWTH_MAX, form);
    }
  });
}
