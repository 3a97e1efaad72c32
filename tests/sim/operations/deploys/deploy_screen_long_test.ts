/** What an operator sees of a deploy, in a terminal and in a pipe. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { shopRole } from "../../simulator/service.ts";
import { managed, shop, withSecret } from "./deploy_lab.ts";
import { app, ask, startSite } from "./deploy_site.ts";

const TERMINAL = { terminal: true, columns: 80 };

/** Runs a command on a terminal. Resolves with all that it has written, and with the rows that stay. */
async function type({ run }, line, expected = 0) {
  let written = "";
  const print = (text) => {
    written += text;
  };
  await run(line, expected, { context: { ...TERMINAL, live: true, print, printError: print } });
  const rows = [""];
  const marked = written.replaceAll("\x1b[A\x1b[K", "<up>").replaceAll("\r\x1b[K", "<erase>");
  for (const part of marked.split(/(\n|<up>|<erase>)/)) {
    if (part === "\n") rows.push("");
    else if (part === "<up>") rows.splice(-2, 2, "");
    else if (part === "<erase>") rows.splice(-1, 1, "");
    else rows.push(rows.pop() + part);
  }
  return { written, screen: rows.join("\n") };
}

Deno.test("a terminal gets a line for each member, and no waiting line stays", async () => {
  using lab = await shop(2, { drain: "15s" });
  lab.files["shop.json"] = shopRole({ a: "two", b: "one" });
  const { written, screen } = await type(lab, "deploy fleet.json -yes");
  assertMatch(written, /\d+s {2}waiting for n\d: it is drained, and lets the load balancer/);
  const member = "  n\\d: drained, changed \\d checks?, restarted, serving again \\(\\d+s\\)";
  const rows = [
    "canary of shop: n\\d",
    member,
    "  watching n\\d for 1m \\(-canary-watch\\)",
    "stage 2 of shop: n\\d",
    member,
    "  the last member serves the new version after 1m\\d+s",
    "  watching n\\d for 30s \\(-canary-watch\\)",
    "schedule shop deployed to 2 members, version \\d",
    "(?:.*\n)*deployment \\w{7} took 2m\\d+s",
    "Deploy complete\\.\n$",
  ];
  assertMatch(screen, RegExp(rows.join("\n")));
  assertNotMatch(screen, /waiting for|watching for/);

  lab.files["shop.json"] = shopRole({ a: "three", b: "one" });
  const piped = await lab.run("deploy fleet.json");
  assertMatch(
    piped,
    /\ndeployment \w{7} took 2m\d+s\nDeploy complete\.\n {2}waiting for n\d: it is drained/,
  );
  assertEquals(piped.match(RegExp(`^${member}$`, "gm")).length, 2);
  assertEquals(piped.match(/waiting for/g).length, 2, piped);
  assertNotMatch(piped, /-stage-delay/);
});

Deno.test("the record and the next plan say who has failed, and whose version runs", async () => {
  using site = await startSite(2);
  const { run, write } = site;
  write({ app: app("one") });
  await run("deploy fleet.json -comment first");
  write({ app: app("bad") });
  const { deployment: id, duration_ms: tookMs } = JSON.parse(
    await run("deploy fleet.json -o json", 1),
  );
  assertEquals(tookMs > 0, true);
  const { failed_nodes: failed, schedules: [step] } = JSON.parse(
    await run(`deployments ${id} -o json`),
  );
  assertEquals([failed, step.targeted], [step.stages[0].nodes, 2]);
  assertMatch(step.diff[0], /^ file \/srv\/app of check conf/);
  const { screen } = await type(site, `deployments ${id}`);
  assertMatch(screen, /duration: [\d.]+s\n[^]*stage 1: n\d \(failed, rolled back\)/);
  await site.world.pass(120_000);
  assertMatch((await type(site, "deployments")).screen, RegExp(`${id} +2m ago `));
  assertMatch(await run("plan fleet.json"), /last changed by .*: first\n {2}last rolled back by /);
});

Deno.test("a failure names a forgotten repair, but not for a check that the change has broken", async () => {
  using site = await startSite(1);
  const { run, write } = site;
  const conf = managed("/srv/other", "x", { repair: undefined });
  for (const role of [{ conf }, { ...app("one"), other: conf }]) {
    write({ app: role });
    assertMatch(await run("deploy fleet.json", 1), /repairs the check \w+: .* add "repair: true"/);
  }
  write({ app: app("bad") });
  assertNotMatch(await run("deploy fleet.json", 1), /repair: true/);
});

