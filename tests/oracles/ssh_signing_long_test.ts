/** `-sign` and `-trusted-keys` with the keys of the real ssh-keygen, and with a real ssh-agent. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { AGENT_DATA_MAX_BYTES } from "../../lib/operations/security/ssh_agent.ts";
import { GossipcheckNode } from "../support/gossipcheck_node.ts";
import { eventually, mustRun, runCommand, TestProcess } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";

const found = await runCommand({ program: "sh", args: ["-c", "command -v ssh-agent"] });
const because = found.code === 0 ? "" : " (skipped, this test needs openssh-client)";

Deno.test({
  name: `keys of OpenSSH sign batches and entries${because}`,
  ignore: found.code !== 0,
  fn: (t) =>
    inTemporaryFolder(async (folder) => {
      const keygen = (...args: string[]) => mustRun({ program: "ssh-keygen", args });
      for (const [name, type] of [["ci", "ed25519"], ["ops", "ed25519"], ["old", "ecdsa"]]) {
        await keygen(
          "-q",
          "-t",
          type!,
          "-N",
          "",
          "-C",
          `${name}@example`,
          "-f",
          `${folder}/${name}`,
        );
      }
      const SSH_AUTH_SOCK = `${folder}/agent`;
      await using _agent = new TestProcess({
        program: "ssh-agent",
        args: ["-D", "-a", SSH_AUTH_SOCK],
      });
      const add = (...args: string[]) =>
        mustRun({ program: "ssh-add", args, environment: { SSH_AUTH_SOCK } });
      await eventually(() => add(`${folder}/old`, `${folder}/ops`), { intervalMs: 20 });
      await keygen("-p", "-P", "", "-N", "a passphrase", "-a", "1", "-f", `${folder}/ops`);

      const read = (name: string) => Deno.readTextFileSync(`${folder}/${name}`);
      const trusted = `${folder}/trusted`;
      Deno.writeTextFileSync(trusted, `deploy ${read("ci.pub")}${read("ops.pub")}`, {
        mode: 0o600,
      });
      await using node = await GossipcheckNode.start({
        name: "a",
        stateDirectory: `${folder}/state`,
        flags: [`-trusted-keys=${trusted}`],
      });
      const assertEnds = async (
        args: string[],
        [status, text]: [number, string],
        { socket = SSH_AUTH_SOCK, input = "" } = {},
      ) => {
        const line = commandOf("gcheck", [`-server=${node.clientAddress}`, ...args]);
        const environment = { ...line.environment, SSH_AUTH_SOCK: socket };
        const result = await runCommand({ ...line, environment }, input ? { input } : {});
        assertStringIncludes(result.stdout + result.stderr, text);
        assertEquals(result.code, status, result.stderr);
      };
      const run = (key: string) => [`-sign=${folder}/${key}`, "run", "true"];

      await t.step("a key without a passphrase needs no agent", async () => {
        await assertEnds(run("ci"), [0, "signed by deploy"], { socket: "" });
      });

      await t.step("the agent signs for a public key, and for one with a passphrase", async () => {
        await assertEnds(run("ops.pub"), [0, "signed by ops@example"]);
        await assertEnds(run("ops"), [0, "signed by ops@example"]);
        const input = await add("-L");
        await assertEnds(["-sign=-", "run", "true"], [0, "signed by ops@example"], { input });
      });

      await t.step("what cannot sign is named in one line, and nothing is sent", async () => {
        const before = read("state/a/audit.log");
        const [, fingerprint] = (await keygen("-l", "-f", `${folder}/ci.pub`)).split(" ");
        const input = "x".repeat(AGENT_DATA_MAX_BYTES);
        await Promise.all([
          assertEnds(run("ci.pub"), [2, `does not sign with the key ${fingerprint}`]),
          assertEnds(run("old"), [2, "another type than ssh-ed25519"]),
          assertEnds(run("ops"), [2, "has a passphrase, so ssh-agent must sign"], { socket: "" }),
          assertEnds(run("ops.pub"), [2, "no agent answers at"], { socket: `${folder}/absent` }),
          assertEnds(["-stdin", ...run("ops")], [2, "with ssh-agent"], { input }),
        ]);
        assertEquals(read("state/a/audit.log"), before);
      });

      await t.step("a token is valid while its signer is trusted", async () => {
        const create = ["token", "create", "job", "-role=admin", `-out=${folder}/job`];
        await assertEnds(create, [2, "it is not signed"]);
        await assertEnds([...create, `-sign=${folder}/ops.pub`], [0, "created"]);
        const job = `-token-file=${folder}/job`;
        await assertEnds([job, ...run("ci")], [0, "signed by deploy"]);
        assert(read("state/a/audit.log").includes('"signer":"deploy","token":"job"'));
        Deno.writeTextFileSync(trusted, read("ci.pub"));
        node.signal("SIGHUP");
        await eventually(() => assertEnds([job, "facts"], [4, "does not accept the token"]));
        await assertEnds(["token", "list"], [0, `job is not accepted: its signer`]);
      });
    }),
});
