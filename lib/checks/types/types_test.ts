import { assert, assertEquals, assertRejects } from "@std/assert";
import { FakeHost, processEntry } from "../../../tests/support/fakes/fake_host.ts";
import { HostError } from "../../base/errors.ts";
import type { Outcome } from "../../model/check.ts";
import type { FieldValues } from "../check_type.ts";
import { fieldProblems } from "../fields/fields.ts";
import { CHECK_TYPES, checkType } from "../registry.ts";

function probe(
  host: FakeHost,
  { type, ...fields }: { type: string } & FieldValues,
): Promise<Outcome> {
  const found = checkType(type);
  if (found === undefined) throw new Error(`no type ${type}`);
  return found.probe(fields, { host, signal: new AbortController().signal });
}

Deno.test("file_exists passes for every kind of file", async () => {
  const host = new FakeHost();
  host.files.set("/file", "x").set("/dir", { kind: "directory" }).set("/fifo", { kind: "other" });
  for (const path of ["/file", "/dir", "/fifo"]) {
    assertEquals(await probe(host, { type: "file_exists", path }), { status: "pass" });
  }
  assertEquals(await probe(host, { type: "file_exists", path: "/nope" }), {
    status: "fail",
    reason: "/nope does not exist",
  });
});

Deno.test("every type accepts its example, and refuses null in every field", () => {
  for (const type of CHECK_TYPES) {
    assertEquals(fieldProblems(type, type.example), [], type.name);
    for (const field of Object.keys(type.fields)) {
      const problems = fieldProblems(type, { ...type.example, [field]: null });
      assertEquals(problems.map((problem) => problem.field), [field], `${type.name}.${field}`);
    }
  }
});

/** Fields of `file_exists`, and what is wrong with them; `pass` if nothing is. */
const FILES: readonly (readonly [FieldValues, string])[] = [
  [{ path: "/file", mode: "0640", owner: "www", group: "adm", size: ">=3,<4" }, "pass"],
  [{ path: "/file", mode: "640", uid: 33, gid: { lt: 5 }, filetype: "file" }, "pass"],
  [{ path: "/file", mode: { or: ["600", "640"] }, owner: { not: "root" } }, "pass"],
  [
    { path: "/file", mode: "0600", owner: "root", group: "www", size: ">1K" },
    '/file: mode is "0640", expected "0600"; owner is "www", expected "root"; ' +
    'group is "adm", expected "www"; size is 3B, expected >1K',
  ],
  [{ path: "/foreign", owner: "5000", group: "5001" }, "pass"],
  [{ path: "/file", md5: "900150983cd24fb0d6963f7d28e17f72" }, "pass"],
  [
    { path: "/file", sha256: { "have-prefix": "00" } },
    '/file: sha256 is "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad", ' +
    'expected a string that begins with "00"',
  ],
  [{ path: "/file", sha512: { "have-prefix": "ddaf35a193617aba" } }, "pass"],
  [{ path: "/link", filetype: "symlink", linked_to: "/file", mode: "0640" }, "pass"],
  [{ path: "/link", follow: false, owner: "root" }, "pass"],
  [{ path: "/link", filetype: "file" }, '/link: filetype is "symlink", expected "file"'],
  [{ path: "/dangling" }, "/dangling is a link to /nowhere, which does not exist"],
  [{ path: "/dangling", follow: false }, "pass"],
  [{ path: "/dangling", absent: true }, "/dangling exists"],
  [{ path: "/file", absent: true, mode: "0600" }, "/file exists"],
  [{ path: "/nope", absent: true }, "pass"],
  [{ path: "/lines", content: ["listen", "/^ *listen 80$/", "!debug", "!/^80/", ""] }, "pass"],
  [
    { path: "/lines", content: ["server", "!/80$/", "\\!x"] },
    '/lines: content is a mismatch for "!/80$/", "\\\\!x", expected lines with "server", "!/80$/", "\\\\!x"',
  ],
  [{ path: "/lines", content: "server\n  listen 80" }, "pass"],
  [
    { path: "/lines", content: { "have-suffix": "81" } },
    '/lines: content is "server\\n  listen 80", expected a string that ends with "81"',
  ],
  [{ path: "/lines", content: "x", secret: true }, "/lines: content is not as expected"],
  [{ path: "/nope", content: ["x"] }, "/nope does not exist"],
  [{ path: "/nope", mode: "0600" }, "/nope does not exist"],
];

Deno.test("file_exists compares attributes", async () => {
  const host = new FakeHost();
  host.files.set("/file", "abc").set("/foreign", "").set("/lines", "server\n  listen 80");
  host.statuses.set("/file", { mode: 0o640, userId: 33, groupId: 4 })
    .set("/foreign", { userId: 5_000, groupId: 5_001 });
  host.links.set("/link", "/file").set("/dangling", "/nowhere");
  for (const [fields, expected] of FILES) {
    const outcome = await probe(host, { type: "file_exists", ...fields });
    const found = outcome.status === "pass" ? "pass" : outcome.reason;
    assertEquals(found, expected, JSON.stringify(fields));
  }
  assertEquals(host.openFiles, 0);
});

