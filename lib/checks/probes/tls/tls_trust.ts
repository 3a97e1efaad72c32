/**
 * Decides whether a check trusts a TLS server. `tls` and `http` share this decision.
 *
 * Invariants:
 * - Trust comes only from the host's CA bundle, as `Services.trustedCertificates` returns it, and the check's
 *   `ca_file`.
 * - Nothing in a `TlsPeer` is verified until `verifyPeer` has accepted it.
 * - The handshake code in this directory only reads certificates. It never encrypts a check's data.
 * - The server's input is limited: the size of the handshake, the size of keys, and the number of signatures.
 * - An invalid certificate fails the check (`ServiceError`). An unsupported algorithm is an error
 *   (`HostError`).
 * @module
 */
import { HostError, ServiceError, WireError } from "../../../base/errors.ts";
import type { Services } from "../../../base/platform/services.ts";
import { type Certificate, decodePemBlock, pemBlocks } from "./certificate.ts";
import { type Chain, findPath, hostNameProblem, type PathResult } from "./certificate_path.ts";
import { isSignedBy } from "./signatures.ts";
import type { TlsPeer, TlsServer } from "./tls_handshake.ts";

/** The CA certificates of the node, by the text that they were last decoded from. */
const DECODED = new Map<string, readonly Certificate[]>();

type TrustSource = TlsTrust<Pick<Services, "clock" | "trustedCertificates">>;

/** Which certificates a check trusts. */
export interface TlsTrust<S = Services> {
  readonly services: S;
  /** The certificates of the check's `ca_file`, which are trusted in addition to the node's. */
  readonly further: readonly Certificate[];
}

/**
 * Verifies that a server's certificate is trusted, currently valid and issued for its name, and that the
 * server has its key. Returns the path to the trusted certificate. Rejects with `ServiceError` or
 * `HostError`.
 */
export async function verifyPeer(
  server: TlsServer,
  peer: TlsPeer,
  trust: TrustSource,
): Promise<Chain> {
  const refused = (problem: string) =>
    new ServiceError(`${server.subject}: ${problem}`, { failure: "broken" });
  try {
    const [leaf] = peer.chain;
    const found = await trustedPath(peer, trust);
    if ("problem" in found) throw refused(found.problem);
    const problem = hostNameProblem(leaf, server.serverName);
    if (problem !== undefined) throw refused(problem);
    if (peer.proof === undefined || await isSignedBy(leaf.key, peer.proof)) return found.path;
    throw refused("it did not sign the TLS handshake with the key of its certificate");
  } catch (cause) {
    if (!(cause instanceof HostError)) throw cause;
    throw new HostError(`${server.subject}: ${cause.message}`, { cause });
  }
}

/** The path from the certificate of a server to a trusted one. Rejects with `HostError`. */
export async function trustedPath(peer: TlsPeer, trust: TrustSource): Promise<PathResult> {
  const { services, further } = trust;
  const trusted = [...further, ...nodeCertificates(await services.trustedCertificates())];
  return await findPath(peer.chain, trusted, services.clock.wallMs());
}

/** The error for a server whose version of TLS is obsolete (RFC 8996). */
export function obsoleteError({ subject }: TlsServer, { protocol }: TlsPeer): ServiceError {
  const message = `${subject}: it speaks only ${protocol}; expected TLSv1.2 or later`;
  return new ServiceError(message, { failure: "broken" });
}

/** A malformed certificate is left out: it must not keep the others from being trusted. */
function nodeCertificates(pem: string): readonly Certificate[] {
  const certificates = DECODED.get(pem) ?? pemBlocks(pem).flatMap((block) => {
    try {
      return [decodePemBlock(block)];
    } catch (error) {
      if (error instanceof WireError) return [];
      throw error;
    }
  });
  DECODED.clear();
  DECODED.set(pem, certificates);
  return certificates;
}
