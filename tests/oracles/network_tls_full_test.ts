/** `tls` and `cert_file` beside OpenSSL, and the TLS of `http` beside curl. */
import { print } from "../../scripts/print.ts";
import type { FieldValues } from "../../lib/checks/check_type.ts";
import { oracleTest, type Row } from "../support/network_oracle.ts";

const CERTIFICATES = String.raw`
cert root - "$CA" -days 4000
cert web root "$WEB"
KEY=rsa:2048 cert rsa-root - "$CA"
key() { cp $1.key $2.key; }
for name in rsa pss-signed sha1; do key rsa-root $name; done
cert rsa rsa-root "$WEB" -sha384
cert pss-signed rsa-root "$WEB" -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest
cert sha1 rsa-root "$WEB" -sha1
KEY=rsa-pss cert pss root "$WEB"
KEY=rsa:1024 cert small root "$WEB"
for curve in P-384 P-521 brainpoolP256r1; do
  KEY="ec -pkeyopt ec_paramgen_curve:$curve"
  cert $curve-ca root "$CA"; cert $curve $curve-ca "$WEB"
done
KEY=ed25519; cert $KEY-ca root "$CA"; cert $KEY $KEY-ca "$WEB"
unset KEY
below() { name=$1 extensions=$2; shift 2; cert $name-ca root "$extensions" "$@"; cert $name $name-ca "$WEB"; }
below chained "$CA"
below short "$CA" -days 3
below old "$CA" -days -1
below no-ca basicConstraints=CA:FALSE
below no-sign "$CA\nkeyUsage=digitalSignature"
below inside "$CA\nnameConstraints=critical,permitted;DNS:test"
below outside "$CA\nnameConstraints=critical,permitted;DNS:b.test"
below excluded "$CA\nnameConstraints=critical,excluded;DNS:.test"
cert range-ca root "$CA\nnameConstraints=critical,permitted;IP:10.0.0.0/255.0.0.0"
cert range range-ca "$WEB,IP:127.0.0.1"
cert as-dns root subjectAltName=DNS:127.0.0.1
CN=127.0.0.1 cert as-common root basicConstraints=CA:FALSE
limit() { cert $1-ca root "$CA\nnameConstraints=critical,$2"; }
limit mail 'permitted;email:corp.test,permitted;email:.lab.test,excluded;email:root@corp.test'
cert mail-in mail-ca "$WEB,email:a@Corp.test,email:a@x.lab.test"
cert mail-out mail-ca "$WEB,email:a@x.corp.test"
cert mailbox mail-ca "$WEB,email:root@corp.test"
CN=web/emailAddress=a@other.test cert mail-subject mail-ca "$WEB"
limit uri 'permitted;URI:.corp.test'
cert uri-in uri-ca "$WEB,URI:spiffe://a.corp.test/web"; cert uri-out uri-ca "$WEB,URI:spiffe://other.test/web"
limit dir 'permitted;dirName:d\n[d]\nCN=corp'
CN=corp/OU=web cert dir-in dir-ca "$WEB"; cert dir-out dir-ca "$WEB"
CN=corp/OU=web cert dir-alt dir-ca "$WEB,dirName:d\n[d]\nCN=other"
cert dir-below-ca dir-ca "$CA"; CN=corp/OU=web cert dir-below dir-below-ca "$WEB"
cert named-ca inside-ca "$CA\nsubjectAltName=DNS:ca.example"; cert named named-ca "$WEB"
CN=web.example cert common-out inside-ca subjectAltName=IP:127.0.0.1
KEY=ed448 cert ed448 root "$WEB"
KEY=ed448 cert by-ed448-ca root "$CA"; cert by-ed448 by-ed448-ca "$WEB"
cert sha512 root "$WEB" -sha512
below policy "$CA\npolicyConstraints=critical,inhibitPolicyMapping:0"
cert last-ca root "$CA,pathlen:0"; cert deep-ca last-ca "$CA"; cert deep deep-ca "$WEB"
cert expired root "$WEB" -days -1
shifted +2d cert future root "$WEB"
cert old-root - "$CA" -days -1; cert old-rooted old-root "$WEB"
cert other root subjectAltName=DNS:other.test
cert forms root 'subjectAltName=DNS:WEB.Test,DNS:*.cdn.test,DNS:*.test,IP:127.0.0.1,IP:2001:db8::a'
CN=web.test cert common root basicConstraints=CA:FALSE
CN=web.test cert v1 root ""
CN=web.test cert shadowed root subjectAltName=DNS:other.test
cert for-clients root "$WEB\nextendedKeyUsage=clientAuth"
cert critical root "$WEB\n1.2.3.4=critical,ASN1:NULL"
cert own - "$WEB\n$CA"; cert own-leaf - "$WEB"; CN=web.test cert own-common - "$CA"
CN=root cert false-root - "$CA"; cert forged false-root "$WEB"
cert node-root - "$CA"; cert of-node node-root "$WEB"
cert removed-root - "$CA"; cert removed removed-root "$WEB"
# The root once more, signed by an expired one.
key root cross; CN=root cert cross old-root "$CA" -days -1
with() { name=$1; key $2 $name; cp $2.crt $name.crt; shift; for each; do cat $each.crt; done >$name.chain; }
with crossed web cross
with incomplete chained
with disordered chained other root chained-ca
cat root.crt rsa-root.crt old-root.crt >ca.pem
mount -t tmpfs none /etc/ssl/certs; cp node-root.crt /etc/ssl/certs/ca-certificates.crt
# Stands for a root that the runtime has built in.
export DENO_CERT=$PWD/removed-root.crt
unset SSL_CERT_FILE SSL_CERT_DIR CURL_CA_BUNDLE
# serve PORT NAME [FLAGS]
serve() {
  port=$1 name=$2; shift 2
  sed '1,/END/d' $name.chain >$port.pem; [ ! -s $port.pem ] || set -- -cert_chain $port.pem "$@"
  openssl s_server -quiet -www -accept $port -cipher ALL@SECLEVEL=0 -cert $name.crt -key $name.key "$@" &
}
`;

