/** Sorts the warnings about a role: a known mistake is refused, and a guess only warns. */
import { assertEquals } from "@std/assert";
import { CheckFileError } from "../../../base/errors.ts";
import { loadChecks } from "./load.ts";

/** Loads a role with the file `t` and the variables `vars`. */
async function judge({ role, t = "", vars = {} }, options = {}): Promise<string> {
  const files = { "role.json": JSON.stringify(role), "vars.json": JSON.stringify(vars), t };
  let verdict = "accepted";
  try {
    await loadChecks({
      paths: ["role.json"],
      variableFiles: ["vars.json"],
      isOffline: true,
      forBatch: true,
      refusesMistakes: true,
      warn() {
        verdict = "warned";
      },
      ...options,
    }, {
      read: (path) => Promise.resolve(new TextEncoder().encode(files[path])),
      list: () => Promise.resolve(undefined),
    });
    return verdict;
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    return "refused";
  }
}

const conf = (more) => ({
  type: "file_equals",
  path: "/etc/a",
  repair: true,
  mode: "0644",
  ...more,
});
const check = (a, more = {}) => ({ role: { a }, ...more });
const template = (t, vars = {}, path = "/etc/a") =>
  check(conf({ template: "t", path }), { t, vars });
const source = (t, more = {}) => check(conf({ source: "t", ...more }), { t, vars: { port: 1 } });
const content = (text, more = {}) => check(conf({ content: text, ...more }), { vars: { port: 1 } });
const JOB = "0 3 * * * root /job\n";
const cron = (text, more = {}) => content(text, { path: "/etc/cron.d/job", ...more });
const lines = (item) => check({ type: "file_lines", path: "/a", lines: [item] });
const variables = (vars) => check({ type: "port", port: 80 }, { vars });
const command = (more) => check({ type: "command", command: "a", ...more }, { vars: { port: 1 } });
const folder = (path, repair = true) =>
  check({ type: "file_exists", path, purge: "*", repair }, { vars: { d: "", fix: true } });
const twice = (more) => ({
  role: { a: conf({ content: "1" }), b: conf({ content: "2", ...more }) },
});
const users = (more) => ({
  role: {
    gone: { type: "user", name: "bob", absent: true, repair: true },
    keys: { type: "user", name: "bob", ssh_keys: [], only_these_keys: true, repair: true, ...more },
  },
});
const packages = (more) => ({
  role: {
    gone: { type: "package", name: "ntp", absent: true, repair: true },
    there: { type: "package", name: ["curl", "ntp"], repair: true, ...more },
  },
});
const KEY = `-----BEGIN PRIVATE KEY-----\n${"A".repeat(64)}\n`;

/** Each row has a known mistake, and then similar roles that may be right. */
const ROWS = {
  "a list in Go's notation": [
    template("{{vars.a}}", { a: ["x", "y"] }),
    template("{{vars.a}}", { a: [80] }),
    template("{{print vars.a | sha256sum}}", { a: ["x", "y"] }),
  ],
  "a map of a section": [template("{{vars.a}}", { a: 1, "target a=b": { a: { b: 1 } } })],
  "a list of members": [template('{{members "role=web"}}')],
  "no as a condition": [
    template("{{if vars.tls | default false}}on{{end}}", { tls: "no" }),
    template("{{with vars.root}}PermitRootLogin {{.}}{{end}}", { root: "no" }),
    template('{{if and vars.a (ne vars.a "no")}}on{{end}}', { a: "no" }),
  ],
  "versions in the wrong order": [
    template('{{if ge vars.v "9.6"}}a{{end}}', { v: "14" }),
    template('{{if ge vars.v "12"}}a{{end}}', { v: "14" }),
  ],
  "Jinja in a template": [
    template("{# a #}{% if tls %}on{% endif %}", { tls: true }),
    template("{% if is_state('tls') %}on{% endif %}", { tls: true }),
    template("{% if tls %}on{% endif %}", { tls: true }, "/srv/page.j2"),
  ],
  "Jinja in a content": [content("{% if vars.a %}{% endif %}"), content("{% if a %}{% endif %}")],
  "a variable without vars": [
    content("{{ port }}"),
    content("{{ instance }}"),
    content("{{ port }}", { path: "/srv/templates/a" }),
    command({ command: "grep {{port}} a" }),
    content("{{port}} {{vars.port}}"),
  ],
  "a reference in a source": [
    source("{{ item.a }} {{secrets.db}}"),
    source("{{ vars.other }}"),
    source("{{ node.name }}", { path: "/srv/tree.vue" }),
    source("{{ tags.host }}"),
  ],
  "a variable in a source": [source("${{ vars.a }} {{ vars.port }}")],
  "a fact in a source": [source("{{ facts.os | upper }}")],
  "a variable in a variable": [
    variables({ a: "{{vars.b}}", b: 1 }),
    variables({ a: "{{vars.b}}" }),
  ],
  "the keys of a removed user": [
    users({ after: "gone" }),
    users({ only_if: { type: "user", name: "bob" } }),
  ],
  "a package that is installed and removed": [packages({}), packages({ after: "gone" })],
  "a script with CR LF": [content("#!/bin/sh\r\ntrue\r\n", { mode: "0755" })],
  "a script with CR alone": [source("#!/bin/sh\rtrue\r", { mode: "0755" })],
  "a template of a script with CR LF": [
    check(conf({ template: "t", mode: "0700" }), { t: "\ufeff#!/bin/sh\r\n{{node.name}}" }),
  ],
  "a script with a byte order mark": [source("\ufeff#!/bin/sh\n", { mode: "0750" })],
  "a private key": [source(KEY)],
  "a reference in a variable": [
    variables({ a: "{{secrets.db}}" }),
    variables({ a: "{{item.a}}" }),
    variables({ a: "{{ tags.host }}" }),
  ],
  "an empty name in a path": [
    folder("/srv/app/{{vars.d}}"),
    folder("/srv/app/{{vars.d}}", false),
  ],
  "an empty name inside a path": [folder('/srv/{{vars.d}}{{vars.d | default "a"}}/www')],
  "an empty name with a repair by variable": [folder("/srv/app/{{vars.d}}/", "{{vars.fix}}")],
  "a misspelled section": [variables({ "host a": { b: 1 } }), variables({ "member a": null })],
  "an operator of another language": [command({ only_if: "role==web" })],
  "a cron file without its last newline": [cron(JOB.trim())],
  "a wrong time": [cron("0 24 * * * root /job\n")],
  "a job without a user": [cron("0 3 * * * /job\n"), cron("0 3 * * * test /job\n")],
  "a crontab that others can write": [
    cron(JOB, { mode: "0664" }),
    cron(JOB, { path: "/etc/cron.d/a.disabled", mode: "0664" }),
    // Only the members show whether the cron is Debian's.
    cron(JOB, { path: "/etc/cron.d/a.cron" }),
    cron("KEEP=7", { path: "/etc/cron.d/a.env", owner: "app" }),
  ],
  "a script that is not executable": [
    content("#!/bin/sh\ntrue", { path: "/etc/cron.daily/a" }),
    content("Do not edit.", { path: "/etc/cron.daily/README" }),
    check({ type: "file_exists", path: "/etc/cron.daily/a", mode: "0644", repair: true }),
  ],
  "a name that sudo ignores": [content("a", { path: "/etc/sudoers.d/a.b" })],
  "a name that apt ignores": [
    content("a", { path: "/etc/apt/preferences.d/a.conf" }),
    content("a", { path: "/etc/apt/trusted.gpg.d/a.key" }),
  ],
  "two contents of one file": [twice({}), twice({ content: "1" }), twice({ after: "a" })],
  "a comparison that nothing meets": [
    check({ type: "disk", path: "/", free: ">20%,<10%" }),
    check({ type: "disk", path: "/", free: "<10%" }),
  ],
  "no package name": [check({ type: "package", name: "a b" })],
  "a device as a mount point": [check({ type: "mount", path: "/dev/sda1" })],
  "a PATH that is not expanded": [
    command({ environment: { PATH: "/opt:$PATH" } }),
    command({ environment: { PROMPT: "$USER" } }),
  ],
  "a backspace": [lines({ absent: "a\b" }), lines({ absent: "a\\|b" })],
  "text after the end of a line": [lines({ absent: "a=$HOME" }), lines({ absent: "ALL=(ALL)" })],
  "BOF of Ansible": [lines({ line: "a", before: "BOF" })],
};

