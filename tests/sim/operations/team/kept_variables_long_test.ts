/** A value of `-var` stays in its schedule: until when, who reads it, and from which entries it is taken. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { HostError } from "../../../../lib/base/errors.ts";
import { loadChecks } from "../../../../lib/checks/language/files/load.ts";
import { decodeVersions, encodeVersions } from "../../../../lib/operations/schedules/versions.ts";
import { check } from "../../simulator/daemons.ts";
import { fleetOf, managed } from "../deploys/deploy_lab.ts";
import { forgeEntry, offer } from "../security/operators.ts";
import { as, startTeam } from "./team_lab.ts";

const DEPLOY = `deploy fleet.json ${as("ada")}`;
const app = (more = "", fields = {}) => ({
  conf: managed("/srv/app", `{{vars.tag}}${more}`, fields),
});

/** The fleet file has the tag `1.0`, and CI has released `1.1`. */
async function startReleased(role = app()) {
  const team = await startTeam();
  const setTag = (tag) => {
    team.files["fleet.json"] = fleetOf({
      proxy: { target: "role=web" },
      app: { target: "role=web", ...tag && { var: { tag } } },
    });
  };
  Object.assign(team.files, { "app.json": role, "proxy.json": check("proxy") });
  setTag("1.0");
  await team.run(DEPLOY);
  await team.run(`deploy fleet.json -var tag=1.1 ${as("ci")}`);
  return Object.assign(team, { setTag, tag: () => team.read("/srv/app") });
}

/** Writes the schedule again as a client of 0.14.0 does, which drops what it does not know. */
function rewriteAsOldClient({ world, findEntry }) {
  const versions = decodeVersions(findEntry("app").value);
  const value = encodeVersions({ present: { ...versions.present, overrides: undefined } });
  return offer(world, world.daemons[0], forgeEntry("ada", findEntry("app"), { value }));
}

Deno.test("a value stays until a flag replaces it, the file's value changes, or it is unset", async () => {
  using team = await startReleased();
  const { files, run, setTag, tag } = team;
  assertMatch(
    await run("plan fleet.json -strict -sign bo"),
    /keeps -var tag="1.1", which overrides "1.0"/,
  );
  const { schedules } = await run("plan fleet.json -o json -sign bo");
  assertEquals(schedules[1].kept_variables, [{ name: "tag", value: "1.1", overrides: "1.0" }]);
  for (
    const [index, line] of [
      "deploy fleet.json",
      "apply fleet.json -wait",
      "deploy app.json",
      "schedule add app -file app.json -every 1h -wait",
      "deploy fleet.json -only app",
    ].entries()
  ) {
    files["app.json"] = app(` ${index}`);
    assertMatch(await run(`${line} ${as("bo")}`), /keeps -var tag="1.1"/, line);
    assertEquals(tag(), `1.1 ${index}`);
  }
  files["app.json"] = app();
  for (const [own, flags, expected] of [
    [undefined, "", "1.1"],
    ["1.0", "", "1.1"],
    // Only the stored value ends, so the revert of this commit is a change.
    ["1.1", "", "1.1"],
    ["1.0", "", "1.0"],
    ["1.0", " -var tag=1.2", "1.2"],
    ["0.9", " -var tag=1.2", "1.2"],
    ["0.9", "", "1.2"],
    ["0.9", " -unset-var tag", "0.9"],
    ["0.9", " -unset-var tag", "0.9"],
  ]) {
    setTag(own);
    await run(DEPLOY + flags);
    assertEquals(tag(), expected, `${own}${flags}`);
  }
  assertMatch(await run(`${DEPLOY} -var tga=2`, 2), /no schedule of fleet.json uses vars.tga/);
  assertMatch(await run(`${DEPLOY} -only app -var tga=2`, 2), /uses vars.tga/);
  assertMatch(await run(`${DEPLOY} -unset-var tga`, 2), /keeps or uses vars.tga/);
  assertMatch(await run(`${DEPLOY} -unset-var tag -var tag=2`, 2), /both name tag/);
});

Deno.test("the release of a role stays in its fleet file, until that gets another value", async () => {
  using team = await startReleased({ defaults: { tag: "latest" }, ...app() });
  const { run, setTag, tag } = team;
  await run(`${DEPLOY} -unset-var tag`);
  await run(`deploy app.json -var tag=1.5 ${as("ci")}`);
  await run(DEPLOY);
  assertEquals(tag(), "1.5");
  setTag("2.0");
  await run(DEPLOY);
  assertEquals(tag(), "2.0");
});

