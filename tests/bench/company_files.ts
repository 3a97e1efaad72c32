/**
 * The fleet file of a company. Two roles are for all members: `base`, and an audit of 400 checks, of which 20
 * warn. Each other role is for one member. A role has 150 checks, of which 20 % write files.
 * No two checks read the same file.
 * @module
 */
import { existsSync } from "node:fs";
import type { TestCluster } from "../support/cluster.ts";

const ROLE_CHECKS = 150;
const AUDIT_CHECKS = 400;
const SECRETS_PER_ROLE = 2.5;

/** Writes the fleet file, its roles and its secrets into the folder of a cluster. Returns its path. */
export function writeCompany(cluster: TestCluster, roles: number): string {
  for (const name of cluster.names) Deno.mkdirSync(cluster.path(name), { mode: 0o700 });
  Deno.mkdirSync(cluster.path("stock"));
  const rules = Array.from({ length: AUDIT_CHECKS }, (_, at) => [`rule ${at}`, {
    ...at % 20 ? makeProbe(cluster, "audit", at) : { type: "file_exists", path: `/missing/${at}` },
    severity: "warning",
    title: `Ensure that setting ${at} is as the benchmark says`,
  }]);
  const schedules = {
    base: { file: writeRole(cluster, "base"), every: "5m", nodes: "*" },
    audit: { file: writeYaml(cluster, "audit", rules), every: "5m", nodes: "*" },
  };
  const secrets = {};
  const names = Array.from({ length: SECRETS_PER_ROLE * roles }, (_, at) => `secret${at}`);
  for (let app = 0; app < roles - 2; app++) {
    const nodes = cluster.names[app % cluster.names.length];
    const own = names.filter((_, at) => at % (roles - 2) === app);
    const file = writeRole(cluster, `app${app}`, { folder: nodes, secrets: own });
    schedules[`app${app}`] = { file, every: "5m", nodes };
    for (const name of own) {
      secrets[name] = {
        nodes,
        file: write(cluster, name, crypto.randomUUID().replaceAll("-", "")),
      };
    }
  }
  return cluster.writeChecks("fleet.json", { schedules, secrets });
}

/** Writes a role, whose `version` is one line of one file. Returns its path. */
export function writeRole(
  cluster: TestCluster,
  name: string,
  { folder = "{{node.name}}", secrets = [] as string[], version = 1 } = {},
): string {
  const managed = (file: string, fields: object) => {
    const path = cluster.path(`${folder}/${name}.${file}`);
    return { type: "file_equals", path, mode: "0600", repair: true, ...fields };
  };
  const template = write(cluster, `${name}.tmpl`, `# {{node.name}}\n${makeText(name, 5_000)}`);
  const source = write(cluster, `${name}.conf`, makeText(name, 30_000));
  return writeYaml(cluster, name, [
    ["version", managed("version", { content: `${version}\n` })],
    ["template", managed("cfg", { template })],
    ["file", managed("conf", { source })],
    ...secrets.map((each) => [each, managed(each, { content: `{{secrets.${each}}}\n` })]),
    ...Array.from({ length: ROLE_CHECKS - 3 - secrets.length }, (_, at) => [
      `${name} setting ${at}`,
      at % 5 ? makeProbe(cluster, name, at) : managed(`${at}`, { content: makeText(name, 100) }),
    ]),
  ]);
}

function makeProbe(cluster: TestCluster, role: string, at: number): object {
  if (at % 20 === 1) return { type: "command", command: `test ${at} -gt 0` };
  if (at % 20 === 2) return { type: "kernel_param", name: "kernel.ostype", value: "Linux" };
  const path = cluster.path(`stock/${role}.${at}`);
  // A new version of a role must not touch the files that it only reads.
  if (!existsSync(path)) {
    Deno.writeTextFileSync(path, makeText("stock", 3_000));
    Deno.chmodSync(path, 0o644);
  }
  return at % 2
    ? { type: "file_exists", path, mode: "0644" }
    : { type: "file_contains", path, check: "option_9" };
}

function makeText(name: string, bytes: number): string {
  const line = (_: unknown, at: number) => `${name}_option_${at} = ${at * 7_919 % 100_003}\n`;
  return `${Array.from({ length: bytes / 10 }, line).join("").slice(0, bytes)}\n`;
}

function writeYaml(cluster: TestCluster, name: string, checks: readonly unknown[][]): string {
  const lines = checks.map(([key, check]) => `${key}: ${JSON.stringify(check)}\n`);
  return write(cluster, `${name}.yaml`, lines.join(""));
}

function write(cluster: TestCluster, name: string, text: string): string {
  Deno.writeTextFileSync(cluster.path(name), text, { mode: 0o600 });
  return cluster.path(name);
}
