/** Over SSH, gcheck signs nothing that the member has planted. The members here take unsigned entries, as a stolen one does. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
// Commands load it after their first request, while virtual time would pass.
import "../../../lib/cli/access/signing_key.ts";
import { entryOf } from "../../../lib/gossip/replication/entry.ts";
import { DEPLOYMENT, DEPLOYMENTS } from "../../../lib/operations/deployments/record.ts";
import { decodeMessage } from "../../../lib/base/msgpack_codec.ts";
import { VERSIONS } from "../../../lib/operations/deployments/versions.ts";
import { formatAllowedSigner } from "../../../lib/operations/security/allowed_signers.ts";
import { generateSigningKey, parseSigningKey } from "../../../lib/operations/security/signing.ts";
import { fleetOf, managed, startLab } from "../operations/deploys/deploy_lab.ts";

const SSH = "-server ssh://n0 -sign ada";
const KEYS = { ada: generateSigningKey(), bob: generateSigningKey() };

async function start() {
  const lab = await startLab(2, { isKeyed: true });
  const { publicKey } = parseSigningKey(KEYS.bob, { source: "bob" });
  lab.files.team = formatAllowedSigner({ name: "bob", publicKey });
  /** The requests of the last command. */
  const sent = [];
  /** `forge` changes each reply. With an `answer`, there is a terminal. */
  const run = (line, status = 0, { answer, forge = (reply) => reply } = {}) => {
    sent.length = 0;
    const context = {
      readSecret: (name) => Promise.resolve(KEYS[name]),
      reviewedEntries: new Map(),
      interactive: answer !== undefined,
      confirm: (question) =>
        Promise.resolve(typeof answer === "function" ? answer(question) : answer),
    };
    const wrap = (client) => ({
      async *request(source, options) {
        sent.push(source);
        for await (const reply of client.request(source, options)) yield forge(reply);
      },
    });
    return lab.run(line, status, { context, wrap });
  };
  const write = (word) => {
    lab.files["app.json"] = { conf: managed("/srv/conf", word) };
  };
  // A signed batch is a function of the daemon's name.
  const countSigned = () => sent.filter((it) => typeof it === "function" || "entry" in it).length;
  const running = () => [...new Set(lab.texts("/srv/conf"))].join();
  return { ...lab, run, write, sent, countSigned, running };
}

Deno.test("no command signs parts of a planted schedule", async () => {
  using lab = await start();
  for (const word of ["planted", "planted again"]) {
    lab.write(word);
    await lab.run("deploy app.json -nodes n*");
  }
  lab.files["pruning.json"] = { name: "site", ...fleetOf({ app: { nodes: "n*", every: "5m" } }) };
  await lab.run("apply pruning.json");
  lab.write("good");
  lab.files["fleet.json"] = fleetOf({ app: {} });
  lab.files["other.json"] = { other: managed("/srv/other", "") };
  lab.files["pruning.json"] = { name: "site", ...fleetOf({ other: {} }) };
  for (
    const line of [
      "deploy app.json -yes -force",
      "deploy pruning.json -prune",
      "apply fleet.json",
      "schedule add app -file app.json -every 1h",
      "schedule rollback app",
      "rollback app",
      "rollback app -dry-run",
    ]
  ) {
    assertStringIncludes(await lab.run(`${SSH} ${line}`, 2), "stored schedule app is not signed");
    assertEquals(lab.countSigned(), 0, line);
  }
  await lab.run(`${SSH} plan app.json -o json`, 0);
  const shown = await lab.run(`${SSH} deploy app.json -yes`, 2, { answer: false });
  assertMatch(shown, /check conf\n[^]*content: planted again\n/);
  assertEquals(lab.countSigned(), 0);
  const answer = (question) => !question.includes("old version");
  const old = await lab.run(`${SSH} deploy app.json -yes`, 2, { answer });
  assertMatch(old, /old version of schedule app:\n[^]*content: planted\n/);
  assertEquals(lab.countSigned(), 0);
  await lab.run(`${SSH} deploy app.json -yes`, 0, { answer: true });
  assertEquals(lab.running(), "good");
});

Deno.test("the own key and the named ones are trusted, and other connections only warn", async () => {
  using lab = await start();
  const release = (word, flags, status) => {
    lab.write(word);
    return lab.run(`deploy app.json -nodes n* ${flags}`, status);
  };
  await release("one", SSH);
  await release("two", SSH);
  assertMatch(await release("three", "-sign bob"), /your key has not signed/);
  assertMatch(await release("four", SSH, 2), /unknown key SHA256:.*-trusted-keys/);
  assertNotMatch(await release("four", `${SSH} -trusted-keys team`), /has not signed/);
  assertMatch(await release("five", "-sign bob -trusted-keys team", 2), /unknown key/);
  assertMatch(await lab.run(`${SSH} rollback app`, 2), /version of schedule app is signed by the/);
  await lab.run(`${SSH} rollback app -trusted-keys team`);
  assertEquals(lab.running(), "three");
});

Deno.test("a forged version, and the entry of another schedule, are not signed", async () => {
  using lab = await start();
  for (const word of ["one", "two"]) {
    lab.write(word);
    await lab.run(`${SSH} deploy app.json -nodes n*`);
  }
  let schedule;
  const forge = (reply) => {
    if (reply.entry?.key === "app") schedule = reply.entry;
    if (reply.entry?.collection !== VERSIONS) return reply;
    const { content, signature } = reply.entry;
    return { ...reply, entry: entryOf(content, signature.with(40, signature[40] ^ 1)) };
  };
  assertMatch(await lab.run(`${SSH} rollback app`, 2, { forge }), /has an invalid signature/);
  assertEquals(lab.countSigned(), 0);
  const swap = (reply) => reply.type === "entry" ? { ...reply, entry: schedule } : reply;
  assertMatch(
    await lab.run(`${SSH} deploy app.json -name db`, 2, { forge: swap }),
    /another entry/,
  );
});

Deno.test("a step that the daemon adds to a deployment is not signed", async () => {
  using lab = await start();
  lab.write("one");
  const removal = { schedule: "firewall", counter: 1, isChanged: true, secrets: [] };
  const forge = (reply) => {
    if (reply.type !== "deployment") return reply;
    const { deployment } = reply.view;
    const steps = [...deployment.steps, removal];
    return { ...reply, view: { ...reply.view, deployment: { ...deployment, steps } } };
  };
  await lab.run(`${SSH} deploy app.json -nodes n*`, 0, { forge });
  const records = lab.sent.filter(({ entry }) => entry?.collection === DEPLOYMENTS)
    .map(({ entry }) => decodeMessage(entry.value, { codec: DEPLOYMENT, what: "a record" }));
  assertEquals(new Set(records.map(({ steps }) => steps.length)), new Set([1]));
  assertEquals(records.at(-1).state, "committed");
});

Deno.test("the target of a planted secret is not signed", async () => {
  using lab = await start();
  for (const value of ["first-password", "second-password"]) {
    lab.files.password = value;
    await lab.run("secret set db -nodes n* -file password");
  }
  for (const line of ["secret rollback db", "secret set db -nodes n* -file password"]) {
    assertStringIncludes(await lab.run(`${SSH} ${line}`, 2), "stored secret db is not signed");
    assertEquals(lab.countSigned(), 0);
  }
  await lab.run(`${SSH} secret remove db`);
  await lab.run(`${SSH} secret set db -nodes n* -file password`);
});
