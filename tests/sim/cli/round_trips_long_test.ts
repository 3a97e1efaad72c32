/**
 * The round trips of each command to its daemon, those of TCP and TLS included. They are counted as the
 * longest chain of messages in which each one waits for the one before, so no time is measured.
 */
import { assert, assertEquals, assertStringIncludes, fail } from "@std/assert";
import {
  type NamedToken,
  parseNamedToken,
} from "../../../lib/operations/security/tokens/named_token.ts";
import { Client } from "../../../lib/daemon/api/client.ts";
import { PARALLEL_REQUESTS_MAX } from "../../../lib/daemon/api/multiplexing.ts";
import { DEFAULT_CLIENT_PORT, INPUT_IN_BATCH_MAX_BYTES } from "../../../lib/base/limits.ts";
import type { CommandContext } from "../../../lib/cli/commands/context.ts";
// Commands load these after their first request, while virtual time would pass.
import "../../../lib/cli/commands/batches/failed_of.ts";
import "../../../lib/cli/commands/guard.ts";
import "../../../lib/cli/commands/sign_entries.ts";
import { generateSigningKey } from "../../../lib/operations/security/signing.ts";
import { COMMANDS } from "../../../lib/cli/definitions/groups.ts";
import { formatKeyringFile } from "../../../lib/gossip/wire/keyring.ts";
import type { ByteStream, Timers } from "../../../lib/base/platform/runtime.ts";
import { onLaptop } from "../operations/security/operators.ts";
import { check, DaemonWorld, WorldDaemon } from "../simulator/daemons.ts";
import { startCommand } from "../simulator/gcheck.ts";
import { SeededRandom } from "../simulator/time.ts";

const [QUESTION, CHANGE] = [4, 6];
/** A question that needs the answer to another one. */
const FOLLOW_UP = 5;
const TCP_AND_TLS = 2;
/** How long a message to the daemon takes: requests that are made together leave before any reply. */
const DELAY_MS = 200;

/** The commands that ask no daemon, or that set up their own host. */
const LOCAL = [
  ...["add", "validate", "local-check", "convert", "keygen", "completion", "help", "version"],
  ...["init", "join-token", "join", "leave", "connect"],
];

/** A command line, its most round trips, and its exit code. */
type Row = readonly [line: string, trips: number, status?: number];

/** Counts the connections and round trips of one command. */
class TripCounter {
  connections = 0;
  /** The length of the longest chain that has reached the client. */
  chain = 0;

  /** Delays what the client writes, and counts. */
  wrap(stream: ByteStream, timers: Timers): ByteStream {
    this.connections++;
    let [delivered, writing] = [0, Promise.resolve()];
    return {
      remote: stream.remote,
      close: () => stream.close(),
      read: async (buffer) => {
        const count = await stream.read(buffer);
        this.chain = Math.max(this.chain, delivered);
        return count;
      },
      write: (written) => {
        const bytes = written.slice();
        const length = this.chain + 1;
        timers.after(DELAY_MS, () => {
          delivered = length;
          writing = writing.then(() => stream.write(bytes)).catch(() => {});
        });
        return Promise.resolve();
      },
    };
  }
}

/** The files and the token of a command, and the parts of its context that differ. */
type Options = { file?: object; input?: object; token?: NamedToken } & Partial<CommandContext>;

/** Runs commands far from the first daemon, and asserts what their rows say. */
function farClient(world: DaemonWorld) {
  const { operator, daemons: [node] } = world;
  const { clock } = operator.host;
  const random = new SeededRandom("far client");
  return async (
    [line, most, expected = 0]: Row,
    options: Options = {},
  ) => {
    const { file = check("ok"), input, token = node.token, ...context } = options;
    const counter = new TripCounter();
    const client = new Client({
      network: {
        resolve: (name) => operator.resolve(name),
        connect: async (to, limits) => counter.wrap(await operator.connect(to, limits), operator),
      },
      server: { host: node.host.address.host, port: DEFAULT_CLIENT_PORT },
      timeoutMs: 5_000,
      timers: operator,
      clock,
      random,
      token,
    });
    const parts = { file, input, client, clock, timers: operator, random, context };
    const { ended } = await startCommand(line.split(" "), parts);
    const result = await world.until(ended.finally(() => client.close()), 600_000);
    assertEquals(result.status, expected, `${line}: ${result.stdout}${result.stderr}`);
    const trips = TCP_AND_TLS + counter.chain;
    assert(trips <= most, `${line} takes ${trips} round trips; maximum ${most}`);
    assertEquals(counter.connections, 1, line);
    return result;
  };
}

function fleetOf(count: number, every = "1h") {
  const keys = (index: number) => ({ file: "c.json", every: index === 0 ? every : "1h" });
  const names = Array.from({ length: count }, (_, index) => [`s${index}`, keys(index)]);
  return { schedules: Object.fromEntries(names) };
}

