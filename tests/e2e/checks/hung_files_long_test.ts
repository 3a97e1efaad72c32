/** File systems that do not answer cost only the checks that name them. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import { eventually, mustRun, runCommand } from "../../support/process.ts";
import { commandOf } from "../../support/programs.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";
import { GossipcheckNode } from "../../support/gossipcheck_node.ts";
import {
  LeasedFiles,
  missingForHungMount,
  missingForLeases,
  withHungMount,
} from "../../support/faults/hung_files.ts";

type Checks = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** What the reason of a check on a file system says that does not answer. */
const UNANSWERED = "its file system has not answered for";

interface Found {
  /** The status of each check, and its reason if it has one. */
  readonly outcomes: Readonly<Record<string, string>>;
}

async function check(daemon: GossipcheckNode, checks: Checks): Promise<Found> {
  const { stdout, stderr } = await daemon.gcheck(
    ["-file", "-", "-output", "json", "-timeout", "60s", "-nodes", daemon.name, "check"],
    { input: JSON.stringify(checks), timeoutMs: 90_000 },
  );
  assert(stdout !== "", stderr);
  interface Result {
    readonly check: string;
    readonly status: string;
    readonly reason?: string;
  }
  const { nodes } = JSON.parse(stdout) as { nodes: readonly { results?: readonly Result[] }[] };
  const outcomes = nodes.flatMap(({ results = [] }) => results).map((result) =>
    [result.check, [result.status, result.reason ?? []].flat().join(": ")] as const
  );
  return { outcomes: Object.fromEntries(outcomes) };
}

/** Sends a batch without waiting for its results. */
async function send(daemon: GossipcheckNode, checks: Checks): Promise<void> {
  const { code, stderr } = await daemon.gcheck(["-file", "-", "-no-wait", "check"], {
    input: JSON.stringify(checks),
  });
  assertEquals(code, 0, stderr);
}

/** Asserts that the node serves clients, other checks and a new node, while something still hangs. */
async function assertAtWork(daemon: GossipcheckNode, directory: string): Promise<void> {
  const healthy = join(directory, "healthy");
  await Deno.writeTextFile(healthy, "all is well\n");
  const { outcomes } = await check(daemon, {
    contains: { type: "file_contains", path: healthy, check: "well" },
    lacks: { type: "file_contains", path: healthy, check: "ill" },
    exists: { type: "file_exists", path: directory },
    missing: { type: "file_exists", path: join(directory, "missing") },
    guarded: { type: "file_contains", path: "/proc/sys/kernel/ostype", check: "Linux" },
    process: { type: "process_running", path: "gossipcheckd" },
  });
  assertEquals(outcomes, {
    contains: "pass",
    lacks: `fail: ${healthy} does not contain "ill"`,
    exists: "pass",
    missing: `fail: ${join(directory, "missing")} does not exist`,
    guarded: "pass",
    process: "pass",
  });
  const name = `new-${crypto.randomUUID().slice(0, 8)}`;
  await using other = await GossipcheckNode.start({ name, join: [daemon.address] });
  await daemon.waitFor("join", { name });
  await other.leave();
}

