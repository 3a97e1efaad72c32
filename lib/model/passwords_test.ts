import { assertEquals } from "@std/assert";
import type { Check } from "./check.ts";
import { hiddenCheck } from "../checks/fields/private_fields.ts";
import { hiddenCommand, hiddenUrls, passwordWarnings } from "./passwords.ts";

const check = (fields: Check["fields"]): Check => ({
  name: "a",
  type: "command",
  fields,
  actionTimeoutMs: 0,
});

Deno.test("the passwords of commands are hidden", () => {
  for (
    const command of [
      "PGPASSWORD=«'a b'» psql; x --db-password «pw» --api-key=«pw»",
      'curl -H "Authorization: Bearer «pw»" -u \'me:«pw»\' "http://me:«pw»@h/a?k=«pw»&«pw»" -v',
      "mysql -u me -P3306 -p«pw» -e 'select 1'",
      "x postgres://a:${PW}@db postgres://a:«${PW:-pw}»@db",
      'x --password "$A" --token={{secrets.a}} --password-file /a --token --next; docker run -u 1:1',
      "/lib/check_mysql -H db -u me -d shop -p «pw» -P 3306; x -p «'a b'» \\\n --username=me",
      "sudo -u app x --pass «pw» --db-pass=«pw»; sshpass -p «pw» ssh -p 22 h; docker login -u a -p «b»",
      "check_http -a me:«pw» --proxy-user='me:«pw»'; x me:«pw»@db/shop; sh -c 'x -U me -p «pw»'",
      "x -u me -p 3306; x -p word; x -u me; y -p word; x -u me -p {{tags.port}}; x --pass 2",
      "journalctl -u web -p err; sudo -u app mkdir -p data; systemctl --user show -p Id; chown a:b c",
      "docker run -u app:staff -p 127.0.0.1:80:80 web:1@sha256:ab; x -a host:80 mailto:a@b",
      'x -u me -p {{secrets.a}} -d \'{"token": "{{secrets.a | json}}"}\'',
      "curl -H 'X-Api-Key: «pw»' -sH\"PRIVATE-TOKEN:«pw»\" --header='Cookie: «a=b; c=\"d\"»' -H X-Auth:«pw»",
      'sh -c "curl -H \\"X-Vault-Token: «pw»\\""; curl http://h/ -b «a=pw» --cookie jar',
      `curl -H "X-Api-Key: $K" -H "Cookie: s=$S" -H 'X-Token: {{secrets.a}}' -H 'X-Key: '"$K"`,
      "curl -H 'Accept: text/plain'; grep 'token: none' f; ls -a dir",
      "redis-cli -h db -a «pw» ping; REDISCLI_AUTH=«pw» redis-cli; ldapsearch -x -w «pw»",
      "psql pg://me:«ab+c/d4=»@db/shop; git clone https://«ghp_0123456789»@h/a; x -auth me:«pw»",
      "curl http://h:8080/@a/b http://[::1]:80/a@b http://h:$PORT/a@b https://administrator@h",
      `psql -c "ALTER USER a WITH PASSWORD «'pw'»"; x "create user a identified by «'pw'»"`,
      `psql -c "ALTER USER a PASSWORD '$PW'; ALTER USER a PASSWORD '{{secrets.a}}'"`,
      "grep PermitEmptyPasswords=no; mysql --port 1 -p",
    ]
  ) {
    const hidden = hiddenCommand(command.replace(/[«»]/g, ""));
    assertEquals(hidden, command.replace(/«.*?»/g, "(hidden)"));
    assertEquals(hiddenCommand(hidden), hidden);
  }
  assertEquals(
    hiddenUrls("http://h/?a=1 (redirected to http://h/b?c=2&d={{env.D}}): status is 500"),
    "http://h/?a=(hidden) (redirected to http://h/b?c=(hidden)&d={{env.D}}): status is 500",
  );
});

Deno.test("private fields are hidden, and only passwords are warned of", () => {
  const H = "(hidden)";
  const cases: [Check["fields"], Check["fields"], boolean][] = [
    [{ password: "a", username: "b" }, { password: H, username: "b" }, true],
    [{ password: "{{secrets.a}}" }, { password: "{{secrets.a}}" }, false],
    [{ password: '{{env.A | default "b"}}' }, { password: H }, true],
    [{ password: 1234 }, { password: H }, true],
    [{ url: "http://a:b c@h/?d e" }, { url: `http://a:${H}@h/?${H}` }, true],
    [{ url: "http://h/?full=1" }, { url: `http://h/?full=${H}` }, false],
    [
      { request_headers: { "X-Api-Key": "a", Accept: "b" } },
      { request_headers: { "X-Api-Key": H, Accept: "b" } },
      true,
    ],
    [{ environment: { LC_ALL: "C" } }, { environment: { LC_ALL: H } }, false],
    [{ environment: { DB: "pg://a:b@h" } }, { environment: { DB: H } }, true],
    [{ command: ["x", "--password", "a"] }, { command: ["x", "--password", H] }, true],
    [{ command: ["x", "-u", "me", "-p", "a"] }, { command: ["x", "-u", "me", "-p", H] }, true],
    [{ command: ["x", "-H", "Cookie: a; b"] }, { command: ["x", "-H", `Cookie: ${H}`] }, true],
    [{ command: ["x", "--header=X-Key: a b"] }, { command: ["x", `--header=X-Key: ${H}`] }, true],
    [{ command: ["redis-cli", "-a", "b"] }, { command: ["redis-cli", "-a", H] }, true],
    [{ command: ["x", "-u", "me", "-p", 80] }, { command: ["x", "-u", "me", "-p", 80] }, false],
    [{ command: "a", secret: true, stdin: "b" }, { command: H, secret: true, stdin: H }, false],
    [{ command: "a --token=b", secret: true }, { command: H, secret: true }, true],
  ];
  for (const [fields, hidden, isWarned] of cases) {
    assertEquals(hiddenCheck(check(fields)).fields, hidden);
    assertEquals(passwordWarnings([check(fields)]).length > 0, isWarned, JSON.stringify(fields));
  }
});

Deno.test("a password in the name of a check has a warning of its own, which does not repeat it", () => {
  const warned = (name: string, fields: Check["fields"]) =>
    passwordWarnings([{ ...check(fields), name }])
      .map(({ check, field, message }) => `${check}: ${field ?? message.split(",")[0]}`);
  const url = "http://u:pw@h/";
  assertEquals(warned(`login ${url}`, { url }), [
    "login http://u:(hidden)@h/: has a password in its name",
    "login http://u:(hidden)@h/: url",
  ]);
  assertEquals(warned("a http://h/?token=b", {}), [
    "a http://h/?token=(hidden): has a password in its name",
  ]);
  assertEquals(warned("a hunter2", { password: "hunter2" }), [
    "a (hidden): has a password in its name",
    "a (hidden): password",
  ]);
  assertEquals(warned("a http://h/?page=2", { password: "a" }), ["a http://h/?page=2: password"]);
});
