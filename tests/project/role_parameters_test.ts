/** Each parameter of each example role takes a value of its natural type, on the client and on a member. */
import { assertEquals, fail } from "@std/assert";
import { fromFileUrl } from "@std/path";
import { encodeUtf8 } from "../../lib/base/utf8.ts";
import { loadChecks } from "../../lib/checks/language/files/load.ts";
import { formatProblem } from "../../lib/checks/language/problems.ts";
import { fillChecks } from "../../lib/checks/variables/node.ts";

const ROLES = fromFileUrl(new URL("../../examples/roles/", import.meta.url));
const SECRET = "{{secrets.db}}";
const SERVICE = {
  name: "shop",
  arguments: ["--port", 8080],
  health: ["http://127.0.0.1:8080/"],
  start_time: "20s",
  variables: { PGPORT: 5432, DEBUG: false, PGPASSWORD: SECRET },
};

/** Numbers and booleans are written without quotes, as a user would write them. */
const PARAMETERS = {
  app: {
    name: "shop",
    folder: "/shop",
    files: ["nginx.conf"],
    tag: 2,
    env: { WORKERS: 4, DEBUG: false, KEY: { $secret: "db" } },
    postgres: "db",
    hosts: ["shop.example.com"],
    service: "web",
    port: 8080,
    health: "/up",
    start_time: "1m",
    page: "/",
    https: false,
    caddy: "encode gzip",
  },
  app_backup: { databases: ["shop"], copy: "rclone copy . remote:", keep: 3 },
  app_server: {
    registries: [{ host: "registry.example.com", user: 1234, password: { $secret: "db" } }],
    keep_images: 3,
    packages: ["docker.io"],
  },
  container: { ...SERVICE, image: "example.com/shop:1", options: ["--cpus", 2] },
  docker: { packages: ["docker.io"] },
  docker_images: { repository: "example.com/shop", keep: 3 },
  docker_login: { registry: "example.com", user: 1234, password: SECRET },
  firewall: {
    cluster: ["10.0.0.0/24"],
    tcp: [22, "8000-8010"],
    udp: [53],
    restricted: { 5432: ["10.0.0.0/24"] },
    cluster_ports: [3505],
    published_ports: "open",
    container_interfaces: ["docker0"],
    ssh: "open",
  },
  git: {
    path: "/srv/app",
    url: "https://example.com/app.git",
    revision: 1234567,
    owner: "app",
    submodules: true,
    follow_tag: true,
  },
  mariadb: {
    name: "shop",
    password: SECRET,
    clients: ["10.0.0.%"],
    mariadb_listen: "0.0.0.0",
    mariadb_connections: 200,
  },
  nginx: {
    name: "shop",
    domain: "example.com",
    certificate: "/shop.pem",
    key: SECRET,
    site: "/site",
    proxy: "http://127.0.0.1:3000",
    max_body: 0,
    root: "/srv/shop",
    page: "/",
    http_port: 8080,
    https_port: 8443,
    ipv6: true,
    ca_file: "/etc/ca.pem",
  },
  postgresql: {
    name: "shop",
    password: SECRET,
    clients: ["10.0.0.0/24"],
    postgresql_listen: "*",
    postgresql_connections: 150,
    postgresql_tune_memory: false,
    postgresql_version: 17,
  },
  postgresql_login: { name: "report", database: "shop", password: SECRET },
  program: {
    ...SERVICE,
    url: "https://example.com/shop.tar.gz",
    sha256: "a".repeat(64),
    extract: "shop",
    ports: [8080],
    environment: "A=1",
  },
  proxy: { proxy_image: "caddy:2", proxy_options: "email ops@example.com" },
  proxy_site: { name: "shop", template: "/shop.caddy" },
  rclone: { rclone_config: SECRET },
  sshd: {
    administrators: [{
      name: "ada",
      keys: [`ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${"A".repeat(43)}`],
    }],
    former: ["bob"],
    ssh_port: 2222,
    admin_group: "wheel",
    ssh_unit: "sshd",
    ssh_client: "openssh-client",
  },
};

const MEMBER = {
  node: new Map([["name", "web-1"], ["address", "10.0.0.1"]]),
  tags: new Map(),
  facts: new Map([["os_codename", "trixie"], ["os_family", "debian"], ["os_id", "debian"]]),
  secrets: new Map([["db", "made-up"]]),
};

/** The parameters that the comment at the top of a role lists, by whether they are required. */
function listDocumented(file: string): { required: string[]; optional: string[] } {
  const [header] = Deno.readTextFileSync(ROLES + file).split(/^(?!#)/m);
  const [required, ...optional] = header.split(/^# Optional/m)
    .map((part) => part.match(/(?<=^# {3})[a-z]\w+(?= {2}|$)/gm) ?? []);
  return { required, optional: optional.flat() };
}

/** Loads a role, and lists the checks that a member would refuse. */
async function listProblems(role: string, parameters: object): Promise<string[]> {
  const use = (role, parameters) => ({ file: `${ROLES}${role}.yaml`, with: parameters });
  const needed = role === "postgresql_login" ? [use("postgresql", PARAMETERS.postgresql)] : [];
  const own = JSON.stringify({ include: [...needed, use(role, parameters)] });
  const checks = await loadChecks(
    { paths: ["/own.json"], isOffline: true },
    {
      read: (path) =>
        path.startsWith(ROLES)
          ? Deno.readFile(path)
          : Promise.resolve(encodeUtf8(path === "/own.json" ? own : "")),
      list: () => Promise.resolve(undefined),
      readArtifact: (_, { isFolder }) =>
        Promise.resolve(isFolder ? { list: "0".repeat(64), size: 1 } : undefined),
    },
  ).catch((error) => fail(error.problems?.map(formatProblem).join("\n") ?? error.stack));
  return fillChecks(checks, MEMBER).flatMap(({ name, problem }) =>
    problem ? `${name}: ${problem}` : []
  );
}

for (const { name: file, isFile } of Deno.readDirSync(ROLES)) {
  const { required = [], optional = [] } = isFile ? listDocumented(file) : {};
  if (required.length + optional.length === 0) continue;
  const role = file.replace(".yaml", "");
  Deno.test(`the role ${role} takes each parameter in its natural type`, async () => {
    const values = PARAMETERS[role];
    assertEquals([...required, ...optional].filter((name) => !(name in values)), []);
    // One at a time, since a parameter may replace a value that the member would fill in.
    for (const names of [...optional.map((name) => [name]), optional]) {
      const given = [...required, ...names].map((name) => [name, values[name]]);
      assertEquals(await listProblems(role, Object.fromEntries(given)), [], names.join());
    }
  });
}