async function inDirectory(body: (directory: string) => Promise<void>): Promise<void> {
  const directory = await Deno.realPath(await Deno.makeTempDir({ prefix: "gossipcheck-e2e-" }));
  try {
    await body(directory);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test({
  name: "files whose open blocks cost only the checks that name them, and recover",
  ignore: await missingForLeases() !== undefined,
  fn: () =>
    inDirectory(async (directory) => {
      const paths = Array.from({ length: 40 }, (_, index) => join(directory, `hung-${index}`));
      for (const path of paths) await Deno.writeTextFile(path, "found\n");
      const contains = (path: string) => ({ type: "file_contains", path, check: "found" });
      const one = Object.fromEntries(paths.map((path) => [`of ${path}`, contains(paths[0] ?? "")]));
      const many = Object.fromEntries(paths.map((path) => [path, contains(path)]));
      await using daemon = await GossipcheckNode.start({
        name: "one",
        stateDirectory: join(directory, "state"),
        flags: ["-max-parallel", "4"],
      });
      const { pid } = daemon;
      {
        await using leases = await LeasedFiles.hold(paths);
        await send(daemon, one);
        await assertAtWork(daemon, directory);
        await send(daemon, many);
        await assertAtWork(daemon, directory);
        await send(daemon, one);
        const few = Object.fromEntries(Object.entries(one).slice(0, 5));
        const local = daemon.gcheck(["-file", "-", "local-check"], { input: JSON.stringify(few) });
        const { outcomes } = await check(daemon, { ...many, healthy: contains("/etc/passwd") });
        assertStringIncludes((await local).stdout, "FAIL  0 passed, 5 could not be decided");
        const { healthy, ...hung } = outcomes;
        assertStringIncludes(healthy ?? "", "fail: /etc/passwd does not contain");
        assertEquals(Object.keys(hung).length, paths.length);
        for (const [path, outcome] of Object.entries(hung)) {
          assertStringIncludes(outcome, `error: ${path} cannot be read: ${UNANSWERED}`);
        }
        await assertAtWork(daemon, directory);
        assertEquals(await helpersOf(pid), [], "helper processes outlive their checks");
        await leases.release();
      }
      await eventually(async () => {
        const { outcomes } = await check(daemon, { ...many, ...one });
        assertEquals(new Set(Object.values(outcomes)), new Set(["pass"]));
      });
      assertEquals(await helpersOf(pid), []);
      await daemon.leave();
    }),
});

Deno.test({
  name: "a secret or a key whose open blocks costs only the checks that name it",
  ignore: await missingForLeases() !== undefined,
  fn: () =>
    inDirectory(async (directory) => {
      const [hung, other, keyring] = ["hung", "other", "keyring"].map((name) =>
        join(directory, name)
      );
      for (const path of [hung, other]) await Deno.writeTextFile(path, "passwd\n");
      await Deno.writeTextFile(keyring, `["${"A".repeat(43)}="]`, { mode: 0o600 });
      await using daemon = await GossipcheckNode.start({
        name: "one",
        stateDirectory: join(directory, "state"),
        flags: ["-secrets-dir", directory, "-keyring-file", keyring],
      });
      const naming = (name: string) => ({ type: "file_exists", path: `/etc/{{secrets.${name}}}` });
      const checks = {
        hung: naming("hung"),
        other: naming("other"),
        none: { ...naming(""), path: "/" },
      };
      await using leases = await LeasedFiles.hold([hung, keyring]);
      daemon.signal("SIGHUP");
      const { outcomes } = await check(daemon, checks);
      assertEquals([outcomes.other, outcomes.none], ["pass", "pass"]);
      assertStringIncludes(outcomes.hung, `error: {{secrets.hung}} is not known: ${hung}`);
      await leases.release();
      await eventually(() => assertStringIncludes(daemon.lines.all.join(), "reloaded"));
      assertEquals((await check(daemon, checks)).outcomes.hung, "pass");
    }),
});

/** The command lines of the children of a process. */
async function helpersOf(pid: number): Promise<string[]> {
  const children = await Deno.readTextFile(`/proc/${pid}/task/${pid}/children`);
  return await Promise.all(
    children.trim().split(" ").filter((child) => child !== "")
      .map((child) => Deno.readTextFile(`/proc/${child}/cmdline`).catch(() => "")),
  );
}

Deno.test({
  name: "a file system that answers nothing costs only the checks that name it",
  ignore: await missingForHungMount() !== undefined,
  fn: () =>
    inDirectory(async (directory) => {
      const hung = join(directory, "hung");
      await Deno.mkdir(hung);
      const link = join(directory, "link");
      await Deno.symlink(join(hung, "x"), link);
      await using daemon = await GossipcheckNode.start({
        name: "one",
        wrap: (line) => withHungMount(line, { directory: hung }),
        flags: ["-max-parallel", "4"],
      });
      const checks: Record<string, Record<string, string>> = {
        exists: { type: "file_exists", path: join(hung, "x") },
        exists_root: { type: "file_exists", path: hung },
        contains: { type: "file_contains", path: join(hung, "x"), check: "x" },
        link: { type: "file_exists", path: link },
        contains_link: { type: "file_contains", path: link, check: "x" },
        process: { type: "process_running", path: join(hung, "x") },
        process_link: { type: "process_running", path: link },
      };
      for (let index = 0; index < 40; index++) {
        checks[`more ${index}`] = {
          type: "file_contains",
          path: join(hung, `${index}`),
          check: "x",
        };
      }
      await send(daemon, checks);
      await assertAtWork(daemon, directory);
      const { outcomes } = await check(daemon, checks);
      assertEquals(Object.keys(outcomes).length, Object.keys(checks).length);
      for (const [name, outcome] of Object.entries(outcomes)) {
        assertStringIncludes(outcome, UNANSWERED, name);
      }
      await assertAtWork(daemon, directory);
      await daemon.leave();
    }),
});

Deno.test({
  name: "in a large run, a hung mount and a FIFO fail alone, and the database stays locked",
  ignore: await missingForHungMount() !== undefined,
  fn: () =>
    inDirectory(async (directory) => {
      const [hung, fifo, state] = ["hung", "fifo", "state"].map((name) => join(directory, name));
      await Deno.mkdir(hung);
      await mustRun({ program: "mkfifo", args: [fifo] });
      await using daemon = await GossipcheckNode.start({
        name: "one",
        stateDirectory: state,
        wrap: (line) => withHungMount(line, { directory: hung }),
      });
      const database = (await mustRun({ program: "find", args: [state, "-name", "state.db"] }))
        .trim();
      const checks: Record<string, Record<string, string>> = {};
      for (let index = 0; index < 500; index++) {
        const path = join(directory, `${index}`);
        Deno.writeTextFileSync(path, "found");
        checks[`c${index}`] = { type: "file_contains", path, check: "found" };
      }
      checks.c10 = { type: "file_contains", path: database, check: "SQLite" };
      checks.c20.path = fifo;
      checks.c300.path = join(hung, "x");
      const { outcomes: { c20, c300, ...others } } = await check(daemon, checks);
      assertStringIncludes(c20, "is a pipe; expected a regular file");
      assertStringIncludes(c300, UNANSWERED);
      assertEquals(Object.values(others), new Array(498).fill("pass"));
      const lock = new RegExp(`POSIX .* ${daemon.pid} \\S+:${Deno.statSync(database).ino} `);
      assertMatch(Deno.readTextFileSync("/proc/locks"), lock);
      await daemon.leave();
    }),
});

Deno.test("actions that hang hold up no check, nor a repair's second look", () =>
  inDirectory(async (directory) => {
    await using daemon = await GossipcheckNode.start({
      name: "one",
      flags: ["-max-parallel", "4"],
    });
    const hung = { type: "file_exists", path: join(directory, "none"), action: "exec sleep 300" };
    const hang = (count: number) =>
      send(daemon, Object.fromEntries(Array.from({ length: count }, (_, at) => [`h${at}`, hung])));
    await hang(3);
    const path = join(directory, "made");
    const repair = { type: "file_exists", path, action: `touch '${path}'` };
    assertEquals((await check(daemon, { repair })).outcomes, {
      repair: `repaired: ${path} does not exist`,
    });
    await hang(10);
    await assertAtWork(daemon, directory);
    assertEquals((await check(daemon, { repair })).outcomes, { repair: "pass" });
  }));

Deno.test("what is no file of text is refused, and nothing outlives the check", () =>
  inDirectory(async (directory) => {
    await Deno.symlink("/proc/kmsg", join(directory, "link"));
    await using daemon = await GossipcheckNode.start({ name: "one" });
    const paths = ["/proc/kmsg", "/proc/self/mem", "/proc/1/pagemap", join(directory, "link")];
    const checks = Object.fromEntries(
      paths.map((path) => [path, { type: "file_contains", path, check: "no such text" }]),
    );
    const { outcomes } = await check(daemon, checks);
    for (const path of paths) {
      assertStringIncludes(outcomes[path] ?? "", "is memory or a stream of the kernel", path);
    }
    assertEquals(await helpersOf(daemon.pid), []);
  }));

Deno.test({
  name: "a large local-check times out on a hung mount and a leased file, also behind links",
  ignore: (await missingForHungMount() ?? await missingForLeases()) !== undefined,
  fn: () =>
    inTemporaryFolder(async (folder) => {
      const at = (name: string) => join(folder, name);
      for (const name of ["healthy", "leased"]) Deno.writeTextFileSync(at(name), "all is well\n");
      Deno.mkdirSync(at("hung"));
      Deno.symlinkSync("hung", at("folder-link"));
      Deno.symlinkSync(at("hung/file"), at("file-link"));
      await mustRun({ program: "mkfifo", args: [at("fifo")] });
      await using _ = await LeasedFiles.hold([at("leased")]);
      const search = (name: string) => ({ type: "file_contains", path: at(name), check: "well" });
      const bad = ["hung", "hung/file", "folder-link/file", "file-link", "leased", "fifo"];
      const checks = Object.fromEntries([
        ...Array.from({ length: 200 }, (_, index) => [index, search("healthy")]),
        ...bad.map((name) => [name, { ...search(name), timeout: "2s" }]),
      ]);
      const line = commandOf("gcheck", ["-file=-", "-output=json", "local-check"]);
      const { stdout } = await runCommand(withHungMount(line, { directory: at("hung") }), {
        input: JSON.stringify(checks),
      });
      const failed = JSON.parse(stdout).nodes[0].results.filter(({ status }) => status !== "pass");
      assertEquals(
        failed.map(({ check, status }) => [check, status]),
        bad.map((name) => [name, "error"]),
      );
    }),
});
