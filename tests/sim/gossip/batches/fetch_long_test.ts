/** `gcheck fetch` among whole daemons, with members and a network that fail. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { concat } from "@std/bytes";
import { HostError } from "../../../../lib/base/errors.ts";
import { memberFolder } from "../../../../lib/cli/fetched_files.ts";
import type { DownloadFolder } from "../../../../lib/base/platform/downloads.ts";
import { DaemonWorld, type WorldDaemon } from "../../simulator/daemons.ts";

const PATH = "/app.log";
const LARGE = Uint8Array.from({ length: 700_001 }, (_, index) => index % 251);

/** A folder in memory. */
class MemoryFolder implements DownloadFolder {
  readonly files = new Map<string, Uint8Array>();
  /** The number of files that are neither finished nor discarded. */
  partial = 0;
  onWrite = () => {};

  create(subfolder: string, name: string) {
    const parts: Uint8Array[] = [];
    this.partial++;
    return {
      write: (data: Uint8Array) => {
        parts.push(data.slice());
        this.onWrite();
      },
      finish: () => {
        this.files.set(`${subfolder}/${name}`, concat(parts));
        this.partial--;
      },
      discard: () => void this.partial--,
    };
  }

  has(subfolder: string, name: string): boolean {
    return this.files.has(`${subfolder}/${name}`);
  }

  close(): void {}

  /** Whether a member's copy has exactly these bytes. */
  holds(node: string, bytes: Uint8Array): boolean {
    return this.files.get(`${node}/app.log`)?.toBase64() === bytes.toBase64();
  }
}

function put({ machine }: WorldDaemon, content: Uint8Array | string): void {
  machine.files.set(PATH, content);
  machine.readBytes = 65_536;
}

async function fetch(origin: WorldDaemon, flags = "", folder = new MemoryFolder()) {
  const line = `fetch ${PATH} out -output json ${flags}`.trim();
  const { status, stdout } = await origin.gcheck(line, { folder });
  assertEquals(folder.partial, 0);
  const { nodes } = JSON.parse(stdout);
  const ends = nodes.map(({ status, reason }) => reason ? `${status}: ${reason}` : status);
  return { status, nodes, ends, folder };
}

Deno.test("files arrive whole over a bad network, and members without one are named", async () => {
  using world = await DaemonWorld.of(4);
  const [n0, n1, n2, n3] = world.daemons;
  put(n0, LARGE);
  put(n1, LARGE.subarray(5));
  put(n2, "");
  world.network.quality = { loss: 0.1, delayMs: 75, jitterMs: 30, duplicate: 0.1 };
  let calls = 0;
  n0.callsPass = ({ method }) => method !== "file.read" || ++calls % 5 > 0;
  const { status, ends, folder } = await fetch(n0);
  assertEquals(ends, ["fetched", "fetched", "fetched", `missing: ${PATH} does not exist`]);
  assertEquals([status, folder.files.size], [1, 3]);
  assert(folder.holds("n0", LARGE) && folder.holds("n1", LARGE.subarray(5)));
  assert(folder.holds("n2", new Uint8Array()));
  const events = ({ audit }: WorldDaemon) =>
    audit.filter(({ path }) => path === PATH).map(({ event, outcome }) => outcome ?? event);
  assertEquals(events(n0), ["fetch_requested", "fetch_started", "fetched"]);
  assertEquals(events(n3), ["fetch_started", "missing"]);
  assertEquals(world.daemons.map(({ machine }) => machine.openFiles), [0, 0, 0, 0]);
});

Deno.test("a member that dies leaves no partial file, and its earlier copy is named", async () => {
  using world = await DaemonWorld.of(3);
  const [n0, n1] = world.daemons;
  for (const daemon of world.daemons) put(daemon, LARGE);
  const { folder } = await fetch(n0, "-nodes n1");
  put(n1, LARGE.subarray(1));
  folder.onWrite = () => n1.kill();
  const cut = await fetch(n0, "-nodes n1", folder);
  assertEquals([cut.status, cut.nodes[0].status], [3, "unreached"]);
  assertEquals(cut.nodes[0].stale_file, "out/n1/app.log");
  assert(folder.holds("n1", LARGE));
  await world.pass(60_000);
  assertEquals((await fetch(n0)).ends, ["fetched", "unreached: it has failed", "fetched"]);
  const alive = await fetch(n0, "-alive-only");
  assertEquals([alive.status, alive.nodes[1].status], [0, "left_out"]);
});

