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
  await loadChecks({ paths: ["a.json"], warn: (each) => warned.push(each) }, {
    read: (path) =>
      Promise.resolve(new TextEncoder().encode(FILES[path] ?? JSON.stringify({ check }))),
    list: () => Promise.resolve(undefined),
  });
  return warned.filter(({ message }) => /ignores the file/.test(message)).map(({ field }) => field)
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

Deno.test("a copy warns of a name that cron or sudo will ignore", () => {
  const warning = 'sudo ignores the file "/etc/sudoers.d/a.conf"; in its name, use no ".", ' +
    'and no "~" at its end';
  for (const path of ["/etc/sudoers.d", "/etc/sudoers.d/", "/etc/sudoers.d/a.conf"]) {
    assertEquals(warnOfIgnoredCopy(path, "a.conf"), warning);
  }
  for (const path of ["/etc/sudoers.d/a", "/etc/sudoers", "/etc/cron.d/{{node.name}}", "/etc"]) {
    assertEquals(warnOfIgnoredCopy(path, "a.conf"), undefined, path);
  }
});
