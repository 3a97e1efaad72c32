/**
 * Operators with signing keys, for the simulations of `keys trust`. A set of keys is written as `ada+bo`. That is
 * also the name of its file on the laptop, and a private key's file has its owner's name. `ci@web` is the key of `ci`,
 * limited to `role=web`.
 * @module
 */
import { assertEquals } from "@std/assert";
import { createHash } from "node:crypto";
// Commands load these after their first request, while virtual time would pass.
import "../../../../lib/cli/access/signing_key.ts";
import "../../../../lib/cli/commands/sign_entries.ts";
import "../../../../lib/cli/commands/trust_keys.ts";
import { encodeContent, entryOf, nextContent } from "../../../../lib/gossip/replication/entry.ts";
import { formatAllowedSigners } from "../../../../lib/operations/security/allowed_signers.ts";
import { signBatch } from "../../../../lib/operations/security/batch_signature.ts";
import { encodeKeyList, KEY_LISTS } from "../../../../lib/operations/security/key_list.ts";
import { signingKeyOf } from "../../../../lib/operations/security/signing.ts";
import { DaemonWorld, notifying, WorldDaemon } from "../../simulator/daemons.ts";

/** The id of the simulated cluster. */
export const CLUSTER = "0123456789abcdef";
/** The path of each member's trusted keys. */
export const KEYS_FILE = "trusted-keys";

const PKCS8_PREFIX = "302e020100300506032b657004220420";
const makeSeed = (name) => createHash("sha256").update(name).digest("hex");

/** The key of an operator. It is the same in each run, so that a seed repeats exactly. */
export function keyOf(name) {
  return signingKeyOf(Uint8Array.fromHex(makeSeed(name)));
}

function listSigners(names) {
  return names.split("+").map((word) => {
    const [name, role] = word.split("@");
    return { name, publicKey: keyOf(name).publicKey, limit: role && `role=${role}` };
  });
}

/** The text of a file with some keys. */
export function formatKeys(names) {
  return formatAllowedSigners(listSigners(names));
}

/** The names in the text of such a file, sorted. */
export function parseNames(text) {
  return text.trim().split("\n").map((line) =>
    line.replace(/ target="role=(\w+)"/, "@$1").split(" ")[0]
  )
    .sort().join("+");
}

/** The keys in the file of each member. */
export function listTrusted(daemons) {
  return daemons.map(({ files }) => parseNames(files.get(KEYS_FILE)));
}

/** A cluster with one member for each set of keys. `roles` are their tags `role`. */
export async function startCluster(keys, { seed = 1, roles = [], receiver = {} } = {}) {
  const encryptionKey = new Uint8Array(32).fill(1).toBase64();
  const settings = { encryptionKey, clusterId: CLUSTER };
  const world = new DaemonWorld({ seed, settings });
  for (const [index, names] of keys.entries()) {
    await addMember(world, names, {
      ...index === 0 && notifying(receiver),
      ...withRole(roles[index]),
    });
  }
  await world.pass(5_000);
  return world;
}

/** The settings of a member with the tag `role`. */
export function withRole(role) {
  return role ? { tags: new Map([["role", role]]) } : {};
}

/** Starts a new member that trusts some keys; with none, it requires no signatures. */
export async function addMember(world, names, settings = {}) {
  const daemon = new WorldDaemon(world, `n${world.daemons.length}`);
  const peers = [...world.running, daemon].slice(0, 3).map(({ peer }) => peer);
  daemon.settings = { peers, ...names && { trustedKeysFile: KEYS_FILE }, ...settings };
  if (names) daemon.files.set(KEYS_FILE, formatKeys(names));
  world.daemons.push(daemon);
  await daemon.start();
  return daemon;
}

/** Replaces the file of a member as root does, and reloads its daemon. */
export async function editKeys(world, daemon, text) {
  daemon.files.set(KEYS_FILE, text);
  await world.until(daemon.daemon.reload(), 10_000);
  await world.pass(3_000);
}

/** The options of a command on a laptop. With `answer`, it has a terminal. `clock` replaces its clock. */
export function onLaptop({ answer, text, clock, ...options } = {}) {
  const readSecret = (name) => {
    const encoded = Uint8Array.fromHex(PKCS8_PREFIX + makeSeed(name)).toBase64();
    const label = "PRIVATE KEY-----";
    return Promise.resolve(`-----BEGIN ${label}\n${encoded}\n-----END ${label}\n`);
  };
  const readInput = (names) =>
    Promise.resolve({ bytes: new TextEncoder().encode(text ?? formatKeys(names)) });
  const terminal = answer &&
    { interactive: true, confirm: (question) => Promise.resolve(answer(question)) };
  return { context: { readSecret, readInput, ...terminal, ...clock && { clock } }, ...options };
}

/** The laptop's clock, ahead by some milliseconds. */
export function shiftClock({ operator: { host: { clock } } }, aheadMs) {
  return { nowMs: () => clock.nowMs(), wallMs: () => clock.wallMs() + aheadMs };
}

/** Runs `gcheck` on a laptop. `text` is all its output. */
export async function run(at, line, options) {
  const result = await at.gcheck(line, onLaptop(options));
  return { ...result, text: result.stdout + result.stderr };
}

/** As `run`, and asserts the exit code. */
export async function must(at, line, { status = 0, ...options } = {}) {
  const result = await run(at, line, options);
  assertEquals(result.status, status, `${line}: ${result.text}`);
  return result;
}

/** The type and the members of each notice in the status. Only one member of `startCluster` has a receiver. */
export async function listNotices(at, { ignored = "few_senders" } = {}) {
  const { notices = [] } = JSON.parse((await run(at, "status -o json")).stdout);
  return notices.filter(({ type }) => type !== ignored).map(({ type, members }) =>
    `${type} ${members}`
  );
}

/** The entry of a list as the `gcheck` of 0.13.0 or a thief makes it. `signer` signs it, whoever the list names. */
export function forgeList(world, { by, keys, signer = by, removes, ...fields }) {
  const { key, value } = encodeKeyList({
    cluster: CLUSTER,
    atMs: Math.floor(world.operator.host.clock.wallMs()),
    signedBy: keyOf(by).publicKey,
    signers: listSigners(keys),
    removed: removes ? listSigners(removes).map(({ publicKey }) => publicKey) : [],
    target: {},
    conditions: [],
    ...fields,
  });
  const version = { removals: 0, counter: 1, writer: "thief" };
  const content = encodeContent({ collection: KEY_LISTS, key, value, ...version });
  return entryOf(content, signBatch(content, keyOf(signer)));
}

/** The version after `base`, as the holder of a key can write it without `gcheck`. */
export function forgeEntry(by, base, changes) {
  const content = encodeContent(nextContent(base, { ...base, writer: "thief", ...changes }));
  return entryOf(content, signBatch(content, keyOf(by)));
}

/** Gives an entry to a member, as any holder of the cluster key can. */
export function offer(world, daemon, entry) {
  return world.until(daemon.daemon.replication.find(entry.collection).merge(entry), 5_000);
}
