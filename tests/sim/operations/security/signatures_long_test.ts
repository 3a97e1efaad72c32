/** Signatures among whole daemons: what `status` shows, `keys sign`, and deploys that a member would refuse. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
// Commands load these after their first request, while virtual time would pass.
import "../../../../lib/cli/access/signing_key.ts";
import "../../../../lib/cli/commands/sign_entries.ts";
import { packTemplate } from "../../../../lib/checks/templates/packed.ts";
import { listParts } from "../../../../lib/cli/access/entry_review.ts";
import { formatCommand } from "../../../../lib/daemon/http/page/model/commands.ts";
import { encodeContent, entryOf } from "../../../../lib/gossip/replication/entry.ts";
import {
  fingerprint,
  formatAllowedSigner,
} from "../../../../lib/operations/security/allowed_signers.ts";
import { signBatch } from "../../../../lib/operations/security/batch_signature.ts";
import {
  COUNTERSIGNATURES,
  digestEntry,
  encodeCountersigned,
} from "../../../../lib/operations/security/countersignatures.ts";
import {
  generateSigningKey,
  parseSigningKey,
} from "../../../../lib/operations/security/signing.ts";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
import {
  check,
  DaemonWorld,
  notifying,
  repaired,
  type WorldDaemon,
} from "../../simulator/daemons.ts";

const KEYS = { ada: generateSigningKey(), bea: generateSigningKey() };
const SETTINGS = {
  ...notifying(),
  encryptionKey: new Uint8Array(32).fill(1).toBase64(),
  http: { hostname: "127.0.0.1", port: 3507 },
};

function keyOf(name: string) {
  return parseSigningKey(KEYS[name], { source: name });
}

function listKeys(names: string): string {
  return names.split("+").map((name) =>
    formatAllowedSigner({ name, publicKey: keyOf(name).publicKey })
  ).join("\n");
}

/** Reloads daemons with a file that has these keys, such as `ada+bea`. */
async function trust(world: DaemonWorld, names: string, daemons = world.daemons) {
  for (const daemon of daemons) {
    daemon.files.set(names, listKeys(names));
    daemon.settings = { ...daemon.settings, trustedKeysFile: names };
    await world.until(daemon.reload(), 10_000);
  }
  await world.pass(3_000);
}

/** A key file is named after its owner. With `answer`, there is a terminal. */
async function run(at: WorldDaemon, line: string | string[], { answer, ...options } = {}) {
  const context = {
    readSecret: (name) => Promise.resolve(KEYS[name]),
    readInput: (name) =>
      Promise.resolve({
        bytes: new TextEncoder().encode(name in KEYS ? listKeys(name) : "value\n"),
      }),
    ...answer && { interactive: true, confirm: (question) => Promise.resolve(answer(question)) },
  };
  const result = await at.gcheck(line, { context, ...options });
  return { ...result, text: result.stdout + result.stderr };
}

async function must(at: WorldDaemon, line: string | string[], options = {}) {
  const result = await run(at, line, options);
  assertEquals(result.status, 0, `${line}: ${result.text}`);
  return result;
}

async function listNotices(at: WorldDaemon): Promise<string[]> {
  const { notices = [] } = JSON.parse((await run(at, "status -o json")).stdout);
  return notices.map(({ type, kind, members }) => `${kind ?? type} ${members}`);
}

/** Three members with an unsigned entry of each kind. Returns the token `prometheus`. */
async function fill(world: DaemonWorld) {
  const [n0] = world.daemons;
  await must(n0, "deploy app.json -nodes * -every 10s -yes", { file: repaired("motd") });
  for (const name of ["paused", "gone"]) await n0.addSchedule(name, "-every 10s", check(name));
  await must(n0, "schedule pause paused");
  await must(n0, "schedule remove gone");
  await must(n0, "secret set db -nodes n0,n1,n2");
  await must(n0, "maintenance start -nodes n2 -for 2h");
  await must(n0, "token create old -role admin");
  await must(n0, "token revoke old");
  const { stdout } = await must(n0, "token create prometheus -role view");
  await world.pass(15_000);
  return stdout.trim();
}

