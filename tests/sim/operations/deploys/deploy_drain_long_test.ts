/** How long `deploy` waits for a member of a schedule with `-drain`. */
import { assertEquals, assertLess, assertMatch, assertNotMatch } from "@std/assert";
import { check } from "../../simulator/daemons.ts";
import { fleetOf, managed, startLab } from "./deploy_lab.ts";

/** Three members, of which two run the version `one`. The files have the version `two`. */
async function startServers({ keys = {}, retry = undefined } = {}) {
  const lab = await startLab(3);
  const role = (text) => ({
    conf: managed("/srv/conf", text),
    ...check("answers", { after: "conf", retry }),
  });
  lab.files["fleet.json"] = fleetOf({ app: { nodes: "n1,n2", drain: "2s", ...keys } });
  lab.files["app.json"] = role("one");
  await lab.run("deploy fleet.json");
  await lab.world.pass(5_000);
  lab.files["app.json"] = role("two");
  return lab;
}

/** Makes the version `two` fail its check for the first `warmUpMs`. */
function delayAnswers({ world, texts }, warmUpMs) {
  for (const [index, member] of world.daemons.entries()) {
    let changedAtMs;
    member.machine.broken.has = (name) => {
      if (name !== "answers" || texts("/srv/conf")[index] !== "two") return false;
      changedAtMs ??= world.nowMs;
      return world.nowMs - changedAtMs < warmUpMs;
    };
  }
}

/** Resolves with the output of a deploy, and with its duration. */
async function deploy({ world, run }, expected) {
  const startMs = world.nowMs;
  const text = await run("deploy fleet.json", expected);
  return { text, tookMs: world.nowMs - startMs };
}

Deno.test("a drained canary fails soon with a short -healthy-timeout", async () => {
  using lab = await startServers({ retry: { attempts: 3 }, keys: { "healthy-timeout": "5s" } });
  delayAnswers(lab, Infinity);
  const { text, tookMs } = await deploy(lab, 1);
  assertMatch(text, /failed on n\d: check answers/);
  assertLess(tookMs, 60_000, text);
  assertEquals(lab.texts("/srv/conf"), [undefined, "one", "one"]);
});

for (const options of [{}, { retry: { attempts: 3 } }]) {
  Deno.test(`a drained member has -healthy-timeout to warm up: ${JSON.stringify(options)}`, async () => {
    using lab = await startServers(options);
    delayAnswers(lab, 25_000);
    const { text } = await deploy(lab, 0);
    assertMatch(text, /stays drained for up to/);
  });
}

Deno.test("deploy names the last server and the remedy, and gives up after two minutes", async () => {
  using lab = await startServers();
  lab.world.daemons[2].kill();
  await lab.world.pass(30_000);
  const { text, tookMs } = await deploy(lab, 1);
  assertMatch(
    text,
    /waiting for n1: it is the last server in service: .* remove -drain from the schedule\n/,
  );
  assertMatch(text, /failed on n1: not drained within 2m/);
  assertLess(tookMs, 140_000, text);
  assertEquals(lab.texts("/srv/conf")[1], "one");

  lab.files["fleet.json"] = fleetOf({ app: { nodes: "n1,n2" } });
  await deploy(lab, 3);
  assertEquals(lab.texts("/srv/conf")[1], "two");
});

Deno.test("the last server is changed if another one returns in time", async () => {
  using lab = await startServers();
  await lab.run("maintenance start -nodes n2 -for 1m -comment disk");
  const { text } = await deploy(lab, 0);
  assertMatch(text, /last server in service: .* while n2 is in maintenance/);
  assertEquals(lab.texts("/srv/conf"), [undefined, "two", "two"]);
});

Deno.test("the status does not fail while a slow check follows the repair of a good deploy", async () => {
  using lab = await startServers({ retry: { attempts: 9 } });
  delayAnswers(lab, 5_000);
  let status;
  void (await lab.start("deploy fleet.json")).ended.then((result) => {
    status = result.status;
  });
  for (let round = 0; round < 500 && status === undefined; round++) {
    // Until a member has results of the new version, the status is incomplete.
    assertNotMatch(await lab.run("status").catch(({ message }) => message), /exits with 1/);
    await lab.world.pass(500);
  }
  assertEquals(status, 0);
});
