/**
 * The commands `init`, `join-token` and `join`: configure and start the service of this host.
 * @module
 */
import { formatAddress, isLoopback } from "../../base/address.ts";
import { type Configuration, loadConfiguration } from "../../config/configuration.ts";
import { DEFAULT_CONFIG_FOLDER } from "../../config/settings_table.ts";
import { readCheckFile } from "../../deno/storage/check_file.ts";
import { CONFIG_MACHINE } from "../../deno/startup/config_machine.ts";
import { exists } from "../../deno/storage/exists.ts";
import { readSecretFile } from "../../deno/storage/secret_file.ts";
import { SETUP_MACHINE } from "../../deno/host/setup_machine.ts";
import {
  daemonLog,
  reloadUnits,
  systemctl,
  UNIT,
  unitProperty,
} from "../../deno/host/systemd_unit.ts";
import { formatDuration } from "../../base/duration.ts";
import {
  errorText,
  EXIT_STATUS,
  HostError,
  UnreachableError,
  UsageError,
} from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import type { MemberInfo } from "../../status/read_model.ts";
import { decodeText } from "../../base/text_encoding.ts";
import { formatKeyringFile, parseKeyringFile } from "../../cluster/wire/keyring.ts";
import { formatJoinToken, type JoinToken, parseJoinToken } from "../join_token.ts";
import { UNIT_TEXT } from "../service_unit.ts";
import { warn } from "../slips.ts";
import type { CommandContext } from "./context.ts";
import { fetchMembers } from "./daemon_replies.ts";

const PARTS_FOLDER = `${DEFAULT_CONFIG_FOLDER}/config.d`;
const CLUSTER_FILE = `${PARTS_FOLDER}/cluster.yaml`;
/** A folder of its own: a daemon without privileges must own it to replace its keys. */
const KEYS_FOLDER = `${DEFAULT_CONFIG_FOLDER}/keys`;
const KEYRING_FILE = `${KEYS_FOLDER}/keyring.json`;
const UNIT_FILE = `/etc/systemd/system/${UNIT}`;
/** Where systemd looks for the program of the unit. */
const PROGRAM_FOLDERS = ["/usr/local/bin", "/usr/bin"];
/** AES-256. */
const CLUSTER_KEY_BYTES = 32;
const TOKEN_PEERS_MAX = 5;
const POLL_MS = 250;

/** Starts a new cluster. Returns the exit status; raises `UsageError` and `HostError`. */
export async function init(context: CommandContext): Promise<number> {
  await requireFreeHost();
  const { label = "" } = context.settings;
  return await setUp(context, {
    peers: [],
    label,
    keys: [context.random.bytes(CLUSTER_KEY_BYTES)],
  });
}

/** Joins the cluster of the token on stdin. Returns the exit status; raises as `init` does. */
export async function join(context: CommandContext): Promise<number> {
  await requireFreeHost();
  if (SETUP_MACHINE.readsTerminal()) {
    context.printError("Paste the join token, then press Control-D.\n");
  }
  return await setUp(context, parseJoinToken(decodeText(await readCheckFile("-")).text));
}

/** Prints a join token. Returns the exit status; raises `UsageError` and `UnreachableError`. */
export async function joinToken(context: CommandContext): Promise<number> {
  const { keyringFile, encryptionKey, label, trustedKeysFile } = (await configuration()).settings;
  const keyring = keyringFile ? readSecretFile(keyringFile, { rootReadsAll: true }) : encryptionKey;
  if (keyring === undefined) {
    throw new UsageError(
      `${DEFAULT_CONFIG_FOLDER} has no cluster key: run this on a member, or gcheck init first`,
    );
  }
  const members = await fetchMembers(context);
  if (members === undefined) return EXIT_STATUS.interrupted;
  const addresses = members.filter(({ state }) => state === "alive")
    .sort((a, b) => Number(b.self) - Number(a.self)).slice(0, TOKEN_PEERS_MAX)
    .map(({ address }) => address);
  if (addresses.every(({ host }) => isLoopback(host))) {
    warn(context, "the members have only loopback addresses, which no other host can reach");
  }
  if (trustedKeysFile !== undefined) {
    warn(context, "the token does not hold trusted-keys: set that on the new host before it joins");
  }
  const peers = addresses.map(formatAddress);
  context.print(`${formatJoinToken({ peers, label, keys: parseKeyringFile(keyring) })}\n`);
  return EXIT_STATUS.ok;
}

/** The configuration that the service reads; it does not have the variables of this program. */
async function configuration(): Promise<Configuration> {
  return await loadConfiguration([], {
    ...CONFIG_MACHINE,
    variable: () => undefined,
  }) as Configuration;
}

/** Raises `UsageError` unless the service can be set up without overwriting a cluster. */
async function requireFreeHost(): Promise<void> {
  if (!SETUP_MACHINE.isRoot()) {
    throw new UsageError("this command sets up a service: run it as root");
  }
  const { given } = await configuration();
  const taken = [CLUSTER_FILE, KEYRING_FILE].find((path) => exists(path)) ??
    given.find(({ name, texts }) => /^(keyring-file|encrypt|peers)$/.test(name) && texts.join(""))
      ?.source;
  if (taken !== undefined) {
    throw new UsageError(
      `this host is configured for a cluster already (${taken}): to leave it, stop the service ` +
        "and remove that configuration, its key and the state",
    );
  }
  if (!exists("/run/systemd/system")) {
    throw new UsageError("systemd does not run here: start gossipcheckd with -keyring-file");
  }
}

