/** `deploy` beside a member without `deployments`, and after a client of that release was interrupted. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { eventually, TestProcess } from "../support/process.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testRelease } from "./programs.ts";

const NAMES = ["a", "b"];

function operate(fleet: Fleet) {
  const manage = (name: string, content: string) => (
    {
      type: "file_equals",
      path: fleet.path(`${name}-{{node.name}}`),
      content,
      mode: "0644",
      repair: true,
    }
  );
  return {
    manage,
    texts: (name = "conf") =>
      NAMES.map((node) => Deno.readTextFileSync(fleet.path(`${name}-${node}`))),
    deploy(content: string, more = {}) {
      const conf = manage("conf", content);
      const valid = { type: "file_contains", path: conf.path, check: "good", depends_on: "conf" };
      return [
        "deploy",
        fleet.file("app", { conf, valid, ...more }).replace("-file=", ""),
        "-nodes=*",
      ];
    },
    async run(args: string[], expected = 0, client = CURRENT) {
      const { code, stdout, stderr } = await fleet.gcheck("a", args, client);
      assertEquals(code, expected, stdout + stderr);
      return stdout + stderr;
    },
  };
}

testRelease(
  "0.7.0",
  "a cluster with a member of %s deploys, and restores its backups",
  async (release) => {
    await using fleet = await Fleet.create(release);
    await fleet.add("a", CURRENT);
    await fleet.add("b", release);
    await fleet.converged();
    const { manage, texts, deploy, run } = operate(fleet);
    for (const node of NAMES) Deno.writeTextFileSync(fleet.path(`own-${node}`), "by hand");
    await run(deploy("good 1"));
    await run([...deploy("bad", { own: manage("own", "managed") }), "-batch-size=100%"], 1);
    assertEquals([texts(), texts("own")], [["good 1", "good 1"], ["by hand", "by hand"]]);
    assertStringIncludes(await run([...deploy("good 2"), "-judge-all"], 2), "upgrade b");
    assertStringIncludes(await run(deploy("good".repeat(80_000)), 2), "upgrade b");
  },
);

testRelease(
  "0.7.0",
  "a deploy that %s has left unfinished is rolled back, or continued",
  async (release) => {
    await using fleet = await Fleet.create(release);
    for (const name of NAMES) await fleet.add(name, release);
    await fleet.converged();
    const { texts, deploy, run } = operate(fleet);
    const interrupt = async () => {
      const args = [
        `-server=${fleet.node("a").clientAddress}`,
        ...deploy("good 2"),
        "-stage-delay=10m",
      ];
      await using client = new TestProcess(release.command("gcheck", args));
      await eventually(() => assert(texts().includes("good 2")));
      await client.stop("SIGKILL");
    };
    await run(deploy("good 1"), 0, release);
    await interrupt();
    for (const name of NAMES) {
      await fleet.node(name).leave();
      await fleet.restart(name, CURRENT);
    }
    await fleet.converged();
    await run(["schedule", "rollback", "app"]);
    await eventually(() => assertEquals(texts(), ["good 1", "good 1"]));
    await run(["schedule", "resume", "app"]);
    await interrupt();
    await run(deploy("good 2"));
    assertEquals(texts(), ["good 2", "good 2"]);
  },
);
