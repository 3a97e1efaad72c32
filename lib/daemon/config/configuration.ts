/**
 * Loads the whole configuration of a daemon from its flags, its environment and its files.
 *
 * Invariants:
 * - Each setting is defined once, in `settings_table.ts`. Its flag, environment variable, file key, help
 *   and reference are all derived from that entry.
 * - A flag overrides a variable, and a variable overrides a file. Among files, lists are merged, and any
 *   other value is replaced by the later file.
 * - Values from all sources are parsed by the same parser, and an error names the source of the bad value.
 * - `-check-config` never prints a secret value, and a file that contains one must not be readable by
 *   others.
 * - A reload applies all reloadable settings or none. All other settings keep their values until a
 *   restart.
 * @module
 */
import { isIp } from "../../base/address.ts";
import { UsageError } from "../../base/errors.ts";
import { withSource } from "../../base/flag_errors.ts";
import { printable } from "../../base/printable.ts";
import { warnOfPort } from "../../monitoring/alerts/receiver_settings.ts";
import { warnOfMatch } from "../../monitoring/alerts/select/match.ts";
import { type DaemonSettings, readDaemonFlags, resolveDaemonSettings } from "./daemon_settings.ts";
import type { Flag } from "../../base/flags/flag_table.ts";
import type { HelpRequest } from "../../base/flags/help.ts";
import { CLUSTER_FILE, DAEMON_SETTINGS, DEFAULT_CONFIG_FOLDER } from "./settings_table.ts";
import {
  effective,
  fromVariables,
  type Given,
  mergeFiles,
  takesList,
  type WarnOfSetting,
} from "../../base/flags/sources.ts";

/** Where a configuration is read from. Each method raises `UsageError` that names the file. */
export interface ConfigMachine {
  /** A variable of the environment. */
  variable(name: string): string | undefined;
  /** Whether a path is a file or a folder; `undefined` if it does not exist. */
  kindOf(path: string): "file" | "folder" | undefined;
  /** The names in a folder. */
  list(folder: string): readonly string[];
  /** Reads a file that no other user can change. */
  read(path: string): string;
  /** Raises `UsageError` if other users can read a file. */
  mustBeSecret(path: string): void;
}

/** The settings of a daemon, and where they come from. */
export interface Configuration {
  readonly settings: DaemonSettings;
  /** The settings that a flag, a variable or a file has set. */
  readonly given: readonly Given[];
  /** The configuration files that were read. */
  readonly files: readonly string[];
  /** One line for each value that was accepted, but is probably a mistake. */
  readonly warnings: readonly string[];
}

/** Reads the configuration. Rejects with `UsageError` that names the flag, the variable or the line. */
export async function loadConfiguration(
  args: readonly string[],
  machine: ConfigMachine,
): Promise<Configuration | HelpRequest> {
  const flags = readDaemonFlags(args);
  if ("help" in flags) return flags;
  const warnings: string[] = [];
  const warn = (message: string) => void warnings.push(message);
  const direct = [flags, fromVariables(DAEMON_SETTINGS, machine.variable, warn)];
  const named = direct.flat().find(({ name }) => name === "config");
  const files: Given[][] = [];
  const paths = configPaths(named, machine, warn);
  for (const path of paths) files.push(await readFile(path, machine, warn));
  const own = paths.indexOf(CLUSTER_FILE);
  if (own > 0) warnOfReplaced(files.slice(0, own).flat(), files[own]!, warn);
  const given = effective(DAEMON_SETTINGS, [...direct, mergeFiles(DAEMON_SETTINGS, files)]);
  const settings = resolveDaemonSettings(given);
  for (const receiver of settings.receivers ?? []) {
    if (receiver.kind !== "webhook" || receiver.body === undefined) continue;
    warnings.push(...(await import("../../monitoring/alerts/receivers/body.ts")).tryBody(receiver));
  }
  return { settings, given, files: paths, warnings: [...warnings, ...listWarnings(settings)] };
}

/** The files to read, in order. For a directory, these are `config.yaml` and then `config.d/*` by name. */
function configPaths(
  named: Given | undefined,
  machine: ConfigMachine,
  warn: WarnOfSetting,
): string[] {
  const path = named?.texts[0] ?? DEFAULT_CONFIG_FOLDER;
  if (path === "none") return [];
  const kind = machine.kindOf(path);
  if (kind === undefined && named !== undefined) {
    throw new UsageError(`${named.source}: ${path} does not exist`);
  }
  if (kind !== "folder") return kind === undefined ? [] : [path];
  const main = `${path}/config.yaml`;
  const parts = `${path}/config.d`;
  const names = machine.kindOf(parts) === "folder" ? machine.list(parts) : [];
  const unread = [
    ...["yml", "toml", "json", "jsonc"].map((extension) => `${path}/config.${extension}`)
      .filter((other) => machine.kindOf(other) !== undefined),
    ...names.filter((name) => /^[^.]+(\.conf|\.cfg)?$/.test(name)).map((name) =>
      `${parts}/${name}`
    ),
  ];
  for (const other of unread) {
    warn(`${other} is not read: expected config.yaml, or a .yaml, .toml or .json file in config.d`);
  }
  return [
    ...(machine.kindOf(main) === undefined ? [] : [main]),
    ...names.filter((name) => /^[^.].*\.(ya?ml|toml|jsonc?)$/.test(name)).sort()
      .map((name) => `${parts}/${name}`),
  ];
}

