/** The usual mistakes of a new user get a message that names the real cause. */
import { assertEquals, assertMatch } from "@std/assert";
import { withCluster } from "../../support/cluster.ts";
import { freePort } from "../../support/free_port.ts";
import { runCommand, TestProcess } from "../../support/process.ts";
import { commandOf } from "../../support/programs.ts";

async function assertSays(program, line: string, code: number, pattern: RegExp) {
  const result = await runCommand(commandOf(program, line.split(" ")));
  assertMatch(result.stdout + result.stderr, pattern);
  assertEquals(result.code, code, line);
}

Deno.test("a wrong flag, port, file or tag is named as such", () =>
  withCluster({ size: 1, flags: ["-tags=role=web"] }, async (cluster) => {
    const { address, clientAddress } = cluster.origin;
    await assertSays("gossipcheckd", "-bind 2000", 2, /host is missing.* 127\.0\.0\.1:2000/);
    await assertSays("gossipcheckd", "-join web-1", 2, /write -peers/);
    await assertSays("gossipcheckd", "-key-file key", 2, /write -keyring-file/);
    await assertSays("gcheck", "help", 0, /apply +send schedules, no plan/);
    await assertSays(
      "gcheck",
      `-server ${address} ls`,
      4,
      /port of -cli-bind .* not that of -bind/,
    );
    const server = `-server ${clientAddress}`;
    await assertSays("gcheck", `${server} -target role=wbe run true`, 2, /nearest .* "web"/);
    await assertSays("gcheck", `${server} status`, 3, /fail now, use "gcheck schedule add"/);

    const files = [
      ["whole.yaml", "a:\n  type: file_exists\n  path: {{vars.p}}\n", /"\{\{".* in quotes/],
      ["part.yaml", "a:\n  type: file_exists\n  path: {{vars.p}}/x\n", /\{\{.* in quotes/],
      ["checks.ts", 'export default {\n  a: { type: "file_exists" },\n};\n', /is a program.*YAML/],
      ["bare.json", '{"type": "file_exists", "path": "/"}', /needs a name/],
    ];
    for (const [name, text, pattern] of files) {
      Deno.writeTextFileSync(cluster.path(name), text);
      await assertSays("gcheck", `validate -file ${cluster.path(name)}`, 2, pattern);
    }

    const configuration = cluster.path("first.yaml");
    Deno.writeTextFileSync(configuration, "name: first\nhttp: 127.0.0.1:3507\ntags: { a: b }\n");
    for (const command of ["local-check", "validate"]) {
      const oneLine = /^.*first\.yaml: this is a daemon's configuration.*\n$/;
      await assertSays("gcheck", `${command} ${configuration}`, 2, oneLine);
    }
    Deno.writeTextFileSync(configuration, "name: { path: /a }\n");
    await assertSays("gcheck", `validate ${configuration}`, 2, /"type": is missing/);

    const flags = `-config none -state-dir none -no-cli -bind 127.0.0.1:0 -peers ${clientAddress}`;
    await using joiner = new TestProcess(commandOf("gossipcheckd", flags.split(" ")));
    await joiner.stderr.wait((line) => line.includes("its port for gcheck"), { what: "the hint" });
  }));

Deno.test("a daemon whose only peer lacks its port warns that it is its own peer", async () => {
  const flags =
    `-config none -state-dir none -no-cli -bind 127.0.0.1:${freePort()} -peers 127.0.0.1`;
  await using daemon = new TestProcess(commandOf("gossipcheckd", flags.split(" ")));
  await daemon.stderr.wait((line) => line.includes("no other peer"), { what: "the warning" });
});
