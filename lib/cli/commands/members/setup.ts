/**
 * The commands `init`, `join-token` and `join`: configure and start the service of this host.
 * @module
 */
import { equals } from "@std/bytes";
import { findTakenListPath } from "../../../operations/security/taken_list_file.ts";
import { formatAddress, isLoopback } from "../../../base/address.ts";
import { isTooOld } from "../../../base/features.ts";
import type { Configuration } from "../../../daemon/config/configuration.ts";
import { CLUSTER_FILE, DEFAULT_CONFIG_FOLDER } from "../../../daemon/config/settings_table.ts";
import { readCheckFile } from "../../../base/deno/storage/check_file.ts";
import { exists } from "../../../base/deno/storage/exists.ts";
import { SETUP_MACHINE } from "../../../base/deno/host/setup_machine.ts";
import {
  daemonLog,
  findExecmemRemedy,
  reloadUnits,
  systemctl,
  UNIT,
  unitProperty,
} from "../../../base/deno/host/systemd_unit.ts";
import { formatDuration } from "../../../base/duration.ts";
import {
  errorText,
  EXIT_CODE,
  HostError,
  UnreachableError,
  UsageError,
} from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { decodeUserFile } from "../../../base/text_encoding.ts";
import { formatKeyringFile } from "../../../gossip/wire/keyring.ts";
import { formatJoinToken, type JoinToken, parseJoinToken } from "../../join_token.ts";
import {
  NEEDRESTART_FILE,
  NEEDRESTART_FOLDER,
  NEEDRESTART_TEXT,
  UNIT_TEXT,
} from "../../service_unit.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext, ContextOf } from "../context.ts";
import { apiOf, follow, repliesTo } from "../daemon_replies.ts";
import {
  clusterSource,
  configuration,
  configuredNodeName,
  KEYRING_FILE,
  KEYS_FOLDER,
  keysOf,
  PARTS_FOLDER,
  requireRoot,
  requireSystemd,
  TRUSTED_KEYS_FILE,
} from "./host_service.ts";
import { warnOfGaps } from "./join_gaps.ts";
import { Interrupted } from "../interrupted.ts";
import {
  planTrustedKeys,
  readGivenKeys,
  refuseUnprotected,
  requireTrusted,
  warnIfUnprotected,
} from "./trusted_keys.ts";

const UNIT_FILE = `/etc/systemd/system/${UNIT}`;
/** Where systemd looks for the program of the unit. */
const PROGRAM_FOLDERS = ["/usr/local/bin", "/usr/bin"];
/** AES-256. */
const CLUSTER_KEY_BYTES = 32;
const CLUSTER_ID_BYTES = 8;
/** The default of `state-dir` for the service. */
const STATE_DIRECTORY = "/var/lib/gossipcheck";
const TOKEN_PEERS_MAX = 5;
const POLL_MS = 250;
/** How many members are asked to connect back to a new member. */
const ASKED_MAX = 3;
/** How often they are asked. One attempt takes up to 5 s. */
const REACH_ATTEMPTS = 2;

/** Starts a new cluster. Returns the exit code; raises `UsageError` and `HostError`. */
export async function init(context: ContextOf<"init">): Promise<number> {
  const present = await presentCluster();
  const { label = "", clusterName: name } = context.settings;
  if (present === undefined) {
    const keys = [context.random.bytes(CLUSTER_KEY_BYTES)];
    return await setUp(context, { peers: [], label, keys, name, id: await makeClusterId(context) });
  }
  const { settings } = present.configuration;
  if (settings.peers.length > 0) {
    throw configuredAlready(present, "it has joined one", 'run "gcheck join" in place of init');
  }
  if (label !== settings.label) {
    const stay = settings.label
      ? `give -label ${JSON.stringify(settings.label)}`
      : "give no -label";
    throw configuredAlready(present, "its label is different", stay);
  }
  return await keepRunning(context, present, []);
}

/**
 * Generates the id of a new cluster; undefined if the host already has state. With a new id, the daemon
 * would archive that state, which would stop the schedules of a host that has run alone so far.
 */
