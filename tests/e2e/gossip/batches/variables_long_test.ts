/** Variables of check files, which each node of a real cluster fills in for itself. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import type { CommandLine } from "../../../support/process.ts";

Deno.test("nodes fill in their own values, and their policy judges the result", async () => {
  await using cluster = new TestCluster();
  const wrap = (line: CommandLine) => ({
    ...line,
    environment: { PATH: "/usr/bin:/bin", HOME: "/root", STAGE: "live", SECRET: "x" },
  });
  const place = `127.0.0.1/${Deno.build.arch}`;
  const allowed = cluster.path("allowed");
  Deno.writeTextFileSync(allowed, `echo shop on 'b;id' at ${place} by ann\n`);
  await cluster.add("a", { tags: { app: "web", odd: "a b" }, wrap, flags: ["-check-env=STAGE"] });
  await cluster.add("b", {
    tags: { app: "shop", odd: "b;id" },
    wrap,
    flags: [`-allow-actions=${allowed}`],
  });
  await cluster.together();
  Deno.mkdirSync(cluster.path("web"));
  Deno.writeTextFileSync(cluster.path("vars.toml"), 'user = "bob"\nitems = ["one", "two"]\n');
  const never = { type: "file_exists", path: "/nowhere/at/all", recheck: "0" };
  const answer = await cluster.check(
    cluster.writeChecks("variables.json", {
      folder: { type: "file_exists", path: `${cluster.directory}/{{tags.app}}` },
      greeting: {
        ...never,
        action:
          "echo {{tags.app}} on {{tags.odd}} at {{node.address}}/{{facts.arch}} by {{vars.user}}",
      },
      "{{item}}": {
        ...{ type: "file_exists", path: "/{{env.STAGE}}/{{item}}", for: "{{vars.items}}" },
      },
    }),
    [`-vars=${cluster.path("vars.toml")}`, "-var=user=ann"],
  );
  const outputs = (node: string) => answer.result(node, "greeting")?.action?.output;
  assertEquals(
    [outputs("a"), outputs("b")],
    [`web on a b at ${place} by ann\n`, `shop on b;id at ${place} by ann\n`],
  );
  const reasons = (check: string) => ["a", "b"].map((node) => answer.result(node, check)?.reason);
  assertEquals(reasons("folder"), [undefined, `${cluster.directory}/shop does not exist`]);
  const [one, notAllowed = ""] = reasons("one");
  assertEquals(
    [one, reasons("two")[0]],
    ["/{{env.STAGE}}/one does not exist", "/{{env.STAGE}}/two does not exist"],
  );
  assertEquals(answer.result("b", "one")?.status, "error");
  assertStringIncludes(notAllowed, "field path has {{env.STAGE}}, but its daemon has no variable");
});
