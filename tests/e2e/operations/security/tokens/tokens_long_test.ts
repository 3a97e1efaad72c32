/** Named tokens, the token of a group, and secrets that are typed in place of a path. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { GossipcheckNode } from "../../../../support/gossipcheck_node.ts";
import {
  gcheckAsOther,
  missingForOtherUser,
  OTHER_USER_FOLDER,
  OTHER_USER_ID,
} from "../../../../support/hosts/other_user.ts";
import {
  type CommandResult,
  eventually,
  runCommand,
  TestProcess,
} from "../../../../support/process.ts";
import { commandOf } from "../../../../support/programs.ts";
import { inTemporaryFolder } from "../../../../support/temporary_folder.ts";

function assertEnds({ code, stdout, stderr }: CommandResult, status: number, text: string): void {
  assertStringIncludes(stdout + stderr, text);
  assertEquals(code, status, stdout + stderr);
}

const CHECK = ["check", "-file=-"];
const PASSES = { input: '{"a": {"type": "file_exists", "path": "/"}}' };

Deno.test("named tokens in a cluster", (t) =>
  inTemporaryFolder(async (folder) => {
    const stateDirectory = `${folder}/state`;
    await using a = await GossipcheckNode.start({ name: "a", stateDirectory });
    await using b = await GossipcheckNode.start({ name: "b", stateDirectory, join: [a.address] });
    await a.waitFor("join", { name: "b" });
    const [ci, ops] = ["ci", "ops"].map((name) => `-token-file=${folder}/${name}`) as [
      string,
      string,
    ];

    await t.step("a token is printed once, and no node stores it", async () => {
      const { code, stdout, stderr } = await a.gcheck([
        "token",
        "create",
        "ci",
        "-role=check",
        "-paths=/",
      ]);
      assertEquals([code, stderr], [0, "token ci (check) created: on 2 of 2 members\n"]);
      assertMatch(stdout, /^gct_ci_[0-9a-f]{64}\n$/);
      Deno.writeTextFileSync(`${folder}/ci`, stdout, { mode: 0o600 });
      const secret = stdout.trim().slice(-64);
      for (const { name, isFile } of Deno.readDirSync(`${stateDirectory}/a`)) {
        if (!isFile) continue;
        const bytes = Deno.readFileSync(`${stateDirectory}/a/${name}`);
        assert(
          !bytes.toHex().includes(secret) && !new TextDecoder().decode(bytes).includes(secret),
        );
      }
      assertEnds(await b.gcheck(["token", "create", "ci", "-role=admin"]), 2, "exists already");
      const create = ["token", "create", "ops", "-role=admin"];
      assertEnds(await b.gcheck([...create, `-out=${folder}/ci`]), 2, "cannot be created");
      assertEquals((await b.gcheck([...create, `-out=${folder}/ops`])).stdout, "");
      const listed = await a.gcheck([ops, "token", "list"]);
      assertMatch(listed.stdout, /^NAME +ROLE.*\nci +check .*\nops +admin .*\n$/);
    });

    await t.step("another daemon accepts it, and results and audit logs name it", async () => {
      const sent = await b.gcheck([ci, ...CHECK, "-output=json"], PASSES);
      assertEquals(sent.code, 0, sent.stderr);
      const { batch } = JSON.parse(sent.stdout);
      assertEnds(await a.gcheck([ci, "results", "-v", batch]), 0, "with token ci through b");
      const audit = Deno.readTextFileSync(`${stateDirectory}/a/audit.log`);
      assertMatch(audit, /"event":"token_changed".*"name":"ci","role":"check"/);
      assertStringIncludes(audit, `"batch":"${batch}","origin":"b","token":"ci"`);
    });

    await t.step("the role check changes nothing", async () => {
      const made = `${folder}/made`;
      const goss = `command:\n  touch ${made}:\n    exit-status: 0\n`;
      const attempts: [string[], string, string][] = [
        [["run", "touch", made], "", "runs a command"],
        [["copy", "-", made], "text", "runs a command"],
        [CHECK, goss, "runs a command"],
        [["schedule", "add", "s", "-every=1m", "-file=-"], PASSES.input, "needs the role admin"],
        [["token", "revoke", "ops"], "", "needs the role admin"],
      ];
      await Promise.all(attempts.map(async ([args, input, why]) => {
        assertEnds(await b.gcheck([ci, ...args], input ? { input } : {}), 4, why);
      }));
      assertEquals(await Deno.stat(made).catch(() => "absent"), "absent");
    });

    await t.step("a revocation ends an open connection to another daemon", async () => {
      const waits = { type: "file_exists", path: "/absent", retry: { attempts: 100, delay: "1s" } };
      Deno.writeTextFileSync(`${folder}/waits.json`, JSON.stringify({ waits }));
      const args = [`-server=${b.clientAddress}`, ci, "check", `-file=${folder}/waits.json`];
      await using waiting = new TestProcess(commandOf("gcheck", args));
      await eventually(() =>
        assertStringIncludes(Deno.readTextFileSync(`${stateDirectory}/b/audit.log`), '["waits"]')
      );
      assertEnds(await a.gcheck(["token", "revoke", "ci"]), 0, "revoked: on 2 of 2 members");
      assertEquals((await waiting.status).code, 4);
      await waiting.stderr.wait((line) => line.includes('token "ci" was revoked'), {
        what: "the reason",
      });
      assertEnds(await b.gcheck([ci, "list-members"]), 4, 'does not accept the token "ci"');
    });

    await t.step("a daemon that was down accepts no token that was revoked meanwhile", async () => {
      // It has no -peers, and knows the other member only from its state.
      await a.leave();
      await b.waitFor("left", { name: "a" });
      assertEnds(await b.gcheck([ops, "token", "revoke", "ops"]), 0, "token ops revoked");
      assertStringIncludes(
        Deno.readTextFileSync(`${stateDirectory}/b/audit.log`),
        '"event":"change_requested","token":"ops","request":"put_entry","subject":"tokens/ops"',
      );
      b.signal("SIGSTOP");
      await using back = await a.again();
      assertEnds(await back.gcheck([ops, "list-members"]), 4, "it has just started");
      b.signal("SIGCONT");
      await back.events.wait(({ event }) => event === "token_revoked", { what: "the revocation" });
      assertEnds(await back.gcheck([ops, "list-members"]), 4, "does not accept");
    });
  }));

Deno.test({
  name: "-token-group lets the members of a group use the daemon, and no other user",
  ignore: missingForOtherUser() !== undefined,
  fn: () =>
    inTemporaryFolder(async (folder) => {
      const start = (group: number) =>
        GossipcheckNode.start({
          name: "a",
          stateDirectory: `${folder}/state`,
          flags: [`-token-group=${group}`],
          // The other user sees the folder under another path, which the daemon must name.
          wrap: ({ program, args, ...line }) => ({
            program: "unshare",
            args: ["-m", "sh", "-c", MOUNT, folder, program, ...args],
            environment: { ...line.environment, RUNTIME_DIRECTORY: `${OTHER_USER_FOLDER}/run` },
          }),
        });
      const asOther = async ({ clientAddress }: GossipcheckNode, args: string[]) =>
        await runCommand(await gcheckAsOther([`-server=${clientAddress}`, ...args], { folder }));
      await using node = await start(OTHER_USER_ID);
      const { stdout, stderr } = await asOther(node, ["-output=json", "run", "true"]);
      assertMatch(stdout + stderr, new RegExp(`"token": ?"group:${OTHER_USER_ID}"`));
      const token = Deno.readTextFileSync(`${folder}/run/a.token`);
      await node.leave();

      await using other = await start(OTHER_USER_ID - 1);
      assert(token !== Deno.readTextFileSync(`${folder}/run/a.token`));
      assertEnds(await asOther(other, ["list-members"]), 4, "only the members of its -token-group");
    }),
});

const MOUNT = `mount -t tmpfs -o mode=755 tmpfs /mnt && mkdir ${OTHER_USER_FOLDER} &&
  mount --bind "$0" ${OTHER_USER_FOLDER} && exec "$@"`;

Deno.test("a secret that is given in place of its path is not printed", () =>
  inTemporaryFolder(async (folder) => {
    const own = "5f".repeat(32);
    const named = `gct_ci_${own}`;
    const key = `${"X/+k".repeat(10)}abc=`;
    const clusters = `${folder}/gossipcheck/clusters`;
    Deno.mkdirSync(clusters, { recursive: true });
    const write = (path: string, text: string) =>
      Deno.writeTextFileSync(path, text, { mode: 0o600 });
    write(`${clusters}/prod.yaml`, `server: 127.0.0.1:1\ntoken-file: ${own}\n`);
    write(`${folder}/config.yaml`, `token-file: ${own}\n`);
    const daemon = ["-check-config", "-state-dir=none"];
    const cases: ["gcheck" | "gossipcheckd", string[], Record<string, string>?][] = [
      ["gcheck", ["facts", `-token-file=${own}`]],
      ["gcheck", ["facts", `-token-file=${own}`, `-token-file=${own}`]],
      ["gcheck", ["facts"], { GOSSIPCHECK_TOKEN: named }],
      ["gcheck", ["facts", "-cluster=prod"], { XDG_CONFIG_HOME: folder }],
      ["gcheck", ["token", "revoke", named]],
      ["gcheck", ["keys", "install", `-key-file=${key}`]],
      ["gossipcheckd", [...daemon, "-config=none"], { GOSSIPCHECK_TOKEN_FILE: own }],
      ["gossipcheckd", [...daemon, `-config=${folder}/config.yaml`]],
      ["gossipcheckd", [...daemon, "-config=none", `-keyring-file=${key}`]],
    ];
    await Promise.all(cases.map(async ([program, args, variables]) => {
      const line = commandOf(program, args);
      const environment = { ...line.environment, ...variables };
      const result = await runCommand({ ...line, environment });
      assertEnds(result, 2, `${program}: `);
      assertMatch(result.stderr, /not shown|given twice/);
      assert(!/5f5f|X\/\+k/.test(result.stdout + result.stderr), result.stderr);
    }));
  }));
