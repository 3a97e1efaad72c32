/** What a member stores and shows of secrets and of confidential files, whichever check comes across them. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
import {
  decodeStoredToken,
  encodeStoredToken,
  TOKENS,
} from "../../../../lib/operations/security/tokens/token_entry.ts";
import { DaemonWorld, notifying, type WorldDaemon } from "../../simulator/daemons.ts";
import { shopRole, WorldService } from "../../simulator/service.ts";

const PATH = "/srv/env";
const [OLD, NEW] = ["correct-horse-7", "battery-staple-8"];
const MANAGED = { type: "file_equals", path: PATH, mode: "0600", repair: true };

/** A member that has written the secret `db` of its `secrets-dir` to `PATH`. */
async function memberWithFile() {
  const world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  n0.ownSecrets.set("db", OLD);
  assertEquals((await check(n0, { ...MANAGED, content: "a=1\npw={{secrets.db}}\n" })).status, 0);
  return world;
}

function check(at: WorldDaemon, it: object, flags = "", others = {}) {
  return at.gcheck(`check c.json ${flags}`, { file: { ...others, it } });
}

/** A check that fails, with an action that prints a text and fails too. */
function printing(at: WorldDaemon, output: string) {
  const runShell = at.machine.runShell.bind(at.machine);
  at.machine.runShell = (command, options) =>
    command === "tell"
      ? Promise.resolve({ end: { type: "exited", code: 1 }, output, droppedBytes: 0 })
      : runShell(command, options);
  return { type: "file_exists", path: "/srv/missing", action: "tell" };
}

Deno.test("a path that has held a secret shows no text until it is replaced without one", async () => {
  using world = await memberWithFile();
  const [n0] = world.daemons;
  n0.ownSecrets.delete("db");
  await n0.start();
  const lines = [{ line: "a=2", replaces: "^a=" }];
  for (
    const it of [
      { ...MANAGED, content: "public\n" },
      { type: "file_lines", path: PATH, lines, repair: true },
      { type: "file_exists", path: PATH, content: "other" },
    ]
  ) {
    const { stdout } = await check(n0, it, "-dry-run -diff -v");
    assertStringIncludes(stdout, PATH);
    assert(!stdout.includes("a=1"), stdout);
  }
  await check(n0, { type: "file_lines", path: PATH, lines, repair: true });
  await check(n0, { ...MANAGED, content: "public\n" });
  await check(n0, { ...MANAGED, content: "later\n" });
  const { stdout } = await n0.gcheck("history -diff");
  assertEquals(stdout.match(/because it is secret/g)?.length, 2);
  assertStringIncludes(stdout, "-public");
  assert(!(stdout + n0.dumpState()).includes(OLD));
});

Deno.test("an earlier value is redacted while a managed file has it, also after a restart", async () => {
  using world = await memberWithFile();
  const [n0] = world.daemons;
  n0.ownSecrets.set("db", NEW);
  await n0.start();
  const { stdout } = await check(n0, printing(n0, `error: denied for ${OLD}\n`), "-v");
  assertStringIncludes(stdout, "denied for (former {{secrets.db}})");
  assert(!(n0.dumpState() + [...n0.secretFiles.values()]).includes(OLD));
});

Deno.test("a result loses the secrets and the confidential lines of the other checks of its run", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  n0.ownSecrets.set("pin", "4711x");
  const others = {
    pin: { ...MANAGED, path: "/srv/pin", content: "{{secrets.pin}}" },
    conf: { ...MANAGED, content: "first line\nlicence=AB-1234\n", secret: true },
  };
  const it = { ...printing(n0, "error: 4711x and licence=AB-1234\n"), depends_on: ["pin", "conf"] };
  const { stdout } = await check(n0, it, "-v", others);
  assertStringIncludes(stdout, "error: {{secrets.pin}} and (hidden)");
  assert(!n0.dumpState().includes("4711x"));
});

Deno.test("the output of an action stays on the member if its check has secret: true", async () => {
  using world = await DaemonWorld.of(1, { settings: notifying() });
  const [n0] = world.daemons;
  const it = { ...printing(n0, "error: Zq4444word is wrong\n"), content: "a", secret: true };
  const { stdout } = await check(n0, { ...it, recheck: "1s" }, "-v");
  assertStringIncludes(stdout, "gcheck fetch -nodes n0 private.log .");
  assertEquals(n0.privateLog.match(/Zq4444word/g).length, 1);
  await n0.addSchedule("app", "-every 10s", { it });
  await world.pass(40_000);
  const alerts = JSON.stringify(world.web.notifications);
  assertStringIncludes(alerts, "its repair failed (exit 1: its output stays on the member");
  assertNotMatch(stdout + alerts + n0.dumpState(), /Zq4444word/);
});

const LOG = { type: "log", path: "/var/log/app.log", regex: "ERROR" };

