/** On real files, a run with witnesses finds exactly what a run without them does. */
import { assertEquals, assertGreater } from "@std/assert";
import { dirname, fromFileUrl } from "@std/path";
import { encodeUtf8 } from "../../../lib/base/utf8.ts";
import type { Check, CheckResult } from "../../../lib/model/check.ts";
import { SeededRandom } from "../../sim/simulator/time.ts";
import { missingForHungMount } from "../../support/faults/hung_files.ts";
import { makeCheck, WitnessBench } from "../../support/hosts/witness_bench.ts";
import { runCommand } from "../../support/process.ts";
import { seeds } from "../../support/seeds.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const GOOD = '{"a":"good"}\n';
const EVIL = '{"a":"evil"}\n';
const PADDING = " ".repeat(70_000);
const O_RDWR = 2;
const PROT_READ_WRITE = 3;
const MAP_SHARED = 1;
const NAMES = ["plain", "with space", "-n", "é'\"", "line\nbreak\\"];

function listChecks(path: string): Check[] {
  const condition = { type: "file_contains", fields: { path, check: "good" } };
  return [
    makeCheck("file_equals", { path, content: GOOD, mode: "0644" }),
    makeCheck("file_contains", { path, check: "evil", absent: true }),
    makeCheck("file_lines", { path, lines: [GOOD.trim()] }),
    makeCheck("json", { path, values: { a: "good" } }),
    makeCheck("file_exists", {
      path,
      mode: "0644",
      uid: Deno.uid(),
      gid: Deno.gid(),
      size: GOOD.length,
    }),
    makeCheck("file_exists", { path, absent: true }),
    makeCheck("file_exists", { path, linked_to: "one" }),
    makeCheck("file_exists", { path, age: "<1h" }),
    makeCheck("file_exists", { path: "/" }, { onlyIf: { type: "check", check: condition } }),
  ];
}

function clear(path: string): string {
  Deno.removeSync(dirname(path), { recursive: true });
  Deno.mkdirSync(dirname(path));
  return path;
}

function write(path: string, text: string): void {
  Deno.writeTextFileSync(path, text, { mode: 0o644 });
}

function link(path: string, target: string): void {
  write(`${dirname(clear(path))}/${target}`, GOOD);
  Deno.symlinkSync(target, path);
}

/** States in which some checks pass. */
const STARTS: readonly ((path: string) => void)[] = [
  (path) => write(clear(path), GOOD),
  (path) => write(clear(path), GOOD),
  (path) => write(clear(path), PADDING + GOOD),
  (path) => write(clear(path), ""),
  (path) => link(path, "one"),
];

/** What may follow one of these states. */
const CHANGES: readonly ((path: string) => unknown)[] = [
  (path) => {
    const { atime, mtime } = Deno.statSync(path);
    write(path, Deno.readTextFileSync(path).replace("good", "evil"));
    Deno.utimeSync(path, atime!, mtime!);
  },
  (path) => Deno.writeTextFileSync(path, EVIL, { append: true }),
  (path) => write(path, ""),
  (path) => Deno.chmodSync(path, 0o4644),
  (path) => Deno.chmodSync(path, 0),
  (path) => Deno.uid() === 0 && Deno.chownSync(path, 1, null),
  (path) => Deno.uid() === 0 && Deno.chownSync(path, null, 1),
  (path) => Deno.utimeSync(path, 1, 1),
  (path) => Deno.removeSync(Deno.realPathSync(path)),
  (path) => write(clear(path), EVIL),
  (path) => link(path, "two"),
  (path) => Deno.symlinkSync(path, clear(path)),
  (path) => Deno.symlinkSync("/dev/zero", clear(path)),
  (path) => Deno.mkdirSync(clear(path)),
  (path) => runCommand({ program: "mkfifo", args: [clear(path)] }),
  (path) => {
    Deno.removeSync(dirname(path), { recursive: true });
    write(dirname(path), GOOD);
  },
];

function withoutTimes(results: readonly CheckResult[]): object[] {
  return results.map(({ check, outcome }) => ({
    check,
    outcome: check.includes('"age"') ? outcome.status : outcome,
  }));
}

