/**
 * Reads the certificate and the key of a TLS server.
 * @module
 */
import { UsageError } from "../../errors.ts";
import { inSecretPath } from "../../secret_paths.ts";
import type { TlsFiles, TlsIdentity } from "../../platform/tls.ts";
import { readRulesFile, readSecretFile } from "../storage/secret_file.ts";

/**
 * Reads both files, and checks that the TLS library accepts them. The group of the key's file may read
 * it, as Debian's group ssl-cert does. Raises `UsageError` that names the file.
 */
export function readTlsIdentity({ certFile, keyFile }: TlsFiles): TlsIdentity {
  const cert = readCertificates(certFile);
  const key = inSecretPath(keyFile, () => {
    const text = readSecretFile(keyFile, { groupReads: true, rootReadsAll: true });
    if (text === undefined) throw new UsageError(`${keyFile} does not exist`);
    return text;
  });
  if (!key.includes("PRIVATE KEY-----") || /BEGIN ENCRYPTED|,ENCRYPTED/.test(key)) {
    throw new UsageError(`${keyFile} is not a private key in PEM without a passphrase`);
  }
  try {
    // Load the key through a listener, which throws if the key is bad. Other ways of loading it abort Deno
    // 2.6.
    Deno.listenTls({ hostname: "127.0.0.1", port: 0, cert, key }).close();
  } catch (cause) {
    throw new UsageError(
      cause instanceof Error && cause.message.includes("KeyMismatch")
        ? `the key in ${keyFile} does not belong to the first certificate in ${certFile}`
        : `${certFile} or ${keyFile} is malformed or unsupported; expected X.509 version 3 with ` +
          "RSA of at least 2048 bits, ECDSA on P-256 or P-384, or Ed25519",
      { cause },
    );
  }
  return { cert, key };
}

/** Reads certificates in PEM from a file that no other user can change. Raises `UsageError`. */
export function readCertificates(path: string): string {
  const text = readRulesFile(path);
  if (text.includes("-----BEGIN CERTIFICATE-----")) return text;
  throw new UsageError(`${path} has no certificate; expected PEM (-----BEGIN CERTIFICATE-----)`);
}

/**
 * Reads the certificates that `openssl rehash` has named in some folders, which colons separate. As in
 * OpenSSL, a folder or a file that cannot be used is left out.
 */
export function readCertificateFolders(folders: string): string[] {
  const attempt = <T>(read: () => T[]) => {
    try {
      return read();
    } catch {
      return [];
    }
  };
  return folders.split(":").filter(Boolean).flatMap((folder) =>
    attempt(() => [...Deno.readDirSync(folder)])
      .filter(({ name }) => /^[0-9a-f]{8}\.\d+$/.test(name))
      .flatMap(({ name }) => attempt(() => [readCertificates(`${folder}/${name}`)]))
  );
}
