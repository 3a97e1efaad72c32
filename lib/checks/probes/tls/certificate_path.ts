/**
 * Verifies the certificates of a server as curl does with OpenSSL 3 at security level 2: a path to a
 * trusted certificate (RFC 5280, section 6) and the name (RFC 6125). Revocation is not checked.
 * @module
 */
import { equals } from "@std/bytes";
import { ipFromBytes, ipToBytes, isIp } from "../../../base/address.ts";
import { quote } from "../../../base/quote.ts";
import type { Certificate, GeneralName } from "./certificate.ts";
import { isSignedBy } from "./signatures.ts";

/** Certificates of which each is issued by the next, from that of the server on. */
export type Chain = readonly [Certificate, ...Certificate[]];

/**
 * The maximum number of signatures to verify while searching for a path, since the server controls the input.
 */
const SIGNATURES_MAX = 32;
const RSA_MIN_BITS = 2_048;
/** Bits of keyUsage: digitalSignature, keyEncipherment or keyAgreement; keyCertSign. */
const SERVER_USAGES = 0xa8;
const CA_USAGE = 0x04;

/** A path to a trusted certificate, or why there is none, as in `its certificate expired at …`. */
export type PathResult = { readonly path: Chain } | { readonly problem: string };

/**
 * Finds a valid path from the first certificate that a server sent to a trusted one. Rejects with
 * `HostError` if a signature is of an unsupported algorithm.
 */
export async function findPath(
  [leaf, ...sent]: Chain,
  trusted: readonly Certificate[],
  nowMs: number,
): Promise<PathResult> {
  // A trusted issuer comes first: servers still send expired cross-certificates of their root.
  const issuers = [...trusted.toSorted((a, b) => b.expiresMs - a.expiresMs), ...sent];
  const problems: string[] = [];
  let signatures = 0;
  const extend = async (path: Chain): Promise<Chain | undefined> => {
    const last = path.at(-1)!;
    if (trusted.some(({ der }) => equals(der, last.der))) {
      const problem = pathProblem(path, nowMs);
      if (problem === undefined) return path;
      problems.push(problem);
      return undefined;
    }
    for (const issuer of issuers) {
      if (issuer.subject.id !== last.issuer.id || path.includes(issuer)) continue;
      if (last.signatureAlgorithm?.type === "weak") {
        problems.push(`${titleOf(last, leaf)} is signed with SHA-1 or MD5`);
      } else if (++signatures <= SIGNATURES_MAX && await isSignedBy(issuer.key, last)) {
        const found = await extend([...path, issuer]);
        if (found !== undefined) return found;
      }
    }
    return undefined;
  };
  const path = await extend([leaf]);
  return path ? { path } : { problem: problems[0] ?? describeUntrusted([leaf, ...sent], trusted) };
}

/** Names the issuer at which a chain ends. A browser fetches a missing intermediate, so it may work there. */
function describeUntrusted(chain: Chain, trusted: readonly Certificate[]): string {
  const problem = "no trusted CA issued its certificate";
  const last = sentPath(chain).at(-1)!;
  const { id, commonName } = last.issuer;
  const isSelfSigned = id === last.subject.id;
  if (isSelfSigned && last === chain[0]) return problem;
  // The signature is wrong then, and no certificate is missing.
  if (trusted.some(({ subject }) => subject.id === id)) return problem;
  const issuer = commonName === undefined ? "its issuer" : quote(commonName);
  if (isSelfSigned) return `${problem}: its chain ends at the root ${issuer}`;
  return `${problem}: its chain lacks the certificate of ${issuer}; ` +
    "let the server send that intermediate, or trust that CA";
}

/** The first of the certificates that a server sent, followed by its issuers among the others. */
export function sentPath([leaf, ...others]: Chain): Chain {
  const path: [Certificate, ...Certificate[]] = [leaf];
  while (true) {
    const { issuer: { id }, subject } = path.at(-1)!;
    const issuer = others.find((each) => each.subject.id === id && !path.includes(each));
    if (issuer === undefined || subject.id === id) return path;
    path.push(issuer);
  }
}

