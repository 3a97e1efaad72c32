/**
 * Slips of an operator, and what `gcheck results` says afterwards, through the real programs: on a
 * terminal and in a script, at the origin and at other members.
 * @module
 */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { BatchRecord, ReportRecord } from "../../../lib/model/views/records/json_types.ts";
import { PATIENCE_MS, TestCluster } from "../../support/cluster.ts";
import type { GossipcheckNode } from "../../support/gossipcheck_node.ts";
import { eventually, mustRun } from "../../support/process.ts";
import { commandOf } from "../../support/programs.ts";
import { runOnTerminal, type TerminalOptions, unwrapped } from "../../support/terminal.ts";

function onTerminal(node: GossipcheckNode, args: readonly string[], options?: TerminalOptions) {
  return runOnTerminal(commandOf("gcheck", ["-server", node.clientAddress, ...args]), options);
}

/** Runs the current `gcheck`, also for a daemon of an earlier release. */
function gcheck(node: GossipcheckNode, ...args: string[]) {
  return node.gcheck(args, { unwrapped: true, timeoutMs: 2 * PATIENCE_MS });
}

async function report(node: GossipcheckNode, ...args: string[]): Promise<ReportRecord> {
  const { stdout, stderr } = await gcheck(node, "-output=json", ...args);
  assert(stdout !== "", stderr);
  return JSON.parse(stdout);
}

async function batches(node: GossipcheckNode, ...flags: string[]): Promise<BatchRecord[]> {
  return JSON.parse((await gcheck(node, "-output=json", "results", ...flags)).stdout).batches;
}

/** Waits until every daemon knows every other one. */
async function meet({ nodes }: TestCluster): Promise<void> {
  await eventually(async () => {
    for (const node of nodes) assertEquals((await node.members()).size, nodes.length);
  }, { timeoutMs: PATIENCE_MS });
}

