/**
 * Lets Compose resolve the files of a project, and reads the result. That result has the values of env files, so
 * only the names of services may leave the member.
 * @module
 */
import { createHash } from "node:crypto";
import { BoundedMap } from "../../../base/bounded_map.ts";
import type { ProbeContext } from "../../probe_context.ts";
import { nonBlankLines, type ProgramOutput } from "../programs.ts";
import type { ComposeContainer } from "./containers.ts";
import { parseOutput, runDocker } from "../docker/client.ts";
import { readInputs } from "./inputs.ts";
import { findFolder, listVariableFiles, type ProjectSpec, selectProject } from "./spec.ts";

type ByName<T> = Readonly<Record<string, T>>;

/** The parts of a service in the output of `docker compose config` that are read here. */
export interface ServiceConfig {
  readonly image?: string;
  readonly build?: { readonly context?: string };
  readonly pull_policy?: string;
  /** Present if a program, and no container, provides the service. */
  readonly provider?: unknown;
  readonly pre_start?: readonly { readonly image?: string }[];
  readonly profiles?: readonly string[];
  readonly scale?: number;
  readonly deploy?: {
    readonly replicas?: number;
    readonly update_config?: { readonly order?: string };
  };
  readonly depends_on?: ByName<{ readonly condition?: string; readonly restart?: boolean }>;
  readonly restart?: string;
  readonly healthcheck?: { readonly disable?: boolean };
  readonly labels?: ByName<string>;
  readonly container_name?: string;
  readonly mac_address?: string;
  readonly ports?: readonly { readonly published?: string | number }[];
  readonly networks?: ByName<
    | {
      ipv4_address?: string;
      ipv6_address?: string;
      mac_address?: string;
      aliases?: string[];
      priority?: number;
    }
    | null
  >;
  readonly ulimits?: ByName<number | { readonly soft?: number; readonly hard?: number }>;
  readonly memswap_limit?: string | number;
  readonly use_api_socket?: boolean;
  readonly label_file?: readonly string[];
  /** Only if the variables are not resolved. */
  readonly env_file?: readonly (string | { readonly path: string })[];
  readonly volumes?: readonly { type?: string; source?: string; read_only?: boolean }[];
  readonly configs?: readonly { readonly source: string }[];
  readonly secrets?: readonly { readonly source: string }[];
  readonly network_mode?: string;
  readonly ipc?: string;
  readonly pid?: string;
  readonly volumes_from?: readonly string[];
}

/** The parts of a network or a volume in that output that are read here. */
export interface ResourceConfig {
  readonly name?: string;
  readonly external?: unknown;
  readonly driver?: string;
  readonly driver_opts?: ByName<string>;
  readonly internal?: boolean;
  readonly attachable?: boolean;
  readonly enable_ipv4?: boolean;
  readonly enable_ipv6?: boolean;
  readonly labels?: ByName<string>;
  readonly ipam?: {
    readonly driver?: string;
    readonly config?: readonly { subnet?: string; gateway?: string; ip_range?: string }[];
  };
}

/** The output of `docker compose config`. It has only the active services. */
export interface ProjectConfig {
  readonly name: string;
  readonly services: ByName<ServiceConfig>;
  readonly networks?: ByName<ResourceConfig | null>;
  readonly volumes?: ByName<ResourceConfig | null>;
  readonly configs?: ByName<{ readonly file?: string }>;
  readonly secrets?: ByName<{ readonly file?: string }>;
}

/** The future content of one Compose file, or of a file with its variables, in a dry run. */
export interface ComposeDraft {
  readonly path: string;
  readonly text: string;
}

/** How the files are read. */
export interface ConfigOptions {
  readonly draft?: ComposeDraft | undefined;
  /** Whether variables and env files stay unresolved. */
  readonly isRaw?: boolean;
}

/** The fields by which a service joins a namespace of another one. */
const NAMESPACES = ["network_mode", "ipc", "pid"] as const;

/** The characters that JSON has as they are, and that Compose's parser of YAML refuses or changes. */
const NOT_YAML = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;

/** `DockerSession` says for how long an answer is reused. */
async function runConfig(
  spec: ProjectSpec,
  flags: readonly string[],
  context: ProbeContext,
  draft: ComposeDraft | undefined,
) {
  const folder = findFolder(spec);
  const paths = spec.paths.map((path) => path === draft?.path ? "-" : path);
  const variableFiles = listVariableFiles(spec);
  const isReread = draft !== undefined && variableFiles.includes(draft.path);
  const envFiles = isReread
    ? variableFiles.map((path) => path === draft.path ? "/dev/stdin" : path)
    : spec.envFiles;
  const args = selectProject({ ...spec, paths, folder, envFiles });
  const call = { folder, stdin: draft?.text, isReread };
  const resolve = () => runDocker([...args, "config", ...flags], context, call);
  const inputs = context.docker && await readInputs(spec, draft?.text, context);
  if (inputs === undefined) return await resolve();
  const key = digestConfig(JSON.stringify([args, flags, call, inputs.digest]));
  return await context.docker!.resolveOnce({ key, isComplete: inputs.isComplete }, resolve);
}

