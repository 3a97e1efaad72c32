/** The versions of secrets among whole daemons: what changes together, the previous value, and losses. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
import { SECRET_GRACE_MS } from "../../../../lib/operations/schedules/secret_wait.ts";
import { DaemonWorld, notifying, type WorldDaemon } from "../../simulator/daemons.ts";

const KEYED = { encryptionKey: new Uint8Array(32).fill(1).toBase64() };
const PATH = "/srv/pair";

function cluster(size: number, settings = {}) {
  return DaemonWorld.of(size, { settings: { ...KEYED, ...settings } });
}

function set(at: WorldDaemon, line: string, value: string | Uint8Array) {
  const bytes = typeof value === "string" ? new TextEncoder().encode(value) : value;
  return at.gcheck(line, { context: { readInput: () => Promise.resolve({ bytes }) } });
}

function read({ machine }: WorldDaemon): string {
  return new TextDecoder().decode(machine.folders.entries.get(PATH)?.bytes);
}

/** Gets each new text of the file on a member. */
function watch(member: WorldDaemon): string[] {
  const texts: string[] = [];
  member.machine.afterOrder = () => read(member) !== texts.at(-1) && texts.push(read(member));
  return texts;
}

function role(content: string) {
  return { pair: { type: "file_equals", path: PATH, content, mode: "0600", repair: true } };
}

/** Applies the schedule `tls` for `n1`, and secrets with the values `NAME-value-NUMBER` for all. */
function apply(at: WorldDaemon, content: string, versions: Record<string, number>, flags = "") {
  const secrets = Object.keys(versions).map((name) => [name, { nodes: "n*", env: name }]);
  return at.gcheck(`apply f.json ${flags}`, {
    input: {
      schedules: { tls: { file: "c.json", every: "1h", nodes: "n1" } },
      secrets: Object.fromEntries(secrets),
    },
    file: role(content),
    context: { variable: (name: string) => versions[name] && `${name}-value-${versions[name]}` },
  });
}

function stores(member: WorldDaemon, value: string): boolean {
  return [...member.secretFiles.values()].join().includes(value);
}

Deno.test("a key and its certificate change together, also on a member that returns", async () => {
  using world = await cluster(2);
  const [n0, n1] = world.daemons;
  const written = watch(n1);
  const renew = (number: number) => apply(n0, `cert-${number} {{secrets.key}}`, { key: number });
  for (const number of [1, 2, 3]) {
    if (number === 3) await n1.shutDown();
    await renew(number);
    if (number === 3) await n1.start();
    await world.pass(30_000);
  }
  assertEquals(written, [1, 2, 3].map((number) => `cert-${number} key-value-${number}`));
  const counted = n1.runs.filter(({ results: [{ outcome }], uncounted, pending }) =>
    outcome.status === "fail" && !uncounted?.has("pair") && !pending?.has("pair")
  );
  assertEquals(counted, []);
});

Deno.test("a member that lacks a version stays healthy, and alerts only if that lasts", async () => {
  using world = await cluster(2, { ...notifying(), http: { hostname: "127.0.0.1", port: 8080 } });
  const [n0, n1] = world.daemons;
  const written = watch(n1);
  const content = "{{secrets.user}} {{secrets.key}}";
  await apply(n0, content, { user: 1, key: 1 }, "-wait");
  // It gets the first of the two values.
  let given = 0;
  n0.callsPass = ({ to, method }) => to !== "n1" || method !== "secret.give" || given++ === 0;
  n1.callsPass = ({ method }) => method !== "secret.pull";
  await apply(n0, content, { user: 2, key: 2 });
  const takeAlerts = () => world.web.take().filter((text) => text.includes("CRITICAL"));
  await world.pass(SECRET_GRACE_MS - 60_000);
  assertStringIncludes((await n0.gcheck("-v status")).stdout, "waits for version 2 of secret key");
  assertEquals(takeAlerts(), []);
  await world.pass(120_000);
  assertMatch(takeAlerts().join(), /pair/);
  assertEquals((await n1.http("/healthz/tls")).status, 200);
  n1.callsPass = () => true;
  await world.pass(30_000);
  assertEquals(written, ["user-value-1 key-value-1", "user-value-2 key-value-2"]);
});

