/** `gcheck secret` among whole daemons: who gets, hands on, keeps and deletes a value. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
import type { DaemonOptions } from "../../../../lib/daemon/settings.ts";
import { commitTo, encodeComparison, SECRETS } from "../../../../lib/operations/secrets/entry.ts";
import { COMPARE_VALUE, GIVE, PULL } from "../../../../lib/operations/secrets/methods.ts";
import { formatAllowedSigner } from "../../../../lib/operations/security/allowed_signers.ts";
import {
  generateSigningKey,
  parseSigningKey,
} from "../../../../lib/operations/security/signing.ts";
import { DaemonWorld, WorldDaemon } from "../../simulator/daemons.ts";
import { encodeMessage } from "../../../../lib/base/msgpack_codec.ts";
import { FORGET_RECORD, FORGOTTEN } from "../../../../lib/gossip/identity/forgotten.ts";

const KEYED = { encryptionKey: new Uint8Array(32).fill(1).toBase64() };
const [FIRST, SECOND] = ["first-marked-value", "second-marked-value"];
const SET = "secret set db -target role=web";
const SIGNING_KEY = generateSigningKey();
const TRUSTED = formatAllowedSigner({
  name: "ada",
  publicKey: parseSigningKey(SIGNING_KEY, { source: "key" }).publicKey,
});

async function join(world: DaemonWorld, role: string, settings: Partial<DaemonOptions> = {}) {
  const daemon = new WorldDaemon(world, `n${world.daemons.length}`);
  daemon.settings = { tags: new Map([["role", role]]), ...settings };
  daemon.files.set("trusted", TRUSTED).set("allowed", "gcheck secret set other\n");
  world.daemons.push(daemon);
  await daemon.start();
  await world.pass(3_000);
  return daemon;
}

/** `n0` has the role db, and the two others the role web. */
async function cluster(settings: Partial<DaemonOptions> = KEYED) {
  const world = new DaemonWorld({ settings });
  for (const role of ["db", "web", "web"]) await join(world, role);
  return world;
}

function run(at: WorldDaemon, line: string, value = "", options: object = {}) {
  const context = {
    readInput: () => Promise.resolve({ bytes: new TextEncoder().encode(`${value}\n`) }),
    readSecret: () => Promise.resolve(SIGNING_KEY),
    variable: () => value || undefined,
  };
  return at.gcheck(line, { context, ...options });
}

/** The members whose current value is this one. No other part of any member may have it. */
function holders({ daemons }: DaemonWorld, value: string): string {
  assertEquals(daemons.filter((each) => each.dumpState().includes(value)), []);
  return daemons.filter(({ secretFiles }) =>
    [...secretFiles].some(([name, text]) => !name.startsWith(".") && text.includes(value))
  )
    .map(({ name }) => name).join();
}

/** The reason why a check does not find the secret to be `value` on a member; empty if it does. */
async function mismatch(on: WorldDaemon, value: string): Promise<string> {
  on.machine.files.set("/db", value);
  const file = {
    db: { type: "file_contains", path: "/db", check: '{{secrets.db | default "x"}}' },
  };
  const { stdout, stderr } = await on.gcheck(`check -file c.json -nodes ${on.name} -o jsonl`, {
    file,
  });
  assertEquals(stderr, "");
  return JSON.parse(stdout.split("\n")[0]).reason ?? "";
}

