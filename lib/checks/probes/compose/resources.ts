/**
 * Compares the networks and volumes of a Compose project with its files. `up` keeps a volume that exists, whatever the
 * files say. Before Compose 2.31, it also keeps a network; later releases replace that for any change of its definition.
 * @module
 */
import type { ProbeContext } from "../../probe_context.ts";
import { askDocker } from "../docker/client.ts";
import { inspectObjects, LABEL } from "../docker/containers.ts";
import { nonBlankLines } from "../programs.ts";
import { digestConfig, type ProjectConfig, type ResourceConfig } from "./config.ts";

/** The parts of a network or a volume in the output of `docker inspect` that are read here. */
interface InspectedResource {
  readonly Id?: string;
  readonly Driver?: string;
  readonly Options?: Readonly<Record<string, string>> | null;
  readonly Internal?: boolean;
  readonly Attachable?: boolean;
  readonly EnableIPv4?: boolean;
  readonly EnableIPv6?: boolean;
  readonly Labels?: Readonly<Record<string, string>> | null;
  readonly IPAM?: {
    readonly Driver?: string;
    readonly Config: readonly { Subnet?: string; Gateway?: string; IPRange?: string }[] | null;
  };
  readonly Containers?: Readonly<Record<string, { readonly Name: string }>> | null;
  readonly Mountpoint?: string;
}

/** A network or a volume that Compose creates for the active services. */
export interface WantedResource {
  readonly kind: "network" | "volume";
  /** Its key in the files, and Docker's name for it. */
  readonly key: string;
  readonly name: string;
  readonly config: ResourceConfig;
  /** The services that use it. */
  readonly users: readonly string[];
}

/** Such a network or volume, and what Docker has. */
export interface ProjectResource extends WantedResource {
  readonly exists: boolean;
  /** Only a network has one. */
  readonly id: string | undefined;
  /** The names of the running containers in a network, by their ids. */
  readonly attached: ReadonlyMap<string, string>;
  /** The fields of the files that Docker has otherwise. */
  readonly differing: readonly string[];
  /** Identifies the definition and its difference from Docker. */
  readonly digest: string;
  /**
   * Whether it is a network that any `up` of one of its services would replace. That fails, and leaves the service
   * disconnected, while another one uses the network.
   */
  readonly isReplacedByUp: boolean;
}

/** The networks and volumes of the active services, apart from the external ones. */
export function listWantedResources(project: ProjectConfig): WantedResource[] {
  const services = Object.entries(project.services);
  return (["network", "volume"] as const).flatMap((kind) =>
    Object.entries(project[`${kind}s`] ?? {}).flatMap(([key, config]) => {
      const users = services.filter(([, { networks = {}, volumes = [] }]) =>
        kind === "network"
          ? key in networks
          : volumes.some(({ type, source }) => type === "volume" && source === key)
      ).map(([name]) => name);
      const isOwn = config?.name !== undefined && !config.external && users.length > 0;
      return isOwn ? { kind, key, name: config.name, config, users } : [];
    })
  );
}

/** By the id of a network: the digest of the definition that it was first seen to match. */
export type KnownNetworks = Readonly<Record<string, string>>;

/** What to remember of the present networks. */
export function listKnownNetworks(
  resources: readonly ProjectResource[],
  known: KnownNetworks = {},
): KnownNetworks {
  return Object.fromEntries(resources.flatMap(({ id, config, differing }) => {
    const digest = id && (known[id] ?? (differing.length === 0 && digestConfig(config)));
    return digest ? [[id, digest]] : [];
  }));
}

