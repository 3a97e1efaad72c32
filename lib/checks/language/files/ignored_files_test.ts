import { assertEquals } from "@std/assert";
import { loadChecks } from "./load.ts";
import { warnOfIgnoredCopy } from "./ignored_files.ts";

const JOB = "5 * * * * root true";
const FILES = { whole: `${JOB}\n`, cut: JOB, open: "5 * * * * root {{ node.name }}" };

/** The fields that are warned of. */
async function listWarned(fields: object): Promise<string> {
  const check = { type: "file_equals", mode: "0644", repair: true, ...fields };
  if (check.type === "file_equals" && !check.source && !check.template) {
    check.content ??= FILES.whole;
  }
  const warned = [];
  await loadChecks(
    { paths: ["a.json"], warn: (each) => warned.push(each) },
    {
      read: (path) =>
        Promise.resolve(new TextEncoder().encode(FILES[path] ?? JSON.stringify({ check }))),
      list: () => Promise.resolve(undefined),
    },
  );
  return warned.filter(({ message }) => /ignores the (file|job)|cron (misreads|ends)/.test(message))
    .map(({ field }) => field)
    .join();
}

Deno.test("a file that cron or sudo will ignore gets a warning, and no other does", async () => {
  const job = "/etc/cron.d/job";
  const rule = "/etc/sudoers.d/rule";
  const rows = [
    ["/etc/cron.d/Job_1-a", {}, ""],
    ["/etc/cron.d/shop.example.com", {}, "path"],
    ["/etc/cron.d/{{item}}", { for: ["a.b"] }, "path"],
    ["/etc/cron.d/job-{{node.name}}", {}, ""],
    ["/etc/cron.d/{{node.name}}.cron", {}, "path"],
    ["/etc/cron.d/.placeholder", {}, ""],
    ["/etc/cron.d/a.b", { repair: false }, ""],
    ["/etc/cron.d/a.b", { type: "file_exists", absent: true, mode: undefined }, ""],
    ["/etc/cron.d/a.b", { type: "file_lines", lines: JOB, create: true }, "path"],
    ["/srv/etc/cron.d/a.b", {}, ""],
    [job, { mode: "0664", owner: "app", content: JOB }, "mode,owner,content"],
    [job, { mode: "0755", owner: "0", group: "app" }, ""],
    [job, { content: `${JOB}\n# end` }, ""],
    [job, { content: "" }, ""],
    [job, { source: "cut" }, "content"],
    [job, { source: "whole" }, ""],
    [job, { template: "cut" }, "content"],
    [job, { template: "open" }, ""],
    ["/etc/crontab", { mode: "0666" }, "mode"],
    ["/etc/cron.daily/job", {}, "mode"],
    ["/etc/cron.daily/job.sh", { mode: "0755" }, "path"],
    ["/etc/cron.hourly/job", { mode: "0700", owner: "app", content: "true" }, ""],
    ["/var/spool/cron/crontabs/a.b", { mode: "0600", owner: "a.b" }, ""],
    ["/var/spool/cron/crontabs/app", {}, "mode"],
    ["/etc/sudoers.d/first.last", {}, "path"],
    ["/etc/sudoers.d/rule~", {}, "path"],
    ["/etc/sudoers.d/a@b", { mode: "0660", content: "a ALL=ALL" }, ""],
    [rule, { mode: "0660", group: "app" }, "mode"],
    [rule, { mode: "0446", owner: "app" }, "mode,owner"],
  ];
  for (const [path, fields, expected] of rows) {
    assertEquals(await listWarned({ path, ...fields }), expected, JSON.stringify([path, fields]));
  }
});

Deno.test("a job of cron.d without a user gets a warning", async () => {
  const jobs = {
    content: [
      "5 * * * * /usr/local/bin/backup --all",
      "@daily backup",
      "*/5 1-3 * jan mon cd /srv && make",
      "0 0 * * *\tcertbot -q renew",
      "0 0 * * * LANG=C date",
      "0 0 * * * [ -x /a ] && /a",
      "0 0 * * * php8.2 artisan schedule:run",
      "0 0 * * * /srv/{{node.name}}/job now",
    ],
    "": [
      "5 * * * * backup /usr/local/bin/backup",
      "@reboot www-data cd /srv && make",
      "-0 0 * * * first.last@example.com -n true",
      "0 0 * * * root >/var/log/app.log",
      "0 0 * * * {{tags.user}} true",
      "0 {{tags.hours}} root a b c /d",
      "{{tags.when}} root a b c /d",
      "# 0 0 * * * /bin/true",
      "MAILTO=a b c d e /f",
    ],
  };
  for (const [expected, lines] of Object.entries(jobs)) {
    for (const line of lines) {
      const content = `SHELL=/bin/sh\n${line}\n`;
      assertEquals(await listWarned({ path: "/etc/cron.d/job", content }), expected, line);
    }
  }
  const [line] = jobs.content;
  const edit = { type: "file_lines", path: "/etc/crontab", mode: undefined };
  assertEquals(await listWarned({ ...edit, lines: [JOB, { line }] }), "lines");
  const own = { path: "/var/spool/cron/crontabs/app", mode: "0600", content: `${line}\n` };
  assertEquals(await listWarned(own), "");
});