/** Installs the unit if the host has none. Raises `UsageError` if systemd could not start it. */
async function provideUnit(context: CommandContext): Promise<void> {
  const state = await unitProperty("LoadState");
  if (state === "loaded") return;
  if (state === "masked") throw new UsageError(`${UNIT} is masked: run systemctl unmask ${UNIT}`);
  if (!PROGRAM_FOLDERS.some((folder) => exists(`${folder}/gossipcheckd`))) {
    throw new UsageError(
      `the service needs gossipcheckd in ${PROGRAM_FOLDERS.join(" or ")}: install the package, ` +
        'or run install.sh or "deno task install" as root',
    );
  }
  if (state !== "not-found") {
    throw new UsageError(`${UNIT} cannot be loaded (${state}): see systemctl status ${UNIT}`);
  }
  if (!exists(UNIT_FILE)) {
    SETUP_MACHINE.createFile(UNIT_FILE, UNIT_TEXT);
    context.printError(`installed ${UNIT_FILE}\n`);
  }
  await reloadUnits();
}

/** Writes key and configuration and starts the service; removes both if the node does not come up. */
async function setUp(context: CommandContext, cluster: JoinToken): Promise<number> {
  const { interrupted, clock } = context;
  await provideUnit(context);
  const wasActive = await unitProperty("ActiveState") === "active";
  const startedMs = clock.wallMs();
  await using undo = new AsyncDisposableStack();
  if (wasActive) undo.defer(async () => void await systemctl("start", "--no-block"));
  SETUP_MACHINE.makeFolder(PARTS_FOLDER, 0o755);
  SETUP_MACHINE.makeFolder(KEYS_FOLDER, 0o700);
  context.createSecret(KEYRING_FILE, formatKeyringFile(cluster.keys));
  undo.defer(() => SETUP_MACHINE.remove(KEYRING_FILE));
  SETUP_MACHINE.createFile(CLUSTER_FILE, clusterFile(context, cluster));
  undo.defer(() => SETUP_MACHINE.remove(CLUSTER_FILE));
  await configuration();
  undo.defer(async () => void await systemctl("stop"));
  const isFirst = cluster.peers.length === 0;
  let members: readonly MemberInfo[] | undefined;
  try {
    await systemctl("restart");
    members = await awaitMembers(context, isFirst ? 1 : 2);
  } catch (cause) {
    if (interrupted.aborted) return EXIT_STATUS.interrupted;
    const reason = reasonIn(await daemonLog(startedMs).catch(() => [])) ?? errorText(cause);
    const what = isFirst ? "the service did not start" : "this node has not joined";
    throw new HostError(`${what}: ${reason}`, { cause });
  }
  if (members === undefined) return EXIT_STATUS.interrupted;
  undo.move();
  await systemctl("enable");
  const name = printable(members.find(({ self }) => self)?.name ?? "");
  context.print(
    isFirst
      ? `${name} has started a new cluster. On each other host, run:\n` +
        `  ssh ${name} sudo gcheck join-token | sudo gcheck join\n`
      : `${name} has joined the cluster: ${members.length} members are alive\n`,
  );
  return EXIT_STATUS.ok;
}

/** The text of the configuration: YAML whose values are JSON. */
function clusterFile({ settings }: CommandContext, { peers, label }: JoinToken): string {
  const { nodeName, nodeTags, advertise } = settings;
  return Object.entries({
    "keyring-file": KEYRING_FILE,
    peers: peers.length === 0 ? undefined : peers,
    label: label || undefined,
    name: nodeName,
    advertise: advertise && formatAddress(advertise),
    tags: nodeTags && Object.fromEntries(nodeTags),
  }).filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}\n`).join("");
}

/** Waits until `count` members are alive, and returns them; undefined after Control-C. */
async function awaitMembers(
  context: CommandContext,
  count: number,
): Promise<MemberInfo[] | undefined> {
  const { clock, timers, settings: { timeoutMs } } = context;
  const deadlineMs = clock.nowMs() + timeoutMs;
  let problem = `no member has answered within -timeout ${formatDuration(timeoutMs)}`;
  do {
    if (await unitProperty("ActiveState") !== "active") throw new HostError("the daemon has ended");
    try {
      const alive = (await fetchMembers(context))?.filter(({ state }) => state === "alive");
      if (alive === undefined || alive.length >= count) return alive;
    } catch (error) {
      if (!(error instanceof UnreachableError)) throw error;
      problem = error.message;
    }
    await new Promise<void>((resolve) => timers.after(POLL_MS, resolve));
  } while (clock.nowMs() < deadlineMs);
  throw new HostError(problem);
}

/** The line of the daemon's log that says why it has ended, or else why it cannot join. */
function reasonIn(log: readonly string[]): string | undefined {
  for (
    const pattern of [/^(?:\S*\/)?gossipcheckd: (.*)/, /cannot join through this peer yet: (.*)/]
  ) {
    const reason = log.map((line) => pattern.exec(line)?.[1]).findLast(Boolean);
    if (reason !== undefined) return reason.replace("another -name", "another -node-name");
  }
  return undefined;
}
