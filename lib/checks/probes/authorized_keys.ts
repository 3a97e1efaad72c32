/**
 * The public keys that may log in as a user: the format of `authorized_keys` in sshd(8), and its files.
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { HostError, UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import type { User } from "../../runtime/accounts.ts";
import type { FileStatus } from "../../runtime/host.ts";
import type { ProbeContext } from "../check_type.ts";
import { describe } from "../json_values.ts";
import type { Kind } from "../kinds.ts";
import { smallFile } from "./small_file.ts";

/** A line with a public key. */
export interface AuthorizedKey {
  readonly line: string;
  /** Restrictions such as `from="10.0.0.0/8"`; empty if there are none. */
  readonly options: string;
  /** As `ssh-keygen -l` prints it. */
  readonly fingerprint: string;
  readonly comment: string;
}

/** A line of a file that should not be there. Its text has one character for each byte. */
export interface UnwantedLine {
  readonly line: string;
  /** The name of its file in `.ssh`. */
  readonly file: string;
  /** Its key's fingerprint, or its place if it has no valid key. */
  readonly name: string;
  readonly comment: string;
}

/** How the keys of a user differ from the wanted ones. */
export interface KeyDifference {
  readonly missing: readonly AuthorizedKey[];
  /** Wanted keys with other options, and with `only` all other lines but comments. */
  readonly unwanted: readonly UnwantedLine[];
  /** The names in the home directory that sshd does not accept, because of their owner or mode. */
  readonly unusable: readonly string[];
}

const LINE_MAX_LENGTH = 16 * 1024;
const QUOTED = /"(?:\\"|\\(?!")|[^"\\])*"/g;
const LINE = new RegExp(
  `^(?:((?:[^\\s"]|${QUOTED.source})+)[ \\t]+)??((?:ssh|ecdsa|sk)-[\\w@.-]+)[ \\t]+([\\w+/]+=*)(?:[ \\t]+(.*))?$`,
);
const OPTION = new RegExp(
  "^(?:(?:no-)?(?:(?:agent|port|x11)-forwarding|pty|user-rc|touch-required|verify-required)|" +
    "restrict|cert-authority|" +
    '(?:command|environment|expiry-time|from|permitlisten|permitopen|principals|tunnel)="")$',
  "i",
);

/** The number of strings in a key, with its type (RFC 4253, RFC 5656, RFC 8709, PROTOCOL.u2f). */
const PARTS: Readonly<Record<string, number>> = {
  "ssh-ed25519": 2,
  "ssh-rsa": 3,
  "ssh-dss": 5,
  "ecdsa-sha2-nistp256": 3,
  "ecdsa-sha2-nistp384": 3,
  "ecdsa-sha2-nistp521": 3,
  "sk-ssh-ed25519@openssh.com": 3,
  "sk-ecdsa-sha2-nistp256@openssh.com": 4,
};

/** Public keys: a list of lines of `authorized_keys`, or a text with such lines. */
export const SSH_KEYS: Kind<readonly AuthorizedKey[]> = {
  name: "keys",
  schema: {
    anyOf: [{ type: "string" }, { type: "array", items: { type: "string" }, minItems: 1 }],
  },
  read(value) {
    const lines = [value].flat().flatMap((text) => {
      if (typeof text !== "string") throw new UsageError(`must have texts, not ${describe(text)}`);
      const found = text.split(/\r?\n/).filter(isEntry);
      if (found.length > 0) return found;
      throw new UsageError("has a text without a key");
    });
    if (lines.length === 0) throw new UsageError("must not be an empty list");
    return lines.map((line, index) => {
      const key = /[^\P{Cc}\t]/u.test(line) ? undefined : parseKey(line);
      // The line is not shown, since it may be a private key.
      if (key === undefined) {
        throw new UsageError(
          `has no valid public key in line ${index + 1}; expected such as "ssh-ed25519 AAAA… anna"`,
        );
      }
      const options = key.options === "" ? [] : key.options.replace(QUOTED, '""').split(",");
      const unknown = options.find((option) => !OPTION.test(option));
      if (unknown === undefined) return key;
      throw new UsageError(`has the unknown option ${quote(unknown)} in line ${index + 1}`);
    });
  },
};

