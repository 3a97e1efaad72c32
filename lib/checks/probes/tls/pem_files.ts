/**
 * Reads the files with certificates and keys that checks name, and compares certificates.
 * @module
 */
import { HostError, WireError } from "../../../base/errors.ts";
import { PEM_FILE_MAX_BYTES } from "../../../base/limits.ts";
import { quote } from "../../../base/quote.ts";
import type { ServiceTls } from "../../../base/platform/services.ts";
import {
  type Certificate,
  decodeCertificate,
  decodePemCertificates,
  encodePem,
} from "./certificate.ts";
import type { ProbeContext } from "../../check_type.ts";
import { streamChunks } from "../text/file_chunks.ts";
import type { Matcher } from "../../matching/matcher.ts";
import { canonicalName } from "../../matching/name_matchers.ts";
import { type Attribute, measured } from "../../matching/observed.ts";
import type { Chain } from "./certificate_path.ts";
import type { Quantity } from "../../fields/quantity.ts";
import { readText } from "../text/read_text.ts";

const DAY_MS = 86_400_000;

/**
 * The certificates of a file in PEM, or the one of a file in DER; `undefined` if it does not exist.
 * Rejects with `HostError`, also if it has none.
 */
export async function readCertificates(
  path: string,
  context: ProbeContext,
): Promise<Chain | undefined> {
  const text = await readText(path, { maxBytes: PEM_FILE_MAX_BYTES, context });
  if (text === undefined) return undefined;
  try {
    const [first, ...others] = decodePemCertificates(text);
    if (first !== undefined) return [first, ...others];
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new HostError(`${path} cannot be read: ${error.message}`, { cause: error });
  }
  const certificate = await readDer(path, context);
  if (certificate !== undefined) return [certificate];
  throw new HostError(
    `${path} has no certificate; expected PEM (-----BEGIN CERTIFICATE-----) or DER`,
  );
}

/** The certificates of a file that must exist. Rejects with `HostError`. */
export async function requiredCertificates(path: string, context: ProbeContext): Promise<Chain> {
  const certificates = await readCertificates(path, context);
  if (certificates !== undefined) return certificates;
  throw new HostError(`${path} does not exist; expected certificates in PEM`);
}

/** The certificate and the key of a client. Rejects with `HostError`. */
export async function clientFiles(
  certificatePath: string,
  keyPath: string,
  context: ProbeContext,
): Promise<NonNullable<ServiceTls["client"]>> {
  const chain = await requiredCertificates(certificatePath, context);
  if (chain[0].version < 3) {
    throw new HostError(
      `${certificatePath} has a certificate of X.509 version ${
        chain[0].version
      }; expected version 3`,
    );
  }
  const key = await readText(keyPath, { maxBytes: PEM_FILE_MAX_BYTES, context });
  const refused = (what: string) =>
    new HostError(`${keyPath} ${what}; expected a private key in PEM without a passphrase`);
  if (key === undefined) throw refused("does not exist");
  if (!key.includes("PRIVATE KEY-----")) throw refused("has no key");
  if (/BEGIN ENCRYPTED|,ENCRYPTED/.test(key)) throw refused("has an encrypted key");
  return { certificate: encodePem(chain), key };
}

async function readDer(path: string, context: ProbeContext): Promise<Certificate | undefined> {
  const file = await context.host.openFile(path, context);
  if (file === undefined) return undefined;
  // The first chunk is larger than any certificate.
  for await (const chunk of streamChunks(file, context)) {
    try {
      return decodeCertificate(chunk.slice());
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      break;
    }
  }
  return undefined;
}

/** The whole days until the first of some certificates expires, to compare with `days_left`. */
export function daysLeft(expected: Quantity | undefined, chain: Chain, nowMs: number): Attribute {
  const first = chain.reduce((a, b) => b.expiresMs < a.expiresMs ? b : a);
  const which = first === chain[0] ? "" : `${quote(first.subject.commonName ?? "a CA")} `;
  return measured("days_left", {
    expected,
    read: () => ({ number: Math.floor((first.expiresMs - nowMs) / DAY_MS) }),
    text: ({ number }) =>
      `${number} (${which}expires at ${new Date(first.expiresMs).toISOString()})`,
  });
}

/** The names of a certificate, to compare with `names`. */
export function names(expected: Matcher | undefined, certificate: Certificate): Attribute {
  return { name: "names", expected, read: () => certificate.names.map(canonicalName) };
}
