/**
 * Completes the settings of `gcheck` from `GOSSIPCHECK_SERVER`, or from a named cluster: a file
 * `~/.config/gossipcheck/clusters/NAME.yaml` whose keys are the names of flags. A list, a
 * pattern or `all` selects several of these files. If nothing else names a daemon, the cluster of
 * `gcheck connect` applies.
 * @module
 */
import { dirname } from "@std/path";
import { UnreachableError, UsageError } from "../../base/errors.ts";
import { withSource } from "../../base/flag_errors.ts";
import type { ConfigMachine } from "../../daemon/config/configuration.ts";
import { resolveSettings, type SettingsOf, type ValueKind } from "../../base/flags/flag_table.ts";
import type { WarnOfSetting } from "../../base/flags/sources.ts";
import { FILE } from "../../base/flags/value_kinds.ts";
import { isPattern, matchesPattern, parseNodePatterns } from "../../model/node_patterns.ts";
import { sortNames } from "../../model/views/name_list.ts";
import { CLIENT_FLAGS, type ClientSettings } from "../client_flags.ts";
import type { ClusterAccess } from "../commands/context.ts";
import { COMMANDS, takesFlag } from "../definitions/groups.ts";
import { CLUSTER_NAME, SERVER_ADDRESS, type ServerAddress } from "../flag_values.ts";

const SERVER_VARIABLE = "GOSSIPCHECK_SERVER";
const CLUSTER_VARIABLE = "GOSSIPCHECK_CLUSTER";

/** One address, or a list of them. */
const SERVERS: ValueKind<readonly ServerAddress[]> = {
  placeholder: SERVER_ADDRESS.placeholder,
  parse: (text, earlier) => [SERVER_ADDRESS.parse(text, earlier)],
  join: (lists) => lists.flat(),
};

/** The keys of a cluster's file. */
const KEYS = {
  server: { ...CLIENT_FLAGS.server, field: "servers", value: SERVERS },
  "ca-file": CLIENT_FLAGS["ca-file"],
  "token-file": CLIENT_FLAGS["token-file"],
  sign: { ...CLIENT_FLAGS.sign, value: FILE },
  "trusted-keys": CLIENT_FLAGS["trusted-keys"],
} as const;

/** Where clusters are read from. */
export type ClusterFiles = Pick<ConfigMachine, "variable" | "kindOf" | "list" | "read">;

/**
 * Completes the settings from the environment variables and the cluster file. Flags override both. If
 * `-cluster` or `-server` is given, both variables are ignored. In `-nodes`, `eu/web-1` means the member
 * `web-1` of the cluster `eu`. Rejects with `UsageError`.
 */
export async function withCluster(
  settings: ClientSettings,
  files: ClusterFiles,
  warn: WarnOfSetting,
): Promise<ClientSettings> {
  const { command, namesServer, server } = settings;
  if (!takesFlag(command, "cluster")) return settings;
  const chosen = settings.cluster === undefined && !namesServer ? fromVariables(files) : settings;
  if (chosen.cluster === undefined) {
    const cluster = chosen.server === undefined ? readDefaultCluster(files) : undefined;
    if (cluster === undefined) return { ...settings, server: chosen.server ?? server };
    return await withCluster({ ...settings, cluster, isDefaultCluster: true }, files, warn);
  }
  const { signKeyFile, servers, ...cluster } = await readCluster(chosen.cluster, files, warn);
  const hasSeveral = !namesServer && servers.length > 1;
  const { where, nodes: named } = settings.target;
  if (hasSeveral && COMMANDS[command]!.defaultsToOwnNode && (where ?? named) === undefined) {
    throw new UsageError(
      `${command} without -nodes applies to the daemon that gcheck connects to, but cluster ` +
        `${chosen.cluster} lists several: give -nodes`,
    );
  }
  const prefix = `${chosen.cluster}/`;
  const nodes = named?.map((name) => name.startsWith(prefix) ? name.slice(prefix.length) : name);
  return {
    ...cluster,
    ...(signKeyFile !== undefined && takesFlag(command, "sign") && { signKeyFile }),
    ...settings,
    cluster: chosen.cluster,
    server: namesServer ? server : servers[0]!,
    ...(hasSeveral && { servers }),
    ...(nodes && { target: { ...settings.target, nodes } }),
  };
}