Deno.test("a secret reaches its target, and members that are new, late or tagged later", async () => {
  using world = await cluster();
  const [n0, n1, n2] = world.daemons;
  assertEquals(await run(n0, SET, FIRST), {
    status: 0,
    stdout: "secret db added, version 1: on 2 of 2 members\n",
    stderr: "",
  });
  assertEquals(await mismatch(n1, FIRST), "");
  assertStringIncludes((await run(n0, SET, FIRST)).stdout, "db unchanged, version 1");
  await join(world, "web");
  assertEquals(holders(world, FIRST), "n1,n2,n3");
  const pulled = n0.daemon.calls.call("n1", PULL, n0.daemon.replication.find(SECRETS)!.get("db")!);
  assertEquals(await world.until(pulled, 5_000), { ok: true, response: undefined });

  n2.kill();
  const second = await run(n0, SET, SECOND);
  assertEquals(second.status, 3);
  assertStringIncludes(second.stdout, "version 2: on 2 of 3 members\n  n2: unreached");
  await n2.start();
  await n0.gcheck("tags set role=web");
  await world.pass(5_000);
  assertEquals([holders(world, FIRST), holders(world, SECOND)], ["", "n0,n1,n2,n3"]);
  assertMatch((await n0.gcheck("secret list")).stdout, /db +2 +role=web +4 of 4/);
  const events = new Set(n1.audit.map(({ event }) => event));
  assert(events.has("secret_changed") && events.has("secret_received"));
  assert(n0.audit.some(({ event, to }) => event === "secret_given" && to === "n1"));

  // The member that is down misses both the removal and the next target.
  await n2.shutDown();
  assertStringIncludes((await n0.gcheck("secret remove db")).stdout, "on 3 of 3 members\n  n2: st");
  assertEquals(holders(world, SECOND), "n2");
  await run(n0, "secret set db -nodes n1", FIRST);
  await n2.start();
  await world.pass(5_000);
  assertEquals(holders(world, SECOND), "");
});

Deno.test("a member keeps a secret for a day outside the target, and its own file wins", async () => {
  using world = await cluster();
  const [n0, n1, n2] = world.daemons;
  n1.ownSecrets.set("db", "its-own-value");
  assertStringIncludes((await run(n0, SET, FIRST)).stdout, "n1: uses its own file db");
  assertEquals(await mismatch(n1, "its-own-value"), "");
  const narrower = await run(n0, "secret set db -nodes n1", SECOND);
  assertStringIncludes(narrower.stdout, "n2: no longer in the target; will lose the secret after");
  await n2.start();
  n2.setClock(23 * 3_600_000);
  await world.pass(61_000);
  assertEquals([holders(world, FIRST), holders(world, SECOND)], ["n2", "n1"]);
  assertStringIncludes((await n0.gcheck("secret list")).stdout, "db on n2: outside the target");
  n2.setClock(24 * 3_600_000);
  await world.pass(61_000);
  assertEquals(holders(world, FIRST), "");
});

Deno.test("a full disk is named, an altered file is replaced, and leave deletes", async () => {
  using world = await cluster();
  const [n0, n1, n2] = world.daemons;
  await run(n0, SET, FIRST);
  n2.disk.isFull = true;
  const { status, stdout } = await run(n0, SET, SECOND);
  assertEquals(status, 1);
  assertStringIncludes(stdout, "n2: lacks version 2: no space left on device; still has version 1");
  assertEquals(holders(world, FIRST), "n2");
  n2.disk.isFull = false;
  await world.passUntil(() => holders(world, SECOND) === "n1,n2", 20_000, 1_000);

  n2.secretFiles.set("db", n2.secretFiles.get("db")!.replace(SECOND, "altered"));
  await n2.start();
  await world.pass(5_000);
  assertEquals(holders(world, SECOND), "n1,n2");
  const leaving = encodeMessage(FORGET_RECORD, { atMs: 1, user: "", leaving: true });
  await world.until(n1.daemon.replication.find(FORGOTTEN)!.write("n1", leaving), 5_000);
  await world.pass(3_000);
  assertEquals(holders(world, SECOND), "n2");
});

