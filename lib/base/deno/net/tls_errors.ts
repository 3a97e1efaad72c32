/**
 * Translates the errors of the runtime's TLS library, whose messages are names from its source code.
 * @module
 */
import { type GossipcheckError, HostError, ServiceError } from "../../errors.ts";

/** Errors that are the fault of the service, and what they mean. */
const OF_SERVICE: readonly (readonly [RegExp, string])[] = [
  [
    /UnknownIssuer|unable to (get|verify)|self.signed cert/i,
    "no trusted CA issued its certificate",
  ],
  [/certificate (has )?expired|: Expired/i, "its certificate has expired"],
  [/not valid for name|NotValidForName|does not match cert/, "its certificate is for another name"],
  [/InvalidContentType|wrong version number/i, "it does not speak TLS"],
  [/alert.*certificate.?required/i, "it requires the certificate of a client"],
  [
    /alert.*(unknown.?ca|certificate|access.?denied)/i,
    "it does not accept the certificate of the client",
  ],
  [/alert/i, "it ended the TLS session with an alert"],
  [
    /handshake eof|end of file|before secure TLS/i,
    "it closed the connection during the TLS handshake",
  ],
  [/corrupt message|decrypt|misbehaved|unexpected message/i, "it broke the TLS protocol"],
  [/peer is incompatible|^write UNKNOWN$/, "the TLS handshake failed"],
];

/** An error of TLS in plain words; `undefined` for any other error. */
export function tlsError(cause: unknown, subject: string): GossipcheckError | undefined {
  const message = cause instanceof Error ? cause.message : "";
  const plain = OF_SERVICE.find(([pattern]) => pattern.test(message))?.[1];
  if (plain !== undefined) {
    return new ServiceError(`${subject}: ${plain}`, { failure: "broken", cause });
  }
  if (!/certificate/i.test(message)) return undefined;
  return new HostError(
    `${subject}: the TLS library of this program cannot verify its certificate; a tls check can`,
    { cause },
  );
}

/** Whether a service has closed its connection without the alert close_notify, as many do. */
export function isAbruptEnd(error: unknown): boolean {
  return error instanceof Error &&
    /unexpected.?(eof|end of file)|close_notify/i.test(error.message);
}
