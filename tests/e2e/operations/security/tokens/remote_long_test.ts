/** `gcheck` on another host: TLS, `GOSSIPCHECK_SERVER` and named clusters. Needs `openssl`. */
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { GossipcheckNode } from "../../../../support/gossipcheck_node.ts";
import { eventually, mustRun, runCommand } from "../../../../support/process.ts";
import { commandOf } from "../../../../support/programs.ts";
import { inTemporaryFolder } from "../../../../support/temporary_folder.ts";

/** Writes NAME.crt and NAME.key with the command of the manual. */
function certificate(path: string, key = "ed25519"): Promise<string> {
  const args = `req -x509 -newkey ${key} -nodes -subj /CN=localhost -addext ` +
    "subjectAltName=DNS:localhost -addext basicConstraints=critical,CA:FALSE";
  const files = ["-keyout", `${path}.key`, "-out", `${path}.crt`];
  return mustRun({ program: "openssl", args: [...args.split(" "), ...files] });
}

Deno.test("gcheck reaches a daemon with TLS", (t) =>
  inTemporaryFolder(async (folder) => {
    await Promise.all([
      certificate(`${folder}/a`),
      certificate(`${folder}/next`, "ec -pkeyopt ec_paramgen_curve:P-256"),
      certificate(`${folder}/weak`, "rsa:1024"),
    ]);
    const start = (cert: string, key = cert) =>
      GossipcheckNode.start({
        name: "a",
        stateDirectory: `${folder}/state`,
        flags: [
          "-cli-tls-bind=127.0.0.1:0",
          `-cli-tls-cert=${folder}/${cert}.crt`,
          `-cli-tls-key=${folder}/${key}.key`,
        ],
      });

    await t.step("a key that cannot be used stops the start with one line", async () => {
      await assertRejects(() => start("weak"), Error, "weak.key is malformed or unsupported");
      await assertRejects(() => start("a", "next"), Error, "next.key does not belong to");
    });

    await using node = await start("a");
    const logged = (name: string) =>
      node.events.wait(({ event }) => event === name, { what: name });
    const port = String((await logged("client_tls_started")).fields["address"]).split(":")[1];
    const server = `tls://localhost:${port}`;
    const clusters = `${folder}/gossipcheck/clusters`;
    Deno.mkdirSync(clusters, { recursive: true });
    await node.gcheck(["token", "create", "laptop", "-role=view", `-out=${clusters}/prod.token`]);
    const prod = `server: ${server}\nca-file: ~/a.crt\ntoken-file: prod.token\n`;
    Deno.writeTextFileSync(`${clusters}/prod.yaml`, prod, { mode: 0o600 });
    const assertEnds = async (args: string[], status: number, text: string, variables = {}) => {
      const line = commandOf("gcheck", args);
      const environment = { ...line.environment, XDG_CONFIG_HOME: folder, ...variables };
      const { code, stdout, stderr } = await runCommand({ ...line, environment });
      assertStringIncludes(stdout + stderr, text);
      assertEquals(code, status);
    };
    const trusting = (name: string) => ["list-members", `-ca-file=${folder}/${name}.crt`];

    await t.step("a cluster names server, CA and token, and wins over the variable", async () => {
      const variables = {
        GOSSIPCHECK_SERVER: "127.0.0.1:1",
        HOME: folder,
        DENO_DIR: await denoDirectory(),
      };
      await assertEnds(
        ["-cluster=prod", "token", "list"],
        4,
        '"laptop" has the role view',
        variables,
      );
      await assertEnds(trusting("a"), 0, "alive", { GOSSIPCHECK_SERVER: server });
    });

    await t.step("gcheck verifies the server", async () => {
      const plain = node.clientAddress;
      await Promise.all([
        assertEnds(["list-members", `-server=${server}`], 4, "no trusted CA issued"),
        assertEnds([...trusting("next"), `-server=${server}`], 4, "no trusted CA issued"),
        assertEnds([...trusting("a"), `-server=tls://127.0.0.1:${port}`], 4, "not for this name"),
        assertEnds([...trusting("a"), `-server=tls://${plain}`], 4, "does not speak TLS"),
        assertEnds([...trusting("a"), `-server=${plain}`], 2, "-ca-file needs TLS"),
        assertEnds(["list-members", `-server=127.0.0.1:${port}`], 4, "tls://"),
      ]);
    });

    await t.step(
      "SIGHUP takes a new certificate, and keeps the old one for a bad one",
      async () => {
        Deno.copyFileSync(`${folder}/next.key`, `${folder}/a.key`);
        node.signal("SIGHUP");
        await logged("client_certificate_failed");
        await assertEnds([...trusting("a"), `-server=${server}`], 0, "alive");
        Deno.copyFileSync(`${folder}/next.crt`, `${folder}/a.crt`);
        node.signal("SIGHUP");
        await logged("client_certificate_read");
        await eventually(() => assertEnds([...trusting("next"), `-server=${server}`], 0, "alive"));
        await node.leave();
      },
    );
  }));

/** Deno's cache, which it would otherwise look for below another `HOME`. */
async function denoDirectory(): Promise<string> {
  return JSON.parse(await mustRun({ program: Deno.execPath(), args: ["info", "--json"] })).denoDir;
}