Deno.test("if the origin dies, the report has the gap, and the member closes its file", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  put(n1, LARGE);
  const folder = new MemoryFolder();
  folder.onWrite = () => n0.kill();
  const { status, ends } = await fetch(n0, "-nodes n1", folder);
  assertEquals([status, folder.files.size], [3, 0]);
  assertMatch(ends[0], /^unreached: the gossipcheckd at/);
  await world.pass(100_000);
  assertEquals([n1.machine.openFiles, n1.audit.at(-1).outcome], [0, "error"]);
});

Deno.test("a file that changes meanwhile arrives as one state of it, or not at all", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  const cases = [
    [concat([LARGE, LARGE]), {}, /^fetched: grew meanwhile/],
    [LARGE, { modifiedMs: 1 }, /^fetched$/],
    [LARGE.subarray(1), { identity: "1:2" }, /^fetched: replaced or removed/],
    [LARGE.toReversed(), { modifiedMs: 1 }, /^error: .* was rewritten while it was read/],
    [concat([Uint8Array.of(9), LARGE]), {}, /^error: .* was rewritten/],
    [LARGE.subarray(0, 9), {}, /^error: .* was rewritten/],
  ] as const;
  for (const [content, status, expected] of cases) {
    put(n1, LARGE);
    n1.machine.statuses.clear();
    const folder = new MemoryFolder();
    folder.onWrite = () => {
      put(n1, content);
      n1.machine.statuses.set(PATH, status);
    };
    const { ends: [end] } = await fetch(n0, "-nodes n1", folder);
    assertMatch(end, expected);
    assert(end.startsWith("fetched") ? folder.holds("n1", LARGE) : folder.files.size === 0);
  }
});

Deno.test("a slow file system is waited for, and a large file is not sent", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  put(n1, LARGE);
  n1.machine.stalling.set(PATH, new Promise((done) => world.operator.after(9_000, done)));
  assertEquals((await fetch(n0, "-nodes n1 -timeout 5s")).ends, ["fetched"]);
  assertEquals((await fetch(n0, "-nodes n1 -max-size 100K")).ends, [
    `error: ${PATH} is 700001 bytes long; maximum 100K: raise -max-size`,
  ]);
});

Deno.test("each restriction of a node holds for a fetch", async () => {
  using world = await DaemonWorld.of(1);
  await world.add("n1", { noActions: true });
  await world.add("n2", { checkTypes: ["file_exists"] });
  await world.add("n3", { insecure: false });
  await world.pass(5_000);
  for (const daemon of world.daemons) put(daemon, "private");
  const [n0, n1, , n3] = world.daemons;
  const { status, ends, folder } = await fetch(n0);
  assertEquals([status, [...folder.files.keys()]], [1, ["n0/app.log"]]);
  ["-no-actions", "checks of type command", "needs -keyring-file or -insecure"]
    .forEach((text, index) => assertStringIncludes(ends[index + 1], text));
  assertEquals(n1.audit.at(-1).event, "fetch_refused");
  assertEquals((await fetch(n3, "-nodes n3")).ends, ["fetched"]);
  n3.audit.push = () => {
    throw new HostError("the audit log cannot be written");
  };
  assertEquals((await fetch(n3, "-nodes n3")).ends, ["error: the audit log cannot be written"]);
});

Deno.test("the name of a member leads to a folder of its own", () => {
  assertEquals(
    ["web-1.example", "größe", "..", ".", "../a", "/etc", "%2Fetc", "a\0\n"].map(memberFolder),
    ["web-1.example", "größe", "%2E.", "%2E", "%2E.%2Fa", "%2Fetc", "%252Fetc", "a%00%0A"],
  );
});
