/** The warnings about a folder from a Windows drive or from a Mac. */
import { assertEquals, assertMatch } from "@std/assert";
import { TestCluster } from "../../support/cluster.ts";
import { mustRun, runCommand } from "../../support/process.ts";
import { commandOf } from "../../support/programs.ts";

Deno.test("a folder loses the write permission for others, and the remedy of a warning ends it", async () => {
  await using cluster = new TestCluster();
  const { clientAddress } = await cluster.add("a");
  const script = `mkdir -p app/bin shared/tmp; touch app/bin/job app/.DS_Store shared/job
    chmod -R 777 app; chmod 775 shared; chmod 664 shared/job; chmod 1777 shared/tmp`;
  await mustRun({ program: "sh", args: ["-ec", script], directory: cluster.directory });
  const warningsOf = async (...args) => {
    const { code, stderr } = await runCommand(
      commandOf("gcheck", [`-server=${clientAddress}`, ...args]),
    );
    assertEquals(code < 2, true, stderr);
    return stderr.match(/^gcheck: warning: .*(?:mode|exclude).*/gm)?.join("\n") ?? "";
  };
  const copy = (source, path, ...flags) =>
    warningsOf("copy", "-dry-run", ...flags, cluster.path(source), path);
  const plan = (fields) => {
    const app = { type: "directory_equals", path: cluster.path("to"), source: "app", ...fields };
    return warningsOf("plan", cluster.writeChecks("app.json", { app }), "-nodes=a");
  };

  const warnings = await copy("app", cluster.path("to"));
  assertMatch(warnings, /^.*app\/\.DS_Store.*$/);
  const flags = warnings.match(/(?<=: give ).*/g).join(" ").split(" ");
  assertEquals(await copy("app", cluster.path("to"), ...flags), "");
  assertMatch(await plan({}), /^.*to exclude$/);
  assertEquals(
    await plan({ file_mode: "0644X", directory_mode: "0755", exclude: ".DS_Store" }),
    "",
  );
  assertEquals(await copy("shared", cluster.path("to")), "");
  assertMatch(
    await copy("shared", "/etc/cron.d", "-force"),
    /shared\/job, and such a file is ignored/,
  );
  const refused = await cluster.nodes[0].gcheck([
    "copy",
    "-dry-run",
    cluster.path("shared"),
    "/etc/cron.d",
  ]);
  assertEquals(refused.code, 2, refused.stderr);

  const modesAfter = async (source, ...flags) => {
    const directory = cluster.path(`${source}-${flags.length}`);
    await warningsOf("copy", ...flags, cluster.path(source), directory);
    const find = ["-c", "find . -printf '%m\\n' | sort -u"];
    return (await mustRun({ program: "sh", args: find, directory })).trim().split("\n");
  };
  assertEquals(await modesAfter("app"), ["775"]);
  assertEquals(await modesAfter("app", "-file-mode=666", "-directory-mode=777"), ["666", "777"]);
  assertEquals(await modesAfter("shared"), ["1777", "664", "775"]);
});
