/** `gcheck fetch` through the real programs: real files, signatures, and a list of commands. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { runCommand } from "../../support/process.ts";
import { SignedCluster } from "../../support/signed_cluster.ts";

Deno.test("fetch brings real files, and only those that a node allows", async (t) => {
  await using cluster = new SignedCluster();
  const at = (name: string) => cluster.path(name);
  const content = Uint8Array.from({ length: 3_000_001 }, (_, index) => index % 251);
  Deno.writeFileSync(at("data"), content);
  Deno.utimeSync(at("data"), 1_000, 2_000);
  Deno.writeTextFileSync(at("allowed"), `gcheck fetch ${at("data")}\n`);
  await cluster.add("free", { flags: cluster.keyed });
  const listed = ["-no-actions", `-allow-commands=${at("allowed")}`];
  await cluster.add("strict", { flags: [...cluster.keyed, ...cluster.trusting, ...listed] });
  await cluster.together();
  const fetch = (path: string, ...flags: string[]) =>
    cluster.origin.gcheck(["fetch", path, at("out"), ...flags]);
  const signed = `-sign=${cluster.alice.keyFile}`;
  const names = (folder: string) => Array.from(Deno.readDirSync(at(folder)), ({ name }) => name);

  await t.step("a node with trusted keys and a list gives one file, to one signer", async () => {
    const plain = await fetch(at("data"));
    assertMatch(plain.stdout, /^refused \(1\): strict: it is not signed/m);
    assertEquals([plain.code, names("out")], [1, ["free"]]);
    const other = await fetch(at("allowed"), signed, "-nodes=strict");
    assertStringIncludes(other.stdout, `the line that allows it: gcheck fetch ${at("allowed")}`);
    assertEquals((await fetch(at("data"), signed)).code, 0);
    for (const node of cluster.names) {
      assertEquals(Deno.readFileSync(at(`out/${node}/data`)).toBase64(), content.toBase64());
      const [folder, file] = ["", "data"].map((name) => Deno.statSync(at(`out/${node}/${name}`)));
      assertEquals([folder.mode & 0o777, file.mode & 0o777, +file.mtime], [0o700, 0o600, 2e6]);
    }
  });

  await t.step("what is no regular file, or is the daemon's own, is not sent", async () => {
    await runCommand({ program: "mkfifo", args: [at("fifo")] });
    Deno.linkSync(at("keyring.json"), at("linked"));
    const reasons = {
      [at("fifo")]: "is a pipe; expected a regular file",
      [at("linked")]: "is among the daemon's own files",
      "/proc/self/environ": "or belongs to a process",
      "/dev/zero": "is a character-device",
    };
    for (const [path, reason] of Object.entries(reasons)) {
      const { code, stdout } = await fetch(path, "-nodes=free");
      assertStringIncludes(stdout, reason);
      assertEquals([code, names("out/free")], [1, ["data"]]);
    }
  });

  await t.step("a file of /proc arrives, and a link in the folder is not followed", async () => {
    await fetch("/proc/version", "-nodes=free");
    assertEquals(...[at("out/free/version"), "/proc/version"].map((p) => Deno.readTextFileSync(p)));
    Deno.renameSync(at("out/free"), at("elsewhere"));
    Deno.symlinkSync(at("elsewhere"), at("out/free"));
    const { code, stdout } = await fetch(at("allowed"), "-nodes=free");
    assertStringIncludes(stdout, "is a link, or is not a directory");
    assertEquals([code, names("elsewhere").sort()], [1, ["data", "version"]]);
  });
});