async function readFile(
  path: string,
  machine: ConfigMachine,
  warn: WarnOfSetting,
): Promise<Given[]> {
  const { parseConfigFile } = await import("./config_file.ts");
  const values = await parseConfigFile(path, machine.read(path), DAEMON_SETTINGS, warn);
  const secret = values.find(({ name }) => isSecret(name));
  if (secret) withSource(`${secret.source} is a secret`, () => machine.mustBeSecret(path));
  return values;
}

/** Warns if the file of `init` and `join` overrides a setting. Users do not expect that file to win. */
function warnOfReplaced(
  earlier: readonly Given[],
  written: readonly Given[],
  warn: WarnOfSetting,
): void {
  for (const { name, texts, source } of earlier) {
    if (takesList(DAEMON_SETTINGS[name as keyof typeof DAEMON_SETTINGS])) continue;
    const later = written.find((given) => given.name === name);
    if (later === undefined || String(later.texts) === String(texts)) continue;
    warn(`${source} is ignored, because ${CLUSTER_FILE} sets it too: change it there`);
  }
}

function isSecret(name: string): boolean {
  const flag: Flag = DAEMON_SETTINGS[name as keyof typeof DAEMON_SETTINGS];
  return "value" in flag && flag.value.isSecret === true;
}

/** What `-check-config` prints: a line for each setting with its value, unless secret, and its source. */
export function describeConfiguration({ given }: Configuration): string {
  const rows = Object.entries<Flag>(DAEMON_SETTINGS).filter(([, { only }]) => only !== "flag")
    .map(([name, flag]) => {
      const { texts, source } = given.find((one) => one.name === name) ?? {};
      const unset = "value" in flag ? "" : String(flag.isOnByDefault ?? false);
      const fallback = "default" in flag ? flag.default : unset;
      const value = texts && isSecret(name) ? "(secret)" : texts?.join(",") ?? fallback;
      const origin = source?.replaceAll(`: ${name}`, "") ?? "default";
      return [name, printable(value || "-"), printable(origin)];
    });
  const all = [["SETTING", "VALUE", "SOURCE"], ...rows];
  const width = (column: number) => Math.max(...all.map((row) => row[column]!.length)) + 2;
  return all.map(([name, value, source]) =>
    `${name!.padEnd(width(0))}${value!.padEnd(width(1))}${source}\n`
  ).join("");
}

/** The resolver reads these as inet_aton(3) does: 010.0.0.1 is 8.0.0.1, and 3505 is 0.0.13.177. */
const NUMERIC_HOST = /^[\d.]+$/;
const LIKE_NONE = /(?:^|\/)(?:none|false|off|no|null)$/i;

/** A warning for each value that is valid, but is probably a mistake. */
function listWarnings(settings: DaemonSettings): string[] {
  const { tags, peers, bind, advertise, clientBind, http, agentCheck, stateDirectory = "" } =
    settings;
  const warnings: string[] = [];
  for (const [key, value] of tags) {
    const has = `tag ${key} has the value ${JSON.stringify(value)}`;
    if (/[\s;][\w.-]+=/.test(value)) warnings.push(`${has}: put a comma between tags`);
    else if (/^(["']).*\1$/.test(value)) warnings.push(`${has}: its quotes are a part of it`);
  }
  for (const address of [...peers, bind, advertise, clientBind, http, agentCheck]) {
    const host = address && "hostname" in address ? address.hostname : "";
    if (!NUMERIC_HOST.test(host) || isIp(host)) continue;
    warnings.push(
      `host ${host} may name another address: write four numbers without leading zeros`,
    );
  }
  if (stateDirectory !== "none" && LIKE_NONE.test(stateDirectory)) {
    warnings.push(`state-dir is the directory ${stateDirectory}: write none to keep no state`);
  }
  const { receivers = [], checkConfig } = settings;
  warnings.push(...receivers.flatMap(({ name, match }) => warnOfMatch(name, match)));
  warnings.push(...receivers.flatMap(warnOfPort));
  // Only a running daemon can tell which checks and members no receiver matches, so this warning is general.
  if (checkConfig && receivers.length > 0 && receivers.every(({ match }) => match)) {
    warnings.push(
      "every receiver has a match, so other checks and members may alert nobody: " +
        '"gcheck notify test" and "gcheck status" name them',
    );
  }
  for (const receiver of receivers) {
    if (receiver.kind !== "command") continue;
    if (!receiver.command.split("\n").every((line) => /^\s*(#|$)/.test(line))) continue;
    warnings.push(
      `the command of the receiver ${receiver.name} is blank or only a comment, so nobody is notified: ` +
        "write a command, or remove the receiver",
    );
  }
  return warnings;
}
