/** The recognition of passwords, on the configuration files of Debian's packages. */
import { assertEquals, assertNotEquals } from "@std/assert";
import { judgeSecrecy } from "../../../../lib/cli/commands/adopt/secrecy.ts";
import { mustRun } from "../../../support/process.ts";

/** A package, its file, its mode, and the edit with which an administrator sets a password. */
const FILES = [
  ["redis-server", "etc/redis/redis.conf", "0640", /^# (requirepass) .*/m, "$1 horse"],
  ["fail2ban", "etc/fail2ban/jail.conf", "0644", /%\(cfapikey\)s/, "horse"],
  ["haproxy", "etc/haproxy/haproxy.cfg", "0644", /$/, "\tstats auth admin:horse\n"],
  ["pgbouncer", "etc/pgbouncer/userlist.txt", "0640", /$/, '"shop" "horse"\n'],
  ["pgbouncer", "etc/pgbouncer/pgbouncer.ini", "0644", /^;(\w.* password=)/m, "$1"],
  ["squid", "etc/squid/squid.conf", "0644", /$/, "cachemgr_passwd horse all\n"],
  ["monit", "etc/monit/monitrc", "0644", /^#( +allow admin:)/m, "$1"],
  ["nut-client", "etc/nut/upsmon.conf", "0644", /^# (MONITOR myups)/m, "$1"],
  ["libc-bin", "usr/share/libc-bin/nsswitch.conf", "0644"],
  ["nginx-common", "etc/nginx/sites-available/default", "0644"],
  ["openssh-server", "usr/share/openssh/sshd_config", "0644"],
  ["openssh-server", "etc/pam.d/sshd", "0644"],
  ["samba-common", "usr/share/samba/smb.conf", "0644"],
];

const directory = Deno.makeTempDirSync();
addEventListener("unload", () => Deno.removeSync(directory, { recursive: true }));
const script = 'apt-get download -qq "$@"; for each in *.deb; do dpkg-deb -x "$each" root; done';
const args = ["-ec", script, "sh", ...new Set(FILES.map(([name]) => name))];
const ignore = await mustRun({ program: "sh", args, directory }).then(() => false, () => true);
const because = ignore ? " (skipped, apt-get cannot download the packages)" : "";

for (const [, path, mode, pattern, replacement] of FILES) {
  Deno.test(`${path} is a secret only with a password${because}`, { ignore }, () => {
    const text = Deno.readTextFileSync(`${directory}/root/${path}`);
    assertEquals(judgeSecrecy(text, { path, mode }).isSecret, false);
    if (pattern === undefined) return;
    const edited = text.replace(pattern, replacement);
    assertNotEquals(edited, text);
    assertEquals(judgeSecrecy(edited, { path, mode: "0644" }).lines?.length, 1);
  });
}
