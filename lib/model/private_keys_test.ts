import { assertEquals } from "@std/assert";
import { encodeUtf8 } from "../base/utf8.ts";
import type { FieldValue } from "./check.ts";
import { privateKeyWarnings } from "./private_keys.ts";

const pem = (label: string) =>
  `-----BEGIN ${label}-----\n${"A".repeat(64)}\n-----END ${label}-----\n`;
const base64 = (text: string) => encodeUtf8(text).toBase64();

Deno.test("a private key is found in each form in which it travels, and its label alone is none", () => {
  const rows: [FieldValue, boolean][] = [
    [pem("PRIVATE KEY"), true],
    [pem("CERTIFICATE") + pem("EC PRIVATE KEY").replaceAll("\n", "\r\n"), true],
    [JSON.stringify({ private_key: pem("RSA PRIVATE KEY") }), true],
    [{ base64: base64(pem("OPENSSH PRIVATE KEY")) }, true],
    [{ template: base64(JSON.stringify({ text: pem("PGP PRIVATE KEY BLOCK") })) }, true],
    [["a", `AGE-SECRET-KEY-1${"Q".repeat(58)}`], true],
    [pem("CERTIFICATE") + pem("PUBLIC KEY"), false],
    ["!-----BEGIN RSA PRIVATE KEY-----", false],
    ["-----BEGIN PRIVATE KEY-----\n{{secrets.tls}}\n-----END PRIVATE KEY-----", false],
    [{ template: "no base64!" }, false],
  ];
  for (const [content, isKey] of rows) {
    const check = { name: "a", type: "file_equals", fields: { content }, actionTimeoutMs: 0 };
    const fields = privateKeyWarnings([check]).map(({ field }) => field);
    assertEquals(fields, isKey ? ["content"] : [], JSON.stringify(content));
  }
});
