import { assertEquals } from "@std/assert";
import { locateFile } from "./git_checkout.ts";

Deno.test("a file that is not in the commit, or differs from it, is dirty", async () => {
  using cleanUp = new DisposableStack();
  const cwd = Deno.makeTempDirSync();
  cleanUp.defer(() => Deno.removeSync(cwd, { recursive: true }));
  const script = `git init -q && echo ignored >.gitignore && touch role new ignored &&
    mkdir sub && touch sub/role && ln -s . link &&
    git add role sub && git -c user.name=test -c user.email=test@example.org commit -qm first`;
  const env = { PATH: "/usr/local/bin:/usr/bin:/bin" };
  await new Deno.Command("/bin/sh", { args: ["-c", script], cwd, env, clearEnv: true }).output();
  const isDirty = async (name) => (await locateFile(`${cwd}/${name}`)).commit.endsWith("-dirty");
  assertEquals(await Promise.all(["role", "new", "ignored"].map(isDirty)), [false, true, true]);
  const isDirtyWith = async (used) =>
    (await locateFile(`${cwd}/sub/role`, used)).commit.endsWith("-dirty");
  assertEquals(await isDirtyWith({ read: [`${cwd}/link/role`, "-", "/bin/sh"] }), false);
  assertEquals(await isDirtyWith({ read: [`${cwd}/link/new`] }), true);
  assertEquals(await isDirtyWith({ listed: [Deno.realPathSync(`${cwd}/ignored`)] }), true);
  Deno.writeTextFileSync(`${cwd}/role`, "edited");
  assertEquals(await isDirty("role"), true);
});
