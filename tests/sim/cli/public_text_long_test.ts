/** Failing programs print a marker from each source of confidential text, and none reaches another role than `admin`. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { decodeMessage, encodeMessage } from "../../../lib/base/msgpack_codec.ts";
import { DEPLOYMENT, DEPLOYMENTS } from "../../../lib/operations/deployments/record.ts";
import { parseReceivers } from "../../../lib/monitoring/alerts/receiver_settings.ts";
import { managed, OLD, startLab } from "../operations/deploys/deploy_lab.ts";
import { check, repaired } from "../simulator/daemons.ts";
import { shopRole } from "../simulator/service.ts";
import { assertNowhere, HTTP, readPublicText } from "./public_text.ts";

/** What the checks of the failing run know, or what has a recognizable form. */
const OF_RUN =
  "Zq7secret Zq7former Zq7variable Zq7confidential Zq7password Zq7header Zq7argument " +
  "pg://a:Zq7url@db http://a/?k=Zq7query";
/** What no redaction can recognize: a file of another schedule, a managed file, and the service's own data. */
const ALL = `Zq7elsewhere Zq7managed Zq7unknown ${OF_RUN}`;
const MARKER = /Zq7/i;
const RECOGNIZABLE = /Zq7(?!elsewhere|managed|unknown)/i;

const SOURCES = {
  secret: managed("/srv/secret", "{{secrets.db}}"),
  variable: managed("/srv/variable", "{{env.DB}}"),
  confidential: managed("/srv/confidential", "key = Zq7confidential\n", { secret: true }),
  managed: managed("/srv/managed", "Zq7managed"),
  login: {
    type: "http",
    url: "http://127.0.0.1/",
    username: "me",
    password: "Zq7password",
    request_headers: { "X-Token": "Zq7header" },
    skip: true,
  },
  ...check("argument", { action: "dump --password=Zq7argument" }),
};

const RECEIVERS = [
  { name: "repairs", webhook: "http://r.test/repairs" },
  { name: "summary", webhook: "http://r.test/summary", deploys: "summary" },
  { name: "alertmanager", alertmanager: "http://r.test" },
  { name: "trusted", webhook: "http://r.test/trusted", deploys: "summary", error_line: true },
];

async function start() {
  const receivers = parseReceivers(JSON.stringify(RECEIVERS));
  const lab = await startLab(1, { settings: { ...HTTP, receivers } });
  const { files, run, world, services: [service] } = lab;
  const { machine, ownSecrets } = service.member;
  service.readJournal = () => Promise.resolve({ code: 0, output: `error: ${ALL}\n` });
  const runShell = machine.runShell;
  machine.runShell = async (command, options) => {
    const result = await runShell(command, options);
    if (command.includes("repair migrated")) {
      return { ...result, end: { type: "exited", code: 3 }, output: `error: no table ${OF_RUN}\n` };
    }
    return { ...result, output: result.output.replace(/error: .*/, `error: ${ALL}`) };
  };
  machine.repairHelps = false;
  machine.variables.set("DB", "Zq7variable");
  service.member.break("migrated");
  files["other.json"] = { other: managed("/srv/other", "Zq7elsewhere", { secret: true }) };
  files["shop.json"] = { ...SOURCES, ...shopRole(OLD) };
  ownSecrets.set("db", "Zq7former");
  await run("deploy other.json -nodes n0 -stage-delay 0s");
  ownSecrets.set("db", "Zq7secret");
  await run("deploy shop.json -nodes n0 -stage-delay 0s");
  const listMessages = (isTrusted) =>
    world.web.requests.filter(({ path }) => (path === "/trusted") === isTrusted).map((
      { path, body },
    ) => [path, body]);
  return Object.assign(lab, { service, listMessages });
}

const changed = (a) => shopRole({ ...OLD, a });
const plain = (fields) => ({
  runs: { type: "service", name: "shop", repair: true, recheck: "1s", ...fields },
});

function breakService(service) {
  service.member.machine.folders.put("/srv/shop/c", "dies");
  service.stop();
}

