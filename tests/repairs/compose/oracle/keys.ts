/**
 * The keys of the Compose specification for the oracle, each with two values that a container of the tests accepts.
 * @module
 */

/** The values of one key. */
export interface KeyValues {
  /** A function gets the name of the service, and its number. */
  readonly values: readonly unknown[];
  /** Set if Debian's Compose rejects the key. */
  readonly isNew?: true;
  /** Set if it cannot be combined with `network_mode`. */
  readonly needsNetwork?: true;
  /** Set if only one container of the service can have it. */
  readonly isExclusive?: true;
}

const two = (one, other, more = {}): KeyValues => ({ values: [one, other], ...more });
const NEW = { isNew: true };
const NETWORK = { needsNetwork: true };

/** A hook that logs each of its runs. */
const hook = (kind, more = {}) =>
  two(
    (name) => [{ command: ["sh", "-c", `echo ${name} ${kind} >>/runs/hooks`] }],
    (name) => [{ command: ["sh", "-c", `echo ${name} ${kind} >>/runs/hooks`], user: "0" }],
    { ...NEW, ...more },
  );

/** The keys of a service that are independent of the other services. */
export const SERVICE_KEYS: Record<string, KeyValues> = {
  annotations: two({ a: "1" }, { a: "2" }),
  attach: two(false, true),
  blkio_config: two({ weight: 300 }, { weight: 400 }),
  cap_add: two(["NET_RAW"], ["CHOWN"]),
  cap_drop: two(["MKNOD"], ["SETFCAP"]),
  cgroup: two("private", "host"),
  cgroup_parent: two("one.slice", "two.slice"),
  configs: two(["page"], [{ source: "inline", target: "/inline" }]),
  container_name: two((name) => `the-${name}`, (name) => `my-${name}`, { isExclusive: true }),
  cpu_count: two(1, 2),
  cpu_period: two(50_000, 100_000),
  cpu_quota: two(90_000, 100_000),
  cpu_shares: two(512, 1024),
  cpuset: two("0", "0-0"),
  develop: two({ watch: [{ path: "./page", action: "rebuild" }] }, { watch: [] }),
  device_cgroup_rules: two(["c 1:3 mr"], ["c 1:5 mr"]),
  devices: two(["/dev/null:/dev/one"], ["/dev/null:/dev/two"]),
  dns: two(["127.0.0.2"], ["127.0.0.3"], NETWORK),
  dns_opt: two(["ndots:1"], ["ndots:2"], NETWORK),
  dns_search: two(["one.test"], ["two.test"], NETWORK),
  domainname: two("one.test", "two.test", NETWORK),
  entrypoint: two(["env"], ["env", "A=1"]),
  env_file: two("one.env", ["one.env", "two.env"]),
  environment: two({ A: "1", B: "${B:-$$b}" }, ["A=2"]),
  expose: two([80], ["81-82"], NETWORK),
  extends: two({ file: "base.yaml", service: "one" }, { file: "base.yaml", service: "two" }),
  external_links: two(["other:one"], ["other:two"], NETWORK),
  extra_hosts: two(["one:127.0.0.2"], { two: "127.0.0.3" }, NETWORK),
  group_add: two(["10"], ["11"]),
  hostname: two("one", "two", NETWORK),
  init: two(true, false),
  isolation: two("default", "default"),
  label_file: two("one.env", "two.env", NEW),
  labels: two({ a: "1" }, ["a=2"]),
  logging: two({ driver: "local" }, { driver: "json-file", options: { "max-size": "1m" } }),
  mac_address: two((_, at) => `02:00:00:00:01:0${at}`, (_, at) => `02:00:00:00:02:0${at}`, {
    ...NETWORK,
    isExclusive: true,
  }),
  mem_limit: two("64m", "96m"),
  mem_reservation: two("16m", "16m"),
  mem_swappiness: two(10, 20),
  networks: two(["back"], { default: { aliases: ["any"] }, back: { priority: 1 } }, NETWORK),
  oom_kill_disable: two(false, true),
  oom_score_adj: two(100, 200),
  pids_limit: two(200, 300),
  platform: two("linux", "linux"),
  ports: two(["80"], (_, at) => [`127.0.0.1:808${at}:80`], { ...NETWORK, isExclusive: true }),
  post_start: hook("post_start"),
  // Compose 5.5 takes `service:NAME` for the name of a network here.
  pre_start: hook("pre_start", NETWORK),
  pre_stop: hook("pre_stop"),
  privileged: two(false, false),
  profiles: two(["on"], ["on", "off"]),
  pull_policy: two("missing", "never"),
  runtime: two("runc", "io.containerd.runc.v2"),
  secrets: two(["key"], [{ source: "key", target: "other" }]),
  security_opt: two(["no-new-privileges:true"], ["label=disable"]),
  shm_size: two("1m", "2m"),
  stdin_open: two(true, false),
  stop_grace_period: two("20s", "1m"),
  stop_signal: two("SIGTERM", "SIGUSR1"),
  sysctls: two({ "net.core.somaxconn": 512 }, ["net.core.somaxconn=256"], NETWORK),
  tmpfs: two("/one", ["/two:size=1m"]),
  tty: two(true, false),
  ulimits: two({ core: 0 }, { nofile: { soft: 512, hard: 1024 } }),
  use_api_socket: two(true, false, NEW),
  user: two("0", "1000:1000"),
  userns_mode: two("host", "host"),
  uts: two("", ""),
  volumes: two(
    ["data:/data"],
    ["/anonymous", { type: "bind", source: "./page", target: "/three" }],
  ),
  working_dir: two("/tmp", "/www"),
  "x-note": two("one", "two"),
};

