/** `gcheck apply` at the limit of schedules, and with a token that cannot read all of them. */
import { assert, assertEquals, assertNotMatch, assertStringIncludes } from "@std/assert";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
import { GUESS_INTERVAL_MS } from "../../../../lib/daemon/api/hidden_comparisons.ts";
import { SCHEDULES_MAX } from "../../../../lib/operations/schedules/definition.ts";
import { check, DaemonWorld } from "../../simulator/daemons.ts";

function fleetOf(names: readonly string[]) {
  const keys = { file: "c.json", every: "1h", nodes: "later" };
  return { schedules: Object.fromEntries(names.map((name) => [name, keys])) };
}

Deno.test("apply makes room for new schedules, or is refused before any change", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  const named = (prefix: string, length: number) =>
    Array.from({ length }, (_, index) => `${prefix}${index}`);
  const apply = (names: string[], flags = "") =>
    node.gcheck(`apply f.json -output json${flags}`, { input: fleetOf(names), file: check("ok") });
  const held = async () =>
    JSON.parse((await node.gcheck("schedule list -output json")).stdout).schedules
      .map(({ name }) => name);
  const [old, next] = [named("old", SCHEDULES_MAX - 1), named("new", 3)];
  await apply(old);
  for (const flags of ["", " -dry-run"]) {
    const { status, stderr } = await apply(next, flags);
    assertStringIncludes(stderr, "would have 102 schedules; maximum 100: give -prune");
    assertEquals([status, await held()], [2, old.toSorted()]);
  }
  const { status, stdout } = await apply([...next, ...old.slice(3)], " -prune");
  const changed = JSON.parse(stdout).schedules.filter(({ change }) => change !== "unchanged");
  // A schedule goes early only if a new one needs its place.
  const order = ["new0", "old0", "new1", "old1", "new2", "old2"];
  assertEquals([status, changed.map(({ schedule }) => schedule)], [0, order]);
  assertEquals(await held(), [...next, ...old.slice(3)].sort());
});

Deno.test("the role view finds each difference in a hidden value, but no value", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  const checks = (values: Readonly<Record<string, string>> = {}) => {
    const { content = "held-1", password = "held-2", script = "held-3", stdin = "held-4" } = values;
    return {
      conf: { type: "file_equals", path: "/etc/a", content },
      login: { type: "http", url: "http://127.0.0.1/", password },
      job: { type: "command", command: "job", script, stdin },
    };
  };
  const input = fleetOf(["web"]);
  await node.gcheck("apply f.json", { input, file: checks() });
  const token = (await node.gcheck("token create ci -role view")).stdout.trim();
  const drift = async (values = {}) => {
    const line = "apply f.json -dry-run -strict -output json";
    const { status, stdout, stderr } = await node.gcheck(line, {
      input,
      file: checks(values),
      token: parseNamedToken(token),
    });
    assertEquals((stdout + stderr).match(/held-|other/), null);
    const [{ differences }] = JSON.parse(stdout).schedules;
    return [status, ...differences.map(({ check, name }) => `${check}/${name}`)];
  };
  assertEquals(await drift(), [0]);
  const startMs = world.operator.host.clock.nowMs();
  for (const field of ["conf/content", "login/password", "job/script", "job/stdin"]) {
    assertEquals(await drift({ [field.split("/")[1]]: "other" }), [1, field]);
  }
  assertEquals(await drift(), [0]);
  assert(world.operator.host.clock.nowMs() - startMs >= 4 * GUESS_INTERVAL_MS, "guesses are slow");
});

Deno.test("apply warns of a user who stays behind, or whom two checks make and remove", async () => {
  using world = await DaemonWorld.of(2);
  const bob = { type: "user", name: "bob", repair: true };
  const former = { ...bob, absent: true };
  const apply = async (name, nodes, file) => {
    const input = { schedules: { [name]: { file: "c.json", cron: "0 0 1 1 *", nodes } } };
    return (await world.daemons[0].gcheck("apply f.json", { input, file })).stderr;
  };
  const [n0, n1] = world.daemons.map(({ name }) => name);
  await apply("production", n0, { bob });
  await apply("staging", n1, { bob });
  assertStringIncludes(await apply("staging", n1, check("ok")), 'no longer manages user "bob"');
  assertStringIncludes(await apply("staging", n1, { bob, former }), 'which check "bob" creates');
  assertNotMatch(await apply("staging", n1, { former }), /bob/);
  assertNotMatch(await apply("staging", n1, check("ok")), /bob/);
  assertStringIncludes(
    await apply("all", "*", { former }),
    'production/bob creates user "bob" and all/former removes it',
  );
  assertNotMatch(await apply("production", n0, check("ok")), /bob/);
});