/** Resolves with `undefined` if Compose does not accept the files. Rejects with `HostError`. */
export async function readConfig(
  spec: ProjectSpec,
  context: ProbeContext,
  { draft, isRaw }: ConfigOptions = {},
): Promise<ProjectConfig | undefined> {
  const flags = ["--format=json", ...isRaw ? ["--no-interpolate"] : []];
  const { code, stdout } = await runConfig(spec, flags, context, draft);
  if (code !== 0) return undefined;
  const config = parseOutput<ProjectConfig>(stdout);
  return { ...config, services: config.services ?? {} };
}

/** The services of all profiles; `undefined` if Compose cannot list them. Rejects with `HostError`. */
export async function listAllServices(
  spec: ProjectSpec,
  context: ProbeContext,
  draft: ComposeDraft | undefined,
): Promise<string[] | undefined> {
  const output = await runConfig({ ...spec, profiles: ["*"] }, ["--services"], context, draft);
  return output.code === 0 ? nonBlankLines(output.stdout) : undefined;
}

/** The hash that Compose would give the containers of a service now. */
export interface ServiceHash {
  readonly hash: string;
  /** False if `up` may compute another one, so that only a match says something. */
  readonly isExact: boolean;
}

/**
 * The hashes by service. A service has none if Compose cannot say. Rejects with `HostError`.
 *
 * `config --hash` on the files differs from `up`: it ignores env files, and does not replace the names of joined
 * services by the ids of their containers. So it gets the resolved configuration, unless Compose cannot read that
 * back. Some releases also hash the dependencies that `up` has selected, which do not affect a container. Each service
 * keeps those of its container.
 */
