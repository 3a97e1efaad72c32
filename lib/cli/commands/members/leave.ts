/**
 * The command `leave`: retires this host. It is the opposite of `init` or `join`, and the cluster forgets the member.
 * @module
 */
import { formatAddress, isLoopback } from "../../../base/address.ts";
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { encodeMessage } from "../../../base/msgpack_codec.ts";
import { printable } from "../../../base/printable.ts";
import { SETUP_MACHINE } from "../../../base/deno/host/setup_machine.ts";
import { runsInUnit, systemctl, unitProperty } from "../../../base/deno/host/systemd_unit.ts";
import { FORGET_RECORD, FORGOTTEN } from "../../../gossip/identity/forgotten.ts";
import { receiptsText } from "../../schedule_output.ts";
import { signerOf } from "../../signed_submission.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext, ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { writerOf } from "../entries.ts";
import { warnOfVoters } from "./forget.ts";
import {
  clusterSource,
  configuration,
  configuredNodeName,
  listSetupFiles,
  requireRoot,
  requireSystemd,
} from "./host_service.ts";
import { handOverSeats } from "./seat_handover.ts";
import { removeSecretStore } from "../../../base/deno/storage/secret_store.ts";
import {
  defaultStateDirectory,
  nodeDirectory,
} from "../../../base/deno/storage/state_directory.ts";
import { SECRET_STORE_DIRECTORY } from "../../../base/platform/secret_store.ts";
import { join } from "@std/path";

/** Returns the exit code, which is 3 if no other member was notified. Raises `UsageError` and `HostError`. */
export async function leave(context: ContextOf<"leave">): Promise<number> {
  const { server } = context.settings;
  requireRoot();
  requireSystemd('stop gossipcheckd, and run "gcheck forget NAME" on another member');
  if (!isLoopback(server.hostname) && server.hostname !== "localhost") {
    throw new UsageError(
      `-server is ${
        formatAddress(server)
      }; leave retires this host, and needs its daemon on loopback`,
    );
  }
  await requireOwnDaemon(context);
  const files = await listSetupFiles();
  const state = await unitProperty("ActiveState");
  const isStopped = state === "inactive" || state === "failed";
  if (isStopped && files.length === 0 && await unitProperty("UnitFileState") !== "enabled") {
    context.print("this host has left already: its service is stopped and disabled\n");
    return EXIT_CODE.ok;
  }
  if (!isStopped && await runsInUnit()) {
    throw new UsageError(
      "the daemon runs this command, and would kill it halfway: run leave directly, such as over ssh",
    );
  }
  const name = await configuration().then(configuredNodeName, () => "NAME");
  const announced = state === "active" ? await announce(context) : "not_running";
  if (await unitProperty("LoadState") === "loaded") await systemctl("disable", "--now");
  for (const path of files) SETUP_MACHINE.remove(path);
  await removeSecrets(name);
  const removed = files.length === 0 ? "" : `; removed ${files.join(" and ")}`;
  context.print(`stopped and disabled the service${removed}\n`);
  const source = await configuration().then(clusterSource, () => undefined);
  if (source !== undefined) {
    warn(context, `${source} still has a cluster key, peers or a cluster-id: remove them`);
  }
  if (announced === "told") return EXIT_CODE.ok;
  warn(context, adviseForget(announced, name));
  return EXIT_CODE.unanswered;
}

/** Raises `UsageError` unless `-server` is known to name the daemon of this host's service. */
async function requireOwnDaemon(context: ContextOf<"leave">): Promise<void> {
  const { server, namesServer } = context.settings;
  if (!namesServer) return;
  const own = await configuration();
  if (own.settings.clientBind?.port === server.port) return;
  const { name } = (await apiOf(context).members()).find(({ self }) => self)!;
  const ownName = await configuredNodeName(own);
  if (name === ownName) return;
  throw new UsageError(
    `-server is the daemon ${printable(name)}, but leave retires this host's service, ` +
      `${printable(ownName)}: stop that daemon, and run "gcheck forget ` +
      `${printable(name)}"; nothing was changed`,
  );
}

/** Whether the other members know of the leave, or why not. */
type Announcement = "told" | "unreached" | "unsigned" | "not_running";

function adviseForget(why: Exclude<Announcement, "told">, name: string): string {
  if (why === "unsigned") {
    return `the cluster forgets a member only with a signature: run "gcheck forget ${name} ` +
      '-sign KEYFILE" where your key is';
  }
  const cause = why === "unreached"
    ? "no other member has the change"
    : "the daemon was not running";
  return `${cause}: run "gcheck forget ${name}" on another member`;
}

/** Removes the stored values of secrets. A daemon that was not running could not delete them itself. */
async function removeSecrets(name: string): Promise<void> {
  const given = await configuration().then(
    ({ settings }) => settings.stateDirectory,
    () => undefined,
  );
  if (given === "none") return;
  const root = given ?? defaultStateDirectory({ uid: 0, variable: () => undefined });
  removeSecretStore(join(nodeDirectory({ root, name }), SECRET_STORE_DIRECTORY));
}

/**
 * Asks the other members to forget this one. They count as told if one has acknowledged, or if there
 * are none. A signing key does not belong on a member, so the leave goes on without it.
 */
async function announce(context: CommandContext): Promise<Announcement> {
  const signer = await signerOf(context);
  const members = await apiOf(context).members();
  const own = members.find(({ self }) => self)!;
  const { name: key } = own;
  const atMs = Math.floor(context.clock.wallMs());
  const value = encodeMessage(FORGET_RECORD, { atMs, user: context.user(), leaving: true });
  const current = await apiOf(context).entry(FORGOTTEN, key);
  const change = { collection: FORGOTTEN, key, value };
  const written = await writerOf(context, signer).write(current, change).catch((error) => {
    if (error instanceof UsageError && error.kind === "unsigned") return undefined;
    throw error;
  });
  if (members.every(({ self, runsGossipcheck }) => self || !runsGossipcheck)) {
    context.print(`${printable(key)} was the last member of its cluster\n`);
    return "told";
  }
  if (written === undefined) return "unsigned";
  const others = written.receipts.filter(({ node }) => node !== key);
  // Do not print that the members get the change later: this daemon is about to stop, and cannot send it.
  if (others.every(({ state }) => state === "unreached")) return "unreached";
  context.print(receiptsText(`${printable(key)} forgotten`, others, context));
  for (const schedule of await handOverSeats(context, own)) {
    const missingArbiters = [...schedule.missingArbiters ?? [], key];
    warnOfVoters(context, { ...schedule, missingArbiters }, [key]);
  }
  if (others.some(({ state }) => state === "held")) return "told";
  return signer === undefined && members.some((it) => it.requiresSignatures)
    ? "unsigned"
    : "unreached";
}
