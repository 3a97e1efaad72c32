/** Which failures and warnings `deploy` notices, and when. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { check, notifying, repaired } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { managed, OLD, shop, states, touched } from "./deploy_lab.ts";
import { app, ask, startSite } from "./deploy_site.ts";

const db = (text) => ({ conf: managed("/srv/db", text) });

/** A terminal whose operator approves the plan, and gives `answer` to the other questions. */
const typing = (answer) => ({
  interactive: true,
  confirm: (question) => Promise.resolve(question === "Deploy this plan?" || answer),
});

Deno.test("a check that failed only when the deploy began still stops a bad release", async () => {
  using site = await startSite(2);
  await site.install({ db: db("one"), app: app("one") });
  for (const web of site.webs) web.break("health");
  const client = await site.deploy({ db: db("two"), app: app("bad") }, "-stage-delay 2s");
  await client.printed(/canary of db/);
  for (const web of site.webs) web.fix("health");
  assertNotMatch(await client.end(1), /stage 2/);
});

Deno.test("a canary that fails while -confirm-canary waits is rolled back without an answer", async () => {
  using site = await startSite(2);
  await site.install({ app: app("one") });
  const client = await site.deploy(
    { app: app("two") },
    "-confirm-canary",
    typing(new Promise(() => {})),
  );
  await site.world.pass(30_000);
  site.programs.health = (member) => site.read(member) === "one";
  assertMatch(await client.end(1), /check answers[^]*rolled back/);
  assertEquals(site.versions(), "one one");
});

Deno.test("a canary that fails while a slow stage is being changed is rolled back meanwhile", async () => {
  using site = await startSite(2);
  await site.install({ app: app("one") });
  for (const web of site.webs) web.break("built");
  const role = { ...app("two"), ...check("up"), ...repaired("built", { action_timeout: "5m" }) };
  const client = await site.deploy({ app: role }, "-stage-delay 2s");
  const canary = await client.printed(/watching (n\d)/);
  for (const { machine } of site.webs) machine.repairMs = () => 60_000;
  await client.printed(/stage 2/);
  canary.break("up");
  await site.world.passUntil(() => site.read(canary) === "one", 30_000);
  await client.end(1);
});

for (const failing of ["app", "web"]) {
  Deno.test(`a slow schedule does not delay the rollback for a late failure in ${failing}`, async () => {
    using site = await startSite(1);
    const roles = (text) => ({
      app: { conf: managed("/srv/app", text), ...check("app") },
      web: check("web"),
      audit: { scan: ask("scan", { timeout: "10m" }) },
    });
    site.programs.scan = (member) => site.read(member) !== "two" || site.sleep(60_000);
    await site.install(roles("one"));
    const client = await site.deploy(roles("two"));
    const canary = await client.printed(/waiting for (n\d): it runs the checks of audit/);
    canary.break(failing);
    await site.world.passUntil(() => site.versions() === "one", 20_000);
    canary.fix(failing);
    await client.end(1);
  });
}

Deno.test("a release that dies on the last member soon after its restart is rolled back", async () => {
  using lab = await shop(2);
  for (const each of lab.services) {
    each.onStep = (step) => {
      const isLast = step === "restart" && touched(lab).length === 1 && each.starts.length === 0;
      if (isLast) lab.world.network.schedule.after(20_000, () => each.stop());
    };
  }
  lab.files["shop.json"] = shopRole({ ...OLD, a: "two" });
  assertMatch(
    await lab.run("deploy fleet.json", 1),
    /stage 2.*\n(?: {2}n\d: .*\n)+.*serves.*\n {2}watching n\d for 30s\nfailed/,
  );
  assertEquals(states(lab), Array(2).fill("one one/one one"));
});

for (const schedule of ["app", "sshd"]) {
  Deno.test(`a new warning in ${schedule} is named before the next stage, and a terminal is asked`, async () => {
    using site = await startSite(2);
    site.programs.ssh = (member) => site.read(member) !== "closed";
    site.programs.never = () => false;
    const roles = (text) => {
      const all = { app: app(text), sshd: check("runs") };
      all[schedule].ssh = ask("ssh", { severity: "warning" });
      all[schedule].old = ask("never", { severity: "warning" });
      return all;
    };
    await site.install(roles("open"));
    assertNotMatch(await (await site.deploy(roles("closed"), "", typing(false))).end(1), /stage 2/);
    assertEquals(site.versions(), "open open");
    const text = await (await site.deploy(roles("closed"), "-judge-all")).end(0);
    assertMatch(
      text,
      /canary.*\n.*\ngcheck: warning: \w+\/ssh has a new warning on n\d: .*\nstage 2/,
    );
  });
}