Deno.test("a terminal names a member that is down once, and no unchanged secret", async () => {
  using lab = await withSecret();
  lab.files["other.json"] = { motd: managed("/srv/motd", "x") };
  assertNotMatch((await type(lab, "deploy fleet.json -yes")).screen, /secret db/);
  assertStringIncludes(await lab.run("deploy fleet.json"), "secret db unchanged");
  lab.world.daemons[1].kill();
  await lab.world.pass(30_000);
  const { screen } = await type(lab, "plan fleet.json", 3);
  assertStringIncludes(screen, "schedules db, other, app are unchanged\n  down: n1\nPlan: ");
});

Deno.test("a plan names the daemon's user if a directory is not writable", async () => {
  using site = await startSite(1);
  const { machine } = site.webs[0];
  const inspect = machine.inspect.bind(machine);
  machine.inspect = async (script, call) =>
    script.startsWith("[ -w ") ? { code: 0, output: "user shop\n" } : await inspect(script, call);
  site.write({ app: app("one") });
  const text = await site.run("plan fleet.json", 1);
  assertStringIncludes(text, "/srv is not writable for the daemon's user shop");
});

Deno.test("the summary says for how long a check has waited for a later schedule", async () => {
  using site = await startSite(1);
  site.programs.page = (lb) => site.read(lb, "pool") === site.read(site.webs[0]);
  const roles = (port) => ({
    app: { conf: managed("/srv/app", port) },
    db: { pool: managed("/srv/pool", port), page: ask("page", { depends_on: "pool" }) },
  });
  await site.install(roles("old"));
  const text = await (await site.deploy(roles("new"))).end(0);
  assertMatch(text, /took \S+; meanwhile:\n {2}db\/page failed on n0 for [\d.]+s\nDeploy complete/);
});

for (const isLasting of [false, true]) {
  Deno.test(`the summary has a failure outside the file that ${isLasting ? "lasts" : "ends"}`, async () => {
    using site = await startSite(1);
    let isOver = false;
    site.programs.page = () => isOver || site.versions() === "one";
    await site.install({ app: app("one"), db: { page: ask("page") } });
    const client = await site.deploy({ app: app("two") }, "-stage-delay 1m -judge-all=false");
    await client.printed(/db\/page has begun to fail/);
    await site.world.pass(25_000);
    isOver = !isLasting;
    const time = isLasting ? "at least 1m\\w*" : "[23]\\ds";
    assertMatch(await client.end(0), RegExp(`db/page failed on n0 for ${time}\nDeploy complete`));
  });
}

Deno.test("the diff of a new schedule has only the settings that differ from their defaults", async () => {
  using site = await startSite(1);
  const listSettings = async (keys) => {
    site.write({ app: app("one") }, { app: keys });
    const { deployment: id } = JSON.parse(await site.run("deploy fleet.json -o json"));
    const { schedules: [{ diff }] } = JSON.parse(await site.run(`deployments ${id} -o json`));
    return diff.join("\n").match(/(?<=^ settings:\n)(?:[-+].*\n?)*/m)[0].trimEnd().split("\n");
  };
  assertEquals(await listSettings({ drain: "1s", "max-repairs": 5 }), [
    "+  every: 1h",
    "+  nodes: n1",
    "+  max-repairing: 1",
    "+  max-repairs: 5",
    "+  drain: 1s",
  ]);
  assertEquals(await listSettings({ drain: "1s" }), ["-  max-repairs: 5", "+  max-repairs: 3"]);
});

Deno.test("a deploy that changes the receivers of alerts names their test", async () => {
  using site = await startSite(1);
  const folder = "/etc/gossipcheck/config.d";
  const { machine } = site.webs[0];
  const parents = ["/etc", "/etc/gossipcheck", folder];
  for (const path of parents) machine.folders.put(path, { type: "directory", mode: 0o755 });
  const fileStatus = machine.fileStatus.bind(machine);
  machine.fileStatus = async (path, call) =>
    parents.includes(path) ? machine.folders.status(path) : await fileStatus(path, call);
  const deploy = async (receivers, other) => {
    const base = {
      alerts: managed(`${folder}/alerts.yaml`, `notify: [{ name: a, webhook: "${receivers}" }]\n`),
      other: managed(`${folder}/other.yaml`, `# Do not notify.\nlog-level: ${other}\n`),
    };
    return await (await site.deploy({ base })).end(0);
  };
  const advice = /in base\/alerts: run "gcheck notify test"\nDeploy complete/;
  assertMatch(await deploy("http://pager/a", "info"), advice);
  assertNotMatch(await deploy("http://pager/a", "debug"), /notify test/);
  assertMatch(await deploy("http://pager/b", "debug"), advice);
});

Deno.test("a member whose service only reloads is not called restarted", async () => {
  using lab = await shop(1);
  const service = { restart_after: "file a", reload_after: "file b" };
  lab.files["shop.json"] = shopRole({ a: "one", b: "two" }, service);
  const { screen } = await type(lab, "deploy fleet.json -yes -stage-delay 0s");
  assertMatch(screen, /n0: changed 1 check, reloaded \(/);
});