/** Why a certificate is not valid for a DNS name or an IP address; `undefined` if it is. */
export function hostNameProblem(certificate: Certificate, host: string): string | undefined {
  const names = hostsOf(certificate);
  if (names.some((name) => coversHost(name, host))) {
    const isListed = certificate.alternatives
      .some((name) => name.type === "ip" && coversHost(ipFromBytes(name.bytes), host));
    if (isListed || !isIp(host) || certificate.names.length === 0) return undefined;
    return `its certificate lists ${quote(host)} as a DNS name; expected it as an IP address`;
  }
  const shown = names.slice(0, 3).map((name) => quote(name)).join(", ");
  const valid = names.length === 0 ? "" : `, but for ${shown}${names.length > 3 ? ", …" : ""}`;
  return `its certificate is not valid for name ${quote(host)}${valid}`;
}

/** Whether a name of a certificate, perhaps with a wildcard, stands for a host. */
export function coversHost(name: string, host: string): boolean {
  if (isIp(host)) return name === ipFromBytes(ipToBytes(host));
  const [pattern, wanted] = [name, host].map((text) => text.toLowerCase().replace(/\.$/, ""));
  // A wildcard must be one whole label, and not directly below a top-level domain.
  const isWildcard = /^\*\.[^.]+\./.test(pattern!);
  return pattern === (isWildcard ? wanted!.replace(/^[^.]+/, "*") : wanted);
}

/** Names a certificate in a message about the server that has `leaf`. */
export function titleOf(certificate: Certificate, leaf: Certificate): string {
  if (certificate === leaf) return "its certificate";
  const { commonName } = certificate.subject;
  return `the certificate of its CA${commonName === undefined ? "" : ` ${quote(commonName)}`}`;
}

/** The common name counts only in a certificate without alternative names. */
function hostsOf({ names, subject: { commonName } }: Certificate): readonly string[] {
  return names.length === 0 && commonName !== undefined ? [commonName] : names;
}

function pathProblem(path: Chain, nowMs: number): string | undefined {
  for (const [depth, certificate] of path.entries()) {
    const problem = ownProblem(certificate, nowMs) ??
      (depth === 0 ? serverProblem(certificate) : caProblem(path, depth));
    if (problem !== undefined) return `${titleOf(certificate, path[0])} ${problem}`;
  }
  return undefined;
}

function ownProblem(certificate: Certificate, nowMs: number): string | undefined {
  const { validFromMs, expiresMs, key } = certificate;
  if (nowMs < validFromMs) return `is not valid before ${new Date(validFromMs).toISOString()}`;
  if (nowMs > expiresMs) return `expired at ${new Date(expiresMs).toISOString()}`;
  if (key.type === "rsa" && key.bits < RSA_MIN_BITS) {
    return `has an RSA key of ${key.bits} bits; minimum ${RSA_MIN_BITS}`;
  }
  if (certificate.hasUnknownCritical) return "has an unknown critical extension";
  return certificate.isForServers === false ? "is not for servers (extendedKeyUsage)" : undefined;
}

function serverProblem({ keyUsage = SERVER_USAGES }: Certificate): string | undefined {
  return (keyUsage & SERVER_USAGES) === 0 ? "is not for servers (keyUsage)" : undefined;
}