Deno.test("a log check quotes no confidential line, and no password of a secret", async () => {
  using world = await DaemonWorld.of(1, { settings: notifying() });
  const [n0] = world.daemons;
  n0.ownSecrets.set("env", "DB_USER=shop\nDB_PASSWORD=Zq2222pw");
  n0.machine.files.set(LOG.path, "started\n");
  await n0.addSchedule("app", "-every 5s -alert-after 1", {
    log: LOG,
    env: { ...MANAGED, content: "{{secrets.env}}\n" },
    conf: {
      ...MANAGED,
      path: "/srv/a",
      content: "token Zq1111tok\nmode production\n",
      secret: true,
    },
    lines: { type: "file_lines", path: "/srv/b", lines: ["Zq3333line"], secret: true },
  });
  await world.pass(20_000);
  const words = "ERROR shop in production: Zq2222pw; token Zq1111tok; Zq1111tok; Zq3333line";
  // The quote of this line would end within the last value.
  n0.machine.files.set(LOG.path, `started\n${words.padEnd(294, ".")}Zq3333line\n`);
  await world.pass(60_000);
  const [status, alerts] = [
    (await n0.gcheck("status -v")).stdout,
    JSON.stringify(world.web.notifications),
  ];
  for (const text of [status, alerts]) {
    assertStringIncludes(text, "shop in production: {{secrets.env}}; (hidden); (hidden); (hidden)");
    assertNotMatch(text, /Zq\d/);
  }
});

Deno.test("the values of several rotations are redacted until the secret is removed", async () => {
  const encryptionKey = new Uint8Array(32).fill(1).toBase64();
  using world = await DaemonWorld.of(1, { settings: { encryptionKey } });
  const [n0] = world.daemons;
  const values = ["one", "two", "three", "four", "five"].map((word) => `${word}-password`);
  for (const value of values) {
    const readInput = () => Promise.resolve({ bytes: new TextEncoder().encode(value) });
    await n0.gcheck("secret set db -nodes n0", { context: { readInput } });
  }
  const it = printing(n0, `error: ${values.join(" ")}\n`);
  const former = "(former {{secrets.db}}) ".repeat(4);
  assertStringIncludes((await check(n0, it, "-v")).stdout, `error: ${former}{{secrets.db}}`);
  await n0.gcheck("secret remove db");
  await world.pass(1_000);
  assertStringIncludes((await check(n0, it, "-v")).stdout, values.join(" "));
});

Deno.test("a file that is created with a secret gets mode 0600, unless it has a mode", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  n0.ownSecrets.set("db", OLD);
  const lines = ["pw={{secrets.db}}"];
  for (
    const [index, [fields, mode]] of [
      [{ lines }, 0o600],
      [{ lines: ["a"], secret: true }, 0o600],
      [{ type: "json", values: { pw: "{{secrets.db}}" } }, 0o600],
      [{ lines, mode: "0640" }, 0o640],
      [{ lines: ["a"] }, 0o644],
      // The file exists.
      [{ lines, path: `${PATH}4` }, 0o644],
    ].entries()
  ) {
    const it = { type: "file_lines", path: PATH + index, create: true, repair: true, ...fields };
    const { stdout } = await check(n0, it, "-dry-run");
    assertEquals(stdout.includes("and mode 600"), mode === 0o600, stdout);
    assertEquals((await check(n0, it)).status, 0);
    assertEquals((await n0.machine.fileStatus(it.path, {}))?.mode, mode);
  }
});

Deno.test("a plan says that every user may read an existing file that gets a secret", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  n0.ownSecrets.set("db", OLD);
  const lines = ["pw={{secrets.db}}"];
  for (
    const [mode, fields, isSaid] of [
      ["0644", { lines }, true],
      ["0644", { type: "json", values: { pw: "{{secrets.db}}" } }, true],
      ["0644", { lines, mode: "0644" }, false],
      ["0644", { lines: ["a"] }, false],
      ["0640", { lines }, false],
    ]
  ) {
    await check(n0, { ...MANAGED, mode, content: "{}\n" });
    const file = { it: { type: "file_lines", path: PATH, repair: true, ...fields } };
    const { stdout, stderr } = await n0.gcheck("plan role.json -nodes n0", { file });
    assertEquals(
      stdout.includes("keeps mode 644, so every user may read it"),
      isSaid,
      stdout + stderr,
    );
  }
  await check(n0, { ...MANAGED, mode: "0644", content: "old" });
  const { stdout } = await n0.gcheck(`copy key ${PATH}`, {
    context: { readInput: () => Promise.resolve({ bytes: Uint8Array.of(65), mode: 0o600 }) },
  });
  assertStringIncludes(stdout, "every user may read it");
});

Deno.test("a restricted member gives other members no diff of a file that its users may not read", async () => {
  using world = await DaemonWorld.of(1);
  const n1 = await world.add("n1", { checkTypes: ["file_equals"] });
  await world.pass(5_000);
  for (const mode of ["0600", "0644"]) {
    for (const content of ["old\n", `text-${mode}\n`]) {
      await check(n1, { ...MANAGED, path: PATH + mode, mode, content }, "-nodes n1");
    }
  }
  const readAt = async (at) => (await at.gcheck("history -diff")).stdout.match(/text-\d+/g)?.sort();
  assertEquals(await readAt(world.daemons[0]), ["text-0644"]);
  assertEquals(await readAt(n1), ["text-0600", "text-0644"]);
});