/** A server of OpenSSL, and what checks say of it. */
interface State {
  readonly name: string;
  /** Its certificate, and further flags. */
  readonly server: string;
  readonly outcome: string;
  /** The outcome of `http`, if it is another. */
  readonly http?: string;
  /** Default: `web.test`. */
  readonly host?: string;
  /** The trusted file; default: `ca.pem`. Empty for the CAs of the node. */
  readonly ca?: string;
  /** The checks for which the tool differs. */
  readonly differs?: readonly string[];
  /** Set if the machine's configuration of OpenSSL decides whether the tools succeed. */
  readonly withoutTools?: true;
  /** Set if the version of Deno decides whether `http` passes or is an error. */
  readonly withoutHttp?: true;
}

const UNTRUSTED = "fail: no trusted CA issued its certificate";
const OTHER_NAME = "fail: not valid for name";
const onlyTls = { outcome: "pass", http: "error: TLS library", differs: ["http"] };
const older = { outcome: "pass", http: "error: no cipher suite", differs: ["http"] };

/** Some builds of OpenSSL have no such suites. */
const HAS_DHE = new Deno.Command("/bin/sh", { args: ["-c", "openssl ciphers kDHE"] })
  .outputSync().success;
if (!HAS_DHE) print("the TLS server with DHE is left out: this OpenSSL has no such cipher suite");