Deno.test("slips, and what happened", async (t) => {
  await using cluster = new TestCluster();
  const web1 = await cluster.add("web-1", {
    tags: { role: "web", note: "a long tag ".repeat(9) + "." },
  });
  const web2 = await cluster.add("web-2", { tags: { role: "web" } });
  const db = await cluster.add("db-1", {
    tags: { role: "db" },
    join: [web1.address, web2.address],
  });
  await meet(cluster);
  const user = Deno.env.get("SUDO_USER") ??
    (await mustRun({ program: "id", args: ["-un"] })).trim();
  const stamp = `echo "$GOSSIPCHECK_NODE" >> ${cluster.path("runs")}`;
  const slip = ["sh", "-c", stamp, "-nodes", "web-2", "-dry-run"];

  await t.step("on a terminal, a slip is refused and nothing is sent", async () => {
    const flags = await onTerminal(web1, ["run", ...slip]);
    assertEquals(flags.code, 2);
    assertMatch(
      unwrapped(flags.screen),
      /^gcheck: -nodes and -dry-run after the command .* nothing was sent\n$/,
    );
    const tag = await onTerminal(web1, ["-target=rol!=db", "run", stamp]);
    assertEquals(tag.code, 2);
    assertStringIncludes(
      unwrapped(tag.screen),
      'tag or fact "rol": the nearest known one is "role"',
    );
    assertEquals(await batches(web1), []);
  });

  await t.step("after --, the words are the command's", async () => {
    const { code, screen } = await onTerminal(web1, ["-nodes=db-1", "run", "--", ...slip]);
    assertEquals([code, screen.includes("warning"), cluster.stamps()], [0, false, ["db-1"]]);
  });

  await t.step("a script is refused too; a guess only warns", async () => {
    for (const args of [["run", ...slip], ["-target=rol!=db", "run", stamp]]) {
      assertEquals([(await gcheck(web1, ...args)).code, cluster.stamps().length], [2, 1]);
    }
    const flags = await gcheck(web1, "run", "sh", "-c", stamp, "--dry-run");
    assertMatch(flags.stderr, /^gcheck: warning: --dry-run after the command/);
    assertEquals([flags.code, cluster.stamps().length], [0, 4]);
    const tag = await onTerminal(web1, ["-target=canary!=true", "run", stamp], {
      redirect: "</dev/null",
    });
    assertMatch(
      unwrapped(tag.screen),
      /gcheck: warning: flag -target: no member has a tag or fact "canary"/,
    );
    assertEquals([tag.code, cluster.stamps().length], [0, 7]);
  });

  const startedAt = new Date().toISOString();
  const path = cluster.path("made-{{node.name}}");
  const file = cluster.writeChecks("repair.json", {
    made: { type: "file_exists", path, action: `touch ${cluster.path("made-")}$GOSSIPCHECK_NODE` },
  });
  const repair = await report(web1, `-file=${file}`, "-target=role=web", "check");
  const repairId = repair.batch!;

  await t.step("any member lists the command, the sender and the repairs", async () => {
    const [newest, ...older] = await eventually(async () => {
      const all = await batches(db);
      assertEquals(all.length, 4);
      return all;
    });
    assertEquals(
      [newest?.checks, newest?.sender, newest?.counts?.repaired],
      [["made"], { user, file: "repair.json" }, 2],
    );
    assertEquals(older.at(-1)?.command, `sh -c '${stamp}' -nodes web-2 -dry-run`);
  });

  await t.step("-since and -nodes select batches, and -nodes results", async () => {
    assertEquals((await batches(db, `-since=${startedAt}`)).map(({ batch }) => batch), [repairId]);
    const ofWeb2 = await batches(db, "-since=1d", "-nodes=web-2");
    assertEquals(ofWeb2.map(({ counts }) => [counts?.targeted, counts?.repaired]), [
      [1, 1],
      [1, 0],
      [1, 0],
    ]);
    const { nodes } = await report(db, "results", repairId, "-nodes=web-2");
    assertEquals(nodes.map(({ node }) => node), ["web-2"]);
    for (const args of [["-nodes=web-9"], [repairId, "-nodes=db-1"], ["-since=2025-02-30"]]) {
      const { code, stdout } = await gcheck(db, "results", ...args);
      assertEquals([code, stdout], [2, ""], args.join(" "));
    }
  });

  await t.step(
    "at 80 columns, a list says once what it cuts, and a report cuts nothing",
    async () => {
      const long = cluster.writeChecks("long.json", {
        ["日本語 ".repeat(9) + "."]: { type: "file_exists", path: `/${"long/".repeat(30)}x` },
      });
      const isWide = (line: string) => line.replace(/[日本語]/g, "xx").length > 80;
      const cases = [[["results"], 4], [["list-members"], 3]] as const;
      for (const [args, rows] of cases) {
        const lines = (await onTerminal(db, args)).screen.split("\n");
        const head = lines.findIndex((line) => /^(BATCH|NAME|NODE) /.test(line));
        const hints = lines.flatMap((line, index) => line.endsWith("-v shows all") ? [index] : []);
        assertEquals(hints, [head + rows + 1], lines.join("\n"));
        assertEquals(lines.filter(isWide), []);
      }
      const report = (await onTerminal(db, ["check", long])).screen;
      assertEquals(report.split("\n").filter(isWide), []);
      assertStringIncludes(report.replaceAll("\n  ", ""), `/${"long/".repeat(30)}x`);
      const { screen } = await onTerminal(db, ["results", "-nodes=web-1"]);
      const [, start] = new RegExp(`^(\\w+) .* ${user} +1/1 +0 +1 +made$`, "m").exec(screen) ?? [];
      assertStringIncludes(
        (await onTerminal(db, ["results", start!])).screen,
        `sent by ${user} through web-1`,
      );
    },
  );

  await t.step("results ID gives the same through any member, also large ones", async () => {
    const command = "yes $GOSSIPCHECK_NODE$GOSSIPCHECK_CHECK | head -c 60000";
    const big = cluster.writeChecks(
      "big.json",
      Object.fromEntries(
        Array.from(
          { length: 20 },
          (_, at) => [`c${at}`, { type: "command", command, output: true }],
        ),
      ),
    );
    const { batch } = await report(web1, `-file=${big}`, "-target=role=web", "check");
    const [there, here] = [
      await report(web1, "results", batch!),
      await report(db, "results", batch!),
    ];
    assertEquals([there.exit_status, there.summary.passed], [0, 40]);
    assert(JSON.stringify(here) === JSON.stringify(there));
  });

  await t.step("with -timeout, another member waits for missing results", async () => {
    const gate = cluster.path("gate");
    const wait = `until test -e ${gate}; do sleep 0.1; done`;
    const id = (await gcheck(web1, "-no-wait", "-timeout=5m", "run", wait)).stdout.trim();
    const waiting = report(db, "results", id, `-timeout=${PATIENCE_MS}ms`);
    assertEquals((await report(web2, "results", id)).exit_status, 3);
    Deno.writeTextFileSync(gate, "");
    assertEquals((await waiting).summary.passed, 3);
  });

  await t.step("command and sender outlive the batch, and a restart of its origin", async () => {
    const { batch } = await report(web2, "-expires=3s", "-nodes=web-2", "run", "echo", "a b");
    await eventually(async () => {
      assert(!(await batches(db)).some((each) => each.batch === batch));
    }, { timeoutMs: PATIENCE_MS });
    await web2.leave();
    const again = await cluster.restart(1, { join: [web1.address, db.address] });
    await eventually(async () => {
      assertEquals((await db.members()).get(again.name)?.state, "alive");
      const { command, sender, origin, exit_status } = await report(db, "results", batch!);
      assertEquals([command, sender, origin, exit_status], ["echo 'a b'", { user }, "web-2", 0]);
    }, { timeoutMs: PATIENCE_MS });
  });

  await t.step(
    "a member that left is listed if the target selects it; the status is 0",
    async () => {
      await web1.leave();
      await db.waitFor("left", { name: "web-1" });
      const { code, stdout } = await gcheck(db, "run", "true");
      assertEquals(code, 0);
      assertStringIncludes(stdout, "left the cluster, runs the batch if it returns (1): web-1\n");
      const web = await report(db, "-target=role=web", "run", "true");
      assertEquals([web.left, web.exit_status], [["web-1"], 0]);
      assertEquals(
        (await report(db, "-target=role=db", "-no-wait", "run", "true")).left,
        undefined,
      );
      assertEquals((await report(db, "-no-wait", "run", "true")).left, ["web-1"]);
    },
  );

  await t.step("without its origin, a member shows its own part and says why", async () => {
    const { code, stdout } = await gcheck(cluster.node(1), "results", repairId);
    assertEquals(code, 3);
    assertStringIncludes(
      stdout,
      "partial results: web-1 has the results of all nodes, and does not answer",
    );
  });
});