async function makeClusterId(context: CommandContext): Promise<string | undefined> {
  const { stateDirectory = STATE_DIRECTORY } = (await configuration()).settings;
  if (stateDirectory === "none" || !SETUP_MACHINE.hasFiles(stateDirectory)) {
    return context.random.bytes(CLUSTER_ID_BYTES).toHex();
  }
  warn(
    context,
    `${
      printable(stateDirectory)
    } contains earlier state, so no cluster-id is written: the member keeps ` +
      'its schedules unless it has left their cluster, and logs its id with "this node knows its cluster"',
  );
  return undefined;
}

/** Joins the cluster of the token on stdin. Returns the exit code; raises as `init` does. */
export async function join(context: ContextOf<"join">): Promise<number> {
  const present = await presentCluster();
  if (SETUP_MACHINE.readsTerminal()) {
    context.printError("Paste the join token, then press Control-D.\n");
  }
  const token = parseJoinToken(decodeUserFile(await readCheckFile("-"), "stdin"));
  if (present === undefined) return await setUp(context, token);
  const { label, clusterId = token.id } = present.configuration.settings;
  const isSame = token.label === label && (token.id === undefined || token.id === clusterId) &&
    present.keys.some((key) => token.keys.some((other) => equals(key, other)));
  if (isSame) return await keepRunning(context, present, token.peers);
  const difference = "the token is from another cluster, or from before a key change";
  throw configuredAlready(present, difference, "get a new token from a member");
}

/** Prints a join token. Returns the exit code; raises `UsageError` and `UnreachableError`. */
export async function joinToken(context: ContextOf<"join-token">): Promise<number> {
  const configured = await configuration();
  // Use only a configured id. An id that the members have negotiated may still change.
  const { label, clusterId: id } = configured.settings;
  const keys = keysOf(configured);
  if (keys === undefined) {
    throw new UsageError(
      `${DEFAULT_CONFIG_FOLDER} has no cluster key: run this on a member, or gcheck init first`,
    );
  }
  const members = await apiOf(context).members();
  const addresses = members.filter(({ state }) => state === "alive")
    .sort((a, b) => Number(b.self) - Number(a.self)).slice(0, TOKEN_PEERS_MAX)
    .map(({ address }) => address);
  if (addresses.every(({ host }) => isLoopback(host))) {
    warn(context, "the members have only loopback addresses, which no other host can reach");
  }
  const peers = addresses.map(formatAddress);
  // Pass on only the name that `init` or `join` wrote. If the operator distributes the name in another file,
  // the file of `join` must not override it.
  const name = configured.given.find((each) =>
    each.name === "cluster-name" && each.source.startsWith(CLUSTER_FILE)
  )?.texts[0];
  const isSigned = members.some((it) => it.requiresSignatures && it.state !== "left") || undefined;
  context.print(`${formatJoinToken({ peers, label, keys, id, name, isSigned })}\n`);
  return EXIT_CODE.ok;
}

/** The cluster that this host is configured for. */
interface PresentCluster {
  readonly configuration: Configuration;
  /** The file or setting that ties this host to the cluster. */
  readonly source: string;
  readonly keys: readonly Uint8Array[];
}

/** The host's current cluster, if it has one. Raises `UsageError` if the host cannot run the service. */
async function presentCluster(): Promise<PresentCluster | undefined> {
  requireRoot();
  const configured = await configuration();
  const source = [CLUSTER_FILE, KEYRING_FILE].find((path) => exists(path)) ??
    clusterSource(configured);
  const present = source === undefined
    ? undefined
    : { configuration: configured, source, keys: keysOf(configured) ?? [] };
  if (present?.keys.length === 0) throw configuredAlready(present, "it uses no key", "do nothing");
  requireSystemd("start gossipcheckd with -keyring-file");
  return present;
}

/** The error for a host that is in another cluster. `stay` says what to do to keep it in that cluster. */
function configuredAlready(
  { source }: PresentCluster,
  difference: string,
  stay: string,
): UsageError {
  const isOwn = source === CLUSTER_FILE || source === KEYRING_FILE;
  return new UsageError(
    `this host is configured for a cluster already (${source}), and ${difference}: to stay in it, ` +
      `${stay}; else run "gcheck leave" ${isOwn ? "first" : "and remove that setting"}`,
  );
}

