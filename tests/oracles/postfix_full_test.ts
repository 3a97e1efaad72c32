/**
 * Mail to Debian's Postfix with its default settings and a certificate that signs itself. The instance
 * has folders and a PID namespace of its own, listens on loopback, and discards what it accepts.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { TestCluster } from "../support/cluster.ts";
import { freePort } from "../support/free_port.ts";
import { hasPrograms } from "../support/hosts/service_servers.ts";
import { eventually, mustRun, TestProcess } from "../support/process.ts";

const MASTER = "/usr/lib/postfix/sbin/master";
const ignore = Deno.uid() !== 0 || !hasPrograms("unshare", "openssl", "postfix");
const because = ignore ? " (skipped, this test needs root and postfix)" : "";

/** The servers, each with the settings in which it differs. */
const SERVERS = {
  usual: "",
  strict: "smtpd_helo_restrictions=reject_non_fqdn_helo_hostname,reject_invalid_helo_hostname",
  keyless: "smtpd_tls_cert_file=/missing",
  obsolete: "smtpd_tls_protocols=<=TLSv1",
  slow: "smtpd_end_of_data_restrictions=sleep,11",
};

async function startPostfix(cluster: TestCluster) {
  const folder = cluster.path("postfix");
  for (const name of ["etc", "queue"]) Deno.mkdirSync(`${folder}/${name}`, { recursive: true });
  Deno.chmodSync(cluster.directory, 0o711);
  const certificate = `${folder}/certificate.pem`;
  await mustRun({
    program: "openssl",
    args: (`req -x509 -newkey rsa:2048 -nodes -keyout ${folder}/key.pem -out ${certificate} ` +
      "-subj /CN=localhost -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:localhost")
      .split(" "),
  });
  const defaults = ["debian", "tls"]
    .map((name) => Deno.readTextFileSync(`/usr/share/postfix/main.cf.${name}`)).join("\n")
    .replace("/etc/ssl/certs/ssl-cert-snakeoil.pem", certificate)
    .replace("/etc/ssl/private/ssl-cert-snakeoil.key", `${folder}/key.pem`);
  Deno.writeTextFileSync(
    `${folder}/etc/main.cf`,
    `${defaults}
queue_directory = ${folder}/queue
data_directory = ${folder}/data
maillog_file_prefixes = ${folder}
maillog_file = ${folder}/log
myhostname = mail.example.test
mydestination = example.test
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
smtpd_peername_lookup = no
smtpd_tls_received_header = yes
alias_maps =
notify_classes =
local_transport = discard
default_transport = discard
local_recipient_maps = static:yes
smtpd_recipient_restrictions = check_recipient_access inline:{
  {gone@ = 550 no such user}, {full@ = 450 try later} }
header_checks = regexp:{ { /^(Received|Subject):/ INFO } }
body_checks = regexp:{ { /does not exist/ REJECT no such words } }
`,
  );
  const ports = Object.fromEntries(Object.keys(SERVERS).map((name) => [name, freePort()]));
  Deno.writeTextFileSync(
    `${folder}/etc/master.cf`,
    Object.entries(SERVERS).map(([name, setting]) =>
      `127.0.0.1:${ports[name]} inet n - n - - smtpd ${setting && `-o ${setting}`}\n`
    ).join("") + `cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
tlsmgr unix - - n 1000? 1 tlsmgr
rewrite unix - - n - - trivial-rewrite
discard unix - - n - - discard
postlog unix-dgram n - n - 1 postlogd
`,
  );
  await mustRun({ program: "postfix", args: ["-c", `${folder}/etc`, "check"] });
  const master = new TestProcess({
    program: "unshare",
    // The shell stays: a process that changes its user loses the signal of its parent's death.
    args: ["--pid", "--kill-child", "sh", "-c", `${MASTER} -c ${folder}/etc & wait`],
  });
  const log = () => Deno.readTextFileSync(`${folder}/log`);
  return { ports, certificate, log, [Symbol.asyncDispose]: () => master[Symbol.asyncDispose]() };
}

Deno.test(`mail reaches Postfix, or its refusal is told${because}`, { ignore }, async (t) => {
  await using cluster = new TestCluster();
  await using postfix = await startPostfix(cluster);
  await eventually(() => assertMatch(postfix.log(), /daemon started/));
  const { ports, certificate } = postfix;
  const mail = (name: string, url: string, further = {}) => (
    {
      name,
      email: `${name}@example.test`,
      from: "n@example.test",
      smtp: `smtp://${url}`,
      ...further,
    }
  );
  const usual = `localhost:${ports.usual}`;
  const configure = (...notify: object[]) => {
    const path = cluster.writeChecks("config.json", {
      "cluster-name": "prod",
      "notify-wait": "1s",
      notify,
    });
    Deno.chmodSync(path, 0o600);
    return `-config=${path}`;
  };
  const config = configure(
    ...Object.keys(SERVERS).map((name) => mail(name, `127.0.0.1:${ports[name]}`)),
    mail("trusted", usual, { ca_file: certificate, helo: "web.example.test" }),
    mail("password", `ops:hunter2@${usual}`),
    mail("downgraded", `localhost:${ports.keyless}`, { ca_file: certificate }),
    mail("some", usual, { email: ["some@example.test", "gone@example.test", "full@example.test"] }),
  );
  const node = await cluster.add("n00", { flags: [config] });
  const recipients = () =>
    Array.from(postfix.log().matchAll(/: to=<(\w+)@/g), ([, to]) => to).sort();

  await t.step("TLS is verified only if it is needed, and each server gets one copy", async () => {
    const { stdout } = await node.gcheck(["notify", "test"]);
    const expected = [
      ...Array(6).fill(/: sent$/),
      /^password .*: no trusted CA issued its certificate$|^password .*self-signed/,
      /^downgraded .*: it offers no STARTTLS/,
      /^some .*: it refused mail to gone@example.test, full@example.test: 5/,
    ];
    for (const [index, line] of expected.entries()) assertMatch(stdout.split("\n")[index], line);
    await eventually(() =>
      assertEquals(recipients(), [...Object.keys(SERVERS), "trusted", "some"].sort())
    );
    assertMatch(postfix.log(), /Received: from \[127.0.0.1] .*using TLSv1.3.* to=<usual@/);
    assertMatch(postfix.log(), /Received: from web.example.test .*using TLSv1.3.* to=<trusted@/);
  });

  await t.step("an alert whose words are refused arrives without them", async () => {
    configure(mail("alert", usual, { email: ["alert@example.test", "gone@example.test"] }));
    node.signal("SIGHUP");
    await node.events.wait(({ event }) => event === "reloaded", { what: "the reload" });
    // Postfix reads the mail undecoded: after a long path, quoted-printable could wrap the words.
    const motd = { type: "file_exists", path: "/no/motd" };
    const file = cluster.writeChecks("base.json", { motd });
    await node.gcheck(["schedule", "add", "base", "-every=1s", `-file=${file}`]);
    await eventually(async () => {
      assertEquals(recipients().filter((to) => to === "alert"), ["alert"]);
      assertMatch((await node.gcheck(["status"])).stdout, /receiver alert refused .* gone@example/);
    });
    assertMatch(postfix.log(), /no such words/);
    assertMatch(
      postfix.log(),
      /Subject: \[CRITICAL] base\/motd fails on \S+ \(cluster prod\)/,
    );
  });
});