Deno.test("with trusted keys nobody hands a secret on unasked, and the status says what to run", async () => {
  using world = await cluster({ ...KEYED, trustedKeysFile: "trusted" });
  const [n0] = world.daemons;
  assertMatch((await run(n0, SET, FIRST)).stderr, /not signed.*give -sign/);
  assertEquals((await run(n0, `${SET} -sign key`, FIRST)).status, 0);
  const n3 = await join(world, "web");
  assertEquals(holders(world, FIRST), "n1,n2");
  assertStringIncludes(
    (await n0.gcheck("status")).stdout,
    'secret db on n3: lacks version 1; to send it, run "gcheck secret send -sign KEYFILE"',
  );
  // Without a signature, a member can neither give another value nor test a guess.
  const [version, salt] = [n0.daemon.replication.find(SECRETS)!.get("db")!, new Uint8Array(32)];
  const { calls } = n0.daemon;
  await world.until(calls.call("n3", GIVE, { version, salted: { salt, value: SECOND } }), 5_000);
  assertEquals(n3.secretFiles.size, 0);
  const content = encodeComparison({
    name: "db",
    salt,
    commitment: commitTo({ salt, value: FIRST }),
  });
  const guess = calls.call("n1", COMPARE_VALUE, { content, signature: new Uint8Array() });
  assertEquals(await world.until(guess, 5_000), { ok: true, response: undefined });

  assertStringIncludes((await run(n0, `${SET} -sign key`, FIRST)).stdout, "sent again, version 2");
  assertEquals(holders(world, FIRST), "n1,n2,n3");
  assert(!(await n0.gcheck("status")).stdout.includes("secret"));
  const methods = n0.watchCalls();
  await n0.gcheck("status");
  assertEquals(methods.filter((method) => method.startsWith("secret.")), []);
});

Deno.test("a policy can refuse a secret, and a member with one hands none on", async () => {
  using world = await cluster({ ...KEYED, checkTypes: ["file_contains"] });
  const [n0] = world.daemons;
  const n3 = await join(world, "web", { allowActionsFile: "allowed" });
  const { status, stdout } = await run(n0, SET, FIRST);
  assertEquals(status, 1);
  assertMatch(stdout, /n3: refused: .*the line that allows it: gcheck secret set db\n/);
  n3.files.set("allowed", "gcheck secret set db\n");
  await n3.reload();
  // The default must not take its place.
  assertStringIncludes(await mismatch(n3, "x"), "this member has not received it yet");
  assertEquals(holders(world, FIRST), "n1,n2");
});

Deno.test("secret set sends nothing without a key, a value, members or the role admin", async () => {
  using world = await cluster({});
  const [n0, n1] = world.daemons;
  const token = parseNamedToken((await n0.gcheck("token create ci -role operator")).stdout.trim());
  for (
    const [line, value, message, options] of [
      [SET, FIRST, "secrets need a cluster key"],
      [SET, "", "stdin is empty"],
      [SET, "a\0b", "stdin is not text"],
      ["secret set db", FIRST, "needs the members that get it"],
      [`secret set db ${FIRST} -nodes n1`, FIRST, "must not be an argument"],
      [`secret set db=${FIRST} -nodes n1`, FIRST, "bad name of a secret"],
      ["secret set db -target role=web,role=db", FIRST, "nothing was sent"],
      [`${SET} -server 10.0.0.1`, FIRST, "is not encrypted"],
      ["secret remove db", "", 'there is no secret "db"'],
      [SET, FIRST, "needs the role admin", { token }],
    ] as const
  ) {
    const { stderr } = await run(n0, line, value, options);
    assertStringIncludes(stderr, message);
    assert(!stderr.includes(FIRST), stderr);
  }
  await n1.shutDown();
  assertEquals((await run(n0, "secret set db -nodes n1", FIRST)).status, 2);
  assertEquals(n0.daemon.replication.find(SECRETS)!.size, 0);
});

