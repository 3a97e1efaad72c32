/**
 * Takes every kind of stored record back to the last release, which must read it as this version does, or refuse
 * to start. Both daemons run in their own simulators, on copies of the same state.
 */
import { assertEquals, assertMatch, fail } from "@std/assert";
import { join } from "@std/path";
import { pathToFileURL } from "node:url";
import * as current from "../sim/simulator/daemons.ts";
import { type StateSample, watchDisk } from "./downgrade/samples.ts";
import { collectSamples, HTTP } from "./downgrade/story.ts";
import { testSources } from "./programs.ts";
import { RELEASES } from "./releases.ts";
import { mustRun } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { WireError } from "../../lib/base/errors.ts";

/** The kinds that the last release never reads, and why that does no harm. Review them with each release. */
const UNREAD = {
  "fleet.copies": "the last release keeps no copies, and this one drops those that are outdated",
  "fleet.test_writes": "no version reads it",
  "run.workloads": "it only serves to find crashes, which the last release does not record",
};

/** The kinds that the story does not store, and why the last release cannot misread them. */
const UNSAMPLED = {
  "replica.notify_ledgers": "it is written only for senders that are older than the last release",
  "replica.receivers": "the last release never opens it, nor the folder of its values",
  "receivers.outside": "the last release never opens it",
  "receivers.lost": "the last release never opens it",
  "replica.renamed": "its form is that of the last release",
  "replica.countersignatures": "its form is that of the last release",
  "replica.key_lists": "signatures_long_test.ts gives such lists to the last release",
  "trust.taken_list": "this version only appends fields",
  "members.expired": "its form is that of the last release",
  "fetch.served": "it is a set of ids without values",
  "cancelled_batches": "it is a set of ids without values",
  "orphaned_rollouts": "it is a set of ids without values",
  "order.open_targets": "it is a set of ids without values",
  "order.ended_rollouts": "it is a set of ids without values",
  "order.underway": "its form is that of the last release",
  "schedules.upgrade_holds": "this version only appends a field",
  "schedules.cron": "its form is that of the last release",
  "queued_runs": "it is a set of ids without values",
  "fleet.crash_events": "the last release does not open it",
  "aside/": "it lists the ids of clusters, whose state consists of the other kinds",
};

/** The fields of the views that this version derives differently, and how. */
const CORRECTED = {};

/** What an operator sees of the state. */
const VIEWS = [
  "schedule list",
  "deployments",
  "silence list",
  "secret list",
  "token list",
  "history -nodes SELF",
];

testSources(
  "%s reads every kind of stored record, or refuses to start",
  async ({ directory }, test) => {
    const load = (path) => import(pathToFileURL(join(directory, path)).href);
    const release = await load("tests/sim/simulator/daemons.ts");
    const undecoded = watchErrors((await load("lib/base/errors.ts")).WireError);
    const { samples, known, sampled } = await collectSamples();
    const undecodedNow = watchErrors(WireError);
    const read = new Set<string>();
    for (const sample of samples) {
      const where = `${sample.member.name} at ${Math.round(sample.atMs)} ms, with ${sample.kinds}`;
      const views = await startOn(release, sample, read);
      if (views instanceof Error) return assertMatch(views.message, /layout/, where);
      await test.step(where, async () => {
        const expected = await startOn(current, sample);
        // Some readers tell the records of one collection apart by trying to decode them.
        const usual = new Set(undecodedNow.splice(0));
        assertEquals(undecoded.splice(0).filter((message) => !usual.has(message)), []);
        assertEquals(views, restrictTo(views, expected));
      });
    }
    const missing = known.union(await listNamedKinds()).difference(sampled);
    assertEquals(
      [...missing].filter((kind) => !(kind in UNSAMPLED)),
      [],
      "make downgrade/story.ts store them",
    );
    assertEquals([...sampled.difference(read)].sort(), Object.keys(UNREAD).sort());
  },
  { releases: RELEASES.slice(-1) },
);

/** The collections that the source names. A daemon opens some only when it needs them. */
async function listNamedKinds(): Promise<Set<string>> {
  const pattern = String.raw`(\brecords\(|_RECORDS = )"\K[^"]+`;
  const args = ["-rhoP", "--exclude=*_test.ts", pattern, "lib"];
  return new Set((await mustRun({ program: "grep", args, directory: PROJECT })).trim().split("\n"));
}

/**
 * Runs a daemon of one version on a sample, and adds the kinds that it reads to `read`. Resolves with its views,
 * or with its refusal to start.
 */
async function startOn(simulator, sample: StateSample, read = new Set<string>()) {
  const { name, settings } = sample.member;
  using world = new simulator.DaemonWorld({
    settings: { ...simulator.notifying(), keyringFile: "keys", http: HTTP, ...settings },
  });
  await world.pass(sample.atMs);
  // The position of a daemon decides its address.
  while (world.daemons.at(-1)?.name !== name) {
    world.daemons.push(new simulator.WorldDaemon(world, `n${world.daemons.length}`));
  }
  const member = world.daemons.at(-1);
  member.disk = sample.makeDisk();
  for (const folder of ["files", "secretFiles"]) {
    for (const [path, text] of sample[folder]) member[folder].set(path, text);
  }
  member.machine.boots++;
  member.machine.folders.put("/srv/shop/a", "one");
  watchDisk(member.disk, (kind, access) => access === "read" && read.add(kind));
  const startedAt = new Date(member.host.clock.wallMs()).toISOString();
  const refusal = await member.start().catch((error) => error);
  if (refusal) return refusal;
  const results = [];
  for (const view of VIEWS) {
    results.push(await member.gcheck(`${view.replace("SELF", name)} -output json`));
  }
  // These read further records. Their output may differ between versions.
  for (const line of [`history -diff -nodes ${name}`, "status", "results"]) {
    await member.gcheck(line);
  }
  await member.gcheck("schedule run shop");
  // A member judges a deployment once the lease of its client has lapsed.
  await world.pass(30_000);
  return results.map(({ stdout, stderr }) => stdout ? parseView(stdout, startedAt) : fail(stderr));
}

/** Parses a view, without the events that the daemon has added since its start. */
function parseView(json: string, startedAt: string) {
  return JSON.parse(json, (key, value) => {
    if (key === "events") return value.filter(({ at }) => at < startedAt);
    // Until its final plan, a rollback is stored as incomplete. This version hides that while the client lives.
    if (value?.rollback && value.shortfall === "incomplete" && value.left_out.length === 0) {
      for (const field of ["shortfall", "failures", "left_out", "not_rolled_back"]) {
        delete value[field];
      }
    }
    // This version starts the run of a canary at once. The last release still shows it as planned.
    if (value?.staged_nodes?.length === 1) delete value.next_run_at;
    return key in CORRECTED ? undefined : value;
  });
}

/** Returns a list that gets the message of each new error of a class, even if the error is then ignored. */
function watchErrors(errorClass): string[] {
  const messages: string[] = [];
  Object.setPrototypeOf(
    errorClass,
    class extends Object.getPrototypeOf(errorClass) {
      constructor(message, options) {
        super(message, options);
        messages.push(message);
      }
    },
  );
  return messages;
}

/** A JSON value without the fields that its counterpart of the last release lacks. */
function restrictTo(old, value) {
  if (typeof old !== "object" || typeof value !== "object" || !old || !value) return value;
  if (Array.isArray(value)) return value.map((item, index) => restrictTo(old[index], item));
  return Object.fromEntries(Object.keys(old).map((key) => [key, restrictTo(old[key], value[key])]));
}