function caProblem(path: Chain, depth: number): string | undefined {
  const ca = path[depth]!;
  // Old roots have no basicConstraints.
  const isOldRoot = depth === path.length - 1 &&
    (ca.keyUsage !== undefined || (ca.version === 1 && ca.subject.id === ca.issuer.id));
  const maySign = ((ca.keyUsage ?? CA_USAGE) & CA_USAGE) !== 0;
  if (!(ca.isCa ?? isOldRoot) || !maySign) return "is not allowed to issue certificates";
  const below = path.slice(1, depth).filter(({ subject, issuer }) => subject.id !== issuer.id);
  if (below.length > (ca.pathLength ?? Infinity)) {
    return `allows ${ca.pathLength} CAs below it, and the chain has ${below.length}`;
  }
  for (const certificate of [path[0], ...below]) {
    const name = forbiddenName(ca, certificate, certificate === path[0]);
    if (name !== undefined) return `does not allow ${name} in ${titleOf(certificate, path[0])}`;
  }
  return undefined;
}

/** A common name that counts as a DNS name. */
const LIKE_HOST = /^[\w-]+(?:\.[\w-]+)+$/;
const HOST_OF_URI = /^[^:]*:\/\/([^:/]+)/;

/**
 * The first name of a certificate that a CA above it does not allow, as in `the name "web.test"`;
 * `undefined` if it allows all. Name constraints (RFC 5280, section 4.2.1.10) apply as in OpenSSL.
 */
function forbiddenName(
  ca: Certificate,
  { subject: { id, commonName = "", emails }, alternatives }: Certificate,
  isServer: boolean,
): string | undefined {
  const hasDns = alternatives.some(({ type }) => type === "dns");
  const hosts = isServer && !hasDns && LIKE_HOST.test(commonName) ? [commonName] : [];
  const names: GeneralName[] = [
    ...hosts.map((text) => ({ type: "dns", text } as const)),
    ...emails.map((text) => ({ type: "email", text } as const)),
    ...alternatives,
  ];
  const name = names.find((each) => !allows(ca, each));
  if (name?.type === "directory") return "a directory name";
  if (name) return `the name ${quote(name.type === "ip" ? ipFromBytes(name.bytes) : name.text)}`;
  return id === "" || allows(ca, { type: "directory", text: id }) ? undefined : "the subject";
}

function allows(ca: Certificate, name: GeneralName): boolean {
  const [permitted = [], excluded = []] = [ca.permitted, ca.excluded].map((subtrees) =>
    subtrees?.filter(({ type }) => type === name.type).map((subtree) => contains(subtree, name))
  );
  return (permitted.length === 0 || permitted.includes(true)) &&
    excluded.every((isInside) => isInside === false);
}

/** Whether a name is in a subtree of its type; `undefined` if the name is malformed. */
function contains(subtree: GeneralName, name: GeneralName): boolean | undefined {
  if (subtree.type === "ip" || name.type === "ip") {
    return "bytes" in subtree && "bytes" in name && isInRange(name.bytes, subtree.bytes);
  }
  const base = subtree.text;
  const text = name.text;
  switch (name.type) {
    case "directory":
      return text.startsWith(base);
    case "dns":
      return `.${text.toLowerCase()}`.endsWith(base.toLowerCase().replace(/^(?=[^.])/, "."));
    case "uri":
      return isAtHost(HOST_OF_URI.exec(text)?.[1], base);
    case "email": {
      const [, mailbox, host] = /^(.*)@(.*)$/s.exec(text) ?? [];
      const [, wanted, domain = base] = /^(.*)@(.*)$/s.exec(base) ?? [];
      return isAtHost(host, domain) && (!wanted || wanted === mailbox);
    }
  }
}

/** `example.com` is that host, and `.example.com` any below it. */
function isAtHost(host: string | undefined, base: string): boolean | undefined {
  if (host === undefined) return undefined;
  const name = host.toLowerCase();
  const wanted = base.toLowerCase();
  return base.startsWith(".") ? name.endsWith(wanted) : name === wanted;
}

/** A range is an address and its mask. */
function isInRange(address: Uint8Array, range: Uint8Array): boolean {
  return range.length === 2 * address.length &&
    address.every((byte, at) => ((byte ^ range[at]!) & range[address.length + at]!) === 0);
}
