/** `keys trust` among whole daemons: each of its rules, and what `status` and the alerts say about keys. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { warnOfGaps } from "../../../../lib/cli/commands/members/join_gaps.ts";
import { KEY_LISTS } from "../../../../lib/operations/security/key_list.ts";
import { check, repaired } from "../../simulator/daemons.ts";
import {
  addMember,
  editKeys,
  forgeList,
  formatKeys,
  keyOf,
  KEYS_FILE,
  listNotices,
  listTrusted,
  must,
  offer,
  onLaptop,
  run,
  startCluster,
} from "./operators.ts";

const RSA_LINE = "cy ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQ\n";

function deploy(at, name, signer, file = check(name)) {
  return must(at, `deploy ${name}.json -nodes * -every 10s -yes -sign ${signer}`, { file });
}

function listStored(daemon) {
  return daemon.daemon.replication.find(KEY_LISTS).entries();
}

async function stop(world, daemon) {
  daemon.kill();
  await world.pass(30_000);
}

async function start(world, daemon) {
  await daemon.start();
  await world.pass(15_000);
}

Deno.test("a colleague leaves while a member is down: nothing stops, and her key runs nothing", async () => {
  using world = await startCluster(["ada+bo", "ada+bo", "ada+bo"]);
  const [n0, n1, n2] = world.daemons;
  await deploy(n0, "app", "bo", repaired("motd"));
  await must(n0, "token create ci -role view -sign bo");
  await n2.shutDown();

  const dry = await must(n0, "keys trust ada+cy -sign ada -dry-run");
  assertMatch(dry.stdout, /n0, n1:\n {2}\+ cy SHA256:\S+\n {2}- bo SHA256:\S+\nn2: no answer/);
  assertMatch(dry.stdout, /signed again first:\n[^]*schedule app/);
  await must(n0, "keys trust ada+cy -sign ada", { status: 2 });
  await must(n0, "keys trust ada+cy -sign ada", { status: 1, answer: () => false });
  const unseen = await must(n0, "keys trust ada+cy -sign ada -yes", { status: 1 });
  assertMatch(unseen.stdout, /not signed: .*schedule app.*\nnothing was changed/);
  assertEquals([listStored(n0), listTrusted([n0])], [[], ["ada+bo"]]);

  const done = await must(n0, "keys trust ada+cy -sign ada", { status: 3, answer: () => true });
  assertMatch(done.stderr, /schedule app:\n[^]* check motd\n[^]* action: repair motd\n/);
  assertMatch(done.stdout, /the list is in force: on 2 of 3 members/);
  await run(n1, "schedule add base -file base.json -every 10s -sign cy", { file: check("base") });
  await start(world, n2);
  const late = await addMember(world, "ada");
  await world.pass(120_000);
  assertEquals(listTrusted(world.daemons), Array(4).fill("ada+cy"));
  assertEquals(await listNotices(n0), []);
  await must(n0, "status");
  assertEquals(world.web.take(), []);
  for (const daemon of world.daemons) {
    assert(daemon.runs.some(({ schedule }) => schedule === "app"));
    assert(daemon.runs.every(({ results }) => results[0].outcome.status === "pass"), daemon.name);
    assertMatch((await must(daemon, "run -sign bo true", { status: 4 })).stderr, /is not a key/);
  }
  const [audit] = late.audit.filter(({ event }) => event === "trusted_keys_changed");
  assertMatch(`${audit.signer} ${audit.added}`, /^ada cy SHA256:/);
  await must(n0, "keys trust ada+cy -sign ada");
  assertEquals(listStored(n0).length, 1);
});

Deno.test("the first list gives a member that lacks a key none without -grant, also if it is down", async () => {
  using world = await startCluster(["ada+bo+cy", "ada+bo+cy", "ada+bo+cy", "ada+cy", "ada+cy"]);
  const [n0, , web, db, downDb] = world.daemons;
  assertEquals(await listNotices(n0), ["keys_differ n3,n4"]);
  web.kill();
  await stop(world, downDb);
  const refused = await must(n0, "keys trust ada+bo+cy+di -sign ada -yes", { status: 2 });
  assertMatch(
    refused.text,
    /n3: no change\n {2}does not gain bo, di\n[^]*bo is kept off n3.*give -grant di/,
  );
  assertEquals(listStored(n0), []);
  // A removal needs no flag.
  const first = await must(n0, "keys trust ada+bo+di -sign ada -yes", { status: 3 });
  assertMatch(first.stdout, /n3:\n {2}- cy .*\n {2}does not gain bo, di\n/);
  await must(n0, "keys trust ada+bo+di+ed -sign di -yes", { status: 2 });
  await must(n0, "keys trust ada+bo+ed -sign ada -yes", { status: 3 });
  await start(world, web);
  await start(world, downDb);
  assertEquals(listTrusted([web, db, downDb]), ["ada+bo+ed", "ada", "ada"]);
  await must(n0, "keys trust ada+bo+ed -sign ada -yes -grant bo,ed");
  assertEquals(listTrusted(world.daemons), Array(5).fill("ada+bo+ed"));

  // From now on, root's edit is named, and lasts until the next list.
  await editKeys(world, db, formatKeys("ada"));
  assertEquals(await listNotices(n0), ["keys_differ n3"]);
  await must(n0, "keys trust ada+bo+ed -sign ada -yes");
  assertEquals(listTrusted([db]), ["ada+bo+ed"]);
});

Deno.test("the advice for a key that a member lacks keeps it off that member", async () => {
  using world = await startCluster(["ada+ci", "ada"], { roles: ["web", "db"] });
  const [web] = world.daemons;
  const trust = (keys, status) => must(web, `keys trust ${keys} -sign ada -yes`, { status });
  const refused = await trust("ada+bo+ci", 2);
  assertMatch(refused.text, /ci is kept off n1.*target="CONDITIONS"/);
  assertNotMatch(refused.text, /-grant ci/);
  const { text } = await trust("ada+bo+ci@web", 2);
  await trust(`ada+bo+ci@web -grant ${text.match(/(?<=-grant )\w+/g)}`, 0);
  const send = async (line) =>
    (await run(web, `check b.json ${line}`, { file: check("b") })).status;
  assertEquals(await send("-nodes n1 -sign bo"), 0);
  assertEquals(await send("-target role=web -sign ci"), 0);
  assert(await send("-nodes n1 -sign ci") !== 0);
});

Deno.test("keys trust refuses a list that locks out its signer, and turns no signatures on", async () => {
  using world = await startCluster(["ada", "ada", undefined]);
  const [n0, , open] = world.daemons;
  for (
    const [words, expected, text] of [
      ["bo -sign ada", /lacks the key of -sign/],
      ["ada+bo -sign ada -grant cy", /-grant names cy, and ada\+bo has 0 keys/],
      ["ada+bo -sign bo", /is not trusted on n0/],
      ["team -sign ada", /team line 2 has a key of type ssh-rsa/, formatKeys("ada") + RSA_LINE],
    ]
  ) {
    assertMatch((await must(n0, `keys trust ${words} -yes`, { status: 2, text })).stderr, expected);
  }
  assertEquals(listStored(n0), []);
  const { stdout } = await must(open, "keys trust ada+bo -sign ada -yes", { status: 1 });
  assertMatch(stdout, /on 2 of 3 members\n.*n2.*requires no signatures/);
  await world.pass(60_000);
  assertEquals(listTrusted(world.daemons.slice(0, 2)), ["ada+bo", "ada+bo"]);
  assertEquals(await listNotices(n0), ["signatures_optional n2"]);
});

Deno.test("a member takes no list that is forged, foreign, from the future or old", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0, n1] = world.daemons;
  const old = forgeList(world, { by: "ada", keys: "ada+eve" });
  await world.pass(1_000);
  await must(n0, "keys trust ada -sign ada -yes");
  await start(world, n1);
  const signers = (name) => [{ name, publicKey: keyOf("ada").publicKey }];
  const forge = (fields) => forgeList(world, { by: "ada", keys: "ada+eve", ...fields });
  for (
    const entry of [
      old,
      forge({ by: "bo", keys: "ada+bo" }),
      forge({ signer: "eve" }),
      forge({ keys: "eve" }),
      forge({ cluster: "f".repeat(16) }),
      forge({ atMs: Number.MAX_SAFE_INTEGER }),
      forge({ signers: signers(`${formatKeys("eve")}ada`) }),
    ]
  ) {
    await offer(world, n1, entry);
    await world.pass(1_000);
    assertEquals(listTrusted([n1]), ["ada"]);
  }
  await must(n0, "keys trust ada+cy -sign ada -yes");
  assertEquals(listTrusted(world.daemons), ["ada+cy", "ada+cy"]);
});

Deno.test("a removed key gets no member back by a later list, or by an earlier one", async () => {
  using world = await startCluster(["ada+bo", "ada+bo", "ada+bo"]);
  const [n0, n1, n2] = world.daemons;
  await must(n0, "keys trust ada+bo+cy -sign ada -yes");
  const [earlier] = listStored(n0);
  const backdated = forgeList(world, { by: "bo", keys: "bo" });
  await stop(world, n2);
  await must(n0, "keys trust ada+cy -sign ada -yes", { status: 3 });
  await world.pass(1_000);
  const later = forgeList(world, { by: "bo", keys: "bo" });
  await world.pass(1_000);
  world.partition([n2]);
  await n2.start();
  await offer(world, n2, later);
  world.heal();
  const late = await addMember(world, "ada+cy");
  for (const entry of [earlier, backdated]) {
    void late.daemon.replication.find(KEY_LISTS).merge(entry);
  }
  await world.pass(60_000);
  assertEquals(listTrusted([n0, n1, n2, late]), Array(4).fill("ada+cy"));
  assertEquals(late.audit.filter(({ event }) => event === "trusted_keys_changed"), []);
});

Deno.test("root's edit stays until the next list, and is the way back from a lost key", async () => {
  using world = await startCluster(["ada", "ada"]);
  const [n0, n1] = world.daemons;
  await must(n0, "keys trust ada+bo -sign ada -yes");
  await deploy(n0, "app", "ada");
  await editKeys(world, n1, formatKeys("ada+bo+new"));
  await start(world, n1);
  await world.pass(60_000);
  assertEquals(listTrusted(world.daemons), ["ada+bo", "ada+bo+new"]);
  assertEquals(await listNotices(n0), ["keys_differ n0,n1"]);
  await editKeys(world, n0, formatKeys("ada+bo+new"));
  await must(n0, "keys trust bo+new -sign new -yes -trusted-keys ada");
  await world.pass(30_000);
  assertEquals(listTrusted(world.daemons), ["bo+new", "bo+new"]);
  await must(n0, "status");

  // Root has removed the signer, and has not reloaded yet.
  n1.files.set(KEYS_FILE, formatKeys("new"));
  await must(n0, "keys trust bo+new+cy -sign bo -yes", { status: 1 });
  assertEquals(listTrusted(world.daemons), ["bo+cy+new", "new"]);
});

Deno.test("a member that cannot take the list is named, with the remedy", async () => {
  using world = await startCluster(["ada+bo", "ada+bo", "ada+bo"]);
  const [n0, n1] = world.daemons;
  n1.disk.isFull = true;
  const { stdout } = await must(n0, "keys trust ada -sign ada -yes", { status: 1 });
  assertMatch(stdout, /on 2 of 3 members\n.*n1.*no space left.*let the daemon replace that file/);
  assertEquals(await listNotices(n0), ["keys_differ n1", "list_not_taken n1"]);
  n1.disk.isFull = false;
  await world.pass(35_000);
  assertEquals(await listNotices(n0), []);

  await must(n0, "secret set db -nodes * -sign ada");
  const join = async (names) => {
    const daemon = await addMember(world, names);
    await world.pass(1_000);
    let text = "";
    const context = {
      settings: { timeoutMs: 10_000 },
      client: {
        async *request(request) {
          yield* await daemon.ask(request);
        },
      },
      clock: world.operator.host.clock,
      timers: world.operator,
      interrupted: new AbortController().signal,
      printError: (line) => {
        text += line;
      },
    };
    await world.until(warnOfGaps(context, daemon.name), 60_000);
    return text;
  };
  assertMatch(
    await join("ada"),
    /^gcheck: warning: secret db on n3: lacks .*gcheck secret send .*\n$/,
  );
  assertMatch(await join("bo"), /list of trusted keys is not in force, because its signer.*copy/);
  assert((await listNotices(n0)).includes("list_not_taken n4"));
});

Deno.test("-stolen removes the key first, and signs nothing of it unseen", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0, n1] = world.daemons;
  await deploy(n0, "app", "bo");
  await deploy(n0, "planted", "bo", repaired("evil"));
  const seen = [];
  const answer = (question) => {
    if (question.startsWith("Sign")) seen.push(...listTrusted(world.daemons));
    return !question.includes("planted");
  };
  const line = "keys trust ada -sign ada -stolen -trusted-keys ada+bo";
  const { stdout } = await must(n0, line, { status: 1, answer });
  assertMatch(stdout, /signed schedule app\n[^]*not signed: schedule planted/);
  assertEquals(new Set(seen), new Set(["ada"]));
  n1.break("evil");
  await world.pass(60_000);
  assertEquals(world.repairs, []);
  const last = (name) => n1.runs.findLast(({ schedule }) => schedule === name).results[0].outcome;
  assertEquals([last("app").status, last("planted").status], ["pass", "error"]);
});

Deno.test("an old version is signed only by an answer of its own", async () => {
  using world = await startCluster([undefined, undefined]);
  const [n0] = world.daemons;
  for (const name of ["evil", "second", "third"]) {
    await must(n0, "deploy app.json -nodes * -every 10s -yes", { file: repaired(name) });
  }
  const questions = [];
  const sign = (refused) => {
    let shown = "";
    const answer = (question) => {
      const text = shown;
      shown = "";
      questions.push(question);
      return !(question.includes("old version") && text.includes(`repair ${refused}`));
    };
    const { context } = onLaptop({ answer });
    return n0.gcheck("keys sign -sign ada", {
      context: {
        ...context,
        printError: (text) => {
          shown += text;
        },
      },
    });
  };
  assertMatch((await sign("second")).stdout, /not signed: schedule app/);
  assertEquals(questions.filter((it) => it.includes("old version of schedule app")).length, 2);
  assertMatch((await sign("none")).stdout, /signed schedule app\n[^]* 0 not signed/);
});

Deno.test("a key of another type is skipped, and the status says so", async () => {
  using world = await startCluster(["ada", "ada"]);
  const [n0, n1] = world.daemons;
  await editKeys(world, n1, formatKeys("ada") + RSA_LINE);
  assertEquals(await listNotices(n0), ["key_skipped n1"]);
  await start(world, n1);
  assertMatch((await run(n0, "status")).stdout, /line 2 has a key of type ssh-rsa.*n1/);
  await must(n0, "keys trust ada -sign ada -yes");
  await world.pass(3_000);
  assertEquals(await listNotices(n0), []);
});

Deno.test("a member that refuses a schedule alerts, unless it did so before its upgrade", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0] = world.daemons;
  await deploy(n0, "base", "ada");
  await deploy(n0, "app", "bo");
  const upgraded = await addMember(world, "ada");
  await world.pass(5_000);
  upgraded.kill();
  upgraded.disk.query("DELETE FROM record WHERE collection = 'trust.refusals_since'");
  await start(world, upgraded);
  // All members refuse this version, and go on running the real one.
  const thief = await addMember(world, undefined);
  await world.pass(5_000);
  await run(thief, "schedule add base -file base.json -every 10s", { file: repaired("evil") });
  await world.pass(20_000);
  await thief.shutDown();
  await must(n0, "forget n3 -sign ada");
  await world.pass(180_000);
  assertEquals(world.web.take(), []);
  const { stdout } = await run(n0, "status");
  assertMatch(stdout, /schedule base is not accepted, because it is not signed \(origin n3\)/);
  assertNotMatch(stdout, /gcheck (deploy|schedule)/);

  const late = await addMember(world, "ada");
  await world.pass(180_000);
  const [alert, ...others] = world.web.take();
  assertMatch(alert, /CRITICAL.*app.*n4/s);
  assertEquals([others, alert.includes("n2")], [[], false]);
  await editKeys(world, late, formatKeys("ada+bo"));
  await world.pass(120_000);
  assertMatch(world.web.take().join(), /RESOLVED/);
});
