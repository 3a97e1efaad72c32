/** A cancelled pipeline. */
import { assertEquals } from "@std/assert";
import { withCluster } from "../../support/cluster.ts";
import { gcheck } from "../../support/fakes/fake_daemon.ts";
import { TestProcess } from "../../support/process.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

Deno.test("SIGTERM ends a deploy as that signal, after its advice", () =>
  inTemporaryFolder((folder) =>
    withCluster({ size: 1 }, async (cluster) => {
      const check = { type: "file_exists", path: `${folder}/made`, action: `touch ${folder}/made` };
      Deno.writeTextFileSync(`${folder}/app.json`, JSON.stringify({ check }));
      const server = `-server=${cluster.origin.clientAddress}`;
      await using deploy = new TestProcess(
        gcheck("deploy", `${folder}/app.json`, "-nodes=*", server),
      );
      await deploy.stdout.wait((line) => line.includes("watching"), { what: "watch" });
      assertEquals((await deploy.stop("SIGTERM")).signal, "SIGTERM");
      await deploy.stderr.wait((line) => line.includes("repeat the command"), { what: "advice" });
    })
  ));
