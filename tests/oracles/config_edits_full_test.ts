/**
 * Edits of the configuration files of Debian packages by `file_lines`, judged by each package's own parser.
 * The parser must say the same as after the intended edit, which sed makes.
 */
import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { print } from "../../scripts/print.ts";
import { containerTest } from "../support/hosts/container_checks.ts";
import { extendedRoot } from "../support/hosts/extended_root.ts";
import { startDaemon } from "../support/hosts/roles.ts";
import { commandOf } from "../support/programs.ts";

const installed =
  "postfix nginx haproxy keepalived bind9 openssh-server samba-common-bin fail2ban logrotate nftables php-cli"
    .split(" ");

/** What administrators commonly add to the files. */
const SETUP = String.raw`
  printf 'postscreen_dnsbl_sites =\n    a.test=127.0.0.2*2\n    b.test\n' >>/etc/postfix/main.cf
  sed -i 's|^\tgzip on;|&\n\tgzip_types text/css\n\t\ttext/xml;|' /etc/nginx/nginx.conf
  printf 'backend old\n\ttimeout server 9s\nlisten www\n\tbind :80\n\thttp-response set-header A b;\n' >>/etc/haproxy/haproxy.cfg
  ip link add eth0 type veth peer eth1
  sed '/label eth0/d' /usr/share/doc/keepalived/samples/keepalived.conf.vrrp >/etc/keepalived/keepalived.conf
  printf 'Match User backup\n\tX11Forwarding yes\n' >>/etc/ssh/sshd_config
  printf '[DEFAULT]\naction = %%(action_mw)s\n' >/etc/fail2ban/jail.local
  mkdir -p /run/sshd /run/haproxy; touch /var/log/auth.log
  echo "127.0.0.1 localhost $(hostname)" >/etc/hosts`;

const set = (line: string, key: string, more = {}) => ({
  line,
  replaces: `^[#;]?\\s*${key}(?:[\\s=]|$)`,
  ...more,
});

