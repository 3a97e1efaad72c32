import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { check, DaemonWorld, notifying } from "../../../../tests/sim/simulator/daemons.ts";
import { VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import { memoryRecords } from "../../../daemon/journal/records.ts";
import { parseReceivers } from "../receiver_settings.ts";
import { receiverClient } from "../receivers/deliver.ts";
import { composeTest } from "../text/notification.ts";
import { ReceiverHealth } from "./receiver_health.ts";
import { Transmitter } from "./transmitter.ts";

/** Daemons whose webhook answers as `respond` says; `attempts` has the notifications that it got. */
async function started(size, respond) {
  const world = await DaemonWorld.of(size, { settings: { ...notifying(), clusterName: "prod" } });
  await world.daemons[0].addSchedule("base", "-every 5s", { ...check("a"), ...check("b") });
  const attempts = [];
  world.web.respond = ({ path, body, atMs }) => {
    if (path !== "/hook") return { status: 200 };
    attempts.push({ ...JSON.parse(body), atMs });
    return respond(attempts.at(-1)) ?? { status: 200 };
  };
  const status = async () => (await world.daemons.at(-1).gcheck("status")).stdout;
  return Object.assign(world, { attempts, statusText: status });
}

Deno.test("a refused alert is reported, holds up no other, and is sent when it is accepted", async () => {
  let refusal = { status: 400, body: "<h1>Bad\n text</h1> for /hook" };
  using world = await started(3, ({ text }) => text.includes("base/a") ? refusal : undefined);
  world.daemons[1].break("a");
  await world.pass(30_000);
  assertEquals(world.attempts.map(({ shortened }) => shortened), [undefined, true]);
  assertStringIncludes(await world.statusText(), "receiver ops is down: it has refused the last");
  await world.pass(50_000);
  world.daemons[1].break("b");
  await world.pass(40_000);
  assertMatch(world.web.take().join("|"), /^\[CRITICAL] base\/b fails on [^|]* \(cluster prod\)$/);
  const status = await world.statusText();
  assertMatch(status, /receiver ops refused a notification at .* status 400: Bad text for … /);
  assert(!status.includes("is down"));
  refusal = undefined;
  for (const daemon of world.daemons) await daemon.gcheck("notify test ops");
  await world.pass(10_000);
  assertEquals(world.web.take().filter((text) => !text.startsWith("[TEST]")), [
    "[CRITICAL] base/a fails on n1: /checks/a does not exist (cluster prod)",
  ]);
  assert(!(await world.statusText()).includes("refused"));
});

Deno.test("of alerts that were refused together, those arrive that the receiver accepts", async () => {
  using world = await started(1, ({ alerts }) => (
    alerts.some(({ check }) => check === "a") ? { status: 400 } : undefined
  ));
  world.daemons[0].break("a", "b");
  await world.pass(5 * 60_000);
  assertMatch(world.web.take().join("|"), /^\[CRITICAL] base\/b fails on [^|]*$/);
});

for (const bad of ["a", "b"]) {
  Deno.test(`other messages do not keep an alert together with the refused ${bad}`, async () => {
    using world = await started(1, ({ alerts }) => (
      alerts.some(({ check }) => check === bad) ? { status: 400 } : undefined
    ));
    const [n0] = world.daemons;
    const others = ["c", "d", "e", "f", "g", "h"];
    await n0.addSchedule("more", "-every 5s", Object.assign({}, ...others.map((it) => check(it))));
    n0.break("a", "b");
    for (const other of others) {
      await world.pass(30_000);
      n0.break(other);
    }
    const told = world.web.take().map((text) => /\w+\/\w/.exec(text)[0]);
    assertEquals(told.slice(0, 2), ["more/c", bad === "a" ? "base/b" : "base/a"]);
  });
}

Deno.test("further refusals do not put off the retry of earlier ones", async () => {
  using world = await started(1, ({ alerts }) => (
    alerts.some(({ check }) => check !== "b") ? { status: 400 } : undefined
  ));
  const [n0] = world.daemons;
  const others = ["c", "d", "e", "f"];
  await n0.addSchedule("more", "-every 5s", Object.assign({}, ...others.map((it) => check(it))));
  n0.break("a", "b");
  for (const other of others) {
    await world.pass(40_000);
    n0.break(other);
  }
  assertMatch(world.web.take().join("|"), /^\[CRITICAL] base\/b fails on [^|]*$/);
});

for (const answer of [400, 503]) {
  Deno.test(`an incident that met ${answer} and is then silenced delays no recovery`, async () => {
    let status = answer;
    using world = await started(2, () => ({ status }));
    const [n0, n1] = world.daemons;
    n0.break("a");
    await world.pass(30_000);
    await n1.gcheck("silence add -for 1h -nodes n0");
    status = 200;
    n1.break("a");
    await world.pass(100_000);
    n1.fix("a");
    await world.pass(40_000);
    assertEquals(world.web.notifications.map(({ alerts }) => alerts[0].state), [
      "firing",
      "resolved",
    ]);
  });
}

Deno.test("a message whose reason is forbidden arrives without it", async () => {
  using world = await started(
    1,
    ({ text }) => text.includes("exist") ? { status: 403 } : undefined,
  );
  world.daemons[0].break("a");
  await world.pass(40_000);
  assertEquals(world.web.take(), ["[CRITICAL] base/a fails on n0: … (cluster prod)"]);
});

Deno.test("a wrong token or address is an outage, after which the whole message arrives", async () => {
  let status;
  using world = await started(1, () => ({ status }));
  world.daemons[0].break("a");
  for (status of [401, 403, 404, 503]) {
    await world.passUntil(
      async () => (await world.statusText()).includes(`status ${status}`),
      90_000,
      5_000,
    );
  }
  status = 200;
  await world.pass(80_000);
  assertEquals(world.web.notifications.map(({ shortened }) => shortened), [undefined]);
});

Deno.test("all senders follow Retry-After", async () => {
  let isFirst = true;
  using world = await started(3, () => {
    const response = isFirst ? { status: 429, headers: ["Retry-After: 70"] } : undefined;
    isFirst = false;
    return response;
  });
  world.daemons[1].break("a");
  await world.pass(110_000);
  const [first, second, ...further] = world.attempts;
  assertEquals([Math.floor((second.atMs - first.atMs) / 10_000), further], [7, []]);
});

Deno.test("a slow receiver gets one copy", async () => {
  using world = await started(3, () => undefined);
  const connect = world.web.connect.bind(world.web);
  world.web.connect = (from, timers) =>
    connect(from, { after: (_, callback) => timers.after(70_000, callback) });
  world.daemons[1].break("a");
  await world.pass(110_000);
  assertEquals(world.attempts.length, 1);
});

for (const [timeout, isPatient] of [[undefined, true], ["5s", false]]) {
  Deno.test(`with the timeout ${timeout}, a command may take ${isPatient ? 30 : 5} s`, async () => {
    const [receiver] = parseReceivers(JSON.stringify([{ name: "a", command: "cat", timeout }]));
    const runShell = (_, { timeoutMs }) => ({
      end: timeoutMs > 12_000 ? { type: "exited", code: 0 } : { type: "exited", code: 1 },
      output: "",
    });
    const failure = await receiverClient({ runShell }).deliver(receiver, {});
    assertEquals(failure === undefined, isPatient);
  });
}

Deno.test("a deferred recipient gets the mail later, also after a restart, and the others get it once", async () => {
  const time = new VirtualTime();
  const tried = [];
  const deliver = ({ to }) => {
    const isDeferred = tried.push(to.join()) < 3;
    const failure = { type: "partial", reason: "450 greylisted", deferred: ["b@x"] };
    return Promise.resolve(isDeferred ? failure : undefined);
  };
  const receiver = { name: "mail", kind: "email", to: ["a@x", "b@x"], severity: "warning" };
  const host = {
    client: { deliver },
    onChange() {},
    clock: time,
    timers: time,
    log: { write() {} },
  };
  const health = new ReceiverHealth("mail", host);
  host.stored = memoryRecords()("logs");
  let transmitter = new Transmitter("mail", host, health);
  const envelope = { cluster: { id: "1", name: "prod" }, receiver, sender: "n0", wallMs: 0 };
  assertEquals(await transmitter.send(receiver, composeTest(envelope)), undefined);
  for (let round = 0; round < 10; round++) {
    await time.pass(30_000);
    // The daemon restarts.
    if (round === 1) transmitter = new Transmitter("mail", host, health);
    await transmitter.deferred.flush(receiver);
  }
  assertEquals(tried, ["a@x,b@x", "b@x", "b@x"]);
  assertMatch(health.state.refusal, /450 greylisted$/);
  assertEquals(transmitter.deferred.size, 0);
});

Deno.test("a slow sender doubles the default timeout, but not one that was set", async () => {
  const timeouts = [];
  const runShell = (_, { timeoutMs }) => {
    timeouts.push(timeoutMs);
    return { end: { type: "exited", code: 0 } };
  };
  for (const [isSlow, timeoutMs] of [[false], [true], [true, 5_000]]) {
    const client = receiverClient({ runShell }, new VirtualTime(), undefined, () => isSlow);
    await client.deliver({ kind: "command", command: "page", timeoutMs }, {});
  }
  assertEquals(timeouts, [30_000, 60_000, 5_000]);
});

const JSON_OK = { status: 200, headers: ["Content-Type: application/json; charset=utf-8"] };

for (const [error, isRefusal] of [["not_in_channel", false], ["invalid_blocks", true]]) {
  Deno.test(`a message that gets "ok": false with ${error} is reported and retried`, async () => {
    let answer = { ok: false, error, path: "/hook" };
    using world = await started(1, () => ({ ...JSON_OK, body: JSON.stringify(answer) }));
    world.daemons[0].break("a");
    await world.pass(40_000);
    const status = await world.statusText();
    assertStringIncludes(status, `"error":"${error}","path":"…"`);
    assertEquals(status.includes("refused"), isRefusal);
    assertStringIncludes((await world.daemons[0].gcheck("notify test ops")).stdout, "failed");
    answer = { ok: true };
    world.web.take();
    await world.pass(180_000);
    assertEquals(world.web.take(), [
      "[CRITICAL] base/a fails on n0: /checks/a does not exist (cluster prod)",
    ]);
  });
}

Deno.test("any other body with status 200 is a success, even if it breaks off", async () => {
  const bodies = ["", "ok", "null", '{"message": {"ok": false}}', " ".repeat(70_000)];
  const broken = { headers: [...JSON_OK.headers, "Content-Length: 9"], body: "{" };
  let answer;
  using world = await started(1, () => ({ ...JSON_OK, ...answer }));
  for (answer of [...bodies.map((body) => ({ body })), broken]) {
    assertStringIncludes((await world.daemons[0].gcheck("notify test ops")).stdout, ": sent");
  }
});
