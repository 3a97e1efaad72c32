/**
 * The settings of `gossipcheckd`, and the rules between them.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { DEFAULT_NODE_PORT } from "../../base/limits.ts";
import { checkAccessSettings } from "./access_settings.ts";
import { briefDaemonHelp, daemonHelp } from "./daemon_help.ts";
import { DAEMON_SETTINGS } from "./settings_table.ts";
import { resolveSettings, type SettingsOf } from "../../base/flags/flag_table.ts";
import { parseFlags } from "../../base/flags/command_line.ts";
import { type HelpRequest, versionText } from "../../base/flags/help.ts";
import { fromFlags, type Given } from "../../base/flags/sources.ts";

/** The settings of `gossipcheckd`: each field comes from an entry of `DAEMON_SETTINGS`. */
export type DaemonSettings = SettingsOf<typeof DAEMON_SETTINGS>;

/** The name of a node without `-name`. */
export function defaultName(hostname: string, port: number): string {
  return port === DEFAULT_NODE_PORT ? hostname : `${hostname}:${port}`;
}

/** Reads a command line. Raises `UsageError` that names the flag. */
export function readDaemonFlags(args: readonly string[]): Given[] | HelpRequest {
  const line = parseFlags(args, DAEMON_SETTINGS);
  if (line.request !== undefined) {
    if (line.request === "version") return { help: versionText("gossipcheckd") };
    return { help: args.includes("-h") ? briefDaemonHelp() : daemonHelp() };
  }
  const [stray] = line.positional;
  if (stray !== undefined) {
    const shown = JSON.stringify(stray);
    const hint = /\.(ya?ml|toml|jsonc?)$/.test(stray)
      ? "; put -config before a configuration file"
      : "";
    throw new UsageError(`unexpected argument ${shown}: gossipcheckd takes flags only${hint}`);
  }
  return fromFlags(line.texts);
}

/** Parses the values that were given. Raises `UsageError` that names the source of a bad one. */
export function resolveDaemonSettings(given: readonly Given[]): DaemonSettings {
  const sources = new Map(given.map(({ name, source }) => [name, source]));
  const sourceOf = (name: string) => sources.get(name) ?? `flag -${name}`;
  const texts = new Map(given.map(({ name, texts }) => [name, texts]));
  const settings = resolveSettings(DAEMON_SETTINGS, texts, sourceOf);
  const exclude = (one: string, other: string) => {
    if (!sources.has(one) || !sources.has(other)) return;
    const both = `${sourceOf(one)} and ${sourceOf(other)}`.replace(
      /^flag (\S+ and) flag/,
      "flags $1",
    );
    throw new UsageError(`${both} contradict each other: give one of them`);
  };
  if (settings.clientBind === undefined) {
    exclude("no-cli", "cli-bind");
    exclude("no-cli", "token-file");
    exclude("no-cli", "token-group");
    exclude("no-cli", "cli-tls-cert");
  }
  checkAccessSettings(sources);
  exclude("encrypt", "keyring-file");
  if (settings.restoreCluster !== settings.clusterId) exclude("restore-cluster", "cluster-id");
  if (settings.noActions) exclude("no-actions", "allow-actions");
  if (settings.plaintext !== "refuse" && !sources.has("encrypt") && !sources.has("keyring-file")) {
    const remedy = "give -keyring-file as well";
    throw new UsageError(
      `${sourceOf("plaintext")}: ${settings.plaintext} needs a cluster key: ${remedy}`,
    );
  }
  return settings;
}