/** The keys of `deploy`, apart from those that the generator sets. */
export const DEPLOY_KEYS: Record<string, KeyValues> = {
  endpoint_mode: two("vip", "dnsrr"),
  labels: two({ a: "1" }, { a: "2" }),
  mode: two("replicated", "replicated"),
  placement: two({ constraints: ["node.role==manager"] }, { max_replicas_per_node: 1 }),
  // The memory must be that of `mem_reservation`.
  resources: two(
    { reservations: { memory: "16m" } },
    { reservations: { memory: "16m", cpus: "0.2" } },
  ),
  restart_policy: two({ condition: "on-failure" }, { condition: "on-failure", max_attempts: 3 }),
  rollback_config: two({ parallelism: 1 }, { order: "stop-first" }),
};

/** The keys of a network. A function gets the key of the network, and its number. */
export const NETWORK_KEYS: Record<string, KeyValues> = {
  attachable: two(true, false),
  driver: two("bridge", "bridge"),
  driver_opts: two({ "com.docker.network.driver.mtu": "1400" }, {}),
  enable_ipv4: two(true, true, NEW),
  enable_ipv6: two(false, false),
  internal: two(true, false),
  ipam: two((_, at) => ({ config: [{ subnet: `10.9.${at}.0/24` }] }), { driver: "default" }),
  labels: two({ team: "a" }, { team: "b" }),
  name: two((key) => `one-${key}`, (key) => `two-${key}`),
};

/** The keys of a volume. */
export const VOLUME_KEYS: Record<string, KeyValues> = {
  driver: two("local", "local"),
  labels: two({ team: "a" }, { team: "b" }),
  name: two("one-data", "two-data"),
};

/** The keys of a service that the generator sets by itself, since they relate to the others or to its role. */
export const STRUCTURAL_KEYS: readonly string[] = [
  ...["command", "depends_on", "deploy", "healthcheck", "image", "ipc", "links", "network_mode"],
  ...["pid", "restart", "scale", "volumes_from"],
];

/**
 * The keys of a service that no pair has. `build` has trials of its own, and `pull_refresh_after` belongs to a policy
 * that no repair follows. Compose only hands the others to Docker, and they need another host, or exclude other keys.
 */
export const UNTRIED_KEYS: readonly string[] = [
  ...["build", "pull_refresh_after", "cpu_percent", "cpu_rt_period", "cpu_rt_runtime", "cpus"],
  ...["credential_spec", "gpus", "memswap_limit", "read_only", "storage_opt", "umask"],
];