// deno-fmt-ignore
const STATES: readonly State[] = [
  { name: "TLS 1.3", server: "web", outcome: "pass" },
  { name: "TLS 1.2", server: "web -tls1_2", outcome: "pass" },
  { name: "TLS 1.1", server: "web -tls1_1", outcome: "fail: speaks only TLSv1.1" },
  { name: "AES-256 and P-384", server: "web -ciphersuites TLS_AES_256_GCM_SHA384 -groups P-384", outcome: "pass" },
  { name: "ChaCha20 and P-256", server: "web -ciphersuites TLS_CHACHA20_POLY1305_SHA256 -groups P-256", outcome: "pass" },
  { name: "only X448", server: "web -tls1_3 -groups X448", outcome: "error: key exchange", withoutTools: true },
  { name: "small, padded records", server: "rsa -max_send_frag 512 -record_padding 256", outcome: "pass" },
  { name: "RSA key exchange", server: "rsa -tls1_2 -cipher AES256-GCM-SHA384", ...older },
  { name: "CBC", server: "rsa -tls1_2 -cipher ECDHE-RSA-AES256-SHA384", ...older },
  ...HAS_DHE ? [{ name: "DHE", server: "rsa -tls1_2 -cipher DHE-RSA-AES128-GCM-SHA256", ...older, withoutTools: true }] : [],
  { name: "no encryption", server: "rsa -tls1_2 -cipher NULL-SHA256@SECLEVEL=0", outcome: "fail: refuses the TLS handshake" },
  { name: "RSA in TLS 1.2", server: "rsa -tls1_2 -sigalgs RSA+SHA512", outcome: "pass" },
  { name: "signed with PSS", server: "pss-signed", outcome: "pass" },
  { name: "a key for PSS", server: "pss", outcome: "pass", http: "error: TLS library", differs: ["http"] },
  { name: "P-384", server: "P-384", outcome: "pass" },
  { name: "P-521", server: "P-521", outcome: "pass" },
  { name: "Ed25519", server: "ed25519", outcome: "pass" },
  { name: "Brainpool", server: "brainpoolP256r1", outcome: "fail: refuses the TLS handshake" },
  { name: "RSA-1024", server: "small", outcome: "fail: 1024 bits" },
  { name: "SHA-1", server: "sha1", outcome: "fail: SHA-1" },
  { name: "an intermediate", server: "chained", outcome: "pass" },
  { name: "a missing intermediate", server: "incomplete", outcome: `${UNTRUSTED}: its chain lacks the certificate of "` },
  { name: "a chain out of order", server: "disordered", outcome: "pass" },
  { name: "an expired cross-certificate", server: "crossed", outcome: "pass" },
  { name: "expired", server: "expired", outcome: "fail: its certificate expired" },
  { name: "not yet valid", server: "future", outcome: "fail: not valid before" },
  { name: "an expired intermediate", server: "old", outcome: 'fail: "old-ca" expired' },
  { name: "an expired root", server: "old-rooted", outcome: 'fail: "old-root" expired' },
  { name: "issued by no CA", server: "no-ca", outcome: "fail: not allowed to issue" },
  { name: "issued without keyCertSign", server: "no-sign", outcome: "fail: not allowed to issue" },
  { name: "too long a path", server: "deep", outcome: "fail: allows 0 CAs below it" },
  { name: "a permitted name", server: "inside", outcome: "pass" },
  { name: "a name that is not permitted", server: "outside", outcome: "fail: does not allow the name" },
  { name: "an excluded name", server: "excluded", outcome: "fail: does not allow the name" },
  { name: "an address that is not permitted", server: "range", outcome: "fail: does not allow the name" },
  { name: "permitted e-mail addresses", server: "mail-in", ...onlyTls },
  { name: "an e-mail address that is not permitted", server: "mail-out", outcome: 'fail: does not allow the name "a@x.corp.test"' },
  { name: "an excluded mailbox", server: "mailbox", outcome: "fail: does not allow the name" },
  { name: "an e-mail address in the subject", server: "mail-subject", outcome: "fail: does not allow the name" },
  { name: "a permitted URI", server: "uri-in", outcome: "pass", withoutHttp: true },
  { name: "a URI that is not permitted", server: "uri-out", outcome: "fail: does not allow the name" },
  { name: "a permitted subject", server: "dir-in", ...onlyTls },
  { name: "a subject that is not permitted", server: "dir-out", outcome: "fail: does not allow the subject" },
  { name: "a directory name that is not permitted", server: "dir-alt", outcome: "fail: does not allow a directory name" },
  { name: "the subject of an intermediate", server: "dir-below", outcome: 'fail: the subject in the certificate of its CA "dir-below-ca"' },
  { name: "the name of an intermediate", server: "named", outcome: 'fail: does not allow the name "ca.example"' },
  { name: "a common name beside an address", server: "common-out", host: "127.0.0.1", outcome: "fail: does not allow the name" },
  { name: "policy constraints", server: "policy", ...onlyTls },
  { name: "Ed448", server: "ed448 -sigalgs ed448", ...onlyTls, withoutTools: true },
  { name: "a CA with Ed448", server: "by-ed448", ...onlyTls },
  { name: "P-521 in TLS 1.2", server: "P-521 -tls1_2", ...older },
  { name: "P-256 with SHA-512", server: "sha512", outcome: "pass", withoutHttp: true },
  { name: "an address as a DNS name", server: "as-dns", host: "127.0.0.1", outcome: "fail: as a DNS name" },
  { name: "an address as the common name", server: "as-common", host: "127.0.0.1", outcome: "pass", differs: ["tls"] },
  { name: "for clients", server: "for-clients", outcome: "fail: not for servers" },
  { name: "an unknown critical extension", server: "critical", outcome: "fail: unknown critical" },
  { name: "a CA of the same name", server: "forged", outcome: UNTRUSTED },
  { name: "another name", server: "other", outcome: OTHER_NAME },
  { name: "capital letters", server: "forms", outcome: "pass" },
  { name: "a wildcard", server: "forms", host: "a.cdn.test", outcome: "pass" },
  { name: "two labels for a wildcard", server: "forms", host: "a.b.cdn.test", outcome: OTHER_NAME },
  { name: "a wildcard below a top-level domain", server: "forms", host: "b.test", outcome: OTHER_NAME },
  { name: "an address", server: "forms", host: "127.0.0.1", outcome: "pass" },
  { name: "a missing address", server: "web", host: "127.0.0.1", outcome: OTHER_NAME },
  { name: "only a common name", server: "common", outcome: "pass" },
  { name: "X.509 version 1", server: "v1", outcome: "pass" },
  { name: "a common name beside others", server: "shadowed", outcome: OTHER_NAME },
  { name: "a certificate by SNI", server: "other -servername web.test -cert2 web.crt -key2 web.key", outcome: "pass" },
  { name: "self-signed", server: "own", outcome: UNTRUSTED },
  { name: "self-signed and trusted", server: "own", ca: "own.crt", outcome: "pass" },
  { name: "self-signed without CA:TRUE", server: "own-leaf", ca: "own-leaf.crt", outcome: "pass" },
  { name: "self-signed with a common name", server: "own-common", ca: "own-common.crt", outcome: "pass" },
  { name: "self-signed for another name", server: "own", ca: "own.crt", host: "b.test", outcome: OTHER_NAME },
  { name: "trusted without its CA", server: "web", ca: "web.crt", outcome: "pass" },
  { name: "a trusted intermediate", server: "incomplete", ca: "chained-ca.crt", outcome: "pass" },
  { name: "a CA of the node", server: "of-node", ca: "", outcome: "pass" },
  { name: "a CA that the node has removed", server: "removed", ca: "", outcome: UNTRUSTED },
  { name: "an optional client certificate", server: "web -verify 1", outcome: "pass" },
  { name: "a required client certificate", server: "web -Verify 1", outcome: "pass", http: "fail: requires the certificate" },
  { name: "the same in TLS 1.2", server: "web -tls1_2 -Verify 1", outcome: "pass", http: "fail: requires the certificate" },
];

