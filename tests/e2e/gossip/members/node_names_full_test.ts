/**
 * Names of nodes in the output of `gcheck`, and the same names given back to it.
 * @module
 */
import { VERSION } from "../../../../lib/base/version.ts";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { encodeReport } from "../../../../lib/model/report.ts";
import type { Reply, Request } from "../../../../lib/daemon/api/protocol.ts";
import type { MemberInfo } from "../../../../lib/model/views/read_model.ts";
import { stringWidth } from "../../../../lib/base/npm/string_width.ts";
import { withCluster } from "../../../support/cluster.ts";
import { FakeDaemon, gcheck, quoted } from "../../../support/fakes/fake_daemon.ts";
import { type CommandResult, runCommand } from "../../../support/process.ts";

const FILE = '{"x": {"type": "file_exists", "path": "/nowhere", "action": "make x"}}';
const BATCH_ID = "01JGFJJZ00ABCDEFGHJKMNPQRS";

/** A daemon with these members, all alive, on which the check fails and its action says `output`. */
function daemonOf(names: readonly string[], output = ""): FakeDaemon {
  const members = names.map((name): MemberInfo => ({
    name,
    address: { host: "10.0.0.1", port: 3505 },
    state: "alive",
    tags: {},
    runsGossipcheck: true,
    version: VERSION,
    self: false,
  }));
  const action = {
    end: { type: "exited", code: 1 },
    output,
    droppedBytes: 0,
    durationMs: 1,
  } as const;
  const outcome = { status: "fail", reason: "/nowhere does not exist" } as const;
  const report = encodeReport({
    type: "checks",
    results: [{ check: "x", outcome, durationMs: 1, action }],
  });
  const replies = (request: Request): Reply[] => {
    if (request.type === "members") return [{ type: "members", members }, { type: "settled" }];
    const progress = names.map((node): Reply => ({
      type: "progress",
      members: [{ node, state: "done", passed: false, report }],
    }));
    return [{ type: "accepted", batchId: BATCH_ID, nodes: names }, ...progress, {
      type: "settled",
    }];
  };
  return new FakeDaemon({ replies });
}

function check(daemon: FakeDaemon, ...flags: string[]): Promise<CommandResult> {
  return runCommand(gcheck("-server", daemon.server, "-file=-", ...flags, "check"), {
    input: FILE,
  });
}

/** The names in the only row of the table, as they are printed. */
function printedNames(stdout: string): string {
  const row = stdout.split("\n").find((line) => line.includes("  x  "));
  assert(row !== undefined, stdout);
  return row.split("  x  ", 1).join("").replace(/^\d+ nodes: /, "").trimEnd();
}

/** The numbers of a range as the tool writes it. */
function numbers(first: number, { last, width }: { last: number; width: number }): string[] {
  return Array.from(
    { length: last - first + 1 },
    (_, index) => String(first + index).padStart(width, "0"),
  );
}

const CLUSTERS: Record<string, { names: string[]; printed?: string }> = {
  "zero-padded": {
    names: numbers(9, { last: 22, width: 2 }).map((n) => `db-${n}`),
    printed: "db-[09-22]",
  },
  "of two widths": {
    names: [...numbers(1, { last: 9, width: 1 }), ...numbers(8, { last: 12, width: 2 })].map((n) =>
      `db-${n}`
    ),
    printed: "db-[1-12,08-09]",
  },
  "full host names": {
    names: ["dc1", "dc2"].flatMap((dc) =>
      numbers(1, { last: 12, width: 1 }).map((n) => `web-${n}.${dc}.example.com`)
    ),
    printed: "web-[1-12].dc1.example.com, web-[1-12].dc2.example.com",
  },
  "without numbers": { names: Array.from({ length: 60 }, (_, n) => `node-${"x".repeat(n)}-end`) },
  "of wide characters": { names: ["日本", "한국", "👍", "größe", "e\u0301", "web 1", "a:2001"] },
};

