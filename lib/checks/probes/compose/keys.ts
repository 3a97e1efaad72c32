/**
 * The keys of a Compose file that are known to be safe when `up` is split into phases. Any other key, such as one that
 * a later release of Compose adds, may depend on a whole `up`. For example, `pre_start` runs only while no container
 * of its service does.
 *
 * Add a key only together with its values in the oracle, `tests/repairs/compose/oracle/keys.ts`.
 * @module
 */
import type { ProjectConfig } from "./config.ts";

const listWords = (text: string): readonly string[] => text.trim().split(/\s+/);

/** The safe keys of each kind of mapping. Compose hands the deeper ones to Docker as they are. */
export const SAFE_KEYS: Readonly<
  Record<
    "project" | "service" | "deploy" | "dependency" | "network" | "volume" | "grant",
    readonly string[]
  >
> = {
  project: listWords("configs name networks secrets services version volumes"),
  service: listWords(`
    annotations attach blkio_config build cap_add cap_drop cgroup cgroup_parent command configs
    container_name cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares
    cpus cpuset credential_spec depends_on deploy develop device_cgroup_rules devices dns dns_opt
    dns_search domainname entrypoint env_file environment expose extends external_links extra_hosts
    gpus group_add healthcheck hostname image init ipc isolation label_file labels links logging
    mac_address mem_limit mem_reservation mem_swappiness memswap_limit network_mode networks
    oom_kill_disable oom_score_adj pid pids_limit platform ports post_start pre_stop privileged
    profiles pull_policy pull_refresh_after read_only restart runtime scale secrets security_opt
    shm_size stdin_open stop_grace_period stop_signal storage_opt sysctls tmpfs tty ulimits umask
    use_api_socket user userns_mode uts volumes volumes_from working_dir`),
  deploy: listWords(`
    endpoint_mode labels mode placement replicas resources restart_policy rollback_config
    update_config`),
  dependency: listWords("condition required restart"),
  network: listWords(`
    attachable driver driver_opts enable_ipv4 enable_ipv6 external internal ipam labels name`),
  volume: listWords("driver driver_opts external labels name"),
  grant: listWords(`
    content driver driver_opts environment external file labels name template_driver`),
};

/** Compose also replaces a container if the image that it mounts has moved. */
const SAFE_MOUNTS = ["bind", "volume", "tmpfs", "npipe", "cluster"];

/** The first key that is not known to be safe, such as `web has pre_start`; `undefined` if there is none. */
export function findUnknownKey(config: ProjectConfig): string | undefined {
  const list = (owner: string, kind: keyof typeof SAFE_KEYS, mapping: object | null, prefix = "") =>
    Object.keys(mapping ?? {}).filter((it) => !it.startsWith("x-") && !SAFE_KEYS[kind].includes(it))
      .map((key) => `${owner} has ${prefix}${key}`);
  const ofServices = Object.entries(config.services).flatMap(([name, service]) => [
    ...list(name, "service", service),
    ...list(name, "deploy", service.deploy ?? null, "deploy."),
    ...Object.entries(service.depends_on ?? {})
      .flatMap(([on, it]) => list(name, "dependency", it, `depends_on.${on}.`)),
    ...(service.volumes ?? []).filter(({ type = "volume" }) => !SAFE_MOUNTS.includes(type))
      .map(({ type }) => `${name} has a volume of the type ${type}`),
  ]);
  const ofResources = (["network", "volume", "config", "secret"] as const).flatMap((kind) =>
    Object.entries(config[`${kind}s`] ?? {}).flatMap(([key, it]) =>
      list(`the ${kind} ${key}`, kind === "config" || kind === "secret" ? "grant" : kind, it)
    )
  );
  return [...ofServices, ...ofResources, ...list("the file", "project", config)][0];
}
