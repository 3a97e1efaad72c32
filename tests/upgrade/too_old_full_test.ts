/** `deploy` beside a member that is too old, and after a client of such a release was interrupted. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { eventually, TestProcess } from "../support/process.ts";
import { NAMES, operate } from "./deploying.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testRelease } from "./programs.ts";

testRelease(
  "0.7.0",
  "a member of %s shows as too old, blocks nothing, and takes the batch that upgrades it",
  async (release) => {
    await using fleet = await Fleet.create(release);
    await fleet.add("a", CURRENT);
    await fleet.add("b", release);
    await fleet.converged();
    const { manage, texts, deploy, run, upgrade } = operate(fleet);
    assertStringIncludes(await run(deploy("good 1"), 3), "older than 0.12.0: b");
    assertStringIncludes(await run(deploy("bad").with(0, "plan")), "older than 0.12.0: b");
    const plan = await fleet.json("a", deploy("bad").with(0, "plan"));
    assertEquals(plan.schedules[0].too_old, ["b"]);
    await run([...deploy("bad"), "-batch-size=100%"], 1);
    await eventually(() => assertEquals(texts(), ["good 1", "good 1"]));
    const advice = "too old, upgrade to 0.12.0 or later";
    assertStringIncludes(await run(["list-members"]), `${advice}: b`);
    await eventually(async () => assertStringIncludes(await run(["status"]), `${advice} (1): b`));
    const marks = async (command: string) => {
      const { members, nodes } = await fleet.json("a", [command]);
      return (members ?? nodes).map((each) => each.too_old);
    };
    for (const command of ["list-members", "status"]) {
      assertEquals(await marks(command), [undefined, true]);
    }
    assertStringIncludes(await run(["status"], 4, CURRENT, "b"), "needs 0.12.0 or later: upgrade");

    const large = "good".repeat(80_000);
    assertStringIncludes(await run(deploy(large), 2), "upgrade b");
    const add = (content: string, nodes: string) =>
      ["schedule", "add", "wide", "-every=1h", `-nodes=${nodes}`]
        .concat(fleet.file(
          "wide",
          Object.fromEntries(
            [1, 2, 3, 4, 5].map((n) => [`wide${n}`, manage(`wide${n}`, content)]),
          ),
        ));
    await run(add("x".repeat(30_000), "*"));
    // Otherwise b would go on managing the files, although it has left the target.
    assertStringIncludes(await run(add("y".repeat(60_000), "a"), 2), "upgrade b");
    assertStringIncludes(await run(add("y".repeat(30_000), "a")), "on 2 of 2 members");
    await run([...deploy("good 2").with(-1, "-nodes=a"), "-judge-all"]);
    await run(deploy(large).with(-1, "-nodes=a"));

    const path = fleet.path("installed");
    const file = fleet.file("upgrade", {
      installed: { type: "file_exists", path, action: `touch ${path}`, detach: true },
    });
    assertStringIncludes(await run(["check", file, "-nodes=b", "-batch-size=1"]), `${advice}: b`);
    assert(Deno.statSync(path).isFile);
    await upgrade("b");
    assertEquals(await marks("list-members"), [undefined, undefined]);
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

testRelease(
  "0.7.0",
  "a failed deploy takes back the secret that %s has left staged",
  async (release) => {
    await using fleet = await Fleet.create(release);
    for (const name of NAMES) await fleet.add(name, CURRENT);
    await fleet.converged();
    const { manage, texts, run } = operate(fleet);
    const write = (name, content) => fleet.file(name, content).replace("-file=", "");
    const deploy = (password, { checks = {}, keys = {} } = {}) => {
      Deno.writeTextFileSync(fleet.path("password"), password);
      const schedule = (name, more) => (
        {
          file: write(name, { key: manage(name, "{{secrets.db}}"), ...more }),
          every: "1h",
          nodes: "*",
        }
      );
      const schedules = { db: schedule("db", {}), app: { ...schedule("app", checks), ...keys } };
      return [
        "deploy",
        write("fleet", {
          schedules,
          secrets: { db: { nodes: "*", file: fleet.path("password") } },
        }),
      ];
    };
    await run(deploy("first-password"));
    const line = deploy("second-password", { keys: { "batch-size": 1, "stage-delay": "10m" } });
    await using client = new TestProcess(
      release.command("gcheck", [`-server=${fleet.node("a").clientAddress}`, ...line]),
    );
    await eventually(() => assert(texts("app").includes("second-password")));
    await client.stop("SIGKILL");
    await run(
      deploy("second-password", { checks: { login: { type: "command", command: "false" } } }),
      1,
    );
    assertEquals([...texts("db"), ...texts("app")], Array(4).fill("first-password"));
  },
);
