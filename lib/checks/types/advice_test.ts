/** A check of `package` or `service` that does what its error or warning advises is accepted. */
import { assertEquals, assertMatch } from "@std/assert";
import { parseCheckFile } from "../../../tests/support/samples/check_file.ts";
import { CheckFileError } from "../../base/errors.ts";
import { checkType } from "../registry.ts";

function findComplaints(check) {
  const file = { it: check, conf: { type: "file_exists", path: "/a", mode: "0644", repair: true } };
  try {
    parseCheckFile(new TextEncoder().encode(JSON.stringify(file)));
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    return error.problems.map(({ message }) => message).join("\n");
  }
  return (checkType(check.type).findWarnings?.(check) ?? []).map((it) => it.message).join("\n");
}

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
  ],
};

for (const [type, rows] of Object.entries(ROWS)) {
  Deno.test(`the advice on the fields of ${type} works`, () => {
    for (const [fields, advice, change] of rows) {
      const check = { type, name: "a", repair: true, ...fields };
      assertMatch(findComplaints(check), advice);
      assertEquals(findComplaints({ ...check, ...change }), "", JSON.stringify(check));
    }
  });
}
