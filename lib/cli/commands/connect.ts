/**
 * The command `connect`: saves a named cluster, and makes it the default.
 * @module
 */
import { dirname, resolve } from "@std/path";
import { equals } from "@std/bytes";
import { CONFIG_MACHINE } from "../../base/deno/startup/config_machine.ts";
import { exists } from "../../base/deno/storage/exists.ts";
import { createFile } from "../../base/deno/storage/new_files.ts";
import { StagedFile } from "../../base/deno/storage/staged_file.ts";
import { errorText, EXIT_CODE, UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { decodeLines } from "../../base/text_encoding.ts";
import { describeNames, sortNames } from "../../model/views/name_list.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import {
  type AllowedSigner,
  formatAllowedSigner,
  hasKey,
  parseAllowedSigners,
} from "../../operations/security/allowed_signers.ts";
import { findRefusing, type KeySurvey } from "../../operations/security/key_survey.ts";
import { locateCluster } from "../access/clusters.ts";
import { readTrustedKeysFile } from "../access/trusted_keys_file.ts";
import { formatServer, type ServerAddress } from "../flag_values.ts";
import { warn } from "../safety_checks.ts";
import { signerOf } from "../signed_submission.ts";
import { formatSshDestination, isSshHost } from "../ssh/destination.ts";
import type { ContextOf } from "./context.ts";
import { apiOf, Forbidden } from "./daemon_replies.ts";

/** More servers would only make the error longer if the laptop is offline. */
const SERVERS_MAX = 5;

/** The user's key, and the file for `-sign`. */
type OwnKey = AllowedSigner & { readonly path: string };

/** Returns the exit code. Raises `UsageError` and `UnreachableError` before anything is written. */
export async function connect(context: ContextOf<"connect">): Promise<number> {
  const { argument: name = "", namesServer, forces } = context.settings;
  const { path, defaultPath } = locateCluster(name, { variable: context.variable! });
  if (namesServer) {
    const { text, newList, summary } = await describeCluster(context);
    if (exists(path) && CONFIG_MACHINE.read(path) !== text && !forces) {
      throw new UsageError(
        `${path} exists with other settings: give -force to replace it, or leave out -server`,
      );
    }
    if (newList) createFile(newList.path, [new TextEncoder().encode(newList.text)], 0o644);
    save(context, path, text);
    if (newList) context.print(`created ${printable(newList.path)} with your key\n`);
    context.print(`saved ${printable(`${path}: ${summary}`)}\n`);
  } else if (!exists(path)) {
    throw new UsageError(`${path} does not exist: give -server ssh://HOST to create it`);
  }
  save(context, defaultPath, `${name}\n`);
  context.print(`gcheck now uses the cluster ${name}\n`);
  for (const variable of ["GOSSIPCHECK_SERVER", "GOSSIPCHECK_CLUSTER"]) {
    if (context.variable!(variable)) warn(context, `${variable} overrides this: unset it`);
  }
  return EXIT_CODE.ok;
}

