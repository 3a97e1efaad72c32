/** Decoders of keys and of files about trust. @module */
import { concat } from "@std/bytes";
import { encode } from "@std/msgpack";
import { StoreError, UsageError } from "../../../lib/base/errors.ts";
import {
  formatIdentity,
  type NodeIdentity,
  parseIdentity,
} from "../../../lib/daemon/journal/node_identity.ts";
import { type BatchBody, decodeBody, encodeBody } from "../../../lib/model/body.ts";
import { WireError } from "../../../lib/base/errors.ts";
import {
  formatAllowedSigner,
  parseAllowedSigners,
} from "../../../lib/operations/security/allowed_signers.ts";
import {
  formatNamedToken,
  type NamedToken,
  parseNamedToken,
} from "../../../lib/operations/security/tokens/named_token.ts";
import {
  decodeStoredToken,
  encodeStoredToken,
} from "../../../lib/operations/security/tokens/token_entry.ts";
import { decodeMessage } from "../../../lib/base/msgpack_codec.ts";
import { encodeKeyList, KEY_LIST } from "../../../lib/operations/security/key_list.ts";
import { readSignature } from "../../../lib/operations/security/ssh_agent.ts";
import { parseSshKey } from "../../../lib/operations/security/ssh_keys.ts";
import { SSH_ED25519, sshNumber, sshString } from "../../../lib/operations/security/ssh_wire.ts";
import { parseToken } from "../../../lib/operations/security/tokens/token.ts";
import { parseAllowedCommands } from "../../../lib/operations/security/policy.ts";
import {
  generateSigningKey,
  parseSigningKey,
  signingKeyOf,
} from "../../../lib/operations/security/signing.ts";
import { parseKeyringFile } from "../../../lib/gossip/wire/keyring.ts";
import { KEY_OPERATIONS } from "../../support/samples/check_samples.ts";
import { type Subject, subject } from "../subject.ts";
import { MSGPACK_COSTLY } from "../msgpack_mutations.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const SOURCE = { source: "file" };
const SECRET = "c2VjcmV0IG9mIHNpeHRlZW4=";

/** A key that can be read, so that it shows wherever it is repeated. */
const KEY_TEXT = "zyxwvutsrqponmlkjihgfedcba-98765";
const KEY = encoder.encode(KEY_TEXT);
/** A piece of a key as long as this does not stand in an error by chance. */
const LEAK_LENGTH = 6;

const KEY_CHANGES: readonly BatchBody[] = [16, 24, 32].map((size): BatchBody => ({
  type: "keys",
  operation: { type: "install", key: KEY.slice(0, size) },
})).concat(
  Object.values(KEY_OPERATIONS).filter(({ type }) => type !== "install")
    .map((operation) => ({ type: "keys", operation })),
);

/** What a node that was renamed has recorded of itself. */
const IDENTITY: NodeIdentity = {
  name: "web-2",
  listen: "[::]:3505",
  address: "10.0.0.1:3505",
  machineId: "3d1219c7c4c5404aaa1f6d2a48adfda4",
  bootId: "fbbbf836-0288-41d5-b71c-283f41ea080c",
  inode: 4711,
  formerNames: [{ name: "web-1", address: "10.0.0.1:3505", renamedWallMs: 1_700_000_000_000 }],
};

/** Every piece of that length of the key, as text, hex, base64 and numbers. */
const PIECES = [KEY_TEXT, KEY.toHex(), KEY.toBase64(), KEY.join(",")].flatMap((form) =>
  Array.from({ length: form.length + 1 - LEAK_LENGTH }, (_, at) => form.slice(at, at + LEAK_LENGTH))
);

/** Reads a change of keys; raises another error if what is wrong with one repeats its key. */
function decodeKeyChange(bytes: Uint8Array): BatchBody {
  try {
    return decodeBody(bytes);
  } catch (error) {
    const { message, cause } = error as Error;
    const leak = PIECES.find((piece) => message.includes(piece));
    if (leak !== undefined || cause !== undefined) {
      throw new Error(`an error repeats ${leak ?? "its cause"}: ${message}`);
    }
    throw error;
  }
}

