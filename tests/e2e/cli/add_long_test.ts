/** `gcheck add` on this machine: what it writes passes here, and fails when the machine changes. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { gcheck } from "../../support/fakes/fake_daemon.ts";
import { runCommand } from "../../support/process.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

Deno.test("the checks that add writes pass until what they are about changes", () =>
  inTemporaryFolder(async (folder) => {
    const file = `${folder}/now.yaml`;
    const seen = `${folder}/seen`;
    Deno.writeTextFileSync(seen, "");
    Deno.writeTextFileSync(file, "# written by hand\n", { mode: 0o640 });
    const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const { port } = listener.addr;
    const things: readonly string[][] = [
      ["file", seen, "/etc/passwd", `${folder}/none`],
      ["user", "root", "no-such-user"],
      ["group", "root"],
      ["process", "deno", "/no/such/program"],
      ["port", `127.0.0.1:${port}`],
      ["listening", String(port), "udp:1"],
      ["mount", "/proc"],
      ["kernel_param", "kernel.ostype"],
      ["interface", "lo"],
    ];
    const written = await Promise.all(things.map(async (words) => {
      const { code, stdout } = await runCommand(gcheck("add", ...words));
      assertEquals(code, 0);
      return stdout;
    }));
    Deno.writeTextFileSync(file, written.join(""), { append: true });
    const last = await runCommand(gcheck("add", "-file", file, "command", "exit 3"));
    assertEquals([last.code, last.stdout], [0, `${file}: added command exit 3\n`]);
    const check = () => runCommand(gcheck("local-check", "-file", file));
    const now = await check();
    assertEquals([now.code, now.stderr], [0, ""], now.stdout);
    assertStringIncludes(now.stdout, "PASS  15 passed");
    assertStringIncludes(Deno.readTextFileSync(file), "# written by hand\nfile ");
    assertEquals((Deno.statSync(file).mode ?? 0) & 0o777, 0o640);

    Deno.chmodSync(seen, 0o600);
    listener.close();
    const later = await check();
    assertEquals(later.code, 1);
    assertStringIncludes(later.stdout, "12 passed, 3 failed");
  }));
