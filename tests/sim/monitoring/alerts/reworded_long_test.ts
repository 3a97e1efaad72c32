/**
 * No decision depends on the words of a member. Each test runs with the present words, and with other words.
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
import { packTemplate } from "../../../../lib/checks/templates/packed.ts";
import { renderFile } from "../../../../lib/checks/templates/render.ts";
import { RunRedactor } from "../../../../lib/checks/runner/redaction.ts";
import { DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const TERMINAL = { terminal: true, columns: 200 };
const WORDED = ["reason", "text", "news", "after"];

/** Replacers for `JSON.stringify`. No pattern matches a reason in upper case. */
const MEMBERS = {
  current: (_key, value) => value,
  reworded: (key, value) => WORDED.includes(key) ? value?.toUpperCase() : value,
};

function testMembers(title: string, test): void {
  for (const [kind, replacer] of Object.entries(MEMBERS)) {
    Deno.test(`${title} (${kind} members)`, async () => {
      const { result } = RunRedactor.prototype;
      RunRedactor.prototype.result = function (...given) {
        return JSON.parse(JSON.stringify(result.apply(this, given), replacer));
      };
      try {
        using world = await DaemonWorld.of(2, { settings: notifying({ severity: "warning" }) });
        await test(world, ...world.daemons);
      } finally {
        RunRedactor.prototype.result = result;
      }
    });
  }
}

testMembers("only admin reads what a reason quotes", async (world, n0) => {
  for (const { machine } of world.daemons) {
    machine.files.set("/conf", "hunter2");
    // Loading a module takes real time.
    const compute = machine.compute.bind(machine);
    machine.compute = (work, input) =>
      input.template ? Promise.try(renderFile, input) : compute(work, input);
  }
  const matching = (content) => ({ type: "file_exists", path: "/conf", content });
  const content = packTemplate({ file: "t", text: '{{fail (print "hunter" 2)}}', variables: [] });
  const file = {
    differs: matching({ "have-prefix": "x" }),
    repaired: {
      ...matching({ "have-prefix": "y" }),
      action: repaired("motd").motd.action,
      recheck: "1s",
    },
    value: { type: "matching", content: "hunter2", matches: "x" },
    unreadable: matching({ gt: 1 }),
    unmet: { type: "file_exists", path: "/a", only_if: matching({ "have-prefix": "x" }) },
    undecided: { type: "file_exists", path: "/a", only_if: matching({ gt: 1 }) },
    template: { type: "file_equals", path: "/b", content },
  };
  const { stdout } = await n0.gcheck("check c.json -output json", { file });
  const { batch, nodes } = JSON.parse(stdout);
  for (const { reason } of nodes[1].results) assertMatch(reason, /hunter2/i);
  await n0.addSchedule("base", "-every 10s", file);
  await world.pass(3 * MINUTE);
  const accepted = await n0.gcheck("accept base/differs -nodes n1 -for 1h -comment known");
  assertEquals(accepted.status, 0, accepted.stderr);
  await world.pass(MINUTE);
  const created = await n0.gcheck("token create viewer -role view");
  const token = parseNamedToken(created.stdout.trim());
  const shown = [JSON.stringify(world.web.notifications)];
  for (const line of [`results ${batch}`, "status", "history"]) {
    const whole = await n0.gcheck(`${line} -output json`);
    assertMatch(whole.stdout, /hunter2/i, line + whole.stderr);
    assertNotMatch(whole.stdout, /privateSpan/);
    shown.push((await n0.gcheck(`${line} -output json`, { token })).stdout);
  }
  for (const text of shown) {
    assertNotMatch(text, /hunter2/i);
    assertMatch(text, /\/conf: content is \(hidden\), expected/i);
    assertMatch(text, /template t, line 1: \(hidden\)/i);
  }
});

testMembers("log lines are sent once each, also after a silence", async (world, n0, n1) => {
  const { machine } = n1;
  Object.assign(machine.services.clock, { nowMs: () => world.nowMs, wallMs: () => world.nowMs });
  let text = "";
  const write = async (line, ms = 2 * MINUTE) => {
    text += `${line}\n`;
    machine.files.set("/log", text);
    await world.pass(ms);
    return world.web.take().join("\n");
  };
  await write("started", 0);
  const errors = { type: "log", path: "/log", regex: "ERROR", within: "10m" };
  await n0.addSchedule("app", "-every 20s -nodes n1", { errors });
  await world.pass(MINUTE);
  assertMatch(await write("ERROR disk 1"), /disk 1/i);
  assertEquals(await write("ERROR disk 2"), "");
  assertMatch(await write("ERROR mail bounced", 15 * MINUTE), /mail bounced.*RESOLVED/is);
  await n0.gcheck("silence add -for 15m -nodes n1");
  assertEquals(await write("ERROR database corrupt", 14 * MINUTE), "");
  assertMatch(await write("fine", 6 * MINUTE), /^\[WARNING].*database corrupt/i);
});

testMembers("a repair under a silence is blocked, and not refused", async (world, n0, n1) => {
  n1.break("motd");
  await n0.gcheck("silence add -for 5m -nodes n1");
  await n0.addSchedule("base", "-every 10s -nodes n1", repaired("motd"));
  await world.pass(MINUTE);
  assertMatch((await n0.gcheck("status -v", { context: TERMINAL })).stdout, /blocked: /);
  assertMatch((await n0.gcheck("status -output json")).stdout, /"blocked": ?true/);
});

testMembers("a copy counts as a change only if the file differs", async (_world, n0) => {
  const copy = async (line) => (await n0.gcheck(line, { context: TERMINAL })).stdout;
  assertMatch(await copy("copy motd /srv/motd"), /2 members changed/);
  assertMatch(await copy("copy motd /srv/motd"), /nothing changed/);
  assertMatch(await copy("copy -mode 0600 -dry-run motd /srv/motd"), /2 members would change/);
});
