/**
 * A release with the roles `app` and `proxy`, on a server with 1 and with 20 applications. The commands come over
 * SSH. It needs root and `deno task build`.
 * @module
 */
import { Company } from "../distributions/story/company.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { MISSING_FOR_DOCKER } from "../support/hosts/docker_host.ts";
import { readSections } from "../support/hosts/page_sections.ts";
import { MISSING_FOR_IMAGES, PRIVATE_REGISTRY } from "../support/hosts/server_images.ts";
import { eventually } from "../support/process.ts";
import { splitTicks, sumCpuMs } from "./cpu_time.ts";
import type { Section } from "./figure.ts";
import { timeMs } from "./timing.ts";

const MANY = 20;
const INTERVAL_MS = 60_000;
const COMPOSE = `services: { web: { image: "${PRIVATE_REGISTRY}/shop:\${TAG}" } }`;

/** The section `applications`. */
export const APPLICATIONS: Section = {
  name: "applications",
  missing: () => Promise.resolve(MISSING_FOR_DOCKER ?? MISSING_FOR_IMAGES),
  async measure(tell) {
    await using company = new Company();
    await company.open([]);
    await company.addServer("web-1");
    const { commands: [, , init, , , connect] } = readSections("README.md")(
      "Quick start: three members",
    );
    await company.typeAll([init, connect]);
    for (const tag of [0, 1, MANY]) await company.push(`shop:${tag}`);
    await company.type(`cp -r examples/roles .
      gcheck secret set registry -target role=web <registry.txt`);
    const [one, many] = [await measureBeside(company, 1), await measureBeside(company, MANY)];
    for (const what of Object.keys(one)) {
      const floor = { what: "1 application", value: one[what]! };
      tell({ what: `${what}, ${MANY} applications`, value: many[what]!, unit: "ms", floor });
    }
  },
};

async function measureBeside(company: Company, size: number): Promise<Record<string, number>> {
  const files = [
    { name: "fleet.yaml", content: formatFleet(size) },
    { name: "shop/compose.yaml", content: COMPOSE },
  ];
  await company.write({ files });
  const time = (line: string) => timeMs(() => company.type(`gcheck ${line}`));
  const deploy = (flags: string) => time(`deploy fleet.yaml ${flags} -yes -stage-delay 0s`);
  // Unlike a deploy, `apply` sets the applications up side by side.
  await company.type(
    size === 1 ? "gcheck deploy fleet.yaml -yes -stage-delay 0s" : "gcheck apply fleet.yaml",
  );
  await eventually(() => company.type("gcheck status"), { timeoutMs: 600_000, intervalMs: 5_000 });
  const stat = "cat /proc/$(systemctl show -P MainPID gossipcheck)/stat";
  const readCpuMs = async () => sumCpuMs(splitTicks(await company.host("web-1").sh(stat)));
  const costs = {
    "a release with -only": await deploy(`-only app0 -var tag=${size}`),
    "a deploy without a change": await deploy(""),
    "plan": await time("plan fleet.yaml"),
    "status": await time("status"),
  };
  const beforeMs = await readCpuMs();
  await pause(INTERVAL_MS);
  return { ...costs, "CPU time of a minute's scheduled runs": await readCpuMs() - beforeMs };
}

function formatFleet(size: number): string {
  const schedule = (role: string, variables: object) => ({
    ...{ file: `roles/${role}.yaml`, every: `${INTERVAL_MS}ms`, target: "role=web" },
    "vars-inline": variables,
  });
  const registries = [{ host: PRIVATE_REGISTRY, user: "shop", password: { $secret: "registry" } }];
  const site = { folder: "../shop", https: false, port: 8000, health: "/up", page: "/?quick" };
  const apps = Array.from({ length: size }, (_, at) => `app${at}`).map((name) => [
    name,
    schedule("app", { ...site, name, hosts: `${name}.localhost`, tag: "0" }),
  ]);
  const proxy = schedule("proxy", { registries });
  return JSON.stringify({ schedules: { proxy, ...Object.fromEntries(apps) } });
}