Deno.test("sign, require and replace the key: no entry changes, and nothing stops", async () => {
  using world = await DaemonWorld.of(3, { settings: SETTINGS });
  const [n0, n1, n2] = world.daemons;
  const token = parseNamedToken(await fill(world));
  const session = n1.daemon.tokens.find("prometheus").caller.revoked;
  const listHashes = (at) =>
    at.daemon.replication.listOperatorEntries()
      .flatMap(({ collection, hash }) => collection === COUNTERSIGNATURES ? [] : hash).sort();
  const before = listHashes(n0);
  const assertWhole = async () => {
    await world.pass(30_000);
    assertEquals(await listNotices(n0), []);
    await must(n1, "status", { token });
    for (const daemon of world.daemons) {
      assertEquals(listHashes(daemon), before, daemon.name);
      assert(daemon.daemon.silences.isInMaintenance("n2"), daemon.name);
      assert(daemon.runs.every(({ results }) => results[0].outcome.status === "pass"));
      assertEquals(daemon.daemon.schedules.list().map((it) => it.paused), [false, true]);
    }
    assertEquals([session.aborted, world.repairs, world.web.take()], [false, [], []]);
  };

  const questions = [];
  const first = await must(n0, "keys sign -sign ada", { answer: (it) => questions.push(it) > 0 });
  assertStringIncludes(first.stderr, "repair motd");
  for (
    const title of ["schedule app", "pause of schedule paused", "secret db", "these 2 removals"]
  ) {
    assertStringIncludes(questions.join(), title);
  }
  await trust(world, "ada");
  await assertWhole();
  assertMatch((await must(n0, "keys sign -sign ada")).stdout, /^0 signed.* on 3 of 3 members/);
  const again = "deploy app.json -nodes * -every 10s -yes -sign ada -trusted-keys ada";
  const plan = await run(n0, again.replace("deploy", "plan").replace(" -yes", ""), {
    file: repaired("motd"),
  });
  assertEquals([plan.status, plan.text.includes("will be")], [0, false], plan.text);

  const early = await run(n0, "keys sign -sign bea -trusted-keys ada");
  assertMatch(early.stderr, /nothing was signed: the key SHA256:\S+ is not trusted on n/);
  await trust(world, "ada+bea");
  assertEquals((await run(n0, "keys sign -sign bea -yes")).status, 1);
  await must(n0, "keys sign -sign bea -trusted-keys ada -yes");
  await trust(world, "bea");
  await world.until(n2.start(), 10_000);
  const late = await world.add("n3");
  late.wipe();
  late.files.set("bea", listKeys("bea"));
  await late.start({ trustedKeysFile: "bea" });
  await assertWhole();

  // The laptop takes a countersigned schedule for verified, and does not ask.
  await must(n0, "maintenance end -nodes n2 -sign bea");
  await must(n0, "deploy app.json -yes -sign bea -trusted-keys bea", { file: repaired("issue") });
  assertEquals((await run(n0, "schedule resume paused")).status, 2);
});

Deno.test("keys sign signs nothing unseen, and nothing that a member refuses", async () => {
  using world = await DaemonWorld.of(3, { settings: SETTINGS });
  const [n0, n1, n2] = world.daemons;
  await n0.addSchedule("good", "-every 10s", check("good"));
  await n2.addSchedule("planted", "-every 10s", repaired("evil"));
  const sign = async (flags = "", options = {}) => {
    const { status, stdout } = await run(n2, `keys sign -sign ada -o json${flags}`, options);
    return [status, JSON.parse(stdout).signed.map(({ title }) => title)];
  };
  assertEquals(await sign(), [1, []]);
  const packed = packTemplate({ file: "motd", text: "hidden line", variables: [] });
  assertStringIncludes(listParts("any", "entry", { content: packed })[0].text, "hidden line");
  assertEquals(await sign(" -yes", { answer: () => true }), [1, []]);
  assertEquals(await sign("", { answer: (it) => it.includes("good") }), [1, ["schedule good"]]);

  // Another key, or none, cannot replace the list of ada, although n1 requires no signatures.
  const key = fingerprint(keyOf("ada").publicKey);
  const planted = n2.daemon.replication.find("schedules").get("planted");
  const value = encodeCountersigned([digestEntry(planted)]);
  const fields = { collection: COUNTERSIGNATURES, key, removals: 9, counter: 9, writer: "n2" };
  const content = encodeContent({ ...fields, value });
  for (const forged of [entryOf(content), entryOf(content, signBatch(content, keyOf("bea")))]) {
    const merged = n1.daemon.replication.find(COUNTERSIGNATURES).merge(forged);
    assertEquals(await world.until(merged, 1_000), false);
  }

  await trust(world, "ada", [n0]);
  await must(n2, "keys list -sign ada");
  await run(n2, "token create thief -role admin");
  assertEquals(await sign(" -force"), [1, []]);
  const { stdout } = await run(n2, "keys sign -sign ada", { answer: () => true });
  assertMatch(stdout, /not signed: schedule planted: refused by n0; find out who sent it/);
  assertStringIncludes(stdout, "not signed: token thief: refused by n0");
  await world.pass(3_000);
  assertEquals(await listNotices(n1), ["signatures_optional n1,n2", "schedule n0", "token n0"]);
});

