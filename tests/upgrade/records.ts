/**
 * Tests against what releases have printed and stored. The last release runs for each test.
 * `tests/data/releases/` has its output, and the state of all releases, which `record.ts` writes.
 * @module
 */
import { dirname, join } from "@std/path";
import { exists } from "../../lib/base/deno/storage/exists.ts";
import { FakeClock, missingForClocks } from "../support/faults/fake_clock.ts";
import { mustRun } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { isFullRun } from "../support/seeds.ts";
import { testCache } from "../support/test_cache.ts";
import { Fleet } from "./fleet.ts";
import { type Programs, programsOf, testEachRelease, testLastRelease } from "./programs.ts";
import { beforeLast, inMixedClusters, type Release, RELEASES } from "./releases.ts";
import { Inbox } from "./watching.ts";

/** Set by `record.ts`: the tests write the records in place of reading them. */
const IS_RECORDING = Deno.env.has("GOSSIPCHECK_RECORD");
/** The clock at the start of a recording. No daily or yearly schedule is due within hours. */
const RECORDED_MS = Date.parse("2026-03-10T06:00:00Z");
/** The first port of each kind of state. `freePort` and the kernel give out none of these. */
const FIRST_PORTS = {
  batches: 30_010,
  signed: 30_020,
  schedules: 30_030,
  holds: 30_040,
  contents: 30_050,
  migration: 30_060,
  moved: 30_070,
};

/** Something that a release prints, as a value that JSON can hold. */
export interface Output<Value> {
  /** The name of its record. */
  readonly id: string;
  produce(release: Programs): Promise<Value>;
  /** Removes what depends on the host before the value is recorded. */
  makePortable?(value: Value): Value;
}

type OutputTest<Value> = (
  value: Value,
  version: string,
  context: Deno.TestContext,
) => Promise<void> | void;

/** Registers a test of an output of the last release, and one of its record; `%s` in the name is the version. */
export function testOutput<Value>(
  name: string,
  { id, produce, makePortable = (value) => value }: Output<Value>,
  test: OutputTest<Value>,
): void {
  const { version } = RELEASES.at(-1)!;
  const file = `${version}/${id}.json`;
  registerRecording(file, async (path) => {
    const value = makePortable(await produce(await programsOf(version)));
    Deno.writeTextFileSync(path, `${JSON.stringify(value, null, 1)}\n`);
  });
  Deno.test(`as recorded: ${name.replace("%s", version)}`, async (context) => {
    await test(JSON.parse(Deno.readTextFileSync(findRecord(file))), version, context);
  });
  testLastRelease(
    name,
    async (release, context) => await test(await produce(release), version, context),
  );
}

/** Registers one test, with a step for the record of each version. So all runs have the same tests. */
function testRecords(
  name: string,
  { versions, ignore }: { readonly versions: readonly string[]; readonly ignore: boolean },
  test: (version: string, context: Deno.TestContext) => Promise<void>,
): void {
  if (versions.length === 0) throw new Error(`the test "${name}" has no record to read`);
  Deno.test(`as recorded: ${name.replace("%s", "each release")}`, { ignore }, async (context) => {
    for (const version of versions) await context.step(version, (step) => test(version, step));
  });
}

/** A fleet and its receivers. */
export interface Scene {
  readonly fleet: Fleet;
  readonly inbox: Inbox;
  readonly version: string;
  /** Whether the state goes into a record or comes from one. No process outlives the recording. */
  readonly isRecorded: boolean;
}

/** State that the daemons of a release write. */
export interface State<Notes> {
  readonly id: keyof typeof FIRST_PORTS;
  /** Default: all. */
  readonly releases?: readonly Release[];
  /** Whether the nodes run only signed batches. */
  readonly signed?: boolean;
  /**
   * Starts nodes of the release, and fills their state. Returns what the test needs later, as a value
   * that JSON can hold. A recording then kills the nodes that still run.
   */
  produce(release: Programs, scene: Scene): Promise<Notes>;
}

/** Registers a test of a state for each release; `%s` in its name is the version. */
export function testState<Notes>(
  name: string,
  state: State<Notes>,
  test: (scene: Scene, notes: Notes, context: Deno.TestContext) => Promise<void>,
  { ignore = false } = {},
): void {
  const { id, releases = RELEASES, signed = false } = state;
  const missing = missingForClocks();
  const because = missing === undefined ? "" : ` (skipped: needs ${missing})`;
  const recorded = withRecords(releases);
  // Every run opens the batches of each release, and the oldest and newest record of the other kinds.
  const isEnd = (release: Release) => release === recorded[0] || release === recorded.at(-1);
  const usesAll = IS_RECORDING || isFullRun() || id === "batches";
  const versions = (usesAll ? recorded : recorded.filter(isEnd)).map(({ version }) => version);
  for (const version of versions) {
    registerRecording(`${version}/${id}.tar.gz`, (path) => recordState(state, version, path));
  }
  const options = { versions, ignore: ignore || missing !== undefined };
  testRecords(name + because, options, async (version, context) => {
    using place = await takePlace(id);
    const file = `${version}/${id}.tar.gz`;
    const { notes, received, settings, endedMs } = await unpack(file, place.directory);
    place.clock.set(endedMs - Date.now());
    await using inbox = new Inbox({ port: place.port, received });
    await using fleet = new Fleet({ place, settings });
    await test({ fleet, inbox, version, isRecorded: true }, notes, context);
  });
  // Only the last release runs live. A state that it no longer writes has only records.
  const live = inMixedClusters(releases);
  if (live.length === 0) return;
  testEachRelease(name, async (release, context) => {
    await using inbox = new Inbox();
    await using fleet = await Fleet.create(release, { signed });
    const scene = { fleet, inbox, version: release.version, isRecorded: false };
    await test(scene, await state.produce(release, scene), context);
  }, { releases: live, ignore });
}

