import { assertEquals, assertMatch, assertNotEquals, assertThrows } from "@std/assert";
import { CheckFileError } from "../../base/errors.ts";
import { parseCheckFile } from "../../../tests/support/samples/check_file.ts";
import { formatProblem } from "../language/problems.ts";
import { actionText } from "./traits.ts";

const KEY = `ssh-ed25519 ${btoa(`\0\0\0\x0bssh-ed25519\0\0\0\x20${"k".repeat(32)}`)}`;

function parse(fields: object) {
  return parseCheckFile(new TextEncoder().encode(JSON.stringify({ a: fields })))[0];
}

function problem(fields: object): string {
  return formatProblem(assertThrows(() => parse(fields), CheckFileError).problems[0]);
}

Deno.test("a field that names no single value is refused only with repair, with its place", () => {
  const pattern = { "match-regexp": "a" };
  const [user, path] = [{ type: "user", name: "app" }, { type: "file_exists", path: "/a" }];
  const rows = [
    [path, { owner: pattern }],
    [path, { mode: { not: "0777" } }],
    [path, { uid: { gt: 1 } }],
    [path, { linked_to: pattern }],
    [path, { newest: "*" }],
    [{ ...path, owner: "app" }, { uid: 5 }],
    [{ ...path, linked_to: "/b" }, { mode: "0644" }],
    [{ ...path, linked_to: "/b" }, { owner: "app" }],
    [{ ...path, absent: true }, { filetype: "symlink" }],
    [user, { name: "-r" }],
    [user, { name: "1000" }],
    [user, { groups: ["adm,root"] }],
    [user, { shell: "bash" }],
    [user, { home: "/a:b" }],
    [{ ...user, absent: true }, { name: "root" }],
    [user, { only_these_keys: true }],
    [{ ...user, name: "root", only_these_keys: true }, { ssh_keys: [] }],
    [user, { group: pattern }],
    [{ ...user, group: "adm" }, { gid: 4 }],
    [{ ...user, absent: true }, { locked: true }],
    [{ type: "group", name: "a" }, { members: { not: ["a"] } }],
    [{ type: "package" }, { name: "php*" }],
    [{ type: "package" }, { name: "-y" }],
    [{ type: "package" }, { name: ["a", "-y"] }],
    [{ type: "package" }, { name: "nginx-" }],
    [{ type: "package", name: "a" }, { version: pattern }],
    [{ type: "service", name: "a" }, { uptime: ">1m" }],
    [{ type: "service", name: "a" }, { absent: true }],
    [{ type: "kernel_param", name: "net.a" }, { value: { gt: 1 } }],
    [{ type: "kernel_param", name: "net.a" }, { value: "1\nkernel.panic=1" }],
  ];
  for (const [base, wrong] of rows) {
    parse({ ...base, ...wrong });
    const place = `^line 1, column \\d+: check "a", field "${Object.keys(wrong)[0]}"`;
    assertMatch(problem({ ...base, ...wrong, repair: true }), new RegExp(place));
  }
});

Deno.test("ssh_keys refuses an empty list without only_these_keys, and any line that sshd would not take", () => {
  const user = (ssh_keys: unknown) => ({ type: "user", name: "app", ssh_keys });
  for (const keys of [KEY, [`${KEY} a b`], `# team\n${KEY}\r\n`, `no-pty,command="a, b" ${KEY}`]) {
    parse(user(keys));
  }
  parse(user(`expiry-time="203001011200Z",from="10.0.0.0/8,!fd00::/8,*.example.com" ${KEY}`));
  for (
    const option of [
      'expiry-time="2030-01-01"',
      'from="a,10.0.0.1/8"',
      'from="fd00::1/64"',
      'from="10.0.0.0/33"',
    ]
  ) {
    assertMatch(problem(user(`${option} ${KEY}`)), /field "ssh_keys": has the (time|network)/);
  }
  const wrong = [[], "", "# none", [KEY, ""], [5], KEY.slice(0, -4), KEY.replace("ed25519", "rsa")];
  for (const keys of [...wrong, `no-tty ${KEY}`, `from="a ${KEY}`, `${KEY}\n-----BEGIN`]) {
    assertMatch(problem(user(keys)), /field "ssh_keys"/);
  }
});

Deno.test("the hash of a password comes from a secret, and no message shows it", () => {
  const user = (password_hash: string) => ({ type: "user", name: "app", password_hash });
  parse(user("*"));
  parse(user("{{secrets.hash}}"));
  assertMatch(problem(user(`$6$${"hunter2".repeat(9)}`)), /^(?!.*hunter2).*write \{\{secrets/);
  assertMatch(problem(user("hunter2")), /^(?!.*hunter2).*is not a password hash/);
});

Deno.test("action_user needs an action, and is a part of its text", () => {
  const group = { type: "group", name: "a", repair: true, action_user: "app" };
  assertMatch(problem(group), /"action_user": has no effect without an action/);
  assertEquals(actionText(parse({ ...group, action: "id" })), "builtin:group name=a && as app: id");
});

Deno.test("the line of a repair names all that it may do", () => {
  const line = (fields: object) => actionText(parse({ type: "user", repair: true, ...fields }));
  assertEquals(line({ shell: "/bin/sh", name: "app" }), "builtin:user name=app shell=/bin/sh");
  const keys = (comment: string) => line({ name: "app", ssh_keys: `${KEY}\n${KEY} ${comment}` });
  assertNotEquals(keys("a"), keys("b"));
});