Deno.test("a member that was down gets the countersignatures, and runs its schedules", async () => {
  using world = await DaemonWorld.of(3, { settings: SETTINGS });
  const [n0, , n2] = world.daemons;
  await n0.addSchedule("base", "-every 1h", check("disk"));
  await world.pass(5_000);
  n2.kill();
  await world.pass(30_000);
  assertEquals((await run(n0, "keys sign -sign ada -force")).status, 3);
  n2.files.set("ada", listKeys("ada"));
  world.partition([n2]);
  await n2.start({ trustedKeysFile: "ada" });
  await world.pass(1_000);
  await run(n2, "schedule run base -sign ada");
  await world.passUntil(() => n2.runs.at(-1).results[0].outcome.status === "error", 120_000);
  world.heal();
  await world.passUntil(() => n2.runs.at(-1).results[0].outcome.status === "pass", 120_000);
});

Deno.test("status and the lists name what is not accepted, until the remedies are applied", async () => {
  using world = await DaemonWorld.of(3, { settings: SETTINGS });
  const [n0, n1, n2] = world.daemons;
  const token = await fill(world);
  const calls = n0.watchCalls();
  assertEquals(await listNotices(n0), []);
  assertEquals(calls.filter((name) => name === "member.notices"), []);
  await trust(world, "ada", [n1, n2]);
  const kinds = ["schedule", "schedule", "pause", "secret", "token", "maintenance"];
  assertEquals(await listNotices(n0), [
    "signatures_optional n0",
    ...kinds.map((kind) => `${kind} n1,n2`),
  ]);
  assertMatch((await run(n0, "list-members")).stdout, /n0 .* optional.*\nn1 .* required/);
  for (
    const [list, title] of Object.entries({
      schedule: "pause of schedule paused",
      secret: "secret db",
      token: "token prometheus",
      silence: "maintenance [0-9a-f]{8}",
    })
  ) {
    const line = new RegExp(`${title} is not accepted, because it is not signed .*-sign KEYFILE`);
    assertMatch((await must(n0, `${list} list`)).stderr, line);
    assertMatch((await run(n1, "status")).stdout, line);
  }
  const refused = await run(n1, "status", { token: parseNamedToken(token) });
  assertStringIncludes(refused.stderr, "no trusted key has signed the token");
  const response = await n1.http("/api/v1/status", {
    headers: { authorization: `Bearer ${token}` },
  });
  assertStringIncludes(await response.text(), "no trusted key has signed the token");
  const metrics = await (await n1.http("/metrics")).text();
  assertMatch(metrics, /^gcheck_signatures_required 1$/m);

  const unheeded = await run(n0, "maintenance start -nodes n1 -for 1h");
  assertEquals([unheeded.status, unheeded.text.includes("keeps")], [1, false], unheeded.text);
  await trust(world, "ada", [n0]);
  const file = repaired("motd");
  const deployed = await must(n0, "deploy app.json -yes -sign ada", { file });
  assertStringIncludes(deployed.stdout, "schedule app is unchanged, and will be signed");
  await must(n0, "schedule remove paused -sign ada");
  await must(n0, "secret set db -nodes n0,n1,n2 -sign ada");
  await must(n0, "token revoke prometheus -sign ada");
  const { notices } = JSON.parse((await run(n0, "status -o json")).stdout);
  for (const { name } of notices.filter(({ kind }) => kind === "maintenance")) {
    await must(n0, `silence remove ${name} -sign ada`);
  }
  await world.pass(3_000);
  assertEquals(await listNotices(n1), []);

  n2.daemon.notePending(["label"]);
  await world.pass(3_000);
  const { stdout } = await must(n0, "status");
  assertStringIncludes(stdout, "changed settings wait for a restart: label (1): n2");
});

