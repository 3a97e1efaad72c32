/**
 * The receiver `email`.
 * @module
 */
import { unescape } from "node:querystring";
import { errorText, HostError } from "../../base/errors.ts";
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
  const transport = createTransport({
    host: hostname.replace(/^\[(.*)\]$/, "$1"),
    port: Number(port) || (secure ? 465 : username ? 587 : 25),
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
    throw new HostError(`${host}: ${errorText(cause)}`, { cause });
  } finally {
    transport.close();
  }
}