Deno.test("a service that has moved to loopback is named", async () => {
  using lab = await shop(1);
  const [service] = lab.services;
  const { machine } = service.member;
  const inspect = machine.inspect;
  machine.inspect = (script, call) => {
    const address = service.loaded.includes("private") ? "0100007F" : "00000000";
    if (script.includes("/proc/net")) return { code: 0, output: `tcp4 ${address}:0050 7\n` };
    return script.includes("/cgroup") ? { code: 0, output: "7\n" } : inspect(script, call);
  };
  const deploy = (a) => {
    lab.files["shop.json"] = shopRole({ ...OLD, a });
    return lab.run("deploy fleet.json -stage-delay 0s");
  };
  assertNotMatch(await deploy("two"), /listens/);
  assertMatch(await deploy("private"), /shop.service now listens on port 80\/tcp only on loopback/);
});

Deno.test("a member honours -ignore for a health check, but not for a service that does not start", async () => {
  using lab = await shop(2);
  const deploy = (a, flags, code) => {
    lab.files["shop.json"] = shopRole({ ...OLD, a });
    return lab.run(`deploy fleet.json -stage-delay 0s ${flags}`, code);
  };
  for (const text of ["dies", "refused"]) {
    assertNotMatch(await deploy(text, "-ignore shop", 1), /stage 2|shop deployed/);
  }
  await deploy("sick", "", 1);
  await deploy("sick", "-ignore shop/answers", 0);
  assertEquals(states(lab), Array(2).fill("sick one/sick one"));
});

Deno.test("after each verified rollback the status passes at once, and no alert follows", async () => {
  // The notice of a repair would take along a failure that has not lasted yet, if it fell due during a deploy.
  using site = await startSite(1, { settings: notifying({ severity: "critical" }) });
  const { world } = site;
  site.programs.health = () => site.read(world.daemons[0], "db") !== "bad";
  await site.install({ db: db("one"), app: app("one") });
  for (let attempt = 0; attempt < 4; attempt++) {
    const client = await site.deploy({ db: db("bad"), app: app("one") });
    await world.passUntil(() => !site.programs.health(), 20_000);
    await site.run("schedule run app");
    await client.end(1);
    await site.run("status");
    await site.run("schedule run app");
    await world.pass(15_000);
  }
  await world.pass(30_000);
  assertEquals(world.web.take().filter((text) => /CRITICAL|flap/.test(text)), []);
});

Deno.test("a failure that only the judge has seen is shown, raises no alert, and ends by itself", async () => {
  using site = await startSite(1, { settings: notifying() });
  await site.install({ app: app("one") });
  const client = await site.deploy({ db: db("one") }, "-stage-delay 40s -judge-all=false");
  await client.printed(/watching/);
  site.webs[0].break("health");
  assertMatch(await client.end(0), /app\/answers has begun to fail/);
  await site.run("status", 1);
  site.webs[0].fix("health");
  await site.world.pass(20_000);
  await site.run("status");
  assertEquals(site.world.web.take().filter((text) => /CRITICAL/.test(text)), []);
});

/** A site whose schedule `monitor` is not deployed again. Its check fails while `isDown`. */
async function startMonitored(isDown) {
  const site = await startSite(2);
  site.programs.page = (member) => !isDown(site.read(member), site.world.nowMs);
  await site.install({ app: app("one") });
  site.files["monitor.json"] = { page: ask("page") };
  await site.run("schedule add monitor -file monitor.json -every 1m -nodes n1,n2");
  return site;
}

Deno.test("a lasting failure of another schedule fails a deploy, unless a flag turns that off", async () => {
  using site = await startMonitored((release) => release.startsWith("two"));
  const deploy = async (release, flags, code) =>
    await (await site.deploy({ app: app(release) }, flags)).end(code);
  const text = await deploy("two", "", 1);
  assertMatch(text, /give -ignore monitor\/page, or -judge-all=false/);
  assertNotMatch(text, /stage 2/);
  assertEquals(site.versions(), "one one");
  assertMatch(await deploy("two", "-judge-all=false", 0), /warning: monitor\/page has begun/);
  await deploy("three", "", 0);
  assertMatch(await site.run("rollback app -yes"), /warning: monitor\/page has begun/);
  await deploy("four", "", 0);
  await deploy("two again", "-ignore monitor", 0);
});

Deno.test("the load in another schedule only warns", async () => {
  using site = await startSite(1);
  const setLoad = (load) =>
    site.webs[0].machine.kernelTexts.set("/proc/loadavg", `${load} 0 0 1/9 9\n`);
  setLoad(0);
  const load = { type: "load", load1: "<4", per_core: false };
  await site.install({ app: app("one"), host: { load } });
  const client = await site.deploy({ app: app("two") }, "-stage-delay 1m");
  await client.printed(/watching/);
  setLoad(99);
  assertMatch(await client.end(0), /warning: host\/load/);
});

Deno.test("a failure of another schedule that ends within 24 seconds fails no deploy", async () => {
  let sinceMs;
  using site = await startMonitored((release, nowMs) => {
    if (release === "two") sinceMs ??= nowMs;
    return nowMs - sinceMs < 20_000;
  });
  await (await site.deploy({ app: app("two") })).end(0);
});