Deno.test("a question takes at most 4 round trips, and a change 6, on one connection", async () => {
  using world = new DaemonWorld({ settings: { keyringFile: "keys" } });
  for (const name of ["n0", "n1", "n2"]) {
    const daemon = new WorldDaemon(world, name);
    daemon.files.set("keys", formatKeyringFile([new Uint8Array(32).fill(1)]));
    world.daemons.push(daemon);
    await daemon.start();
  }
  await world.pass(5_000);
  const [n0, , n2] = world.daemons;
  const far = farClient(world);
  const covered = new Set<string>();
  const run = async (rows: readonly Row[], options: Options = {}) => {
    for (const row of rows) {
      const [command = "", step] = row[0].split(" ");
      covered.add(command).add(`${command} ${step}`);
      await far(row, options);
    }
  };
  await run([
    ["schedule add base -file c.json -every 10s", CHANGE],
    ["schedule add base -file c.json -every 5s", CHANGE],
    ["schedule rollback base", CHANGE],
    ["schedule pause base", CHANGE],
    ["schedule resume base", CHANGE],
    ["schedule run base", CHANGE],
    ["schedule list", QUESTION],
    ["schedule show base", QUESTION],
    ["render base/none -nodes n0", QUESTION, 2],
    ["apply f.json -dry-run", QUESTION],
    ["plan f.json", FOLLOW_UP],
  ], { input: fleetOf(3) });
  // With a change it waits for the members, and so asks again and again.
  await run([["deploy f.json", FOLLOW_UP]], { input: fleetOf(0) });
  const readSecret = () => Promise.resolve(generateSigningKey());
  await run([["keys sign -sign key -force", CHANGE]], { readSecret });
  // These members require no signatures, so it ends after its plan.
  await run([["keys trust ada -sign ada -yes", FOLLOW_UP, 2]], onLaptop().context);
  await run([["schedule export out", QUESTION]], {
    checkFile: { read: () => Promise.resolve(undefined), extend() {} },
    createFolder() {},
    createSecret() {},
  });
  await world.pass(15_000);
  await run([
    ["check -file c.json", QUESTION],
    ["check -file c.json -healthy base -batch-size 2 -expires 1h", CHANGE],
    ["run -dry-run true", QUESTION],
    ["reboot -dry-run", CHANGE, 1],
    ["patch -dry-run -no-wait", CHANGE],
    ["tags set role=web", CHANGE],
    ["run -dry-run -target role=web true", QUESTION],
    ["list-members -target role=web", QUESTION],
    ["facts", QUESTION],
    ["status", QUESTION],
    ["status -target role=web", QUESTION],
    ["status -v -nodes n0,n1", QUESTION],
    ["status -v -nodes n*", FOLLOW_UP],
    ["history", QUESTION],
    ["deployments", QUESTION],
    ["rollback -to nothing", FOLLOW_UP, 2],
    ["history none -nodes n1", QUESTION],
    ["results", QUESTION],
    ["results -nodes nobody", QUESTION, 2],
  ]);
  await run([["run -dry-run -target role=web true", QUESTION]]);
  await run([["copy -no-wait large /srv/large", CHANGE]], {
    readInput: () => Promise.resolve({ bytes: new Uint8Array(2 * INPUT_IN_BATCH_MAX_BYTES) }),
  });
  const folder = { create: () => fail("no member has the file"), has: () => false, close() {} };
  await run(
    [["fetch /none out", QUESTION, 1], ["fetch -target role=web /none out", FOLLOW_UP, 1]],
    {
      openDownloadFolder: () => Promise.resolve(folder),
    },
  );

  for (const each of world.daemons) each.break("ok");
  const stopped = await n0.gcheck("check -file c.json -batch-size 1 -max-failures 0 -output json", {
    file: check("ok"),
  });
  const id = JSON.parse(stopped.stdout).batch.slice(0, 20);
  await world.pass(15_000);
  await run([
    [`results ${id}`, QUESTION, 1],
    [`check -file c.json -failed-of ${id}`, CHANGE, 1],
    [`resume ${id}`, CHANGE, 1],
    [`pause ${id}`, CHANGE],
    [`cancel ${id}`, CHANGE],
    ["ack base", CHANGE],
    ["accept base/ok -for 1h -comment known", CHANGE],
    ["silence add -schedule base -target role=web -for 1h", CHANGE],
    ["silence list", QUESTION],
    ["maintenance start -nodes n1", CHANGE],
    ["maintenance end -nodes n1", CHANGE],
  ]);
  const { silences } = JSON.parse((await n0.gcheck("silence list -output json")).stdout);
  await run([[`silence remove ${silences[0].id}`, CHANGE]]);
  await run([
    ["tags unset role", CHANGE],
    ["schedule remove base", CHANGE],
    ["token create ci -role view -expires 1h", CHANGE],
    ["token list", QUESTION],
    ["token revoke ci", CHANGE],
    ["notify test", QUESTION, 2],
    ["ui", QUESTION, 2],
    ["keys list", QUESTION],
    ["keys install -key-file key", CHANGE],
    ["keys use -key-file key", CHANGE],
    ["keys remove -key-file key", CHANGE, 1],
  ], { readSecret: () => Promise.resolve(new Uint8Array(32).fill(7).toBase64()) });
  await run([
    ["secret set db -nodes n1", CHANGE],
    ["secret set db -nodes n1", CHANGE],
    ["secret list", QUESTION],
  ]);
  await run([["secret set db -nodes n1", CHANGE]], {
    readInput: () => Promise.resolve({ bytes: new TextEncoder().encode("another") }),
  });
  await run([["secret send f.json", QUESTION]], {
    input: { ...fleetOf(1), secrets: { db: { nodes: "n1", file: "db" } } },
  });
  await run([
    ["secret send", QUESTION],
    ["notify set a.json", CHANGE],
    ["notify list", QUESTION],
    ["notify remove ops", CHANGE],
  ], { input: { notify: [{ name: "ops", webhook: "http://receiver.test/hook" }] } });
  await run([["secret rollback db", CHANGE], ["secret remove db", CHANGE]]);
  n2.kill();
  await world.pass(60_000);
  await run([["forget n2", CHANGE]]);

  const missing = Object.entries(COMMANDS).filter(([name]) => !LOCAL.includes(name))
    .flatMap(([name, { steps }]) => steps ? Object.keys(steps).map((s) => `${name} ${s}`) : name)
    .filter((name) => !covered.has(name));
  assertEquals(missing, [], "each command needs a row in this test");
});

