import { assertEquals } from "@std/assert";
import { locateFile } from "./git_checkout.ts";

Deno.test("a file that is not in the commit, or differs from it, is dirty", async () => {
  using cleanUp = new DisposableStack();
  const cwd = Deno.makeTempDirSync();
  cleanUp.defer(() => Deno.removeSync(cwd, { recursive: true }));
  const script = `git init -q && echo ignored >.gitignore && touch role new ignored &&
    git add role && git -c user.name=test -c user.email=test@example.org commit -qm first`;
  const env = { PATH: "/usr/local/bin:/usr/bin:/bin" };
  await new Deno.Command("/bin/sh", { args: ["-c", script], cwd, env, clearEnv: true }).output();
  const isDirty = async (name) => (await locateFile(`${cwd}/${name}`)).commit.endsWith("-dirty");
  assertEquals(await Promise.all(["role", "new", "ignored"].map(isDirty)), [false, true, true]);
  Deno.writeTextFileSync(`${cwd}/role`, "edited");
  assertEquals(await isDirty("role"), true);
});
