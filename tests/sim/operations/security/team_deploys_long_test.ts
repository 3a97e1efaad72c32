/** Deploys and secrets of a team whose keys change, or whose members trust different keys. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
import { repaired } from "../../simulator/daemons.ts";
import {
  addMember,
  formatKeys,
  listNotices,
  listTrusted,
  must,
  run,
  startCluster,
} from "./operators.ts";

const file = repaired("motd");

Deno.test("after a theft, a deploy of the unchanged role restarts it and repairs its drift", async () => {
  using world = await startCluster(["ada+bo", "ada+bo", "ada+bo"]);
  const [n0] = world.daemons;
  await must(n0, "deploy app.json -nodes * -every 10s -yes -sign bo", { file });
  await must(n0, "keys trust ada -stolen -yes -sign ada", { status: 1 });
  for (const daemon of world.daemons) daemon.break("motd");
  await world.pass(30_000);
  assertEquals(world.repairs, []);

  const { text } = await must(n0, "deploy app.json -yes -sign ada", { file });
  assertStringIncludes(text, "schedule app is unchanged, and will be signed");
  assertEquals(world.repairs.map(({ node }) => node).sort(), ["n0", "n1", "n2"]);
  await world.pass(15_000);
  await must(n0, "status");
  assertEquals(await listNotices(n0), []);
});

Deno.test("the list of deployments and their messages name the key, also with a shared login", async () => {
  using world = await startCluster(["ada+ci", "ada+ci"], { receiver: { deploys: "summary" } });
  const [n0, n1] = world.daemons;
  await must(n0, "deploy app.json -nodes * -every 10s -yes -sign ada", { file });
  for (const daemon of world.daemons) {
    daemon.break("issue");
    daemon.machine.repairHelps = false;
  }
  await must(n0, "deploy app.json -yes -sign ci", { file: repaired("issue"), status: 1 });
  const { stdout } = await must(n1, "deployments -output json");
  const { deployments } = JSON.parse(stdout);
  assertEquals(deployments.map(({ signer }) => signer), ["ci", "ada"]);
  assertMatch((await must(n1, "deployments")).text, /\(key ci\).*\n.*\(key ada\)/);
  assertMatch((await must(n1, `deployments ${deployments[0].id}`)).text, /by: \S+ \(key ci\)/);
  await world.pass(60_000);
  assertMatch(world.web.take().join(), /app.json by \S+ \(key ci\) failed/);
});

Deno.test("an operator takes over a role of CI that the database refuses, and replaces CI's key", async () => {
  using world = await startCluster(["ada+ci", "ada+ci", "ada"]);
  const [n0] = world.daemons;
  const deployAsCi = "deploy app.json -nodes n0,n1 -every 10s -yes -force -sign ci";
  await must(n0, deployAsCi, { file });
  const deploy = "deploy app.json -yes -sign ada -trusted-keys ada+ci";
  assertStringIncludes((await must(n0, deploy, { file })).text, "is unchanged, and will be signed");
  await world.pass(3_000);
  assertEquals(await listNotices(n0), ["keys_differ n2"]);
  for (const line of [deployAsCi, deploy]) {
    assertStringIncludes((await must(n0, line, { file })).text, "no changes");
  }

  await must(n0, "keys trust ada+new -yes -sign ada -trusted-keys ada+ci");
  assertEquals(listTrusted(world.daemons), ["ada+new", "ada+new", "ada"]);
  await world.pass(15_000);
  await must(n0, "status");
});

Deno.test("a role that was signed again for a colleague's removal stays unchanged", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0] = world.daemons;
  await must(n0, "deploy app.json -nodes * -yes -sign bo", { file });
  await must(n0, "keys trust ada -yes -sign ada -trusted-keys ada+bo");
  const { text } = await must(n0, "deploy app.json -yes -sign ada -trusted-keys ada", { file });
  assertStringIncludes(text, "no changes");
});

Deno.test("a token that may only view compares a colleague's role, also with -sign", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0] = world.daemons;
  const { stdout } = await must(n0, "token create viewer -role view -sign bo");
  const options = { file, input: { schedules: { app: { file: "app.json", every: "5m" } } } };
  await must(n0, "apply fleet.json -sign bo", options);
  const token = parseNamedToken(stdout.trim());
  await must(n0, "apply fleet.json -dry-run -sign ada", { ...options, token });
});

Deno.test("keys trust refuses a file whose lines do not say which keys are trusted", async () => {
  using world = await startCluster(["ada+bo"]);
  const [ada, bo] = ["ada", "bo"].map((name) => formatKeys(name).trim());
  const mistakes = {
    [`${ada} ada@laptop${bo}\n`]: "ops line 1 has 2 keys",
    [`${ada}\n${bo}\n${bo.replace("bo", "backup")}\n`]:
      "ops has one key under the names bo and backup",
  };
  const trust = "keys trust ops -yes -sign ada";
  for (const [text, problem] of Object.entries(mistakes)) {
    assertStringIncludes((await must(world.daemons[0], trust, { text, status: 2 })).text, problem);
  }
  await must(world.daemons[0], trust, { text: `${ada}\n# ${bo} ${bo}\n${bo}\n${bo}\n` });
  assertEquals(listTrusted(world.daemons), ["ada+bo"]);
});

Deno.test("secret set says how a member that is down gets the value in a signed cluster", async () => {
  using world = await startCluster(["ada", "ada", "ada"]);
  const [n0, , n2] = world.daemons;
  await world.until(n2.stop({ graceMs: 0 }), 30_000);
  await world.pass(5_000);
  const set = "secret set db -nodes n0,n1,n2 -sign ada";
  assertStringIncludes((await run(n0, set)).text, 'when it returns, run "gcheck secret send');
  await n2.start();
  await world.pass(60_000);
  assertStringIncludes((await run(n0, "secret list")).text, "2 of 3");
  await must(n0, set);
  assertStringIncludes((await must(n0, "secret list")).text, "3 of 3");
});

Deno.test("deploy says at once that a member lacks a secret which nobody passes on", async () => {
  using world = await startCluster(["ada", "ada"]);
  const [n0] = world.daemons;
  const setSecret = () => must(n0, "secret set db -nodes * -sign ada");
  await setSecret();
  await addMember(world, "ada");
  await world.pass(15_000);
  const content = "{{secrets.db}}";
  const role = {
    file: { conf: { type: "file_equals", path: "/conf", content, mode: "0600", repair: true } },
  };
  const words = "app.json -nodes * -every 10s -sign ada";
  const gap = "secret db on n2: lacks version 1";
  assertStringIncludes(
    (await run(n0, `plan ${words}`, role)).text,
    `would refuse this plan: ${gap}`,
  );
  const { text } = await must(n0, `deploy ${words} -yes`, { ...role, status: 1 });
  for (const part of [gap, "gcheck secret send", "nothing was sent"]) {
    assertStringIncludes(text, part);
  }
  await setSecret();
  assertEquals((await run(n0, `plan ${words}`, role)).text.includes("would refuse"), false);
});

Deno.test("secret send gives a new member its secrets, and an outdated file changes nothing", async () => {
  using world = await startCluster(["ada"]);
  const [n0] = world.daemons;
  const fleet = (every, nodes = "*") => ({
    schedules: { app: { file: "app.json", every } },
    secrets: { db: { nodes, file: "db" } },
  });
  await must(n0, "apply f.json -sign ada", { file, input: fleet("1h"), text: "value" });
  const send = (options) =>
    must(n0, "secret send f.json -sign ada", { input: fleet("2h"), text: "value", ...options });
  assertStringIncludes((await send({ text: "stale" })).text, "no member lacks a secret");
  const n1 = await addMember(world, "ada");
  await world.pass(15_000);
  const { text } = await run(n0, "status");
  assertStringIncludes(text, 'to send it, run "gcheck secret send -sign KEYFILE"');
  assertStringIncludes((await send({ text: "stale", status: 2 })).text, "has another value");
  assertStringIncludes(
    (await send({ input: fleet("1h", "n1"), status: 2 })).text,
    "another target",
  );
  assertEquals(n1.secretFiles.size, 0);
  await send();
  assertStringIncludes([...n1.secretFiles.values()].join(), "value");
  const [{ version, every_ms }] =
    JSON.parse((await run(n0, "schedule list -o json")).stdout).schedules;
  assertEquals([version, every_ms], [1, 3_600_000]);
});
