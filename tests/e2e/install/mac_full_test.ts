/** The client on an imitation of a Mac, with a real sshd and a real daemon on Linux. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { imitateMac, missingForMac } from "../../support/hosts/mac.ts";
import { mustRun, runCommand } from "../../support/process.ts";
import { SignedCluster } from "../../support/signed_cluster.ts";
import { missingForSshd, SshServer } from "../../support/ssh_server.ts";

const RUNTIME = Deno.env.get("DENORT_BIN");
const missing = missingForMac() ?? missingForSshd();

Deno.test(`the client works on an imitation of a Mac${missing ? ` (needs ${missing})` : ""}`, {
  ignore: missing !== undefined,
}, async (test) => {
  await using cluster = new SignedCluster();
  await using ssh = await SshServer.start(cluster.directory);
  const onMac = await imitateMac(cluster.directory);
  const type = async (script, variables = {}) => {
    const environment = { ...ssh.gcheck([]).environment, ...variables };
    const line = onMac({ program: "sh", args: ["-ec", script], environment });
    const { code, stdout, stderr } = await runCommand(line, { timeoutMs: 1_800_000 });
    assertEquals(code, 0, stdout + stderr);
    return stdout;
  };

  await test.step("the tests of the workflow pass", async () => {
    const workflow = Deno.readTextFileSync(cluster.path("clone/.github/workflows/test.yml"));
    const [, words] = /deno@\S+ (test -A .*)/.exec(workflow);
    await type(`'${Deno.execPath()}' ${words}`, RUNTIME ? { DENORT_BIN_X86_64: RUNTIME } : {});
  });

  await test.step("install-ssh.sh installs that build, whatever ssh's configuration says", async () => {
    const bin = cluster.path("server/bin");
    const options = [
      `SetEnv HOST_FOLDER=${cluster.path("new")} GOSSIPCHECK_INSTALL_DIR=${bin}`,
      ...["RequestTTY force", "RemoteCommand false", "SessionType none", "StdinNull yes"],
    ];
    ssh.addHost("new", { options });
    await type("scripts/install-ssh.sh new");
    assertStringIncludes(
      await mustRun({ program: `${bin}/gossipcheckd`, args: ["-version"] }),
      "gossipcheckd",
    );
  });

  await test.step("signed changes reach a member", async () => {
    const flags = [...cluster.keyed, `-trusted-keys=${cluster.path("id.pub")}`];
    ssh.addHost("web-1", { daemon: (await cluster.add("web-1", { flags })).clientAddress });
    const path = cluster.path("deployed");
    cluster.writeChecks("site.json", {
      site: { type: "directory_equals", path, source: "site", repair: true },
    });
    const printed = await type(
      `PATH=$PWD/dist/mac/bin:$PATH; cd ..; mkdir site; echo hello >site/café.html
      gcheck connect prod -server ssh://web-1 -sign id
      gcheck deploy site.json -nodes web-1 -stage-delay 0s -yes
      gcheck copy site/café.html "$PWD/copied"
      gcheck fetch "$PWD/deployed" fetched
      gcheck run true
      gcheck status
      cat copied $(find fetched -type f)`,
      { XDG_CONFIG_HOME: cluster.path("config"), XDG_CACHE_HOME: cluster.path("cache") },
    );
    assertStringIncludes(printed, "hello\nhello\n");
  });
});
