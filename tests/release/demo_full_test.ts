/** `deno task demo -serve`, the first command of the README, on the executable. */
import { assertEquals } from "@std/assert";
import type { StatusRecord } from "../../lib/model/views/records/fleet_records.ts";
import { eventually, TestProcess } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";

Deno.test("the demo's link logs in to a fleet with failures, a repair and a failed member", () =>
  inTemporaryFolder(async (folder) => {
    const { tasks } = JSON.parse(Deno.readTextFileSync(`${PROJECT}deno.json`));
    await using demo = new TestProcess({
      program: Deno.execPath(),
      args: [...tasks.demo.command.split(" ").slice(1), "-serve"],
      directory: PROJECT,
      environment: { TMPDIR: folder },
    });
    try {
      const line = await demo.stdout.wait((line) => line.includes("#login="), { what: "the link" });
      const [url, code] = line.trim().split("#login=");
      const login = await fetch(`${url}api/v1/session`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ code }),
      });
      await login.body?.cancel();
      const headers = { cookie: login.headers.getSetCookie()[0]!.split(";")[0]! };
      await eventually(async () => {
        const answer = await fetch(`${url}api/v1/status`, { headers });
        const { nodes }: StatusRecord = await answer.json();
        const of = (name: string) => nodes.find(({ node }) => node === name);
        assertEquals(
          [
            nodes.length,
            of("db-2")?.standing,
            of("cache-3")?.standing,
            of("web-3")?.repairs.find(({ schedule }) => schedule === "shop")?.status,
          ],
          [12, "failing", "failed", "repaired"],
        );
      });
    } finally {
      // It stops its daemons.
      await demo.stop("SIGINT");
    }
    assertEquals((await demo.status).code, 0, demo.stderr.all.join("\n"));
    assertEquals([...Deno.readDirSync(folder)], []);
  }));