Deno.test("file_exists refuses a mode that no file has", () => {
  const type = checkType("file_exists");
  assert(type !== undefined);
  const messages = [420, "rw-r--r--", "0888", { or: [644] }].map((mode) =>
    fieldProblems(type, { path: "/x", mode }).map(({ message }) => message).join()
  );
  assertEquals(messages, [
    'must be a string of octal digits such as "0644", not the number 420',
    'is "rw-r--r--"; expected octal digits such as "0644"',
    'is "0888"; expected octal digits such as "0644"',
    'must be a string of octal digits such as "0644", not the number 644',
  ]);
});

/** Fields of `file_contains` for a file, and what is wrong with them. */
const CONTENTS: readonly (readonly [FieldValues, string])[] = [
  [{ regex: "^Port [0-9]+$" }, "pass"],
  [{ regex: ["^Port", "yes$"], check: "22", all: ["Port", "Root"], any: ["x", "Root"] }, "pass"],
  [{ regex: "^22$" }, "/file does not contain a line that matches /^22$/"],
  [{ all: ["Port", "x", "z"] }, '/file does not contain "x" or "z"'],
  [{ any: ["x", "z"] }, '/file does not contain "x" or "z"'],
  [{ check: "22", any: ["x", "z"] }, '/file does not contain "x" or "z"'],
  [{ check: "x", regex: "^z" }, '/file does not contain "x" or a line that matches /^z/'],
  [{ check: "x", regex: "^Root$", any: ["z"], absent: true }, "pass"],
  [{ check: "x", regex: "^Root", absent: true }, "/file contains a line that matches /^Root/"],
  [{ all: ["x", "Port"], absent: true }, '/file contains "Port"'],
];

Deno.test("file_contains searches for several texts and expressions", async () => {
  const host = new FakeHost();
  host.files.set("/file", "# é\nPort 22\r\nRoot yes");
  for (const readBytes of [1, 5, 100]) {
    host.readBytes = readBytes;
    for (const [fields, expected] of CONTENTS) {
      const outcome = await probe(host, { type: "file_contains", path: "/file", ...fields });
      const found = outcome.status === "pass" ? "pass" : outcome.reason;
      assertEquals(found, expected, JSON.stringify(fields));
    }
  }
  const absent = { type: "file_contains", path: "/nope", check: "x", absent: true };
  assertEquals(await probe(host, absent), { status: "fail", reason: "/nope does not exist" });
  assertEquals(host.openFiles, 0);
});

Deno.test("a backslash in a path makes a special character an ordinary one", async () => {
  const host = new FakeHost();
  host.files.set("/a*b", "text");
  host.running.push(processEntry({ pid: 1, executable: "/opt/$x/bin", command: "x" }));
  const checks = [
    { type: "file_exists", path: "/a\\*b" },
    { type: "file_contains", path: "/a\\*b", check: "text" },
    { type: "process_running", path: "/opt/\\$x" },
  ];
  for (const check of checks) assertEquals(await probe(host, check), { status: "pass" });
});

Deno.test("file_contains finds text at every offset, across reads of every length", async () => {
  const host = new FakeHost();
  for (let offset = 0; offset < 20; offset++) {
    for (let readBytes = 1; readBytes < 12; readBytes++) {
      host.readBytes = readBytes;
      host.files.set("/file", "8.".repeat(offset) + "8.8.4.4" + "\n".repeat(3));
      const check = { type: "file_contains", path: "/file", check: "8.8.4.4" };
      assertEquals(await probe(host, check), { status: "pass" }, `${offset} ${readBytes}`);
      const absent = await probe(host, { ...check, check: "8.8.4.5" });
      assertEquals(absent.status, "fail", `${offset} ${readBytes}`);
    }
  }
  assertEquals(host.openFiles, 0);
});

Deno.test("file_contains reads 256 KiB at a time", async () => {
  const host = new FakeHost();
  host.files.set("/file", "x".repeat(70_000));
  const sizes: number[] = [];
  const { openFile } = host;
  host.openFile = async (path) => {
    const file = await openFile.call(host, path);
    if (file === undefined) return undefined;
    return {
      read: (buffer) => {
        sizes.push(buffer.length);
        return file.read(buffer);
      },
      close: () => file.close(),
    };
  };
  await probe(host, { type: "file_contains", path: "/file", check: "y" });
  assertEquals(new Set(sizes), new Set([262_144]));
});

Deno.test("file_contains compares bytes", async () => {
  const host = new FakeHost();
  host.files.set("/binary", new Uint8Array([0xff, 0x00, 0xc3, 0xa9, 0xfe]));
  const check = { type: "file_contains", path: "/binary" };
  assertEquals((await probe(host, { ...check, check: "\u00e9" })).status, "pass");
  assertEquals((await probe(host, { ...check, check: "\0\u00e9" })).status, "pass");
  // Decoded as UTF-8 with replacement, the file would hold this one too.
  assertEquals((await probe(host, { ...check, check: "\ufffd" })).status, "fail");
});

Deno.test("file_contains reports why it cannot search a file", async () => {
  const host = new FakeHost();
  host.files.set("/dir", { kind: "directory" }).set("/fifo", { kind: "other" })
    .set("/secret", { kind: "denied" });
  const check = { type: "file_contains", check: "x" };
  assertEquals(await probe(host, { ...check, path: "/nope" }), {
    status: "fail",
    reason: "/nope does not exist",
  });
  for (
    const [path, message] of [
      ["/dir", "expected a regular file"],
      ["/fifo", "expected a regular file"],
      ["/secret", "permission denied"],
    ] as const
  ) {
    await assertRejects(() => probe(host, { ...check, path }), HostError, message);
  }
});