Deno.test("a job that cron will reject or cut gets a warning", async () => {
  const jobs = {
    content: [
      ...["60 * * * *", "0 24 * * *", "0-59/5 0-24 * * *", "0 0 0 * *", "0 0 * 13 *", "0 0 * * 8"],
      ...["0 0 ? * *", "0 0 L * *", "0 3 * *", "@dayly", "@DAILY", "0 24 {{tags.day}} * *"],
    ].map((time) => `${time} root true`).concat(
      "0 0 * * * root true\r",
      "0 0 * * * root tar cf /$(date +%F).tar /etc",
      "@daily root date '+\\%Y-%m' >/month",
    ),
    "": [
      ...["*/90 * * * *", "09,39 22-2 31 DEC 7", "0 0 * jan-mar Mon-Fri", "0~30 ~ * * 1#2"],
      ...["@midnight", "0 {{tags.hour}} * * *", "{{tags.minute}} 0 * * *"],
    ].map((time) => `${time} root true`).concat(
      "# 0 24 * * * root date +%F\r",
      "0 0 * * * root tar cf /$(date +\\%F).tar /etc",
      "0 0 * * * root backup # as date +%F",
      '0 0 * * * root mail -s "$(date -I)" root%Hello',
    ),
  };
  for (const [expected, lines] of Object.entries(jobs)) {
    for (const line of lines) {
      for (const path of ["/etc/cron.d/job", "/var/spool/cron/crontabs/app"]) {
        assertEquals(
          await listWarned({ path, mode: "0600", content: `${line}\n` }),
          expected,
          line,
        );
      }
    }
  }
});

Deno.test("a file that apt will ignore gets a warning, and no other does", async () => {
  const armored = { content: "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmDME\n" };
  const binary = { content: { base64: "mDMEAAAA" } };
  const rows = [
    ["preferences.d/nginx", {}, ""],
    ["preferences.d/nginx-1.26.pref", {}, ""],
    ["preferences.d/nginx-1.26", {}, "path"],
    ["preferences.d/nginx.conf", {}, "path"],
    ["preferences.d/g++", {}, "path"],
    ["preferences.d/nginx.disabled", {}, ""],
    ["apt.conf.d/99proxy", {}, ""],
    ["apt.conf.d/99proxy.cfg", {}, "path"],
    ["sources.list.d/shop.sources", {}, ""],
    ["sources.list.d/shop", {}, "path"],
    ["sources.list.d/{{tags.file}}", {}, ""],
    ["sources.list.d/{{tags.name}}.repo", {}, "path"],
    ["trusted.gpg.d/shop.key", armored, "path"],
    ["trusted.gpg.d/shop.gpg", armored, "content"],
    ["keyrings/shop.gpg", armored, "content"],
    ["keyrings/shop.asc", armored, ""],
    ["keyrings/shop.gpg", binary, ""],
    ["keyrings/shop.asc", binary, "content"],
  ];
  for (const [path, fields, expected] of rows) {
    assertEquals(await listWarned({ path: `/etc/apt/${path}`, ...fields }), expected, path);
  }
});

Deno.test("a copy warns of a name that cron or sudo will ignore", () => {
  const warning = 'sudo ignores the file "/etc/sudoers.d/a.conf"; in its name, use no ".", ' +
    'and no "~" at its end';
  for (const path of ["/etc/sudoers.d", "/etc/sudoers.d/", "/etc/sudoers.d/a.conf"]) {
    assertEquals(warnOfIgnoredCopy(path, "a.conf")?.message, warning);
  }
  for (const path of ["/etc/sudoers.d/a", "/etc/sudoers", "/etc/cron.d/{{node.name}}", "/etc"]) {
    assertEquals(warnOfIgnoredCopy(path, "a.conf"), undefined, path);
  }
});
