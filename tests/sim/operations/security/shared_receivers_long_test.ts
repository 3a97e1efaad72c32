/** `gcheck notify set`, and `gcheck secret send` without values: what they do, and what a thief cannot do with them. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { formatAddress } from "../../../../lib/base/address.ts";
// Commands load these after their first request, while virtual time would pass.
import "../../../../lib/cli/commands/secrets/secret_grant.ts";
import "../../../../lib/cli/commands/watch/notify_set.ts";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { commitTo, encodeComparison } from "../../../../lib/operations/secrets/entry.ts";
import { encodeGrant, GRANT_MS } from "../../../../lib/operations/secrets/grant.ts";
import { RECEIVER_CALLS, SECRET_CALLS } from "../../../../lib/operations/secrets/methods.ts";
import { signBatch } from "../../../../lib/operations/security/batch_signature.ts";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
import { DaemonWorld } from "../../simulator/daemons.ts";
import { HEARTBEAT, WEBHOOK } from "../../simulator/web_server.ts";
import { addMember, CLUSTER, keyOf, listNotices, must, run, withRole } from "./operators.ts";

const OPS = { name: "ops", webhook: WEBHOOK, token: "credential" };
const ALERTS = { input: { notify: [OPS] } };

/** Members without receivers, one for each role. */
async function start(keys: string | undefined, roles: readonly string[]) {
  const encryptionKey = new Uint8Array(32).fill(1).toBase64();
  const world = new DaemonWorld({ settings: { encryptionKey, clusterId: CLUSTER } });
  for (const role of roles) await addMember(world, keys, withRole(role));
  await world.pass(5_000);
  return world;
}

async function join(world, keys: string | undefined, role: string, settings = {}) {
  const daemon = await addMember(world, keys, { ...withRole(role), ...settings });
  await world.pass(5_000);
  return daemon;
}

const listAllNotices = (at) => listNotices(at, { ignored: "" });

const listHolders = ({ daemons }, value: string) =>
  daemons.filter(({ secretFiles }) => [...secretFiles.values()].join().includes(value))
    .map(({ name }) => name).join();

Deno.test("receivers follow the cluster: the first member dies, and one that joined later alerts", async () => {
  using world = await start(undefined, ["web"]);
  const [n0] = world.daemons;
  await n0.addSchedule();
  const input = { notify: [OPS], heartbeat: HEARTBEAT };
  const { stdout } = await must(n0, "notify set a.json", { input });
  assertMatch(stdout, /receiver ops added, version 1: on 1 of 1 .*test of ops \(webhook\): sent/s);
  assertEquals([world.web.take().length, world.web.beats.length > 0], [1, true]);
  assertStringIncludes((await must(n0, "notify set a.json", { input })).stdout, "ops unchanged");
  const n1 = await join(world, undefined, "web");
  await join(world, undefined, "web");
  assertEquals(await listAllNotices(n1), []);
  n1.kill();
  await n1.start();
  await world.pass(20_000);
  world.web.take();
  n0.kill();
  await world.pass(90_000);
  assertEquals(world.web.take().filter((text) => text.includes("n0")).length, 1);

  await must(n1, "notify remove ops", { status: 3 });
  assertEquals(listHolders(world, OPS.token), "n0");
  assertEquals(n1.daemon.notifier.receivers(), []);
  assertMatch((await must(n1, "notify list")).stdout, /^NAME.*\nheartbeat /);
});

Deno.test("a local receiver wins, a target stays, and status names a receiver on too few members", async () => {
  using world = await start(undefined, ["db", "web"]);
  const [db] = world.daemons;
  const receivers = parseReceivers('[{"name": "ops", "webhook": "http://receiver.test/own"}]');
  await must(db, "notify set a.json -target role=web", ALERTS);
  await world.pass(10_000);
  assertEquals(await listAllNotices(db), ["few_senders n1"]);
  const own = await join(world, undefined, "web", { receivers });
  const changed = { input: { notify: [{ ...OPS, token: "another" }] } };
  assertStringIncludes((await must(own, "notify set a.json", changed)).stdout, "n2: uses the one");
  assertEquals(listHolders(world, "another"), "n1,n2");
  await must(own, "notify test");
  await must(db, "notify test");
  const sent = world.web.requests.map(({ from, path }) => from + path);
  assertEquals(sent, ["n1/hook", "n1/hook", "n2/own", "n1/hook"]);
  await must(db, "notify set a.json -nodes *", changed);
  assertEquals(await listAllNotices(db), []);
  const second = { input: { notify: [{ ...OPS, name: "chat" }] } };
  assertStringIncludes((await must(db, "notify set b.json", second)).stdout, "still set: ops");
  world.web.respond = () => ({ status: 404 });
  await must(db, "notify set b.json", { ...second, status: 1 });
});

