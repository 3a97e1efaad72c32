/** `http` beside curl: against nginx, Python's server, tinyproxy, and answers that are written here. */
import { Buffer } from "node:buffer";
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from "node:zlib";
import type { FieldValues } from "../../lib/checks/check_type.ts";
import { oracleTest, type Row } from "../support/network_oracle.ts";

const NGINX = `
daemon off; master_process off; pid nginx.pid; error_log stderr crit;
events {}
http {
  access_log off; root $PWD; default_type text/plain;
  ${
    ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path .;`).join(
      " ",
    )
  }
  ssl_protocols TLSv1.2 TLSv1.3; ssl_certificate web.crt; ssl_certificate_key web.key;
  server {
    listen 80; listen 81; listen 443 ssl; listen [::1]:80;
    location = / { return 200 "fine $server_addr $host"; }
    location /echo { return 200 "$request_method auth=$http_authorization; cookie=$http_cookie; key=$http_x_key;"; }
    location /page.txt { gzip on; gzip_types text/plain; gzip_min_length 1; }
    location /private { auth_basic test; auth_basic_user_file users; try_files /page.txt =404; }
    location /to { return 302 $arg_url; }
    location /keep { return 307 /echo; }
    location /loop { return 301 /loop; }
    location /set { add_header Set-Cookie "$http_x_cookie"; return 302 $arg_url; }
    location /gate { if ($cookie_seen) { return 200 "fine"; } add_header Set-Cookie seen=1; return 302 /gate; }
    location /empty { return 204; }
    location /close { return 444; }
  }
  server { listen 444 ssl; ssl_verify_client on; ssl_client_certificate root.crt; return 200 "$ssl_client_s_dn"; }
  server { listen 445 ssl; ssl_reject_handshake on; }
}`;

const TEXT = Array.from({ length: 2_000 }, (_, at) => `line ${at}\n`).join("") + "fine\n";
const answer = (headers: string, body: string | Uint8Array = "fine\n") =>
  Buffer.concat([
    Buffer.from(`HTTP/1.1 200 OK\r\n${headers}\r\n\r\n`, "latin1"),
    Buffer.from(body),
  ]);
const coded = (coding: string, body: Uint8Array) => answer(`Content-Encoding: ${coding}`, body);
const typed = (type: string, body: Uint8Array) => answer(`Content-Type: ${type}`, body);
const chunked = (bytes: Buffer) =>
  Buffer.concat([
    Buffer.from(`${bytes.length.toString(16)}\r\n`),
    bytes,
    Buffer.from("\r\n0\r\n\r\n"),
  ]);

const ANSWERS = {
  "open": answer("Server: a"),
  "long": answer("Server: a", `${"line\n".repeat(100_000)}fine\n`),
  "counted": answer("Content-Length: 5"),
  "twice": answer("Content-Length: 5\r\nContent-Length: 5"),
  "short": answer("Content-Length: 500"),
  "stream": answer("Transfer-Encoding: chunked", ""),
  "unfinished": answer("Transfer-Encoding: chunked", "5\r\nfine\n\r\n"),
  "folded": answer("X-List: one,\r\n\t two\r\nX-Name: St\xf6rung"),
  "early": Buffer.concat([Buffer.from("HTTP/1.1 100 Continue\r\n\r\n"), answer("Server: a")]),
  "upgrade": Buffer.from("HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n"),
  "bare": Buffer.from("HTTP/1.0 200\nServer: a\n\nfine\n"),
  "ssh": Buffer.from("SSH-2.0-OpenSSH_9.2\r\n"),
  "request": answer("Server: a", "REQUEST"),
  "gzip": coded("GZIP", gzipSync(TEXT)),
  "deflate": coded("deflate", deflateSync(TEXT)),
  "raw-deflate": coded("deflate", deflateRawSync(TEXT)),
  "br": coded("br", brotliCompressSync(TEXT)),
  "both": coded("deflate, gzip", gzipSync(deflateSync(TEXT))),
  "transfer": answer("Transfer-Encoding: gzip, chunked", chunked(gzipSync(TEXT))),
  "no-gzip": coded("gzip", Buffer.from(TEXT)),
  "no-br": coded("br", Buffer.from(TEXT)),
  "cut-gzip": coded("gzip", gzipSync(TEXT).subarray(0, 500)),
  "cut-br": coded("br", brotliCompressSync(TEXT).subarray(0, 500)),
  "unknown": coded("compress", Buffer.from(TEXT)),
  "bomb": coded("gzip", gzipSync(Buffer.alloc(20_000_000))),
  "latin": typed("text/html; charset=ISO-8859-1", Buffer.from("Störung", "latin1")),
  "called-latin": typed("text/html; charset=ISO-8859-1", Buffer.from("Störung")),
  "undeclared": typed("text/plain", Buffer.from("Störung", "latin1")),
  "utf-16": typed("text/plain", Buffer.from("\ufeffStörung", "utf16le")),
  "koi": typed('text/plain; charset="KOI8-R"', Buffer.of(0xc4, 0xc1)),
  "meta": typed("text/html", Buffer.from("<meta charset=windows-1251>\xe4\xe0", "latin1")),
  "other-set": typed("text/plain; charset=x-none", Buffer.of(0xc4, 0xc1)),
};

/** A check of a URL and curl with these flags; `text` must be in the body. */
function row(url: string, outcome: string, fields: FieldValues = {}, flags = ""): Row {
  const { text, from, ...others } = fields;
  const filter = from === undefined ? "cat" : `iconv -f ${from} -t utf-8`;
  const search = text === undefined ? "" : ` && printf %s "$body" | grep -qF '${text}'`;
  const curl = `curl -fsSL -m 60 --max-redirs 10 -b '' --cacert root.crt ${flags} '${url}'`;
  return {
    name: `${url} ${flags}`,
    check: {
      type: "http",
      url,
      ca_file: "$PWD/root.crt",
      within: "40s",
      ...text !== undefined && { body: [text] },
      ...others,
    },
    outcome,
    tool: `file=$(mktemp -p .) && ${curl} >$file && body=$(${filter} <$file)${search}`,
  };
}

const FINE = { text: "fine" };
const raw = (name: string, outcome: string, fields: FieldValues = FINE, flags = "--compressed") =>
  row(`http://web.test:8000/${name}`, outcome, fields, flags);