/**
 * For a host that is already in the cluster: verifies the flags, and starts and enables the service if
 * needed.
 */
async function keepRunning(
  context: ContextOf<"init" | "join">,
  present: PresentCluster,
  tokenPeers: readonly string[],
): Promise<number> {
  const { nodeName, nodeTags, advertise, nodeHttp, ephemeral, clusterName } = context.settings;
  const { nodeAgentCheck } = context.settings;
  const { settings } = present.configuration;
  const differences = {
    "-cluster-name": clusterName !== undefined && clusterName !== settings.clusterName,
    "-node-name": nodeName !== undefined &&
      nodeName !== await configuredNodeName(present.configuration),
    "-tags": nodeTags?.entries().some(([name, value]) => settings.tags.get(name) !== value),
    "-advertise": advertise !== undefined &&
      formatAddress(advertise) !== (settings.advertise && formatAddress(settings.advertise)),
    "-http": nodeHttp !== undefined &&
      formatAddress(nodeHttp) !== (settings.http && formatAddress(settings.http)),
    "-agent-check": nodeAgentCheck !== undefined &&
      formatAddress(nodeAgentCheck) !== (settings.agentCheck && formatAddress(settings.agentCheck)),
    "-allow-member-lists": context.settings.allowsMemberLists && !settings.allowsMemberLists,
    "-ephemeral": ephemeral && !settings.ephemeral,
  };
  const [flag] = Object.entries(differences).find(([, differs]) => differs) ?? [];
  if (flag !== undefined) {
    throw new UsageError(
      `this host is in the cluster already, but ${flag} differs from its configuration: change ` +
        `${present.source} and restart the service`,
    );
  }
  requireTrusted(await readGivenKeys(context), present.configuration);
  await provideUnit(context);
  exemptFromNeedrestart(context);
  const isEnabled = await unitProperty("UnitFileState") === "enabled";
  const isUnchanged = isEnabled && await unitProperty("ActiveState") === "active";
  const isFirst = settings.peers.length === 0;
  if (!isUnchanged) await start(context, { step: "start", isFirst });
  if (isFirst && tokenPeers.length > 0) await requireOthers(context, present, tokenPeers);
  if (!isUnchanged) await systemctl("enable");
  const change = isUnchanged ? "nothing was changed" : "its service now runs, and is enabled";
  context.print(`this host is in the cluster already: ${change}\n`);
  if (settings.trustedKeysFile === undefined && !context.settings.needsNoSignatures) {
    // A repeated command succeeds even if the daemon does not answer.
    warnIfUnprotected(context, await apiOf(context).members().catch(() => []));
  }
  return EXIT_CODE.ok;
}

/**
 * Raises `HostError` if a daemon without peers knows none of the members in the join token. This happens
 * on a clone of the host that ran `init`.
 */