Deno.test("a receiver whose only member is forgotten has a notice, and stops the heartbeat", async () => {
  using world = await start(undefined, ["web", "web", "web"]);
  const [n0, , n2] = world.daemons;
  const countBeats = async () => {
    const before = world.web.beats.length;
    await world.pass(70_000);
    return world.web.beats.length - before;
  };
  await must(n0, "notify set h.json", { input: { heartbeat: HEARTBEAT } });
  await must(n0, "notify set a.json -nodes n2", ALERTS);
  assertNotMatch((await listAllNotices(n0)).join(), /unused/);
  await world.pass(10_000);
  n2.kill();
  await world.pass(60_000);
  await must(n0, "forget n2");
  assertEquals(await countBeats(), 0);
  assertEquals(await listAllNotices(n0), ["receiver_unused "]);
  for (const line of ["status", "notify list"]) {
    assertMatch((await run(n0, line)).text, /receiver ops gets nothing.*notify set FILE -nodes/);
  }
  await must(n0, "notify set a.json -nodes *", ALERTS);
  assertEquals([await countBeats() > 0, await listAllNotices(n0)], [true, []]);
});

Deno.test("secret send is advised only if a member lacks a value that another one has", async () => {
  using world = await start("ada", ["db", "web"]);
  const [n0, n1] = world.daemons;
  await must(n0, "secret set api -target role=web -sign ada", { text: "of web" });
  await must(n0, "notify set a.json -target role=web -sign ada", ALERTS);
  await join(world, "ada", "web");
  const read = async (line: string) => (await run(n0, line)).text;
  for (const line of ["status", "status", "status -nodes n2", "notify list", "secret list"]) {
    assertMatch(await read(line), /to send it, run "gcheck secret send/);
    assertNotMatch(await read(line), /to send it, repeat/);
  }
  n1.kill();
  await world.pass(60_000);
  for (const line of ["status", "notify list", "secret list"]) {
    assertMatch(await read(line), /to send it, repeat "gcheck (notify|secret) set/);
    assertNotMatch(await read(line), /secret send/);
  }
});

Deno.test("an open alert goes to a new receiver even if acknowledged, and not to a new URL", async () => {
  using world = await start(undefined, ["web"]);
  const [n0] = world.daemons;
  const set = async (...notify: object[]) => {
    const { stdout } = await must(n0, "notify set a.json", { input: { notify } });
    const before = world.web.requests.length;
    await world.pass(90_000);
    const paths = world.web.requests.slice(before).map(({ path }) => path);
    return [stdout.includes("does not get the open alerts again"), paths];
  };
  const at = (name: string, path: string) => ({ name, webhook: `http://receiver.test/${path}` });
  await n0.addSchedule("base", "-every 10s", { site: { type: "file_exists", path: "/none" } });
  assertEquals(await set(at("ops", "old")), [false, ["/old"]]);
  assertEquals(await set(at("ops", "new")), [true, []]);
  await must(n0, "ack base/site -for 1h -comment known");
  await world.pass(30_000);
  const pager = { ...at("pager", "pager"), after: "10s" };
  assertEquals(await set(at("chat", "chat"), pager), [false, ["/chat"]]);
});

Deno.test("notify set sends nothing of a file with a mistake", async () => {
  using world = await start(undefined, ["web"]);
  for (
    const [problem, input] of Object.entries({
      "stays local": { notify: [OPS, { name: "sms", command: "true" }] },
      "is reserved": { notify: [{ ...OPS, name: "heartbeat" }] },
      "has no receiver": { notify: [] },
      "unknown setting": { notify: [OPS], peers: ["a"] },
      "heartbeat is missing": { notify: [OPS], "heartbeat-proxy": "http://proxy" },
      "absolute path": { heartbeat: HEARTBEAT, "heartbeat-ca-file": "ca.pem" },
      "a.json: receiver ops: token: {{…}} is not": {
        notify: [{ ...OPS, token: "{{secrets.db}}" }],
      },
      "webhook: {{…}} is not": { notify: [{ ...OPS, webhook: `${WEBHOOK}/{{ vars.path }}` }] },
      "match: {{…}} is not": { notify: [{ ...OPS, match: { check: ["{{vars.check}}"] } }] },
      "heartbeat: {{…}} is not": { heartbeat: `${HEARTBEAT}/{{secrets.db}}` },
      "a.json: receiver b: repeat: bad value": { notify: [OPS, { ...OPS, name: "b", repeat: 0 }] },
      "expected the key notify with a list": [OPS],
      "copy only notify into a new file": { name: "n1", bind: "127.0.0.1:2001", notify: [OPS] },
      "receiver ops": { notify: [{ ...OPS, body: "{{ .nothing }}" }] },
    })
  ) {
    const { stderr } = await must(world.daemons[0], "notify set a.json", { input, status: 2 });
    assertStringIncludes(stderr, problem);
  }
  const input = { notify: [{ ...OPS, token: "${TOKEN}", body: "{{ .text | toJson }}" }] };
  const { stderr } = await must(world.daemons[0], "notify set a.json -dry-run", { input });
  assertStringIncludes(stderr, "receiver ops: token: ${…} is not expanded");
  assertEquals([listHolders(world, "http"), world.web.requests], ["", []]);
});

Deno.test("no check, secret, -prune, limited key or view token reaches a receiver", async () => {
  using world = await start("ada+ci@web", ["web", "web"]);
  const [n0] = world.daemons;
  await must(n0, "notify set a.json -target role=web -sign ci", { ...ALERTS, status: 2 });
  await must(n0, "notify set a.json -target role=web -sign ada", ALERTS);
  await must(n0, "notify remove ops -sign ci", { status: 2 });
  const file = { conf: { type: "file_equals", path: "/conf", content: "{{secrets.ops}}" } };
  assertMatch((await run(n0, "check -file c.json -sign ada", { file })).text, /secret.*ops/);
  await must(n0, "secret remove ops -sign ada", { status: 2 });
  const fleet = { secrets: { ops: { target: "role=web", file: "ops" } } };
  await must(n0, "apply f.json -sign ci", { input: fleet, text: "overwritten" });
  await must(n0, "apply f.json -prune -sign ada -trusted-keys ada+ci@web", {
    input: { secrets: {} },
  });
  assertEquals([listHolders(world, "overwritten"), listHolders(world, OPS.token)], ["", "n0,n1"]);

  const guess = { salt: new Uint8Array(32), value: JSON.stringify(OPS) };
  const content = encodeComparison({ name: "ops", salt: guess.salt, commitment: commitTo(guess) });
  for (const [key, response] of [["ci", undefined], ["ada", true]]) {
    const signed = { content, signature: signBatch(content, keyOf(key)) };
    const asked = n0.daemon.calls.call("n1", RECEIVER_CALLS.compare, signed);
    assertEquals(await world.until(asked, 5_000), { ok: true, response });
  }

  const created = await must(n0, "token create viewer -role view -sign ada");
  const token = parseNamedToken(created.stdout.trim());
  const { stdout } = await must(n0, "notify list -output json", { token });
  assertStringIncludes(stdout, '"ops"');
  assertNotMatch(stdout + JSON.stringify([n0.audit, n0.logged]), /credential|receiver\.test/);
  for (const line of ["notify set a.json", "notify remove ops", "notify test"]) {
    assertStringIncludes((await run(n0, line, { token, ...ALERTS })).text, "role admin");
  }
});

Deno.test("secret send needs no values, asks about tags, and respects the limit of a key", async () => {
  using world = await start("ada+ci@web", ["db", "web"]);
  const [db, web] = world.daemons;
  await must(db, "secret set api -target role=web -sign ada", { text: "of web" });
  await must(db, "secret set all -nodes * -sign ada", { text: "of all" });
  await must(db, "notify set a.json -sign ada", ALERTS);
  await join(world, "ada+ci@web", "web");
  await join(world, "ada+ci@web", "web");
  const listAll = () => ["of web", "of all", OPS.token].map((it) => listHolders(world, it));
  assertStringIncludes((await run(db, "status")).text, 'run "gcheck secret send -sign KEYFILE"');
  assertEquals(await listAllNotices(db), ["few_senders n0,n1", "receiver_missing n2,n3"]);
  for (const flags of ["", " -nodes n*", " -target role=web"]) {
    const { stderr } = await must(db, `secret send -sign ada${flags}`, { status: 2 });
    assertMatch(
      stderr,
      /^n2 \(\S+; role=web\) lacks secret all, secret api, receiver ops\n.*-yes/s,
    );
  }
  await must(db, "secret send -sign ada", { answer: () => false, status: 2 });
  await must(db, "secret send -sign ada -dry-run");
  await must(db, "secret send -nodes n2", { status: 2 });
  await must(db, "secret send -nodes n2 -sign eve", { status: 1 });
  assertEquals(listAll(), ["n1", "n0,n1", "n0,n1"]);

  const { text } = await must(db, "secret send -nodes n2 -sign ci", { status: 1 });
  assertStringIncludes(text, 'the signing key is limited to "role=web"');
  assertEquals(listAll(), ["n1,n2", "n0,n1", "n0,n1"]);
  assertEquals(web.audit.findLast(({ event }) => event === "secret_given").signer, "ci");
  await must(db, "secret send -nodes n2 -sign ada");
  assertEquals(listAll(), ["n1,n2", "n0,n1,n2", "n0,n1,n2"]);
  // The first holder has crashed, and nobody knows yet.
  web.kill();
  const last = await must(db, "secret send -sign ada", { answer: () => true, status: 3 });
  assertStringIncludes(last.text, 'when it returns, run "gcheck secret send');
  assertEquals(listAll(), ["n1,n2,n3", "n0,n1,n2,n3", "n0,n1,n2,n3"]);
});

Deno.test("a stolen member gets nothing with a grant that is forged, old, or for something else", async () => {
  using world = await start("ada", ["web"]);
  const [n0] = world.daemons;
  await must(n0, "secret set api -target role=web -sign ada", { text: "of web" });
  const [thief, outsider] = [await join(world, "ada", "web"), await join(world, "ada", "db")];
  const { hash } = n0.daemon.replication.find("secrets").get("api");
  const ask = async ({ to = thief, at = to, ageMs = 0, key = "ada", edit = {}, ...version }) => {
    const grant = {
      author: { atMs: Math.floor(n0.host.clock.wallMs()) - ageMs },
      members: [{ name: to.name, address: formatAddress(at.host.address) }],
      versions: [{ collection: "secrets", key: "api", hash, to: [0], ...version }],
    };
    const signature = key ? signBatch(encodeGrant(grant), keyOf(key)) : new Uint8Array();
    const request = {
      key: "api",
      grant: { content: encodeGrant({ ...grant, ...edit }), signature },
    };
    const asked = thief.daemon.calls.call("n0", SECRET_CALLS.passOn, request);
    return (await world.until(asked, 10_000)).response;
  };
  for (
    const [problem, options] of Object.entries({
      "not signed": { key: "" },
      "is not a key that this node trusts": { key: "eve" },
      "signature is not valid": { ageMs: GRANT_MS, edit: { author: { atMs: 1 } } },
      "signed over 10m ago": { ageMs: GRANT_MS },
      "in the future": { ageMs: -GRANT_MS },
      "another version": { hash: "0".repeat(hash.length) },
      "has another": { collection: "receivers" },
      "no member n1 at": { at: outsider },
      "no member n2 at": { to: outsider },
    })
  ) {
    assertStringIncludes(await ask(options), problem);
  }
  assertEquals(listHolders(world, "of web"), "n0");
  assertEquals(await ask({ ageMs: GRANT_MS - 5_000 }), undefined);
  assertEquals(listHolders(world, "of web"), "n0,n1");
});

Deno.test("a member that has missed a new address of a receiver sends nothing to the old one", async () => {
  using world = await start("ada", ["web", "web"]);
  const [n0, n1] = world.daemons;
  await must(n0, "notify set a.json -sign ada", ALERTS);
  await world.until(n1.stop({ graceMs: 0 }), 30_000);
  const input = { notify: [{ ...OPS, webhook: "http://receiver.test/new" }] };
  await must(n0, "notify set a.json -sign ada", { input });
  await n1.start();
  await world.pass(20_000);
  assertEquals(n1.daemon.notifier.receivers(), []);
  assertEquals(await listAllNotices(n0), ["few_senders n0", "receiver_missing n1"]);
  await must(n1, "secret send -nodes n1 -sign ada");
  await must(n1, "notify test");
  assertEquals(world.web.requests.map(({ from, path }) => from + path).at(-1), "n1/new");
});

Deno.test("a member with a policy and without trusted keys passes nothing on", async () => {
  using world = await start(undefined, []);
  const n0 = await join(world, undefined, "web", { checkTypes: ["file_exists"] });
  await must(n0, "secret set api -target role=web", { text: "of web" });
  await join(world, undefined, "web");
  assertStringIncludes((await must(n0, "secret send -yes", { status: 1 })).text, "it restricts");
  assertEquals(listHolders(world, "of web"), "n0");
});
