/** What protects the files and the secrets of a host, in whole daemons. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { DaemonWorld, type WorldDaemon } from "../../simulator/daemons.ts";

const PATH = "/srv/app/conf";
const WHOLE = { type: "file_equals", path: PATH, content: "new\n", mode: "0644", repair: true };
const LINES = {
  type: "file_lines",
  path: PATH,
  lines: [{ line: "password new-word", replaces: "^password" }],
  repair: true,
};

/** A test with one daemon, whose file has this text. */
function testWithFile(name: string, text: string, body: (member: WorldDaemon) => Promise<void>) {
  Deno.test(name, async () => {
    using world = await DaemonWorld.of(1);
    world.daemons[0].machine.folders.put(PATH, text);
    await body(world.daemons[0]);
  });
}

function send(member: WorldDaemon, conf: object, flags = "") {
  return member.gcheck(`check checks.json -v ${flags}`, { file: { conf } });
}

testWithFile(
  "a file that was reported as written outlasts a power cut",
  "old\n",
  async (member) => {
    const { folders } = member.machine;
    for (const keepsNames of [true, false]) {
      assertEquals((await send(member, { ...WHOLE, content: `${keepsNames}` })).status, 0);
      folders.crash({ keepsNames });
      assertEquals(folders.text(PATH), `${keepsNames}`);
    }
  },
);

testWithFile("a file that validate refuses is not written", "old\n", async (member) => {
  const { machine } = member;
  for (const [status, text] of [[1, "old\n"], [0, "new\n"]]) {
    machine.writerPrograms.ask = () => Promise.resolve({ status, output: "" });
    const result = await send(member, { ...WHOLE, validate: 'check "$GOSSIPCHECK_FILE"' });
    assertEquals([result.status, machine.folders.text(PATH)], [status, text]);
  }
});

testWithFile("a hard link that a user could have planted is not edited", "", async (member) => {
  const { folders } = member.machine;
  const bytes = new TextEncoder().encode("root:hash\n");
  folders.put("/srv/app", { type: "directory", mode: 0o1777 });
  folders.put(PATH, { type: "file", mode: 0o600, bytes, links: 2 });
  assertMatch((await send(member, { ...LINES, mode: "0644" })).stdout, /is a hard link/);
  assertEquals([folders.text(PATH), folders.status(PATH).mode], ["root:hash\n", 0o600]);
});

testWithFile("file_lines keeps an edit that comes after its look", "port 1\n", async (member) => {
  const { machine } = member;
  machine.beforeOrder = () => machine.folders.put(PATH, "port 2\n");
  assertEquals((await send(member, LINES)).status, 1);
  assertEquals(machine.folders.text(PATH), "port 2\n");
  assertEquals((await send(member, LINES)).status, 0);
  assertEquals(machine.folders.text(PATH), "port 2\npassword new-word\n");
});

testWithFile("a dry run shows no line of a secret file", "password old-word\n", async (member) => {
  assertMatch((await send(member, LINES, "-dry-run")).stdout, /old-word[^]*new-word/);
  for (const flags of ["-dry-run", "-dry-run -output json"]) {
    const { stdout } = await send(member, { ...LINES, secret: true }, flags);
    assertMatch(stdout, /edit 1 line/);
    assertNotMatch(stdout, /-word/);
  }
});

Deno.test("a member stores no value that was altered on its way", async () => {
  const encryptionKey = new Uint8Array(32).fill(1).toBase64();
  using world = await DaemonWorld.of(2, { settings: { encryptionKey } });
  const [origin, member] = world.daemons;
  const { calls } = origin.daemon;
  const call = calls.call;
  calls.call = (to, method, request, timeoutMs) => {
    const salted = to === member.name && request?.salted &&
      { ...request.salted, value: "altered-value" };
    return call(to, method, salted ? { ...request, salted } : request, timeoutMs);
  };
  const stored: string[] = [];
  const store = member.secretFiles.set.bind(member.secretFiles);
  member.secretFiles.set = (name, text) => {
    stored.push(text);
    return store(name, text);
  };
  member.callsPass = ({ method }) => method !== "secret.pull";
  const readInput = () => Promise.resolve({ bytes: new TextEncoder().encode("right-value") });
  await origin.gcheck("secret set db -nodes *", { context: { readInput } });
  assertNotMatch(stored.join(), /altered-value/);
  assertMatch(JSON.stringify(member.logged), /secret_mismatch/);
  member.callsPass = () => true;
  await world.passUntil(() => stored.join().includes("right-value"), 120_000);
});

testWithFile("a link is replaced only with replace_link", "old\n", async (member) => {
  const { machine, machine: { folders } } = member;
  const path = "/srv/app/link";
  folders.put(path, { type: "symlink", mode: 0o777, linkTarget: "conf" });
  const file = { ...WHOLE, path, mode: "0640" };
  assertMatch((await send(member, file)).stdout, /name that file, or add "replace_link: true"/);
  const replacing = { ...file, replace_link: true };
  assertMatch(
    (await send(member, replacing, "-dry-run")).stdout,
    /would write .* in place of its link/,
  );
  machine.writerPrograms.run = () => Promise.resolve({ status: 1, isStopped: false });
  // An action with a secret is not detached.
  member.ownSecrets.set("key", "the password");
  const action = "reload {{secrets.key}}";
  assertMatch((await send(member, { ...replacing, action })).stdout, /was rolled back/);
  assertEquals(folders.status(path).linkTarget, "conf");
  assertEquals((await send(member, replacing)).status, 0);
  assertEquals(
    [folders.text(path), folders.status(path).mode, folders.text(PATH)],
    ["new\n", 0o640, "old\n"],
  );
});

const OLD_JSON = '{\n  "password": "old-word"\n}\n';
const VALUES = { type: "json", path: PATH, values: { password: 'new"-word' }, repair: true };

testWithFile("json shows a diff, but no secret value", OLD_JSON, async (member) => {
  member.ownSecrets.set("db", 'other"-word');
  assertMatch((await send(member, VALUES, "-dry-run -diff")).stdout, /- +"password": "old-word"/);
  const hidden = [{ secret: true }, { values: { password: "{{secrets.db}}" } }];
  for (const fields of hidden) {
    for (const flags of ["-dry-run -diff", "-dry-run -diff -output json", "-output json"]) {
      const { stdout } = await send(member, { ...VALUES, ...fields }, flags);
      assertMatch(stdout, /1 value/);
      assertNotMatch(stdout, /-word/);
    }
  }
  assertEquals(JSON.parse(member.machine.folders.text(PATH)), { password: 'other"-word' });
});

testWithFile(
  "json writes nothing that validate refuses, and creates only if asked",
  OLD_JSON,
  async (member) => {
    const { machine } = member;
    machine.writerPrograms.ask = () => Promise.resolve({ status: 1, output: "" });
    const refused = await send(member, { ...VALUES, validate: 'check "$GOSSIPCHECK_FILE"' });
    assertEquals([refused.status, machine.folders.text(PATH)], [1, OLD_JSON]);
    const missing = { ...VALUES, path: `${PATH}2`, mode: "0600" };
    assertMatch((await send(member, missing)).stdout, /add create: true/);
    assertEquals((await send(member, { ...missing, create: true })).status, 0);
    assertEquals(machine.folders.status(missing.path).mode, 0o600);
  },
);
