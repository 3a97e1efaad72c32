/**
 * Certificates for tests (X.509, RFC 5280), with elliptic keys.
 * @module
 */
import { Buffer } from "node:buffer";
import { generateKeyPairSync, type KeyObject, randomBytes, sign } from "node:crypto";
import { ipToBytes, isIp } from "../../../lib/base/address.ts";

const DAY_MS = 86_400_000;
const OIDS = {
  commonName: "550403",
  ecdsaWithSha256: "2a8648ce3d040302",
  basicConstraints: "551d13",
  subjectAltName: "551d11",
};

/** A certificate with its key. */
export interface TestCertificate {
  /** In PEM. */
  readonly certificate: string;
  /** In PEM. */
  readonly key: string;
}

/** What a certificate says. */
export interface CertificateOptions {
  /** DNS names and IP addresses. */
  readonly names: readonly string[];
  /** Days from now until it expires; negative for an expired one. Default 30. */
  readonly days?: number;
}

/** A CA that issues certificates for tests. */
export class TestCa {
  readonly #name = name("gossipcheck test CA");
  readonly #keys = generateKeyPairSync("ec", { namedCurve: "P-256" });
  /** The certificate of the CA, in PEM. */
  readonly certificate = pem("CERTIFICATE", this.#issue({ subject: this.#name, isCa: true }));

  /** Issues a certificate with a new key. */
  issue({ names, days = 30 }: CertificateOptions): TestCertificate {
    const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const subject = name(names[0] ?? "");
    const certificate = this.#issue({ subject, publicKey, names, days });
    const key = privateKey.export({ type: "pkcs8", format: "pem" });
    return { certificate: pem("CERTIFICATE", certificate), key: String(key) };
  }

  #issue(
    { subject, publicKey = this.#keys.publicKey, isCa = false, names = [], days = 30 }: {
      readonly subject: Buffer;
      readonly publicKey?: KeyObject;
      readonly isCa?: boolean;
      readonly names?: readonly string[];
      readonly days?: number;
    },
  ): Buffer {
    const algorithm = der(0x30, oid(OIDS.ecdsaWithSha256));
    const endMs = Date.now() + days * DAY_MS;
    const extensions = [
      extension(OIDS.basicConstraints, der(0x30, ...(isCa ? [der(0x01, Buffer.of(0xff))] : []))),
      ...(names.length === 0 ? [] : [
        extension(OIDS.subjectAltName, der(0x30, ...names.map(alternativeName))),
      ]),
    ];
    const content = der(
      0x30,
      der(0xa0, der(0x02, Buffer.of(2))),
      der(0x02, Buffer.concat([Buffer.of(1), randomBytes(8)])),
      ...[algorithm, this.#name],
      der(0x30, time(Math.min(Date.now(), endMs) - DAY_MS), time(endMs)),
      subject,
      publicKey.export({ type: "spki", format: "der" }),
      der(0xa3, der(0x30, ...extensions)),
    );
    const signature = sign("sha256", content, this.#keys.privateKey);
    return der(0x30, content, algorithm, der(0x03, Buffer.of(0), signature));
  }
}

/** One value in DER (ITU-T X.690). */
function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const size = length < 128
    ? [length]
    : length < 256
    ? [0x81, length]
    : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...size), content]);
}

function oid(hex: string): Buffer {
  return der(0x06, Buffer.from(hex, "hex"));
}

function name(text: string): Buffer {
  return der(0x30, der(0x31, der(0x30, oid(OIDS.commonName), der(0x0c, Buffer.from(text)))));
}

function alternativeName(text: string): Buffer {
  return isIp(text) ? der(0x87, ipToBytes(text)) : der(0x82, Buffer.from(text));
}

function extension(id: string, value: Buffer): Buffer {
  return der(0x30, oid(id), der(0x04, value));
}

function time(ms: number): Buffer {
  const digits = new Date(ms).toISOString().replace(/\D/g, "").slice(2, 14);
  return der(0x17, Buffer.from(`${digits}Z`));
}

function pem(label: string, bytes: Buffer): string {
  const lines = bytes.toString("base64").match(/.{1,64}/g) ?? [];
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ""].join("\n");
}