Deno.test("unchanged schedules add no round trip to apply", async () => {
  using world = await DaemonWorld.of(2);
  const [n0] = world.daemons;
  const far = farClient(world);
  const count = PARALLEL_REQUESTS_MAX + 8;
  const file = { conf: { type: "file_equals", path: "/etc/a", content: "hidden" } };
  await n0.gcheck("apply f.json", { input: fleetOf(count), file });
  const { stdout } = await far(["apply f.json -output json", FOLLOW_UP], {
    input: fleetOf(count),
    file,
  });
  const states = JSON.parse(stdout).schedules.flatMap(({ members }) => members.map((m) => m.state));
  assertEquals(states, Array(2 * count).fill("held"));
  const changed = { input: fleetOf(count / 2, "2h"), file };
  await far(["apply f.json -dry-run", QUESTION], changed);
  await far(["apply f.json", CHANGE], changed);
  // The daemon compares the values that it hides from this role.
  const token = parseNamedToken((await n0.gcheck("token create ci -role view")).stdout.trim());
  await far(["apply f.json -dry-run -strict", FOLLOW_UP], { ...changed, token });
});

Deno.test("an exclusion is compared with the members first, and a mistyped one is refused", async () => {
  using world = await DaemonWorld.of(1);
  const far = farClient(world);
  await world.daemons[0].gcheck("tags set role=web");
  const line = "run -dry-run -target role!=wbe true";
  const problem = 'no member has the value "wbe" of "role", so none is excluded: the nearest ' +
    'known one is "web"';
  const typed = await far([line, QUESTION, 2]);
  const remedy = "if your condition is right, write role!~^wbe$";
  assertEquals(typed.stderr, `gcheck: flag -target: ${problem}; ${remedy}; nothing was sent\n`);
  assertEquals(
    (await world.daemons[0].gcheck("results -output jsonl")).stdout.split("\n").length,
    2,
  );
  await far(["run -dry-run -target role!~^wbe$ true", FOLLOW_UP]);
});

Deno.test("a silence for a mistyped member or tag names the nearest one", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  await n0.gcheck("tags set role=web");
  for (const [flag, nearest] of [["-nodes n9", "n0"], ["-target role=wbe", "web"]]) {
    const { status, stderr } = await n0.gcheck(`silence add -for 1m -comment x ${flag}`);
    assertEquals(status, 0);
    assertStringIncludes(stderr, `the nearest known one is "${nearest}"`);
  }
});

Deno.test("the round trips of a deploy without a change do not grow with its schedules", async () => {
  using world = await DaemonWorld.of(2);
  const far = farClient(world);
  await far(["apply f.json", Infinity], { input: fleetOf(10) });
  await world.pass(5_000);
  // The first one records that the schedules now come from another file.
  for (const most of [11, 7]) await far(["deploy g.json", most], { input: fleetOf(10) });
});
