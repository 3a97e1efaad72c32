/** The store of chunks, templates, jobs and the memories of checks outlast an upgrade of all nodes. */
import { assertEquals, assertMatch } from "@std/assert";
import { eventually } from "../support/process.ts";
import { describeTree, put } from "../support/trees.ts";
import { type Fleet, PATIENT } from "./fleet.ts";
import { CURRENT, type Programs } from "./programs.ts";
import { type Scene, testState } from "./records.ts";
import { releasesSince } from "./releases.ts";
import { assertStillStated, statementsOf } from "./statements.ts";

const BOTH = ["a", "b"];
const NEXT_RUN = /\.(nextRunAt|next_run_at)$/;

async function produce(release: Programs, { fleet }: Scene) {
  const at = (name: string) => fleet.path(name);
  for (const name of BOTH) await fleet.add(name, release);
  await fleet.converged();
  await fill(fleet);
  const site = describeTree(at("site"));
  await eventually(() => assertKept(fleet, site));
  await eventually(async () => assertEquals((await readErrors(fleet)).status, "pass"));
  Deno.writeTextFileSync(at("app.log"), "ERROR counted\n", { append: true });
  await eventually(async () => assertMatch((await readErrors(fleet)).reason, /^1 line /));
  const copy = ["copy", "-batch-size=1", "-stage-delay=1h", at("site"), at("{{node.name}}/copied")];
  const { batch } = await fleet.json("a", ["-no-wait", ...copy]);
  await eventually(async () => {
    const { nodes } = await fleet.json("a", ["results", batch]);
    assertEquals(nodes.filter(({ results }) => results?.length > 0).length, 1);
  });
  await fleet.gcheck("a", ["pause", batch]);
  const before = await readStored(fleet);

  await Promise.all(BOTH.map((name) => fleet.node(name).kill()));
  for (const path of ["site", "large", "motd.tmpl"]) Deno.removeSync(at(path), { recursive: true });
  for (const name of BOTH) {
    Deno.removeSync(at(`${name}/kept`), { recursive: true });
    Deno.mkdirSync(at(`${name}/kept`));
  }
  return { batch, before, siteEntries: [...site] };
}

testState("what %s stored of contents, templates, jobs and logs opens whole", {
  id: "contents",
  releases: releasesSince("0.5.0"),
  produce,
}, async ({ fleet, version }, { batch, before, siteEntries }, test) => {
  const at = (name: string) => fleet.path(name);
  const site = new Map(siteEntries);
  const copies = () => BOTH.filter((name) => describeTree(at(name)).has("copied"));
  Deno.writeTextFileSync(at("app.log"), "ERROR meanwhile\n", { append: true });
  await Promise.all(BOTH.map((name) => fleet.restart(name, CURRENT)));
  await fleet.converged();

  await test.step("the schedules and the job are the same", async () => {
    const after = await readStored(fleet);
    assertStillStated({ version, subject: "stored schedules", before, after });
  });
  await test.step("they can be exported exactly", async () => {
    const { code, stderr } = await fleet.gcheck("a", ["schedule", "export", at("exported")]);
    assertEquals(code, 0, stderr);
  });
  await test.step("a folder, a large file and a template are restored without their sources", () =>
    eventually(async () => {
      // They went missing between two versions, so their repairs are held.
      await fleet.gcheck("a", ["schedule", "run", "role", "-retry"]);
      assertKept(fleet, site);
    }));
  await test.step("a log keeps its place and its counted line", () =>
    eventually(async () => assertMatch((await readErrors(fleet)).reason, /^2 lines .*meanwhile/)));
  await test.step("a paused roll-out of a folder goes on", async () => {
    assertEquals(copies().length, 1);
    const { code, stdout, stderr } = await fleet.gcheck("a", [PATIENT, "resume", batch]);
    assertEquals(code, 0, stdout + stderr);
    for (const name of BOTH) assertEquals(describeTree(at(`${name}/copied`)), site);
  });
  await test.step("the job has not run by itself, and runs when it is asked to", async () => {
    assertEquals(fleet.runs("weekly"), []);
    await fleet.gcheck("a", ["schedule", "run", "weekly"]);
    await fleet.ran("weekly", BOTH);
  });
});

async function readErrors(fleet: Fleet) {
  return (await fleet.json("a", ["status", "app", "-nodes=a"])).nodes[0].results[0];
}

async function readStored(fleet: Fleet): Promise<string[]> {
  return statementsOf({
    list: await fleet.json("a", ["schedule", "list"]),
    job: await fleet.json("a", ["schedule", "show", "weekly"]),
  }, NEXT_RUN);
}

function assertKept(fleet: Fleet, site: Map<string, string>): void {
  const at = (name: string) => fleet.path(name);
  for (const name of BOTH) {
    assertEquals(describeTree(at(`${name}/kept/site`)), site);
    assertEquals(describeTree(at(`${name}/kept/app`)), describeTree(at(`${name}/app`)));
    assertEquals(Deno.readTextFileSync(at(`${name}/kept/motd`)), `hello from ${name}\n`);
  }
}

/** Bytes that compress well for the record. Each block of 50,000 differs from the others. */
function numberedBlocks(length: number): Uint8Array {
  return Uint8Array.from({ length }, (_, index) => index / 50_000);
}

async function fill(fleet: Fleet): Promise<void> {
  const at = (name: string) => fleet.path(name);
  const large = numberedBlocks(5_000_000);
  put(at("large"), large, 0o600);
  put(at("site/index.html"), "home");
  put(at("site/assets/logo.png"), numberedBlocks(300_000));
  put(at("motd.tmpl"), "{{vars.greeting}} from {{node.name}}\n");
  put(at("app.log"), "ERROR before the schedule\n");
  for (const name of BOTH) {
    put(at(`${name}/app`), large, 0o600);
    Deno.mkdirSync(at(`${name}/kept`));
  }
  const kept = (name: string) => ({ path: at(`{{node.name}}/kept/${name}`), repair: true });
  const role = fleet.file("role", {
    site: { type: "directory_equals", source: "site", ...kept("site") },
    app: { type: "file_equals", source: "large", mode: "0600", ...kept("app") },
    motd: { type: "file_equals", template: "motd.tmpl", mode: "0644", ...kept("motd") },
  });
  const app = fleet.file("app", {
    errors: { type: "log", path: at("app.log"), regex: "ERROR", within: "1h" },
  });
  const weekly = fleet.repair("weekly", { fields: { recheck: "0" } });
  await fleet.change("a", `schedule add role ${role} -var=greeting=hello -every=2s`);
  await fleet.change("a", `schedule add app ${app} -every=1s -nodes=a`);
  await fleet.change("a", `schedule add weekly ${weekly} -job -cron=@yearly`);
}
