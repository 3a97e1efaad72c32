/**
 * Decodes certificates (X.509, RFC 5280). Node's `X509Certificate` has no names in Deno 2.6, and some
 * certificates make it abort the process.
 * @module
 */
import { ipFromBytes } from "../../../base/address.ts";
import { DerReader, type DerValue, malformedDer, TAG, unsigned } from "./der.ts";
import {
  type PublicKey,
  readPublicKey,
  readSignatureAlgorithm,
  type SignatureAlgorithm,
} from "./signatures.ts";

/** What checks need to know of a certificate. */
export interface Certificate extends Extensions {
  readonly der: Uint8Array;
  /** 1 to 3. */
  readonly version: number;
  readonly issuer: DistinguishedName;
  readonly subject: DistinguishedName;
  readonly validFromMs: number;
  readonly expiresMs: number;
  readonly key: PublicKey;
  /** The bytes that the issuer has signed. */
  readonly signed: Uint8Array;
  /** `undefined` if the algorithm is not known. */
  readonly signatureAlgorithm: SignatureAlgorithm | undefined;
  readonly signature: Uint8Array;
}

/** The name of a subject or an issuer. */
export interface DistinguishedName {
  /** Equal for names that differ only in letter case, spaces and string types; one line a part. */
  readonly id: string;
  readonly commonName: string | undefined;
  readonly emails: readonly string[];
}

/** What the extensions of a certificate say; a field is absent with its extension. */
export interface Extensions {
  /** Its alternative names (subjectAltName). */
  readonly alternatives: readonly GeneralName[];
  /** The DNS names and IP addresses among them. */
  readonly names: readonly string[];
  /** Whether it belongs to a CA (basicConstraints). */
  readonly isCa?: boolean;
  /** Maximum number of CAs below it. */
  readonly pathLength?: number;
  /** The first byte of keyUsage. */
  readonly keyUsage?: number;
  /** Whether extendedKeyUsage allows a TLS server. */
  readonly isForServers?: boolean;
  /** The names that certificates below it may have (nameConstraints). */
  readonly permitted?: readonly GeneralName[];
  /** The names that they must not have. */
  readonly excluded?: readonly GeneralName[];
  /** Set if an extension is critical and not known, which makes the certificate unusable. */
  readonly hasUnknownCritical?: true;
}

/**
 * A name, or in a name constraint a range of names. The text of a directory name is its `id`; a range
 * of IP addresses is an address and its mask.
 */
export type GeneralName =
  | { readonly type: "dns" | "email" | "uri" | "directory"; readonly text: string }
  | { readonly type: "ip"; readonly bytes: Uint8Array };

const EXPLICIT_VERSION = 0xa0;
const EXPLICIT_EXTENSIONS = 0xa3;
const PERMITTED = 0xa0;
const EXCLUDED = 0xa1;
/** Tags of a GeneralName. */
const TEXT_NAMES: Readonly<Record<number, "email" | "dns" | "uri">> = {
  0x81: "email",
  0x82: "dns",
  0x86: "uri",
};
const DIRECTORY_NAME = 0xa4;
const IP_ADDRESS = 0x87;

const COMMON_NAME = "550403";
const EMAIL_ADDRESS = "2a864886f70d010901";
/** serverAuth, and the two of "Server Gated Cryptography" that OpenSSL takes for it. */
const SERVER_PURPOSES = ["2b06010505070301", "6086480186f8420401", "2b0601040182370a0303"];
/** Extensions that may be critical without a consequence: policies, revocation, Netscape's type. */
const IGNORED = ["551d20", "551d21", "551d24", "551d36", "551d1f", "6086480186f8420101"];

/** Readers of extensions, by their object identifier. */
const EXTENSIONS: Readonly<Record<string, (value: DerReader) => Partial<Extensions>>> = {
  "551d11"(value) {
    const alternatives = value.inner().list((list) => list.value()).flatMap(generalNameOf);
    return { alternatives, names: alternatives.flatMap(hostOf) };
  },
  "551d13"(value) {
    const fields = value.inner();
    const isCa = (fields.optional(TAG.boolean)?.[0] ?? 0) !== 0;
    const length = fields.optional(TAG.integer);
    return length === undefined ? { isCa } : { isCa, pathLength: Number(unsigned(length)) };
  },
  "551d0f": (value) => ({ keyUsage: value.next(TAG.bitString)[1] ?? 0 }),
  "551d25": (value) => ({
    isForServers: value.inner().list((list) => list.oid()).some((oid) =>
      SERVER_PURPOSES.includes(oid)
    ),
  }),
  "551d1e"(value) {
    const fields = value.inner();
    const permitted = subtreesOf(fields.optional(PERMITTED));
    return { permitted, excluded: subtreesOf(fields.optional(EXCLUDED)) };
  },
};

const DECODER = new TextDecoder();

