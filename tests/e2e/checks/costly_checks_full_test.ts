/** Costly checks run beside the event loop of the daemon, and end at their timeout. */
import { assert, assertEquals } from "@std/assert";
import { join } from "@std/path";
import { GossipcheckNode } from "../../support/gossipcheck_node.ts";
import { mustRun, runCommand } from "../../support/process.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

/** The status of each check, and its reason if it has one. */
async function outcomesOf(daemon: GossipcheckNode, checks: object) {
  const { stdout, stderr } = await daemon.gcheck(
    ["-file", "-", "-output", "json", "-timeout", "90s", "check"],
    { input: JSON.stringify(checks), timeoutMs: 120_000 },
  );
  assert(stdout !== "", stderr);
  const results: { check: string; status: string; reason?: string }[] =
    JSON.parse(stdout).nodes[0].results;
  return Object.fromEntries(
    results.map(({ check, status, reason }) => [check, reason ? `${status}: ${reason}` : status]),
  );
}

/** Lines of `a` and `b`, in which `endless` expressions find nothing and reuse no state. */
function noise(bytes: number): string {
  let state = 1;
  const letter = (_: unknown, at: number) => {
    if (at % 30_000 === 29_999) return "\n";
    state = state * 48_271 % 0x7fff_ffff;
    return "ab"[(state >> 8) & 1];
  };
  return Array.from({ length: bytes }, letter).join("");
}

/** Expressions that take minutes on `noise` together. */
const ENDLESS = Array.from({ length: 200 }, (_, index) => `[ac][ab]{${700 + index}}[cd]`);

Deno.test("expressions that take minutes end at their timeout, and delay no other check", () =>
  inTemporaryFolder(async (folder) => {
    const [text, data, log] = ["text", "data.json", "log"].map((name) => join(folder, name));
    Deno.writeTextFileSync(text!, noise(900_000));
    const items = Array.from({ length: 20_000 }, (_, id) => ({ id }));
    Deno.writeTextFileSync(data!, JSON.stringify({ items, noise: noise(29_000) }));
    Deno.writeTextFileSync(log!, `${"all is well\n".repeat(500_000)}FATAL: code 7\n`);
    await using daemon = await GossipcheckNode.start({ name: "one" });
    const timeout = "3s";
    const any = { or: ENDLESS.map((each) => ({ "match-regexp": each })) };
    const patterns = ENDLESS.map((each) => `!/${each}/`);
    const late = "error: timed out after 3 s";
    assertEquals(
      await outcomesOf(daemon, {
        lines: { type: "file_contains", path: text, regex: ENDLESS, absent: true, timeout },
        content: { type: "file_exists", path: text, content: patterns, timeout },
        output: { type: "command", command: `cat ${text}`, stdout: patterns, timeout },
        value: { type: "json", path: data, values: { noise: any }, timeout },
        log: { type: "file_contains", path: log, regex: "(?i)(error|fatal).*\\d+" },
        data: { type: "json", path: data, values: { "items.#": 20_000 } },
      }),
      {
        lines: late,
        content: late,
        output: late,
        value: late,
        log: "pass",
        data: "pass",
      },
    );
  }));

Deno.test("a worker parses each format, and reports what is wrong with a file", () =>
  inTemporaryFolder(async (folder) => {
    const lines = (line: (id: number) => string) =>
      Array.from({ length: 2_000 }, (_, id) => line(id)).join("\n");
    const files = { yaml: lines((id) => `k${id}: ${id}`), toml: lines((id) => `k${id} = ${id}`) };
    for (const [name, text] of Object.entries(files)) {
      Deno.writeTextFileSync(join(folder, name), text);
    }
    await using daemon = await GossipcheckNode.start({ name: "one" });
    const values = { k7: { "match-regexp": "^\\pN$" } };
    const { wrong, ...others } = await outcomesOf(daemon, {
      yaml: { type: "yaml", path: join(folder, "yaml"), values },
      toml: { type: "toml", path: join(folder, "toml"), values },
      wrong: { type: "json", path: join(folder, "toml"), values },
    });
    assertEquals(others, { yaml: "pass", toml: "pass" });
    assert(wrong?.startsWith(`error: ${folder}/toml:1:1: `), wrong);
  }));

Deno.test("a check of the daemon's own database leaves it locked", () =>
  inTemporaryFolder(async (folder) => {
    await using daemon = await GossipcheckNode.start({ name: "one", stateDirectory: folder });
    const found = await mustRun({ program: "find", args: [folder, "-name", "state.db-wal"] });
    const path = found.trim().replace(/-wal$/, "");
    // So large a file is read without a helper process. SQLite ignores what follows its pages.
    Deno.truncateSync(path, 9 * 2 ** 20);
    const link = join(folder, "link");
    Deno.linkSync(path, link);
    const isLocked = async () => {
      const lock = `POSIX.* ${daemon.pid} .*:${Deno.statSync(path).ino} `;
      return (await runCommand({ program: "grep", args: [lock, "/proc/locks"] })).code === 0;
    };
    assert(await isLocked());
    const outcomes = await outcomesOf(daemon, {
      text: { type: "file_contains", path, check: "SQLite format 3" },
      link: { type: "file_exists", path: link, sha256: { not: "" } },
    });
    assertEquals(outcomes, { text: "pass", link: "pass" });
    assert(await isLocked());
  }));
