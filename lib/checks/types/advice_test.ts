/** A check that does what its error or warning advises is accepted. */
import { assertEquals, assertMatch } from "@std/assert";
import { editFile } from "../../../tests/support/file_edits.ts";
import { CheckFileError } from "../../base/errors.ts";
import { loadChecks } from "../language/files/load.ts";

async function findComplaints(check) {
  const file = { it: check, conf: { type: "file_exists", path: "/a", mode: "0644", repair: true } };
  const read = () => Promise.resolve(new TextEncoder().encode(JSON.stringify(file)));
  const warnings = [];
  try {
    await loadChecks(
      { paths: ["a.json"], warn: (each) => warnings.push(each) },
      { read, list: () => Promise.resolve(undefined) },
    );
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    return error.problems.map(({ message }) => message).join("\n");
  }
  return warnings.map((it) => it.message).join("\n");
}

const REQUIRED = { file_lines: { path: "/b", lines: "a" }, json: { path: "/b", values: { a: 1 } } };
const MOUNT = { type: "mount", path: "/b", lines: undefined, source: "a", filesystem: "tmpfs" };

/** The fields of a check, the advice that they get, and the change that follows it. */
const ROWS = {
  package: [
    [{ latest: true, version: "1" }, /remove one of them/, { version: undefined }],
    [{ latest: true, absent: true }, /remove one of them/, { latest: undefined }],
    [{ latest: true, hold: true }, /set it to false/, { hold: false }],
    [{ absent: true, hold: true, version: "1" }, /remove it, or/, { hold: undefined }],
    [{ absent: true, hold: true, version: "1" }, /or the version/, { version: undefined }],
    [{ allow_downgrade: true }, /such as version: "1.2.3"/, { version: "1.2.3" }],
    [{ allow_downgrade: true, absent: true }, /remove it/, { allow_downgrade: undefined }],
    [{ purge: true }, /needs absent: true/, { absent: true }],
    [{ content: "a" }, /such as version: "1.2.3"/, { version: "1.2.3" }],
    [{ content: "a", absent: true }, /remove it/, { content: undefined }],
    [{ content: "a", version: "1", name: "a:i386" }, /without an architecture/, { name: "a" }],
    [{ versions: "1" }, /move it to a second check/, { repair: undefined }],
    [{ name: "a=1", repair: undefined }, /in the field version/, { name: "a", version: "1" }],
    [{ name: "a, b", repair: undefined }, /as a list/, { name: ["a", "b"] }],
    [{ name: "@tools", repair: undefined }, /list the packages/, { name: ["a", "b"] }],
    [{ name: "/a.deb", repair: undefined }, /write the name of the package/, { name: "a" }],
  ],
  service: [
    [{ restart_after: "conf", repair: undefined }, /needs "repair: true"/, { repair: true }],
    [{ validate: "true" }, /needs "reload_after" or/, { reload_after: "conf" }],
    [{ uptime: ">1m" }, /move it to a second check/, { repair: undefined }],
    [{ name: "a b" }, /such as "sshd"/, { name: "sshd" }],
    [{ absent: true }, /remove the package or/, { type: "package" }],
    [{ absent: true }, /or the unit's file/, {
      type: "file_exists",
      name: undefined,
      path: "/a.service",
    }],
  ],
  file_lines: [
    [{ path: "/etc/fstab" }, /use the type mount/, MOUNT],
    [{ validate: "visudo -c" }, /give it that path/, {
      validate: 'visudo -cf "$GOSSIPCHECK_FILE"',
    }],
    [{ lines: [1] }, /expected a string, or an object/, { lines: ["1"] }],
    [{ lines: { line: "" } }, /expected a string/, { lines: { line: "a" } }],
    [{ lines: { line: "a", regexp: "a" } }, /replaces/, { lines: { line: "a", replaces: "a" } }],
    [{ lines: { line: "a", replaces: "a", each: "yes" } }, /expected true or false/, {
      lines: { line: "a", replaces: "a", each: true },
    }],
  ],
  json: [
    [{ values: { a: { b: 1 } } }, /its whole path, such as a\.b/, { values: { "a.b": 1 } }],
    [{ values: { a: { gt: 1 } } }, /move it to a second check/, { repair: undefined }],
    [{ values: { "a*": 1 } }, /move it to a second check/, { repair: undefined }],
  ],
};

for (const [type, rows] of Object.entries(ROWS)) {
  Deno.test(`the advice on the fields of ${type} works`, async () => {
    for (const [fields, advice, change] of rows) {
      const check = { type, ...REQUIRED[type] ?? { name: "a" }, repair: true, ...fields };
      assertMatch(await findComplaints(check), advice);
      assertEquals(await findComplaints({ ...check, ...change }), "", JSON.stringify(check));
    }
  });
}

const EDITS = { file_lines: { lines: "a" }, json: { values: { a: 1 } } };

Deno.test("the advice on a file that cannot be edited works", async () => {
  const tooLarge = {
    file_lines: `${"x".repeat(4 * 2 ** 20 - 1)}\n`,
    json: `{"b":"${"x".repeat(2 ** 20 - 9)}"}`,
  };
  for (const [type, fields] of Object.entries(EDITS)) {
    const run = (more, before?) => editFile(type, { ...fields, ...more }, before);
    assertMatch((await run({})).lacks[0].refusal, /add create: true/);
    assertEquals((await run({ create: true })).lacks, undefined);

    const links = { "/link": "/a" };
    const { after } = await run({ create: true });
    const [{ refusal }] = (await run({ path: "/link", links })).lacks;
    assertMatch(refusal, /link to \/a: name that file/);
    assertEquals((await run({ links }, after)).outcome, { status: "pass" });

    assertMatch((await run({}, tooLarge[type])).refusal, /whole file with file_equals/);
    const whole = await editFile("file_equals", { content: after }, tooLarge[type]);
    assertEquals(whole.after, after);
  }
  const run = (before) => editFile("file_lines", { lines: { absent: "^a" } }, before);
  assertMatch((await run("a\rb\r")).refusal, /convert them to line feeds/);
  assertEquals((await run("a\nb\n")).after, "b\n");
});