for (const [kind, { names, printed }] of Object.entries(CLUSTERS)) {
  Deno.test(`names ${kind}: all are printed into a pipe, and -nodes takes what is printed`, async () => {
    await using daemon = daemonOf(names);
    const { stdout, stderr, code } = await check(daemon);
    assertEquals([code, stderr], [1, ""]);
    const list = printedNames(stdout);
    if (printed !== undefined) assertEquals(list, printed);
    const sent = await check(daemon, "-nodes", list, "-no-wait");
    assertEquals([sent.code, sent.stderr], [0, ""]);
    const request = daemon.requests.at(-1);
    assert(request?.type === "check" && request.order.type === "unsigned");
    assertEquals(request.order.target.nodes?.toSorted(), names.toSorted());
    const listed = await runCommand(
      gcheck("-server", daemon.server, "list-members", "-nodes", list, "-output=jsonl"),
    );
    assertEquals(listed.stdout.trimEnd().split("\n").length, names.length, listed.stderr);
  });
}

Deno.test("names of wide characters keep the columns", async () => {
  await using daemon = daemonOf(CLUSTERS["of wide characters"]?.names ?? []);
  const { stdout } = await runCommand(gcheck("-server", daemon.server, "list-members"));
  const columns = stdout.split("\n").slice(1, -2)
    .map((line) => stringWidth(line.slice(0, line.indexOf("10.0.0.1:3505"))));
  assertEquals(new Set(columns).size, 1, stdout);
});

/** `script` makes the terminal. */
const SCRIPT = new Deno.Command("/bin/sh", { args: ["-c", "command -v script"] }).outputSync();

Deno.test({
  name: "on a terminal long lists are cut with a hint, and -v shows them whole",
  ignore: !SCRIPT.success,
  fn: async () => {
    const { names = [] } = CLUSTERS["without numbers"] ?? {};
    await using daemon = daemonOf(names);
    const shown = async (...flags: string[]) => {
      const line = quoted(gcheck("-server", daemon.server, "-file=-", ...flags, "check"));
      const { stdout } = await runCommand({
        program: "script",
        args: ["-qec", `echo '${FILE}' | ${line}`, "/dev/null"],
        directory: gcheck().directory ?? ".",
      });
      return stdout;
    };
    const cut = await shown();
    assertStringIncludes(cut, "… marks text that was cut: -v shows all");
    assertEquals(cut.includes(names.at(-1) ?? ""), false);
    const whole = await shown("-v");
    for (const name of names) assertStringIncludes(whole, name);
    assertEquals(whole.includes("marks text"), false);
  },
});

Deno.test("-v prints the output of actions in full", async () => {
  const lines = Array.from({ length: 400 }, (_, index) => `line ${index}\x1b[2J`);
  await using daemon = daemonOf(["a", "b"], `${lines.join("\n")}\n`);
  const { stdout } = await check(daemon, "-v");
  const shown = lines.map((line) => `  | ${line.replace("\x1b", "\\x1b")}\n`).join("");
  assertStringIncludes(stdout, `action of x on a, b: exit 1, output:\n${shown}FAIL  `);
  assertEquals((await check(daemon)).stdout.includes("line 0"), false);
});

Deno.test("a cluster runs a batch on the nodes of a range, and on no other", () =>
  withCluster({ size: 3 }, async (cluster) => {
    const file = cluster.writeStampCheck();
    const some = await cluster.check(file, ["-nodes=n[00-01]"]);
    assertEquals([some.states, cluster.stamps()], [{ done: ["n00", "n01"] }, ["n00", "n01"]]);
    const { code, stderr } = await cluster.origin.gcheck([
      `-file=${file}`,
      "-nodes=n[01-03]",
      "check",
    ]);
    assertEquals(code, 2);
    assertStringIncludes(stderr, 'no member is named "n03"');
    assertEquals(cluster.stamps().length, 2);
    const listed = await cluster.origin.gcheck([
      "list-members",
      "-nodes=n[01-02]",
      "-output=jsonl",
    ]);
    assertEquals(listed.stdout.split("\n").length, 3);
  }));