Deno.test("a file in secrets-dir never waits for a version", async () => {
  using world = await cluster(2);
  const [n0, n1] = world.daemons;
  n1.ownSecrets.set("key", "its-own-value");
  n0.callsPass = ({ to, method }) => to !== "n1" || method !== "secret.give";
  n1.callsPass = ({ method }) => method !== "secret.pull";
  await apply(n0, "cert {{secrets.key}}", { key: 1 });
  await world.pass(5_000);
  assertEquals(read(n1), "cert its-own-value");
});

Deno.test("secret rollback restores the previous value for a day, and schedule rollback never", async () => {
  using world = await cluster(2);
  const [n0, n1] = world.daemons;
  await apply(n0, "one {{secrets.key}}", { key: 1 }, "-wait");
  assertMatch((await n0.gcheck("secret rollback key")).stderr, /no member .* has a previous value/);
  await apply(n0, "two {{secrets.key}}", { key: 2 }, "-wait");
  await n0.gcheck("schedule rollback tls");
  await world.pass(5_000);
  assertEquals(read(n1), "one key-value-2");

  await n1.start();
  await world.pass(3_000);
  assertEquals(await n0.gcheck("secret rollback key"), {
    status: 0,
    stdout: "secret key restored, version 3: on 2 of 2 members\n",
    stderr: "",
  });
  await world.pass(5_000);
  assertEquals(read(n1), "one key-value-1");
  assert(stores(n1, "key-value-2"));
  for (const member of world.daemons) member.setClock(24 * 3_600_000);
  await world.pass(61_000);
  assert(!stores(n1, "key-value-2"));
  assertEquals((await n0.gcheck("secret rollback key")).status, 2);

  await set(n0, "secret set key -nodes n*", "key-value-4");
  await n0.gcheck("secret remove key -force");
  assert(!stores(n1, "key-value") && !n1.dumpState().includes("key-value"));
});

Deno.test("status and secret list name a value that a partition has lost, until it is set again", async () => {
  using world = await cluster(2);
  const [n0, n1] = world.daemons;
  const SET = "secret set db -nodes n*";
  await set(n0, SET, "first-value");
  world.partition([n0], [n1]);
  await set(n0, SET, "left-value");
  await set(n1, SET, "right-value");
  world.heal();
  await world.pass(120_000);
  for (const line of ["status", "secret list"]) {
    assertMatch(
      (await n0.gcheck(line)).stdout,
      /secret db: the value that was set through n. is lost/,
    );
  }
  const kept = n0.secretFiles.get("db")!.split("\n")[1];
  assertStringIncludes((await set(n1, SET, kept)).stdout, "sent again");
  assert(!(await n0.gcheck("secret list")).stdout.includes("lost"));
});

Deno.test("a member that has just crashed keeps no change from the others", async () => {
  for (const seed of [1, 2, 3]) {
    using world = await DaemonWorld.of(3, { seed, settings: KEYED });
    const [n0, n1, n2] = world.daemons;
    await set(n0, "secret set key -nodes n*", "first-value");
    n2.kill();
    const { status, stdout } = await set(
      n0,
      "-timeout 4s secret set key -nodes n*",
      "second-value",
    );
    assertEquals(
      [status, stdout.split("\n")[0]],
      [3, "secret key changed, version 2: on 2 of 3 members"],
    );
    await n2.start();
    await world.pass(10_000);
    n2.kill();
    await n0.gcheck("-timeout 2s schedule add tls -file c.json -every 1h", {
      file: role("{{secrets.key}}"),
    });
    await world.pass(5_000);
    assertEquals(read(n1), "second-value");
  }
});

