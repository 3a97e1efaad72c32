/**
 * The files and the configuration of this host's service, for `init`, `join` and `leave`.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { findTakenListPath } from "../../../operations/security/taken_list_file.ts";
import { parseKeyringFile } from "../../../gossip/wire/keyring.ts";
import { type Configuration, loadConfiguration } from "../../../daemon/config/configuration.ts";
import { defaultName } from "../../../daemon/config/daemon_settings.ts";
import { CLUSTER_FILE, DEFAULT_CONFIG_FOLDER } from "../../../daemon/config/settings_table.ts";
import { SETUP_MACHINE } from "../../../base/deno/host/setup_machine.ts";
import { hostname } from "../../../base/deno/host/systemd_unit.ts";
import { CONFIG_MACHINE } from "../../../base/deno/startup/config_machine.ts";
import { exists } from "../../../base/deno/storage/exists.ts";
import { readSecretFile } from "../../../base/deno/storage/secret_file.ts";

/** The folder of further configuration files. */
export const PARTS_FOLDER = `${DEFAULT_CONFIG_FOLDER}/config.d`;
/** The keys have their own directory, because an unprivileged daemon must own it to replace the key file. */
export const KEYS_FOLDER = `${DEFAULT_CONFIG_FOLDER}/keys`;
/** The keys that `init` and `join` write. */
export const KEYRING_FILE = `${KEYS_FOLDER}/keyring.json`;
/** The public keys that `init` and `join` write. They are not in `KEYS_FOLDER`, which the daemon may own. */
export const TRUSTED_KEYS_FILE = `${DEFAULT_CONFIG_FOLDER}/trusted-keys`;

/**
 * The configuration that the service reads. The environment of `gcheck` is ignored: the service has its
 * own.
 */
export async function configuration(): Promise<Configuration> {
  return await loadConfiguration([], {
    ...CONFIG_MACHINE,
    variable: () => undefined,
  }) as Configuration;
}

/** The cluster keys of a configuration; undefined if it has none. Raises `UsageError`. */
export function keysOf({ settings }: Configuration): readonly Uint8Array[] | undefined {
  const { keyringFile, encryptionKey } = settings;
  const keyring = keyringFile ? readSecretFile(keyringFile, { rootReadsAll: true }) : encryptionKey;
  return keyring === undefined ? undefined : parseKeyringFile(keyring);
}

/** The name of the node that the service runs. */
export async function configuredNodeName({ settings }: Configuration): Promise<string> {
  return settings.name ?? defaultName(await hostname(), (settings.advertise ?? settings.bind).port);
}

/**
 * The source of a setting that ties this host to a cluster (a key, peers or an id); undefined if none
 * does.
 */
export function clusterSource({ given }: Configuration): string | undefined {
  return given.find(({ name, texts }) =>
    /^(keyring-file|encrypt|peers|cluster-id)$/.test(name) && texts.join("")
  )?.source;
}

/** The files of `init` or `join` that exist. Trusted keys that another file configures are not among them. */
export async function listSetupFiles(): Promise<string[]> {
  const given = await configuration().then((found) => found.given, () => []);
  const hasKeys = given.some(({ name, source, texts }) =>
    name === "trusted-keys" && source.startsWith(CLUSTER_FILE) && texts[0] === TRUSTED_KEYS_FILE
  );
  return [
    CLUSTER_FILE,
    KEYRING_FILE,
    ...hasKeys ? [TRUSTED_KEYS_FILE, findTakenListPath(TRUSTED_KEYS_FILE)] : [],
  ]
    .filter((path) => exists(path));
}

/** Whether the configuration names no cluster; false if it cannot be read. */
export async function isInNoCluster(): Promise<boolean> {
  return await configuration().then((found) => clusterSource(found) === undefined, () => false);
}

/** Raises `UsageError` unless this program may change services. */
export function requireRoot(): void {
  if (SETUP_MACHINE.isRoot()) return;
  throw new UsageError("this command sets up a service: run it as root");
}

/** Raises `UsageError` with a remedy unless systemd runs. */
export function requireSystemd(remedy: string): void {
  if (!exists("/run/systemd/system")) throw new UsageError(`systemd does not run here: ${remedy}`);
}