Deno.test("a renamed schedule does not lose its release, and a new one gets a warning", async () => {
  using team = await startReleased();
  const { files, run, tag } = team;
  const keys = { file: "app.json", target: "role=web", var: { tag: "1.0" } };
  const proxy = { target: "role=web" };
  files["fleet.json"] = fleetOf({ proxy, shop: keys });
  for (const line of ["deploy -prune", "apply -prune", "deploy -only shop"]) {
    const refusal = await run(`${line} fleet.json ${as("ada")}`, line.includes("apply") ? 2 : 1);
    assertMatch(refusal, /schedule app keeps: give -var tag=VALUE, or -unset-var tag/);
  }
  await run("plan fleet.json -prune -unset-var tag -sign ada");
  await run(`${DEPLOY} -prune -var tag=1.1`);
  assertEquals(tag(), "1.1");
  files["worker.json"] = { conf: managed("/srv/worker", "{{vars.tag}}") };
  files["fleet.json"] = fleetOf({ proxy, shop: keys, worker: { ...keys, file: "worker.json" } });
  assertMatch(await run(DEPLOY), /warning: the new schedule worker .* schedule shop keeps/);
  assertNotMatch(await run(DEPLOY), /warning/);
});

Deno.test("a new schedule keeps the -var of its interrupted deploy, and no warning denies that", async () => {
  using team = await startTeam();
  const { files, run, world } = team;
  files["app.json"] = { ...app(), ...check("late", { after: "conf", retry: { attempts: 60 } }) };
  files["fleet.json"] = fleetOf({ app: { target: "role=web", var: { tag: "1.0" } } });
  world.daemons[1].break("late");
  const interruption = new AbortController();
  await team.start(`${DEPLOY} -var tag=1.1`, { context: { interrupted: interruption.signal } });
  await world.pass(10_000);
  interruption.abort();
  await world.pass(20_000);
  const text = await run(`plan fleet.json ${as("ada")}`);
  assertMatch(text, /keeps -var tag="1.1"/);
  assertNotMatch(text, /would get the file's value/);
});

Deno.test("an unused variable of the fleet file is not called a flag", async () => {
  using team = await startReleased();
  team.files["fleet.json"] = fleetOf({ proxy: { var: { workers: 2 } } });
  assertMatch(await team.run(DEPLOY, 2), /vars.workers: remove it from the key "var"/);
});

Deno.test("apply names the value that it drops, unless a check is secret", async () => {
  for (const secret of [false, true]) {
    using team = await startReleased(app("", { secret }));
    team.setTag("2.0");
    for (const flag of ["-dry-run", "-wait"]) {
      const text = await team.run(`apply fleet.json ${flag} ${as("ada")}`);
      assertMatch(text, secret ? /drops -var tag; variable tag changes/ : /tag: "1.1" -> "2.0"/);
    }
  }
});

Deno.test("a failed deploy and each rollback restore the earlier value", async () => {
  using team = await startReleased();
  const { files, run, tag, world } = team;
  const assertKept = async (expected) => {
    assertMatch(await run(DEPLOY), /Plan: no changes/);
    assertEquals(tag(), expected);
  };
  const release = (name, status) => run(`${DEPLOY} -var tag=${name}`, status);
  for (const rollback of ["rollback app", "schedule rollback app -batch-size 1"]) {
    await release("1.2");
    await run(`${rollback} ${as("ada")}`);
    await assertKept("1.1");
  }
  const role = files["app.json"];
  files["app.json"] = { ...role, ...check("bad") };
  world.daemons[1].break("bad");
  await release("1.3", 1);
  files["app.json"] = role;
  await assertKept("1.1");
});

Deno.test("a deploy that has waited for a release keeps that release", async () => {
  using team = await startReleased();
  const { files, start, world } = team;
  const release = await start(`deploy fleet.json -var tag=1.2 -canary-watch 20s ${as("ci")}`);
  await world.pass(5_000);
  files["proxy.json"] = check("new proxy");
  await team.run(`deploy fleet.json ${as("bo")}`);
  assertEquals([(await release.ended).status, team.tag()], [0, "1.2"]);
  assertEquals(team.findDefinition("proxy").checks[0].name, "new proxy");
});

Deno.test("a flag that changes nothing makes no version", async () => {
  using team = await startReleased();
  team.files["proxy.json"] = {
    defaults: { unused: "{{vars.tag | default 1}}" },
    ...check("proxy"),
  };
  const { counter } = team.findEntry("proxy");
  await team.run(`${DEPLOY} -var tag=1.2`);
  assertEquals(team.findEntry("proxy").counter, counter);
});

Deno.test("a token without admin reads no value, and its plan compares the rest", async () => {
  using team = await startReleased();
  const { files, run, setTag } = team;
  setTag(undefined);
  for (const options of [await team.withToken("view"), await team.withToken("check")]) {
    files["app.json"] = app();
    const plan = await run("plan fleet.json -strict -sign ada -trusted-keys operators", 3, options);
    assertMatch(plan, /app was not compared in full\n +keeps -var tag\n[^]*give -var tag=VALUE/);
    assertMatch(plan, /Plan: no changes in what was compared; 1 schedule not compared in full/);
    const dryRun = await run(`apply fleet.json -dry-run ${as("ada")}`, 0, options);
    assertMatch(dryRun, /app was not compared in full/);
    files["app.json"] = { ...app(), ...check("added") };
    await run("plan fleet.json -strict -sign ada -trusted-keys operators", 1, options);
    const { schedules } = await run("plan fleet.json -o json " + as("ada"), 0, options);
    assertEquals([...new Set(schedules[1].differences.map((it) => it.check))], ["added"]);
    const shown = await run("schedule show app -o json", 0, options);
    assertNotMatch(JSON.stringify([plan, schedules, shown]), /"1\.1"|=1\.1/);
  }
});

Deno.test("a value is taken only from an entry with a verified signature", async () => {
  using team = await startReleased();
  const { files, run, findEntry } = team;
  files["app.json"] = app(" more");
  const versions = decodeVersions(findEntry("app").value);
  const present = { ...versions.present, overrides: [{ name: "tag", value: "planted" }] };
  const forged = forgeEntry("thief", findEntry("app"), { value: encodeVersions({ present }) });
  const swap = (reply) => reply.entry?.key === "app" ? { ...reply, entry: forged } : reply;
  const wrap = (client) => ({
    async *request(request, options) {
      for await (const reply of client.request(request, options)) yield swap(reply);
    },
  });
  for (const command of ["plan fleet.json", "deploy fleet.json", "apply fleet.json"]) {
    for (const flags of [as("bo"), "-sign bo", "-sign bo -server tls://n0"]) {
      assertMatch(await run(`${command} ${flags}`, 2, { wrap }), /signed by the unknown key/);
    }
  }
  const remote = "deploy fleet.json -sign bo -server tls://n0";
  assertMatch(await run(remote, 2), /-trusted-keys, or give -var tag=VALUE/);
  await run(`${remote} -trusted-keys operators`);
  files["app.json"] = app(" local");
  await run("deploy fleet.json -sign ada");
  assertEquals(team.tag(), "1.1 local");
});

Deno.test("the value of an earlier release is recovered, or else its flag is named", async () => {
  using team = await startReleased();
  await rewriteAsOldClient(team);
  const { counter } = team.findEntry("app");
  await team.run(DEPLOY);
  assertEquals(team.findEntry("app").counter, counter);
  team.files["app.json"] = app(" more");
  await team.run(DEPLOY);
  assertEquals(team.tag(), "1.1 more");

  using secret = await startReleased(app("", { secret: true, mode: "0600" }));
  assertMatch(await secret.run("plan fleet.json -sign bo"), /keeps -var tag\n/);
  await rewriteAsOldClient(secret);
  assertMatch(await secret.run(DEPLOY, 2), /give -var tag=VALUE, or -unset-var tag/);
  await secret.run(`${DEPLOY} -var tag=1.1`);
  await secret.run(DEPLOY);
  assertEquals(secret.tag(), "1.1");
});

Deno.test("a credential of a download reaches no member, and a change that needs it names its flag", async () => {
  const token = "a-long-credential";
  const sha256 = "0".repeat(64);
  using team = await startTeam();
  const { files, run } = team;
  const read = (path) =>
    Promise.resolve(new TextEncoder().encode(JSON.stringify(files[path.split("/").at(-1)])));
  const download = (source) =>
    JSON.stringify(source).includes(token)
      ? Promise.resolve(new TextEncoder().encode("program"))
      : Promise.reject(new HostError("status 401"));
  const access = { read, download, list: () => Promise.resolve(undefined) };
  const options = { context: { loadChecks: (each) => loadChecks(each, access) } };
  files["fleet.json"] = fleetOf({ app: { target: "role=web", var: { pass: "none" } } });
  for (
    const source of [
      { url: "https://example.com/{{vars.tag}}", headers: { "X-Access": "Bearer {{vars.pass}}" } },
      { url: "https://ci:{{vars.pass}}@example.com/{{vars.tag}}" },
      { url: "https://example.com/app?version={{vars.tag}}&token={{vars.pass}}" },
    ]
  ) {
    const { content: _, ...fields } = managed("/srv/program", "");
    files["app.json"] = { program: { ...fields, source: { ...source, sha256 } }, ...app() };
    await run(`${DEPLOY} -var tag=1.1 -var pass=${token}`, 0, options);
    const { counter } = team.findEntry("app");
    await run(`${DEPLOY} -var pass=${token}`, 0, options);
    assertEquals([team.read("/srv/app"), team.findEntry("app").counter], ["1.1", counter]);
    assertMatch(await run(DEPLOY, 2, options), /are not stored: give -var pass=VALUE/);
    const entries = team.world.daemons[0].daemon.replication.listOperatorEntries();
    assertNotMatch(
      entries.map(({ content }) => new TextDecoder().decode(content)).join(),
      RegExp(token),
    );
  }
});