export async function hashServices(
  { spec, config, draft }: {
    readonly spec: ProjectSpec;
    readonly config: ProjectConfig;
    readonly draft: ComposeDraft | undefined;
  },
  containers: readonly ComposeContainer[],
  context: ProbeContext,
): Promise<ReadonlyMap<string, ServiceHash>> {
  const find = (service: string) => containers.find((each) => each.service === service);
  // Compose has chosen one of several replicas.
  const findChosen = (service: string | undefined, used: readonly string[] = []) => {
    const all = containers.filter((each) => each.service === service);
    return all.find(({ id }) => used.includes(id)) ?? all[0];
  };
  const services = Object.entries(config.services).map(([name, service]) => {
    const dependencies = Object.entries(service.depends_on ?? {})
      .filter(([on]) => on in config.services && find(name)?.dependencies.includes(on));
    const namespaces = NAMESPACES.flatMap((field) => {
      const joined = findChosen(findJoined(service[field], "service"), find(name)?.joins);
      return joined ? [[field, `container:${joined.id}`]] : [];
    });
    const volumes_from = service.volumes_from?.map((entry) => {
      const [first = "", second] = entry.split(":");
      return first === "container"
        ? second
        : findChosen(first, find(name)?.volumesFrom)?.id ?? entry;
    });
    const depends_on = Object.fromEntries(dependencies);
    const resolved = { depends_on, volumes_from, ...Object.fromEntries(namespaces) };
    return [name, { ...makeReadable(service), ...resolved }];
  });
  const stdin = JSON.stringify({ ...config, services: Object.fromEntries(services) })
    .replace(NOT_YAML, (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, "0")}`);
  const args = ["compose", "--file=-", "--profile=*", "config", "--no-normalize", "--hash=*"];
  const run = () => runDocker(args, context, { stdin });
  const question = { key: digestConfig(stdin), isComplete: false };
  const ask = () => context.docker?.resolveOnce(question, run) ?? run();
  const readBack = await hashOnce(stdin, containers, ask);
  const isReadBack = readBack.code === 0;
  const output = isReadBack ? readBack : await runConfig(spec, ["--hash=*"], context, draft);
  const raw = isReadBack ? config : await readConfig(spec, context, { draft, isRaw: true });
  return new Map(
    nonBlankLines(output.code === 0 ? output.stdout : "").flatMap((line) => {
      const [name = "", hash = ""] = line.split(" ");
      const service = config.services[name];
      const written = raw?.services[name];
      if (!service || !written || (!isReadBack && written.env_file?.length)) return [];
      const refers = service.volumes_from || service.depends_on;
      const isExact = !service.use_api_socket && !service.label_file && (isReadBack || !refers);
      return [[name, { hash, isExact }]];
    }),
  );
}

/** By the digest of a configuration: the lines `SERVICE HASH` that Compose has printed for it. */
const KNOWN_HASHES = new BoundedMap<string, string>({ max: 64 });

/** Spares the call of Compose if its earlier answer for this configuration has the hashes of the containers. */
async function hashOnce(
  text: string,
  containers: readonly ComposeContainer[],
  ask: () => Promise<ProgramOutput>,
): Promise<ProgramOutput> {
  const key = digestConfig(text);
  const stdout = KNOWN_HASHES.get(key) ?? "";
  const known = new Map(nonBlankLines(stdout).map((line) => line.split(" ") as [string, string]));
  const isConfirmed = ({ service, hash }: ComposeContainer) =>
    (known.get(service) ?? hash) === hash;
  if (known.size > 0 && containers.every(isConfirmed)) return { code: 0, stdout, stderr: "" };
  const output = await ask();
  if (output.code === 0) KNOWN_HASHES.set(key, output.stdout);
  return output;
}

/** Rewrites the values that Compose prints in a form that it refuses to read. */
function makeReadable(service: ServiceConfig): ServiceConfig {
  const ulimits = Object.entries(service.ulimits ?? {})
    .map(([name, it]) => [name, typeof it === "object" ? { soft: 0, hard: 0, ...it } : it]);
  return {
    ...service,
    ...service.ulimits && { ulimits: Object.fromEntries(ulimits) },
    ...service.memswap_limit === "-1" && { memswap_limit: -1 },
  };
}

function findJoined(mode: string | undefined, by: "service" | "container"): string | undefined {
  return mode?.startsWith(`${by}:`) ? mode.slice(by.length + 1) : undefined;
}

/** The services, or the containers, whose namespaces a service joins. Its containers do not outlast theirs. */
export function listJoined(service: ServiceConfig, by: "service" | "container"): string[] {
  return NAMESPACES.flatMap((field) => findJoined(service[field], by) ?? []);
}

/** The services whose volumes a service mounts by `volumes_from`. Its hash has the ids of their containers. */
export function listVolumeOwners({ volumes_from = [] }: ServiceConfig): string[] {
  return volumes_from.map((it) => it.split(":")[0]!).filter((name) => name !== "container");
}

/** Whether a service may end by design, although no other one awaits that. */
export function mayBeSetUp({ restart, ports, healthcheck }: ServiceConfig): boolean {
  return restart === "no" && !ports && (!healthcheck || !!healthcheck.disable);
}

/** These services and all that they depend on, each after its dependencies. */
export function listNeeded({ services }: ProjectConfig, names: readonly string[]): string[] {
  const seen = new Set<string>();
  const visit = (name: string): string[] => {
    if (seen.has(name) || !(name in services)) return [];
    seen.add(name);
    return [...Object.keys(services[name]!.depends_on ?? {}).flatMap(visit), name];
  };
  return names.flatMap(visit);
}

/** The definitions of the configs and secrets that a service gets. Compose's hash leaves them out. */
export function listGranted(
  config: ProjectConfig,
  service: ServiceConfig,
): { readonly file?: string }[] {
  return (["configs", "secrets"] as const).flatMap((kind) =>
    (service[kind] ?? []).flatMap(({ source }) => config[kind]?.[source] ?? [])
  );
}

/** The image of a service with its tag, which keeps Docker from taking it for the name of a container. */
export function nameImage(config: ProjectConfig, service: string): string {
  return withTag(config.services[service]!.image ?? `${config.name}-${service}`);
}

/** The images that a service needs for its hooks and its mounts. */
export function listHelperImages({ pre_start = [], volumes = [] }: ServiceConfig): string[] {
  const mounted = volumes.map(({ type, source }) => type === "image" ? source : undefined);
  return [...pre_start.map(({ image }) => image), ...mounted].flatMap((it) =>
    it ? withTag(it) : []
  );
}

function withTag(image: string): string {
  return /:[^/]+$/.test(image) ? image : `${image}:latest`;
}

/** Docker's names for the named volumes of a service. */
export function listVolumes({ volumes }: ProjectConfig, service: ServiceConfig): string[] {
  return (service.volumes ?? [])
    .flatMap(({ type, source = "" }) => type === "volume" ? volumes?.[source]?.name ?? [] : []);
}

/** The services that another one awaits by `service_completed_successfully`. */
export function listOneShots({ services }: ProjectConfig): string[] {
  const awaited = Object.values(services).flatMap(({ depends_on = {} }) =>
    Object.keys(depends_on)
      .filter((name) => depends_on[name]?.condition === "service_completed_successfully")
  );
  return Object.keys(services).filter((name) => awaited.includes(name));
}

/** A digest of a part of a configuration. It ignores how releases of Compose differ in printing it. */
export function digestConfig(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(normalize(value) ?? null)).digest("hex");
}

function normalize(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normalize);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).filter(([key]) => key !== "create_host_path")
    .map(([key, each]) => [key, normalize(each)] as const).filter(([, each]) => each !== undefined);
  return entries.length === 0 ? undefined : entries.sort(([a], [b]) => a < b ? -1 : 1);
}