const differs = (row: Row): Row => ({ ...row, differs: true });
const alone = ({ name, check, outcome }: Row): Row => ({ name, check, outcome });
const USER = { username: "ann", password: "p@ss/ö" };
const USER_FLAG = "-u 'ann:p@ss/ö'";
const cookie = (value: string, url: string, sent: string) =>
  row(`http://web.test/set?url=${url}`, "pass", {
    request_headers: { "X-Cookie": value },
    text: `cookie=${sent};`,
  }, `-H 'X-Cookie: ${value}'`);
function proxied(url: string, outcome: string, proxy: string, fields: FieldValues = {}): Row {
  const address = fields.address === undefined ? "" : `--connect-to ::${fields.address}`;
  return row(url, outcome, { proxy, ...fields }, `-x ${proxy} ${address}`);
}
const PROXY = "http://bob:s%65cret@127.0.0.1:3128";
const CLIENT = { cert_file: "$PWD/client.crt", key_file: "$PWD/client.key" };
const CLIENT_FLAGS = "--cert client.crt --key client.key";

// deno-fmt-ignore
const ROWS: readonly Row[] = [
  row("http://web.test/", "pass", FINE),
  row("https://web.test/", "pass", FINE),
  row("http://[::1]/", "pass", FINE),
  row("http://web.test./", "pass", { address: "127.0.0.2", text: "127.0.0.2 web.test" }, "--connect-to ::127.0.0.2"),
  row("http://web.test/missing", "fail: status is 404"),
  row("http://web.test/empty", "pass", { status: 204, body: ["!x"] }),
  row("http://web.test/close", "fail: closed the connection without an answer"),
  row("http://web.test:1/", "fail: connection refused"),
  row("http://none.test/", "fail: the name does not exist"),
  row("http://web.test:443/", "fail: status is 400"),
  row("https://web.test:80/", "fail: does not speak TLS"),
  row("https://web.test:445/", "fail: refuses the TLS handshake (unrecognized name)"),
  row("http://web.test/page.txt", "pass", { method: "HEAD", body: ["!fine"] }, "-I"),
  row("http://web.test/page.txt", "pass", { ...FINE, request_headers: { "Accept-Encoding": "gzip" }, headers: { "content-encoding": "gzip" } }, "--compressed"),

  // Users.
  row("http://web.test/private", "fail: status is 401"),
  row("http://web.test/private", "pass", USER, USER_FLAG),
  row("http://ann:p%40ss%2F%C3%B6@web.test/private", "pass"),
  row("http://ann:wrong@web.test/private", "fail: http://web.test/private: status is 401"),
  row("http://ann:wrong@web.test/private", "pass", USER, USER_FLAG),
  row("https://web.test:444/", "fail: status is 400"),
  row("https://web.test:444/", "pass", { ...CLIENT, text: "CN=client" }, CLIENT_FLAGS),
  row("https://127.0.0.2:444/", "pass", CLIENT, CLIENT_FLAGS),
  row("https://127.0.0.1:444/", "fail: not valid for name", CLIENT, CLIENT_FLAGS),
  row("https://127.0.0.1:444/", "pass", { ...CLIENT, verify: false }, `${CLIENT_FLAGS} -k`),

  // Redirects.
  row("http://web.test/to?url=/private", "pass", USER, USER_FLAG),
  row("http://ann:p%40ss%2F%C3%B6@web.test/to?url=/private", "pass"),
  alone(row("http://web.test/to?url=http://ann:p%40ss%2F%C3%B6@web.test:81/private", "pass")),
  row("http://web.test/to?url=http://web.test:81/echo", "pass", { ...USER, text: "auth=;" }, USER_FLAG),
  row("http://web.test/to?url=http://www.web.test/echo", "pass", { ...USER, text: "auth=;" }, USER_FLAG),
  row("https://web.test/to?url=http://web.test/echo", "pass", { ...USER, text: "auth=;" }, USER_FLAG),
  alone(row("http://web.test/to?url=http://web.test:81/to?url=http://web.test/private", "pass", USER, USER_FLAG)),
  row("http://web.test/to?url=http://web.test:81/echo", "pass", { request_headers: { Cookie: "a=1", "X-Key": "k" }, text: "cookie=; key=k;" }, "-H 'Cookie: a=1' -H 'X-Key: k'"),
  // As in Go, and unlike curl: the password follows to https, and no header to another host.
  differs(row("http://web.test/to?url=https://web.test/private", "pass", USER, USER_FLAG)),
  differs(row("http://web.test/to?url=http://www.web.test/echo", "pass", { request_headers: { "X-Key": "k" }, text: "key=;" }, "-H 'X-Key: k'")),
  row("http://web.test/to?url=/echo", "pass", { method: "POST", request_body: "a", text: "GET auth" }, "-d a"),
  row("http://web.test/keep", "pass", { method: "POST", request_body: "a", text: "POST auth" }, "-d a"),
  row("http://web.test/loop", "fail: redirects more than 10 times"),
  row("http://web.test/gate", "pass", FINE),
  cookie("a=1=2; HttpOnly", "/echo", "a=1=2"),
  cookie("a=1; Path=/echo", "/echo/below", "a=1"),
  cookie("a=1; Path=/ech", "/echo", ""),
  cookie("a=1; Secure", "/echo", ""),
  cookie("a=1; Max-Age=0", "/echo", ""),
  cookie("a=1; Expires=Thu, 01-Jan-1970 00:00:01 GMT", "/echo", ""),
  cookie("a=1", "http://www.web.test/echo", ""),
  cookie("a=1; Domain=.web.test", "http://www.web.test/echo", "a=1"),
  cookie("a=1; Domain=test", "http://other.test/echo", ""),
  cookie("a=1; Domain=other.test", "http://other.test/echo", ""),

  // A proxy.
  proxied("http://web.test/", "pass", PROXY, FINE),
  proxied("https://web.test/", "pass", PROXY, FINE),
  proxied("http://web.test/", "fail: status is 407", "http://127.0.0.1:3128"),
  proxied("https://web.test/", "fail: the proxy does not connect", "http://bob:wrong@127.0.0.1:3128"),
  proxied("http://web.test/", "fail: 127.0.0.1:1: connection refused", "http://127.0.0.1:1"),
  proxied("http://web.test/", "pass", PROXY, { address: "127.0.0.2", text: "127.0.0.2 web.test" }),
  proxied("https://web.test/", "pass", PROXY, { address: "127.0.0.2", text: "127.0.0.2 web.test" }),
  proxied("http://web.test:8000/open", "fail: the proxy does not connect", PROXY, { address: "127.0.0.2" }),
  proxied("https://web.test:8443/request", "pass", PROXY, { body: ["host:", "!proxy-authorization"] }),

  // Python's servers close without close_notify.
  ...[{}, { verify: false }, CLIENT].flatMap((fields) => [
    row("https://web.test:8444/page.txt", "pass", { ...FINE, ...fields }),
    row("https://web.test:8443/counted", "pass", { ...FINE, ...fields }),
    row("https://web.test:8443/open", "pass", { ...FINE, ...fields }),
    row("https://web.test:8443/long", "pass", { ...FINE, ...fields }),
    row("https://web.test:8443/short", "fail: before the end of its answer", { ...FINE, ...fields }),
    row("https://web.test:8443/open?reset", "fail: reset", { ...FINE, ...fields }),
  ]),

  ...["open", "twice", "early", "bare", "gzip", "deflate", "raw-deflate", "br", "both"].map((name) => raw(name, "pass")),
  raw("transfer", "pass", FINE, "--tr-encoding"),
  raw("short", "fail: before the end of its answer"),
  raw("unfinished", "fail: before the end of its answer"),
  raw("open?reset", "fail: reset"),
  raw("ssh", "fail: sent no HTTP answer"),
  { ...raw("folded", "pass", { headers: { "x-list": "one, two", "x-name": { "match-regexp": "^St.rung$" } } }), tool: "curl -sw '%header{x-list}' web.test:8000/folded | grep 'one, two'" },
  alone(raw("upgrade?endless", "pass", { status: 101, request_headers: { Connection: "Upgrade" } })),
  alone(raw("request", "pass", { text: "connection: upgrade", request_headers: { Connection: "Upgrade" } })),
  { ...raw("stream?endless", "pass", {}), tool: "curl -sNi web.test:8000/stream?endless | grep -qm1 ' 200 '" },
  raw("stream?endless", "fail: its body did not end in time", { text: "tick", within: "8s" }, "-m 2"),
  ...["no-gzip", "no-br", "cut-gzip", "cut-br", "unknown"].map((name) => raw(name, "error: cannot be compared", { ...FINE, body: ["!fine"] })),
  alone(raw("bomb", "error: longer than 1 MiB", { body: ["!fine"] })),
  raw("latin", "pass", { text: "Störung", from: "latin1" }),
  raw("called-latin", "pass", { text: "StÃ¶rung", from: "latin1" }),
  raw("undeclared", "error: bytes that are not UTF-8", { text: "Störung" }),
  raw("utf-16", "pass", { text: "Störung", from: "utf-16" }),
  raw("koi", "pass", { text: "да", from: "koi8-r" }),
  raw("meta", "error: bytes that are not UTF-8", { text: "да" }),
  raw("other-set", "error: unknown character set", { text: "да", from: "x-none", body: ["!да"] }),
];

oracleTest("http agrees with curl", ["openssl", "curl", "nginx", "tinyproxy"], {
  files: {
    "nginx.conf": NGINX,
    "users": "ann:{PLAIN}p@ss/ö\n",
    "page.txt": TEXT,
    "tinyproxy.conf": "Port 3128\nListen 127.0.0.1\nBasicAuth bob secret\nLogLevel Critical\n",
    ...Object.fromEntries(Object.entries(ANSWERS).map(([name, bytes]) => [`${name}.http`, bytes])),
  },
  setup: `
    echo 127.0.0.1 web.test www.web.test other.test | replace /etc/hosts
    echo hosts: files | replace /etc/nsswitch.conf
    cert root - "$CA"; cert web root "$WEB,IP:127.0.0.2"; cert client root extendedKeyUsage=clientAuth
    nginx -e stderr -p "$PWD" -c nginx.conf &
    tinyproxy -d -c tinyproxy.conf &
    servers raw:8000 rawtls:8443 files:8444
    for port in 80 3128 8000 8443 8444; do await listens $port; done`,
}, ROWS);
