/** The commit that a deployment records, with the real git. */
import { assertEquals } from "@std/assert";
import { locateFile } from "../../lib/base/deno/storage/git_checkout.ts";

Deno.test("another user's checkout has a commit only if safe.directory allows it (needs root)", {
  ignore: Deno.uid() !== 0,
}, async () => {
  using cleanUp = new DisposableStack();
  const cwd = Deno.realPathSync(Deno.makeTempDirSync());
  cleanUp.defer(() => Deno.removeSync(cwd, { recursive: true }));
  const script = `git init -q && touch role && git add role &&
    git -c user.name=test -c user.email=test@example.org commit -qm first &&
    git config -f .gitconfig safe.directory "$PWD" && chown -R 1001 .`;
  const env = { PATH: "/usr/local/bin:/usr/bin:/bin" };
  await new Deno.Command("/bin/sh", { args: ["-c", script], cwd, env, clearEnv: true }).output();
  const environments = [
    {},
    { HOME: cwd, GIT_DIR: "/" },
    { GIT_CONFIG_GLOBAL: `${cwd}/.gitconfig` },
    { SUDO_UID: "1001" },
  ];
  const found = await Promise.all(environments.map((each) => locateFile(`${cwd}/role`, {}, each)));
  assertEquals(found.map((each) => "commit" in each), [false, true, true, true]);
});
