import { assertEquals, assertThrows } from "@std/assert";
import { UsageError } from "../../base/errors.ts";
import { SOURCE, type UrlSource } from "./url_source.ts";

const [url, sha256] = ["https://example.com/a.tgz", "ab".repeat(32)];

Deno.test("a checksum is read as publishers write it", () => {
  for (const written of [sha256.toUpperCase(), `sha256:${sha256}`, `${sha256}\n`]) {
    assertEquals((SOURCE.read({ url, sha256: written }) as UrlSource).sha256, sha256);
  }
});

Deno.test("a mistake in a source at a URL gets the right form", () => {
  for (
    const [value, message] of [
      [url, "needs its checksum; write { url: URL, sha256: CHECKSUM }"],
      [{ url }, "has no sha256"],
      [{ sha256 }, "has no url"],
      [{ url, checksum: sha256 }, 'unknown key "checksum"; expected sha256'],
      [{ url, sha256: sha256.slice(1) }, "expected 64 hexadecimal digits"],
      [{ url: "file:///etc/shadow", sha256 }, "expected a URL"],
      [{ url: "htp://a/b?token=x", sha256 }, 'is "htp://a/b?…"; expected a URL'],
      [{ url, sha256, extract: true }, 'or "." for all of it'],
      [{ url, sha256, extract: "../a" }, "expected one path in the archive"],
    ] as const
  ) assertThrows(() => SOURCE.read(value), UsageError, message);
});
