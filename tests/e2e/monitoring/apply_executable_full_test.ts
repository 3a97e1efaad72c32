/** `apply`, staged versions, `rollback` and `export` on signed daemons behind a real HAProxy. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { encodeFrame, readFrame } from "../../../lib/daemon/api/frames.ts";
import { CLIENT_FRAME_MAX_BYTES } from "../../../lib/base/limits.ts";
import { DenoNetwork } from "../../../lib/base/deno/net/network.ts";
import { passBytes } from "../../../lib/base/platform/pass_bytes.ts";
import type { ByteStream } from "../../../lib/base/platform/runtime.ts";
import { TestCluster } from "../../support/cluster.ts";
import { freePort } from "../../support/free_port.ts";
import { Haproxy, hasHaproxy } from "../../support/haproxy.ts";
import type { Json } from "../../support/http_client.ts";
import { eventually, mustRun, TestProcess } from "../../support/process.ts";
import { commandOf, PROJECT } from "../../support/programs.ts";

const NAMES = ["n1", "n2", "n3"];
/** The hello and the proof of a client. */
const HANDSHAKE_FRAMES = 2;
const isSkipped = !await hasHaproxy();

/** Runs `gcheck` and kills it when it begins its request number `at`. Returns whether it got so far. */
async function killedAt(at: number, address: string, args: readonly string[]): Promise<boolean> {
  const network = new DenoNetwork();
  const relay = network.listenStreams({ host: "127.0.0.1", port: 0 });
  const server = `-server=127.0.0.1:${relay.local.port}`;
  await using client = new TestProcess(commandOf("gcheck", [server, ...args]));
  let requests = 0;
  const passRequests = async (inner: ByteStream, outer: ByteStream) => {
    const limits = { maxBytes: CLIENT_FRAME_MAX_BYTES };
    for (let frames = 1;; frames++) {
      const frame = await readFrame(inner, limits);
      if (frame === undefined) break;
      if (frames > HANDSHAKE_FRAMES && ++requests >= at) return await client.stop("SIGKILL");
      await outer.write(encodeFrame(frame));
    }
  };
  const carry = async (inner: ByteStream) => {
    const daemon = { host: "127.0.0.1", port: +address.split(":")[1]! };
    const outer = await network.connect(daemon, { timeoutMs: 30_000 });
    const replies = passBytes(outer, inner, 64 * 1024);
    await Promise.allSettled([passRequests(inner, outer)]);
    inner.close();
    outer.close();
    await replies;
  };
  const relaying = (async () => {
    const copies: Promise<void>[] = [];
    while (true) {
      const inner = await relay.accept();
      if (inner === undefined) break;
      copies.push(carry(inner));
    }
    await Promise.all(copies);
  })();
  await client.status;
  relay.close();
  await relaying;
  return requests >= at;
}

