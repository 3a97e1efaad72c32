/**
 * Receivers over TLS: HTTPS, and aiosmtpd with STARTTLS and a login. The daemon has a mount namespace
 * in which the CA of the test is the host's only one.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { join } from "@std/path";
import { TestCluster } from "../support/cluster.ts";
import { freePort } from "../support/free_port.ts";
import { hasPrograms } from "../support/hosts/service_servers.ts";
import { eventually, runCommand, TestProcess } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { TestCa } from "../support/samples/certificates.ts";

const PYTHON = "/usr/bin/python3";
const canRun = Deno.uid() === 0 && hasPrograms("unshare", "mount", PYTHON) &&
  (await runCommand({ program: PYTHON, args: ["-c", "import aiosmtpd"] })).code === 0;
const because = canRun ? "" : " (skipped, this test needs root and python3-aiosmtpd)";
const LOGIN = "ops%40example.com:p%40ss%3Aw%2Frd";

Deno.test(`receivers verify certificates, and send secrets only over TLS${because}`, {
  ignore: !canRun,
}, async () => {
  await using cluster = new TestCluster();
  await using servers = new AsyncDisposableStack();
  const write = (name: string, text: string) => {
    Deno.writeTextFileSync(cluster.path(name), text, { mode: 0o600 });
    return cluster.path(name);
  };
  const ca = new TestCa();
  const names = ["127.0.0.1", "localhost"];
  const privateCa = new TestCa();
  const certificates = {
    good: ca.issue({ names }),
    foreign: privateCa.issue({ names }),
    expired: ca.issue({ names, days: -1 }),
    misnamed: ca.issue({ names: ["other.test"] }),
  };
  const received: string[] = [];
  const notify: object[] = [];
  const caFile = write("private.crt", privateCa.certificate);
  let heartbeat = {};
  const mailTo = (name: string, smtp: string) =>
    notify.push({ name, smtp, email: `${name}@example.com`, from: "daemon@example.com" });
  for (const [name, { certificate: cert, key }] of Object.entries(certificates)) {
    const options = { hostname: "127.0.0.1", port: 0, cert, key, onListen() {} };
    const { port } = servers.use(Deno.serve(options, async (request) => {
      await request.text();
      const { pathname } = new URL(request.url);
      received.push(`${name}: ${pathname} ${request.headers.get("authorization")}`);
      return new Response();
    })).addr;
    const isGood = name === "good";
    const kinds = isGood ? ["starttls", "smtps", "plain", "optional"] : ["starttls", "smtps"];
    const ports = Object.fromEntries(kinds.map((kind) => [kind, freePort()]));
    const mail = servers.use(
      new TestProcess({
        program: PYTHON,
        args: [
          join(PROJECT, "tests/support/mail_server.py"),
          write(`${name}.crt`, cert),
          write(`${name}.key`, key),
          ...kinds.map((kind) => `${kind}:${ports[kind]}`),
        ],
      }),
    );
    await mail.stdout.wait((line) => line === "ready", { what: "the mail servers" });
    mail.stdout.follow((line) => line === "ready" || received.push(`${name}: ${line}`));
    notify.push({ name: `${name}-hook`, webhook: `https://127.0.0.1:${port}/hook`, token: "t" });
    mailTo(`${name}-starttls`, `smtp://${LOGIN}@127.0.0.1:${ports.starttls}`);
    mailTo(`${name}-smtps`, `smtps://${LOGIN}@127.0.0.1:${ports.smtps}`);
    if (name === "foreign") {
      const url = `https://127.0.0.1:${port}`;
      notify.push({ name: "good-private", webhook: `${url}/private`, ca_file: caFile });
      notify.push({ name: "missing-ca", webhook: url, ca_file: cluster.path("missing") });
      heartbeat = { heartbeat: `${url}/beat`, "heartbeat-ca-file": caFile };
    }
    if (!isGood) continue;
    notify.push({ name: "good-pager", alertmanager: `https://u:p@localhost:${port}` });
    mailTo("good-optional", `smtp://localhost:${ports.optional}`);
    mailTo("wrong-password", `smtp://ops:hunter2@127.0.0.1:${ports.starttls}`);
    mailTo("no-tls", `smtp://${LOGIN}@127.0.0.1:${ports.plain}`);
  }
  const script = 'mount -t tmpfs certs /etc/ssl/certs && cp "$0" /etc/ssl/certs && exec "$@"';
  const trusted = write("ca-certificates.crt", ca.certificate);
  const node = await cluster.add("n00", {
    flags: [`-config=${write("config.json", JSON.stringify({ notify, ...heartbeat }))}`],
    wrap: (line) => ({
      ...line,
      program: "unshare",
      args: ["--mount", "sh", "-c", script, trusted, line.program, ...line.args],
    }),
  });

  const reasons = {
    good: /: sent$/,
    foreign: /: failed: .*: no trusted CA issued its certificate$/,
    expired: /: failed: .*: its certificate expired at /,
    misnamed:
      /: failed: .*: its certificate is not valid for name "127.0.0.1", but for "other.test"$/,
    wrong: /: failed: .*535/,
    missing: /: failed: .*missing does not exist/,
    heartbeat: /: sent$/,
    no: /: failed: .*STARTTLS/,
  };
  const { code, stdout } = await node.gcheck(["notify", "test"]);
  const lines = stdout.trimEnd().split("\n");
  assertEquals([code, lines.length], [1, notify.length + 1], stdout);
  for (const line of lines) assertMatch(line, reasons[line.split(/[- ]/)[0]]);
  assertEquals(stdout.match(/hunter2|p@ss|p%40ss/), null);
  await eventually(() =>
    assertEquals([...new Set(received)].sort(), [
      "foreign: /beat null",
      "foreign: /private null",
      `good: /api/v2/alerts Basic ${btoa("u:p")}`,
      "good: /hook Bearer t",
      "good: optional mail encrypted good-optional@example.com",
      "good: smtps login accepted",
      "good: smtps mail encrypted good-smtps@example.com",
      "good: starttls login accepted",
      "good: starttls login refused",
      "good: starttls mail encrypted good-starttls@example.com",
    ])
  );
});
