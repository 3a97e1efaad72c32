import { assert, assertEquals, assertNotMatch, assertThrows } from "@std/assert";
import { fingerprintOf, parseKey } from "./encryption_key.ts";
import { UsageError } from "../base/errors.ts";
import { isFingerprint } from "./key_format.ts";

Deno.test("a fingerprint is the start of the key's SHA-256, as sha256sum prints it", () => {
  const key = parseKey("AAAAAAAAAAAAAAAAAAAAAA==\n");
  assertEquals(key, new Uint8Array(16));
  assertEquals(fingerprintOf(key), "374708fff7719dd5");
  assert(isFingerprint(fingerprintOf(key)));
});

Deno.test("what is no fingerprint is told", () => {
  for (
    const text of ["", "374708fff7719dd", "374708FFF7719DD5", "374708fff7719dd5\n", "g".repeat(16)]
  ) {
    assert(!isFingerprint(text), JSON.stringify(text));
  }
});

Deno.test("a key has 16, 24 or 32 bytes", () => {
  for (const size of [16, 24, 32]) {
    const bytes = Uint8Array.from({ length: size }, (_, index) => 200 + index);
    assertEquals(parseKey(bytes.toBase64()), bytes);
  }
  for (const size of [1, 8, 15, 17, 23, 25, 31, 33, 64]) {
    const error = assertThrows(() => parseKey(new Uint8Array(size).toBase64()), UsageError);
    assert(error.message.startsWith(`a key is ${size} bytes long; expected 16, 24 or 32`));
  }
});

Deno.test("what is not base64 is no key", () => {
  const padded = "AAAAAAAAAAAAAAAAAAAAAA==";
  for (
    const text of ["", "====", padded.slice(1), padded.slice(0, -1), `${padded}=`, "_".repeat(24)]
  ) {
    assertThrows(() => parseKey(text), UsageError, "is not base64");
  }
  assertThrows(() => parseKey(padded.replace("A", "-")), UsageError, "is not base64");
});

Deno.test("a bad key is refused without being repeated", () => {
  const error = assertThrows(() => parseKey("c2VjcmV0"), UsageError, "6 bytes");
  assertNotMatch(error.message, /c2Vj/);
});