Deno.test("admin finds a difference in the output of the action, and other tokens a notice", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  await check(n0, { ...MANAGED, content: "before\n" });
  await world.pass(1_000);
  const sent = await check(n0, { ...MANAGED, content: "after\n" }, "-dry-run -diff");
  assertStringIncludes(sent.stdout, "-before");
  const token = parseNamedToken((await n0.gcheck("token create v -role view")).stdout.trim());
  const listed = JSON.parse((await n0.gcheck("results -o json")).stdout).batches;
  const id = listed.map(({ batch }) => batch).sort().at(-1);
  const readOutput = async (options = {}) =>
    JSON.parse((await n0.gcheck(`results ${id} -o jsonl`, options)).stdout.split("\n")[0]).action
      .output;
  assertEquals(await readOutput(), "--- old\n+++ new\n@@ -1,1 +1,1 @@\n-before\n+after\n");
  assertEquals(
    await readOutput({ token }),
    "difference: (hidden); a token of the role admin shows it",
  );
});

/** By the word that makes `shopRole` fail: what its `validate` or its service then writes. */
const FAILURES = { refused: /error: unknown word/, crashes: /fatal: read/ };
/** The fields of a further file of the service, and who may then read that output. */
const AUDIENCES = [
  [{}, ["admin", "alerts"]],
  [{ content: "{{secrets.db}}" }, ["admin"]],
  [{ secret: true }, ["private log"]],
];

for (const [word, written] of Object.entries(FAILURES)) {
  Deno.test(`the output about a change that ${word} reaches only those who may read it`, async () => {
    for (const [fields, expected] of AUDIENCES) {
      using world = await DaemonWorld.of(2, { settings: notifying({ error_line: true }) });
      const [outsider, member] = world.daemons;
      member.ownSecrets.set("db", OLD);
      new WorldService(member, world, { a: "one", b: fields.content ? OLD : "one" });
      const send = async (a: string) => {
        const role = shopRole({ a, b: "one" });
        Object.assign(role["file b"], fields);
        await outsider.addSchedule("shop", `-every 30s -nodes ${member.name}`, role);
        await world.pass(90_000);
      };
      await send("one");
      await send(word);
      const token = parseNamedToken(
        (await outsider.gcheck("token create v -role view")).stdout.trim(),
      );
      const read = async (options = {}) => {
        let text = "";
        for (const line of ["history -v", "history -o json", "status -v", "status -o json"]) {
          text += (await outsider.gcheck(line, options)).stdout;
        }
        return text;
      };
      const texts = {
        admin: await read(),
        viewer: await read({ token }),
        alerts: JSON.stringify(world.web.notifications),
        logs: JSON.stringify(world.daemons.map(({ logged, audit }) => [logged, audit])),
        "private log": member.privateLog,
      };
      const readers = Object.keys(texts).filter((name) => written.test(texts[name]));
      assertEquals(readers, expected);
      assertMatch(texts.alerts, /was undone/);
      assertStringIncludes(texts.viewer, "(hidden); a token of the role admin shows it");
      assert(!Object.values(texts).join().includes(OLD));
      if (!fields.secret) continue;
      assertStringIncludes(texts.admin, `gcheck fetch -nodes ${member.name} private.log .`);
      assertNotMatch(outsider.dumpState() + member.dumpState(), written);
    }
  });
}

Deno.test("a check token sees no secret, neither in its managed file nor in any other", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  n0.ownSecrets.set("db", OLD).set("pin", "hush");
  await check(n0, { ...MANAGED, content: '{"a": "{{secrets.db}}", "b": "{{secrets.pin}}"}' });
  n0.machine.files.set("/srv/backup", `{"a": "${OLD}"}`);
  const created = await n0.gcheck("token create ci -role check -paths /srv");
  const token = parseNamedToken(created.stdout.trim());
  for (
    const [path, key, name] of [[PATH, "a", "db"], [PATH, "b", "pin"], ["/srv/backup", "a", "db"]]
  ) {
    const file = { it: { type: "json", path, values: { [key]: "other" } } };
    const { stdout } = await n0.gcheck("check c.json -v", { file, token });
    assertStringIncludes(stdout, `{{secrets.${name}}}`);
    assertNotMatch(stdout, new RegExp(`${OLD}|hush`));
  }
});

Deno.test("status names a stored check token that has no paths", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  await n0.gcheck("token create wide -role check -paths /");
  const tokens = n0.daemon.replication.find(TOKENS)!;
  const stored = { ...decodeStoredToken(tokens.get("wide")!.value!), paths: undefined };
  await world.until(tokens.write("old", encodeStoredToken(stored)), 1_000);
  const { stdout, stderr } = await n0.gcheck("status");
  assertEquals((stdout + stderr).match(/token \w+ has no -paths[^;]*/g), [
    "token old has no -paths, so its checks can read any file",
  ]);
});
