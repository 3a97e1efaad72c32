/**
 * The receiver `email`.
 * @module
 */
import { unescape } from "node:querystring";
import { formatAddress, type HostPort } from "../../base/address.ts";
import { errorText, HostError } from "../../base/errors.ts";
import { negotiateTls } from "../../checks/probes/tls/starttls.ts";
import { inspectTls, type TlsServer } from "../../checks/probes/tls/tls_handshake.ts";
import { verifyPeer } from "../../checks/probes/tls/tls_trust.ts";
import { createTransport } from "../../std/nodemailer.ts";
import type { Notification } from "../alert.ts";
import type { Destination } from "../receiver_settings.ts";
import { headlineOf } from "../wording.ts";
import type { Attempt } from "./http.ts";

/**
 * Sends a notification by SMTP. `smtp://` uses STARTTLS if the server offers it, and requires it
 * before a password is sent. Rejects with `HostError` or `ServiceError`.
 */
export async function sendMail(
  { smtp, from, to }: Destination & { readonly kind: "email" },
  { id, sender, text, alerts, test }: Notification,
  attempt: Attempt,
): Promise<void> {
  const { services, timeoutMs } = attempt;
  const { protocol, host, hostname, port, username, password } = new URL(smtp);
  const secure = protocol === "smtps:";
  const server = {
    hostname: hostname.replace(/^\[(.*)\]$/, "$1"),
    port: Number(port) || (secure ? 465 : username ? 587 : 25),
  };
  const endMs = services.clock.nowMs() + timeoutMs;
  const transport = createTransport({
    host: server.hostname,
    port: server.port,
    secure,
    name: sender.replaceAll(/[^A-Za-z0-9.]/g, "-"),
    tls: { ca: await services.trustedCertificates() },
    ...(username && {
      requireTLS: true,
      auth: { user: unescape(username), pass: unescape(password) },
    }),
    dnsTimeout: timeoutMs,
    connectionTimeout: timeoutMs,
    greetingTimeout: timeoutMs,
    socketTimeout: timeoutMs,
  });
  const further = alerts.length > 1 ? `, and ${alerts.length - 1} more` : "";
  try {
    await transport.sendMail({
      from,
      to: [...to],
      subject: test ? text : headlineOf(alerts[0]!) + further,
      messageId: `<${id}@gossipcheck>`,
      headers: { "Auto-Submitted": "auto-generated" },
      text: `${text}\n\nSent by gossipcheck on ${sender}.\n`,
    });
  } catch (cause) {
    if ((cause as { code?: string }).code === "ESOCKET") {
      const rest = { ...attempt, timeoutMs: endMs - services.clock.nowMs() };
      await mustBeTrusted(server, { secure }, rest);
    }
    throw new HostError(`${host}: ${errorText(cause)}`, { cause });
  } finally {
    transport.close();
  }
}

/**
 * Rejects with the fault of a server's certificate, if it shows one. The runtime names a wrong
 * reason for such a handshake, or none.
 */
async function mustBeTrusted(
  to: HostPort,
  { secure }: { secure: boolean },
  attempt: Attempt,
): Promise<void> {
  const { services } = attempt;
  using streams = new DisposableStack();
  const server: TlsServer = {
    subject: formatAddress(to),
    serverName: to.hostname,
    async connect() {
      const stream = streams.adopt(await services.connect(to, attempt), (each) => each.close());
      if (!secure) await negotiateTls(stream, "smtp", server.subject);
      return stream;
    },
  };
  const peer = await inspectTls(server).catch(() => undefined);
  if (peer !== undefined) await verifyPeer(server, peer, { services, further: [] });
}
