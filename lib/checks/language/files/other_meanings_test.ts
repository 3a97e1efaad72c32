/** Input that means something else in Ansible, sed or df gets a warning that names the right form. */
import { assertEquals, assertMatch } from "@std/assert";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { loadChecks } from "./load.ts";

async function warningsOf(check: object, files = {}, options = {}): Promise<string> {
  const warnings: string[] = [];
  const all = { "c.json": JSON.stringify({ a: check }), "v.yaml": "{}", ...files };
  await loadChecks({
    paths: ["c.json"],
    variableFiles: ["v.yaml"],
    warn: ({ message }) => warnings.push(message),
    ...options,
  }, {
    read: (path) => Promise.resolve(encodeUtf8(all[path])),
    list: () => Promise.resolve(undefined),
  });
  return warnings.join("\n");
}

const lines = (...items: unknown[]) => ({ type: "file_lines", path: "/a", lines: items });
const command = (fields: object) => ({ type: "command", command: "true", ...fields });
const absent = (name: unknown) => ({ type: "package", name, absent: true });
const download = (path: string) => ({
  type: "file_equals",
  path,
  source: { url: "https://a.test/tool.xz", sha256: "0".repeat(64) },
});

Deno.test("a field with another meaning elsewhere gets a warning", async () => {
  const rows = [
    [lines({ line: "\\1 audit", replaces: "^(a.*)$" }), /has .1 in item 1.* write the whole line/],
    [lines({ line: "\\g<a>", replaces: "^(?P<a>b)" }), /write the whole line/],
    [lines({ line: "$1 audit", replaces: "^(a.*)$" }), /write the whole line/],
    [lines({ line: "#&", replaces: "^a" }), /has & in item 1/],
    [lines({ line: "#\\0", replaces: "^a" }), /write the whole line/],
    [lines({ line: "\\1 b", replaces: "^\\(a\\)" }), /write the whole line/],
    [lines({ absent: "^telnet\\|^rsh" }), /item 1: "absent" has .*unlike in sed.*write \| for/],
    [lines({ absent: "\\<telnet\\>" }), /write \\b for the operator/],
    [lines({ absent: "^a[ ]\\+b" }), /unlike in sed/],
    [lines({ absent: "\btelnet\b" }), /has a backspace/],
    [lines({ absent: "bob ALL=(ALL) NOPASSWD: ALL" }), /only make a group/],
    [lines({ absent: "PATH=$PATH:/a" }), /end of the line/],
    [lines({ section: "s", line: "k = 2" }), /other values of it stay/],
    [lines({ line: "a", before: "^match " }), /in lower case/],
    [{ type: "file_contains", path: "/a", regex: "a\\|b", absent: true }, /unlike in sed/],
    [command({ environment: { PATH: "/opt/bin:$PATH" } }), /nothing is expanded/],
    [command({ environment: { HOME: "/srv" }, user: "app" }), /which "user" replaces/],
    [{ type: "disk", path: "/", free: "<10%" }, /not when it alerts; write ">=10%"/],
    [{ type: "disk", path: "/", used: "<99%", warn: { used: ">80%" } }, /write "<=80%"/],
    [lines({ line: "a", before: "BOF" }), /is a regular expression/],
    [lines("}", "a", "}"), /item 1 again in item 3.*"block"/],
    [{ ...lines("a"), path: "/etc/fstab", repair: true }, /use the type mount/],
    [command({ directory: "/app", action: "rm -r tmp" }), /begin it with "cd .app &&"/],
    [command({ environment: { A: "1" }, action: "make" }), /does not get A/],
    [{ type: "mount", path: "/dev/sdb1", absent: true }, /write the mount point/],
    [{ type: "mount", path: "/swap", filesystem: "swap" }, /write none/],
    [absent("telnet,ftp"), /as a list/],
    [absent(["a", "nginx=1.2"]), /in the field version/],
    [absent("/tmp/a.deb"), /as source/],
    [download("/usr/bin/tool"), /has no "extract"/],
  ];
  for (const [check, warning] of rows) assertMatch(await warningsOf(check), warning);
});

Deno.test("the right forms get no warning", async () => {
  const checks = [
    lines({ line: "echo $1", replaces: "^(?:echo) " }, { line: "PS1=\\1" }),
    lines({ line: "a", section: "s" }, { line: "a", section: "t" }),
    command({ directory: "/app", environment: { A: "1" }, action: "cd /app && A=1 make" }),
    command({ environment: { PGPASSWORD: "a" }, action: "createuser a" }),
    lines({ absent: "\\Qbob ALL=(ALL) $A\\E" }, { absent: "^(a|b) c\\+\\+$" }),
    lines({ section: "s", line: "k = 1" }, { section: "s", line: "k = 2" }),
    command({ environment: { HOME: "/srv", PASSWORD: "a$b" } }),
    command({ only_if: { type: "disk", path: "/", used: ">90%" } }),
    { type: "mount", path: "/dev/shm" },
    { type: "mount", path: "none", filesystem: "swap", absent: true, repair: true },
    absent(["g++", "php8.*", "libc6:i386"]),
    download("/srv/tool.xz"),
  ];
  for (const check of checks) assertEquals(await warningsOf(check), "", JSON.stringify(check));
});

Deno.test("a template that orders versions as strings gets a warning", async () => {
  const check = { type: "file_equals", path: "/a", template: "t" };
  const review = (condition: string) =>
    warningsOf(check, { t: `{{if ${condition}}}new{{end}}`, "v.yaml": 'least: "9.2"' });
  for (
    const each of ['ge tags.release "9"', "lt facts.os_version vars.least", 'gt vars.least "10"']
  ) {
    assertMatch(await review(each), /as a string, so that "10" is less than "9(\.2)?"/);
  }
  for (const each of ["ge tags.release 9", 'lt tags.zone "m"', 'eq tags.release "9"']) {
    assertEquals(await review(each), "", each);
  }
});

Deno.test("variables in the form of another tool get a warning", async () => {
  const check = { type: "mount", path: "/a", source: "{{vars.disk}}" };
  const values = (text: string) => warningsOf(check, { "v.yaml": `disk: a\n${text}` });
  assertEquals(await values("member web-1:\n  disk: b"), "");
  assertMatch(
    await values("target:\n  role=web:\n    disk: b"),
    /write "target role=web" at the top/,
  );
  assertMatch(
    await warningsOf(check, {}, { variables: { disk: '["a","b"]' } }),
    /is a string, not a list/,
  );
});