Deno.test("a binary secret keeps its bytes, and can only be a whole file", async () => {
  using world = await cluster(1);
  const [n0] = world.daemons;
  const check = (content: string) => n0.gcheck("check c.json", { file: role(content) });
  for (
    const bytes of [new TextEncoder().encode("\ufefftext\r\n"), Uint8Array.of(5, 2, 0, 255, 10)]
  ) {
    assertEquals((await set(n0, "secret set tab -nodes n0 -binary", bytes)).status, 0);
    await n0.start();
    assertEquals((await check("{{secrets.tab}}")).status, 0);
    assertEquals([...n0.machine.folders.entries.get(PATH)!.bytes], [...bytes]);
  }
  assertStringIncludes((await check("key={{secrets.tab}}")).stdout, "{{secrets.tab}} is binary");
  const plain = await set(n0, "secret set tab -nodes n0", Uint8Array.of(5, 2, 0, 255, 10));
  assertMatch(`${plain.status} ${plain.stderr}`, /^2 .*is not text in UTF-8; .* give -binary/);
  const large = await set(n0, "secret set tab -nodes n0 -binary", new Uint8Array(40_000));
  assertMatch(`${large.status} ${large.stderr}`, /^2 .*the maximum of a binary secret/);
});

Deno.test("secret remove names the checks that would write a default", async () => {
  using world = await cluster(2);
  const [n0] = world.daemons;
  await apply(n0, '{{secrets.key | default "changeme"}}', { key: 1 });
  const { stderr } = await n0.gcheck("secret remove key -dry-run");
  assertStringIncludes(stderr, "members use the default in tls/pair");
});

Deno.test("the value of a failed deployment is still redacted after later changes", async () => {
  using world = await cluster(2);
  const [n0, n1] = world.daemons;
  await apply(n0, "{{secrets.key}}", { key: 1 }, "-wait");
  const deployed = await n0.gcheck("deploy f.json -yes -stage-delay 0s", {
    input: {
      schedules: { tls: { file: "c.json", every: "1h", nodes: "n1" } },
      secrets: { key: { nodes: "n*", env: "key" } },
    },
    file: { ...role("{{secrets.key}}"), ok: { type: "file_exists", path: "/srv/missing" } },
    context: { variable: (name: string) => name === "key" ? "key-value-2" : undefined },
  });
  assertStringIncludes(deployed.stdout, "its new value was dropped");
  await apply(n0, "{{secrets.key}} and more", { key: 3 }, "-wait");
  const { stderr } = await n0.gcheck("schedule rollback tls -dry-run");
  assertMatch(stderr, /was sent with version 1;/, "the restored schedule still names its version");
  await apply(n0, "{{secrets.key}}", { key: 4 }, "-wait");
  n1.machine.files.set("/app.log", "ERROR key-value-2\n");
  const file = { log: { type: "log", path: "/app.log", regex: "ERROR" } };
  const { stdout } = await n0.gcheck("check c.json -nodes n1", { file });
  assertStringIncludes(stdout, "ERROR (former {{secrets.key}})");
});

Deno.test("schedule rollback and its dry run warn of a secret that has changed since", async () => {
  using world = await cluster(1);
  const [n0] = world.daemons;
  const add = (every: string) =>
    n0.gcheck(`schedule add tls -file c.json -every ${every}`, { file: role("{{secrets.key}}") });
  await set(n0, "secret set key -nodes n0", "first-value");
  await add("1h");
  await add("2h");
  assertEquals((await n0.gcheck("schedule rollback tls -dry-run")).stderr, "");
  await set(n0, "secret set key -nodes n0", "second-value");
  const token = parseNamedToken((await n0.gcheck("token create v -role view")).stdout.trim());
  for (const [flags, options] of [[" -dry-run", { token }], [" -dry-run", {}], ["", {}]]) {
    const { status, stderr } = await n0.gcheck(`schedule rollback tls${flags}`, options);
    assertMatch(stderr, /key stays at version 2, .* version 1; .*"gcheck secret rollback key"/);
    assertEquals(status, 0);
  }
});

Deno.test("a secret only for a stopped member is refused with that reason, and beside another it arrives later", async () => {
  using world = await cluster(3);
  const [first, , stopped] = world.daemons;
  await stopped.shutDown();
  await world.pass(5_000);
  const { status, stderr } = await set(first, "secret set db -nodes n2", "first-value");
  assertEquals(status, 2);
  assertStringIncludes(stderr, "all members of the target have stopped or left (n2)");
  assertEquals((await set(first, "secret set db -nodes n1,n2", "first-value")).status, 0);
  await stopped.start();
  await world.passUntil(() => stores(stopped, "first-value"), 120_000);
});