/** The parsers of HAProxy, keepalived and logrotate print too little, so the text counts too. */
const FILES = [
  ["postfix/main.cf", "indented", "postconf -n", [
    [
      set("postscreen_dnsbl_sites = c.test", "postscreen_dnsbl_sites"),
      "/ b.test/d; s/ a.test.*/ c.test/",
    ],
    [
      [set("mynetworks =", "mynetworks"), "  127.0.0.1", "  10.0.0.0/8"],
      "s|^mynetworks.*|mynetworks = 127.0.0.1 10.0.0.0/8|",
    ],
  ]],
  ["postfix/master.cf", "indented", "postconf -M", [
    [{ absent: "^relay\\s" }, "/^relay/,+1d"],
    [
      {
        section: "smtp inet",
        line: "  -o smtpd_sasl_auth_enable=no",
        replaces: "sasl_auth_enable=",
      },
      "s/^smtp  *inet.*/& -o smtpd_sasl_auth_enable=no/",
    ],
  ]],
  ["nginx/nginx.conf", "braces", "nginx -qT", [
    [
      set("gzip_types text/plain;", "gzip_types"),
      "/^\\t\\ttext.xml/d; s|types text/css|types text/plain;|",
    ],
    [
      set("client_max_body_size 9m;", "client_max_body_size", { section: "http" }),
      "/sites-enabled/a client_max_body_size 9m;",
    ],
  ]],
  ["nginx/sites-available/default", "braces", "nginx -qT", [
    [{ absent: "^\\s*location / " }, "/^\\tlocation/,/}/d"],
  ]],
  ["haproxy/haproxy.cfg", "indented", "haproxy -q -c -f $file; cat $file", [
    [set("\thttp-response set-header A c", "http-response"), "s/A b;/A c/"],
    [
      set("\ttimeout server 30s", "timeout server", { section: "defaults" }),
      "s/server  50000/server 30s/",
    ],
    [{ absent: "^backend old" }, "/^backend old/,+1d"],
  ]],
  ["keepalived/keepalived.conf", "braces", "keepalived -t; cat $file", [
    [
      set("priority 150", "priority", { section: "vrrp_instance VI_2" }),
      "0,/priority 50/s//priority 150/",
    ],
    [set("advert_int 2", "advert_int", { each: true }), "s/advert_int 1/advert_int 2/"],
    [{ absent: "authentication" }, "/authentication/,/}/d"],
  ]],
  ["bind/named.conf.options", "braces", "named-checkconf -p", [
    [set("recursion no;", "recursion", { section: "options" }), "/^options/a recursion no;"],
  ]],
  ["bind/named.conf.default-zones", "braces", "named-checkconf -p", [
    [{ absent: '^zone "255' }, '/^zone "255/,$d'],
  ]],
  ["ssh/sshd_config", "plain", "sshd -T; sshd -T -C user=backup", [
    [set("X11Forwarding no", "X11Forwarding", { before: "^Match " }), "s/^X11Forwarding yes//"],
    [set("AllowGroups adm", "AllowGroups", { before: "^Match " }), "1i AllowGroups adm"],
  ]],
  ["samba/smb.conf", "ini", "testparm -s", [
    [
      set("read only = no", "read only", { section: "homes" }),
      "0,/^ *read only = yes/s//read only = no/",
    ],
    [{ absent: "^\\[printers\\]" }, "/^.printers/,/create mask/d"],
  ]],
  ["fail2ban/jail.conf", "indented", "fail2ban-client -d", [
    [set("action_mw = %(action_)s", "action_mw"), "/^action_mw /{n;d}"],
    [set("maxretry = 9", "maxretry", { section: "DEFAULT" }), "0,/^maxretry.*/s//maxretry = 9/"],
  ]],
  ["logrotate.d/nginx", "braces", "logrotate -d $file >/dev/null; cat $file", [
    [{ absent: "prerotate$" }, "/\\tprerotate/,/endscript/d"],
    [set("maxsize 1G", "maxsize", { section: "/var/log/nginx/*.log" }), "$i maxsize 1G"],
  ]],
  ["nftables.conf", "braces", "nft -f $file; nft list ruleset", [
    [{ section: "chain input", line: "tcp dport 23 drop" }, "/hook input/a tcp dport 23 drop"],
    [{ absent: "chain forward" }, "/chain forward/,/}/d"],
  ]],
  ["php/8.2/cli/php.ini", "ini", `php -r 'print_r(ini_get_all(null, false));'`, [
    [set("memory_limit = 1G", "memory_limit"), "$a memory_limit = 1G"],
    [
      set("date.timezone = Asia/Tokyo", "date.timezone", { section: "Date" }),
      "$a date.timezone = Asia/Tokyo",
    ],
  ]],
];

containerTest("no edit of a real configuration file does harm in silence", async (host, test) => {
  await host.sh(SETUP);
  await startDaemon(host);
  const guessed = { right: 0, refused: 0, warned: 0 };
  for (const [name, format, parser, edits] of FILES) {
    const path = `/etc/${name}`;
    const parse = async () =>
      (await host.sh(`file=${path}; ${parser}`)).replace(/^\s*#.*/gm, "").replace(/\s+/g, " ");
    const restore = () => host.sh(`cat /original >${path}`);
    const check = (fields) =>
      host.run(
        commandOf("gcheck", ["check", "-file=-"]),
        JSON.stringify({ edit: { type: "file_lines", path, repair: true, ...fields } }),
      );
    await host.sh(`cp ${path} /original`);
    for (const [lines, script] of edits) {
      await test.step(`${name}: ${JSON.stringify(lines)}`, async () => {
        const original = await parse();
        await host.run({ program: "sed", args: ["-i", script, path] });
        const intended = await parse();
        assertNotEquals(intended, original);

        await restore();
        const declared = await check({ lines, format });
        assertEquals([declared.code, declared.stderr], [0, ""], declared.stdout);
        assertEquals(await parse(), intended);

        await restore();
        const { code, stdout, stderr } = await check({ lines });
        const found = await parse().catch(() => "invalid");
        if (found === intended) return void guessed.right++;
        assertMatch(stdout + stderr, /set\s+"format"/);
        assert(code === 0 || found === original, stdout);
        guessed[code === 0 ? "warned" : "refused"]++;
      });
      await restore();
    }
  }
  print(`without a format: ${JSON.stringify(guessed)}`);
}, { root: () => extendedRoot("configs", { installed }) });
