/** Secrets beside a member of the last release, and on real disks. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { eventually } from "../support/process.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testLastRelease } from "./programs.ts";

testLastRelease(
  "a member of %s gets and rolls back values, and hides differences from other tokens",
  async (release) => {
    await using fleet = await Fleet.create(release);
    await fleet.add("new", CURRENT);
    await fleet.add("old", release);
    await fleet.converged();
    const set = (through: string, value: string) => {
      Deno.writeTextFileSync(fleet.path("value"), value);
      const line = ["secret", "set", "db", "-nodes=*", `-file=${fleet.path("value")}`];
      return fleet.gcheck(through, line, CURRENT);
    };
    const stored = () => Deno.readTextFileSync(fleet.statePath("old", "secrets/db"));
    assertEquals((await set("old", "first-value")).code, 0);
    assertEquals((await set("new", "second-value")).code, 0);
    await fleet.gcheck("new", ["secret", "rollback", "db"]);
    await eventually(() => assertStringIncludes(stored(), "first-value"));
    assertEquals(Deno.statSync(fleet.statePath("new", "secrets/db")).mode! & 0o777, 0o600);

    const path = fleet.path("conf");
    Deno.writeTextFileSync(path, "private-line\n");
    const conf = { type: "file_equals", path, content: "new\n", mode: "0644", repair: true };
    const line = ["check", fleet.file("conf", { conf }), "-nodes=new", "-dry-run", "-diff"];
    assertStringIncludes((await fleet.gcheck("old", line)).stdout, "-private-line");
    const token = fleet.path("view.token");
    await fleet.gcheck("old", ["token", "create", "viewer", "-role=view", `-out=${token}`]);
    const [{ batch }] = (await fleet.json("old", ["results"])).batches;
    const results = ["results", batch, "-output=json", `-token-file=${token}`];
    assertStringIncludes(
      (await fleet.gcheck("old", results, CURRENT)).stdout,
      "difference: (hidden)",
    );
  },
);