function isEntry(line: string): boolean {
  return !/^[ \t\r]*(?:#|$)/.test(line);
}

function parseKey(text: string): AuthorizedKey | undefined {
  const line = text.length > LINE_MAX_LENGTH ? "" : text.trim();
  const [, options = "", type = "", base64 = "", comment = ""] = LINE.exec(line) ?? [];
  const bytes = Buffer.from(base64, "base64");
  if (!Object.hasOwn(PARTS, type) || bytes.toString("base64") !== base64) return undefined;
  let [at, parts] = [0, 0];
  for (; at + 4 <= bytes.length; parts++) at += 4 + bytes.readUInt32BE(at);
  if (at !== bytes.length || parts !== PARTS[type]) return undefined;
  if (bytes.toString("latin1", 4, 4 + bytes.readUInt32BE(0)) !== type) return undefined;
  const digest = createHash("sha256").update(bytes).digest("base64").replace(/=+$/, "");
  return { line, options, fingerprint: `SHA256:${digest}`, comment };
}

/**
 * Compares the keys of a user with the wanted ones. `only` also covers `authorized_keys2`, which sshd
 * reads by default. Rejects with `HostError`, also for a link below the home directory.
 */
export async function compareKeys(
  user: Pick<User, "home"> & Partial<Pick<User, "id">>,
  { keys, only }: { readonly keys: readonly AuthorizedKey[]; readonly only: boolean },
  context: ProbeContext,
): Promise<KeyDifference> {
  const { host } = context;
  if (!user.home.startsWith("/")) throw new HostError("the user has no home directory for keys");
  const home = (await host.realPath(user.home, context) ?? user.home).replace(/\/$/, "");
  const unusable: string[] = [];
  const exists = async (name: string) => {
    const file = await host.fileStatus(`${home}/${name}`, { ...context, follow: false });
    if (file?.type === "symlink") {
      throw new HostError(`${home}/${name} is a symbolic link, which ssh_keys does not follow`);
    }
    if (file && !name.endsWith("2") && !isUsable(file, user.id)) unusable.push(name);
    return file !== undefined;
  };
  const names = only ? ["authorized_keys", "authorized_keys2"] : ["authorized_keys"];
  const found = new Set<AuthorizedKey>();
  const unwanted: UnwantedLine[] = [];
  for (const name of await exists(".ssh") ? names : []) {
    if (!await exists(`.ssh/${name}`)) continue;
    const bytes = await smallFile(`${home}/.ssh/${name}`, { ...context, isReal: true });
    for (const [index, line] of Buffer.from(bytes).toString("latin1").split("\n").entries()) {
      if (!isEntry(line)) continue;
      const key = parseKey(Buffer.from(line, "latin1").toString());
      const same = keys.filter(({ fingerprint }) => fingerprint === key?.fingerprint);
      const equal = same.filter(({ options }) => options === key?.options);
      if (name === names[0]) equal.forEach((each) => found.add(each));
      if (equal.length > 0 || same.length === 0 && !only) continue;
      const place = `line ${index + 1} of ${name}`;
      unwanted.push({
        line,
        file: name,
        name: key?.fingerprint ?? place,
        comment: key?.comment ?? "",
      });
    }
  }
  return { missing: keys.filter((key) => !found.has(key)), unwanted, unusable };
}

/** sshd reads as the user, and with `StrictModes` refuses what others can write. */
function isUsable({ mode, userId, type }: FileStatus, id: number | undefined): boolean {
  const forOthers = type === "directory" ? 0o001 : 0o004;
  return (mode & 0o022) === 0 && (userId === id || userId === 0 && (mode & forOthers) !== 0);
}

/** A difference in words, without the comments of the file; `undefined` if there is none. */
export function describeKeys({ missing, unwanted, unusable }: KeyDifference): string | undefined {
  const parts = [
    missing.length > 0 && `lacks ${missing.map(({ fingerprint }) => fingerprint).join(", ")}`,
    unwanted.length > 0 && `has the unwanted ${unwanted.map(({ name }) => name).join(", ")}`,
    unusable.length > 0 && `has an owner or mode of ${unusable.join(" and ")} that sshd refuses`,
  ].filter((part) => part !== false);
  return parts.length === 0 ? undefined : `ssh_keys ${parts.join(", and ")}`;
}