const portOf = (server: string) => 4000 + STATES.findIndex((state) => state.server === server);
/** `tls` does not ask whether the server accepts a client: this one has a certificate. */
const client = (port: number, flags: string) =>
  `openssl s_client -connect 127.0.0.1:${port} -cert web.crt -key web.key -verify 9 ` +
  `-verify_return_error -partial_chain -auth_level 2 ${flags}`;

function rowsOf(state: State): Row[] {
  const { name, outcome, http = outcome, host = "web.test", ca = "ca.pem", differs = [] } = state;
  const port = portOf(state.server);
  const common = { within: "40s", ...ca !== "" && { ca_file: `$PWD/${ca}` } };
  const named = /^\d/.test(host)
    ? `-verify_ip ${host}`
    : `-servername ${host} -verify_hostname ${host}`;
  const url = `https://${host}:${port}/`;
  const file = ca || "/etc/ssl/certs/ca-certificates.crt";
  return [{
    name: `tls, ${name}`,
    check: { type: "tls", host: "127.0.0.1", port, server_name: host, ...common },
    outcome,
    tool: state.withoutTools ? undefined : client(port, `${named} -CAfile ${file}`),
    differs: differs.includes("tls"),
  }, {
    name: `http, ${name}`,
    check: { type: "http", url, address: "127.0.0.1", ...common },
    outcome: http,
    tool: state.withoutTools
      ? undefined
      : `curl -fsS --connect-to ::127.0.0.1 --cacert ${file} ${url}`,
    differs: differs.includes("http"),
  }].slice(0, state.withoutHttp ? 1 : 2);
}