/**
 * The clusters that a list, a pattern or `all` selects, in the order given. Undefined if `-cluster` is a
 * single name or is absent. A pattern counts as several clusters even if it matches only one, so that the
 * output format of a script does not depend on the number of matches. Raises `UsageError`.
 */
export function selectClusters(
  settings: ClientSettings,
  files: ClusterFiles,
  warn: WarnOfSetting,
): string[] | undefined {
  const { command, namesServer } = settings;
  if (!takesFlag(command, "cluster")) return undefined;
  const { cluster } = settings.cluster === undefined && !namesServer
    ? fromVariables(files)
    : settings;
  if (cluster === undefined || !/[,*?[]|^all$/.test(cluster)) return undefined;
  const known = sortNames(clusterNames(files));
  if (cluster === "all" && known.includes("all")) return undefined;
  const source = settings.cluster === undefined ? `${CLUSTER_VARIABLE}=` : "-cluster ";
  if (findClustersUse(settings) === undefined) {
    const what = COMMANDS[command]!.steps && settings.argument
      ? `${command} ${settings.argument}`
      : command;
    throw new UsageError(
      `${what} works on one cluster, and ${source}${cluster} selects several: name one; only ` +
        `${listClustersCommands().join(", ")} take several`,
    );
  }
  if (namesServer) {
    throw new UsageError(
      `flag -server names one daemon, and ${source}${cluster} several clusters: leave one out`,
    );
  }
  const skipped = new Set<string>();
  const names = parseNodePatterns(cluster).flatMap((name) => {
    const pattern = name === "all" && !known.includes("all") ? "*" : name;
    if (!isPattern(pattern)) return name;
    for (const file of listFiles(files)) {
      const [, stem] = /^(.+)\.(?:ya?ml|json)$/i.exec(file) ?? [];
      if (stem === undefined || file.endsWith(".yaml") || !matchesPattern(pattern, stem)) continue;
      if (skipped.has(file)) continue;
      skipped.add(file);
      warn(
        `${
          clustersFolder(files)
        }/${file} is left out: the name of a cluster's file must end in .yaml`,
      );
    }
    const found = known.filter((each) => matchesPattern(pattern, each));
    if (found.length > 0) return found;
    const others = known.length === 0 ? "" : `, or name some of ${known.join(", ")}`;
    throw new UsageError(
      `there is no such cluster as ${JSON.stringify(name)}: create ${
        clustersFolder(files)
      }/NAME.yaml${others}`,
    );
  });
  return [...new Set(names)];
}

/**
 * Opens several clusters. For a read-only command, a cluster whose file, token or certificate cannot be
 * read gets a client that reports that error, so that the other clusters still answer. Rejects with
 * `UsageError`.
 */
export async function openClusters(
  typed: ClientSettings,
  names: readonly string[],
  files: ClusterFiles,
  open: (settings: ClientSettings) => Promise<ClusterAccess>,
): Promise<ClusterAccess[]> {
  const goesOn = findClustersUse(typed) === "question" && !typed.tokenFile && !typed.caFile;
  const accesses: ClusterAccess[] = [];
  for (const cluster of names) {
    const settings = { ...typed, cluster };
    const access = await withSource(
      `cluster ${cluster}`,
      () =>
        open(settings).catch((error): ClusterAccess => {
          const isKnown = clusterNames(files).includes(cluster);
          if (!(error instanceof UsageError && goesOn && isKnown)) throw error;
          const next = () => Promise.reject(new UnreachableError(error.message, { cause: error }));
          const request = () => ({ [Symbol.asyncIterator]: () => ({ next }) });
          return { settings, client: { request } };
        }),
    );
    // The names of `-nodes` are divided among the clusters later.
    accesses.push({ ...access, settings: { ...access.settings, target: typed.target } });
  }
  return accesses;
}

/** How the command or its subcommand works on several clusters; undefined if it does not support that. */
function findClustersUse({ command, argument = "" }: ClientSettings) {
  const { steps, onClusters } = COMMANDS[command]!;
  return steps?.[argument]?.onClusters ?? onClusters;
}

function listClustersCommands(): string[] {
  return Object.entries(COMMANDS).flatMap(([name, { onClusters, steps = {} }]) =>
    onClusters
      ? name
      : Object.keys(steps).filter((step) => steps[step]!.onClusters).map((step) =>
        `${name} ${step}`
      )
  );
}

function fromVariables(files: ClusterFiles): Partial<Pick<ClientSettings, "server" | "cluster">> {
  const [server, cluster] = [SERVER_VARIABLE, CLUSTER_VARIABLE].map(files.variable);
  if (server && cluster) {
    throw new UsageError(
      `${SERVER_VARIABLE} and ${CLUSTER_VARIABLE} are both set: unset one, or give -cluster`,
    );
  }
  const none = undefined as never;
  return {
    ...(server &&
      { server: withSource(SERVER_VARIABLE, () => SERVER_ADDRESS.parse(server, none)) }),
    ...(cluster &&
      { cluster: withSource(CLUSTER_VARIABLE, () => CLUSTER_NAME.parse(cluster, none)) }),
  };
}

/** The file of a named cluster, and the file with the name of the default one. Raises `UsageError`. */
export function locateCluster(
  name: string,
  files: Pick<ClusterFiles, "variable">,
): { readonly path: string; readonly defaultPath: string } {
  const folder = clustersFolder(files);
  return { path: `${folder}/${name}.yaml`, defaultPath: `${dirname(folder)}/default-cluster` };
}

/** The name that `gcheck connect` has saved. Raises `UsageError`. */
function readDefaultCluster(files: ClusterFiles): string | undefined {
  let path: string;
  try {
    path = locateCluster("", files).defaultPath;
    if (files.kindOf(path) !== "file") return undefined;
  } catch (error) {
    // A service may have no home, or that of another user.
    if (error instanceof UsageError) return undefined;
    throw error;
  }
  const name = files.read(path).trim();
  if (clusterNames(files).includes(name)) return name;
  throw new UsageError(`${path} names no saved cluster: delete it, or run "gcheck connect NAME"`);
}

async function readCluster(
  name: string,
  files: ClusterFiles,
  warn: WarnOfSetting,
): Promise<SettingsOf<typeof KEYS>> {
  const folder = clustersFolder(files);
  const path = `${folder}/${name}.yaml`;
  if (files.kindOf(path) === undefined) {
    const names = clusterNames(files);
    const others = names.length === 0 ? "" : `, or name one of ${names.join(", ")}`;
    const which = /[0-9a-f]{32}/i.test(name) ? `${folder}/NAME.yaml` : path;
    throw new UsageError(`there is no such cluster: create ${which}${others}`);
  }
  const { parseConfigFile } = await import("../../daemon/config/config_file.ts");
  const given = await parseConfigFile(path, files.read(path), KEYS, warn);
  // With the default server, a command for another cluster would go to the cluster of this host.
  if (!given.some(({ name }) => name === "server")) {
    throw new UsageError(`${path} names no daemon: add a line such as "server: tls://web-1"`);
  }
  const home = files.variable("HOME");
  const expanded = (text: string) => home && text.startsWith("~/") ? home + text.slice(1) : text;
  return resolveSettings(
    KEYS,
    new Map(given.map(({ name, texts }) => [name, texts.map(expanded)])),
    (key) => given.find(({ name }) => name === key)?.source ?? path,
  );
}

/** The names of the user's clusters. Raises `UsageError`. */
export function clusterNames(files: ClusterFiles): string[] {
  return listFiles(files).flatMap((file) => /^(.+)\.yaml$/.exec(file)?.[1] ?? []).sort();
}

/** The files in the directory of clusters, without hidden files such as an editor's lock file. */
function listFiles(files: ClusterFiles): readonly string[] {
  const folder = clustersFolder(files);
  return files.kindOf(folder) === "folder"
    ? files.list(folder).filter((name) => !name.startsWith("."))
    : [];
}

/**
 * The directory of cluster files. As the XDG specification requires, a relative XDG_CONFIG_HOME is
 * ignored.
 */
function clustersFolder({ variable }: Pick<ClusterFiles, "variable">): string {
  const [config, home] = ["XDG_CONFIG_HOME", "HOME"].map(variable);
  if (config?.startsWith("/")) return `${config}/gossipcheck/clusters`;
  if (home) return `${home}/.config/gossipcheck/clusters`;
  throw new UsageError("there is no folder of clusters: neither XDG_CONFIG_HOME nor HOME is set");
}