Deno.test("a deploy stops before its first change if a member will refuse its key", async () => {
  using world = await DaemonWorld.of(3, { settings: SETTINGS });
  const [n0, n1, n2] = world.daemons;
  await trust(world, "ada+bea", [n0, n1]);
  await trust(world, "ada", [n2]);
  await must(n0, "deploy app.json -nodes n0,n1 -yes -sign ada", { file: repaired("motd") });
  for (const daemon of world.daemons) daemon.break("issue");
  const file = repaired("issue");
  const stored = n0.daemon.replication.listOperatorEntries();
  for (const flags of ["", " -nodes * -force"]) {
    const { status, stderr } = await run(n0, `deploy app.json -yes -sign bea${flags}`, { file });
    assertEquals(status, 1, stderr);
    assertMatch(stderr, /is not trusted on n2.*: add it to the trusted keys/);
    assertEquals([n0.daemon.replication.listOperatorEntries(), world.repairs], [stored, []]);
  }
  const plan = await run(n0, "plan app.json -sign bea", { file });
  assertMatch(plan.stderr, /deploy would refuse this plan: .* not trusted on n2/);
  await must(n0, "deploy app.json -yes -sign bea -force", { file });
  assertEquals(world.repairs.map(({ node }) => node).sort(), ["n0", "n1"]);
  await world.pass(3_000);
  assertEquals(await listNotices(n0), ["keys_differ n2", "schedule n2"]);

  await must(n0, "tags set role=db -nodes n2 -sign ada");
  await run(n0, "schedule add db -file db.json -target role=db -every 1h -sign ada", {
    file: { conf: { type: "file_equals", path: "/conf", content: "", mode: "0644", repair: true } },
  });
  const kept = await run(n0, "tags set role=web -nodes n2 -sign bea");
  assertEquals(kept.text.includes("no longer runs"), false, kept.text);
  assertStringIncludes((await must(n0, "tags set role=web -nodes n2 -sign ada")).text, "no longer");
});

Deno.test("a deploy does not wait for a member outside its target that refuses its key", async () => {
  using world = await DaemonWorld.of(3, { settings: SETTINGS });
  const [n0, n1, n2] = world.daemons;
  await trust(world, "ada+bea", [n0, n1]);
  await trust(world, "ada", [n2]);
  // This makes n2 an observer of each deployment.
  await must(n0, "schedule add site -file site.json -nodes n2 -every 1h -sign ada", {
    file: { answers: { type: "command", command: "true" } },
  });
  const startMs = world.nowMs;
  const deploy = "deploy app.json -nodes n0,n1 -yes -stage-delay 0s -sign bea -force";
  const { text } = await must(n0, deploy, { file: repaired("motd") });
  assert(world.nowMs - startMs < 10_000, text);
});

Deno.test("the commands that the web UI shows make its changes", async () => {
  using world = await DaemonWorld.of(2, { settings: SETTINGS });
  const [n0] = world.daemons;
  await trust(world, "ada");
  await must(n0, "deploy app.json -nodes * -every 10s -yes -sign ada", { file: check("disk") });
  const headers = { authorization: `Bearer ${n0.token.toHex()}` };
  const session = await (await n0.http("/api/v1/session", { headers })).json();
  assertEquals(session.needs_signature, ["silence", "schedules"]);
  n0.break("disk");
  await world.pass(60_000);
  const type = (path, body) =>
    must(n0, formatCommand(path, body).replace("KEYFILE", "ada").split(" ").slice(1));
  const scope = { schedule: "app", check: "disk", nodes: ["n0"] };
  await type("silences", { kind: "ack", ...scope });
  await type("silences", { kind: "accept", ...scope, for: "90d", comment: "known" });
  await type("silences", { kind: "silence", ...scope, for: "2h", hold: "alerts" });
  await type("silences", { kind: "maintenance", nodes: ["n1"], for: "1h" });
  assertEquals(n0.daemon.silences.list().length, 4);
  await type("maintenance/end", { nodes: ["n1"] });
  for (const { id } of n0.daemon.silences.list()) await type(`silences/${id}`);
  assertEquals(n0.daemon.silences.list(), []);
  for (const step of ["pause", "resume", "run"]) await type(`schedules/app/${step}`);
  assertStringIncludes(formatCommand("silences", { comment: "$(id)'" }), `'$(id)'\\'''`);
});