/** Compares a resource with what an inspection without a type has `found` by its name. Rejects with `HostError`. */
export async function readResource(
  wanted: WantedResource,
  { found, known }: {
    readonly found: InspectedResource | undefined;
    readonly known: KnownNetworks | undefined;
  },
  context: ProbeContext,
): Promise<ProjectResource> {
  const { kind, name, config } = wanted;
  // An object of another kind may have the same name.
  const isOther = found && !((kind === "network" ? "IPAM" : "Mountpoint") in found);
  const actual: InspectedResource | undefined = isOther
    ? (await inspectObjects([name], context, kind)).get(name)
    : found;
  const differing = actual ? listDiffering(wanted, actual) : [];
  // Docker does not show which options come from the files, so only the memory tells that one has left them.
  const before = known?.[actual?.Id ?? ""] ?? digestConfig(config);
  if (differing.length === 0 && before !== digestConfig(config)) differing.push("its definition");
  // An overlay network also lists its load balancer.
  const attached = Object.entries(actual?.Containers ?? {}).filter(([id]) => !id.startsWith("lb-"));
  return {
    ...wanted,
    exists: actual !== undefined,
    id: actual?.Id,
    attached: new Map(attached.map(([id, { Name }]) => [id, Name])),
    differing,
    digest: digestConfig([kind, config, differing]),
    isReplacedByUp: kind === "network" && differing.length > 0 &&
      !!actual?.Labels?.[`${LABEL}.config-hash`],
  };
}

/**
 * The keys of the missing networks that a project still has under another name. Compose 5.5 stops their containers in
 * any `up`, even with `--no-recreate`, unless the old network has no hash. Rejects with `HostError`.
 */
export async function listRenamedNetworks(
  { name }: ProjectConfig,
  resources: readonly ProjectResource[],
  context: ProbeContext,
): Promise<string[]> {
  const missing = resources.filter(({ kind, exists }) => kind === "network" && !exists);
  if (missing.length === 0) return [];
  const filters = [`project=${name}`, "config-hash"].map((it) => `--filter=label=${LABEL}.${it}`);
  const format = `--format={{.Label "${LABEL}.network"}}`;
  const present = nonBlankLines(await askDocker(["network", "ls", ...filters, format], context));
  return missing.map(({ key }) => key).filter((key) => present.includes(key));
}

/** Docker may add options and addresses to a network, so only those of the files are compared. */
function listDiffering({ kind, config }: WantedResource, actual: InspectedResource): string[] {
  const { driver, driver_opts: options = {}, ipam } = config;
  const keys = Object.keys({ ...options, ...kind === "volume" && actual.Options });
  const labels = Object.keys({ ...config.labels, ...actual.Labels })
    .filter((key) => kind === "network" && !key.startsWith(`${LABEL}.`));
  const isSame = (wanted: string | undefined, found: string | undefined) =>
    wanted === undefined || normalizeAddress(wanted) === normalizeAddress(found ?? "");
  const matches = {
    driver: [undefined, "default"].includes(driver) ||
      [driver, `${driver}:latest`].includes(actual.Driver),
    driver_opts: keys.every((key) => options[key] === actual.Options?.[key]),
    internal: !!config.internal === !!actual.Internal,
    attachable: !config.attachable || actual.Attachable,
    enable_ipv4: config.enable_ipv4 !== false || !actual.EnableIPv4,
    enable_ipv6: !config.enable_ipv6 || actual.EnableIPv6,
    labels: labels.every((key) => config.labels?.[key] === actual.Labels?.[key]),
    ipam: [undefined, actual.IPAM?.Driver].includes(ipam?.driver) &&
      (ipam?.config ?? []).every(({ subnet, gateway, ip_range }) =>
        actual.IPAM?.Config?.some(({ Subnet, Gateway, IPRange }) =>
          isSame(subnet, Subnet) && isSame(gateway, Gateway) && isSame(ip_range, IPRange)
        )
      ),
  };
  return Object.entries(matches).flatMap(([field, isMet]) => isMet ? [] : field);
}

/** An IPv6 address has several spellings. */
function normalizeAddress(text: string): string {
  return text.replace(/^[^/]*:[^/]*/, (it) => URL.parse(`http://[${it}]`)?.hostname ?? it);
}

/** Such as `the network back differs from the file in internal`. */
export function describeDifference({ kind, key, differing }: ProjectResource): string {
  return `the ${kind} ${key} differs from the file in ${differing.join(" and ")}`;
}