for (const seed of seeds(4)) {
  Deno.test(`random changes of a folder give the results of a full probe, seed ${seed}`, () =>
    inTemporaryFolder(async (folder) => {
      const random = new SeededRandom(seed);
      const paths = Array.from({ length: 25 }, (_, at) => `${folder}/${at}/${NAMES[at % 5]}`);
      for (const path of paths) Deno.mkdirSync(dirname(path));
      const checks = paths.flatMap(listChecks);
      const started = new Set<string>();
      const bench = new WitnessBench();
      for (let round = 0; round < 6; round++) {
        for (const path of paths.filter(() => random.chance(0.8))) {
          if (started.delete(path)) await random.pick(CHANGES)(path);
          else {
            random.pick(STARTS)(path);
            started.add(path);
          }
        }
        const witnessed = await bench.run(checks);
        const probed = await bench.run(checks, { usesWitnesses: false });
        assertEquals(withoutTimes(witnessed), withoutTimes(probed));
        assertGreater(probed.filter(({ outcome }) => outcome.status === "pass").length, 25);
      }
    }));
}

Deno.test("unchanged files are not probed, unless they are large", () =>
  inTemporaryFolder(async (folder) => {
    const paths = Array.from({ length: 20 }, (_, index) => `${folder}/${index}`);
    for (const path of paths) write(path, GOOD);
    write(`${folder}/large`, PADDING + GOOD);
    Deno.symlinkSync("0", `${folder}/link`);
    const checks = [
      ...paths.flatMap((path) => listChecks(path).slice(0, 5)),
      makeCheck("file_exists", { path: `${folder}/none`, absent: true }),
      makeCheck("file_contains", { path: `${folder}/link`, check: "good" }),
      makeCheck("file_contains", { path: `${folder}/large`, check: "good" }),
    ];
    const bench = new WitnessBench();
    await bench.run(checks);
    const results = await bench.run(checks);
    assertEquals(results.filter(({ outcome }) => outcome.status !== "pass"), []);
    assertEquals([...bench.probed], [`${folder}/large`]);
  }));

Deno.test("a write through a memory mapping is noticed", () =>
  inTemporaryFolder(async (folder) => {
    const path = `${folder}/mapped`;
    write(path, GOOD);
    const libc = Deno.dlopen("libc.so.6", {
      open: { parameters: ["buffer", "i32"], result: "i32" },
      close: { parameters: ["i32"], result: "i32" },
      mmap: { parameters: ["pointer", "usize", "i32", "i32", "i32", "i64"], result: "pointer" },
    });
    const descriptor = libc.symbols.open(encodeUtf8(`${path}\0`), O_RDWR);
    const start = libc.symbols.mmap(null, 4096n, PROT_READ_WRITE, MAP_SHARED, descriptor, 0n);
    libc.symbols.close(descriptor);
    libc.close();
    const mapped = new Uint8Array(Deno.UnsafePointerView.getArrayBuffer(start!, GOOD.length));
    const bench = new WitnessBench();
    // Only the first write to a page sets the times of its file.
    for (const [text, status] of [[GOOD, "pass"], [EVIL, "fail"]]) {
      mapped.set(encodeUtf8(text));
      const results = await bench.run(listChecks(path).slice(0, 4));
      assertEquals(results.map(({ outcome }) => outcome.status), Array(4).fill(status));
    }
  }));

const missing = await missingForHungMount();

Deno.test(
  `a hung mount delays only its own checks${missing ? ` (needs ${missing})` : ""}`,
  { ignore: missing !== undefined },
  () =>
    inTemporaryFolder(async (folder) => {
      const program = fromFileUrl(import.meta.resolve("../../support/faults/hung_witnesses.ts"));
      const args = ["-m", Deno.execPath(), "run", "-A", "--no-check", program, folder];
      const { code, stdout, stderr } = await runCommand({ program: "unshare", args });
      assertEquals(code, 0, stderr);
      assertEquals(JSON.parse(stdout), {
        order: [...Array(20).fill("local pass"), ...Array(20).fill("hung error")],
        probedLocal: [],
      });
    }),
);
