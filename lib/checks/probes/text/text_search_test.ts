import { assertEquals, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";
import { HostError } from "../../../base/errors.ts";
import type { FieldValues } from "../../check_type.ts";
import { checkType } from "../../registry.ts";

const utf16 = (text: string) => Buffer.from(text, "utf16le");
const crlf = (text: string) => text.replaceAll("\n", "\r\n");

/** The ways in which editors save a text. */
const SAVED: Record<string, (text: string) => Uint8Array> = {
  clean: (text) => Buffer.from(text),
  CRLF: (text) => Buffer.from(crlf(text)),
  "byte order mark": (text) => Buffer.from(`\ufeff${text}`),
  "UTF-16LE": (text) => utf16(`\ufeff${crlf(text)}`),
  "UTF-16BE": (text) => utf16(`\ufeff${text}`).swap16(),
};

async function statusOf(type: string, bytes: Uint8Array, fields: FieldValues, readBytes = 100) {
  const host = new FakeHost();
  host.files.set("/file", new Uint8Array(bytes));
  host.readBytes = readBytes;
  const context = { host, signal: new AbortController().signal };
  return (await checkType(type)!.probe({ path: "/file", ...fields }, context)).status;
}

Deno.test("a text file is searched alike in every encoding and with any line ends", async () => {
  const text = "PermitRootLogin yes\n# Müller\n\nPort 22\n";
  const cases: [string, FieldValues, string][] = [
    ["file_contains", { all: ["PermitRootLogin yes", "Müller", "yes\n# Mü", "22\n"] }, "pass"],
    ["file_contains", { check: "PermitRootLogin yes", absent: true }, "fail"],
    ["file_contains", { check: "ü", absent: true }, "fail"],
    ["file_contains", { any: ["Möller", "yes\n\n", "Ã"] }, "fail"],
    ["file_contains", { regex: ["^Permit.* yes$", "^# M.ller$", "(?i)MÜL", "^$", "2$"] }, "pass"],
    ["file_contains", { regex: ["^Root", "yes.", "ller\\s"], absent: true }, "pass"],
    ["file_exists", { content: ["/^PermitRootLogin yes$/", "Müller", "!Möller"] }, "pass"],
  ];
  for (const [name, save] of Object.entries(SAVED)) {
    for (const [type, fields, status] of cases) {
      for (const readBytes of [1, 3, 100]) {
        const found = await statusOf(type, save(text), fields, readBytes);
        assertEquals(found, status, `${name}, ${readBytes}: ${JSON.stringify(fields)}`);
      }
    }
  }
});

Deno.test("a data file has the same values in every encoding and with any line ends", async () => {
  const texts = {
    json: '{\n"name": "Müller", "lines": "a\\nb\\n"}\n',
    yaml: "name: Müller\nlines: |\n  a\n  b\n",
    toml: 'name = "Müller"\nlines = """\na\nb\n"""\n',
  };
  for (const [name, save] of Object.entries(SAVED)) {
    for (const [type, text] of Object.entries(texts)) {
      const values = { name: "Müller", lines: "a\nb\n" };
      assertEquals(await statusOf(type, save(text), { values }), "pass", `${type}, ${name}`);
    }
  }
});

Deno.test("a check can still look for a CR or a byte order mark", async () => {
  const statuses = [];
  for (const saved of ["clean", "CRLF", "UTF-16LE", "byte order mark"]) {
    statuses.push(
      await statusOf("file_contains", SAVED[saved]!("a\n"), { any: ["\r\n", "\ufeff"] }),
    );
  }
  assertEquals(statuses, ["fail", "pass", "pass", "pass"]);
});

Deno.test("a search of UTF-32 is an error that names the encoding", async () => {
  const bytes = new Uint8Array(Uint32Array.of(0xfeff, 0x61).buffer);
  const search = () => statusOf("file_contains", bytes, { check: "a", absent: true });
  await assertRejects(search, HostError, "/file is in UTF-32LE");
});

Deno.test("a search of invalid UTF-16 is an error", async () => {
  const bytes = Buffer.concat([Buffer.from("fffe410000dc0a", "hex"), Buffer.from("café=1\r\n")]);
  const search = () => statusOf("file_contains", bytes, { regex: "^caf", absent: true });
  await assertRejects(search, HostError, "is not valid UTF-16");
});

Deno.test("a search of Latin-1 is an error only if its result depends on the other bytes", async () => {
  const text = Buffer.from("Port 22\r\n# Müller\r\n", "latin1");
  const data = Buffer.from(
    '{"port": 22, "name": "Müller", "größe": 1, "all": ["Müller"]}',
    "latin1",
  );
  const cases: [string, FieldValues, string][] = [
    ["file_contains", { all: ["Port 22\n# M", "ller"], regex: "^# M.ller$" }, "pass"],
    ["file_contains", { check: "Port 22", absent: true }, "fail"],
    ["file_contains", { check: "Müller" }, "error"],
    ["file_contains", { check: "Müller", absent: true }, "error"],
    ["file_contains", { check: "Störung", regex: "(?i)^# möhre", absent: true }, "pass"],
    ["file_contains", { any: ["Müller", "Port"] }, "pass"],
    ["file_contains", { all: ["Müller", "Listen"] }, "fail"],
    ...["(?i)MÜL", "M[äöü]l", "M\\pLl", "M\\xfcl", "M\\x{FC}l", "\\Q# Mü\\El"].map((regex) =>
      ["file_contains", { regex, absent: true }, "error"] as [string, FieldValues, string]
    ),
    ["file_exists", { content: ["Port", "!Störung"] }, "pass"],
    ["file_exists", { content: ["Port", "!Müller"] }, "error"],
    ["file_exists", { content: ["Listen", "!/Müller/"] }, "fail"],
    ["file_exists", { content: { "have-prefix": "Port" } }, "pass"],
    ["file_exists", { content: { not: { "contain-substring": "Müller" } } }, "error"],
    ["file_exists", { content: { not: { "match-regexp": "Müller" } } }, "error"],
    ["file_exists", { content: { "have-patterns": ["!Müller"] } }, "error"],
    ["file_exists", { content: { "have-patterns": ["!Müller", "!Port"] } }, "fail"],
    ["json", { values: { port: 22 }, absent: "höhe" }, "pass"],
    ["json", { values: { name: "Meier" } }, "fail"],
    ["json", { values: { name: "Müller" } }, "error"],
    ["json", { values: { name: { not: { equal: "Müller" } } } }, "error"],
    ["json", { values: { all: { not: { "contain-element": "Müller" } } } }, "error"],
    ["json", { absent: "größe" }, "error"],
  ];
  for (const [type, fields, status] of cases) {
    for (const readBytes of [1, 100]) {
      const found = await statusOf(type, type === "json" ? data : text, fields, readBytes)
        .catch((error) =>
          error instanceof HostError && /not UTF-8/.test(error.message) ? "error" : error
        );
      assertEquals(found, status, JSON.stringify(fields));
    }
  }
});

Deno.test("a pattern does not match the raw bytes of UTF-16 text", async () => {
  for (const text of ["\ufeffab\n", "\ufeffab", "\ufeff"]) {
    const fields = { regex: "[^a-z]", absent: true };
    assertEquals(await statusOf("file_contains", utf16(text), fields), "pass");
  }
});