const tls = (server: string | number, fields: FieldValues = {}) => ({
  type: "tls",
  host: "127.0.0.1",
  port: typeof server === "string" ? portOf(server) : server,
  server_name: "web.test",
  ca_file: "$PWD/ca.pem",
  within: "40s",
  ...fields,
});
const unverified = (server: string, outcome: string, differs = false): Row => ({
  name: `http without verify, ${server}`,
  check: {
    type: "http",
    url: `https://127.0.0.1:${portOf(server)}/`,
    verify: false,
    within: "40s",
  },
  outcome,
  tool: `curl -fsSk https://127.0.0.1:${portOf(server)}/`,
  differs,
});
const inDays = (days: number) => `-CAfile ca.pem -attime $(($(date +%s) + ${days} * 86400))`;
const starttls = (protocol: string, port: number, outcome: string): Row => ({
  name: `starttls of ${protocol} at port ${port}`,
  check: tls(port, { starttls: protocol }),
  outcome,
  tool: client(port, `-starttls ${protocol} -CAfile ca.pem -verify_hostname web.test`),
});
const file = (name: string, fields: FieldValues, outcome: string, tool: string): Row => ({
  name: `cert_file, ${name}`,
  check: { type: "cert_file", path: `$PWD/${name}`, ...fields },
  outcome,
  tool,
});
const checkend = (name: string, days = 0) => `openssl x509 -in ${name} -checkend ${days * 86_400}`;