async function requireOthers(
  context: CommandContext,
  { source }: PresentCluster,
  tokenPeers: readonly string[],
): Promise<void> {
  const members = await apiOf(context).members();
  const peers = tokenPeers.filter((peer) => peer !== formatAddress(members[0]!.address));
  if (members.length > 1 || peers.length === 0) return;
  throw new HostError(
    "this host has not joined: it has the cluster's key, but no peers, and knows no member; add " +
      `'peers: ${JSON.stringify(peers)}' to ${source}, and restart the service`,
  );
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

/** Configures needrestart not to restart the service. A failure is only a warning. */
function exemptFromNeedrestart(context: CommandContext): void {
  if (exists(NEEDRESTART_FILE)) return;
  try {
    SETUP_MACHINE.makeFolder(NEEDRESTART_FOLDER, 0o755);
    SETUP_MACHINE.createFile(NEEDRESTART_FILE, NEEDRESTART_TEXT);
  } catch (error) {
    warn(context, `${errorText(error)}; needrestart may restart the daemon during an upgrade`);
  }
}

/** Writes key and configuration and starts the service; removes both if the node does not come up. */
async function setUp(context: ContextOf<"init" | "join">, cluster: JoinToken): Promise<number> {
  const configured = await configuration();
  const trusted = planTrustedKeys(await readGivenKeys(context), configured);
  const mayBeUnprotected = (trusted.setting ?? configured.settings.trustedKeysFile) === undefined &&
    !context.settings.needsNoSignatures;
  if (mayBeUnprotected && cluster.isSigned) throw refuseUnprotected("nothing was changed");
  const remedy = await findExecmemRemedy();
  if (remedy) {
    warn(
      context,
      `the daemon crashes when SELinux enforces its denial of execmem: run "${remedy}"`,
    );
  }
  await provideUnit(context);
  const wasActive = await unitProperty("ActiveState") === "active";
  await using rollback = new AsyncDisposableStack();
  if (wasActive) rollback.defer(async () => void await systemctl("start", "--no-block"));
  SETUP_MACHINE.makeFolder(PARTS_FOLDER, 0o755);
  SETUP_MACHINE.makeFolder(KEYS_FOLDER, 0o700);
  context.createSecret(KEYRING_FILE, formatKeyringFile(cluster.keys));
  rollback.defer(() => SETUP_MACHINE.remove(KEYRING_FILE));
  if (trusted.text !== undefined) {
    SETUP_MACHINE.createFile(TRUSTED_KEYS_FILE, trusted.text);
    rollback.defer(() => SETUP_MACHINE.remove(TRUSTED_KEYS_FILE));
  }
  SETUP_MACHINE.createFile(CLUSTER_FILE, clusterFile(context, cluster, trusted.setting));
  rollback.defer(() => SETUP_MACHINE.remove(CLUSTER_FILE));
  const { trustedKeysFile } = (await configuration()).settings;
  const requiresSignatures = trustedKeysFile !== undefined;
  // A host that joins again is a new member, and must take the newest list of keys.
  const taken = trustedKeysFile && findTakenListPath(trustedKeysFile);
  if (taken && exists(taken)) SETUP_MACHINE.remove(taken);
  rollback.defer(async () => void await systemctl("stop"));
  const isFirst = cluster.peers.length === 0;
  const members = await start(context, { step: "restart", isFirst });
  const name = printable(members.find(({ self }) => self)?.name ?? "");
  // The token may be older than the signatures.
  if (mayBeUnprotected && members.some((each) => each.requiresSignatures)) {
    throw refuseUnprotected(`it has left again, and "gcheck forget ${name}" unlists it`);
  }
  rollback.move();
  exemptFromNeedrestart(context);
  await systemctl("enable");
  context.print(
    isFirst
      ? describeStart(name, { cluster: cluster.name, requiresSignatures })
      : `${name} has joined the cluster: ${members.length} members are alive\n`,
  );
  if (!isFirst) await warnOfGaps(context, members.find(({ self }) => self)!.name);
  return EXIT_CODE.ok;
}

/** What `init` prints on the member `name`. */
function describeStart(
  name: string,
  { cluster, requiresSignatures }: { cluster: string | undefined; requiresSignatures: boolean },
): string {
  const what = cluster ? `the cluster ${printable(cluster)}` : "a new cluster";
  const join = `  ssh ${name} sudo gcheck join-token | sudo gcheck join`;
  const rest = requiresSignatures
    ? ' -trusted-keys FILE\nThis member requires signatures: run "gcheck connect" where your key is.'
    : "\nRoot on any member can run commands on all others. To require signatures, see -trusted-keys.";
  return `${name} has started ${what}. On each other host, run:\n${join}${rest}\n`;
}

/** Starts the service, and returns the alive members. Raises `HostError`. */
async function start(
  context: CommandContext,
  { step, isFirst }: { step: "start" | "restart"; isFirst: boolean },
): Promise<readonly MemberInfo[]> {
  const startedMs = context.clock.wallMs();
  let members: readonly MemberInfo[];
  try {
    await systemctl(step);
    members = await awaitMembers(context, isFirst ? 1 : 2);
  } catch (cause) {
    if (context.interrupted.aborted) throw new Interrupted();
    const reason = await readFatalError(startedMs) ?? await askJoinFailure(context) ??
      errorText(cause);
    const what = isFirst ? "the service did not start" : "this host has not joined";
    throw new HostError(`${what}: ${reason}`, { cause });
  }
  if (!isFirst) await requireReached(context, members);
  if (context.interrupted.aborted) throw new Interrupted();
  return members;
}

/** The daemon's last fatal error since a Unix time, with `-name` rewritten to this command's `-node-name`. */
async function readFatalError(sinceMs: number): Promise<string | undefined> {
  const log = await daemonLog(sinceMs).catch(() => []);
  // Only fatal errors are prefixed with the program's name.
  const errors = log.flatMap((line) => /^(?:\S*\/)?gossipcheckd: (.*)/.exec(line)?.[1] ?? []);
  return errors.at(-1)?.replace(/ -name\b/, " -node-name");
}

/** Why the daemon has not joined; undefined if it does not say. */
async function askJoinFailure(context: CommandContext): Promise<string | undefined> {
  const [reply] = await repliesTo(context, { type: "identity" }).catch(() => []);
  return reply?.type === "identity" ? reply.joinFailure : undefined;
}

/**
 * Raises `HostError` if no member can connect to the address that this member advertises. A successful
 * join does not prove that, because it needs only an outgoing connection.
 */
async function requireReached(
  context: CommandContext,
  members: readonly MemberInfo[],
): Promise<void> {
  const asked = members.filter((member) =>
    !member.self && member.runsGossipcheck && !isTooOld(member)
  ).slice(
    0,
    ASKED_MAX,
  );
  const isAnswered = async ({ name: node }: MemberInfo) => {
    try {
      return await follow(context, { type: "connect_back", node }, () => {});
    } catch (error) {
      if (error instanceof UnreachableError) return false;
      throw error;
    }
  };
  for (let attempt = 0; attempt < REACH_ATTEMPTS; attempt++) {
    if (asked.length === 0 || (await Promise.all(asked.map(isAnswered))).includes(true)) return;
  }
  const { name, address } = members.find(({ self }) => self)!;
  throw new HostError(
    `this host has not joined: it reaches the members, but they do not reach it at ` +
      `${
        formatAddress(address)
      }; open that port for TCP and UDP, or behind NAT forward it and give ` +
      `-advertise. To give up, run "gcheck forget ${printable(name)}" on a member`,
  );
}

/** The text of the configuration: YAML whose values are JSON. */
function clusterFile(
  { settings }: ContextOf<"init" | "join">,
  { peers, label, id, name }: JoinToken,
  trustedKeysFile: string | undefined,
): string {
  const { nodeName, nodeTags, advertise, nodeHttp, nodeAgentCheck, ephemeral } = settings;
  return Object.entries({
    "keyring-file": KEYRING_FILE,
    peers: peers.length === 0 ? undefined : peers,
    label: label || undefined,
    "cluster-id": id,
    "cluster-name": name,
    "trusted-keys": trustedKeysFile,
    "allow-member-lists": settings.allowsMemberLists || undefined,
    name: nodeName,
    advertise: advertise && formatAddress(advertise),
    http: nodeHttp && formatAddress(nodeHttp),
    "agent-check": nodeAgentCheck && formatAddress(nodeAgentCheck),
    tags: nodeTags && Object.fromEntries(nodeTags),
    ephemeral: ephemeral || undefined,
  }).filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}\n`).join("");
}

/** Waits until `count` members are alive, and returns them. */
async function awaitMembers(
  context: CommandContext,
  count: number,
): Promise<MemberInfo[]> {
  const { clock, timers, settings: { timeoutMs } } = context;
  const deadlineMs = clock.nowMs() + timeoutMs;
  let problem = `no member has answered within -timeout ${formatDuration(timeoutMs)}`;
  do {
    if (await unitProperty("ActiveState") !== "active") throw new HostError("the daemon has ended");
    try {
      const alive = (await apiOf(context).members()).filter(({ state }) => state === "alive");
      if (alive.length >= count) return alive;
    } catch (error) {
      if (!(error instanceof UnreachableError)) throw error;
      problem = error.message;
    }
    await new Promise<void>((resolve) => timers.after(POLL_MS, resolve));
  } while (clock.nowMs() < deadlineMs);
  throw new HostError(problem);
}