/** Decodes a certificate in DER; what follows it is ignored. Raises `WireError`. */
export function decodeCertificate(bytes: Uint8Array): Certificate {
  const whole = new DerReader(bytes).value(TAG.sequence);
  const parts = new DerReader(whole.content);
  const signed = parts.value(TAG.sequence);
  const fields = new DerReader(signed.content);
  const version = (fields.optional(EXPLICIT_VERSION)?.at(-1) ?? 0) + 1;
  fields.next(TAG.integer); // serial number
  fields.next(TAG.sequence); // the signature algorithm once more
  const issuer = nameOf(fields.inner());
  const validity = fields.inner();
  return {
    der: whole.encoded,
    version,
    issuer,
    validFromMs: timeOf(validity.value()),
    expiresMs: timeOf(validity.value()),
    subject: nameOf(fields.inner()),
    key: readPublicKey(fields.value(TAG.sequence)),
    ...extensionsOf(fields.list((rest) => rest.value())),
    signed: signed.encoded,
    signatureAlgorithm: readSignatureAlgorithm(parts.inner()),
    signature: parts.bytesOfBits(),
  };
}

/** The certificates of a file in PEM, which may hold other things as well. Raises `WireError`. */
export function decodePemCertificates(text: string): Certificate[] {
  return pemBlocks(text).map(decodePemBlock);
}

/** The base64 text of each certificate of a file in PEM. */
export function pemBlocks(text: string): string[] {
  const blocks = text.split(/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----/).slice(1);
  return blocks.map((block) => block.split("-----", 1)[0]!);
}

/** Decodes one of the `pemBlocks`. Raises `WireError`. */
export function decodePemBlock(base64: string): Certificate {
  let der: Uint8Array;
  try {
    der = Uint8Array.fromBase64(base64);
  } catch {
    throw malformedDer("is not in base64");
  }
  return decodeCertificate(der);
}

/** Encodes certificates in PEM. */
export function encodePem(certificates: readonly Certificate[]): string {
  return certificates.map(({ der }) => {
    const lines = der.toBase64().replaceAll(/.{1,64}/g, "$&\n");
    return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
  }).join("");
}

function extensionsOf(lastFields: readonly DerValue[]): Extensions {
  const found: Extensions = { alternatives: [], names: [] };
  const field = lastFields.find(({ tag }) => tag === EXPLICIT_EXTENSIONS);
  if (field === undefined) return found;
  for (const extension of new DerReader(field.content).inner().list((list) => list.inner())) {
    const oid = extension.oid();
    const isCritical = (extension.optional(TAG.boolean)?.[0] ?? 0) !== 0;
    const read = EXTENSIONS[oid];
    if (read !== undefined) Object.assign(found, read(extension.inner(TAG.octetString)));
    else if (isCritical && !IGNORED.includes(oid)) {
      Object.assign(found, { hasUnknownCritical: true });
    }
  }
  return found;
}

/** Nothing for other types of names. */
function generalNameOf({ tag, content }: DerValue): GeneralName[] {
  if (tag === IP_ADDRESS) return [{ type: "ip", bytes: content }];
  if (tag === DIRECTORY_NAME) {
    return [{ type: "directory", text: nameOf(new DerReader(content).inner()).id }];
  }
  const type = TEXT_NAMES[tag];
  return type === undefined ? [] : [{ type, text: DECODER.decode(content) }];
}

function hostOf(name: GeneralName): string[] {
  if (name.type !== "ip") return name.type === "dns" ? [name.text] : [];
  const { bytes } = name;
  if (bytes.length === 4 || bytes.length === 16) return [ipFromBytes(bytes)];
  throw malformedDer(`has an IP address of ${bytes.length} bytes`);
}

function subtreesOf(list: Uint8Array = new Uint8Array()): GeneralName[] {
  return new DerReader(list).list((subtrees) => subtrees.inner().value()).flatMap(generalNameOf);
}

function nameOf(name: DerReader): DistinguishedName {
  const parts = name.list((sets) => sets.inner(TAG.set).list((set) => set.inner())).flat()
    .map((part) => ({ oid: part.oid(), text: textOf(part.value()) }));
  const lines = parts.map(({ oid, text }) =>
    `${oid}=${text.trim().replaceAll(/\s+/g, " ").toLowerCase()}\n`
  );
  const commonName = parts.findLast(({ oid }) => oid === COMMON_NAME)?.text;
  const emails = parts.filter(({ oid }) => oid === EMAIL_ADDRESS).map(({ text }) => text);
  return { id: lines.join(""), commonName, emails };
}

function textOf({ tag, content }: DerValue): string {
  return (tag === TAG.bmpString ? new TextDecoder("utf-16be") : DECODER).decode(content);
}

/** UTCTime has two digits of the year, from 1950 to 2049 (RFC 5280, section 4.1.2.5). */
function timeOf({ tag, content }: DerValue): number {
  const text = DECODER.decode(content);
  const long = tag === TAG.utcTime ? `${Number(text.slice(0, 2)) < 50 ? 20 : 19}${text}` : text;
  const time = long.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/, "$1-$2-$3T$4:$5:$6Z");
  const ms = Date.parse(time);
  const isTime = tag === TAG.utcTime || tag === TAG.generalizedTime;
  if (isTime && time !== long && !Number.isNaN(ms)) return ms;
  throw malformedDer("has no valid time");
}
