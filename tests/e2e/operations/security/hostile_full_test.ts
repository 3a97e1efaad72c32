/**
 * What strangers cost a daemon who hold connections to both of its ports, and whether it still serves
 * members and clients and runs actions meanwhile. All come from one address, the loopback.
 */
import { assert, assertEquals, assertLess } from "@std/assert";
import { print } from "../../../../scripts/print.ts";
import {
  Attack,
  type Behaviour,
  dribbling,
  pouring,
  silent,
} from "../../../support/faults/attack.ts";
import { PATIENCE_MS, startCluster, type TestCluster } from "../../../support/cluster.ts";
import { withOpenFiles } from "../../../support/faults/open_files.ts";
import { residentBytes } from "../../../support/faults/storm.ts";

const ignore = Deno.build.os !== "linux";
const because = ignore ? " (skipped, this machine lacks /proc)" : "";

/** More memory than this no stranger may cost who sends less than a message. */
const COST_MAX_BYTES = 50 * 1024 * 1024;
/** Open files that each daemon may have: fewer than the connections to each port. */
const OPEN_FILES = 512;
const CONNECTIONS = 1_200;
/** Several rounds of probes, and longer than any deadline of a connection. */
const ATTACK_MS = 11_000;

/** The beginnings of user messages of 4 GiB and of 8 MiB (memberlist), and of a hello of 1,000 bytes. */
const HUGE_MESSAGE = Uint8Array.fromHex("0881aa557365724d73674c656eceffffffff");
const LARGE_MESSAGE = Uint8Array.fromHex("0881aa557365724d73674c656ece00800000");
const HELLO = Uint8Array.fromHex("000003e884a474797065a568656c6c6f".padEnd(80, "0"));

/** What strangers do with their connections to each port. */
interface Strangers {
  readonly what: string;
  readonly node: Behaviour;
  readonly client: Behaviour;
}

const STRANGERS: readonly Strangers[] = [
  { what: "are silent", node: silent, client: silent },
  { what: "send a byte a second", node: dribbling(LARGE_MESSAGE), client: dribbling(HELLO) },
  {
    what: "declare 4 GiB",
    node: pouring(HUGE_MESSAGE),
    client: pouring(Uint8Array.fromHex("ffffffff")),
  },
];

Deno.test({ name: `strangers who hold a daemon's connections${because}`, ignore }, async (test) => {
  await using cluster = await startCluster({
    size: 3,
    wrap: () => withOpenFiles({ soft: OPEN_FILES, hard: OPEN_FILES }),
  });
  const file = cluster.writeChecks("checks.json", {
    root: { type: "file_exists", path: "/" },
    repaired: { type: "file_exists", path: cluster.path("never"), action: "exit 7", recheck: "0" },
  });
  await cluster.check(file);
  for (const strangers of STRANGERS) {
    await test.step(`2 x ${CONNECTIONS} that ${strangers.what}`, () =>
      besiege({ cluster, file, ...strangers }));
  }
});

interface Siege extends Strangers {
  readonly cluster: TestCluster;
  readonly file: string;
}

async function besiege({ cluster, file, node, client }: Siege) {
  const victim = cluster.origin;
  const since = cluster.nodes.map(({ events }) => events.all.length);
  const before = residentBytes(victim.pid);
  let [most, honest] = [0, 0];
  {
    const connections = CONNECTIONS;
    await using onNode = new Attack({ to: victim.address, connections, behaviour: node });
    await using onClient = new Attack({
      to: victim.clientAddress,
      connections,
      behaviour: client,
    });
    using _watch = every(100, () => {
      most = Math.max(most, residentBytes(victim.pid));
    });
    const end = performance.now() + ATTACK_MS;
    // A busy machine takes longer to open them.
    const allOpened = () => Math.min(onNode.opened, onClient.opened) >= CONNECTIONS;
    while (performance.now() < end + (allOpened() ? 0 : PATIENCE_MS)) {
      await assertBatchRuns(cluster, file);
      honest++;
    }
    const opened = [onNode.opened, onClient.opened];
    assert(allOpened(), `only ${opened} connections were opened`);
    print(
      `    ${opened.join(" and ")} connections: ${
        Math.round((most - before) / 2 ** 20)
      } MiB more; ` +
        `${honest} batches meanwhile`,
    );
  }
  assertLess(most - before, COST_MAX_BYTES, `it cost ${most - before} bytes`);
  // A busy machine may cause a suspicion, which the victim must be able to refute.
  const failures = cluster.nodes.flatMap((node, index) =>
    node.events.all.slice(since[index])
      .filter(({ event }) => event === "failed")
      .map(({ event, name }) => `${node.name}: ${event} ${name}`)
  );
  assertEquals(failures, []);
}

/** The answers of the others come to the first one's node port. */
async function assertBatchRuns(cluster: TestCluster, file: string): Promise<void> {
  const { states, stderr, result } = await cluster.check(file);
  assertEquals({ states, stderr }, { states: { done: cluster.names }, stderr: "" });
  const actions = cluster.names.map((name) => result(name, "repaired")?.action);
  assertEquals(
    actions.map((action) => action?.code),
    cluster.names.map(() => 7),
    actions[0]?.reason,
  );
}

function every(ms: number, call: () => void): Disposable {
  const timer = setInterval(call, ms);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
