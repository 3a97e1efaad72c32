/**
 * The file of `-trusted-keys`: the public keys whose batches run, in the form of ssh's allowed signers
 * (ssh-keygen(1), "ALLOWED SIGNERS"): `name ssh-ed25519 BASE64 [comment]`, one a line. The line of a `.pub` file
 * is accepted too: the first word of its comment is then the name. `target="CONDITIONS"` before the key type
 * limits a key to some members.
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { equals } from "@std/bytes";
import { UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { isLimit, joinLimits } from "../../model/target_limit.ts";
import { PUBLIC_KEY_BYTES } from "./signing.ts";
import { SSH_ED25519 as KEY_TYPE, sshNumber, sshString } from "./ssh_wire.ts";

/** The wire form of a public key up to the key itself (RFC 8709 section 4). */
const ENCODED_PREFIX = Buffer.concat([sshString(KEY_TYPE), sshNumber(PUBLIC_KEY_BYTES)]);

/** What may precede the key type in `authorized_keys` (sshd(8)) or `known_hosts`, where a name does here. */
const SSH_OPTION =
  /="|(^|,)(@?cert-authority|@revoked|restrict|verify-required|no-(pty|user-rc|touch-required|\w+-forwarding))(,|$)/i;

/** A line with a limit: its name, its conditions, and the rest. */
const LIMITED_LINE = /^([^\s#]\S*\s+)??target="(.*?)"\s+(ssh-ed25519\s.*)$/;

/** The types of OpenSSH's public keys, such as `ssh-rsa` and `sk-ssh-ed25519@openssh.com`. */
const SSH_KEY_TYPE = /^(?:ssh|ecdsa|sk)-[\w.@-]{1,60}$/;
/** Hexadecimal digits of `digestSigners`. */
const DIGEST_DIGITS = 32;

/** A signer whose batches run. */
export interface AllowedSigner {
  /** The name that results and the audit log show. */
  readonly name: string;
  /** The signer's public key, 32 bytes. */
  readonly publicKey: Uint8Array;
  /** The conditions of `-target` that select the members on which the key may act. Default: all. */
  readonly limit?: string | undefined;
}

/** One line of the file, its key type included, so that `ssh-keygen` reads it as well. */
export function formatAllowedSigner(signer: AllowedSigner): string {
  const encoded = Buffer.concat([ENCODED_PREFIX, signer.publicKey]).toString("base64");
  const option = signer.limit === undefined ? "" : ` target="${signer.limit}"`;
  return `${signer.name}${option} ${KEY_TYPE} ${encoded}`;
}

/** A key's fingerprint: `SHA256:` and a hash, as `ssh-keygen -l` shows it. */
export function fingerprint(publicKey: Uint8Array): string {
  const hash = createHash("sha256").update(ENCODED_PREFIX).update(publicKey).digest("base64");
  return `SHA256:${hash.replace(/=+$/, "")}`;
}

/** The text of a file with these signers. */
export function formatAllowedSigners(signers: readonly AllowedSigner[]): string {
  return signers.map((signer) => `${formatAllowedSigner(signer)}\n`).join("");
}

/** Whether a name can begin a line of the file: it is one word, and neither a comment nor an option of ssh. */
export function isSignerName(name: string): boolean {
  return /^[^\s#]\S*$/.test(name) && !SSH_OPTION.test(name);
}

/** Whether a public key is among some keys. */
export function hasKey(keys: readonly Uint8Array[], key: Uint8Array): boolean {
  return keys.some((each) => equals(each, key));
}

/** The public keys of some signers. */
export function listKeys(signers: readonly AllowedSigner[]): Uint8Array[] {
  return signers.map(({ publicKey }) => publicKey);
}

/** The signer with a public key. */
export function findSigner(
  signers: readonly AllowedSigner[],
  key: Uint8Array,
): AllowedSigner | undefined {
  return signers.find(({ publicKey }) => equals(publicKey, key));
}

/** The public keys of the signers that have no limit. */
export function listUnlimited(signers: readonly AllowedSigner[]): Uint8Array[] {
  return listKeys(signers.filter(({ limit }) => limit === undefined));
}

/** A hash of some keys and their limits, in hexadecimal. Names, order and repetitions do not count. */
export function digestSigners(signers: readonly AllowedSigner[]): string {
  const lines = signers.map(({ publicKey, limit = "" }) => publicKey.toHex() + limit);
  const distinct = [...new Set(lines)].sort();
  return createHash("sha256").update(distinct.join()).digest("hex").slice(0, DIGEST_DIGITS);
}

/**
 * Reads the file's text; empty lines and lines that start with `#` are ignored. Raises `UsageError`
 * that names `source` and the line, also for a file without a key: it would refuse every batch.
 *
 * With `onSkipped`, a line with a key of another type is no error, as long as one key is usable. That function
 * gets the description of each such line.
 */
export function parseAllowedSigners(
  text: string,
  { source, onSkipped }: { source: string; onSkipped?: (problem: string) => void },
): AllowedSigner[] {
  const signers: AllowedSigner[] = [];
  const unusable: string[] = [];
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    const [, name = "", limit, rest] = LIMITED_LINE.exec(line.trim()) ?? [];
    const words = (rest === undefined ? line.trim() : name + rest).split(/\s+/);
    if (words[0] === "" || words[0]?.startsWith("#")) continue;
    const where = `${source} line ${index + 1}`;
    const type = words.find((word, at) =>
      SSH_KEY_TYPE.test(word) && words[at + 1]?.startsWith("AAAA")
    );
    if (type === undefined || type === KEY_TYPE) {
      signers.push({ ...parseLine(words, where), ...parseLimit(limit, where) });
    } else unusable.push(`${where} has a key of type ${type}; expected ${KEY_TYPE}`);
  }
  if (unusable.length > 0 && (onSkipped === undefined || signers.length === 0)) {
    throw new UsageError(`${unusable[0]}: replace or remove the line`);
  }
  if (signers.length === 0) {
    throw new UsageError(
      `${source} names no key; expected at least one line "NAME ${KEY_TYPE} BASE64"`,
    );
  }
  for (const problem of unusable) onSkipped!(problem);
  // A second line of a key must not lift the limit of the first.
  const limited = signers.filter(({ limit }) => limit !== undefined);
  return signers.map((signer) => {
    const same = limited.filter(({ publicKey }) => equals(publicKey, signer.publicKey));
    return same.length === 0
      ? signer
      : { ...signer, limit: joinLimits(same.map((it) => it.limit)) };
  });
}

/**
 * Describes the first signer whose name is an option of ssh, such as `from="10.0.0.1"`; undefined if there is none.
 * The author of such a line expects a restriction that does not apply.
 */
export function describeSshOption(
  signers: readonly AllowedSigner[],
  source: string,
): string | undefined {
  const signer = signers.find(({ name }) => SSH_OPTION.test(name));
  if (signer === undefined) return undefined;
  return `${source} has the ssh option ${printable(signer.name)} before a key, which does not ` +
    "restrict what the key may sign; replace the option with a name, or remove the line";
}

function parseLimit(limit: string | undefined, where: string): Pick<AllowedSigner, "limit"> {
  if (limit === undefined) return {};
  if (isLimit(limit)) return { limit };
  throw new UsageError(
    `${where} has target="${
      printable(limit)
    }"; expected one option, with conditions as for -target, such as role!=db`,
  );
}

function parseLine(words: readonly string[], where: string): AllowedSigner {
  const isNamed = words[1] === KEY_TYPE;
  const [type, encoded, comment] = isNamed ? words.slice(1) : words;
  if (encoded === undefined || type !== KEY_TYPE) {
    throw new UsageError(
      `${where} is not "NAME ${KEY_TYPE} BASE64"; ssh's options and other key types are not supported`,
    );
  }
  const bytes = Buffer.from(encoded, "base64");
  const prefix = bytes.subarray(0, ENCODED_PREFIX.length);
  if (
    bytes.length !== ENCODED_PREFIX.length + PUBLIC_KEY_BYTES || !prefix.equals(ENCODED_PREFIX) ||
    bytes.toString("base64") !== encoded
  ) {
    throw new UsageError(
      `${where} does not contain a complete ${KEY_TYPE} key; copy the line again`,
    );
  }
  const publicKey = new Uint8Array(bytes.subarray(ENCODED_PREFIX.length));
  const name = isNamed ? words[0] : comment;
  return {
    name: name === undefined || name.startsWith("#") ? fingerprint(publicKey) : name,
    publicKey,
  };
}