Deno.test({
  name: `a fleet follows its file${isSkipped ? " (skipped, this test needs haproxy)" : ""}`,
  ignore: isSkipped,
}, async (t) => {
  /** Only /up exists. */
  await using site = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url }) => {
    const [, path] = new URL(url).pathname.split("/");
    return new Response("", { status: path === "up" ? 200 : 404 });
  });
  await using cluster = new TestCluster();
  const write = (name: string, text: string) =>
    Deno.writeTextFileSync(cluster.path(name), text, { mode: 0o600 });
  const keygen = ["keygen", "-sign", "-name=ops", `-out=${cluster.path("ops.key")}`];
  write("trusted", await mustRun(commandOf("gcheck", keygen)));
  const sign = `-sign=${cluster.path("ops.key")}`;
  const servers: Record<string, { address: string; healthPort: number }> = {};
  for (const name of NAMES) {
    const healthPort = freePort();
    servers[name] = { address: `127.0.0.1:${site.addr.port}`, healthPort };
    const flags = [`-http=127.0.0.1:${healthPort}`, `-trusted-keys=${cluster.path("trusted")}`];
    await cluster.add(name, { flags, tags: { role: "web" } });
  }
  await cluster.together();
  await using proxy = await Haproxy.start({ servers, healthPath: "/healthz/web" });
  const serves = (names: string[]) =>
    eventually(async () => assertEquals(await proxy.serving(), names), { intervalMs: 100 });

  const gcheck = async (status: number, line: string, node = 0) => {
    const { code, stdout, stderr } = await cluster.node(node).gcheck(line.split(" "));
    assertEquals(code, status, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  const json = async (line: string, node = 0): Promise<Json> =>
    JSON.parse((await cluster.node(node).gcheck([...line.split(" "), "-o=json"])).stdout);
  const page = (path: string) => ({
    type: "http",
    url: `http://127.0.0.1:${site.addr.port}/${path}/{{node.name}}`,
  });
  const exists = (name: string) => ({ type: "file_exists", path: cluster.path(name) });
  const setWeb = (checks: object) => cluster.writeChecks("web.json", { ...checks });
  const fleet = cluster.path("fleet.yaml");
  const apply = `apply ${fleet} ${sign} -batch-size=1,50%`;
  const killInFirstStage = async () => {
    const args = [
      `-server=${cluster.origin.clientAddress}`,
      ...apply.split(" "),
      "-stage-delay=1h",
    ];
    await using client = new TestProcess(commandOf("gcheck", args));
    await eventually(async () => assertMatch(await gcheck(0, "schedule list"), /runs only on/));
    await client.stop("SIGKILL");
  };
  const WEB = "schedules:\n  web: { file: web.json, every: 1m, target: role=web }\n";

  await t.step("a first version that fails is removed; a good one reaches all", async () => {
    write("fleet.yaml", `${WEB}  later: { file: later.json, every: 1h }\n`);
    setWeb({ page: page("first") });
    write("later.json", '{"root": {"type": "file_exist"}}');
    assertStringIncludes(await gcheck(2, apply), "later.json");
    cluster.writeChecks("later.json", { root: exists("") });
    assertMatch(await gcheck(1, apply), /failed on n\d: check page[^]*Deploy failed/);
    setWeb({ page: page("up") });
    await gcheck(1, `apply ${fleet} -dry-run -strict`);
    await killInFirstStage();
    assertMatch(await gcheck(0, apply), /stage 2 of web[^]*\nschedule web deployed/);
    await serves(NAMES);
    const { schedules } = await json(apply);
    assertEquals(schedules.map(({ result }: Json) => result), ["unchanged", "unchanged"]);
  });

  await t.step("only -prune removes", async () => {
    write("fleet.yaml", WEB);
    assertStringIncludes(await gcheck(0, `apply ${fleet} -dry-run -strict`), "-prune: later");
    assertStringIncludes(await gcheck(0, `${apply} -prune`), "schedule later removed");
  });

  await t.step("a typo reaches one member, wherever gcheck is killed", async () => {
    setWeb({ page: page("typo") });
    const canaries = new Set<string>();
    for (let at = 3; await killedAt(at, cluster.origin.clientAddress, apply.split(" ")); at += 4) {
      const { staged_nodes: staged = [] } = await json("schedule show web", 2);
      const text = await gcheck(1, apply);
      const [, failed] =
        /failed on (n\d): check page: .*404[^]*rolling back schedule web/.exec(text) ?? [];
      assert(failed, text);
      for (const node of [...staged, failed]) canaries.add(node);
      await serves(NAMES);
    }
    await serves(NAMES);
    assertEquals(canaries.size, 1);
  });

  await t.step("all members show an interrupted roll-out, and rollback ends it", async () => {
    setWeb({ page: page("up"), added: exists("") });
    await killInFirstStage();
    await eventually(async () =>
      assertMatch(await gcheck(0, "schedule list", 1), /web.*schedule rollback web/)
    );
    await gcheck(0, `schedule rollback web ${sign}`, 2);
    assertEquals((await json("schedule show web")).staged_nodes, undefined);
    await serves(NAMES);
  });

  await t.step("a repair counts as passing, and so does what failed before", async () => {
    const broken = exists("missing");
    setWeb({ page: page("up"), broken });
    await gcheck(0, `apply ${fleet} ${sign}`);
    await serves([]);
    const made = exists("made-{{node.name}}");
    setWeb({ page: page("up"), broken, made: { ...made, action: `sleep 1; touch ${made.path}` } });
    const add = `schedule add web -file=${cluster.path("web.json")} -every=1m -max-repairing=1`;
    assertMatch(
      await gcheck(0, `${add} ${sign} -batch-size=2 -stage-delay=0s -comment=more`),
      /stage 2 of web/,
    );
  });

  await t.step("a stage of a cron schedule repairs nothing before its time", async () => {
    const action = `touch ${cluster.path("early")}`;
    const file = cluster.writeChecks("cron.json", { early: { ...exists("early"), action } });
    await gcheck(0, `schedule add cron -file=${file} -cron=@yearly -batch-size=1 ${sign}`);
    assertEquals(await Deno.stat(cluster.path("early")).catch(() => "absent"), "absent");
  });

  await t.step(
    "rollback restores the version before, and every node knows who did what",
    async () => {
      const output = await gcheck(0, `schedule rollback web ${sign} -comment=undo`, 1);
      assertMatch(output, /- max-repairing: 1\n[^]*check made\n[^]*web rolled back/);
      await gcheck(0, `schedule pause web ${sign} -comment=wait`);
      const shown = await gcheck(0, "schedule show web", 2);
      assertMatch(shown, /through n2, signed by ops\n.* at \d.* by \S+: undo\n.*by \S+: wait\n/);
      assertMatch(
        await gcheck(0, "history web -v", 2),
        /staged.*more[^]*rolled back.*undo[^]*wait/,
      );
      assertStringIncludes(await gcheck(3, apply), "it is paused");
    },
  );

  await t.step("an export of all examples applies without a change", async () => {
    write(
      "odd.yaml",
      `
      service: { type: command, command: 'echo {{"{{"}}.x}} {{tags.role}} "it''s"', skip: true }
      "1": { action: "echo {{node.name}}", type: file_exists, path: "/{{tags.role}}", recheck: 0s,
        retry: { attempts: 2 }, only_if: { type: file_exists, path: "/{{node.name}}" },
        depends_on: [service], title: 'no {{"{{"}}tags.role}}', serial: x, detach: true }`,
    );
    write(
      "fleet.yaml",
      `schedules:
      examples: { file: [${PROJECT}/examples], cron: 0 4 * * *, time-zone: Europe/Berlin, nodes: "later[1,3]" }
      odd: { file: odd.yaml, every: 1d, target: role=none, max-failures: 2, arbiters: [n1, n2, n3] }`,
    );
    await gcheck(0, `apply ${fleet} ${sign}`);
    const backup = cluster.path("backup/new");
    assertStringIncludes(await gcheck(0, `schedule export ${backup}`, 1), "wrote 4 schedules");
    await gcheck(0, `apply ${backup}/fleet.yaml -prune -dry-run -strict`, 2);
    assertStringIncludes(await gcheck(2, `schedule export ${backup}`), "is not overwritten");
  });
});