function namedToken(text: string): NamedToken {
  const token = parseNamedToken(text);
  if (token === undefined) throw new UsageError("no token");
  return token;
}

function sshStrings(...values: (string | Uint8Array)[]): Uint8Array {
  return concat(values.map((value) => sshString(value)));
}

const SSH_PUBLIC = sshStrings(SSH_ED25519, signingKeyOf(KEY).publicKey);
const SSH_PRIVATE = concat([
  encoder.encode("openssh-key-v1\0"),
  sshStrings("none", "none", ""),
  sshNumber(1),
  sshStrings(
    SSH_PUBLIC,
    concat([new Uint8Array(8), SSH_PUBLIC, sshStrings(concat([KEY, KEY]), "")]),
  ),
]);

/** All of them. */
export const SECRET_DECODERS: readonly Subject[] = [
  subject({
    name: "identity files",
    form: "text",
    samples: [IDENTITY, { ...IDENTITY, formerNames: [] }].map((identity) =>
      encoder.encode(formatIdentity(identity))
    ),
    decode: (bytes) => parseIdentity(decoder.decode(bytes), { path: "state" }),
    again: (identity) => parseIdentity(formatIdentity(identity), { path: "state" }),
    errors: [StoreError],
  }),
  subject({
    name: "keyring files",
    form: "text",
    samples: [
      `["${btoa("sixteen bytes ab")}"]`,
      `[\n  "${btoa("k".repeat(32))}",\n  "${btoa("l".repeat(24))}"\n]\n`,
    ].map((text) => encoder.encode(text)),
    decode: (bytes) => parseKeyringFile(decoder.decode(bytes)),
    again: (keys) => parseKeyringFile(JSON.stringify(keys.map((key) => key.toBase64()))),
    errors: [UsageError],
    costly: {
      "texts that are no key": (bytes) => encoder.encode(`["${"=".repeat(bytes)}"]`),
      "many keys": (bytes) =>
        encoder.encode(`[${Array(Math.floor(bytes / 27)).fill(`"${SECRET}"`).join(",")}]`),
    },
  }),
  subject({
    name: "files of allowed signers",
    form: "text",
    samples: [
      formatAllowedSigner({ name: "alice", publicKey: new Uint8Array(32).fill(1) }),
      `# who may\n\n${
        ["bob", "carol"].map((name) =>
          formatAllowedSigner({ name, publicKey: new Uint8Array(32).fill(name.length) })
        ).join(" laptop\r\n")
      }\n`,
    ].map((text) => encoder.encode(text)),
    decode: (bytes) => parseAllowedSigners(decoder.decode(bytes), SOURCE),
    again: (signers) => parseAllowedSigners(signers.map(formatAllowedSigner).join("\n"), SOURCE),
    regressions: {
      "a key without a name, and a remark": encoder.encode(
        `${formatAllowedSigner({ name: "", publicKey: new Uint8Array(32) })} # laptop`,
      ),
    },
    errors: [UsageError],
    costly: {
      "empty lines": (bytes) => encoder.encode("\r\n".repeat(bytes / 2)),
      "words on one line": (bytes) => encoder.encode("a ".repeat(bytes / 2)),
    },
  }),
  subject({
    name: "files of allowed actions",
    form: "text",
    samples: [encoder.encode("# mend\nservice nginx restart\n\n touch a\necho é\n")],
    decode: (bytes) => parseAllowedCommands(decoder.decode(bytes), SOURCE),
    again: (commands) => parseAllowedCommands([...commands].join("\n"), SOURCE),
    errors: [UsageError],
  }),
  subject({
    name: "files of signing keys",
    form: "text",
    samples: [encoder.encode(generateSigningKey())],
    decode: (bytes) => ({ publicKey: parseSigningKey(decoder.decode(bytes), SOURCE).publicKey }),
    errors: [UsageError],
  }),
  subject({
    name: "keys of OpenSSH",
    form: "text",
    samples: [
      `${SSH_ED25519} ${SSH_PUBLIC.toBase64()} ops@example\n`,
      `-----BEGIN OPENSSH PRIVATE KEY-----\n${SSH_PRIVATE.toBase64()}\n-----END OPENSSH PRIVATE KEY-----\n`,
    ].map((text) => encoder.encode(text)),
    decode: (bytes) => ({ publicKey: parseSshKey(decoder.decode(bytes), SOURCE)?.publicKey }),
    errors: [UsageError],
  }),
  subject({
    name: "responses of ssh-agent",
    form: "bytes",
    samples: [
      sshString(
        concat([Uint8Array.of(14), sshString(sshStrings(SSH_ED25519, new Uint8Array(64)))]),
      ),
    ],
    decode: (bytes) => {
      let rest = bytes;
      return readSignature({
        read(buffer) {
          const part = rest.subarray(0, buffer.length);
          buffer.set(part);
          rest = rest.subarray(part.length);
          return Promise.resolve(part.length || undefined);
        },
      });
    },
    errors: [WireError],
  }),
  subject({
    name: "named tokens",
    form: "text",
    samples: [encoder.encode(formatNamedToken({ name: "ci_1", secret: KEY }))],
    decode: (bytes) => namedToken(decoder.decode(bytes)),
    again: (token) => namedToken(formatNamedToken(token)),
    errors: [UsageError],
  }),
  subject({
    name: "entries of named tokens",
    form: "msgpack",
    samples: [
      encodeStoredToken({
        role: "view",
        createdAtMs: 5,
        author: "root",
        storedKey: KEY,
        serverKey: KEY,
      }),
    ],
    decode: decodeStoredToken,
    again: (token) => decodeStoredToken(encodeStoredToken(token)),
    errors: [WireError],
  }),
  subject({
    name: "lists of operators",
    form: "msgpack",
    samples: [
      encodeKeyList({
        cluster: "0123456789abcdef",
        atMs: 5,
        signedBy: KEY,
        signers: [{ name: "ada", publicKey: KEY }],
        removed: [KEY],
        target: { where: "role=web", nodes: ["web-*"] },
        conditions: [{ members: ["db-1"], keys: [KEY], atMs: 4 }],
      }).value,
    ],
    decode: (bytes) => decodeMessage(bytes, { codec: KEY_LIST, what: "a list" }),
    again: (list) => decodeMessage(encodeKeyList(list).value, { codec: KEY_LIST, what: "a list" }),
    errors: [WireError],
  }),
  subject({
    name: "changes of keys",
    form: "msgpack",
    samples: KEY_CHANGES.map(encodeBody),
    regressions: {
      "a key that is too short": encode(["keys", ["install", KEY.slice(1)]]),
      "a key that is too long": encode(["keys", ["install", new Uint8Array([...KEY, ...KEY])]]),
      "a key as text": encode(["keys", ["install", KEY_TEXT]]),
      "a key in place of its fingerprint": encode(["keys", ["use", KEY_TEXT]]),
      "a key in place of the step": encode(["keys", [KEY_TEXT, KEY]]),
      "a key in place of the body's type": encode([KEY_TEXT, KEY]),
      "a key behind the body": new Uint8Array([...encode(["keys", ["list"]]), ...encode(KEY)]),
      // The prototype's key makes the decoder itself give up.
      "a key where the decoder gives up": encode(["keys", ["install", { ["__proto__"]: KEY }]]),
    },
    decode: decodeKeyChange,
    again: (body) => decodeBody(encodeBody(body)),
    errors: [WireError],
    costly: MSGPACK_COSTLY,
  }),
  subject({
    name: "files of tokens",
    form: "text",
    samples: ["0123456789abcdef".repeat(4), `${"AF".repeat(32)}\n`].map((text) =>
      encoder.encode(text)
    ),
    decode: (bytes) => parseToken(decoder.decode(bytes), SOURCE),
    again: (token) => parseToken(token.toHex(), SOURCE),
    errors: [UsageError],
    costly: { "spaces": (bytes) => encoder.encode(" ".repeat(bytes)) },
  }),
];
