/**
 * The demo of the web UI: twelve daemons with schedules, graphs, failing checks, an audit, repairs, a roll-out,
 * changed files, a job, silences and a member that has failed. The services are files in the demo's
 * folder, which plugins read, and each member has a folder there in place of its root.
 * @module
 */
import { dirname, join } from "@std/path";
import { print } from "../print.ts";
import type { DemoCluster, DemoNode } from "./cluster.ts";
import { writeShopRole } from "./tour.ts";

/** The time between two crashes of the application on a web server. */
const CRASH_EVERY_MS = 45_000;
/** The time before each deploy, in which the user can open the link or read the result. */
const DEPLOY_PAUSE_MS = 20_000;
/** The interval at which the response times and the lags change. */
const VARY_EVERY_MS = 2_000;
const ROLES = { web: 6, db: 3, cache: 3 };

/** The daemons; the first one serves the web UI. */
export const FLEET_NODES: readonly DemoNode[] = Object.entries(ROLES).flatMap(([role, count]) =>
  Array.from({ length: count }, (_, index) => {
    const name = `${role}-${index + 1}`;
    const page = name === "web-1" ? ["-http", "127.0.0.1:0"] : [];
    const tags = `role=${role},zone=${"abc"[index % 3]}`;
    return { name, flags: ["-cluster-name", "production", "-tags", tags, ...page] };
  })
);

/** The state of each service of a healthy node, as the exit code and the line of a plugin. */
const HEALTHY = {
  app: "0 The shop answers | response=60ms;200;1000;0",
  certificate: "0 The certificate is valid for 71 days | days=71;14:;7:",
  replication: "0 The replica is up to date | lag=0.2s;10;60;0",
  backup: "0 The last backup is 5 h old | age=5;26;50",
};

/** The title and the description of the check of each service. */
const TEXTS = {
  app: [
    "The shop answers",
    "Customers cannot order. If the restart does not help, check the database.",
  ],
  certificate: ["TLS certificate", "Renew it with certbot, and reload nginx."],
  replication: [
    "Replication lag",
    "Readers of this replica get old data. Look for a long transaction on the primary.\n" +
    "Runbook: https://wiki.example.com/database/lag",
  ],
  backup: ["Nightly backup", "Start backup.service by hand, and read its journal."],
};
/** The number of rules of the audit; every third one fails. */
const RULES = 60;

function serviceFile(demo: DemoCluster, node: string, service: keyof typeof HEALTHY): string {
  return join(demo.directory, `${node}.${service}`);
}

async function mustRun(demo: DemoCluster, args: readonly string[]): Promise<string> {
  const { code, output, errors } = await demo.gcheck(args);
  if (code === 0) return output;
  throw new Error(`gcheck ${args.join(" ")} ended with ${code}: ${(errors + output).trim()}`);
}

/** Adds three schedules, whose checks all pass. */
export async function addSchedules(demo: DemoCluster): Promise<void> {
  for (const { name } of FLEET_NODES) {
    for (const [service, state] of Object.entries(HEALTHY)) {
      Deno.writeTextFileSync(serviceFile(demo, name, service as keyof typeof HEALTHY), state);
    }
  }
  const file = (service: keyof typeof HEALTHY) =>
    `"${serviceFile(demo, "$GOSSIPCHECK_NODE", service)}"`;
  const plugin = (service: keyof typeof HEALTHY) => ({
    type: "command",
    plugin: true,
    title: TEXTS[service][0],
    description: TEXTS[service][1],
    command: `read -r status line < ${file(service)}; echo "$line"; exit "$status"`,
  });
  const restart = `echo stopping the shop; sleep 6; echo '${HEALTHY.app}' > ${file("app")}; ` +
    "echo the shop has started";
  const add = (name: string, checks: object, flags: readonly string[]) =>
    mustRun(demo, [
      "schedule",
      "add",
      name,
      "-file",
      demo.writeChecks(`${name}.json`, checks),
      ...flags,
    ]);
  await add("base", {
    disk: { type: "disk", path: "/", free: ">1M", title: "Space on /" },
    memory: { type: "memory", available: ">1M" },
    load: { type: "load", load1: "<100" },
    hosts_file: { type: "file_exists", path: "/etc/hosts" },
  }, ["-every=20s"]);
  await add("shop", {
    app: { ...plugin("app"), action: restart },
    certificate: plugin("certificate"),
  }, ["-every=5s", "-target=role=web", "-max-repairing=2", "-max-repairs=30"]);
  await add("database", {
    replication: plugin("replication"),
    backup: plugin("backup"),
  }, ["-every=5s", "-target=role=db"]);
  await demo.until("all checks pass", async () => (await demo.gcheck(["status"])).code === 0);
}

