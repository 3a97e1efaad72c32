/** An action that starts its program in the foreground is killed, and the result says what to do. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { eventually, isRunning } from "../../../support/process.ts";
import { inTemporaryFolder } from "../../../support/temporary_folder.ts";

Deno.test("a timed-out action is explained if its check passed before the kill", () =>
  inTemporaryFolder(async (folder) => {
    const stateDirectory = `${folder}/state`;
    await using daemon = await GossipcheckNode.start({ name: "one", stateDirectory });
    const script = (name: string) => {
      const path = `${folder}/${name}`;
      Deno.writeTextFileSync(path, 'echo $$ >"$0.pid"; sleep 60; :\n');
      return { type: "process_running", path, action: `sh ${path}; :` };
    };
    const checks = {
      attached: script("attached"),
      detached: { ...script("detached"), detach: true },
      file: { type: "file_exists", path: `${folder}/f`, action: `touch ${folder}/f; sleep 60` },
      useless: { type: "file_exists", path: `${folder}/none`, action: "sleep 60" },
      // The check hangs once the action has started.
      hanging: {
        type: "command",
        command: `test -e ${folder}/h && sleep 60`,
        timeout: "10m",
        action: `touch ${folder}/h; sleep 600`,
      },
    };
    const limited = Object.entries(checks)
      .map(([name, check]) => [name, { ...check, action_timeout: "3s" }]);
    const { code, stdout, stderr } = await daemon.gcheck(["-file=-", "-output=json", "check"], {
      input: JSON.stringify(Object.fromEntries(limited)),
    });
    assertEquals(code, 1, stderr);
    const { results } = JSON.parse(stdout).nodes[0];
    const found = results.map(({ check, status, action, codes = [] }) => {
      const isExplained = codes.some(({ type }) => type === "foreground");
      return `${check} ${status} ${action.end} ${isExplained}`;
    });
    assertEquals(found.toSorted(), [
      "attached fail timed_out true",
      "detached fail timed_out true",
      "file fail timed_out true",
      "hanging fail timed_out false",
      "useless fail timed_out false",
    ]);
    const { reason } = results.find(({ check }) => check === "attached");
    assertStringIncludes(reason, "no process has");
    assertStringIncludes(reason, "in the background, or run it as a service");
    for (const name of ["attached", "detached"]) {
      assertEquals(isRunning(Number(Deno.readTextFileSync(`${folder}/${name}.pid`))), false);
    }
  }));

Deno.test("a detached action is also explained after a restart of the daemon", () =>
  inTemporaryFolder(async (folder) => {
    const stateDirectory = `${folder}/state`;
    await using first = await GossipcheckNode.start({ name: "one", stateDirectory });
    const path = `${folder}/started`;
    const action = `touch ${path}; sleep 60`;
    const check = { type: "file_exists", path, action, detach: true, action_timeout: "10s" };
    const input = JSON.stringify({ check });
    const sent = await first.gcheck(["-file=-", "-no-wait", "check"], { input });
    const [id] = /[0-9A-Z]{26}/.exec(sent.stdout + sent.stderr);
    await eventually(() => Deno.stat(path));
    await first.kill();
    await using second = await first.again();
    await eventually(async () => {
      const { stdout } = await second.gcheck(["results", id]);
      assertStringIncludes(stdout, "stayed in the foreground");
    });
  }));
