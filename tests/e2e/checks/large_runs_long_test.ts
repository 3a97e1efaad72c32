/** On real files, a large run finds exactly what its checks find in runs that are too small for the shortcut. */
import { assertEquals, assertGreater } from "@std/assert";
import { dirname, relative } from "@std/path";
import type { Check, CheckResult } from "../../../lib/model/check.ts";
import { SeededRandom } from "../../sim/simulator/time.ts";
import { makeCheck, WitnessBench } from "../../support/hosts/witness_bench.ts";
import { mustRun } from "../../support/process.ts";
import { seeds } from "../../support/seeds.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const GOOD = '{"a":"good"}\n';
const SMALL_RUN = 50;

/** Creates a file of a random kind, and returns a path to check. */
async function makePath(random: SeededRandom, stem: string, earlier: string[]): Promise<string> {
  const path = stem + random.pick(["", " x", "é'\"", "\n\\"]);
  const mode = random.pick([0o644, 0o600]);
  const write = (text: string) => Deno.writeTextFile(path, text, { mode });
  const unusual = [
    () => write(""),
    () => write('{"a":"evil"}\r\n'),
    () => write(GOOD.padStart(65_535 + random.below(3))),
    () => Deno.writeFile(path, random.bytes(2_000)),
    () => Deno.mkdir(path),
    () => Deno.symlink(random.pick(earlier), path),
    () => Deno.symlink(path, path),
    () => Deno.symlink(`../${relative(dirname(dirname(path)), random.pick(earlier))}`, path),
    () => Deno.symlink(".", path),
    () => Deno.symlink("missing", path),
    () => mustRun({ program: "mkfifo", args: [path] }),
    () => {},
  ];
  await (random.chance(0.4) ? write(GOOD) : random.pick(unusual)());
  return random.chance(0.1) ? path + random.pick(["/", "/below"]) : path;
}

function makeRandomCheck(random: SeededRandom, path: string): Check {
  const absent = random.chance(0.3);
  const [type, fields] = random.pick<[string, Check["fields"]]>([
    ["file_exists", { absent }],
    ["file_exists", { follow: false }],
    ["file_exists", { mode: "0644", owner: "root" }],
    ["file_exists", { size: ">0" }],
    ["file_exists", { same: "content" }],
    ["file_exists", { content: ["!evil"] }],
    ["file_exists", { unknown: true }],
    ["file_contains", { check: "good", absent }],
    ["file_contains", { regex: [random.pick(["go+d", "("])], absent }],
    ["file_equals", { content: GOOD }],
    ["file_lines", { lines: [GOOD.trim()] }],
    ["json", { values: { a: "good" } }],
  ]);
  const [name, port] = [random.pick(["root", "no-such-name"]), 1 + random.below(3)];
  const lookup = random.pick<[string, Check["fields"]]>([
    ["user", { name, absent }],
    ["user", { name, uid: 0, groups: ["root"] }],
    ["group", { name, absent }],
    ["listening", { port, absent }],
    ["kernel_param", { name: "kernel.ostype", value: random.pick(["Linux", "other"]) }],
  ]);
  if (random.chance(0.15)) return makeCheck(...lookup);
  const more = random.pick<Partial<Check>>([
    { action: "true" },
    { severity: "warning", title: "a title" },
    { skip: true },
    { confinedTo: ["/nowhere"] },
    { problem: "a variable is missing" },
    { onlyIf: { type: "check", check: { type: "file_exists", fields: { path: "/nowhere" } } } },
  ]);
  return makeCheck(type, { path, ...fields }, random.chance(0.3) ? more : {});
}

/** Counts the calls of the shortcut that may use the thread. */
class CountingBench extends WitnessBench {
  quickCalls = 0;

  override fileStatus(...[path, call]: Parameters<WitnessBench["fileStatus"]>) {
    if (call?.isBulk && call.refusesStreams) this.quickCalls++;
    return super.fileStatus(path, call);
  }
}

for (const seed of seeds(20)) {
  Deno.test({
    name: `a large run of random checks has the results of the whole pipeline, seed ${seed}`,
    // The idle thread outlives the run.
    sanitizeOps: false,
    sanitizeResources: false,
    fn: () =>
      inTemporaryFolder(async (folder) => {
        const random = new SeededRandom(seed);
        const paths = ["/proc/version", "/dev/null"];
        while (paths.length < 80) {
          paths.push(await makePath(random, `${folder}/${paths.length}`, paths));
        }
        const checks = Array.from({ length: 400 }, (_, index) => ({
          ...makeRandomCheck(random, random.pick(paths)),
          name: `c${index}`,
        }));
        const bench = new CountingBench();
        const run = async (some: readonly Check[], host: WitnessBench = bench) =>
          (await host.run(some, { usesWitnesses: false })).map((it) => ({ ...it, durationMs: 0 }));
        const expected: CheckResult[] = [];
        for (let start = 0; start < checks.length; start += SMALL_RUN) {
          expected.push(...await run(checks.slice(start, start + SMALL_RUN)));
        }
        assertEquals(bench.quickCalls, 0);
        assertEquals(await run(checks), expected);
        assertGreater(bench.quickCalls, 0);
        assertEquals(await run(checks, new WitnessBench({ mayBlock: true })), expected);
        assertGreater(expected.filter(({ outcome }) => outcome.status === "pass").length, 50);
      }),
  });
}