// deno-fmt-ignore
const FURTHER_ROWS: readonly Row[] = [
  { name: "days of a chain", check: tls("chained", { days_left: ">=14" }), outcome: "pass", tool: client(portOf("chained"), inDays(14)) },
  { name: "days of a cross-certificate", check: tls("crossed", { days_left: ">=14", verify: false }), outcome: "pass", tool: client(portOf("crossed"), inDays(14)) },
  { name: "days of an intermediate", check: tls(3990, { days_left: ">=14" }), outcome: 'fail: "short-ca" expires', tool: client(3990, inDays(14)) },
  { name: "days of an expired intermediate", check: tls("old", { days_left: ">=0", verify: false }), outcome: 'fail: "old-ca" expires' },
  { name: "forms of names", check: tls("forms", { names: ["web.TEST", "2001:DB8:0::A"] }), outcome: "pass" },
  { name: "an obsolete version by name", check: tls("web -tls1_1", { protocol: "TLSv1.1" }), outcome: "pass" },
  { name: "another version", check: tls("web -tls1_2", { protocol: "TLSv1.3" }), outcome: 'fail: protocol is "TLSv1.2"' },
  { name: "a password for a self-signed server", outcome: "error: cannot send a password",
    check: { type: "http", url: `https://a:b@web.test:${portOf("own")}/`, address: "127.0.0.1", ca_file: "$PWD/own.crt", within: "40s" } },
  { name: "a token in the query for a self-signed server", outcome: "error: cannot send a password",
    check: { type: "http", url: `https://web.test:${portOf("own")}/?token=abc`, address: "127.0.0.1", ca_file: "$PWD/own.crt", within: "40s" } },
  unverified("expired", "pass"),
  unverified("v1", "pass"),
  unverified("web -tls1_1", "fail: speaks only TLSv1.1"),
  unverified("rsa -tls1_2 -cipher AES256-GCM-SHA384", "error: no cipher suite", true),
  unverified("web -Verify 1", "fail: requires the certificate"),
  unverified("web -tls1_2 -Verify 1", "fail: requires the certificate"),
  starttls("smtp", 25, "pass"),
  starttls("smtp", 26, "fail: 454 TLS not available"),
  starttls("imap", 143, "pass"),
  starttls("imap", 144, "fail: NO not available"),
  starttls("ldap", 389, "pass"),
  starttls("ldap", 390, "fail: result code 2"),
  starttls("ldap", 391, "pass"),
  starttls("postgres", 5432, "pass"),
  starttls("postgres", 5433, "fail: does not offer TLS"),
  { name: "the port of a protocol", check: { type: "tls", host: "127.0.0.1", starttls: "imap", verify: false, within: "40s" }, outcome: "pass" },
  { name: "starttls of another protocol", check: tls(143, { starttls: "smtp" }), outcome: "fail: expected an SMTP greeting" },
  { name: "no starttls", check: tls(25), outcome: "fail: does not speak TLS", tool: client(25, "") },
  { name: "a closed connection", check: tls(3991), outcome: "fail: closed the connection", tool: client(3991, "") },
  { name: "a closed port", check: tls(1), outcome: "fail: connection refused", tool: client(1, "") },
  { name: "a silent server", check: tls(3992, { within: "1s" }), outcome: "fail: no answer within 1 s" },
  file("web.crt", { days_left: ">=14" }, "pass", checkend("web.crt", 14)),
  file("short-ca.crt", { days_left: ">=14" }, "fail: days_left is 2", checkend("short-ca.crt", 14)),
  file("short.chain", { days_left: ">=14" }, 'fail: "short-ca" expires', `openssl verify ${inDays(14)} -untrusted short.chain short.crt`),
  file("expired.crt", {}, "fail: days_left is -2", checkend("expired.crt")),
  file("future.crt", {}, "fail: valid from", "openssl verify -CAfile ca.pem future.crt"),
  file("forms.crt", { names: ["Web.test."] }, "pass", "openssl x509 -in forms.crt -checkhost Web.test | grep 'does match'"),
  ...["v1.crt", "brainpoolP256r1.crt", "web.der", "trusted.pem", "windows.pem", "far.crt"].map((name) => file(name, {}, "pass", checkend(name))),
  file("web.key", {}, "error: has no certificate", checkend("web.key")),
  file("cut.pem", {}, "error: cannot be read", checkend("cut.pem")),
];

const SERVERS = [...new Set(STATES.map(({ server }) => server))];

oracleTest("certificates and handshakes are judged as by OpenSSL and curl", ["openssl", "curl"], {
  setup: `${CERTIFICATES}
    ${SERVERS.map((server) => `serve ${portOf(server)} ${server}`).join("\n")}
    serve 3990 short
    servers smtp:25 smtp-plain:26 imap:143 imap-plain:144 ldap:389 ldap-plain:390 ldap-long:391 \\
      postgres:5432 postgres-plain:5433 closing:3991 silent:3992
    openssl x509 -in web.crt -outform der -out web.der
    openssl x509 -in web.crt -addtrust serverAuth -out trusted.pem
    { printf '\\357\\273\\277'; openssl x509 -in web.crt -text; } | sed 's/$/\\r/' >windows.pem
    sed 3d web.crt >cut.pem
    cert far root "$WEB" -days 40000
    for port in ${SERVERS.map(portOf).join(" ")} 3990 3992; do await listens $port; done`,
}, [...STATES.flatMap(rowsOf), ...FURTHER_ROWS]);