/** Lets the response times and the lags move, so that their graphs show something, until it is disposed of. */
export function varyValues(demo: DemoCluster): Disposable {
  const vary = (path: string, change: (value: number, isPassing: boolean) => number) => {
    const state = Deno.readTextFileSync(path);
    const varied = state.replace(
      /(?<==)[\d.]+/,
      (value) => change(Number(value), state.startsWith("0")).toFixed(1),
    );
    if (varied === state) return;
    // A plugin must not read a file that is half written.
    Deno.writeTextFileSync(`${path}.new`, varied);
    Deno.renameSync(`${path}.new`, path);
  };
  const timer = setInterval(() => {
    FLEET_NODES.forEach(({ name }, index) => {
      const wave = Math.sin(Date.now() / 15_000 + index);
      const peak = Math.random() < 0.03 ? 70 : 0;
      vary(
        serviceFile(demo, name, "app"),
        () => 35 + 12 * index + 8 * wave + 8 * Math.random() + peak,
      );
      vary(
        serviceFile(demo, name, "replication"),
        (lag, isPassing) => isPassing ? 2 + wave + Math.random() : Math.max(61, lag + wave + 0.2),
      );
    });
  }, VARY_EVERY_MS);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

/** Keeps a file on the web servers: a dry run, two versions, and an edit by hand that is overwritten. */
export async function addChanges(demo: DemoCluster): Promise<void> {
  const pathOn = (node: string) => join(demo.directory, node, "etc", "shop.conf");
  for (const { name } of FLEET_NODES) Deno.mkdirSync(dirname(pathOn(name)), { recursive: true });
  const write = (workers: number) => {
    const content = `listen = 8080\nworkers = ${workers}\nlog = journal\n`;
    const path = pathOn("{{node.name}}");
    const conf = { type: "file_equals", path, content, mode: "0644", repair: true };
    return demo.writeChecks("shop.json", { conf });
  };
  const add = (file: string) =>
    mustRun(demo, [
      ...["schedule", "add", "config", "-file", file],
      ...["-every=2s", "-target=role=web", "-max-repairs=30", "-wait"],
    ]);
  await add(write(4));
  await demo.gcheck(["check", write(8), "-dry-run", "-diff", "-target=role=web"]);
  await add(write(8));
  Deno.writeTextFileSync(pathOn("web-2"), "debug = true\n", { append: true });
  const job = demo.writeChecks("nightly.json", { vacuum: { type: "command", command: "true" } });
  const timing = ["-job", "-cron=0 3 * * *", "-target=role=db"];
  await mustRun(demo, ["schedule", "add", "nightly", "-file", job, ...timing]);
}

/** Stops the application on a web server, whose schedule then repairs it. */
export function crashApplication(demo: DemoCluster, node: string): void {
  Deno.writeTextFileSync(serviceFile(demo, node, "app"), "2 The shop refuses connections");
}

/** Sends two batches, adds an audit, makes checks fail, sets silences and kills a member. */
export async function addTrouble(demo: DemoCluster): Promise<void> {
  const settings = 'printf "listen = 8080\\nworkers = 4\\n"; ' +
    'case $GOSSIPCHECK_NODE in web-[25]) echo "timeout = 5s";; *) echo "timeout = 30s";; esac; ' +
    'echo "log = journal"';
  await mustRun(demo, ["-target=role=web", "run", settings]);
  const release = { release: { type: "command", command: "sleep 2; echo 2.4.1", output: true } };
  await mustRun(demo, [
    ...["-file", demo.writeChecks("release.json", release), "-target=role!=cache"],
    ...["-batch-size=1,2,3", "-stage-delay=40s", "-no-wait", "check"],
  ]);
  const rules = Array.from({ length: RULES }, (_, index) => {
    const path = index % 3 === 0 ? `/etc/audit/rules.d/rule_${index + 1}.rules` : "/etc/passwd";
    return [`rule_${index + 1}`, { type: "file_exists", path, severity: "warning" }];
  });
  const audit = demo.writeChecks("audit.json", Object.fromEntries(rules));
  await mustRun(demo, ["schedule", "add", "audit", "-file", audit, "-every=1m", "-target=role=db"]);
  await mustRun(demo, ["maintenance", "start", "-nodes=cache-2", "-for=2h", "-comment=New memory"]);
  for (const node of ["db-2", "db-3"]) {
    const state = "2 The replica is over 60 s behind its primary | lag=62s;10;60;0";
    Deno.writeTextFileSync(serviceFile(demo, node, "replication"), state);
  }
  const expiring = "1 The certificate expires in 9 days | days=9;14:;7:";
  Deno.writeTextFileSync(serviceFile(demo, "web-4", "certificate"), expiring);
  await mustRun(demo, [
    ...["silence", "add", "-nodes=web-4", "-check=certificate", "-for=8h"],
    "-comment=The new certificate is ordered",
  ]);
  crashApplication(demo, "web-3");
  await demo.kill("cache-3");
}

/** A link that logs in to the web UI once. */
export async function loginLink(demo: DemoCluster): Promise<string> {
  return JSON.parse(await mustRun(demo, ["-output=json", "ui"])).url;
}

/** Plans and deploys a role, and then a version that is rolled back. The overview shows both as they run. */
async function showDeploys(demo: DemoCluster): Promise<void> {
  const run = async (title: string, line: string) => {
    print(`\n${title}\n$ gcheck ${line}`);
    const { output, errors } = await demo.gcheck(line.split(" "));
    print((errors + output).trimEnd().split("\n").at(-1)!);
  };
  writeShopRole(demo, "storefront.yaml", "4");
  await run("A plan shows what a new role would change.", "plan storefront.yaml -target role=web");
  await run(
    "A deploy rolls it out. Follow it on the overview.",
    "deploy storefront.yaml -target role=web -stage-delay 5s",
  );
  await demo.pause(DEPLOY_PAUSE_MS);
  writeShopRole(demo, "storefront.yaml", "many");
  await run("A bad version fails on the canary, and is rolled back.", "deploy storefront.yaml");
}

/** Prints the link, and keeps the fleet busy until Control-C. */
export async function serve(demo: DemoCluster): Promise<void> {
  print("[1/3] Adding schedules, and waiting for their first results.");
  await addSchedules(demo);
  using _varying = varyValues(demo);
  print("[2/3] Changing a configuration file, and editing it by hand on one server.");
  await addChanges(demo);
  print("[3/3] Causing some trouble.");
  await addTrouble(demo);
  print(`\nOpen this link, which logs in once:\n\n    ${await loginLink(demo)}\n`);
  print("Two replicas lag, a certificate expires, cache-3 is killed, and a roll-out runs. Every");
  print(
    `${CRASH_EVERY_MS / 1000} s the shop crashes on a web server, and its schedule repairs it.`,
  );
  print("Select the check app or replication to see its graph.\n");
  const deno = Deno.env.get("npm_command") === "exec" ? `npx -y deno@${Deno.version.deno}` : "deno";
  print(`Another link:     ${deno} task gcheck -server ${demo.server} ui`);
  print(`In the terminal:  ${deno} task gcheck -server ${demo.server} status`);
  print("Control-C stops all daemons and removes their files.");
  await demo.pause(DEPLOY_PAUSE_MS);
  await showDeploys(demo);
  for (let crash = 0;; crash++) {
    await demo.pause(CRASH_EVERY_MS);
    crashApplication(demo, `web-${1 + crash % ROLES.web}`);
  }
}
