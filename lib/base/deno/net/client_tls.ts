/**
 * The connections of `gcheck` with TLS.
 * @module
 */
import { formatAddress } from "../../address.ts";
import { errorText, StreamError, UnreachableError } from "../../errors.ts";
import type { Network } from "../../platform/runtime.ts";
import { startTimer } from "../runtime.ts";
import { DenoByteStream, type DenoNetwork } from "./network.ts";

/**
 * Maps the errors of the TLS library, which are identifiers from its source code, to explanations with
 * advice.
 */
const FAILURES: readonly (readonly [RegExp, string])[] = [
  [
    // With the last two, a trusted CA has the name of the issuer, but another key.
    /UnknownIssuer|BadSignature|UnsupportedSignatureAlgorithmForPublicKey/,
    "no trusted CA issued its certificate: give the certificate of its CA with -ca-file",
  ],
  [
    /CaUsedAsEndEntity/,
    "its certificate is a CA certificate: issue a server certificate with basicConstraints=CA:FALSE",
  ],
  [/not valid for name|NotValidForName/, "its certificate is not for this name"],
  [/expired/i, "its certificate has expired"],
  [
    /InvalidContentType|handshake eof|end of file|reset/i,
    "it does not speak TLS: expected the address of its -cli-tls-bind",
  ],
];

export interface TlsClientOptions {
  /** The name or the address that the certificate must be for. */
  readonly serverName: string;
  /** Certificates in PEM that are trusted beside the CAs of Mozilla. */
  readonly trusted: () => Promise<string>;
}

/** A network whose connections use TLS. `connect` rejects with `UnreachableError` if that fails. */
export function tlsNetwork(
  network: DenoNetwork,
  options: TlsClientOptions,
): Pick<Network, "connect" | "resolve"> {
  return {
    resolve: (hostname) => network.resolve(hostname),
    async connect(to, limits) {
      const caCerts = [await options.trusted()];
      const plain = await network.connectTcp(to, limits);
      let connection: Deno.Conn = plain;
      const late = Promise.withResolvers<never>();
      const giveUp = () => late.reject(new StreamError("it does not answer"));
      const cancel = startTimer(limits.timeoutMs, giveUp);
      limits.signal?.addEventListener("abort", giveUp);
      try {
        const encrypted = await Deno.startTls(plain, { hostname: options.serverName, caCerts });
        connection = encrypted;
        await Promise.race([encrypted.handshake(), late.promise]);
        return new DenoByteStream(encrypted);
      } catch (cause) {
        connection[Symbol.dispose]();
        const text = errorText(cause);
        const why = FAILURES.find(([pattern]) => pattern.test(text))?.[1] ?? text;
        const where = formatAddress({ hostname: options.serverName, port: to.port });
        throw new UnreachableError(`no TLS connection to ${where}: ${why}`, {
          reason: "unauthorised",
          cause,
        });
      } finally {
        cancel();
        limits.signal?.removeEventListener("abort", giveUp);
      }
    },
  };
}