Deno.test("apply sends only the secrets that differ, and prunes only its own", async () => {
  using world = await cluster();
  const [n0] = world.daemons;
  const input = { secrets: { db: { target: "role=web", env: "DB" } } };
  const apply = async (flags: string, value: string, file: object = input) => {
    const { status, stdout, stderr } = await run(n0, `apply f.json ${flags}`, value, {
      input: file,
    });
    return `${status} ${stderr}${stdout}`;
  };
  await n0.addSchedule();
  await run(n0, "secret set manual -nodes n0", "by-hand");
  assertMatch(await apply("", ""), /^2 .*secret db: the environment variable DB is not set/);
  assertMatch(await apply("-prune", FIRST), /^0 secret db added, version 1: on 2 of 2 members\n$/);
  assertMatch(await apply("", FIRST), /^0 secret db unchanged, version 1/);
  assertMatch(await apply("-dry-run -strict", SECOND), /^1 secret db would be changed, for n1, n2/);
  assertMatch(
    await apply("-dry-run -strict", ""),
    /^0 .*\n.*has the same target; its value was not compared/,
  );
  const mistyped = { secrets: { db: { target: "role=wbe", env: "DB" } } };
  assertMatch(await apply("", FIRST, mistyped), /^2 .*so all would lose the secret/);
  assertEquals([holders(world, FIRST), holders(world, SECOND)], ["n1,n2", ""]);
  assertMatch(
    await apply("-prune", "", { schedules: {} }),
    /^0 [^\n]*-prune keeps schedule base[^\n]*\n$/,
  );
  assertMatch(await apply("-prune", "", { secrets: {} }), /^0 secret db removed: on 3 of 3/);
  assertEquals([holders(world, FIRST), holders(world, "by-hand")], ["", "n0"]);
});

/** A fleet file whose schedule `k` keeps the secret `k` in a file on the members with the role web. */
function keeping(key = "k", check: object = { repair: true, mode: "0600" }) {
  return {
    input: {
      schedules: { k: { file: "c.json", every: "1h", target: "role=web", "max-repairs": 1 } },
      secrets: { [key]: { target: "role=web", env: "K" } },
    },
    file: { env: { type: "file_equals", path: "/srv/env", content: "{{secrets.k}}", ...check } },
  };
}

Deno.test("each rotation is repaired at once, and -wait counts only the runs after it", async () => {
  using world = await cluster();
  const [n0, ...web] = world.daemons;
  for (const value of [FIRST, SECOND, "third-value"]) {
    const { status, stdout, stderr } = await run(n0, "apply f.json -wait", value, keeping());
    assertEquals(status, 0, stdout + stderr);
    const kept = web.map(({ machine }) => machine.folders.entries.get("/srv/env")?.bytes);
    assertEquals(kept.map((bytes) => new TextDecoder().decode(bytes)), [value, value]);
  }
  const looking = keeping("k", {});
  assertEquals((await run(n0, "apply f.json -wait", "third-value", looking)).status, 0);
  assertEquals((await run(n0, "apply f.json -wait", FIRST, looking)).status, 1);
  // The outcomes stay the same, so no summary shows this run.
  assertEquals((await run(n0, "apply f.json -wait", SECOND, looking)).status, 1);

  const typo = await run(n0, "apply f.json -prune", FIRST, keeping("kk"));
  assertEquals([typo.status, typo.stdout], [2, ""]);
  assertStringIncludes(typo.stderr, "would remove the secret k, but schedule k uses it");
  const refused = await run(n0, "secret remove k");
  assertMatch(refused.stderr, /schedule k uses it.*-force; nothing was sent/);
  assertEquals([refused.status, (await run(n0, "secret remove k -force")).status], [2, 0]);
  await world.pass(5_000);
  const { stdout } = await n0.gcheck("status k -o json");
  assertStringIncludes(stdout, "gcheck secret set k");
  assert(!stdout.includes("write a default"));
});

Deno.test("a member that refuses a removal stays in the list and in the status", async () => {
  using world = await cluster();
  const [n0] = world.daemons;
  const n3 = await join(world, "web", { trustedKeysFile: "trusted" });
  const unsigned = await run(n0, "secret set t -nodes n3", FIRST);
  assertEquals([unsigned.status, n3.secretFiles.size], [1, 0]);
  assertEquals((await run(n0, "secret set t -nodes n3 -sign key", FIRST)).status, 0);
  assertEquals((await run(n0, "secret remove t")).status, 1);
  assertMatch((await n0.gcheck("secret list")).stdout, /t +3 +\(removed\) +1 of 0 +n3\n/);
  assertStringIncludes((await n0.gcheck("status")).stdout, "secret t on n3: refused the removal");
  assertEquals((await run(n0, "secret remove t -sign key")).status, 0);
  assertMatch((await n0.gcheck("secret list")).stdout, /^no secrets/);
  assert(!(await n0.gcheck("status")).stdout.includes("secret"));
});