/** Each prepares the service, and returns the role that fails. */
const FAILURES = {
  "validate": () => changed("refused"),
  "a restart": () => changed("dies"),
  "a service after its restart": () => changed("crashes"),
  "a start within a change": (service) => {
    breakService(service);
    return changed("two");
  },
  "a start": (service) => {
    breakService(service);
    return plain();
  },
  "a start before an action": (service) => {
    breakService(service);
    return plain({ action: "true" });
  },
  "an action": () => repaired("migrated"),
};

for (const [name, prepare] of Object.entries(FAILURES)) {
  Deno.test(`the failure of ${name} shows no marker to other roles and to receivers`, async () => {
    using lab = await start();
    const { files, run, world, listMessages } = lab;
    files["shop.json"] = { ...SOURCES, ...prepare(lab.service) };
    const printed = [await run("check shop.json", 1), await run("deploy shop.json", 1)];
    await run("schedule add shop -file shop.json -nodes n0 -every 1m -alert-after 1");
    await world.pass(180_000);

    const forAdmin = [
      ...printed,
      await run("deployments"),
      await run("history -v"),
      listMessages(true).join(),
    ];
    for (const text of forAdmin) {
      assertMatch(text, name === "an action" ? /no table \{\{secrets.db/ : /Zq7elsewhere/);
      assertNotMatch(text, RECOGNIZABLE);
    }
    const texts = [...await readPublicText(world), ...listMessages(false)];
    assertNowhere(texts, MARKER);
    assertNowhere(texts.filter(([place]) => !place.startsWith("/")), /no table/);
    for (const place of ["view: deployments ", "view: GET /api/v1/deployments", "/summary"]) {
      const ofAction = place === "/summary" ? /exit 3: error: no table/ : /exit 3: \(hidden\)/;
      const cause = name === "an action" ? ofAction : /see \\"gcheck history -v/;
      assert(texts.some(([each, text]) => each === place && cause.test(text)), place);
    }
  });
}

Deno.test("a crash while the canary is watched shows no marker", async () => {
  using lab = await start();
  lab.files["shop.json"] = { ...SOURCES, ...changed("two") };
  const print = (text) => text.includes("watching") && lab.service.stop();
  await lab.run("deploy shop.json -stage-delay 1m", 1, { context: { print } });
  await lab.world.pass(120_000);
  assertMatch(lab.listMessages(true).join(), /shop.service wrote: error: Zq7elsewhere/);
  assertNowhere(lab.listMessages(true), RECOGNIZABLE);
  assertNowhere([...await readPublicText(lab.world), ...lab.listMessages(false)], MARKER);
});

Deno.test("a cause that 0.9.0 has stored is hidden when it is read, and stays whole for admin", async () => {
  using lab = await start();
  const { world, run } = lab;
  lab.files["shop.json"] = { ...SOURCES, ...changed("two") };
  let isWatching = false;
  const interrupt = new AbortController();
  const context = {
    print: (text) => {
      isWatching ||= text.includes("watching");
    },
    interrupted: interrupt.signal,
  };
  await lab.start("deploy shop.json -stage-delay 1m", { context });
  await world.passUntil(() => isWatching, 60_000);
  interrupt.abort();
  await world.pass(1_000);
  const map = world.daemons[0].daemon.replication.find(DEPLOYMENTS);
  const running = Array.from(
    map.entries(),
    ({ value }) => decodeMessage(value, { codec: DEPLOYMENT, what: "a record" }),
  )
    .find(({ state }) => state === "running");
  const cause = "shop/runs failed on n0: shop.service wrote: error: Zq7unknown (it has restarted)";
  const endedAtMs = Math.floor(world.operator.host.clock.wallMs());
  const aborted = {
    ...running,
    hasPlainCause: undefined,
    state: "aborted",
    rolledBack: ["shop"],
    cause,
    endedAtMs,
  };
  await world.until(map.write(running.id, encodeMessage(DEPLOYMENT, aborted)), 1_000);
  await world.pass(240_000);
  assertEquals(JSON.parse(await run("deployments -o json")).deployments[0].cause, cause);
  assertMatch(lab.listMessages(false).join(), /shop.service wrote: \(hidden\)/);
  assertNowhere([...await readPublicText(world), ...lab.listMessages(false)], MARKER);
});