/** Asks the daemon, and returns the text of the cluster's file. */
async function describeCluster(context: ContextOf<"connect">) {
  const { server, caFile, tokenFile, trustedKeysFile: list } = context.settings;
  const listed = list !== undefined && exists(list)
    ? (await readTrustedKeysFile(list, context.readInput)).map(({ publicKey }) => publicKey)
    : undefined;
  const servers = listServers(server, await apiOf(context).members());
  const survey = await surveyKeys(context);
  const trusted = survey?.groups.flatMap(({ keys }) => keys) ?? [];
  const key = await findOwnKey(context, listed ?? trusted);
  if (listed && !(key && hasKey(listed, key.publicKey))) {
    throw new UsageError(
      `${list} has ${key ? "not the key of -sign" : "no key of ~/.ssh/*.pub"}: add your public ` +
        "key to it, or name your key with -sign",
    );
  }
  let newList: { readonly path: string; readonly text: string } | undefined;
  if (list !== undefined && !listed) {
    // A member must not choose whom the laptop trusts, and a mistyped path must not start a second list.
    if (!key || trusted.some((each) => !equals(each, key.publicKey))) {
      throw new UsageError(
        `flag -trusted-keys: ${list} does not exist: expected your team's list of public keys; ` +
          "it is created only if the members trust your key alone",
      );
    }
    newList = { path: resolve(list), text: `${formatAllowedSigner(key)}\n` };
  }
  const refusing = survey ? findRefusing(survey, key ? [key.publicKey] : []) : [];
  if (refusing.length > 0) {
    const names = describeNames(refusing, { maxColumns: 60 });
    warn(context, `your changes will be refused by ${names}: ask an operator to add your key`);
  }
  const files = {
    "ca-file": caFile,
    "token-file": tokenFile,
    sign: key?.path,
    "trusted-keys": list,
  };
  const lines = Object.entries(files).flatMap(([flag, path]) =>
    path === undefined ? [] : `${flag}: ${JSON.stringify(resolve(path))}\n`
  );
  return {
    text: `server: ${JSON.stringify(servers).replaceAll(",", ", ")}\n${lines.join("")}`,
    newList,
    summary: servers.join(", ") + (key ? `; signs with ${key.path}` : ""),
  };
}

/** The given server. If `ssh` has reached it by its name as a member, also other members by theirs. */
function listServers(server: ServerAddress, members: readonly MemberInfo[]): string[] {
  const { ssh } = server;
  const isByName = members.some(({ self, name }) => self && name === ssh?.hostname);
  const others = members.filter(({ self, state, ephemeral, runsGossipcheck, name }) =>
    isByName && !self && state === "alive" && !ephemeral && runsGossipcheck && isSshHost(name)
  ).map(({ name }) => name);
  return [
    formatServer(server),
    ...sortNames(others).map((hostname) => formatSshDestination({ ...ssh, hostname })),
  ].slice(0, SERVERS_MAX);
}

/** Undefined if the token may not ask. */
function surveyKeys(context: ContextOf<"connect">): Promise<KeySurvey | undefined> {
  return apiOf(context).ask({ type: "trusted_keys" }).catch((error) => {
    if (error instanceof Forbidden) return undefined;
    throw error;
  });
}

/** The key of `-sign`, or else the first in `~/.ssh` that is one of `wanted`. */
async function findOwnKey(
  context: ContextOf<"connect">,
  wanted: readonly Uint8Array[],
): Promise<OwnKey | undefined> {
  const { signKeyFile } = context.settings;
  if (signKeyFile !== undefined) {
    const { publicKey } = (await signerOf(context))!.key;
    return { name: context.user().replace(/\s/g, "_"), publicKey, path: signKeyFile };
  }
  const folder = `${context.variable!("HOME")}/.ssh`;
  const names = exists(folder) ? CONFIG_MACHINE.list(folder).sort() : [];
  for (const path of names.filter((name) => name.endsWith(".pub")).map((it) => `${folder}/${it}`)) {
    const key = await readPublicKey(context, path);
    if (key === undefined || !hasKey(wanted, key.publicKey)) continue;
    // The private file also works without an agent.
    const secret = path.slice(0, -".pub".length);
    return { ...key, path: exists(secret) ? secret : path };
  }
  return undefined;
}

/** Undefined for a key of another type, or a file that cannot be read. */
async function readPublicKey(
  { readInput }: ContextOf<"connect">,
  path: string,
): Promise<AllowedSigner | undefined> {
  try {
    const { bytes } = await readInput(path, 64 * 1024);
    return parseAllowedSigners(decodeLines(bytes), { source: path })[0];
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

function save({ createFolder }: ContextOf<"connect">, path: string, text: string): void {
  createFolder(dirname(path));
  try {
    using file = new StagedFile(path);
    file.write(text);
    file.commitSync();
  } catch (cause) {
    throw new UsageError(`cannot write ${path}: ${errorText(cause)}`, { cause });
  }
}
