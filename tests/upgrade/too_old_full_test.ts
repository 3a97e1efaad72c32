/** A member that is too old is named, and can be upgraded through the fleet. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { eventually } from "../support/process.ts";
import { operate } from "./deploying.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testRelease } from "./programs.ts";

testRelease(
  "0.12.0",
  "a member of %s shows as too old, and takes the batch that upgrades it",
  async (release) => {
    await using fleet = await Fleet.create(release);
    await fleet.add("a", CURRENT);
    await fleet.add("b", release);
    await fleet.converged();
    const { run, upgrade } = operate(fleet);
    await run([
      "schedule",
      "add",
      "base",
      fleet.file("base", { root: { type: "file_exists", path: "/" } }),
      "-every=1h",
    ]);
    const advice = "too old, upgrade to 0.14.0 or later";
    assertStringIncludes(await run(["list-members"]), `${advice}: b`);
    await eventually(async () => assertStringIncludes(await run(["status"]), `${advice} (1): b`));
    const marks = async (command: string) => {
      const { members, nodes } = await fleet.json("a", [command]);
      return (members ?? nodes).map((each) => each.too_old);
    };
    for (const command of ["list-members", "status"]) {
      assertEquals(await marks(command), [undefined, true]);
    }
    assertStringIncludes(await run(["status"], 4, CURRENT, "b"), "needs 0.14.0 or later: upgrade");

    const copy = ["copy", fleet.path("cluster.key"), fleet.path("copied")];
    assertStringIncludes(await run([...copy, "-nodes=*"], 2), `cannot copy a file to b: ${advice}`);
    await run([...copy, "-nodes=a"]);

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