async function recordState<Notes>(state: State<Notes>, version: string, path: string) {
  const release = await programsOf(version);
  using place = await takePlace(state.id);
  // The first release passes its environment on to actions, and Deno refuses that with LD_PRELOAD.
  const clock = version === RELEASES[0]!.version ? undefined : place.clock;
  const aheadMs = clock === undefined ? 0 : RECORDED_MS - Date.now();
  clock?.set(aheadMs);
  await using inbox = new Inbox({ port: place.port });
  await using fleet = await Fleet.create(release, {
    signed: state.signed,
    place: { ...place, clock },
  });
  const notes = await state.produce(release, { fleet, inbox, version, isRecorded: true });
  await Promise.all(fleet.names.map((name) => fleet.node(name).kill()));
  // The reserved space has random bytes, which nothing reads and which do not compress.
  const reserves = fleet.names.flatMap((name) =>
    ["state.db-reserve", "audit.reserve"].map((file) => fleet.statePath(name, file))
  );
  for (const reserve of reserves.filter(exists)) {
    Deno.writeFileSync(reserve, new Uint8Array(Deno.statSync(reserve).size));
  }
  const { settings } = fleet;
  const record = { notes, received: inbox.received, settings, endedMs: Date.now() + aheadMs };
  Deno.writeTextFileSync(fleet.path("record.json"), JSON.stringify(record));
  const args = ["--sort=name", "--numeric-owner", "--use-compress-program=gzip -9n", "-cf", path];
  await mustRun({ program: "tar", args: [...args, "."], directory: place.directory });
}

/** Unpacks the record of a state, and returns what `recordState` has noted in it. */
async function unpack(file: string, directory: string) {
  await mustRun({
    program: "tar",
    args: ["-xpzf", findRecord(file), "--no-same-owner"],
    directory,
  });
  const record = JSON.parse(Deno.readTextFileSync(join(directory, "record.json")));
  // A daemon recognizes a copy of its state by the inode number.
  for (const name of Object.keys(record.settings.nodes)) {
    const path = join(directory, `state-${name}/${name}/identity.json`);
    if (!exists(path)) continue;
    const inode = `"inode": ${Deno.statSync(dirname(path)).ino}`;
    Deno.writeTextFileSync(path, Deno.readTextFileSync(path).replace(/"inode": ?\d+/, inode));
  }
  return record;
}

/**
 * Gives an empty folder, ports and a clock. Signed checks name the folder and the state names the
 * ports, so they are always the same, and the tests of one kind of state take turns.
 */
async function takePlace(id: keyof typeof FIRST_PORTS) {
  using stack = new DisposableStack();
  const lockFile = join(testCache(), `record-${id}.lock`);
  await stack.use(await Deno.open(lockFile, { create: true, write: true })).lock(true);
  const directory = `/tmp/gossipcheck-record-${id}`;
  if (exists(directory)) Deno.removeSync(directory, { recursive: true });
  Deno.mkdirSync(directory, { mode: 0o700 });
  const clock = stack.use(new FakeClock());
  const held = stack.move();
  return { directory, port: FIRST_PORTS[id], clock, [Symbol.dispose]: () => held.dispose() };
}

/** The releases whose records are used. The last one runs live, so only a full run also reads its records. */
function withRecords(releases: readonly Release[]): readonly Release[] {
  return IS_RECORDING || isFullRun() ? releases : beforeLast(releases);
}

function pathOf(file: string): string {
  return join(PROJECT, "tests/data/releases", file);
}

function findRecord(file: string): string {
  if (exists(pathOf(file))) return pathOf(file);
  throw new Error(
    `the record ${file} is missing: run "deno run -A tests/upgrade/record.ts ${dirname(file)}"`,
  );
}

/** Registers the test `record FILE`, which writes that record. */
function registerRecording(file: string, write: (path: string) => Promise<void>): void {
  if (!IS_RECORDING) return;
  Deno.test(`record ${file}`, async () => {
    Deno.mkdirSync(dirname(pathOf(file)), { recursive: true });
    await write(pathOf(file));
  });
}