Deno.test("a known mistake is refused, unless it is forced", async () => {
  for (const [name, [mistake]] of Object.entries(ROWS)) {
    const verdicts = [await judge(mistake), await judge(mistake, { refusesMistakes: false })];
    assertEquals(verdicts, ["refused", "warned"], name);
  }
});

Deno.test("a mistake in a file names the field that the role has", async () => {
  const script = "#!/bin/sh\r\n";
  const roles = [source(script, { mode: "0755" }), source(KEY), content(script, { mode: "0755" })];
  const fields = [];
  for (const role of roles) {
    await judge(role, { refusesMistakes: false, warn: ({ field }) => fields.push(field) });
  }
  assertEquals(fields, ["source", "source", "content"]);
});

Deno.test("an empty value may be a prefix, a part of a name, or optional", async () => {
  const paths = ["{{vars.d}}/srv/a", "/srv/a{{vars.d}}", "/srv/{{vars.d}}{{tags.a}}"];
  for (const path of [...paths, '/srv/a/{{vars.d | default ""}}']) {
    assertEquals(await judge(folder(path)), "accepted", path);
  }
});

Deno.test("a role that resembles a known mistake only gets a warning", async () => {
  for (const [name, [, ...guesses]] of Object.entries(ROWS)) {
    for (const [at, guess] of guesses.entries()) {
      assertEquals(await judge(guess), "warned", `${name}, guess ${at + 1}`);
    }
  }
});

Deno.test("what a refusal advises is accepted, and so is what only resembles a mistake", async () => {
  const roles = [
    template("{{ vars.port }}", { port: 1 }),
    template('{{"{{"}} secrets.db }}'),
    content("{{secrets.key}}\n"),
    source("#!/bin/sh\nprintf 'a\r\n'\n", { mode: "0755" }),
    { role: { gone: users({}).role.gone } },
    source("${{ secrets.db }} ${{ vars.port }} {{ item.a }} {{ node.id }} {{ facts.packages }}"),
    source("#!ipxe\r\n"),
    source("\ufeffWrite-Host\r\n", { mode: "0755" }),
    content({ base64: "{{secrets.tool}}" }, { mode: "0755" }),
    command({ command: "grep -rl 'PuTTY-User-Key-File-3: ssh-rsa' /home" }),
    {
      role: {
        shared: conf({ path: "/etc/cron.daily/common.sh", content: "#!/bin/sh\n" }),
        job: conf({
          path: "/etc/cron.daily/a",
          mode: "0755",
          content: ". /etc/cron.daily/common.sh",
        }),
      },
    },
  ];
  for (const role of roles) assertEquals(await judge(role), "accepted", JSON.stringify(role));
});
